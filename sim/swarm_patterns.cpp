#include "sim/swarm_patterns.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/prng.hpp"

#include <algorithm>
#include <array>

namespace lockstep::sim {
namespace {

/// Draws the faults of one pattern, from a random stream of its own.
class Pattern {
public:
    Pattern(const SwarmInput& input, const Rhythm& rhythm, const char* name, FaultPlan& plan)
        : in_(input),
          rhythm_(rhythm),
          plan_(plan),
          rng_(hash_words(input.seed, hash_name(name), input.unlimited)) {}

    bool one_in(std::uint64_t n) { return rng_.below(n) == 0; }

    void at_start() {
        for (std::uint64_t left = 1 + rng_.below(3); left > 0; --left) {
            Fault fault = outage(server());
            fault.start = one_in(2) ? Duration() : up_to(rhythm_.election);
            add(fault, up_to(rhythm_.election * 3));
        }
    }

    void after_steps() {
        for (std::uint64_t steps = 1 + rng_.below(4); steps > 0; --steps) {
            const std::string& step = pick(rhythm_.rare_steps);
            for (std::uint64_t left = 1 + rng_.below(5); left > 0; --left) {
                Fault fault = outage(one_in(3) ? leader() : Aim{Aim::By::Trigger, ""});
                fault.trigger = Trigger{Trigger::On::Event, step, std::nullopt, 1};
                fault.start = up_to(in_.to);
                add(fault, up_to(rhythm_.election * 3));
            }
        }
    }

    /// Leaders follow each other before they have spread their entries, so the logs diverge.
    void churn() {
        Duration start;
        for (int round = 0; round < 30 && start < in_.to; ++round) {
            for (std::uint64_t left = 2 + rng_.below(3); left > 0; --left) {
                Fault fault = outage(leader());
                fault.start = start + up_to(rhythm_.election * 2);
                if (left > 1) {
                    fault.aim = {Aim::By::Trigger, ""};
                    fault.trigger =
                        Trigger{Trigger::On::Event, pick(rhythm_.election_steps), std::nullopt, 1};
                }
                add(fault, rhythm_.election + up_to(rhythm_.election * 2));
            }
            start += rhythm_.election * 2 + up_to(rhythm_.election * 3);
        }
    }

    /// Faults that begin shortly before `from` and stay until the end.
    void lasting(Duration from) {
        const auto stay = [&](Fault fault) {
            fault.start = from - up_to(std::min(from, rhythm_.election * 2));
            add(std::move(fault), in_.to);
        };
        const std::size_t first = rng_.below(in_.servers.size());
        const auto nth = [&](std::size_t i) {
            return in_.servers[(first + i) % in_.servers.size()];
        };
        const std::size_t minority = (in_.servers.size() - 1) / 2;
        const std::uint64_t way = minority > 1 && one_in(3) ? 1 : rng_.below(3);
        if (way == 0) {  // the service needs every server that is left
            for (std::size_t i = 0; i < minority; ++i)
                stay(outage({Aim::By::Process, nth(i)}, true));
        } else if (way == 1 &&
                   minority > 1) {  // the leader reaches a bare majority, and one of these fails
            Fault cut;
            cut.kind = FaultKind::Cut;
            cut.aim = leader();
            for (std::size_t i = 0; i < minority; ++i)
                if (nth(i) != cut.aim.name) cut.peers.push_back(nth(i));
            cut.start = from + rhythm_.election * 3;
            add(cut, in_.to);
            Fault fails = outage({Aim::By::Process, nth(minority)}, true);
            if (one_in(2)) fails.kind = FaultKind::DiskStall;
            stay(fails);
        } else {
            stay(outage(leader(), one_in(2)));
            while (one_in(3)) stay(outage(server()));
        }
    }

    /// One kind of message is lost, or late by several elections.
    void one_message() {
        for (std::uint64_t left = 1 + rng_.below(4); left > 0; --left) {
            const auto* kinds =
                pick(std::array{&in_.between_servers, &in_.from_clients, &in_.to_clients});
            if (kinds->empty()) continue;
            Fault fault;
            fault.kind = one_in(2) ? FaultKind::Delay : FaultKind::Loss;
            fault.aim = one_in(2) ? leader() : server();
            fault.message = pick(*kinds);
            if (fault.kind == FaultKind::Delay)
                fault.amount = milliseconds(1) + up_to(std::min(rhythm_.election * 8, seconds(20)));
            else
                fault.ppm = one_in(2) ? 500'000 : 1'000'000;
            fault.start = up_to(in_.to);
            add(fault, up_to(in_.to / 2));
        }
    }

    /// A disk loses the last things that it has confirmed.
    void amnesia() {
        if (!in_.break_disks) return;
        const Aim aim = server();
        for (std::uint64_t left = 1 + rng_.below(6); left > 0; --left) {
            Fault fault;
            fault.kind = FaultKind::DiskLies;
            fault.aim = aim;
            fault.start = up_to(in_.to * 3 / 4);
            const Duration lies = up_to(rhythm_.election * 2);
            add(fault, lies + milliseconds(1));
            fault.kind = FaultKind::CrashPower;
            fault.start += lies;
            add(fault, up_to(rhythm_.election));
        }
    }

