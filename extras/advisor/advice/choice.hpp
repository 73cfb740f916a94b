#pragma once

#include "extras/advisor/advice/margins.hpp"

#include <optional>
#include <vector>

/// The rule that chooses among simulated settings: the cheapest that meets all targets and leaves
/// room. page_choice.js repeats it, so that the reader of a page can change the prices.
namespace lockstep::advisor {

/// Today's setting stays unless a simulated one saves this share of its cost. The search skips
/// settings that save little more, so a setting that stays is within a tenth of any other.
inline constexpr double least_saving = 0.08;

class Chooser {
public:
    Chooser(const Sweep& sweep, const std::vector<lease::Want>& wants, const Prices& prices);

    /// Returns the same rule with other rates and another cost of a loss.
    Chooser at(const Prices& prices) const;
    Candidate candidate(const SettingResult& result) const;
    double cost(const SettingResult& result) const;
    /// True if the setting works, meets all targets, and leaves room.
    bool allows(const SettingResult& result) const;
    const Margins& margins() const { return margins_; }

    /// Returns the cheapest of Sweep::results, or null if none is allowed. Today's setting has no
    /// part in this.
    const SettingResult* best_listed() const;
    /// Returns best_listed(), or today's setting if a change would save too little.
    const SettingResult* winner() const;
    /// True if any saving is worth the change from today's setting to this one, because it has no
    /// drawback.
    bool outdoes_now(const Candidate& one) const;
    /// Returns the best of Sweep::unlisted, as a search would choose it, or null.
    const SettingResult* best_unlisted() const;

private:
    const Sweep* sweep_;
    const std::vector<lease::Want>* wants_;
    Prices prices_;
    std::vector<Candidate> listed_;  ///< only those that are allowed
    Margins margins_;
    std::optional<Candidate> now_;  ///< empty unless it is allowed and safe
};

/// Returns an excerpt whose incident would decide the choice, or null. Any other input comes before
/// the pauses.
const Input* input_without_rate(const Sweep& sweep, const std::vector<lease::Want>& wants,
                                const Prices& prices);
/// True if no setting may be chosen because of that input. Long pauses come back with the load of
/// the process, so a lease has to survive them at any rate.
bool lacks_rate(const Sweep& sweep, const std::vector<lease::Want>& wants, const Prices& prices);

}  // namespace lockstep::advisor
