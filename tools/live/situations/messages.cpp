// Counts the messages of a client, and disturbs one of them.
#include "tools/live/situations/beliefs.hpp"
#include "tools/live/situations/scripts.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace lockstep::adapter {
namespace {

constexpr std::array<std::string_view, all_phases.size()> phase_names{
    "acquire", "check", "renew", "release", "wait", "handover", "wake"};
/// The first renewal often differs from the later ones, because it loads a script.
constexpr std::size_t renewals_disturbed = 2;
constexpr std::size_t hand_overs_timed = 5;
/// Enough for a message that was sent to reach the line.
constexpr Duration time_in_flight = milliseconds(30);

/// Makes client a go through the phase. Returns when the trap has caught its message, or when that
/// cannot happen any more.
void run_into(Stage& stage, const Trap& trap, Phase phase) {
    Client& a = stage.client(0);
    const Setup& setup = stage.setup();
    const auto caught = [&] { return a.line().caught_at().has_value(); };
    if (phase != Phase::Acquire) {
        stage.take(a);
        if (phase == Phase::Release) stage.queue(stage.client(1));
        a.hush(never);
        stage.wait([&] { return !a.open_call(); }, setup.patience);
        if (!a.holds() || stage.client(1).grants() > 0)
            throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
    }
    a.line().set(trap);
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
            a.hush(stage.now() + (setup.ttl * 3 / 5).ns);
            stage.wait(caught, setup.lease * static_cast<std::int64_t>(trap.number));
            break;
        case Phase::Release:
            a.release();
            stage.wait([&] { return caught() || !a.owes_release(); }, setup.patience);
            stage.wait(caught, milliseconds(100));  // it may not wait for the reply
            break;
        case Phase::Wait:
        case Phase::Handover:
        case Phase::Wake:
            break;
    }
    a.hush(0);
}

/// Lets `next` get the lock while a message of `slow` is lost or still delayed. Returns false if
/// the lock does not move.
bool move_lock(Stage& stage, Client& slow, Client& next, const Trap& trap, bool is_forced) {
    const Setup& setup = stage.setup();
    if (is_forced) {
        stage.cut(slow);
        slow.line().acknowledge();
    }
    if (next.grants() == 0) next.acquire();
    if (stage.is_granted(next, is_forced ? setup.patience : setup.past_lease())) return true;
    if (trap.loses || is_forced) return false;
    // The client has kept the lock by other messages. Its delayed one must still meet a new holder.
    if (!slow.holds() || !stage.wait([&] { return !slow.open_call(); }, time_to_notice))
        return false;
    slow.release();
    return stage.is_granted(next, setup.past_lease());
}

Verdict unmoved_by_delay(Stage& stage, bool is_forced) {
    if (!scripts::has_lease(stage))
        return {Outcome::Blocks, "no lease: the others waited for the whole delay"};
    stage.trace().needs_force = !is_forced;
    return {Outcome::DidNotHit, "the lock never moved during the delay"};
}

/// The end of a trial in which `slow` has or is about to get the lock when its message is caught.
Verdict overtake(Stage& stage, Client& slow, Client& next, const Trap& trap, Phase phase,
                 bool is_forced) {
    const Setup& setup = stage.setup();
    const bool is_release = phase == Phase::Release;
    const bool moved = move_lock(stage, slow, next, trap, is_forced);
    // The delay goes on, so that a holder that waits for its renewal shows whether it knows.
    // With renewals, wait for more than a lease. If those of `next` are broken, it loses the lock
    // before the late message arrives, so that message does not get the blame.
    if (moved)
        stage.wait([&] { return !slow.holds(); },
                   setup.renews ? std::max(setup.lease, time_to_notice) + milliseconds(300)
                                : std::max(setup.ttl, time_to_notice) / 4);
    if (moved && is_release) {
        stage.client(2).acquire();
        stage.trace().stale_release = stage.now();
    }
    stage.heal();
    if (moved) {
        // Now the slow client gets its late answer, or repeats its request, while the next holds.
        const bool is_lost =
            stage.wait([&] { return !next.holds(); }, is_release ? setup.ttl : time_to_notice);
        // Before b releases, c shows whether the lock is really gone.
        if (is_lost && is_release) stage.is_granted(stage.client(2), setup.ttl);
        if (slow.holds() && slow.hold().granted < next.hold().granted) stage.observe(slow);
    }
    stage.finish(next);
    return moved || trap.loses ? Verdict{} : unmoved_by_delay(stage, is_forced);
}