    /// Processes are back within milliseconds, so the answers to the calls of one life reach the
    /// next life.
    void quick_restarts() {
        for (std::uint64_t left = 1 + rng_.below(2); left > 0; --left) {
            const Duration start = up_to(in_.to * 3 / 4);
            const Duration span = rhythm_.election * 3 + up_to(rhythm_.election * 6);
            const bool of_client = one_in(4) && !in_.clients.empty();
            const Aim aim = of_client ? client() : server();
            if (one_in(4))
                restarts_after_sending(aim, of_client ? in_.from_clients : in_.between_servers,
                                       start, span);
            else
                restart_loop(aim, start, span);
            hold_up_answers(aim, start, span);
        }
    }

    /// No message of one kind arrives for many elections. Meanwhile a server may fail, because
    /// votes and snapshots are needed only then.
    void lost_kind() {
        const Duration start = up_to(in_.to / 2);
        const Duration span = rhythm_.election * 5 + up_to(in_.to / 2);
        for (Fault& fault : on_one_kind(FaultKind::Loss)) {
            fault.ppm = always;
            fault.start = start;
            add(fault, span);
        }
        for (std::uint64_t left = rng_.below(3); left > 0; --left) {
            Fault fault = outage(one_in(2) ? leader() : server());
            fault.start = start + up_to(span / 2);
            add(fault, up_to(rhythm_.election * 3));
        }
    }

    /// Messages from before and during an outage arrive after it, in another term or life. The
    /// network either repeats them, or holds them until their senders have sent them again.
    void late_copies() {
        for (std::uint64_t left = 1 + rng_.below(3); left > 0; --left) {
            const Duration start = up_to(in_.to * 3 / 4);
            const Duration span = milliseconds(1) + up_to(rhythm_.election * 3);
            const Duration late = rhythm_.election + up_to(rhythm_.election * 5);
            for (Fault& fault : on_one_kind(one_in(3) ? FaultKind::Delay : FaultKind::Duplicate)) {
                if (fault.kind == FaultKind::Delay)
                    fault.amount = std::min(late, seconds(20));
                else
                    fault.ppm = always;
                fault.start = start;
                add(fault, span);
            }
            Fault fault = outage(one_in(2) ? leader() : server());
            fault.start = start + up_to(span);
            add(fault, up_to(rhythm_.election * 2));
        }
    }

private:
    static constexpr std::int64_t always = 1'000'000;  ///< a chance, in parts per million

    Duration moment() { return milliseconds(1) + up_to(milliseconds(20)); }

    void restart_loop(const Aim& aim, Duration start, Duration span) {
        Fault fault;
        fault.kind = FaultKind::CrashLoop;
        fault.aim = aim;
        fault.start = start;
        fault.amount = moment();
        fault.period = fault.amount + whole_ms(rhythm_.election / 4) + milliseconds(1);
        fault.period += up_to(rhythm_.election);
        add(fault, span);
    }

    void restarts_after_sending(const Aim& aim, const std::vector<std::string>& kinds,
                                Duration start, Duration span) {
        if (kinds.empty()) return;
        for (std::uint64_t left = 2 + rng_.below(6); left > 0; --left) {
            Fault fault;
            fault.kind = one_in(2) ? FaultKind::CrashKill : FaultKind::CrashPower;
            fault.aim = aim;
            fault.trigger = Trigger{Trigger::On::Message, pick(kinds), aim, 1};
            fault.start = start + up_to(span);
            add(fault, moment());
        }
    }

    /// A restart loses what an ordered link still carries. So only slow disks at the servers let an
    /// answer outlive its caller on both kinds of links.
    void hold_up_answers(const Aim& caller, Duration start, Duration span) {
        Fault fault;
        fault.start = start;
        if (one_in(2)) {
            fault.kind = FaultKind::DiskSlow;
            fault.amount = milliseconds(1) + up_to(rhythm_.election);
            for (const std::string& name : in_.servers) {
                fault.aim = {Aim::By::Process, name};
                if (fault.aim != caller) add(fault, span);
            }
            return;
        }
        fault.kind = FaultKind::Delay;
        fault.aim = caller;
        fault.direction = Direction::In;
        fault.amount = milliseconds(1) + up_to(std::min(rhythm_.election * 3, seconds(20)));
        add(fault, span);
    }

    /// Returns faults for one kind of message, without their times and amounts. They concern one
    /// process, or all that send such messages or get them.
    FaultPlan on_one_kind(FaultKind kind) {
        const bool of_clients = one_in(3) && !in_.clients.empty();
        const bool outward = one_in(2);
        const auto& kinds = !of_clients ? in_.between_servers
                            : outward   ? in_.from_clients
                                        : in_.to_clients;
        if (kinds.empty()) return {};
        Fault fault;
        fault.kind = kind;
        fault.message = pick(kinds);
        fault.direction = outward ? Direction::Out : Direction::In;
        if (!of_clients) fault.peers = {"servers"};
        if (one_in(2)) {
            fault.aim = of_clients ? client() : one_in(2) ? leader() : server();
            return {fault};
        }
        FaultPlan faults;
        for (const std::string& name : of_clients ? in_.clients : in_.servers) {
            fault.aim = {Aim::By::Process, name};
            faults.push_back(fault);
        }
        return faults;
    }

