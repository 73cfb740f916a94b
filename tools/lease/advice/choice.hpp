#pragma once

#include "tools/lease/advice/wants.hpp"

#include <optional>
#include <vector>

/// The rule that chooses a setting. page_choice.js repeats it, so that the reader of a page can
/// change the prices.
namespace lockstep::lease {

/// A setting has to survive more than this for an election of the service. In a simulated cluster,
/// that takes up to 1.9 s, and then the holder has to find the new leader.
inline constexpr Duration election_outage = milliseconds(2'500);

/// What the rule knows about a setting. Counts are per month, and waits are seconds.
struct Candidate {
    const SettingResult* result = nullptr;
    double losses = 0;
    double logged = 0;  ///< the part of `losses` that comes from logs
    double unseen = 0;  ///< the allowance
    double crash_wait = 0;
    double deploy_wait = 0;
};

class Chooser {
public:
    /// `logs_at_least`: chooses as if each log were so long, without a longer stop.
    Chooser(const Sweep& sweep, const std::vector<Want>& wants, const Prices& prices,
            Duration logs_at_least = {});

    /// Returns the same rule with other rates and another cost of a loss.
    Chooser at(const Prices& prices) const;
    Candidate candidate(const SettingResult& result) const;
    /// True if the setting works, meets all targets, and survives an election if it has to.
    bool allows(const SettingResult& result) const;
    /// True if the logs are too short to show rare stops, or if there are none.
    bool has_little_data() const { return little_data_; }

    /// Seconds a month, with the allowance. Defaults never speak for more losses: deploys count
    /// only at a stated rate, and known losses weigh more while their cost is a default.
    double cost(const Candidate& one) const;
    /// True if the saving is clear, and rests on evidence.
    bool is_worth_change(const Candidate& from, const Candidate& to) const;

    /// Returns the cheapest listed setting that is worth a change from today's. If today's setting
    /// is not allowed, or if none is worth it, returns the cheapest. Null if none is allowed.
    const SettingResult* best_listed() const;
    /// Returns best_listed(), or today's setting if that should stay.
    const SettingResult* winner() const;
    /// True if the cheapest listed setting has a longer lease than this.
    bool leans_above(Duration lease) const;
    /// True if the cheapest listed setting would cost far more than another, without the allowance.
    bool allowance_decides() const;

private:
    const Candidate* cheapest(const Candidate* instead_of) const;

    const Sweep* sweep_;
    const std::vector<Want>* wants_;
    Prices prices_;
    Duration logs_at_least_;
    bool little_data_ = false;
    bool needs_election_ = false;
    std::vector<Candidate> listed_;  ///< only those that are allowed
    std::optional<Candidate> now_;
};

/// Returns a log that may be one incident, and whose rate would decide the choice, or null. Any
/// other input comes before the pauses.
const Input* input_without_rate(const Sweep& sweep, const std::vector<Want>& wants,
                                const Prices& prices);
/// True if no setting may be chosen because of that input. Long pauses come back with the load of
/// the process, so a lease has to survive them at any rate.
bool lacks_rate(const Sweep& sweep, const std::vector<Want>& wants, const Prices& prices);

/// True if a target says how many losses are acceptable.
bool limits_losses(const std::vector<Want>& wants);
/// True if the targets take the place of a price for losses. A target for outages does, unless
/// pauses are longer than these outages.
bool targets_replace_price(const Sweep& sweep, const std::vector<Want>& wants);

}  // namespace lockstep::lease
