// Holds the month of a fleet against three sources that share no code with it.
#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "harness/run.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/world/recorder.hpp"
#include "tests/lease/month_case.hpp"
#include "tests/support/effort.hpp"
#include "tools/lease/month/month_sweep.hpp"
#include "tools/lease/scenario/scenario_report.hpp"

#include <map>
#include <set>

namespace lockstep::test::month {
namespace {

using month_case::daily_pauses;
using month_case::one_lock;
using month_case::Report;
using month_case::weekly_crash;

/// Samples in this program, so that script/mutants can plant a bug in it.
Report month_of(const std::string& fleet, const char* leases, std::uint64_t seed = 1) {
    const lease::Variant only{{},
                              "",
                              scenario::parse_scenario(fleet, "fleet.toml").value(),
                              {lease::parse_choice("--lease", leases).value()}};
    const auto sweep = lease::month::sweep_month(
        {.variants = {only}, .on_progress = [](const auto&) {}}, {.seed = seed});
    REQUIRE(sweep.has_value());
    REQUIRE(verdict_of(sweep.value()).has_passed());
    return {nlohmann::json::parse(scenario_json(sweep.value(), "test"))};
}

double error_of(double found, double expected) {
    return std::abs(found / expected - 1);
}

/// A dead worker's session lives on for T, which is the lease less a part of a renewal interval. A
/// dead holder blocks the lock for T. A dead waiter does so for the rest of T, if its turn comes.
double blocked_by_weekly_crashes(double lease) {
    const double renewal = 0.95 * lease / 3;
    const double mean = lease - renewal / 2;
    const double mean_square = mean * mean + renewal * renewal / 12;
    const double grants_a_second = 1 / 20.0;
    return 30 / 7.0 * (mean + grants_a_second * mean_square / 2);
}

TEST_CASE("month: blocked and stalled time agree with arithmetic") {
    const Report month = month_of(one_lock(weekly_crash + daily_pauses), "15s,40s");
    CHECK(error_of(month.value("blocked_s"), blocked_by_weekly_crashes(15)) < 0.15);
    CHECK(error_of(month.value("blocked_s", 1), blocked_by_weekly_crashes(40)) < 0.15);
    // A pause has a mean of 4.05 s, and a mean square of 21.6.
    CHECK(error_of(month.value("stalled_s"), 120 * (4.05 + 21.6 / 2 / 20)) < 0.15);
    CHECK(error_of(month.value("takeover_s"), 12.6) < 0.1);
    CHECK(error_of(month.value("renewals_per_s"), 4 / 4.75) < 0.15);
    CHECK(month.figure("interruptions").at("high") == 0);
}

TEST_CASE("month: incidents do not fall into step with jobs of one length") {
    std::string fleet = one_lock(weekly_crash);
    fleet.replace(fleet.find("clients = 4"), 11, "clients = 2");
    fleet.replace(fleet.find("10s..30s"), 8, "45s");
    // A dead holder blocks the lock for the takeover T, which is 25.25 s on average. A dead waiter
    // blocks it for the part of T after the job of 45 s, and after the holder's rest of 1.25 s.
    // That is (T - 1.25)² / 2 / 45 for a crash at a random time, and this square averages 583.
    CHECK(error_of(month_of(fleet, "30s").value("blocked_s"), 30 / 7.0 * (25.25 + 583.0 / 2 / 45)) <
          0.12);
}

TEST_CASE("month: a leader that only the clients cannot reach blocks them all the time") {
    const Report month = month_of(R"(cluster.clients = 4
fault = [{ kind = "cut", aim = "leader", peers = ["clients"], frequency = "1/month", for = "100s" }])",
                                  "10s");
    CHECK(error_of(month.value("blocked_s"), 100) < 0.15);
}

TEST_CASE("month: of 100 intervals, at least 90 contain the true value") {
    const auto repeats = few_or_all<std::uint64_t>(10, 100);
    std::uint64_t hits = 0;
    for (std::uint64_t seed = 1; seed <= repeats; ++seed) {
        const Report month = month_of(one_lock(weekly_crash), "15s", seed);
        const double low = month.figure("blocked_s").at("low");
        const double high = month.figure("blocked_s").at("high");
        CHECK(high - low < 0.25 * low);
        hits +=
            low <= blocked_by_weekly_crashes(15) && blocked_by_weekly_crashes(15) <= high ? 1 : 0;
    }
    CHECK(hits >= repeats * 9 / 10);
}

TEST_CASE("month: one holder is interrupted as often as the advice from logs says") {
    const std::string library = "service = \"lockstepd\"\nservice_settings.client = \"library\"\n";
    for (const bool is_embedded : first_or_all(1, {true, false})) {
        const program::Folder folder;
        folder.write("fleet.toml", (is_embedded ? "" : library) + one_lock(daily_pauses));
        const Report month{nlohmann::json::parse(
            folder.lockstep_says("lease fleet.toml --lease 6s,9s --renew 2s --json - 2>/dev/null")
                .out)};
        const program::Answer logs = program::lockstep_says(fmt::format(
            "lease --pauses '4/day x 100ms..8s' --lease 6s,9s --renew 2s --span 3y --json - {} "
            "2>/dev/null",
            is_embedded ? "--preset embedded --deadline 'lease*0.985'" : ""));
        const auto settings = nlohmann::json::parse(logs.out).at("settings");
        for (std::size_t row = 0; row < 2; ++row)
            CHECK(error_of(month.value("interruptions", row),
                           settings.at(row).at("figures").at("losses").at("value")) < 0.15);
    }
}

/// Adds up the times in which a worker asks for a lock that no worker has.
class Stopwatch final : public world::Observer {
public:
    double seconds_lost = 0;

    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        if (const auto* ask = std::get_if<events::AcquireCalled>(&event)) {
            lock_of_[stamp.process] = ask->lock;
            locks_[ask->lock].askers.insert(stamp.process);
            look(locks_[ask->lock], stamp.at);
        } else if (std::holds_alternative<events::GrantTold>(event)) {
            locks_[lock_of_[stamp.process]].holder = stamp.process;
            locks_[lock_of_[stamp.process]].askers.erase(stamp.process);
            look(locks_[lock_of_[stamp.process]], stamp.at);
        } else if (std::holds_alternative<events::ReleaseCalled>(event)) {
            leave(stamp);
        }
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        if (std::holds_alternative<sim::ProcessStopped>(event)) leave(stamp);
    }

private:
    struct Lock {
        std::set<sim::ProcessId> askers;
        sim::ProcessId holder;
        std::optional<sim::SimTime> lost_since;
    };
    void leave(const world::Stamp& stamp) {
        Lock& lock = locks_[lock_of_[stamp.process]];
        lock.askers.erase(stamp.process);
        if (lock.holder == stamp.process) lock.holder = {};
        look(lock, stamp.at);
    }
    void look(Lock& lock, sim::SimTime now) {
        const Duration lost = now - lock.lost_since.value_or(now);
        if (!lock.holder && !lock.askers.empty()) {
            lock.lost_since = now - lost;
            return;
        }
        if (lost > milliseconds(30)) seconds_lost += static_cast<double>(lost.ns) / 1e9;
        lock.lost_since.reset();
    }