/// Disturbs a message with which b asks for the lock that a holds.
Verdict disturb_attempt(Stage& stage, const Trap& trap, Phase phase, bool is_forced) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    const Setup& setup = stage.setup();
    stage.take(a);
    stage.settle(a);
    b.line().set(trap);
    stage.queue(b, [&] { return b.line().caught_at().has_value(); });
    if (!stage.wait([&] { return b.line().caught_at().has_value(); },
                    setup.renews ? setup.ttl : setup.ttl / 4))
        return {Outcome::NoSuchMessage};
    stage.record_trap(b, trap);
    if (!a.holds()) return {Outcome::DidNotHit, "client-a did not hold the lock until the fault"};
    Verdict verdict;
    if (phase == Phase::Wait && !trap.loses) {
        // The message arrives after a lease, and if possible, when the lock has another holder.
        Client& c = stage.client(2);
        if (setup.renews) c.acquire();
        scripts::outlast_lease(stage, a);
        if (c.grants() == 0) c.acquire();
        stage.release(a);
        if (!move_lock(stage, b, c, trap, is_forced)) verdict = unmoved_by_delay(stage, is_forced);
        stage.heal();
        stage.is_granted(b, time_to_notice);
    } else if (trap.loses) {
        if (phase == Phase::Wait)
            stage.is_granted(b, std::min(time_to_notice, setup.ttl / 2));
        else
            stage.cut(b);  // the release comes while b cannot hear of it
        // The lost message may have made an entry, which b no longer knows as its own.
        verdict = scripts::hand_over(stage, a, 2);
    } else {
        const std::size_t requests = b.line().messages(Direction::Request);
        stage.release(a);
        stage.dwell(milliseconds(50));  // an adapter may answer before the release is carried out
        const bool has_moved_on = b.line().messages(Direction::Request) > requests;
        verdict = scripts::hand_over(stage, a, has_moved_on ? 1 : 0);
    }
    stage.finish(a);
    return scripts::unless_lost(stage, verdict);
}

/// Sets the trap for b, and lets a release. Meanwhile b stands still, because a poll that overtakes
/// the release is refused, and would take the place of the message that is to be disturbed. Ends
/// the situation if that may have happened all the same.
void release_into_trap(Stage& stage, const Trap& trap) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    Line& line = b.line();
    const Duration ttl = stage.setup().ttl;
    const auto replies = [&] { return line.messages(Direction::Reply); };
    stage.settle(a);
    line.count_anew();
    stage.wait([&] { return !b.open_call(); }, b.refusals() > 0 ? ttl / 8 : time_in_flight);
    b.pause();
    stage.dwell(time_in_flight);
    if (!stage.wait([&] { return replies() >= line.messages(Direction::Request); }, ttl / 4))
        throw Curtain{{Outcome::DidNotHit, "a request of client-b was under way at the release"}};
    if (!a.holds() || !b.wants())
        throw Curtain{{Outcome::DidNotHit, "client-a did not hold the lock until the fault"}};
    line.set(trap);
    const std::uint64_t bytes = a.bytes_sent();
    a.release();
    // What b gets unasked is the news of the release. A longer pause could cost b its session.
    stage.wait([&] { return replies() > 0 || !a.owes_release(); }, ttl / 3);
    // An adapter may answer before the release is carried out.
    stage.wait([&] { return replies() > 0; }, milliseconds(50));
    b.resume();
    const auto is_sent = [&] { return a.bytes_sent() > bytes || !a.owes_release(); };
    if (replies() == 0 && !is_sent()) {
        stage.wait(is_sent, stage.setup().patience);
        if (is_sent() && line.messages(Direction::Request) > 0 && line.caught_at())
            throw Curtain{{Outcome::DidNotHit, "client-b asked again before the release was sent"}};
    }
    stage.release(a);
}

/// Disturbs a message by which b learns of the release, or takes the lock after it.
Verdict disturb_waking(Stage& stage, const Trap& trap, bool is_forced) {
    Client& a = stage.client(0);
    Client& b = stage.client(1);
    scripts::hold_and_wait(stage);
    release_into_trap(stage, trap);
    stage.wait([&] { return b.line().caught_at() || !b.wants(); }, stage.setup().patience);
    if (!b.line().caught_at()) return {Outcome::NoSuchMessage};
    stage.record_trap(b, trap);
    if (!trap.loses) return overtake(stage, b, stage.client(2), trap, Phase::Wake, is_forced);
    Verdict verdict = scripts::hand_over(stage, a, 2);
    stage.finish(a);
    return verdict;
}

