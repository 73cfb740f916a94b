#include "extras/compare/troubles.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_fields.hpp"

#include <algorithm>
#include <array>

namespace lockstep::compare {
namespace {

/// Time for the next holder to write, and for the old one to overwrite that.
constexpr Duration aftermath = seconds(5);

Duration in_whole_ms(Duration span) {
    return milliseconds(strength_of(span));
}

std::string set(std::string_view key, Duration least, Duration most) {
    return fmt::format(
        "{}={}", key,
        scenario::text_of(scenario::DurationRange{in_whole_ms(least), in_whole_ms(most)}));
}

std::string set(std::string_view key, Duration span) {
    return set(key, span, span);
}

std::string work(const Scale& s, Duration least, Duration most) {
    const Duration limit = s.renews ? Duration::max() : s.lease / 2;
    return set("workload.hold", std::min(least, limit), std::min(most, limit));
}

/// A holder writes often, so that a short time with two holders loses an update. In very long runs,
/// it writes less often.
std::string writes(const Scale& s, Duration fault) {
    const Duration period = std::max({s.lease / 50, fault / 500, milliseconds(1)});
    return set("workload.period", s.renews ? period : std::min(period, s.lease / 4));
}

/// With this much work, the first holder still works when the service has replaced it.
Duration long_work(const Scale& s) {
    return s.latest + s.takeover + aftermath;
}

/// Some holders finish during an outage, and others outlast it. A failover may take minutes.
std::string mixed_work(const Scale& s, Duration outage) {
    return work(s, s.lease / 4, long_work(s) + std::min(outage, seconds(600)));
}

/// Clients that already wait may sleep until the lease ends. A newcomer takes a forgotten lock at
/// once.
std::string newcomers(const Scale& s) {
    return set("workload.think", Duration{}, s.latest);
}

Fitted fit_calm(const Scale& s, Strength) {
    return {std::max(seconds(30), s.lease), {}};
}

Fitted fit_crash(const Scale& s, Strength) {
    const Duration down = std::min(s.takeover + aftermath, s.room);
    return {s.latest + down,
            {work(s, s.latest, s.latest), set("fault[1].at", s.earliest, s.latest),
             set("fault[1].for", down)}};
}

Fitted fit_pause(const Scale& s, Strength strength) {
    const Duration pause = milliseconds(strength);
    // The pause waits for a write, and the lock may be without a holder for a lease.
    return {s.latest + s.lease + pause + aftermath,
            {work(s, s.lease / 2, s.lease * 2), writes(s, pause),
             set("fault[1].at", s.earliest, s.latest), set("fault[1].for", pause)}};
}

Fitted fit_cut(const Scale& s, Strength strength) {
    const Duration cut = milliseconds(strength);
    return {s.latest + cut + s.lease / 2 + aftermath,
            {work(s, long_work(s), long_work(s)), writes(s, cut),
             set("fault[1].at", s.earliest, s.latest), set("fault[1].for", cut)}};
}

Fitted fit_steps(const Scale& s, Strength strength) {
    const Duration step = milliseconds(strength);
    const Duration wrong = std::min(s.lease, s.room);
    return {s.latest + wrong + aftermath,
            {work(s, s.lease / 2, s.lease * 2), writes(s, {}),
             set("fault[1].at", s.earliest, s.latest), set("fault[1].for", wrong),
             set("fault[1].step", step), set("fault[2].step", -step), set("fault[3].step", step)}};
}

Fitted fit_rates(const Scale& s, Strength strength) {
    const Duration cut = std::min(s.takeover + aftermath, s.room);
    return {s.latest + cut + aftermath,
            {work(s, long_work(s), long_work(s)), writes(s, cut),
             "fault[1].rate=-" + strength_text(strength, Unit::Percent),
             set("fault[1].for", s.latest + cut), set("fault[2].at", s.earliest, s.latest),
             set("fault[2].for", cut)}};
}

Fitted fit_outage(const Scale& s, Strength strength) {
    const Duration outage = milliseconds(strength);
    return {s.latest + outage + s.lease / 2 + aftermath,
            {mixed_work(s, outage), newcomers(s), writes(s, outage),
             set("fault[1].at", s.earliest, s.latest), set("fault[1].for", outage)}};
}

Fitted fit_power(const Scale& s, Strength strength) {
    const Duration outage = milliseconds(strength);
    return {s.latest + outage + aftermath,
            {mixed_work(s, outage), newcomers(s), writes(s, outage), set("fault[1].for", outage)}};
}

Fitted fit_failover(const Scale& s, Strength strength) {
    const Duration outage = milliseconds(strength);
    return {s.latest + outage + aftermath,
            {mixed_work(s, outage), newcomers(s), writes(s, outage), set("fault[1].for", s.latest),
             set("fault[2].for", outage)}};
}

Fitted fit_elections(const Scale& s, Strength) {
    constexpr int elections = 6;
    const Duration term = std::min(std::max(s.lease * 4 / 5, seconds(5)), s.room / (elections + 1));
    const Duration first = seconds(7);
    Fitted fitted{first + term * (elections + 1), {set("fault[1].for", term * elections)}};
    for (int i = 1; i < elections; ++i)
        fitted.sets.push_back(set(fmt::format("fault[{}].at", i + 2), first + term * i));
    return fitted;
}

/// Clients come rarely. Otherwise the next release would wake the waiter that missed the last one.
Fitted fit_notification(const Scale& s, Strength) {
    return {s.lease * 2 + aftermath, {set("workload.think", s.lease, s.lease + milliseconds(100))}};
}

Fitted fit_everything(const Scale& s, Strength) {
    return {std::max(s.lease * 4, s.latest + s.takeover * 2),
            {work(s, s.lease / 100, s.lease),
             set("fault[1].for", milliseconds(100), std::min(s.takeover * 3 / 2, s.room))}};
}

constexpr Dial pause_dial{"fault[1].for", "a pause"};
constexpr Dial outage_dial{"fault[1].for", "an outage"};

/// To add a column, add a scenario to scenarios/troubles and a line here.
constexpr auto all_troubles = std::to_array<Trouble>({
    {"no-faults", fit_calm},
    {"paused-holder", fit_pause, pause_dial},
    {"paused-worker", fit_pause, pause_dial},
    {"frozen-holder", fit_pause, pause_dial},
    {"clock-steps", fit_steps, {"fault[1].step", "a step"}},
    {"clock-rates", fit_rates, {"fault[1].rate", "a rate error", Unit::Percent}},
    {"holder-cut-off", fit_cut, {"fault[1].for", "a cut"}},
    {"server-killed", fit_outage, outage_dial},
    {"leader-paused", fit_outage, pause_dial},
    {"power-lost", fit_power, outage_dial},
    {"failover", fit_failover, {"fault[2].for", "an outage"}},
    {"frequent-elections", fit_elections},
    {"lost-notification", fit_notification, {}, true},
    {"many-waiters", fit_calm},
    {"everything", fit_everything},
    {crash_scenario, fit_crash},
});

}  // namespace

std::span<const Trouble> troubles() {
    return all_troubles;
}

const Trouble* find_trouble(std::string_view scenario) {
    for (const Trouble& trouble : all_troubles)
        if (trouble.scenario == scenario) return &trouble;
    return nullptr;
}

}  // namespace lockstep::compare
