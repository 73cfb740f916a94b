// Tests that the settings which `lockstep lease` recommends are safe: two workers must never hold
// the lock at once. Each setting runs on a simulation of its lock service, with the same round-trip
// times that `lockstep lease` was given.
//
// Each setting is tested with three faults:
// 1. The longest pause that the setting should survive.
// 2. A network partition that the setting should survive. Kubernetes' ReleaseOnCancel is turned off
//    here. With it, no setting is safe if the partition ends while the leader is releasing.
// 3. A network partition that lasts twice as long as the lease. This is skipped for etcd, Consul,
//    ZooKeeper and Redisson, whose clients stop a disconnected holder too late or never.
//
// The test also checks that `lockstep lease` warns the user about each of these exceptions.
#include "core/base/format.hpp"
#include "tests/extras/advisor/advised_model.hpp"
#include "tests/extras/advisor/drawn_question.hpp"
#include "tests/support/catch.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

namespace lockstep::test::advice_safety {
namespace {

using drawn_question::drawn_between;
using drawn_question::one_in;
using drawn_question::one_of;
using lease_program::Advice;
using lease_program::Cases;
using nlohmann::json;

struct Client {
    std::string preset;
    double timeout_s = 0;  ///< the request timeout; 5 s if the client has no fixed timeout
    bool stops_in_time = false;
};

/// A test case in which only the leader's links are slow. This is the worst case, because the other
/// candidates can then take over earliest.
struct SlowLeader {
    std::string preset;
    json setting;
    double round_trip_s = 0;
    std::string direction;  ///< the direction of the link that is delayed

