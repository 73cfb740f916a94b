#pragma once

#include "extras/advisor/advice/report.hpp"

#include <optional>
#include <string>
#include <vector>

/// Compares settings by the time that they lose in a month. choice.hpp has the rule that chooses.
namespace lockstep::advisor {

/// Returns the rates of the sweep, and the user's cost of a loss.
Prices prices_for(const Sweep& sweep, std::optional<double> loss_cost_s);

/// No setting loses more time in a month, however dear a loss is.
inline constexpr double whole_month_s = 30 * 86'400.0;
/// Returns the seconds that the setting loses in a month, by lost leases and by waits.
double lost_time(const SettingResult& result, const Sweep& sweep, const Prices& prices);

/// True if the setting leaves less than usual_room() for a reply, and the user did not ask for
/// that.
bool lacks_usual_room(const lease::Setting& setting, const Sweep& sweep);
/// True if the setting leaves enough time for slow replies and for the user's clock drift, or if no
/// setting of its client can.
bool fits_inputs(const lease::Setting& setting, const Sweep& sweep);
/// True if fits_inputs() rules out all of Sweep::results.
bool none_fits(const Sweep& sweep);
/// True if the answer may name the setting as an alternative: the holder can renew its lease, and
/// fits_inputs() is true.
bool is_option(const SettingResult& result, const Sweep& sweep);
/// True if the setting may be recommended: is_option() is true, and all targets in `wants` are met.
/// A target is met only if the whole confidence interval of the result meets it.
bool qualifies(const SettingResult& result, const Sweep& sweep,
               const std::vector<lease::Want>& wants);
/// Returns the reason why today's setting is never recommended, or an empty text.
std::string why_now_is_unsafe(const Sweep& sweep);

/// True if the user has given one setting, so that there is nothing to choose.
bool is_only_described(const Sweep& sweep);
/// True if an input or a target says what the lease has to survive, or speaks against today's.
bool has_trouble(const Sweep& sweep, const std::vector<lease::Want>& wants);
/// True if the data or the observed losses rule out any advice, whatever the costs are.
bool advice_is_barred(const Sweep& sweep, const Conclusions& conclusions);
/// Returns the recommended setting, which may be today's, or nullptr.
const SettingResult* recommended_setting(const Sweep& sweep, const Conclusions& conclusions);

/// A cost of a lost lease at which another setting wins.
struct BreakEven {
    double loss_cost_s = 0;
    const SettingResult* rival = nullptr;
};
/// The range of --loss-cost in which a setting is the best. An empty end means no limit.
struct WinningRange {
    std::optional<BreakEven> from = {};
    std::optional<BreakEven> to = {};
};
WinningRange winning_range(const SettingResult& winner, const Sweep& sweep,
                           const Conclusions& conclusions);

/// If the cost of a loss is a guess, returns the nearest cost within a factor of ten at which the
/// advice would survive more or fewer of the stated stops.
std::optional<BreakEven> deciding_price(const SettingResult& winner, const Sweep& sweep,
                                        const Conclusions& conclusions);

/// Returns what a search would recommend, if that is clearly better than the recommended setting,
/// or nullptr. It saves at least a fifth, and at least 15 s a month. If no listed setting meets the
/// targets, it only has to meet them.
const SettingResult* better_unlisted(const Sweep& sweep, const Conclusions& conclusions);

}  // namespace lockstep::advisor
