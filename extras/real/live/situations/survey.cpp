// Counts the steps of an undisturbed client, and times its hand-overs.
#include "core/base/format.hpp"
#include "extras/real/live/situations/scripts.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

constexpr std::array<std::string_view, all_phases.size()> phase_names{
    "acquire", "check", "renew", "hold", "release", "wait", "handover", "wake", "takeover"};
/// The first renewal often differs from the later ones, because it loads a script.
constexpr std::size_t renewals_disturbed = 2;
constexpr std::size_t steps_of_removal = 2;
constexpr std::size_t hand_overs_timed = 5;

/// The last holder has died at `killed`. Returns the time from then until the client has the lock,
/// if it first asks after `rest`. Returns nothing if it has to wait for longer than `longest`.
std::optional<Duration> take_over(Stage& stage, Client& client, Time killed, Duration rest,
                                  Duration longest) {
    stage.dwell({killed + rest.ns - stage.now()});
    client.acquire();
    if (!stage.is_granted(client, longest)) return std::nullopt;
    return Duration{client.hold().granted - killed};
}

/// A waiter that is late may only have slept beyond the end of the lease. So its successors are new
/// clients that do not wait: each first asks when the lease may be over, and later than the last.
/// `waited` is the waiter's result. Returns the shortest time that a dead holder kept the lock.
std::optional<Duration> measure_lease(Stage& stage, Client& waiter,
                                      std::optional<Duration> waited) {
    constexpr std::size_t most_new_clients = scripted_clients - 3;
    const Setup& setup = stage.setup();
    Client* last = &waiter;
    Duration rest = setup.ttl * 11 / 10;
    for (std::size_t i = 0; i < most_new_clients; ++i, rest = rest * 2) {
        // A smaller gain may be chance, because servers look for expired leases only now and then.
        const Duration useful = waited.value_or(setup.patience) * 3 / 4;
        if (rest >= useful) break;
        Client& fresh = stage.start_client();
        if (!last->holds()) {
            // Only a new grant has a known age.
            last->kill();
            if (!take_over(stage, fresh, stage.now(), rest, setup.ttl)) break;
            last = &fresh;
            rest = rest / 2;
            continue;
        }
        last->kill();
        const std::optional<Duration> took =
            take_over(stage, fresh, stage.now(), rest, setup.patience - rest);
        if (took && *took < useful) waited = took;
        last = &fresh;
    }
    return waited;
}

/// Goes on from a first hand-over to b, and times more of them, and then a takeover.
void time_moves(Stage& stage, Survey& survey) {
    Client* holder = &stage.client(1);
    Client* other = &stage.client(0);
    const Duration patience = stage.setup().patience;
    std::vector<Duration> spans;
    for (;;) {
        spans.push_back({std::max<Time>(1, holder->hold().granted - other->hold().ended)});
        // The median, because a poll may be lucky, and a hand-over may meet the very race that the
        // situations look for.
        std::ranges::sort(spans);
        survey.hand_over = spans[(spans.size() - 1) / 2];
        stage.wait([&] { return !other->owes_release(); }, patience);
        if (spans.size() == hand_overs_timed) break;
        stage.queue(*other);
        // Waits of equal length could all end just before a poll.
        const Duration stagger = std::min(milliseconds(70), stage.setup().ttl / 28);
        stage.dwell(stagger * static_cast<std::int64_t>(spans.size()));
        holder->release();
        stage.await_grant(*other);
        std::swap(holder, other);
    }
    // A client that was in use may be broken, and would make the lease seem endless.
    Client& fresh = stage.newcomer();
    if (is_failure(scripts::take_after_release(stage, *holder, *other).outcome))
        survey.hand_over = {};
    other->kill();
    const Time killed = stage.now();
    const Duration until_noticed = std::min(milliseconds(50), stage.setup().ttl / 10);
    const std::optional<Duration> waited = take_over(stage, fresh, killed, until_noticed, patience);
    const Hold& first = stage.trace().holds.front();
    survey.outlives_connection = Duration{stage.now() - killed} >
                                 stage.setup().ttl / 2 + Duration{first.granted - first.asked};
    survey.takeover = measure_lease(stage, fresh, waited).value_or(Duration{});
}

/// How many messages of the phase the situation is about.
std::size_t messages_in(const Survey& survey, const Situation& situation, Phase phase) {
    if (!situation.trap || !situation.disturbs(phase)) return 0;
    if (phase == Phase::Hold) return 1;
    const auto direction = static_cast<std::size_t>(situation.trap->direction);
    const auto of = [&](Phase one) {
        return survey.messages[static_cast<std::size_t>(one)][direction];
    };
    // An attempt that fails, the removal of the dead holder's entry, and one that succeeds.
    if (phase == Phase::Takeover) return of(Phase::Wait) + steps_of_removal + of(Phase::Acquire);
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
        for (Target target{phase}; target.number <= most_file_calls; ++target.number)
            if (name_of(target) == name) return target;
    return std::nullopt;
}

void Survey::apply_to(Setup& setup) const {
    setup.lease = std::max(setup.ttl, takeover);
    setup.hand_over = hand_over;
    setup.frees_nothing = hand_over == Duration{};
    setup.outlives_connection = outlives_connection && setup.expiry == Expiry::Connection;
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

std::vector<Target> targets_in(const Survey& survey, const Situation& situation,
                               const Setup& setup) {
    if (!situation.trap) return {};
    if (!setup.has_steps()) return {{Phase::Hold}};
    const bool of_waiter = situation.topic == Topic::Waiter;
    std::vector<Target> targets;
    for (const Phase phase : all_phases) {
        const std::size_t count =
            std::min(messages_in(survey, situation, phase), most_steps(setup));
        for (Target target{phase}; target.number <= count; ++target.number)
            targets.push_back(target);
    }
    // Without any message, one trial reports that the fault did not hit.
    if (targets.empty()) targets.push_back({of_waiter ? Phase::Wait : Phase::Acquire});
    return targets;
}

bool has_more_messages(const Survey& survey, const Situation& situation, const Setup& setup) {
    return std::ranges::any_of(all_phases, [&](Phase phase) {
        return messages_in(survey, situation, phase) > most_steps(setup);
    });
}

}  // namespace lockstep::real::live