    /// Returns the number of runs in which two workers believed that they held the lock.
    int overlaps(const Cases& in, const std::string& fault, double length_s, int seeds) const {
        const double cycle_s = setting.at("renew_s").get<double>() + round_trip_s;
        const double from_s = 15 + 2 * cycle_s;
        const double end_s = from_s + 2 * cycle_s + length_s + 20;
        // Without any fault, a write takes up to this long. Subtract it from the injected delay, so
        // that the whole round trip takes at most `round_trip_s`.
        constexpr double usual_s = 0.03;
        in.write(
            "s.toml",
            advised_model::scenario_of(preset, setting) +
                fmt::format(
                    "cluster.clients = 6\n"
                    "run = {{ exact_times = true, budget = 'unlimited', faults_for = '{:.3f}s' }}\n"
                    "[[fault]]\nkind = 'delay'\naim = 'holder'\npeers = ['servers']\n"
                    "direction = '{}'\nextra = '{:.3f}s'\nat = '10s'\nfor = '{:.3f}s'\n"
                    "[[fault]]\n{}\naim = 'holder'\nat = '{:.3f}s..{:.3f}s'\nfor = '{:.3f}s'\n",
                    end_s, direction, (round_trip_s - usual_s) / (direction == "both" ? 2 : 1),
                    end_s - 11, fault, from_s, from_s + 2 * cycle_s, length_s));
        const program::Answer answer = in.lockstep_says(fmt::format(
            "explore s.toml --seeds {} -j1 --no-out --no-shrink --json runs.json", seeds));
        RC_LOG() << in.read("s.toml") << answer.out.substr(0, 1'000) << "\n";
        RC_ASSERT(answer.code != 2);
        const json runs = json::parse(in.read("runs.json"));
        for (const json& kind : runs.at("faults")) RC_ASSERT(kind.at("fired") > 0);
        for (const json& property : runs.at("properties"))
            if (property.at("id") == "BELIEF-1")
                return property.at("violated").get<int>() + property.at("excused").get<int>();
        RC_FAIL("no verdict on two holders");
    }
};

std::string drawn_options(const Client& client, double round_trip_s) {
    std::string options = fmt::format("--preset {} --rtt {}s..{}s --span 1h", client.preset,
                                      one_in(2) ? round_trip_s : round_trip_s / 4, round_trip_s);
    if (client.preset == "kubernetes" && one_in(4)) options += " --release-on-cancel";
    if (client.preset == "kubernetes" && one_in(3)) options += " --now 15s/10s/2s";
    if (!one_in(3)) options += fmt::format(" --pauses '1/day x {}s'", drawn_between(0.5, 30));
    if (one_in(3)) options += fmt::format(" --outages '1/week x {}s'", drawn_between(1, 40));
    if (one_in(3)) options += fmt::format(" --loss-cost {}s", drawn_between(1, 600));
    return options;
}

void check_drawn_question() {
    const Client kubernetes{"kubernetes", 5, true};
    const Client client = one_of<Client>({kubernetes,
                                          kubernetes,
                                          kubernetes,
                                          {"openshift", 30, true},
                                          {"lockstep", 5, true},
                                          {"embedded", 5, true},
                                          {"dynamodb", 30, true},
                                          {"etcd", 5},
                                          {"consul", 5},
                                          {"zookeeper", 5},
                                          {"zookeeper-least", 5},
                                          {"redisson", 2.9}});
    const double round_trip_s =
        drawn_between(one_in(3) ? 0.04 : client.timeout_s / 5, client.timeout_s);
    const Cases in;
    const auto kind = one_of<std::string>({"partition", "black-hole"});
    // Without --partitions, the advice is about outages in which requests fail at once.
    const char* partitions = kind == "black-hole" ? " --partitions '1/year x 1s'" : "";
    const Advice advice = drawn_question::ask(in, drawn_options(client, round_trip_s) + partitions);
    RC_ASSERT(advice.code == 0);
    const json& advised = advice.advised();
    SlowLeader leader{client.preset, advised.at("setting"), round_trip_s,
                      one_of<std::string>({"in", "in", "both", "out"})};
    const int seeds = few_or_all(3, 8);
    const std::string cut = fmt::format("kind = '{}'\npeers = ['servers']", kind);
    const double pause_s = advised.at("pause_borne_s");
    const double outage_s = std::min(advised.at("outage_borne_s").get<double>(), pause_s);
    RC_ASSERT(outage_s > 0);
    RC_ASSERT(leader.overlaps(in, "kind = 'pause'", pause_s, seeds) == 0);
    SlowLeader without_release = leader;
    without_release.setting["release_on_cancel"] = false;
    if (leader.setting.value("release_on_cancel", false))
        RC_ASSERT(advice.says("until its release is answered"));
    RC_ASSERT(without_release.overlaps(in, cut, outage_s, seeds) == 0);
    if (!client.stops_in_time) {
        RC_ASSERT(advice.screen.starts_with("Two holders are possible"));
        return;
    }
    const double lease_s = leader.setting.at("lease_s");
    RC_ASSERT(leader.overlaps(in, cut, lease_s * 2, seeds) == 0);
}

json gate_of_slow_leader(const Cases& in, const json& setting) {
    const auto seconds = [&](const char* key) { return setting.at(key).get<double>(); };
    in.lockstep_says(fmt::format(
        "explore kubernetes-slow-leader.toml --seeds 70 -j1 --no-out --no-shrink --json runs.json "
        "--set lease.ttl={}s --set service_settings.renew_deadline={}s --set lease.renew_every={}s",
        seconds("lease_s"), seconds("deadline_s"), seconds("renew_s")));
    return json::parse(in.read("runs.json")).at("exit_code");
}

}  // namespace

TEST_CASE("advice-safety: no two holders overlap with the advised setting") {
    const bool is_long = std::getenv("LOCKSTEP_LONG_TESTS") != nullptr;
    check_property("advice-safety", check_drawn_question,
                   cases_of_law(is_long ? 100 : few_or_all(2, 6)));
}

TEST_CASE("advice-safety: the deadline of a Kubernetes leader leaves room for the round trip") {
    const Cases in;
    const Advice advice =
        in.lease("--preset kubernetes --now 15s/10s/2s --rtt 4s --emit kubernetes");
    const json& setting = advice.advised().at("setting");
    const double deadline = setting.at("deadline_s");
    CHECK(4 + setting.at("renew_s").get<double>() + deadline < setting.at("lease_s"));
    CHECK(deadline / 2 > 4);  // client-go times out a request after half the deadline
    CHECK(advice.says(fmt::format("renewDeadline: {}s", deadline)));
    if (!wants_all_cases()) return;
    CHECK(in.lease("--release-on-cancel --rtt 1s --pauses '1/day x 9s' --emit kubernetes")
              .says("ReleaseOnCancel is not safe with your round trips"));
    CHECK(gate_of_slow_leader(in, setting) == 0);
    CHECK(gate_of_slow_leader(in, {{"lease_s", 15}, {"deadline_s", 12}, {"renew_s", 2}}) == 1);
}

TEST_CASE("advice-safety: a listed or stored setting without that room is never recommended") {
    const Cases in;
    const Advice listed = in.lease("--preset kubernetes --rtt 4s --lease 15s,60s --loss-cost 1s");
    CHECK(listed.lease_s() == 60);
    CHECK(listed.says("is ruled out"));
    const Advice fixed = in.lease(
        "--preset kubernetes --rtt 4s --lease 15s --deadline 12s --renew 2s --emit kubernetes");
    CHECK(fixed.code == 3);
    CHECK_FALSE(fixed.says("renewDeadline: 12s"));
    // Imitate a report of version 0.8.0, which did not have the two keys erased here.
    json old = fixed.report;
    old.erase("slow_round_trip_s");
    old.erase("slowest_round_trip_s");
    in.write("old.json", old.dump());
    CHECK(in.lockstep_says("lease --from old.json --emit kubernetes").code == 3);
    CHECK(program::says(in.lockstep_says("lease --from old.json"), "Ask again, without --from"));
}

TEST_CASE("advice-safety: the slow answers of a short log count, although they become outages") {
    const Cases in;
    std::string log = "time,rtt_ms\n";
    for (int i = 0; i < 600; ++i)
        log += fmt::format("{},{}\n", 1'772'366'400 + i, i == 300 ? 4'000 : 5);
    in.write("pings.csv", log);
    const json setting = in.lease("--preset kubernetes --rtt pings.csv --outages '1/week x 9s'")
                             .advised()
                             .at("setting");
    CHECK(4 + setting.at("renew_s").get<double>() + setting.at("deadline_s").get<double>() <
          setting.at("lease_s"));
}

TEST_CASE("advice-safety: a setting that is safer than its preset stays that safe") {
    const Cases in;
    const json timed = in.lease("--preset redisson --now 30s/25s/10s --pauses '1/day x 30s'")
                           .advised()
                           .at("setting");
    CHECK(timed.at("lease_s") > 30);
    CHECK(timed.at("deadline_s") < timed.at("lease_s").get<double>() * 0.9);
    CHECK(in.lease("--now 30s/25s/10s --pauses '1/day x 30s' --emit etcd")
              .says("Your own timer must stop the work 63.333 s"));
    const json released = in.lease("--preset openshift --now 137s/50s/26s --outages '1/day x 80s'")
                              .advised()
                              .at("setting");
    CHECK(released.at("renew_s").get<double>() + 2 * released.at("deadline_s").get<double>() <
          released.at("lease_s"));
}

TEST_CASE("advice-safety: if no setting meets a target, the answer names the lever and its risk") {
    const Cases in;
    const std::string question = "--preset consul --now 15s --want 'crash takeover p99 < 21s'";
    const Advice delayed = in.lease(question);
    CHECK(delayed.code == 3);
    CHECK(delayed.says("lever with --lock-delay 0s, 10/10/5 s meets all targets. The risk:"));
    CHECK(in.lease(question + " --lock-delay 0s").code == 0);
    // No setting meets a target of 9 s. Even without a lock delay, a takeover in Consul can take
    // twice the lease, and the shortest lease is 10 s.
    const Advice hopeless = in.lease("--preset consul --want 'crash takeover p99 < 9s'");
    CHECK_FALSE(hopeless.says("with --lock-delay"));
    CHECK(hopeless.says("grants no lease below 10 s"));
    if (!wants_all_cases()) return;
    CHECK(in.lease("--preset kubernetes --want 'pause survived > 20s' --want 'graceful p50 < 5s'")
              .says("lever with --release-on-cancel"));
    CHECK(in.lease("--want 'crash takeover p99 < 10s' --want 'pause survived > 30s'")
              .says("lever without 'crash takeover p99 < 10s'"));
}

TEST_CASE("advice-safety: the embedded preset names its drift bound, and that of a scenario") {
    CHECK(Cases()
              .lease("--preset embedded --pauses '1/day x 14s'")
              .says("a drift bound of 0.02%; a scenario's default is 1%"));
}

TEST_CASE("advice-safety: slow round trips need few steps, and no more renewals") {
    const Cases in;
    for (const std::string preset : first_or_all(1, {"etcd", "embedded"})) {
        const program::Answer answer = in.lockstep_says(
            "lease --pauses '1/day x 14s' --rtt 1s --lease 30s,1h --without-defaults --json r.json "
            "--preset " +
            preset);
        REQUIRE(answer.code == 0);
        const json report = json::parse(in.read("r.json"));
        for (const char* list : {"settings", "unlisted"})
            for (const json& one : report.at(list)) CHECK(one.at("steps") < 5'000'000);
        // 1,000 sessions that each renew every 10 s make 100 renewals per second.
        if (preset == "etcd")
            CHECK(report["settings"][0]["figures"]["renewals"]["value"].get<double>() ==
                  Approx(100).epsilon(0.05));
    }
}

}  // namespace lockstep::test::advice_safety
