#include "harness/result/figures.hpp"

#include "harness/catalogue.hpp"
#include "harness/meters/figure_meter.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "sim/fiber.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/scenario_text.hpp"
#include "tests/support/settled.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::harness::figure_tests {

/// One acquire of a trace. What did not happen has the time at which the workers stopped.
struct Turn {
    LockId lock;
    sim::SimTime called;
    sim::SimTime granted;
    sim::SimTime released;
    bool failed = false;  ///< if so, `granted` is the time of the failure
};

struct Trace {
    std::vector<Turn> turns;
    std::uint64_t messages = 0;
    sim::SimTime end;
};

/// For runs in which no worker crashes or loses a lock.
Trace trace_of(const Outcome& outcome) {
    const auto stop = std::ranges::find_if(outcome.log, [](const LoggedEvent& logged) {
        return std::get_if<sim::Stopping>(std::get_if<sim::WorldEvent>(&logged.what)) != nullptr;
    });
    Trace trace{{}, 0, stop->at};
    std::map<SessionId, std::size_t> latest;
    for (auto it = outcome.log.begin(); it != stop; ++it) {
        const auto* message = std::get_if<MessageLine>(&it->what);
        if (message != nullptr && !message->is_note) ++trace.messages;
        const auto* event = std::get_if<events::Event>(&it->what);
        if (const auto* call = std::get_if<events::AcquireCalled>(event)) {
            latest[call->session] = trace.turns.size();
            trace.turns.push_back({call->lock, it->at, trace.end, trace.end});
        }
        if (const auto* grant = std::get_if<events::GrantTold>(event))
            trace.turns[latest[grant->session]].granted = it->at;
        if (const auto* release = std::get_if<events::ReleaseCalled>(event))
            trace.turns[latest[release->session]].released = it->at;
        const auto* answer = std::get_if<events::AcquireReturned>(event);
        if (answer == nullptr || answer->outcome == events::AcquireOutcome::Granted) continue;
        trace.turns[latest[answer->session]].failed = true;
        trace.turns[latest[answer->session]].granted = it->at;
    }
    return trace;
}

std::uint64_t longest_queue_in(const Trace& trace) {
    std::ptrdiff_t longest = 0;
    for (const Turn& turn : trace.turns)
        longest = std::max(longest, std::ranges::count_if(trace.turns, [&](const Turn& other) {
                               return other.lock == turn.lock && other.called <= turn.called &&
                                      turn.called < other.granted;
                           }));
    return static_cast<std::uint64_t>(longest);
}

/// Looks back from each grant of the only lock, to the release before it or the oldest open call.
/// No acquire may have failed.
Duration longest_gap_in(Trace trace) {
    std::ranges::sort(trace.turns, {}, &Turn::granted);
    Duration longest;
    for (auto turn = trace.turns.begin() + 1; turn != trace.turns.end(); ++turn) {
        const auto oldest = std::ranges::min_element(turn, trace.turns.end(), {}, &Turn::called);
        longest = std::max(longest, turn->granted - std::max(oldest->called, (turn - 1)->released));
    }
    return longest;
}

std::int64_t two_digits_up(Duration exact) {
    std::int64_t unit = 1'000;
    while (exact.ns > unit * 100) unit *= 10;
    return (exact.ns + unit - 1) / unit * unit;
}

