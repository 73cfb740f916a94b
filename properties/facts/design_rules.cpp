// One row for each rule of today's design.
#include "core/base/format.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/property.hpp"

#include <algorithm>
#include <array>
#include <functional>

namespace lockstep::properties {
namespace design_rules {
namespace {

using enum PropertyId;

struct Row {
    Rule rule;
    std::string_view name;
    std::string_view demand;
    PropertyId promise;
};

constexpr std::array rows{
    Row{Rule::OneChangeAtATime, "OneChangeAtATime", "one voter changes at a time", Raft4},
    Row{Rule::MembersFollowTheLog, "MembersFollowTheLog",
        "a change of members counts once it is appended", Raft4},
    Row{Rule::QuorumsAreMajorities, "QuorumsAreMajorities",
        "each quorum is a majority of the voters", Raft4},
    Row{Rule::OnlyLeadersAnswer, "OnlyLeadersAnswer", "only the leader answers clients", Lin1},
    Row{Rule::WaitingMeansARound, "WaitingMeansARound",
        "a leader that waits before it confirms waits for a majority", Quorum1},
    Row{Rule::CommitsOnlyOwnTerm, "CommitsOnlyOwnTerm",
        "a leader commits only up to an entry of its own term", Raft4},
    Row{Rule::PreVotesCompareLogs, "PreVotesCompareLogs",
        "a pre-vote needs a log as new as the voter's", Avail2},
    Row{Rule::OfferedLogIsDurable, "OfferedLogIsDurable",
        "a candidate's term or log is on its disk before it asks for votes", Raft4},
    Row{Rule::WritesInTheSameStep, "WritesInTheSameStep", "each step writes what it has changed",
        Raft7},
    Row{Rule::RoundsAreNumbered, "RoundsAreNumbered",
        "a question waits for the leader's next round", Quorum1},
    Row{Rule::LeasesHaveOneEnd, "LeasesHaveOneEnd", "the leader keeps the end of each lease",
        Lock3},
    Row{Rule::CopiesStayInTheirTerm, "CopiesStayInTheirTerm",
        "a forwarded call acts only in its term", Lock6},
    Row{Rule::TokensAreLogIndices, "TokensAreLogIndices",
        "a token is the index of the entry that grants it", Lock2},
    Row{Rule::OnlyRenewalsRenew, "OnlyRenewalsRenew",
        "only an opening or a renewal extends a lease", Belief1},
    Row{Rule::ClientsUseTheirLease, "ClientsUseTheirLease",
        "a client uses at least three quarters of its lease", Live4},
    Row{Rule::LeadersKeepBeating, "LeadersKeepBeating",
        "an idle leader sends heartbeats, and stops leading without answers", Live2},
    Row{Rule::LeadersStay, "LeadersStay", "a healthy leader is not replaced unasked", Avail1},
};
static_assert(rows.size() == static_cast<std::size_t>(Rule::LeadersStay), "each rule needs a row");
static_assert(std::ranges::is_sorted(rows, std::ranges::less(), &Row::rule));

}  // namespace
}  // namespace design_rules

/// Clocks can only replace the confirmation of a leader. So the log, its tokens and the resources
/// must be right whatever the clocks do.
std::span<const Need> Design::further_needs(PropertyId id) const {
    using enum PropertyId;
    static constexpr std::array server_clocks{
        Need{Assumption::ClockRate, sim::ProcessKind::Server},
        Need{Assumption::ClockRuns, sim::ProcessKind::Server}};
    constexpr std::array confirmed{Quorum1, Lock3, Lock6, Grant2, Keep1,
                                   Belief1, Time6, Lin1,  Http1};
    if (!relies_on_clocks() || !std::ranges::contains(confirmed, id)) return {};
    return server_clocks;
}

std::vector<std::string> Design::statements() const {
    std::vector<std::string> all;
    for (const design_rules::Row& row : design_rules::rows)
        if (waives(row.rule))
            all.push_back(fmt::format("the rule {} is waived: {}", row.name,
                                      waivers_[static_cast<std::size_t>(row.rule)]));
    if (relies_on_clocks())
        all.push_back(fmt::format("the design needs running clocks: {}", running_clocks_));
    if (has_suspended_holds())
        all.push_back(fmt::format("the client suspends its holds: {}", suspension_));
    return all;
}

std::vector<Rule> all_rules() {
    std::vector<Rule> all(design_rules::rows.size());
    std::ranges::transform(design_rules::rows, all.begin(), &design_rules::Row::rule);
    return all;
}

std::string_view name_of(Rule rule) {
    return design_rules::rows.at(static_cast<std::size_t>(rule) - 1).name;
}

std::string note_on(Rule rule) {
    const design_rules::Row& row = design_rules::rows.at(static_cast<std::size_t>(rule) - 1);
    const Description& promise = describe(row.promise);
    return fmt::format(
        "A rule of today's design: {}. The promise behind it is {} {}. A broken rule is usually a "
        "bug. "
        "If your design keeps that promise in another way, add design.waive(Rule::{}, \"REASON\"); "
        "to properties/facts/design.cpp.",
        row.demand, promise.code, promise.name, row.name);
}

}  // namespace lockstep::properties
