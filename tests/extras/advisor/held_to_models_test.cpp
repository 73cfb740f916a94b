// Answers of the advice that the models of the lock services, or lockstepd, could contradict.
#include "tests/lease/lease_program.hpp"

#include <catch2/catch.hpp>

#include <string>

namespace lockstep::test::held_to_models {

using lease_program::Advice;
using lease_program::Cases;

TEST_CASE("advice-safety: etcd's lease comes with a warning of a leader that hangs") {
    const Cases cases;
    const Advice advice = cases.lease(
        "--preset etcd --now 60s --failovers 1/week --outages 0 --loss-cost 1m --emit etcd");
    CHECK(advice.says("leader hangs"));
    // A user who follows the warning gets a lease that the model keeps.
    const Advice warned = cases.lease("--preset etcd --outages '1/week x 10s' --emit etcd");
    const auto exit_code_with = [&cases](double lease_s) {
        cases.write("hang.toml", fmt::format(R"(service = "etcd"
lease.ttl = "{}s"
workload = {{ kind = "election", hold = "2m", must_survive = true }}
fault = [{{ kind = "pause", aim = "leader", at = "20s..30s", for = "10s" }}]
)",
                                             lease_s));
        return cases.lockstep_says("explore hang.toml --seeds 20 -j1").code;
    };
    CHECK(exit_code_with(advice.lease_s()) == 1);
    CHECK(exit_code_with(warned.lease_s()) == 0);
}

TEST_CASE("advice-safety: without --rtt, the advice keeps today's room for a reply") {
    const auto [question, today_s] = GENERATE(table<std::string, double>({
        {"kubernetes --now 15s/10s/2s --want 'outage survived > 60s' --emit kubernetes", 3},
        {"kubernetes --now 30s/15s/5s --outages '1/week x 5s'", 10},
        {"kubernetes --now 30s/15s/5s --outages '1/week x 40s' --lease 60s,90s", 10},
        {"openshift --now 137s/107s/26s --pauses '3/month x 300s'", 4},
    }));
    const Advice advice = Cases().lease("--preset " + question);
    const auto time = [&advice](const char* key) -> double {
        return advice.advised().at("setting").at(key);
    };
    CHECK(time("lease_s") - time("renew_s") - time("deadline_s") >= today_s);
}

TEST_CASE("advice-safety: only a lever gives up today's room for a reply") {
    const std::string question =
        "--preset kubernetes --now 60s/15s/5s --want 'crash takeover p99 < 30s'";
    const Cases cases;
    CHECK(cases.lease(question).says("lever without --now"));
    CHECK(cases.lease(question + " --rtt 100ms").code == 0);
    CHECK(cases.lease("--preset kubernetes --outages '1/week x 60s'").says("a reply may take 3 s"));
}

TEST_CASE("advice-safety: a lever warns as its own answer would, and suits the program") {
    const Cases cases;
    const std::string want = " --want 'crash takeover p99 < 1s'";
    const std::string warning = "may not survive an election";
    CHECK(cases.lease("--preset lockstep" + want).says(warning));
    const Advice etcd = cases.lease("--preset etcd --now 60s" + want);
    CHECK(etcd.says("with --preset lockstep"));
    CHECK(etcd.says(warning));
    CHECK_FALSE(cases.lease("--preset patroni --now 30s/10s/10s" + want).says("--preset lockstep"));
}

TEST_CASE("advice-safety: a lease whose renewals all time out cannot be kept") {
    const auto [question, is_kept] = GENERATE(table<std::string, bool>({
        {"kubernetes --now 30s/20s/4s --rtt 11s", false},
        {"kubernetes --now 30s/20s/4s --rtt 3s", true},
        {"patroni --now 60s/5s/10s --rtt 6s", false},
    }));
    const Advice advice = Cases().lease("--preset " + question);
    CHECK(advice.says("cannot be kept") == !is_kept);
    CHECK(advice.report.at("now").at("cannot_be_kept") == !is_kept);
}

TEST_CASE("advice-safety: no lease is advised that lockstepd refuses") {
    const Cases cases;
    const std::string pauses = "--pauses '1/day x 5s' ";
    for (const char* leases : {"", " --lease 6d,10d", " --lease 6d,10d --emit lockstep"}) {
        const Advice advice = cases.lease(pauses + "--want 'outage survived > 8d'" + leases);
        CHECK(advice.code != 0);
        CHECK_FALSE(advice.says("--lease-max 8"));
    }
    CHECK(cases.lease(pauses + "--lease 10d").says("7 days"));
    CHECK(cases.lease(pauses + "--lease 6d --span 1d").says("Raise --span"));
    const Advice advice = cases.lease(pauses + "--want 'outage survived > 6d'");
    CHECK(advice.lease_s() <= 7 * 86'400);
    CHECK(advice.says("--lease-max"));
    CHECK_FALSE(advice.says("unknown"));
}

}  // namespace lockstep::test::held_to_models