TEST_CASE("figures: they equal a count from the trace") {
    const std::string crash = "fault = [{kind='crash-kill', aim='leader', at='10s', for='5s'}]";
    for (const std::string& text : test::first_or_all(
             1, {crash, std::string("service = 'lockstepd'"), std::string("service = 'etcd'")})) {
        INFO(text);
        RunOptions options;
        options.keep_log = options.keep_messages = true;
        const Outcome outcome =
            run(test::scenario_from("cluster.clients = 5\n" + text), 1, options);
        REQUIRE(outcome.end == End::Finished);
        const Figures& figures = outcome.figures;
        const Trace trace = trace_of(outcome);
        std::vector<Duration> waits;
        for (const Turn& turn : trace.turns)
            if (!turn.failed && turn.granted < trace.end)
                waits.push_back(turn.granted - turn.called);
        std::ranges::sort(waits);
        REQUIRE(waits.size() > 100);
        CHECK(figures.grants() == waits.size());
        const auto failed =
            static_cast<std::size_t>(std::ranges::count(trace.turns, true, &Turn::failed));
        CHECK(figures.not_granted == failed);
        CHECK(figures.still_waiting == trace.turns.size() - waits.size() - failed);
        CHECK(figures.measured.ns == trace.end.ns);
        CHECK(figures.messages == trace.messages);
        for (const std::size_t percent : {50U, 99U})
            CHECK(figures.acquires.percentile(percent).value_or(Duration{}).ns ==
                  two_digits_up(waits[(waits.size() * percent - 1) / 100]));
        CHECK(figures.longest_queue == longest_queue_in(trace));
        if (failed == 0) CHECK(figures.without_service.length.ns == longest_gap_in(trace).ns);
    }
}

TEST_CASE("figures: the events that the meters skip would not change the report") {
    // Beside an observer that skips nothing, the meters get all events, too.
    struct Everything final : world::Observer {
        void on_event(const world::Stamp&, const events::Event&) override {}
        void on_world_event(const world::Stamp&, const sim::WorldEvent&) override {}
    } everything;
    for (const char* name : {"four-faults", "chaos", "lockstepd-chaos"}) {
        const auto scenario = load_scenario(name, {});
        REQUIRE(scenario);
        const auto report = [&](world::Observer* observer) {
            return outcome_json(run(scenario.value(), 1, {.observer = observer}), {}, {name, {}},
                                {});
        };
        CHECK(report(nullptr) == report(&everything));
    }
}

TEST_CASE("figures: an outage counts although waits and sessions end in it") {
    const std::string outage =
        "fault = [{kind='restart-all', aim='servers', at='10s', for='45s'}]\n";
    for (const char* text :
         {"", "workload.wait_max = '1s'", "cluster.locks = 50", "service = 'lockstepd'",
          "workload = {kind='election', hold='100s'}"}) {
        INFO(text);
        const Duration longest =
            run(test::scenario_from(outage + text), 1).figures.without_service.length;
        // A holder may work for one more lease, and the new leader waits for one.
        CHECK(longest.ns > seconds(45 - 12).ns);
        CHECK(longest.ns < seconds(45 + 12 + 5).ns);
    }
}

TEST_CASE("figures: a paused worker holds its lock only until the deadline of its grant") {
    const auto scenario = test::scenario_from(R"(lease = { ttl = "60s", hold_max = "2s" }
        run.exact_times = true
        workload = { hold = "1s", think = "1ms", wait_max = "100s" }
        fault = [{ kind = "pause", aim = "holder", at = "10s", for = "20s" },
                 { kind = "pause", aim = "servers", at = "10001ms", for = "20s" }])");
    CHECK(run(scenario, 1).figures.without_service.length.ns > seconds(17).ns);
}

