#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "tools/lease/settings/targets.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Which settings provably meet the targets ("wants") that a team has for its lease.
namespace lockstep::advisor {

/// Null for an outage or a pause to survive.
Figure Figures::* figure_of(const lease::Metric& metric);

enum class Met {
    Yes,          ///< the figure and both of its intervals are within the bound
    No,           ///< the figure, or its whole simulation interval, is above the bound
    NotSeen,      ///< the simulated span is too short to tell
    NotInTheData  ///< the log is too short to tell; a longer simulation does not help
};

/// True if the holder ever renewed its lease. If answers take longer than the lease, the holder
/// never has the lock, and so it never loses it.
bool works(const Figures& figures);
/// True if the holder never renewed, although the simulation was long enough for that.
bool cannot_be_kept(const SettingResult& result);

struct Judged {
    Met met = Met::No;
    double value = 0;
    double most = 0;  ///< upper end of both intervals; infinity: nothing is known
    /// For NotInTheData and rare events: a log of this length without a further event would show
    /// that the target is met.
    double days = 0;
};
Judged judge(const lease::Want& want, const Figures& figures, Duration observed);

/// Formats a value in the unit of the target: "3.5 s", "0.02%", "6 a year".
std::string amount_text(const lease::Want& want, double value);

/// The inputs for computing how many seconds of work are lost per month. Each crash loses the time
/// until the next holder starts. Each lease expiry loses `loss_cost_s` (--loss-cost).
struct Prices {
    double crashes_a_month = 0;
    double loss_cost_s = 0;
    double deploys_a_month = 0;
    /// If false, answer() replaces a cost of zero by its default, unless targets limit the losses.
    bool loss_cost_stated = false;
    bool crashes_stated = true;  ///< false: the rate is a default
    bool deploys_stated = true;  ///< false: answer() does not count the deploys
    bool allowance = true;       ///< for stops that the logs have not seen
};

/// The recommendation.
struct Answer {
    /// The position in Sweep::results of the setting that meets all targets, and is the best
    /// choice. Empty if no setting meets them all.
    std::optional<std::size_t> chosen;
    /// The setting that comes closest to meeting all targets: its worst miss is the smallest. Equal
    /// to `chosen` if there is one.
    std::size_t nearest = 0;
    /// By setting, and then by target.
    std::vector<std::vector<Judged>> judged;
    std::vector<double> costs;  ///< by setting: the lost time, in seconds a month
    /// The next cheaper setting. `binds` is the target that it misses. Both are empty if no setting
    /// is cheaper.
    std::optional<std::size_t> cheaper;
    /// Today's setting meets all targets, and no swept setting is worth a change.
    bool keep_now = false;
    std::optional<std::size_t> binds;
    Prices prices = {};  ///< those that the choice rests on
    /// Nothing is chosen, because the cheapest setting ran so briefly that it may only seem cheap.
    bool ended_too_early = false;
    /// For each setting, the estimated lease expiries per month from pauses and outages that are
    /// too rare to appear in the user's logs.
    std::vector<double> unseen = {};
};
Answer answer(const Sweep& sweep, const std::vector<lease::Want>& wants, const Prices& prices);

/// Returns the settings that no other setting beats in both losses and crash takeover p99. The
/// result has their positions, in ascending order of losses.
std::vector<std::size_t> front(const Sweep& sweep);
/// Returns the best trade-off: the setting at which the front bends most. Both figures are scaled
/// to their ranges over all settings. The knee is the point farthest below the line from the most
/// losses to the slowest takeover. It may be an end of the front. For example, if losses drop to
/// zero at once, it is the quickest setting without losses. Returns std::nullopt if the front has
/// fewer than two settings.
std::optional<std::size_t> knee(const Sweep& sweep, const std::vector<std::size_t>& front);

/// What a team has counted: "3 losses in 90d".
struct Observed {
    std::uint64_t losses = 0;
    Duration in;
};
Result<Observed> parse_observed(std::string_view text);

/// Whether the model of today's setting agrees with the losses that the team counted.
struct Checked {
    double expected = 0;
    /// The model and its data allow counts from `least` to `most`, with 95% confidence.
    double least = 0;
    double most = 0;
    bool consistent = false;
};
Checked check_observed(const Observed& observed, const Figures& now);

}  // namespace lockstep::advisor
