// The report of a failure that the adversary has found. The key `explained by` in tests/mutants
// checks the facts that its judges add, because only a bug in the core makes them speak.
#include "properties/facts/violation_kind.hpp"
#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"
#include "tools/adversary/adversary_engine.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/explain/tell_moves.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace lockstep::test::explain::adversary_report {
namespace {

using properties::PropertyId;
using properties::ViolationKind;
using world::NoteKind;

/// A holder is renewed once, and keeps its lock while much else happens.
class OverdueGrant {
public:
    OverdueGrant() {
        const properties::CallNumber call(7);
        note(worker_a, {NoteKind::Plain,
                        "makes call 7 at n1: POST /locks/job/campaign?atLeastMs=2000",
                        {call},
                        1});
        note(n1, {NoteKind::Answer, "answers call 7: 200", {call, FencingToken(3)}, 2});
        note(n1, {NoteKind::Decision, "gives up the transfer to n3", {}, 3});
        for (std::uint64_t i = 10; i < 200; ++i) {
            note(n2, {NoteKind::Fault, "FAULT: its disk hangs", {}, 4});
            note(worker_b, {NoteKind::Plain,
                            "makes a call at n2: GET /status",
                            {properties::CallNumber(i)},
                            1});
            note(n1, {NoteKind::Detail, "finishes a sync of its file", {}, 5});
            note(n1, {NoteKind::Plain, "commits the log", {LogIndex(i)}, 6});
        }
        note({}, {NoteKind::Objection, "It was last renewed by call 7."});
    }

    repro::Explanation explained(PropertyId id, const char* kind) {
        properties::Violation violation{
            id, {}, 2, "worker-a still holds job with token 3", std::nullopt, kind};
        violation.mentions = {FencingToken(3)};
        log_.outcome().reports = {{.id = id, .first = violation, .needs = {}}};
        return repro::tell_moves(log_.outcome(), {}, violation);
    }
    harness::Outcome& outcome() { return log_.outcome(); }

private:
    void note(sim::ProcessId who, const world::Note& one) { log_.noted(0, who, one); }

