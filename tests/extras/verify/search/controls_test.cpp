#include "extras/real/verify/search/controls.hpp"

#include "extras/real/verify/run/calm_runs.hpp"
#include "tests/extras/verify/search/made_up_runs.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::real::verify {
namespace {

bool never_fails(const Episode& /*control*/) {
    return false;
}

bool data_lives_a_minute(const Episode& control) {
    return control.check_at > seconds(60);
}

bool mark_lives_a_minute(const Episode& control) {
    return !control.starts.empty() && control.starts.back() > seconds(60);
}

bool reads_the_clock(const Episode& control) {
    return control.clock_step > seconds(10);
}

bool server_forgets(const Episode& control) {
    return control.choices.has_faults_after_work;
}

Controls::FailsCheck complaining(bool (*fails)(const Episode&)) {
    return [=](const Episode& control) {
        return fails(control) ? std::optional<std::string>("too late") : std::nullopt;
    };
}

struct BlameRow {
    const char* name;
    bool (*fails)(const Episode&);
    FaultKind kind;
    std::int64_t lasts;  ///< this and the next one: in seconds
    std::int64_t checked_at;
    Controls::Blame expected{};
    Outcome outcome = Outcome::CheckFailed;
    void (*change)(Subject&) = [](Subject&) {};
};

/// Also checks that the next try is milder, so that the search comes to an end.
Controls::Blame blame_in(const BlameRow& row) {
    Subject subject = made_up::subject_with(2, {row.kind});
    row.change(subject);
    const Observed first = made_up::run_of({1, 1});
    Controls controls(subject.setup, subject.application, first, complaining(row.fails));
    Episode episode = together(subject.application);
    if (row.kind == FaultKind::Restart || row.kind == FaultKind::ClockStep) {
        sim::Fault& fault = episode.faults.emplace_back();
        fault.kind =
            row.kind == FaultKind::Restart ? sim::FaultKind::CrashKill : sim::FaultKind::ClockStep;
        fault.aim.name = "n1";
    } else {
        episode.choices.faults.push_back({.kind = row.kind, .lasts = seconds(row.lasts)});
    }
    RunResult failure;
    failure.verdict.outcome = row.outcome;
    failure.observed.checked_at = seconds(row.checked_at);
    Case one{};
    const Controls::Blame blame = controls.blame(one, episode, failure);
    const Episode next = controls.within_limits(episode, one.longest_wait);
    CHECK((next.faults != episode.faults || next.choices.faults != episode.choices.faults) ==
          blame.tries_again);
    return blame;
}

}  // namespace

TEST_CASE("controls: a failure is excused only by a control run that has its reason") {
    using enum FaultKind;
    using enum Excuse;
    using enum Outcome;
    const auto own_pause = [](Subject& one) { one.application.has_own_longest_pause = true; };
    const auto own_outage = [](Subject& one) { one.application.has_own_longest_outage = true; };
    const auto own_server = [](Subject& one) { one.setup.parts[0].server = nullptr; };
    for (const BlameRow& row : std::vector<BlameRow>{
             {"no control fails", never_fails, Pause, 900, 901},
             {"the data still lives", data_lives_a_minute, Pause, 30, 31},
             {"a pause outlasts it", data_lives_a_minute, Pause, 900, 901, {LongWait, true}},
             {"an outage does", data_lives_a_minute, SilentOutage, 300, 301, {LongOutage, true}},
             {"the recovery does", data_lives_a_minute, Kill, 1, 500, {LateCheck}},
             {"but other data is lost", data_lives_a_minute, Failover, 1, 500},
             {"a hang", data_lives_a_minute, Pause, 900, 901, {}, Stuck},
             {"an assertion", data_lives_a_minute, Pause, 900, 901, {}, AssertionFailed},
             {"the mark expires", mark_lives_a_minute, Pause, 900, 901, {LateWorkers, true}},
             {"also in an outage", mark_lives_a_minute, Outage, 300, 301, {LateWorkers, true}},
             {"it still lives", mark_lives_a_minute, Pause, 30, 31},
             {"a demanded pause", mark_lives_a_minute, Pause, 900, 901, {}, CheckFailed, own_pause},
             {"a demanded outage",
              mark_lives_a_minute,
              Outage,
              300,
              301,
              {},
              CheckFailed,
              own_outage},
             {"the check has a clock", reads_the_clock, ClockBehind, 45, 1, {WrongClock, true}},
             {"the other direction", reads_the_clock, ClockAhead, 45, 1},
             {"a small error", reads_the_clock, ClockBehind, 5, 1},
             {"a built-in database", server_forgets, Restart, 0, 1},
             {"a failover", server_forgets, Failover, 1, 5},
             {"a mock", server_forgets, Restart, 0, 1, {OwnRestart, true}, CheckFailed, own_server},
             {"a durable mock", never_fails, Restart, 0, 1, {}, CheckFailed, own_server},
             {"the server's clock", server_forgets, ClockStep, 0, 1, {ServerClock, true}}}) {
        INFO(row.name);
        CHECK(blame_in(row) == row.expected);
    }
}

TEST_CASE("controls: outages end before the data expires, and the pass says so") {
    Subject subject = made_up::subject_with(1, {FaultKind::Outage});
    const Observed first = made_up::run_of({1});
    Controls controls(subject.setup, subject.application, first, complaining(data_lives_a_minute));
    subject.application.has_own_longest_outage = true;
    controls.limit_outages();
    CHECK(controls.warnings().empty());
    subject.application.has_own_longest_outage = false;
    controls.limit_outages();
    CHECK(subject.application.longest_outage < seconds(60));
    CHECK(subject.application.longest_outage > seconds(30));
    CHECK(controls.warnings().size() == 1);
}

}  // namespace lockstep::real::verify
