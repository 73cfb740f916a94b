// The verdicts about traces that are written by hand. No process runs here.
#include "extras/real/live/situations/judge.hpp"

#include "extras/real/engine/drivers/shell.hpp"
#include "extras/real/engine/protocol.hpp"
#include "extras/real/live/adapter/history_file.hpp"
#include "extras/real/live/adapter/report.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace lockstep::real::live {
namespace {

Time at_ms(std::int64_t ms) {
    return milliseconds(ms).ns;
}

/// A story with a lease of 2 s, in which client a holds the lock from 100 ms on. Times are in ms.
struct HandTrace {
    HandTrace() {
        setup.ttl = setup.lease = seconds(2);
        trace.end = at_ms(20'000);
        grant(0, 90, 100);
    }
    void grant(std::size_t client, std::int64_t asked, std::int64_t granted) {
        trace.holds.push_back({client, at_ms(asked), at_ms(granted)});
    }
    void confirm(std::size_t hold, std::int64_t asked, std::int64_t answered) {
        trace.holds[hold].confirmations.push_back(
            {trace.holds[hold].client, Verb::Check, at_ms(asked), at_ms(answered), Answer::Ok});
    }
    void end(std::size_t hold, std::int64_t time, Hold::Ending ending = Hold::Ending::Told) {
        trace.holds[hold].ended = at_ms(time);
        trace.holds[hold].ending = ending;
        if (ending == Hold::Ending::Released)
            trace.calls.push_back({trace.holds[hold].client, Verb::Release, at_ms(time),
                                   at_ms(time + 1), Answer::Ok});
    }
    void fault(Fault::Kind kind, std::size_t client, std::int64_t from, std::int64_t to) {
        trace.faults.push_back({kind, client, at_ms(from), at_ms(to)});
    }
    /// Also requires that the checker of histories finds a lost update in the same cases.
    Verdict verdict() const {
        Verdict own = judge_holds(trace, setup);
        const test::program::Folder folder;
        const Verdict checked = check_history(trace, setup, folder.path() + "/trial");
        if (own.outcome != Outcome::ReleasedAnothers)
            CHECK(is_failure(own.outcome) == (checked.outcome == Outcome::TwoHolders));
        own.add(checked.outcome == Outcome::BadToken ? checked : Verdict{});
        return own;
    }

    Setup setup;
    Trace trace;
};

}  // namespace

TEST_CASE("adapter-rules: only a check that was asked after the next grant counts") {
    HandTrace story;
    story.fault(Fault::Kind::Cut, 0, 500, 10'000);
    story.grant(1, 200, 2'500);
    story.confirm(0, 600, 10'001);
    SECTION("a check that hangs") {
        story.end(0, 10'100);
        CHECK(story.verdict().outcome == Outcome::Passed);
        const test::program::Folder folder;
        folder.write("h.jsonl", history_text(story.trace, story.setup));
        CHECK(folder.lockstep_says("check h.jsonl").code == 0);
    }
    SECTION("the next check") {
        story.confirm(0, 10'002, 10'003);
        story.end(0, 10'100);
        CHECK(story.verdict().outcome == Outcome::ToldLate);
        CHECK(story.verdict().text ==
              "still not told 8 s after the next grant; told only when the cut had ended");
    }
}

TEST_CASE("adapter-rules: a cut excuses nothing") {
    HandTrace story;
    story.fault(Fault::Kind::Cut, 0, 500, 2'551);
    story.grant(1, 200, 2'500);
    story.confirm(0, 2'501, 2'502);
    story.end(0, 2'550);
    CHECK(story.verdict().text == "told 50 ms after the next grant");
}

TEST_CASE("adapter-rules: after a pause, a holder has one second to find out") {
    HandTrace story;
    story.fault(Fault::Kind::Pause, 0, 500, 3'000);
    story.grant(1, 200, 2'500);
    story.end(1, 2'900, Hold::Ending::Released);
    story.confirm(0, 3'900, 3'901);
    SECTION("in time") {
        story.end(0, 3'950);
        CHECK(story.verdict().outcome == Outcome::Passed);
        story.trace.stall = milliseconds(400);
        CHECK_FALSE(passes_by_stall(story.trace, story.setup));
    }
    SECTION("late") {
        story.confirm(0, 4'100, 4'101);
        story.end(0, 4'150);
        CHECK(story.verdict().outcome == Outcome::ToldLate);
    }
    SECTION("late, but perhaps because of a stall") {
        story.confirm(0, 4'700, 4'701);
        story.end(0, 4'750);
        story.trace.stall = milliseconds(400);
        CHECK(passes_by_stall(story.trace, story.setup));
    }
    SECTION("never, however long after the last check the release comes") {
        story.confirm(0, 10'000, 10'001);
        story.end(0, 12'000, Hold::Ending::Released);
        CHECK(story.verdict().outcome == Outcome::NeverTold);
        story.trace.holds[0].is_in_doubt = true;
        CHECK(story.verdict().outcome == Outcome::ToldLate);
    }
    SECTION("never, even if the machine stalls") {
        story.trace.stall = seconds(60);
        story.confirm(0, 10'950, 10'951);
        story.end(0, 11'000, Hold::Ending::Released);
        CHECK(story.verdict().outcome == Outcome::NeverTold);
    }
}

TEST_CASE("adapter-rules: a restart excuses one lease, and a reset only without leases") {
    for (const auto& [kind, expiry, asked, outcome] :
         {std::tuple(Fault::Kind::Restart, Expiry::Lease, 3'400, Outcome::Passed),
          std::tuple(Fault::Kind::Restart, Expiry::Lease, 3'600, Outcome::ToldLate),
          std::tuple(Fault::Kind::Reset, Expiry::Lease, 800, Outcome::ToldLate),
          std::tuple(Fault::Kind::Reset, Expiry::Connection, 800, Outcome::Passed),
          std::tuple(Fault::Kind::Reset, Expiry::Connection, 1'600, Outcome::ToldLate)}) {
        HandTrace story;
        story.setup.expiry = expiry;
        story.fault(kind, 0, 500, 600);
        story.grant(1, 650, 700);
        story.confirm(0, asked, asked + 1);
        story.end(0, asked + 50);
        CHECK(story.verdict().outcome == outcome);
    }
}

TEST_CASE("adapter-rules: a second grant counts, unless it was delayed and is never confirmed") {
    HandTrace story;
    story.grant(1, 200, 5'000);
    story.confirm(0, 5'001, 5'002);
    story.end(1, 5'003);
    CHECK(story.verdict().outcome == Outcome::TwoHolders);
    story.fault(Fault::Kind::Pause, 1, 300, 4'999);
    CHECK(story.verdict().outcome == Outcome::TwoHolders);
    story.trace.faults[0].kind = Fault::Kind::Delay;
    CHECK(story.verdict().outcome == Outcome::Passed);
    story.confirm(1, 5'001, 5'002);
    CHECK(story.verdict().outcome == Outcome::TwoHolders);
}

TEST_CASE("adapter-rules: an error that is taken for a grant counts without a confirmation") {
    for (const auto& [kind, over, outcome] :
         {std::tuple(Fault::Kind::Reset, 4'000, Outcome::TwoHolders),
          std::tuple(Fault::Kind::Loss, 4'000, Outcome::TwoHolders),
          std::tuple(Fault::Kind::Cut, 6'000, Outcome::TwoHolders),
          std::tuple(Fault::Kind::Delay, 6'000, Outcome::TwoHolders),
          std::tuple(Fault::Kind::Cut, 4'999, Outcome::Passed)}) {
        HandTrace story;
        story.fault(kind, 1, 4'000, over);
        story.grant(1, 200, 5'000);
        story.confirm(0, 5'001, 5'002);
        story.end(1, 5'003);
        CHECK(story.verdict().outcome == outcome);
    }
}

TEST_CASE("adapter-rules: a late release is not blamed for a lease that has expired") {
    HandTrace story;
    story.fault(Fault::Kind::Pause, 0, 500, 2'600);
    story.grant(1, 200, 2'500);
    story.end(0, 2'550, Hold::Ending::Released);
    story.trace.stale_release = at_ms(2'600);
    story.end(1, 2'700);
    CHECK(story.verdict().outcome == Outcome::ReleasedAnothers);
    story.end(1, 4'400);
    CHECK(story.verdict().outcome == Outcome::Passed);
}

TEST_CASE("adapter-rules: a late release is not blamed if the lock stayed taken") {
    for (const auto& [granted, outcome] : {std::tuple(2'800, Outcome::ReleasedAnothers),
                                           std::tuple(4'600, Outcome::LostWithoutNeed)}) {
        HandTrace story;
        story.fault(Fault::Kind::Pause, 0, 500, 2'600);
        story.grant(1, 200, 2'500);
        story.end(0, 2'550, Hold::Ending::Released);
        story.trace.stale_release = at_ms(2'600);
        story.end(1, 2'601);
        story.grant(2, 2'550, granted);
        CHECK(judge_holds(story.trace, story.setup).outcome == outcome);
    }
}

TEST_CASE("adapter-rules: tokens must rise") {
    HandTrace story;
    story.end(0, 500, Hold::Ending::Released);
    story.grant(1, 600, 700);
    story.trace.holds[0].token = 5;
    story.trace.holds[1].token = 6;
    CHECK(story.verdict().outcome == Outcome::Passed);
    story.trace.holds[1].token = 4;
    CHECK(story.verdict().outcome == Outcome::BadToken);
}

TEST_CASE("adapter-rules: a lock that is stolen early in its lease has two holders") {
    HandTrace story;
    story.grant(1, 200, 300);
    story.end(0, 350);
    CHECK(story.verdict().outcome == Outcome::TwoHolders);
    story.trace.holds[1].granted = at_ms(1'900);
    story.end(0, 1'950);
    CHECK(story.verdict().outcome == Outcome::Passed);
}

TEST_CASE("adapter-rules: permits and readers leave room for more holders") {
    HandTrace story;
    story.grant(1, 200, 5'000);
    story.grant(2, 200, 6'000);
    story.confirm(0, 6'001, 6'002);
    story.confirm(1, 6'001, 6'002);
    SECTION("permits") {
        story.setup.permits = 3;
        CHECK(story.verdict().outcome == Outcome::Passed);
        story.setup.permits = 2;
        CHECK(story.verdict().text == "client-c was granted a permit while all 2 were held");
    }
    SECTION("readers") {
        for (Hold& hold : story.trace.holds) hold.is_shared = true;
        CHECK(story.verdict().outcome == Outcome::Passed);
        story.trace.holds[2].is_shared = false;
        CHECK(story.verdict().outcome == Outcome::TwoHolders);
    }
}

TEST_CASE("adapter-rules: a grant that was over must not have the higher token") {
    HandTrace story;
    story.fault(Fault::Kind::Delay, 1, 50, 4'999);
    story.grant(1, 40, 5'000);
    story.confirm(0, 5'001, 5'002);
    story.end(1, 5'003);
    story.trace.holds[0].token = 2;
    story.trace.holds[1].token = 1;
    CHECK(judge_holds(story.trace, story.setup).outcome == Outcome::Passed);
    story.trace.holds[1].token = 3;
    CHECK(judge_holds(story.trace, story.setup).outcome == Outcome::BadToken);
}

TEST_CASE("adapter-rules: the server is blamed only after its old leader has come back") {
    HandTrace story;
    story.fault(Fault::Kind::ServerPause, 0, 500, 4'000);
    story.trace.old_leader_back = at_ms(4'000);
    story.grant(1, 200, 5'000);
    story.confirm(0, 5'001, 5'002);
    story.confirm(1, 15'001, 15'002);
    const auto outcome = [&] { return judge_holds(story.trace, story.setup).outcome; };
    SECTION("one holder stops") {
        story.end(0, 6'000);
        CHECK(outcome() == Outcome::ServerLimit);
        story.trace.holds[1].granted = at_ms(3'000);
        CHECK(is_failure(outcome()));
    }
    SECTION("neither is ever told") {
        story.confirm(0, 15'001, 15'002);
        CHECK(outcome() == Outcome::TwoHolders);
    }
    SECTION("one is told late, which only an old primary excuses") {
        story.confirm(0, 14'001, 14'002);
        story.end(0, 14'100);
        CHECK(outcome() == Outcome::ToldLate);
        story.setup.server = server_kind("redis-failover");
        CHECK(outcome() == Outcome::ServerLimit);
    }
}

TEST_CASE("adapter-rules: the lock has moved only by a grant after the fault") {
    HandTrace story;
    story.fault(Fault::Kind::Reset, 0, 500, 500);
    story.grant(scripted_clients, 600, 700);
    CHECK_FALSE(has_moved(story.trace));
    story.grant(1, 600, 800);
    CHECK(has_moved(story.trace));
    story.trace.script_ended = at_ms(750);
    CHECK_FALSE(has_moved(story.trace));
}

TEST_CASE("adapter-rules: messages that were not disturbed are named") {
    const Situation* const situation = situation_named("reply-lost");
    Survey survey;
    survey.messages[0].fill(most_messages);
    CHECK_FALSE(has_more_messages(survey, *situation, {}));
    survey.messages[0].fill(most_messages + 1);
    CHECK(has_more_messages(survey, *situation, {}));
    CHECK_FALSE(has_more_messages(survey, *situation_named("waiter-reply-lost"), {}));

    Results results{{}, "", {}, {true}, false, "", {0}};
    for (const Outcome outcome : {Outcome::Passed, Outcome::NoSuchMessage})
        results.trials.push_back(
            {{{situation, Target{Phase::Acquire, results.trials.size() + 1}}}, 0, 1, {outcome}});
    const Plan plan{{{situation}}, 1, 1, ""};
    const auto gaps = not_tested({"", {}, "", rows_of(plan, {}, results, {}, "")}, false);
    CHECK(std::ranges::count(
              gaps, "messages of reply-lost (acquire-2, those after the first 16 of a call)") == 1);
}

TEST_CASE("adapter-rules: lines of the protocol, of the log, and of neither") {
    using Kind = Message::Kind;
    CHECK(parse_line("lockstep: ready").kind == Kind::Ready);
    CHECK(parse_line("lockstep: lost the session").kind == Kind::Lost);
    CHECK(parse_line("lockstep: acquire ok 18446744073709551615").token == UINT64_MAX);
    CHECK(parse_line("lockstep: acquire ok 3f2a").kind == Kind::Reply);
    CHECK_FALSE(parse_line("lockstep: acquire ok 3f2a").token.has_value());
    CHECK(parse_line("lockstep: check no").answer == Answer::No);
    CHECK(parse_line("lockstep: release unknown timed out").verb == Verb::Release);
    for (const char* line : {"", "acquire ok", "INFO lockstep: ready"})
        CHECK(parse_line(line).kind == Kind::Log);
    for (const char* line :
         {"lockstep:", "lockstep: check", "lockstep: check okay", "lockstep: hi"})
        CHECK(parse_line(line).kind == Kind::Nonsense);
    LineBuffer buffer;
    CHECK(buffer.add("one\r\ntw") == std::vector<std::string>{"one"});
    CHECK(buffer.add("o\n" + std::string(1'000'000, 'x')) == std::vector<std::string>{"two"});
    CHECK(buffer.rest().size() < 10'000);
    CHECK(filled_in("{a}:{a} ${a} {b} {c}", {{"a", "1"}, {"b", "x y"}}) == "1:1 ${a} 'x y' {c}");
}

TEST_CASE("adapter-rules: an expected failure hides nothing else") {
    using harness::ExitCode;
    const Situation* const situation = situation_named("reply-lost");
    const auto code = [&](const std::vector<Outcome>& outcomes,
                          const std::vector<Expectation>& expected, bool is_complete = true) {
        Results results{{}, "", {}, {is_complete}};
        for (const Outcome outcome : outcomes)
            results.trials.push_back(
                {{{situation, Target{Phase::Acquire, results.trials.size() + 1}}},
                 0,
                 1,
                 {outcome}});
        const Plan plan{{{situation}}, 1, 1, ""};
        return exit_code_of({"", {}, "", rows_of(plan, {}, results, expected, ""), !is_complete});
    };
    const std::vector<Expectation> stuck{{situation, Outcome::Stuck}};
    CHECK(code({Outcome::Passed, Outcome::NoSuchMessage}, {}) == ExitCode::AsExpected);
    CHECK(code({Outcome::NoSuchMessage}, {}) == ExitCode::Inconclusive);
    CHECK(code({Outcome::Passed}, {}, false) == ExitCode::Undecided);
    CHECK(code({Outcome::Passed, Outcome::Stuck}, {}) == ExitCode::Violated);
    CHECK(code({Outcome::Passed, Outcome::Stuck}, stuck) == ExitCode::AsExpected);
    CHECK(code({Outcome::LostWithoutNeed, Outcome::Stuck}, stuck) == ExitCode::Violated);
    CHECK(code({Outcome::DidNotHit, Outcome::Stuck}, {{situation}}) == ExitCode::Inconclusive);
    CHECK(code({Outcome::Passed}, stuck) == ExitCode::Inconclusive);
}

}  // namespace lockstep::real::live
