#pragma once

#include "extras/advisor/advice/report.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::advisor {

/// Why a setting is marked in plots and tables.
enum class Role {
    Chosen,   ///< meets all targets at the lowest cost
    Nearest,  ///< no setting meets all targets, and this one comes closest
    Now,      ///< the setting in use today
    Known,    ///< the default of a known system
    Unlisted  ///< outside the user's list, and clearly better
};
std::string_view role_name(Role role);

struct Spot {
    const SettingResult* result;
    Role role;
    std::string label;  ///< "chosen", "now", "etcd"
};
/// Returns the defaults of known systems, except those that are also among the swept settings.
std::vector<const SettingResult*> known_defaults(const Sweep& sweep);
/// Returns the marked settings, the most important first.
std::vector<Spot> spots(const Sweep& sweep, const Conclusions& conclusions);

/// The same without the defaults of known systems, whose names would crowd a plot.
std::vector<Spot> own_spots(const Sweep& sweep, const Conclusions& conclusions);

/// The recommended or nearest setting: its position in Sweep::results and its role. pick() returns
/// std::nullopt if there is no advice, or if the advice is to keep today's setting.
struct Pick {
    std::size_t position;
    Role role;
};
std::optional<Pick> pick(const Sweep& sweep, const Conclusions& conclusions);

/// A row of the tables. Swept settings have a role only if they are picked.
struct TableRow {
    const SettingResult* result;
    std::optional<Role> role;
};
/// Returns all settings that the tables show, sorted by their leases.
std::vector<TableRow> table_rows(const Sweep& sweep, const Conclusions& conclusions);

/// Returns the parameter on the x axis of plots: the lease if it was swept, otherwise the first
/// parameter that was.
std::string main_axis(const Sweep& sweep);
/// Returns the other of two swept parameters, or an empty text if only one was swept.
std::string other_axis(const Sweep& sweep);
/// Returns the tooltip for one point of a plot. It shows the setting, its expiries per month and
/// its p99 takeover time, with confidence intervals.
std::string spot_title(const SettingResult& result);

}  // namespace lockstep::advisor