/// A holder stands still from the start, and its `deadline` passes at 10 s. At 11 s, a rival may
/// ask for the same lock and give up. That lock's next write comes at 60 s, and the other lock has
/// one each second. Returns the longest time without work.
Duration gap_behind_holder(std::uint64_t deadline, bool has_rival,
                           const std::optional<events::Event>& at_20s = {}) {
    const scenario::Resolved settings = harness::resolve(test::scenario_from(R"(
        cluster = { servers = 3, clients = 2, locks = 2 }
        workload = { hold = "1s", think = "1s" })"),
                                                         1);
    const sim::ProcessId holder(4);
    const sim::ProcessId rival(5);
    const sim::ProcessId store(6);
    const sim::ProcessId other_store(7);
    sim::StackPool stacks;
    world::Recorder recorder;
    const sim::World world(1, stacks, recorder);
    FigureMeter meter(settings, world);
    RunState state;
    state.add(meter);
    const auto at = [](std::int64_t second, sim::ProcessId process) {
        return world::Stamp{sim::SimTime{} + seconds(second), process};
    };
    const auto ask = [&](const world::Stamp& stamp, LockId lock, events::AcquireOutcome outcome) {
        const SessionId session(stamp.process == holder ? 1 : 2);
        state.on(in_group(stamp), events::AcquireCalled{lock, session, {}, {}});
        if (outcome == events::AcquireOutcome::Granted)
            state.on(in_group(stamp), events::GrantTold{lock, session, {}, {}, {}});
        state.on(in_group(stamp), events::AcquireReturned{lock, session, {}, outcome});
    };
    ask(at(0, holder), LockId(1), events::AcquireOutcome::Granted);
    for (std::int64_t second = 1; second < 60; ++second) {
        if (second == 10) state.on(in_group(at(10, holder)), sim::DeadlinePassed{deadline});
        if (second == 20 && at_20s) state.on(in_group(at(20, holder)), *at_20s);
        ask(at(second, rival), LockId(has_rival && second == 11 ? 1 : 2),
            events::AcquireOutcome::TimedOut);
        meter.on_event(at(second, other_store), events::WriteAccepted{});
    }
    meter.on_event(at(60, store), events::WriteAccepted{});
    return meter.work_gaps().longest().length;
}

TEST_CASE("figures: a rival that gives up does not shorten the time without work") {
    const std::uint64_t of_session = 1;
    for (const std::uint64_t deadline : {of_session, events::grant_deadline_key(LockId(1), {})}) {
        INFO(deadline);
        // One hold and one rest are the workload's own.
        CHECK(gap_behind_holder(deadline, false) == seconds(60 - 2));
        CHECK(gap_behind_holder(deadline, true) == seconds(60 - 2));
        // After the holder's turn, the workers only leave the lock alone.
        CHECK(
            gap_behind_holder(deadline, true, events::ReleaseCalled{LockId(1), SessionId(1), {}}) ==
            seconds(20 - 2));
        CHECK(gap_behind_holder(deadline, true, events::CloseCalled{SessionId(1)}) ==
              seconds(20 - 2));
    }
}

TEST_CASE("figures: sums and rates") {
    Figures first{1, seconds(1), 10, {}, 0, 0, 2, {seconds(1), seconds(5), 1}};
    Figures second{1, seconds(2), 15, {}, 0, 0, 7, {seconds(1), seconds(9), 2}};
    first.acquires.add(microseconds(1'001));
    second.acquires.add(Duration::max());
    const Figures sum = Figures(first) += second;
    CHECK(sum == (second += first));
    CHECK(sum.milli_grants_per_second() == 667);
    CHECK(sum.milli_messages_per_grant() == 12'500);
    CHECK(sum.acquires.percentile(50) == microseconds(1'100));
    CHECK(sum.acquires.counts.size() == Latencies::buckets);
    CHECK(sum.longest_queue == 7);
}

TEST_CASE("figures: one excused violation takes a promise away") {
    constexpr auto id = properties::PropertyId::Grant1;
    Demands demands;
    demands.held = {id};
    Outcome outcome = test::held_outcome(1);
    Tally tally = tally_of_run(outcome, demands);
    CHECK(test::doubts_about(tally).empty());
    test::report_of(outcome, id).excusable = true;
    CHECK(harness::verdict_of(outcome, demands).status() == harness::Status::Inconclusive);
    tally.add(outcome);
    CHECK(held_text(tally).starts_with("no lost grant (GRANT-1, exercised in 1 run)"));
    test::set_verdict(test::report_of(outcome, id), properties::Verdict::Excused);
    tally.add(outcome);
    CHECK(!held_text(tally).contains("GRANT-1"));
    CHECK(test::doubts_about(tally).size() == 1);
}

TEST_CASE("figures: an invalid scenario is a crash without figures") {
    scenario::Scenario invalid;
    invalid.cluster.servers = 0;
    const Outcome outcome = run(invalid, 1);
    CHECK(outcome.end == End::Crashed);
    CHECK(outcome.end_detail.contains("cluster.servers"));
    CHECK(outcome.figures.runs == 0);
}

}  // namespace lockstep::harness::figure_tests
