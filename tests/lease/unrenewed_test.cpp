// A lock that is never renewed: `lease --renew never`.
#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"

#include <array>
#include <cmath>
#include <regex>
#include <string>

namespace lockstep::test::unrenewed {
namespace {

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
    std::smatch match;
    REQUIRE(std::regex_search(text, match, std::regex(pattern)));
    return match[1];
}

program::Answer ask(const std::string& arguments) {
    program::Answer answer = lease_program::Cases().lockstep_says("lease " + arguments);
    UNSCOPED_INFO(arguments << "\n" << answer.out);
    return answer;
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
        const double printed = std::stod(found_in(out, "Expect ([0-9.]+) losses")) / 100;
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