/// Goes on from a first hand-over to b, and times more of them, and then a takeover.
void time_moves(Stage& stage, Survey& survey) {
    Client* holder = &stage.client(1);
    Client* other = &stage.client(0);
    const Duration patience = stage.setup().patience;
    std::vector<Duration> spans;
    for (;;) {
        spans.push_back({std::max<Time>(0, holder->hold().granted - other->hold().ended)});
        // The median, because a poll may be lucky, and a hand-over may meet the very race that the
        // situations look for.
        std::ranges::sort(spans);
        survey.hand_over = spans[(spans.size() - 1) / 2];
        stage.wait([&] { return !other->owes_release(); }, patience);
        if (spans.size() == hand_overs_timed) break;
        stage.queue(*other);
        holder->release();
        stage.await_grant(*other);
        std::swap(holder, other);
    }
    if (is_failure(scripts::take_after_release(stage, *holder, *other).outcome))
        survey.hand_over = {};
    other->kill();
    const Time killed = stage.now();
    holder->acquire();
    if (stage.is_granted(*holder, patience)) survey.takeover = {holder->hold().granted - killed};
}

/// How many messages of the phase the situation is about.
std::size_t messages_in(const Survey& survey, const Situation& situation, Phase phase) {
    if (!situation.trap || Target{phase}.is_of_waiter() != (situation.topic == Topic::Waiter))
        return 0;
    const auto direction = static_cast<std::size_t>(situation.trap->direction);
    const auto of = [&](Phase one) {
        return survey.messages[static_cast<std::size_t>(one)][direction];
    };
    // A waiter that polls fast may make many attempts until the release is carried out.
    return phase == Phase::Wake ? std::min(of(phase), of(Phase::Wait) + of(Phase::Acquire))
                                : of(phase);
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
    const auto count = [&](Client& client, Phase phase) {
        // A waiter that polls repeats itself, and one round of its messages is enough.
        const std::size_t repeats = phase == Phase::Wait ? client.line().repeated_requests() : 0;
        const auto of = [&](Direction direction) {
            const std::size_t all = client.line().messages(direction);
            return all > repeats ? all - repeats : std::min<std::size_t>(all, 1);
        };
        survey.messages[static_cast<std::size_t>(phase)] = {of(Direction::Request),
                                                            of(Direction::Reply)};
        client.line().count_anew();
    };
    a.line().count_anew();
    a.acquire();
    // If this fails, take() says why.
    stage.wait([&] { return !a.wants() || a.refusals() > 0; }, patience / 3);
    const bool at_once = !a.wants();
    if (at_once) count(a, Phase::Acquire);
    stage.take(a);
    count(a, at_once ? Phase::Check : Phase::Acquire);
    if (stage.setup().renews)
        survey.messages[static_cast<std::size_t>(Phase::Renew)].fill(renewals_disturbed);
    try {
        b.line().count_anew();
        stage.queue(b, [&] { return b.refusals() > 0; });
        count(b, Phase::Wait);
        survey.messages[static_cast<std::size_t>(Phase::Handover)] =
            survey.messages[static_cast<std::size_t>(Phase::Wait)];
        a.hush(never);
        stage.wait([&] { return !a.open_call(); }, patience);
        a.line().count_anew();
        b.line().count_anew();
        a.release();
        stage.wait([&] { return !a.owes_release(); }, patience);
        count(a, Phase::Release);
        a.hush(0);
        stage.await_grant(b);
        count(b, Phase::Wake);
        time_moves(stage, survey);
    } catch (const Curtain&) {
        survey.takeover = {};  // the situations report what is wrong
    }
    return survey;
}

std::vector<Target> targets_in(const Survey& survey, const Situation& situation) {
    if (!situation.trap) return {};
    const bool of_waiter = situation.topic == Topic::Waiter;
    std::vector<Target> targets;
    for (const Phase phase : all_phases) {
        const std::size_t count = std::min(messages_in(survey, situation, phase), most_messages);
        for (Target target{phase}; target.number <= count; ++target.number)
            targets.push_back(target);
    }
    // Without any message, one trial reports that the fault did not hit.
    if (targets.empty()) targets.push_back({of_waiter ? Phase::Wait : Phase::Acquire});
    return targets;
}

bool has_more_messages(const Survey& survey, const Situation& situation) {
    return std::ranges::any_of(all_phases, [&](Phase phase) {
        return messages_in(survey, situation, phase) > most_messages;
    });
}

Verdict scripts::disturb_message(Stage& stage, Trap trap, const Target& target, bool is_forced) {
    trap.number = target.number;
    if (target.phase == Phase::Wake) return disturb_waking(stage, trap, is_forced);
    if (target.is_of_waiter()) return disturb_attempt(stage, trap, target.phase, is_forced);
    Client& a = stage.client(0);
    run_into(stage, trap, target.phase);
    if (!a.line().caught_at()) return {Outcome::NoSuchMessage};
    stage.record_trap(a, trap);
    return overtake(stage, a, stage.client(1), trap, target.phase, is_forced);
}

}  // namespace lockstep::adapter