    template <class List>
    const typename List::value_type& pick(const List& list) {
        return list[rng_.below(list.size())];
    }
    static Duration whole_ms(Duration span) { return milliseconds(span.ns / milliseconds(1).ns); }
    Duration up_to(Duration most) {
        return milliseconds(rng_.between(std::int64_t{0}, most.ns / milliseconds(1).ns));
    }
    Aim server() { return {Aim::By::Process, pick(in_.servers)}; }
    Aim client() { return {Aim::By::Process, pick(in_.clients)}; }
    Aim leader() {
        return std::ranges::contains(in_.roles, "leader") ? Aim{Aim::By::Role, "leader"} : server();
    }

    /// Returns a fault that takes a process away in whole or in part, without its times.
    Fault outage(const Aim& aim, bool whole = false) {
        using enum FaultKind;
        Fault fault;
        fault.aim = aim;
        fault.kind = pick(std::array{Cut, Cut, Cut, Cut, CrashKill, CrashPower, CrashPower, Pause,
                                     DiskStall, DiskStall, DiskSlow});
        if (whole) fault.kind = pick(std::array{CrashPower, Pause, DiskStall});
        if (fault.kind == DiskSlow) fault.amount = milliseconds(1) + up_to(rhythm_.election);
        if (fault.kind != Cut) return fault;
        if (one_in(4)) fault.direction = one_in(2) ? Direction::In : Direction::Out;
        if (!one_in(3))
            for (const std::string& name : in_.servers)
                if (one_in(2) && name != aim.name) fault.peers.push_back(name);
        if (fault.peers.empty()) fault.peers = {one_in(2) ? "servers" : "others"};
        return fault;
    }

    void add(Fault fault, Duration duration) {
        fault.duration = std::min(duration, in_.to - fault.start);
        const bool allowed = in_.kinds.empty() || std::ranges::contains(in_.kinds, fault.kind);
        if (allowed && fault.duration.ns > 0) plan_.push_back(std::move(fault));
    }

    const SwarmInput& in_;
    const Rhythm& rhythm_;
    FaultPlan& plan_;
    Prng rng_;
};

/// Returns the faults of draw_swarm for all, some or none of the kinds.
SwarmPlan thinned_swarm(const SwarmInput& input) {
    Prng rng(hash_words(input.seed, hash_name("patterns/kinds"), input.unlimited));
    const std::uint32_t share = std::array{0U, 0U, 150'000U, 400'000U, 1'000'000U}[rng.below(5)];
    SwarmInput thinned = input;
    thinned.from = Duration();
    thinned.kinds.clear();
    for (std::size_t i = 0; i < fault_kinds; ++i) {
        const auto kind = static_cast<FaultKind>(i);
        if (rng.chance(share) && (input.kinds.empty() || std::ranges::contains(input.kinds, kind)))
            thinned.kinds.push_back(kind);
    }
    return thinned.kinds.empty() ? SwarmPlan() : draw_swarm(thinned);
}

}  // namespace

SwarmPlan draw_patterns(const SwarmInput& input, const Rhythm& rhythm) {
    struct Named {
        const char* name;
        void (Pattern::*draw)();
    };
    static constexpr std::array patterns{Named{"at the start", &Pattern::at_start},
                                         Named{"after rare steps", &Pattern::after_steps},
                                         Named{"leaders in quick succession", &Pattern::churn},

                                         Named{"one kind of message", &Pattern::one_message},
                                         Named{"a disk that forgets", &Pattern::amnesia}};
    static constexpr std::array message_patterns{
        Named{"quick restarts", &Pattern::quick_restarts},
        Named{"one kind of message is lost for long", &Pattern::lost_kind},
        Named{"late copies", &Pattern::late_copies}};
    FaultPlan lasting;
    Pattern last(input, rhythm, "lasting together", lasting);
    SwarmInput before = input;
    if (last.one_in(2)) {
        before.to = milliseconds(input.to.ns / 4 / milliseconds(1).ns);
        last.lasting(before.to);
    }
    SwarmPlan plan = thinned_swarm(before);
    const auto add = [&](const char* name, const FaultPlan& faults) {
        if (faults.empty()) return;
        plan.faults.append_range(faults);
        plan.dimensions.push_back(fmt::format("{}: {} planned", name, faults.size()));
    };
    for (const Named& named : patterns) {
        FaultPlan faults;
        Pattern pattern(before, rhythm, named.name, faults);
        if (pattern.one_in(3)) (pattern.*named.draw)();
        add(named.name, faults);
    }
    add("lasting together", lasting);
    if (!rhythm.message_patterns) return plan;
    for (const Named& named : message_patterns) {
        FaultPlan faults;
        Pattern pattern(before, rhythm, named.name, faults);
        if (pattern.one_in(4)) (pattern.*named.draw)();
        add(named.name, faults);
    }
    return plan;
}

}  // namespace lockstep::sim
