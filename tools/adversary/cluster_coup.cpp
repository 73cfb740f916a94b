// The moves of a coup. A leader is replaced in the least time that the code allows, and is asked
// before it hears of that. Or a server is elected again, and old messages come back.
#include "core/base/in_seconds.hpp"
#include "tools/adversary/cluster.hpp"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

namespace lockstep::adversary {
namespace {

/// The old leader is asked at most this often.
constexpr int most_questions = 8;
/// A server that loses this many elections in a row has an old log, or is cut off.
constexpr int most_campaigns = 3;

}  // namespace

void Cluster::plot(Move::Kind kind, Host& host, Choices& choices) {
    using enum Move::Kind;
    if (kind == Split) split(host, choices);
    if (kind == Strand) strand(host, choices);
    if (kind == Echo) echo(choices);
    if (kind == Usurp && coup_) usurp(*coup_, choices);
    if (kind == Win) win(host, coup_ ? coup_->group : 0);
}

bool Cluster::leads_any(const Host& host) const {
    for (std::uint32_t group = 0; group < groups_ && host.up; ++group)
        if (replica(host, group).leads()) return true;
    return false;
}

/// Single links fail, each in one direction, which no `cut` can do. The rival hears no leader.
void Cluster::split(const Host& rival, Choices& choices) {
    loses_ = true;
    const std::uint64_t one_in = 2U << choices.below(3);
    for (const Host& to : hosts_) {
        deaf_[to.id.value] = 0;
        for (const Host& from : hosts_) {
            if (&from == &to) continue;
            const bool shuns =
                (&to == &rival && leads_any(from)) || (&from == &rival && leads_any(to));
            if (!shuns && !choices.rarely(one_in)) continue;
            deaf_[to.id.value] |= only(from.id);
            stage.tell(NoteKind::Fault, to.id, "FAULT: does not hear n{}", from.id.value);
        }
    }
    const Duration span = stage.settings.election_max * std::int64_t(8 - choices.below(7)) / 8;
    stage.tell({}, "all other links work, and {} pass", span_in_seconds(span));
    run_for(span, [] { return false; });
}

/// The leader sends once more. From then on, only callers and the servers on its side reach it.
void Cluster::strand(Host& leader, Choices& choices) {
    if (!runs(leader) || !leads_any(leader)) return;
    auto group = static_cast<std::uint32_t>(choices.below(groups_));
    while (!replica(leader, group).leads()) group = (group + 1) % groups_;
    const Servers everyone = (Servers{2} << hosts_.size()) - 2;
    const Servers side = only(leader.id) | (choices.rarely(3) ? choices.below(everyone) : 0);
    const Servers others = everyone & ~side;
    const bool answers_wait = choices.rarely(3);
    if (answers_wait) {
        loses_ = false;
        deaf_[leader.id.value] = others;
    }
    const Term term = replica(leader, group).term();
    wake(leader, time_until(leader, replica(leader, group).wake_at()), 0);
    coup_ = {leader.id, group, term, stage.now.time};
    Choices plain(0);
    flow(Move::all, plain);
    loses_ = false;
    for (const Host& host : hosts_) {
        const bool inside = (side & only(host.id)) != 0;
        deaf_[host.id.value] = inside ? others : side;
        if (inside)
            stage.tell(NoteKind::Fault, host.id, "FAULT: is cut off{}",
                       answers_wait && &host == &leader ? ", before the answers arrive" : "");
    }
    if (!choices.rarely(2)) return;
    slow_ = only(leader.id);
    stage.tell(NoteKind::Fault, leader.id, "FAULT: its clock is as slow as the drift bound allows");
}

/// Old messages between servers arrive, each in turn. None reaches a leader across a cut.
void Cluster::echo(Choices& choices) {
    const std::uint64_t skips_one_in = 2U << choices.below(3);
    const bool crosses_cuts = choices.rarely(2);
    const auto may_come = [&](const Packet& packet) {
        if (!packet.message) return false;
        const Host& to = host_of(packet.to);
        return !is_held(packet) || (crosses_cuts && runs(to) && !replica(to, packet.group).leads());
    };
    const auto stay = std::ranges::stable_partition(flying_, may_come).begin();
    for (auto held = flying_.begin(); held != stay; ++held) shelve(std::move(*held));
    flying_.erase(flying_.begin(), stay);
    std::vector<Packet> due;
    std::deque<Packet> rest;
    for (Packet& packet : past_) {
        const bool comes = may_come(packet) && !choices.rarely(skips_one_in);
        if (comes) due.push_back(packet);
        if (!comes || repeats_messages()) rest.push_back(std::move(packet));
    }
    past_ = std::move(rest);
    // With the newest first, a server learns of a term before it gets the messages of older ones.
    if (choices.rarely(2)) std::ranges::reverse(due);
    Choices plain(0);
    for (Packet& packet : due) {
        if (!may_come(packet)) continue;
        deliver_old(std::move(packet));
        flow(Move::all, plain);
    }
}

/// Timers fire until another server leads, and that server works. Then the old leader is asked.
void Cluster::usurp(const Coup& coup, Choices& choices) {
    using enum Move::Kind;
    const Servers asleep = choices.rarely(2) ? 0 : only(coup.leader);
    // Followers refuse votes for an election timeout. A rival that campaigns just before its end
    // loses much time, so all timers may be late until then.
    if (const sim::SimTime free = coup.began + stage.settings.election_min;
        choices.rarely(3) && free > stage.now.time) {
        stage.tell({}, "{} pass, and no server runs its timers",
                   span_in_seconds(free - stage.now.time));
        pass(free - stage.now.time);
    }
    const auto has_won = [&](const Host& host) {
        return host.id != coup.leader && runs(host) && replica(host, coup.group).leads() &&
               replica(host, coup.group).term() > coup.term;
    };
    const auto is_replaced = [&] { return std::ranges::any_of(hosts_, has_won); };
    run_for(stage.settings.election_max, is_replaced, asleep);
    if (!is_replaced()) return;
    Host& heir = *std::ranges::find_if(hosts_, has_won);
    Choices plain(0);
    // Each layer ignores the moves of the others.
    for (const Move::Kind kind : {Propose, Open, Acquire, Release, Revoke})
        if (choices.rarely(2) && runs(heir)) {
            act(kind, heir, choices);
            flow(Move::all, plain);
        }
    question(host_of(coup.leader), coup.group, choices);
}

/// Asks the old leader, and again after each of the messages that were held up, the oldest first.
void Cluster::question(Host& old, std::uint32_t group, Choices& choices) {
    using enum Move::Kind;
    Choices plain(0);
    for (int left = most_questions; left > 0 && runs(old) && replica(old, group).leads(); --left) {
        for (const Move::Kind kind : {Confirm, Renew, Read, Acquire, Release})
            if (kind == Confirm || choices.rarely(2)) act(kind, old, choices);
        flow(Move::all, plain);
        const auto is_for_old = [&](const Packet& packet) { return packet.to == old.id; };
        const auto held = std::ranges::find_if(flying_, is_for_old);
        if (held == flying_.end() || !old.up) return;
        Packet packet = std::move(*held);
        flying_.erase(held);
        deliver_old(std::move(packet));
    }
}

/// All leaders miss their majority, and then only this server campaigns. The move ends at the
/// moment of its election, so its first appends are still on their way.
void Cluster::win(Host& host, std::uint32_t group) {
    if (!runs(host)) return;
    const Term before = replica(host, group).term();
    const auto has_won = [&] {
        return host.up && replica(host, group).leads() && replica(host, group).term() > before;
    };
    pass(stage.settings.election_max);
    stage.tell(NoteKind::Fault, {}, "FAULT: no server runs its timers for {}",
               span_in_seconds(stage.settings.election_max));
    for (Host& each : hosts_)
        if (each.up && replica(each, group).leads()) wake(each, {}, 0);
    Choices plain(0);
    for (int left = most_campaigns; left > 0 && host.up && !has_won(); --left) {
        wake(host, time_until(host, replica(host, group).wake_at()), 0);
        for (std::uint32_t steps = Move::all; steps > 0 && !has_won() && take_step(true, plain);)
            --steps;
    }
}

}  // namespace lockstep::adversary
