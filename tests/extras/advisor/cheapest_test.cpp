// Checks the program's choice against closed forms that use neither its simulation nor its costs.
#include "core/base/format.hpp"
#include "tests/cli/program.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace lockstep::test::cheapest {
namespace {

constexpr double simulated_months = 3;

/// Events that come at random, with lengths that are evenly spread.
struct Events {
    double a_month = 0;
    double shortest_s = 0;
    double longest_s = 0;
};

struct Team {
    bool kubernetes = false;
    Events pauses;
    Events outages;
    double crashes_a_month = 0;
    double deploys_a_month = 0;
    double loss_cost_s = 0;
    std::set<int> leases_s;
};

Team drawn_team(std::uint64_t seed) {
    std::mt19937_64 random(seed);
    const auto between = [&random](double low, double high) {
        const double share = static_cast<double>(random() % 10'000) / 10'000;
        return std::round(low * std::pow(high / low, share));
    };
    const auto events = [&between](double most_a_month, double longest_s) {
        Events drawn{between(5, most_a_month), between(1, longest_s / 2), 0};
        drawn.longest_s = between(drawn.shortest_s, longest_s);
        return drawn;
    };
    Team team;
    team.kubernetes = seed % 3 == 0;
    team.pauses = events(150, 40);
    if (seed % 2 == 0) team.outages = events(30, 80);
    team.crashes_a_month = between(1, team.kubernetes ? 10 : 100);
    team.deploys_a_month = between(20, 600);
    team.loss_cost_s = between(2, 3'000);
    for (const double from : {4, 11, 30, 80})
        team.leases_s.insert(static_cast<int>(between(from, from * 2)));
    return team;
}

std::string command_of(const Team& team, std::uint64_t seed) {
    const auto events = [](const char* option, const Events& e) {
        return fmt::format(" {} '{}/month x {}s..{}s'", option, e.a_month, e.shortest_s,
                           e.longest_s);
    };
    std::string leases;
    for (const int lease : team.leases_s)
        leases += fmt::format("{}{}s", leases.empty() ? "" : ",", lease);
    return "lease --without-defaults --without-allowance --failovers 0 --jobs 1 --json -" +
           events("--pauses", team.pauses) +
           (team.outages.a_month > 0 ? events("--outages", team.outages) : "") +
           (team.kubernetes ? " --preset kubernetes" : " --preset embedded") +
           fmt::format(
               " --crashes {}/month --deploys {}/month --loss-cost {}s --lease {} --seed {}",
               team.crashes_a_month, team.deploys_a_month, team.loss_cost_s, leases, seed);
}

/// An event costs the lease if it lasts until `limit_s` after the last renewal. It begins at a
/// random moment between two renewals.
double expected_losses(const Events& events, double limit_s, double gap_s) {
    constexpr int steps = 200;
    double chance = 0;
    for (int i = 0; i < steps; ++i) {
        const double length = std::lerp(events.shortest_s, events.longest_s, (i + 0.5) / steps);
        chance += std::clamp((length + gap_s - limit_s) / gap_s, 0.0, 1.0) / steps;
    }
    return events.a_month * chance;
}

/// What a lease costs in a month. The losses have two bounds, because of jitter and retries.
struct Expected {
    double fewest_losses = 0;
    double most_losses = 0;
    double waits_s = 0;
};

/// Without `renewal_s`, the lease has the interval of its preset.
Expected expected_of(const Team& team, double lease_s, double renewal_s = 0) {
    if (team.kubernetes) {
        // 15/10/2 s, in proportion, but with no rarer renewal. A deploy does not release the lock.
        // A candidate polls every 1 to 2.2 periods, so it is 0.84 periods late both for the last
        // renewal and for the expiry.
        const double period = renewal_s > 0 ? renewal_s : std::min(lease_s * 2 / 15, 2.0);
        const double works = lease_s * 12 / 15;
        const double pauses = expected_losses(team.pauses, works, period);
        return {
            pauses + expected_losses(team.outages, works, period),
            pauses + expected_losses(team.outages, works - period, period),
            (team.crashes_a_month + team.deploys_a_month) * (lease_s - period / 2 + 1.68 * period)};
    }
    // Renewals come every 0.9 to 1 third of the lease, and retries every 0.5 s. A deploy releases
    // the lock within milliseconds.
    const double gap = renewal_s > 0 ? renewal_s : lease_s / 3;
    const double works = lease_s - 0.05;
    return {expected_losses(team.pauses, works, 0.9 * gap) +
                expected_losses(team.outages, works, 0.9 * gap),
            expected_losses(team.pauses, works - 0.05, gap) +
                expected_losses(team.outages, works - 0.6, gap),
            team.crashes_a_month * (lease_s - 0.95 * gap / 2)};
}

/// Makes each event a quarter longer.
Team with_margin(Team team) {
    for (Events* events : {&team.pauses, &team.outages})
        *events = {events->a_month, events->shortest_s * 1.25, events->longest_s * 1.25};
    return team;
}

/// True if `one` costs more than `other`, by more than chance can hide. Both meet the same
/// events, so chance is in the number of events that cost only one of them the lease.
bool is_surely_worse(const Team& team, const Expected& one, const Expected& other) {
    const double differing = simulated_months * std::max(one.most_losses - other.fewest_losses,
                                                         other.most_losses - one.fewest_losses);
    const double chance = differing > 0 ? (3.5 * std::sqrt(differing) + 1) / simulated_months : 0;
    return 0.98 * one.waits_s + (one.fewest_losses - chance) * team.loss_cost_s >
           1.02 * other.waits_s + other.most_losses * team.loss_cost_s;
}

/// True if the lease may survive all events of a kind, but not with that margin.
bool may_lack_margin(const Team& team, double lease_s) {
    const auto is_narrow = [lease_s](const Team& one_kind) {
        return expected_of(one_kind, lease_s).fewest_losses == 0 &&
               expected_of(with_margin(one_kind), lease_s).most_losses > 0;
    };
    Team paused = team;
    Team cut_off = team;
    paused.outages = cut_off.pauses = {};
    return is_narrow(paused) || is_narrow(cut_off);
}

/// A shorter lease of client-go leaves less than 3 s for a reply, which can give two leaders.
bool is_safe(const Team& team, double lease_s) {
    return !team.kubernetes || lease_s >= 6;
}

bool is_beaten(const Team& team, double lease_s) {
    return std::ranges::any_of(team.leases_s, [&](int other) {
        return is_safe(team, other) && !may_lack_margin(team, other) &&
               is_surely_worse(team, expected_of(team, lease_s), expected_of(team, other));
    });
}

/// True if a lease that loses nothing costs less than half as much, and saves a minute.
bool has_far_better_lease(const Team& team, double lease_s) {
    const double safe_s =
        std::ceil(2.5 * std::max(team.pauses.longest_s, team.outages.longest_s)) + 2;
    const Expected chosen = expected_of(team, lease_s);
    const double losses = chosen.fewest_losses * simulated_months;
    const double least = chosen.waits_s + std::max(losses - 3.5 * std::sqrt(losses) - 1, 0.0) /
                                              simulated_months * team.loss_cost_s;
    return 2 * expected_of(team, safe_s).waits_s + 60 < least;
}

void check_lost_time(const Team& team, double lease_s, double reported_s) {
    CAPTURE(lease_s);
    const Expected expected = expected_of(team, lease_s);
    const double count = expected.most_losses * simulated_months;
    const double chance = count > 0 ? (4 * std::sqrt(count) + 1) / simulated_months : 0;
    const double fewest = std::max(expected.fewest_losses - chance, 0.0);
    CHECK(reported_s >= 0.95 * expected.waits_s + fewest * team.loss_cost_s);
    // The closed forms leave out the milliseconds of each release.
    CHECK(reported_s <= 1.05 * expected.waits_s + 0.01 * team.deploys_a_month +
                            (expected.most_losses + chance) * team.loss_cost_s);
}

nlohmann::json setting_at(const nlohmann::json& report, const char* list, const char* index) {
    return report.at(list).at(report.at(index).get<std::size_t>()).at("setting");
}

}  // namespace

TEST_CASE("lease-cheapest: no listed lease is cheaper than the recommended one", "[long]") {
    const std::uint64_t teams = std::getenv("LOCKSTEP_LONG_TESTS") != nullptr ? 60 : 18;
    std::uint64_t wrong_leases_ruled_out = 0;
    std::uint64_t better_leases_named = 0;
    std::set<std::size_t> winners;
    for (std::uint64_t seed = 1; seed <= teams; ++seed) {
        const Team team = drawn_team(seed);
        INFO("lockstep " << command_of(team, seed));
        const program::Answer answer =
            program::lockstep_says(command_of(team, seed) + " 2>/dev/null");
        REQUIRE(answer.code == 0);
        const auto report = nlohmann::json::parse(answer.out);
        const double chosen_s = setting_at(report, "settings", "chosen").at("lease_s");
        CAPTURE(chosen_s);
        CHECK(is_safe(team, chosen_s));
        CHECK_FALSE(is_beaten(team, chosen_s));
        const std::string text = report.at("answer");
        const std::string advice = fmt::format("Use a lease of {} s", chosen_s);
        CHECK(text.starts_with(advice));
        CHECK((text.contains("\nBetter, outside your list: ")) ==
              report.contains("better_unlisted"));
        if (report.contains("better_unlisted")) {
            const auto better = setting_at(report, "unlisted", "better_unlisted");
            CHECK_FALSE(
                is_surely_worse(team, expected_of(team, better.at("lease_s"), better.at("renew_s")),
                                expected_of(team, chosen_s)));
            ++better_leases_named;
        } else {
            CHECK_FALSE(has_far_better_lease(team, chosen_s));
        }
        std::size_t index = 0;
        for (const int lease_s : team.leases_s)
            check_lost_time(team, lease_s, report.at("lost_s_a_month").at(index++));
        winners.insert(report.at("chosen").get<std::size_t>());
        for (const int lease_s : team.leases_s)
            wrong_leases_ruled_out += !is_safe(team, lease_s) || is_beaten(team, lease_s) ? 1 : 0;
    }
    // The check is sharp: of three wrong leases it rejects two, and no fixed choice would pass.
    CHECK(wrong_leases_ruled_out >= 2 * teams);
    CHECK(winners.size() == 4);
    CHECK(better_leases_named > 0);
}

}  // namespace lockstep::test::cheapest
