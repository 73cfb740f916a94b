// A lock that is never renewed: `lease --renew never`.
#include "extras/advisor/model/unrenewed.hpp"

#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "tests/extras/advisor/drawn_question.hpp"
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/patterns.hpp"

#include <array>
#include <cmath>
#include <string>

namespace lockstep::test::unrenewed {
namespace {

using drawn_question::drawn_between;
using drawn_question::law_cases;
using drawn_question::one_in;

/// All times are seconds.
struct JobWorld {
    double shortest_job;
    double longest_job;
    double pauses_a_day;
    double shortest_pause;
    double longest_pause;
    double ttl;
};

struct Played {
    double share_lost = 0;
    double wait_after_crash = 0;
};

/// Plays each job with its single pauses. It shares no formula with the program.
Played play(const JobWorld& world, int jobs) {
    Prng prng(1);
    const auto between = [&prng](double low, double high) {
        return low + (high - low) * (static_cast<double>(prng.below(1U << 30)) + 0.5) / (1U << 30);
    };
    const auto gap = [&] { return -std::log(between(0, 1)) * 86'400 / world.pauses_a_day; };
    Played played;
    double worked = 0;
    for (int job = 0; job < jobs; ++job) {
        const double work = between(world.shortest_job, world.longest_job);
        double took = work;
        for (double at = gap(); at < work;) {
            took += between(world.shortest_pause, world.longest_pause);
            at += gap();
        }
        if (took > world.ttl) played.share_lost += 1.0 / jobs;
        played.wait_after_crash += work * std::fmax(world.ttl - between(0, work), 0);
        worked += work;
    }
    played.wait_after_crash /= worked;
    return played;
}

std::string found_in(const std::string& text, const char* pattern) {
    const PatternMatch match = first_match(text, pattern);
    REQUIRE_FALSE(match.empty());
    return match[1];
}

program::Answer ask(const std::string& arguments) {
    program::Answer answer = lease_program::Cases().lockstep_says("lease " + arguments);
    UNSCOPED_INFO(arguments << "\n" << answer.out);
    return answer;
}

/// Returns the TTL of the headline, in seconds.
double advised_s(const std::string& arguments) {
    const std::string ttl = found_in(ask(arguments).out, "a TTL of ([0-9.]+ [a-z]+)");
    return std::stod(ttl) * (ttl.ends_with("h") ? 3'600 : ttl.ends_with("min") ? 60 : 1);
}

/// The TTL is near the time that the longest job takes with its pauses.
JobWorld drawn_world() {
    const double job = drawn_between(0.05, 30'000);
    const double longest_job = one_in(2) ? job : job * drawn_between(1.1, 20);
    const double pause = drawn_between(0.005, 300);
    const double a_day = drawn_between(0.1, std::fmin(20'000 / pause, 500'000));
    const double paused = pause * (1 + longest_job * a_day / 86'400);
    return {
        job,   longest_job,
        a_day, one_in(2) ? pause : pause / 4,
        pause, one_in(5) ? (job + longest_job) / 2 : longest_job + paused * drawn_between(0.3, 3)};
}

std::string options_of(const JobWorld& world) {
    return fmt::format("--job {:.4f}s..{:.4f}s --pauses '{}/day x {:.4f}s..{:.4f}s' ",
                       world.shortest_job, world.longest_job, world.pauses_a_day,
                       world.shortest_pause, world.longest_pause);
}

double share_lost(const JobWorld& world) {
    const auto length = [](double s) { return Duration{std::llround(s * 1e9)}; };
    advisor::Source pauses;
    pauses.per_day = world.pauses_a_day;
    pauses.shortest = length(world.shortest_pause);
    pauses.longest = length(world.longest_pause);
    return advisor::JobTimes({length(world.shortest_job), length(world.longest_job)}, pauses)
        .chance_beyond(world.ttl);
}

}  // namespace

TEST_CASE("unrenewed: the printed losses and takeover agree with a simulation") {
    constexpr int jobs = 200'000;
    constexpr std::array worlds{JobWorld{120, 600, 1, 14, 14, 540},    // the work alone is too long
                                JobWorld{120, 600, 24, 10, 200, 630},  // one pause
                                JobWorld{600, 600, 500, 5, 40, 720},   // only several pauses
                                JobWorld{10, 20, 40'000, 0.1, 0.3, 22},  // many short ones
                                JobWorld{1, 3, 200, 60, 60, 30}};        // pauses longer than jobs
    for (const JobWorld& world : worlds) {
        const std::string out =
            ask(fmt::format("--renew never --job '100/month x {}s..{}s' --pauses '{}/day x "
                            "{}s..{}s' --lease {}s",
                            world.shortest_job, world.longest_job, world.pauses_a_day,
                            world.shortest_pause, world.longest_pause, world.ttl))
                .out;
        INFO(out);
        const Played played = play(world, jobs);
        const double error = std::sqrt(played.share_lost * (1 - played.share_lost) / jobs);
        const double printed = std::stod(found_in(out, "Expect ([0-9.]+) expiries")) / 100;
        CHECK(played.share_lost > 0.002);
        CHECK(printed ==
              Approx(played.share_lost).margin(3 * error).epsilon(0.005));  // three digits
        const double unit = found_in(out, "takeover takes [0-9.]+ (s|min)") == "s" ? 1 : 60;
        CHECK(std::stod(found_in(out, "takeover takes ([0-9.]+)")) * unit ==
              Approx(played.wait_after_crash).epsilon(0.01));
    }
}

TEST_CASE("unrenewed: the TTL outlasts the jobs, and grows with the pauses") {
    const auto minutes = [](const std::string& more) {
        return std::stod(
            found_in(ask("--renew never --job 2m..10m " + more).out, "Use a TTL of ([0-9.]+) min"));
    };
    CHECK(minutes("") == 13);
    CHECK(minutes("--loss-cost 1ms") == 13);
    CHECK(minutes("--pauses '1/day x 10m'") > 20);
    CHECK(program::says(ask("--job 10m --now 15m/15m/15m"), "Change to a TTL of 13 min"));
    CHECK(program::says(ask("--job 10m --now 13m"), "Keep a TTL of 13 min"));
}

TEST_CASE("unrenewed: a TTL that the jobs outlast is never recommended") {
    for (const char* listed : {"--lease 5m,8m", "--now 5m --lease 5m", "--now 8m --lease 5m"}) {
        INFO(listed);
        const auto answer = ask(std::string("--job 2m..10m ") + listed);
        CHECK(program::says(answer, "none is recommended"));
        CHECK_FALSE(program::says(answer, "chosen"));
    }
    CHECK(program::says(ask("--job 2m..10m --now 11m --lease 5m"), "Keep a TTL of 11 min"));
}

TEST_CASE("unrenewed: a dearer loss never shortens the advice") {
    const auto law = [] {
        const JobWorld world = drawn_world();
        std::string options =
            options_of(world) + fmt::format("--crashes {}/month", drawn_between(0.1, 300));
        if (one_in(2)) options += fmt::format(" --now {:.2f}s", world.ttl * drawn_between(0.5, 30));
        RC_LOG() << options;
        double cost_s = drawn_between(0.1, 3'000);
        double before_s = 0;
        for (int step = 0; step < 4; ++step, cost_s *= drawn_between(1.1, 15)) {
            const double ttl_s = advised_s(fmt::format("{} --loss-cost {:.3f}s", options, cost_s));
            RC_ASSERT(ttl_s >= before_s);
            before_s = ttl_s;
        }
    };
    check_property("dearer loss", law, law_cases(5));
}

TEST_CASE("unrenewed: at a fixed TTL, a longer job or pause never lowers the losses") {
    check_property("longer job or pause", [] {
        const JobWorld world = drawn_world();
        const double factor = 1 + drawn_between(0.01, 3);
        JobWorld longer = world;
        const bool of_jobs = one_in(2);
        (of_jobs ? longer.longest_job : longer.longest_pause) *= factor;
        if (one_in(2)) (of_jobs ? longer.shortest_job : longer.shortest_pause) *= factor;
        RC_LOG() << options_of(world) << options_of(longer) << world.ttl;
        // The answer has three digits.
        RC_ASSERT(share_lost(longer) >= share_lost(world) * 0.999 - 1e-12);
    });
}

TEST_CASE("unrenewed: a TTL below the shortest job loses every job") {
    check_property("short TTL", [] {
        JobWorld world = drawn_world();
        world.ttl = world.shortest_job * drawn_between(0.01, 0.99);
        RC_ASSERT(share_lost(world) == 1);
    });
    // The pauses of such a job take 216 s, give or take 1.5 s.
    const std::string out =
        ask("--renew never --job 6h --pauses '86400/day x 10ms' --lease 1h,21805s,21827s,7h").out;
    CHECK(found_in(out, "\n  60 min .* ([0-9.]+)%") == "100");
    CHECK(std::stod(found_in(out, "\n  21805 s .* ([0-9.]+)%")) == 100);
    CHECK(found_in(out, "\n  21827 s .* ([0-9.]+)%") == "0");
}

TEST_CASE("unrenewed: short jobs get a margin for unseen pauses, which grows with their cost") {
    CHECK(program::says(
        ask("--renew never --job 1s..3s --now 60s --pauses '1/day x 200ms' --loss-cost 1h"),
        "Keep a TTL of 60 s"));
    const std::string brief = "--renew never --job 50ms..200ms --now 30s";
    CHECK(advised_s(brief + " --loss-cost 1ms") > 2);
    CHECK(advised_s(brief) > 10);
    CHECK(advised_s(brief + " --loss-cost 10h") > 2 * advised_s(brief));
    CHECK(advised_s(brief + " --without-allowance") < 0.3);
}

TEST_CASE("unrenewed: a lock has the unseen expiries of a renewed lease that survives as much") {
    const lease_program::Cases cases;
    cases.write_gc_log("gc.log", 3, 9);
    const double renewed = cases.lease("--pauses gc.log --lease 20s --deadline 15s --renew 1s")
                               .report.at("unseen_losses_a_month")
                               .at(0);
    const std::string out =
        cases.lockstep_says("lease --pauses gc.log --job 500ms --lease 15s").out;
    CHECK(std::stod(found_in(out, "% +[0-9.]+ +([0-9.]+)")) == Approx(renewed).epsilon(0.03));
}

TEST_CASE("unrenewed: the answer names renewals only if they save most of the lost time") {
    const auto answer = ask("--renew never --job '2000/day x 30s..4h' --crashes 5/day --now 1h");
    CHECK(program::says(answer, "Change to a TTL of 5.5 h"));
    CHECK(program::says(answer, "Renewals would save most"));
    CHECK_FALSE(program::says(ask("--job 1s..3s"), "Renewals would"));
}

TEST_CASE("unrenewed: a rare long pause does not blur the frequent short ones") {
    CHECK(program::says(ask("--job 1s --lease 11s --pauses '10/hour x 1s' --pauses '2/month x 1h'"),
                        "Expect 2.00 expiries"));
}

TEST_CASE("unrenewed: each other way to ask says what to type") {
    for (const char* arguments : {"--renew never", "--renew 0", "--renew lease",
                                  "--now 15m/15m/15m", "--renew 5s --job 10m"})
        program::refuses(std::string("lease --preset redisson --pauses '1/day x 2s' ") + arguments,
                         "--renew never --job 2m..10m");
    program::refuses("lease --job 24/day", "expected lengths");
    program::refuses("lease --job 10m --json -", "--json");
    CHECK(program::says(ask("--job 10m --outages '1/day x 1m'"), "--outages has no effect"));
    CHECK(program::says(ask("--job 10m"), "the holder never pauses"));
    CHECK(program::says(ask("--job 10m --pauses gc-with-app-line.log"), "Too little data"));
}

}  // namespace lockstep::test::unrenewed
