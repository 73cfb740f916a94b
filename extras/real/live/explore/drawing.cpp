// Draws the faults of a run. Each seed has its own mix of kinds and targets, because a run with a
// little of everything rarely goes deep.
#include "core/base/prng.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/explore/disturbances.hpp"
#include "extras/real/live/explore/episode.hpp"
#include "extras/real/live/explore/own_episode.hpp"

#include <algorithm>
#include <array>

namespace lockstep::real::live {
namespace {

constexpr std::array drawn_kinds{sim::FaultKind::Pause,     sim::FaultKind::Cut,
                                 sim::FaultKind::Delay,     sim::FaultKind::Reset,
                                 sim::FaultKind::CrashKill, sim::FaultKind::ClockStep,
                                 sim::FaultKind::ClockDrift};
/// Each kill costs the start of a program.
constexpr std::size_t most_kills = 2;
constexpr std::size_t most_drifts = 2;

Duration in_whole_ms(Duration span) {
    return milliseconds(std::max<std::int64_t>(1, span.ns / milliseconds(1).ns));
}

class FaultDrawer {
public:
    FaultDrawer(const Subject& subject, std::uint64_t seed)
        : setup_(subject.setup),
          knows_calls_(!subject.own),
          random_(hash_words(seed, std::uint64_t{0xfa17})),
          steps_back_(hash_words(seed, hash_name("steps back"))),
          timers_(hash_words(seed, hash_name("aims at timers"))) {
        episode_.seed = seed;
        episode_.shuts_down =
            !subject.own && Prng(hash_words(seed, hash_name("shuts down"))).below(3) == 0;
        episode_.aims_at_timers = !subject.own && setup_.servers() > 0 && timers_.below(2) == 0;
        episode_.clients =
            subject.own ? pick({2U, 3U, 3U}) : setup_.permits + pick({1U, 2U, 2U, 3U});
        episode_.clients = std::min(episode_.clients, most_clients);
        // A long lease does not make clients ask less often, so its seconds cost as much.
        episode_.length = in_whole_ms(std::clamp(seconds(36), setup_.lease * 8, setup_.lease * 18));
        while (kinds_.empty() || kinds_.front() == sim::FaultKind::ClockDrift) draw_kinds();
        if (setup_.servers() > 0)
            server_share_ = subject.own ? pick({5U, 7U, 9U}) : pick({0U, 2U, 2U, 5U});
        trigger_share_ = pick({1U, 5U, 8U});
    }

    Episode episode() {
        const bool has_outage = setup_.servers() > 1 && random_.below(4) == 0;
        if (has_outage) episode_.length = episode_.length / 3;
        // Between two bursts, the stormy half of all seeds does not wait for the faults to end.
        const bool is_stormy = random_.below(2) == 0;
        // Only a long rest after a fault shows a waiter that sleeps beside a free lock.
        const bool is_sparse = episode_.aims_at_timers && timers_.below(4) == 0;
        Duration at = leases(10, 100);
        while (at + setup_.lease < episode_.length) {
            Duration end = at;
            for (unsigned left = pick({1U, 1U, 2U, 3U}); left > 0; --left) {
                end = std::max(end, add_fault(at));
                at += leases(0, 60);
            }
            const bool rests = !is_stormy || random_.below(4) == 0;
            at = (rests ? std::max(at, end) : at) + leases(20, rests ? 250 : 100);
            if (is_sparse) at = std::max(at, end + in_whole_ms(setup_.lease * 4));
        }
        if (has_outage) add_outage();
        if (knows_calls_ && setup_.tests_durability() && in_tenths(5)) add_quick_restarts();
        if (episode_.aims_at_timers && !has_outage) add_last_kill();
        return episode_;
    }

private:
    template <class T>
    T pick(std::initializer_list<T> choices) {
        return choices.begin()[random_.below(choices.size())];
    }
    bool in_tenths(unsigned share) { return random_.below(10) < share; }
    /// The bounds are percent of a lease.
    Duration leases(std::int64_t least, std::int64_t most) {
        return in_whole_ms(random_.between(setup_.lease * least / 100, setup_.lease * most / 100));
    }
    /// Most spans end near the end of a lease, or outlast it.
    Duration span() {
        const auto [least, most] = pick<std::pair<int, int>>(
            {{1, 30}, {30, 90}, {90, 120}, {120, 200}, {120, 200}, {200, 300}});
        return leases(least, most);
    }

    void draw_kinds() {
        kinds_.clear();
        for (const sim::FaultKind kind : drawn_kinds) {
            // Locks in files have neither a network nor clocks of their own.
            const bool is_possible = setup_.servers() > 0 || kind == sim::FaultKind::Pause ||
                                     kind == sim::FaultKind::CrashKill;
            if (random_.below(2) == 0 && is_possible) kinds_.push_back(kind);
        }
    }

