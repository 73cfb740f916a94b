#include "properties/facts/design.hpp"

#include "tests/properties/story.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <type_traits>
#include <vector>

namespace lockstep::properties::test::designs {
namespace {

consteval Design waiving(Rule rule, std::string_view reason = "a reason") {
    Design design;
    design.waive(rule, reason);
    return design;
}

constexpr Design todays;
constexpr Design flexible = waiving(Rule::QuorumsAreMajorities, "quorums are flexible");
constexpr Design unrelated = waiving(Rule::LeadersStay);
constexpr Design leases = []() consteval {
    Design design;
    design.needs_running_clocks("leaders have leases");
    return design;
}();

template <Rule rule>
constexpr bool can_waive = requires { typename std::bool_constant<(waiving(rule), true)>; };
static_assert(can_waive<Rule::LeadersStay> && !can_waive<Rule::None>);

/// Both leaders of term 1 have only their own vote.
std::vector<Report> elect_without_majority(const Design* design) {
    Story story;
    if (design != nullptr) story.follows(*design);
    for (const sim::ProcessId server : {n1, n2})
        story.by(server, events::VoteCast{Term(1), server}).by(server, leads(1));
    return story.end();
}

const Report& of(const std::vector<Report>& reports, PropertyId id) {
    return reports.at(static_cast<std::size_t>(id));
}

std::string evidence_of(const Report& report) {
    return report.first ? report.first->evidence : "";
}

}  // namespace

TEST_CASE(
    "properties: a rule of the design names its promise and its waiver, but its evidence does "
    "not") {
    for (const Design* design : {&todays, &unrelated}) {
        const auto reports = elect_without_majority(design);
        const std::string evidence = evidence_of(of(reports, PropertyId::Raft8));
        INFO(evidence);
        CHECK((!evidence.empty() && !evidence.contains("waive")));
    }
    for (const char* words : {"A rule of today's design", "RAFT-4 LeaderCompleteness",
                              "design.waive(Rule::QuorumsAreMajorities, \"REASON\");"})
        CHECK(note_on(Rule::QuorumsAreMajorities).contains(words));
}

TEST_CASE("properties: another service is not told to edit the table of our core") {
    const auto reports = elect_without_majority(nullptr);
    CHECK(of(reports, PropertyId::Raft8).verdict == Verdict::Violated);
    CHECK(!evidence_of(of(reports, PropertyId::Raft8)).contains("waive"));
}

TEST_CASE("properties: a waiver drops its rule, and the outcome is still judged") {
    const auto reports = elect_without_majority(&flexible);
    CHECK(of(reports, PropertyId::Raft8).violations == 0);
    CHECK(of(reports, PropertyId::Raft1).verdict == Verdict::Violated);
    CHECK(
        flexible.statements() ==
        std::vector<std::string>{"the rule QuorumsAreMajorities is waived: quorums are flexible"});
    CHECK(todays.statements().empty());
}

TEST_CASE("properties: the verdict repeats that a design suspends its holds") {
    constexpr Design chubby = []() consteval {
        Design design;
        design.suspends_holds("it has a grace period");
        return design;
    }();
    CHECK(chubby.statements() ==
          std::vector<std::string>{"the client suspends its holds: it has a grace period"});
    CHECK_FALSE(todays.has_suspended_holds());
}

TEST_CASE("properties: only a design that needs running clocks is excused by a stopped one") {
    const auto verdict = [](const Design& design, sim::ProcessKind stopped,
                            PropertyId id) -> Verdict {
        constexpr SessionId session(5);
        Story story;
        story.follows(design).breaks(Assumption::ClockRuns, stopped);
        story.by(n1, leads(1)).by(n1, events::SessionOpened{session, Nonce(5), seconds(10), alice});
        story.by(n2, leads(2)).by(n3, leads(2));
        story.by(n1, events::RenewalReceived{session, SendingNo(1), alice, Term(1)});
        story.by(n1, events::RenewalAnswered{session, SendingNo(1), alice, Term(1)});
        return story.end(id).verdict;
    };
    using enum sim::ProcessKind;
    CHECK(verdict(leases, Server, PropertyId::Quorum1) == Verdict::Excused);
    CHECK(verdict(todays, Server, PropertyId::Quorum1) == Verdict::Violated);
    CHECK(verdict(leases, Client, PropertyId::Quorum1) == Verdict::Violated);
    CHECK(verdict(leases, Server, PropertyId::Raft1) == Verdict::Violated);
}

}  // namespace lockstep::properties::test::designs
