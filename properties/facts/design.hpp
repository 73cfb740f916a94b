#pragma once

#include "properties/facts/property.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::properties {

/// A choice of the core's present design. The checks that demand it find bugs long before a promise
/// breaks, but another correct design could fail them. Each has a row in design_rules.cpp.
enum class Rule : std::uint8_t {
    None,  ///< the check judges a promise
    OneChangeAtATime,
    MembersFollowTheLog,
    QuorumsAreMajorities,
    OnlyLeadersAnswer,
    WaitingMeansARound,
    CommitsOnlyOwnTerm,
    PreVotesCompareLogs,
    OfferedLogIsDurable,
    WritesInTheSameStep,
    RoundsAreNumbered,
    LeasesHaveOneEnd,
    CopiesStayInTheirTerm,
    TokensAreLogIndices,
    OnlyRenewalsRenew,
    ClientsUseTheirLease,
    LeadersKeepBeating,
    LeadersStay,
};

/// What the checks must know about the core's design. properties/facts/design.cpp fills it in.
class Design {
public:
    /// Drops the checks of one rule. The promise behind it is still judged.
    consteval void waive(Rule rule, std::string_view reason) {
        if (rule == Rule::None) throw "a promise cannot be waived";
        if (reason.empty()) throw "a waiver needs a reason";
        waivers_[static_cast<std::size_t>(rule)] = reason;
    }
    /// Declares that the design is safe only while the clocks of servers run, within their bound.
    consteval void needs_running_clocks(std::string_view reason) {
        if (reason.empty()) throw "a declaration needs a reason";
        running_clocks_ = reason;
    }
    /// Declares that a passed deadline is not final. The client forbids all work from then on, but
    /// a later answer may give the locks back, as in Chubby.
    consteval void suspends_holds(std::string_view reason) {
        if (reason.empty()) throw "a declaration needs a reason";
        suspension_ = reason;
    }

    bool waives(Rule rule) const { return !waivers_[static_cast<std::size_t>(rule)].empty(); }
    bool relies_on_clocks() const { return !running_clocks_.empty(); }
    bool has_suspended_holds() const { return !suspension_.empty(); }
    /// The assumptions that a property needs with this design, beside those of its own row.
    std::span<const Need> further_needs(PropertyId id) const;
    /// One sentence for each waiver and declaration.
    std::vector<std::string> statements() const;

private:
    static constexpr std::size_t rules = static_cast<std::size_t>(Rule::LeadersStay) + 1;
    std::array<std::string_view, rules> waivers_{};
    std::string_view running_clocks_;
    std::string_view suspension_;
};

/// The design of the core in this build.
const Design& core_design();

/// All but Rule::None.
std::vector<Rule> all_rules();
std::string_view name_of(Rule rule);
/// Says what the rule demands, which promise it serves, and how to waive it.
std::string note_on(Rule rule);

}  // namespace lockstep::properties