    std::map<sim::ProcessId, LockId> lock_of_;
    std::map<LockId, Lock> locks_;
};

// The jobs are long and the locks half idle, so a new holder has a rival far less often than
// others.
TEST_CASE("month: it agrees with one long run in which crashes come at their true frequency") {
    const std::string fleet = R"(cluster = { servers = 1, clients = 20, locks = 16 }
raft.heartbeat = "500ms"
lease.ttl = "9s"
workload = { hold = "20s..40s", think = "40s..80s" }
)";
    const Report month = month_of(
        fleet +
            R"(fault = [{ kind = "crash-kill", aim = "each-client", frequency = "6/hour", for = "1s" }])",
        "9s");
    const std::int64_t hours = few_or_all(20, 40);
    scenario::Scenario run = scenario::parse_scenario(fleet, "long.toml").value();
    run.run.exact_times = true;
    run.run.faults_for = seconds(hours * 3'600 + 1);
    Prng luck(7);
    for (const std::string& worker : scenario::client_names(run))
        for (std::int64_t i = 0; i < hours * 6; ++i) {
            sim::Fault& crash = run.faults.emplace_back();
            crash.kind = sim::FaultKind::CrashKill;
            crash.aim.name = worker;
            crash.start = luck.between(seconds(5), seconds(hours * 3'600));
            crash.duration = seconds(1);
        }
    Stopwatch watch;
    REQUIRE(harness::run(run, 1, {.observer = &watch}).end == harness::End::Finished);
    CHECK(error_of(month.value("blocked_s"),
                   watch.seconds_lost * 720 / static_cast<double>(hours)) < 0.15);
}

TEST_CASE("month: an outage blocks a wanted lock for its length, even if all sessions expire") {
    const Report month = month_of(
        one_lock(
            R"({ kind = "partition", aim = "servers", peers = ["clients"], frequency = "2/month", for = "100s" })"),
        "6s");
    CHECK(error_of(month.value("blocked_s"), 2 * 100) < 0.15);
    // A quarter of the jobs end before the holder's deadline, which is 4.9 s away on average.
    CHECK(error_of(month.value("interruptions"), 2 * 0.75) < 0.25);
}

}  // namespace
}  // namespace lockstep::test::month