    std::string any_server() { return real::name_of(Party{true, random_.below(setup_.servers())}); }
    std::string any_client() { return client_name(random_.below(episode_.clients)); }

    void aim_at_server(sim::Fault& fault) {
        const bool has_leader =
            setup_.teamwork() == Teamwork::Consensus || setup_.teamwork() == Teamwork::Failover;
        fault.aim = {sim::Aim::By::Process, any_server()};
        if (has_leader && in_tenths(6)) fault.aim = {sim::Aim::By::Role, "leader"};
        if (!sim::fields_of(fault.kind).peers) return;
        fault.peers = {has_leader ? pick({"others", "servers", "clients"}) : "clients"};
        if (has_leader && in_tenths(2)) fault.peers = {any_server()};
    }

    void aim_at_client(sim::Fault& fault) {
        if (sim::fields_of(fault.kind).peers)
            fault.peers = {setup_.servers() > 1 && in_tenths(4) ? any_server() : "servers"};
        if (setup_.servers() > 2 && fault.peers.size() == 1 && in_tenths(2))
            fault.peers = {"servers", "!" + any_server()};
        fault.aim = {sim::Aim::By::Process, any_client()};
        if (in_tenths(6))
            fault.aim = {sim::Aim::By::Role, pick({"holder", "holder", "next-waiter"})};
        if (fault.kind == sim::FaultKind::ClockDrift || !in_tenths(trigger_share_)) return;
        // Chance alone rarely hits the few messages of an acquire or a release.
        sim::Trigger trigger{sim::Trigger::On::Point,
                             pick({"before-acquire", "after-grant", "before-release"}),
                             std::nullopt};
        if (in_tenths(7)) {
            trigger.on = sim::Trigger::On::Message;
            trigger.what = knows_calls_ ? pick({"call", "acquire", "acquire", "release"}) : "call";
            if (trigger.what == "call") trigger.where = fault.aim;
            if (in_tenths(5) && setup_.servers() > 0) trigger.what += "-reply";
            trigger.nth = pick({1U, 1U, 1U, 2U, 2U, 3U});
            // One look at a file takes several calls.
            if (setup_.servers() == 0)
                trigger.nth = static_cast<std::uint32_t>(1 + random_.below(12));
        }
        fault.trigger = trigger;
        fault.aim = {sim::Aim::By::Trigger, ""};
    }

