#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What a team demands of its lease (--want), and what a loss costs it (--loss-cost).
namespace lockstep::lease {

/// What a lost lease costs if the user does not say, and no target limits the losses.
inline constexpr double default_loss_cost_s = 600;
/// A lease that survives a stated pause or outage should survive one that is this much longer.
inline constexpr double stop_margin = 1.25;

/// Parses a frequency such as "2/month".
std::optional<double> times_a_day(std::string_view frequency);
double seconds_of(std::string_view period);

/// One figure of a setting, with the name that targets and tables use.
struct Metric {
    std::string_view name;  ///< "losses", "crash takeover p99"
    std::string_view unit;  ///< "a month", "s", "s a year", ...
    /// True for monthly counts of rare events. If a log contains no such event, the length of the
    /// log gives an upper bound for their rate.
    bool rare = false;
};
const std::vector<Metric>& metrics();

/// A target: an upper bound for one figure, such as 'losses < 1/month' or 'crash takeover p99 <
/// 20s'. Only 'outage survived > 60s' and 'pause survived > 20s' are lower bounds. Their metrics
/// are not among metrics().
struct Want {
    std::string text;  ///< as the user wrote it
    const Metric* metric = nullptr;
    double at_most = 0;     ///< in the unit of the figure
    std::string period;     ///< the period in the text, such as "year"; else empty
    double at_least = 0;    ///< seconds; above zero only for an outage or pause to survive
    bool or_equal = false;  ///< exactly `at_least` is enough

    bool is_met_by_surviving(double seconds) const {
        return seconds > at_least || (or_equal && seconds == at_least);
    }
};
/// Return the longest outage, or pause, that a target wants to be survived, or zero.
Duration outage_to_survive(const std::vector<Want>& wants);
Duration pause_to_survive(const std::vector<Want>& wants);
/// True if a target says how many losses are acceptable. It takes the place of their default price.
bool limits_losses(const std::vector<Want>& wants);
/// Returns what one loss costs, in seconds. `stated` is --loss-cost.
double loss_cost_of(std::optional<double> stated, const std::vector<Want>& wants);
/// If the text is invalid, the error says what was found and what was expected.
Result<Want> parse_want(std::string_view text);

}  // namespace lockstep::lease
