// Counts the messages of a client, and disturbs one of them.
#include "live/adapter/beliefs.hpp"
#include "live/adapter/situations.hpp"
#include "live/adapter/stage.hpp"
#include "live/clock.hpp"
#include <fmt/core.h>

#include <algorithm>

namespace lockstep::adapter {
namespace {

constexpr std::array<std::string_view, all_phases.size()> phase_names{"acquire", "check", "renew",
                                                                      "release"};
/// The most messages of one phase and direction that are disturbed.
constexpr std::size_t most_messages = 16;
/// The first renewal often differs from the later ones, because it loads a script.
constexpr std::size_t renewals_disturbed = 2;

/// Makes client a go through the phase. Returns when the trap has caught its message, or when that
/// cannot happen any more.
void run_into(Stage& stage, const Trap& trap, Phase phase) {
    Client& a = stage.client(0);
    const Setup& setup = stage.setup();
    const auto caught = [&] { return a.proxy().caught_at().has_value(); };
    if (phase != Phase::Acquire) {
        stage.take(a);
        if (phase == Phase::Release) stage.queue(stage.client(1));
        a.hush(never);
        stage.wait([&] { return !a.open_call(); }, setup.patience);
        if (!a.holds() || stage.client(1).grants() > 0)
            throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
    }
    a.proxy().set(trap);
    switch (phase) {
        case Phase::Acquire:
            a.acquire();
            if (!stage.wait([&] { return caught() || !a.wants(); }, setup.patience)) stage.take(a);
            break;
        case Phase::Check:
            a.hush(0);
            stage.wait(caught, setup.ttl);
            break;
        case Phase::Renew:
            // Not for a whole TTL, because an adapter may renew only when it is asked.
            a.hush(live::now_ns() + (setup.ttl * 3 / 5).ns);
            stage.wait(caught, setup.lease * static_cast<std::int64_t>(trap.number));
            break;
        case Phase::Release:
            a.release();
            stage.wait([&] { return caught() || !a.owes_release(); }, setup.patience);
            stage.wait(caught, milliseconds(100));  // it may not wait for the reply
            break;
    }
    a.hush(0);
}

}  // namespace

std::string name_of(const Target& target) {
    return fmt::format("{}-{}", phase_names[static_cast<std::size_t>(target.phase)], target.number);
}

std::optional<Target> target_named(std::string_view name) {
    for (const Phase phase : all_phases)
        for (Target target{phase}; target.number <= most_messages; ++target.number)
            if (name_of(target) == name) return target;
    return std::nullopt;
}

Survey take_survey(Stage& stage) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Duration patience = stage.setup().patience;
    Survey survey;
    const auto count = [&](Phase phase) {
        survey.messages[static_cast<std::size_t>(phase)] = {a.proxy().messages(Direction::Request),
                                                            a.proxy().messages(Direction::Reply)};
        a.proxy().count_anew();
    };
    a.proxy().count_anew();
    a.acquire();
    // If this fails, take() says why.
    stage.wait([&] { return !a.wants() || a.refusals() > 0; }, patience / 3);
    const bool at_once = !a.wants();
    if (at_once) count(Phase::Acquire);
    stage.take(a);
    count(at_once ? Phase::Check : Phase::Acquire);
    survey.messages[static_cast<std::size_t>(Phase::Renew)].fill(renewals_disturbed);
    try {
        a.release();
        stage.wait([&] { return !a.owes_release(); }, patience);
        count(Phase::Release);
        b.acquire();
        stage.await_grant(b);
        b.kill();
        const Time killed = live::now_ns();
        a.acquire();
        if (stage.is_granted(a, patience)) survey.takeover = {a.hold().granted - killed};
    } catch (const Curtain&) {
        survey.takeover = {};  // the situations report what is wrong
    }
    return survey;
}

std::vector<Target> targets_in(const Survey& survey, Direction direction) {
    std::vector<Target> targets;
    for (const Phase phase : all_phases) {
        const std::size_t count =
            survey.messages[static_cast<std::size_t>(phase)][static_cast<std::size_t>(direction)];
        for (std::size_t number = 1; number <= std::min(count, most_messages); ++number)
            targets.push_back({phase, number});
    }
    return targets;
}

Verdict disturb_message(Stage& stage, Trap trap, const Target& target) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    trap.number = target.number;
    run_into(stage, trap, target.phase);
    if (!a.proxy().caught_at()) return {Outcome::NoSuchMessage};
    stage.record_trap(a, trap);
    if (target.phase != Phase::Release) b.acquire();
    const bool moved = stage.is_granted(b, setup.lease * 5 / 4 + seconds(1));
    // The delay goes on, so that a holder that waits for its renewal shows whether it knows.
    if (moved) stage.wait([&] { return !a.holds(); }, std::max(setup.ttl, time_to_notice));
    if (moved && target.phase == Phase::Release) {
        stage.client(2).acquire();
        stage.trace().stale_release = live::now_ns();
    }
    stage.heal();
    if (moved) {
        // Now a gets its late answer, or repeats its request, while b holds the lock.
        const Duration span = target.phase == Phase::Release ? setup.ttl : time_to_notice;
        const bool is_lost = stage.wait([&] { return !b.holds(); }, span);
        // Before b releases, c shows whether the lock is really gone.
        if (is_lost && target.phase == Phase::Release) stage.is_granted(stage.client(2), setup.ttl);
        if (a.holds() && a.hold().granted < b.hold().granted) stage.observe(a);
    }
    stage.finish(b);
    return {};
}

}  // namespace lockstep::adapter