    void draw_strength(sim::Fault& fault, bool is_of_server) {
        if (fault.kind == sim::FaultKind::Cut || fault.kind == sim::FaultKind::Delay)
            fault.direction = pick({sim::Direction::Both, sim::Direction::Both, sim::Direction::Out,
                                    sim::Direction::In});
        if (fault.kind == sim::FaultKind::Delay)
            fault.amount = in_tenths(5) ? leases(2, 50) : leases(50, 160);
        const std::int64_t sign = pick({1, -1});
        if (fault.kind == sim::FaultKind::ClockDrift)
            fault.ppm = sign * random_.between(100, drift_bound.value / std::int64_t{most_drifts});
        if (fault.kind != sim::FaultKind::ClockStep) return;
        // A server that expires leases by its wall clock would keep them for as long as the step.
        const bool is_large = !(is_of_server && expires_by_wall_clock(setup_)) && in_tenths(5);
        fault.amount = (is_large ? seconds(60) + leases(300, 3'000) : span()) * sign;
    }

    /// Returns when the fault ends.
    Duration add_fault(Duration at) {
        sim::Fault fault;
        fault.kind = kinds_[random_.below(kinds_.size())];
        const auto before = static_cast<std::size_t>(
            std::ranges::count(episode_.faults, fault.kind, &sim::Fault::kind));
        if (at >= episode_.length ||
            (fault.kind == sim::FaultKind::CrashKill && before >= most_kills) ||
            (fault.kind == sim::FaultKind::ClockDrift && before >= most_drifts))
            return at;
        // A library may keep leases in the tables of a server that has none, by that server's
        // clock.
        const bool spares_servers =
            fault.kind == sim::FaultKind::ClockStep && setup_.expiry == Expiry::Connection;
        const bool is_of_server = in_tenths(server_share_) && !spares_servers;
        if (is_of_server)
            aim_at_server(fault);
        else
            aim_at_client(fault);
        draw_strength(fault, is_of_server);
        fault.start = at;
        if (sim::fields_of(fault.kind).lasts) fault.duration = span();
        // A message in the middle of a call does most harm if the lock moves before it arrives.
        if (fault.trigger && fault.duration > Duration{} && in_tenths(6)) {
            fault.duration = leases(120, 220);
            if (fault.kind == sim::FaultKind::Delay) fault.amount = leases(110, 160);
        }
        if (fault.kind == sim::FaultKind::Cut && setup_.expiry == Expiry::Connection &&
            in_tenths(4))
            fault.duration += in_whole_ms(setup_.session_timeout());
        // Servers elect a new leader in their own time, however short the lease is.
        if (is_of_server && setup_.servers() > 1 && fault.duration > setup_.lease)
            fault.duration += seconds(pick({0, 2, 4}));
        if (fault.kind == sim::FaultKind::ClockDrift) fault.duration = episode_.length;
        fault.duration = std::min(fault.duration, in_whole_ms(episode_.length - at));
        if (!is_of_server && knows_calls_) add_slow_replies(fault);
        episode_.faults.push_back(fault);
        if (!is_of_server) add_step_back(fault);
        return fault.kind == sim::FaultKind::ClockDrift ? at : at + fault.duration;
    }

    /// A deadline that counts from the reply fails only if the last reply before a cut was slow.
    /// So this may turn the cut into one that stops only requests, and lets that reply arrive.
    void add_slow_replies(sim::Fault& cut) {
        if (cut.kind != sim::FaultKind::Cut || cut.trigger || cut.duration <= setup_.lease ||
            cut.start <= setup_.lease || in_tenths(3))
            return;
        sim::Fault delay = cut;
        delay.kind = sim::FaultKind::Delay;
        delay.direction = sim::Direction::In;
        delay.amount = leases(20, 55);
        delay.duration = leases(60, 100);
        delay.start = cut.start - delay.duration;
        episode_.faults.push_back(delay);
        if (delay.amount > setup_.lease / 3) cut.direction = sim::Direction::Out;
    }

    /// A deadline on the wall clock fails only if that clock jumps back while the holder cannot
    /// renew. Two faults that are drawn apart almost never meet like that.
    void add_step_back(const sim::Fault& stall) {
        const bool costs_lease = stall.duration > setup_.lease &&
                                 (stall.kind == sim::FaultKind::Cut || stall.amount > setup_.lease);
        if (!sim::fields_of(stall.kind).peers || !costs_lease || steps_back_.below(3) != 0) return;
        sim::Fault step;
        step.kind = sim::FaultKind::ClockStep;
        step.aim = stall.aim;
        step.trigger = stall.trigger;
        step.start = stall.start;
        step.duration = stall.duration;
        step.amount = -stall.duration;
        episode_.faults.push_back(step);
    }

    /// Only a restart that is over before the lease can show that the server has forgotten it.
    void add_quick_restarts() {
        sim::Fault kill;
        kill.kind = sim::FaultKind::CrashKill;
        kill.aim = {sim::Aim::By::Process, any_server()};
        kill.duration = leases(1, 2);
        if (in_tenths(6)) {
            for (int i = 0; i < 3; ++i) {
                kill.start += leases(110, 250);
                episode_.faults.push_back(kill);
            }
            return;
        }
        kill.trigger = sim::Trigger{sim::Trigger::On::Point, "after-grant", std::nullopt};
        sim::Fault pause;
        pause.aim = {sim::Aim::By::Trigger, ""};
        pause.trigger = kill.trigger;
        pause.duration = in_whole_ms(setup_.lease);
        episode_.faults.insert(episode_.faults.begin(), {pause, kill});
    }

    /// No release wakes the waiters of a dead holder. After the last fault, nothing else does.
    void add_last_kill() {
        sim::Fault kill;
        kill.kind = sim::FaultKind::CrashKill;
        kill.aim = {sim::Aim::By::Role, "holder"};
        kill.start = in_whole_ms(episode_.length + setup_.lease);
        kill.duration = in_whole_ms(setup_.lease / 2);
        episode_.length = kill.start + kill.duration;
        episode_.faults.push_back(kill);
    }

    /// One server stays away for so long that a library that waits for it runs out of patience.
    void add_outage() {
        sim::Fault fault;
        fault.kind = pick({sim::FaultKind::CrashKill, sim::FaultKind::Pause});
        fault.aim = {sim::Aim::By::Process, any_server()};
        fault.start = in_whole_ms(episode_.length);
        fault.duration = in_whole_ms(setup_.patience * 2 + setup_.lease * 2);
        episode_.length = fault.start + fault.duration;
        episode_.faults.push_back(fault);
    }

    const Setup& setup_;
    const bool knows_calls_;  ///< see Cast::call_of()
    Prng random_;
    Prng steps_back_;
    Prng timers_;
    Episode episode_;
    std::vector<sim::FaultKind> kinds_;
    unsigned server_share_ = 0;   ///< in tenths of all faults
    unsigned trigger_share_ = 0;  ///< in tenths of the faults of clients
};

}  // namespace

Episode drawn_episode(const Subject& subject, std::uint64_t seed) {
    Episode episode = FaultDrawer(subject, seed).episode();
    episode.length = in_whole_ms(episode.length + milliseconds(1));
    return subject.own ? own_fitted(subject, episode) : episode;
}

}  // namespace lockstep::real::live