    FailureLog log_;
};

bool has_step(const repro::Explanation& why, const std::string& words) {
    return std::ranges::any_of(why.story,
                               [&](const auto& step) { return step.text.contains(words); });
}

TEST_CASE("moves: each kind of violation that the adversary can report has its sentence") {
    // A program has the kinds of the checkers that it links.
    adversary::add_adversary();
    CHECK(std::ranges::count_if(properties::all_kinds(), &ViolationKind::is_of_adversary) > 100);
    for (const ViolationKind* kind : properties::all_kinds()) {
        if (!kind->is_of_adversary) continue;
        const std::string_view code = code_of(kind->property);
        INFO(code << "/" << kind->name);
        CHECK_FALSE(kind->looks_like.empty());
        // The evidence of these speaks of logs and terms, and not of locks.
        if (code.starts_with("RAFT") || code.starts_with("QUORUM")) CHECK_FALSE(kind->harm.empty());
    }
    // It shares these audits with the simulator.
    for (const auto& [id, name] : {std::pair(PropertyId::Audit1, "table-follows-model"),
                                   {PropertyId::Audit1, "names-never-share-a-lock"},
                                   {PropertyId::Audit1, "snapshot-restores-table"},
                                   {PropertyId::Http1, "backup-covers-leases"}})
        CHECK_FALSE(OverdueGrant().explained(id, name).looks_like.empty());
}

TEST_CASE("kinds: each has one constant, and a name that fits into a fingerprint") {
    std::set<std::pair<std::string, bool>> seen;
    for (const ViolationKind* kind : properties::all_kinds()) {
        const std::string text = fmt::format("{}/{}", code_of(kind->property), kind->name);
        INFO(text);
        CHECK(repro::parse_fingerprint(text).has_value());
        CHECK(seen.emplace(text, kind->is_of_adversary).second);
    }
}

TEST_CASE("moves: a story has few steps, the decisive one, and a cause") {
    OverdueGrant run;
    auto why = run.explained(PropertyId::Live3, "grant-overdue");
    CHECK(why.harm == "worker-a still holds job with token 3");
    CHECK(why.cause.starts_with("It was last renewed by call 7. It looks like a leader that"));
    CHECK(why.story.size() <= 12);
    for (const char* words :
         {"POST /locks/job/campaign", "atLeastMs=2000", "the transfer", "FAULT"})
        CHECK(has_step(why, words));
    for (const char* words : {"finishes a sync", "commits the log", "GET /status", "last renewed"})
        CHECK_FALSE(has_step(why, words));
    for (const auto& step : why.story)
        CHECK(step.decisive == step.text.starts_with("answers call 7"));
    CHECK(has_step(why, "answers call 7"));
    repro::tell_whole_story(why);
    CHECK(why.story.size() == run.outcome().log.size() - 1);
    CHECK(why.story.at(1).decisive);
}

TEST_CASE("moves: a replaced leader's answer comes with its successor's election and votes") {
    const bool has_stepped_down = GENERATE(false, true);
    FailureLog log;
    // These words are not the adversary's. Only the facts count.
    log.noted(0, n1, {NoteKind::Elected, "first reign", {Term(1)}, 1});
    log.noted(0, n2, {NoteKind::Restart, "is killed", {}, 2});
    log.noted(0, n2, {NoteKind::Vote, "ballot", {n3, Term(2)}, 3});
    if (has_stepped_down) log.noted(0, n1, {NoteKind::SteppedDown, "abdicates", {}, 4});
    log.noted(0, n3, {NoteKind::Elected, "second reign", {Term(2)}, 1});
    for (std::uint64_t i = 0; i < 20; ++i)
        log.noted(0, n3, {NoteKind::Fault, "trouble", {}, 10 + i});
    log.noted(0, n1, {NoteKind::Plain, "is asked whether it still leads", {}, 5});
    const auto why = repro::tell_moves(
        log.outcome(), {}, {PropertyId::Quorum1, {}, 0, "n1 confirms", std::nullopt, "any"});
    for (const char* words : {"is killed", "ballot", "second reign"})
        CHECK(has_step(why, words) != has_stepped_down);
}

TEST_CASE("moves: no cause is guessed for an unknown kind, or for a crash") {
    OverdueGrant run;
    const auto why = run.explained(PropertyId::Live3, "of-a-later-release");
    CHECK(why.looks_like.empty());
    CHECK(why.cause.ends_with("Lockstep does not know the cause."));
    run.outcome().end = harness::End::Crashed;
    run.outcome().end_detail = "assertion failed: x";
    const auto crash = repro::tell_last_moves(run.outcome(), {});
    CHECK_THAT(crash.cause, Catch::Contains("assertion failed: x") && Catch::Contains("not know"));
    CHECK(crash.story.back().decisive);
}

TEST_CASE("moves: only a minimal repro needs its faults") {
    FailureLog log;
    scenario::Resolved settings;
    const auto faults_of = [&](const char* moves, bool is_minimal) {
        settings.service_settings = {{"moves", moves}};
        repro::Explanation told;
        repro::add_faults_of_moves(told, log.outcome(), settings, is_minimal);
        return told.cause;
    };
    const char* two = "elect n1 all 0; power-loss n1 all 7; late n2 0 0";
    CHECK(faults_of(two, true) == "It needs a power loss and a late message.");
    CHECK(faults_of(two, false).starts_with("Its moves include a power loss"));
    CHECK(faults_of("elect n1 all 0; acquire leader all 0", true) == "It needs no fault.");
    CHECK(faults_of("elect n1 all 0; elect n2 all 0", true).empty());
}

TEST_CASE("moves: a report offers no timeline, which would be empty") {
    repro::FailureFacts facts;
    repro::tell_where(facts, "repro.toml", 1);
    CHECK_THAT(repro::failure_report(facts), Catch::Contains("--html"));
    repro::FailureFacts of_moves;
    of_moves.explanation = OverdueGrant().explained(PropertyId::Live3, "grant-overdue");
    repro::tell_where(of_moves, "repro.toml", 1);
    CHECK_THAT(repro::failure_report(of_moves),
               !Catch::Contains("--html") && Catch::Contains("repro.toml"));
}

}  // namespace
}  // namespace lockstep::test::explain::adversary_report
