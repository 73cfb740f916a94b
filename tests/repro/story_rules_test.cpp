// The general rules of stories. tests/mutants has real bugs for them, under "explained by".
#include "core/base/assert.hpp"
#include "harness/catalogue.hpp"
#include "harness/result/probes.hpp"
#include "harness/services.hpp"
#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"
#include "tools/adversary/adversary_engine.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/explain/last_steps.hpp"
#include "tools/repro/explain/tell_moves.hpp"
#include "tools/repro/narrator.hpp"

#include <algorithm>
#include <string>

namespace lockstep::test::explain::story_rules {
namespace {

using properties::PropertyId;
using world::NoteKind;

bool tells(const repro::Explanation& why, const std::string& words) {
    return std::ranges::any_of(why.story,
                               [&](const auto& step) { return step.text.contains(words); });
}

TEST_CASE("rules: the adversary's votes and elections carry their facts") {
    adversary::add_adversary();
    const auto scenario = harness::load_scenario("adversary-raft", {"cluster.servers=3"}).value();
    Outcome outcome;
    for (std::uint64_t seed = 1; seed <= 5; ++seed)
        outcome.log.append_range(harness::run(scenario, seed, {.keep_log = true}).log);
    const auto notes_of = [&](NoteKind kind) {
        return std::ranges::count_if(outcome.log, [kind](const harness::LoggedEvent& logged) {
            const auto& note = std::get<harness::MessageLine>(logged.what);
            return note.note == kind && note.about.of<Term>().size() == 1 &&
                   (kind != NoteKind::Vote || note.about.of<sim::ProcessId>().size() == 1);
        });
    };
    CHECK(notes_of(NoteKind::Vote) > 0);
    CHECK(notes_of(NoteKind::Elected) > 0);
}

TEST_CASE("rules: the witness of a new checker is a step, however long ago it was") {
    const bool is_cited = GENERATE(false, true);
    FailureLog log;
    log.at(100, n2, events::Compacted{LogIndex(77)});
    for (std::int64_t i = 1; i < 30; ++i)
        log.at(i * 1'000, n1, events::BecameLeader{Term(static_cast<std::uint64_t>(i)), {}, 0});
    const auto why =
        log.why(PropertyId::Cost1, 0, "it was not so", "of-a-new-checker",
                is_cited ? properties::Mentions{properties::Witness(1)} : properties::Mentions());
    CHECK(tells(why, "up to index 77") == is_cited);
}

TEST_CASE("rules: an assertion hands over its lock, and the story shows that lock's past") {
    AssertionFailed::Subjects named;
    try {
        LOCKSTEP_ASSERT(!job, "lock={} at={}", job, 5);
    } catch (const AssertionFailed& failure) {
        CHECK(std::string(failure.what()).ends_with("lock=1 at=5"));
        named = failure.subjects;
    }
    REQUIRE(named.lock == job);

    FailureLog log;
    log.at(100, n1, events::Granted{job, of_a, RequestSeq(1), FencingToken(6)});
    log.at(200, n1,
           events::HoldEnded{job, of_a, RequestSeq(1), FencingToken(6), LogIndex(9), Term(1)});
    for (std::int64_t i = 1; i < 30; ++i) log.at(i * 1'000, n2, events::CommitAdvanced{});
    log.outcome().end = harness::End::Crashed;
    log.outcome().simulated = seconds(29);
    CHECK_FALSE(tells(repro::tell_last_events(log.outcome(), {}), "hold_max"));
    log.outcome().of_assertion = {named.lock};
    const auto why = repro::tell_last_events(log.outcome(), {});
    CHECK(tells(why, "hold_max"));
    CHECK(tells(why, "grants job"));
}

TEST_CASE("rules: a stuck call has its last step, and the changes of leader since") {
    const properties::CallNumber call(4);
    FailureLog log;
    log.noted(1, n1, {NoteKind::Elected, "leads term 1", {Term(1)}, 1});
    log.noted(2, worker_a, {NoteKind::Call, "makes call 4", {call}, 2});
    log.noted(3, {}, {NoteKind::Plain, "the log applies it", {call}, 3});
    log.noted(4, n1, {NoteKind::SteppedDown, "steps down", {}, 4});
    log.noted(5, n1, {NoteKind::Elected, "leads term 3", {Term(3)}, 1});
    for (std::uint64_t i = 0; i < 20; ++i)
        log.noted(6, n3, {NoteKind::Fault, "trouble", {}, 10 + i});
    properties::Violation violation{
        PropertyId::Live2, sim::SimTime() + seconds(1), 0, "no answer", std::nullopt, "any"};
    violation.mentions = {call};
    const auto why = repro::tell_moves(log.outcome(), {}, violation);
    for (const char* step : {"makes call 4", "the log applies it", "steps down", "leads term 3"})
        CHECK(tells(why, step));
    CHECK_THAT(why.cause, Catch::Contains("as far as this: at 0.003, the log applies it") &&
                              Catch::Contains("at 0.005, n1 leads term 3") &&
                              Catch::Contains("had led before"));
}

TEST_CASE("rules: a probe is a step if a process of the story has reached it") {
    REQUIRE_FALSE(harness::declared_probes().empty());
    const sim::ProcessId process = GENERATE(n1, n3);
    FailureLog log;
    log.at(100, n1, events::BecameLeader{Term(1), {}, 0})
        .at(200, n2, events::BecameLeader{Term(1), {}, 0});
    log.outcome().probes = {{0, 1, sim::SimTime() + milliseconds(150), process}};
    CHECK(tells(log.why(PropertyId::Raft1), harness::declared_probes().front().text) ==
          (process == n1));
}

TEST_CASE("rules: the first line names the harm, and no report says how to waive a check") {
    FailureLog log;
    log.noted(100, worker_a,
              {NoteKind::Breach, "breaks it", {}, world::topic_of("deadline-without-renewal")});
    const auto why = log.why(PropertyId::Audit1, SIZE_MAX, "worker-a counts wrongly",
                             "deadline-without-renewal");
    CHECK(why.harm == "two workers could hold one lock");
    CHECK_THAT(why.cause, Catch::Contains("counts wrongly") && !Catch::Contains("waive"));
}

TEST_CASE("rules: a story says who has ended a key in etcd") {
    const auto scenario = harness::load_scenario("etcd-operator-deletes-key", {}).value();
    Outcome outcome = harness::run(scenario, 1, {.keep_log = true});
    const auto noted = [&](NoteKind kind, const char* words) {
        return std::ranges::any_of(outcome.log, [&](const harness::LoggedEvent& logged) {
            const auto* note = std::get_if<harness::MessageLine>(&logged.what);
            return note != nullptr && note->note == kind && note->text.contains(words);
        });
    };
    CHECK(noted(NoteKind::Erased, "deleted at the request of an operator"));
    const auto crashes = harness::load_scenario("etcd-library-takeovers", {}).value();
    for (std::uint64_t seed = 1; seed <= 5; ++seed)
        outcome.log.append_range(harness::run(crashes, seed, {.keep_log = true}).log);
    CHECK(noted(NoteKind::Eviction, "expired with its lease"));
}

TEST_CASE("rules: only an unfinished shrink prints how it goes on") {
    repro::FailureFacts facts;
    facts.ended = "crashed";
    facts.go_on = "lockstep shrink repro.toml --for 10m";
    facts.is_unfinished = GENERATE(false, true);
    CHECK(repro::failure_report(facts).contains(facts.go_on) == facts.is_unfinished);
}

}  // namespace
}  // namespace lockstep::test::explain::story_rules
