// Ends the faults, demands progress, and tells the judges since when no fault is an excuse.
#include "core/base/joined.hpp"
#include "tools/adversary/cluster.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise needless_election{
    Avail2, "needless-election", harms::no_locks,
    "a server that deposes a healthy leader, or a leader that steps down without "
    "a reason",
    properties::Rule::LeadersStay};
const Promise leader_not_answered{
    Live1, "leader-not-answered", harms::no_locks,
    "a leader that sends no heartbeats, or whose followers do not answer them",
    properties::Rule::LeadersKeepBeating};
const Promise no_recovery{
    Live1, "no-recovery", harms::no_locks,
    "an election or a replication that is stuck, and that no timer gets going again"};
const Promise majority_stuck{
    Live1, "majority-stuck", harms::no_locks,
    "an election or a replication that is stuck while a minority of the servers "
    "hangs"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

/// LIVE-1 promises a leader within ten election timeouts. It then has as long for its followers.
constexpr std::int64_t timeouts_to_recover = 20;
/// With so many locks, callers now and then ask for all of them at once.
constexpr std::size_t many_locks = 16;

}  // namespace

void Cluster::end_calm() {
    stage.fault_free_since = sim::SimTime::never();
    disturbed_ = stage.now.step;
}

/// An election or a change of members can also come without a move, from an old call or timer.
void Cluster::notice_changes(const Host& host, std::uint32_t group) {
    const raft::Replica& own = replica(host, group);
    if (!own.leads()) return;
    const std::pair now(own.term(), own.members().since);
    // With several groups, the leaders spread over the servers.
    if (stage.is_fault_free() && groups_ == 1 && pre_vote.in(stage.settings))
        LOCKSTEP_PROMISE(stage, kinds::needless_election, now.first <= newest_[group].first,
                         "n{} begins to lead term {}, although the cluster was healthy",
                         host.id.value, now.first.value);
    if (now > newest_[group] || own.transfers()) end_calm();
    newest_[group] = std::max(newest_[group], now);
}

void Cluster::notice_fault_free() {
    if (stage.fault_free_since != sim::SimTime::never() ||
        (stalled_ | failing_ | paused_ | slow_) != 0)
        return;
    const auto is_set = [](Servers servers) { return servers != 0; };
    const auto is_away = [this](const Host& host) { return !host.up || is_stopping(host); };
    if (std::ranges::any_of(deaf_, is_set) || std::ranges::any_of(muted_, is_set) ||
        std::ranges::any_of(hosts_, is_away) || is_changing())
        return;
    for (std::uint32_t group = 0; group < groups_; ++group)
        if (!unsettled(group, disturbed_, 0).empty()) return;
    // Whatever was lost is sent again within an election timeout.
    stage.fault_free_since = stage.now.time + stage.settings.election_max;
    stage.members = members();
    on_fault_free();
}

Servers Cluster::members() const {
    Servers all = ~Servers{0};
    for (std::uint32_t group = 0; group < groups_; ++group) {
        const raft::Replica* newest = nullptr;
        for (const Host& host : hosts_)
            if (host.up &&
                (newest == nullptr || replica(host, group).commit_index() > newest->commit_index()))
                newest = &replica(host, group);
        if (newest == nullptr) continue;
        Servers own = 0;
        for (const raft::Member& member : newest->members().members) own |= only(member.id);
        all &= own;
    }
    return all;
}

/// Returns what the group still lacks, or nothing. The servers in `down` may lag.
std::string Cluster::unsettled(std::uint32_t group, std::uint64_t since, Servers down) {
    std::string lack = "has no leader that a majority answers";
    if (stage.waives(kinds::leader_not_answered)) since = 0;
    for (const Host& host : hosts_) {
        if (!host.up || (paused_ & only(host.id)) != 0) continue;
        const raft::Replica& own = replica(host, group);
        if (!own.leads() || !checker(group).is_confirmed(host.id, since)) continue;
        const auto lags = [&](const raft::Member& member) {
            return member.id.value <= hosts_.size() && (down & only(member.id)) == 0 &&
                   !checker(group).keeps(member.id, own.last_index(), own.log().last_term());
        };
        // Its next answer would end this term.
        const auto is_ahead = [&](const raft::Member& member) {
            if (member.id.value > hosts_.size() || (down & only(member.id)) != 0) return false;
            return !host_of(member.id).up || replica(host_of(member.id), group).term() > own.term();
        };
        const auto behind = std::ranges::find_if(own.members().members, lags);
        if (behind != own.members().members.end())
            lack = fmt::format("has not brought n{} up to date", behind->id.value);
        else if (std::ranges::any_of(own.members().members, is_ahead))
            lack = "has a member whose term is above the leader's";
        else if (own.commit_index() < own.last_index())
            lack = fmt::format("has not committed entry {}", cite(own.last_index()));
        else if (own.transfers())
            lack = "has a leader that takes no requests, because it still hands over";
        else
            return {};
    }
    return lack;
}

/// Returns a sentence with the role, term and log of each running server.
std::string Cluster::states_text(std::uint32_t group) const {
    std::vector<std::string> states;
    for (const Host& host : hosts_) {
        if (!host.up) continue;
        const raft::Replica& own = replica(host, group);
        states.push_back(fmt::format("n{} {} term {}, has {} entries and has committed {}",
                                     host.id.value, own.leads() ? "leads" : "is in",
                                     own.term().value, cite(own.last_index()),
                                     cite(own.commit_index())));
    }
    return fmt::format("At the end, {}.", joined(states, "; "));
}

/// True if the others are a majority of the voters in every server's log.
bool Cluster::can_spare(Servers down) const {
    for (const Host& host : hosts_)
        for (std::uint32_t group = 0; group < groups_; ++group) {
            if (!host.up) return false;
            const std::vector<NodeId> voters = replica(host, group).members().voters();
            const auto gone =
                std::ranges::count_if(voters, [&](NodeId id) { return (down & only(id)) != 0; });
            if (gone > 0 && gone * 2 >= std::ssize(voters)) return false;
        }
    return true;
}

void Cluster::demand_progress(Servers down) {
    const Moment healed = stage.now;
    for (std::uint32_t group = 0; group < groups_; ++group) {
        // An old call of the operator can still make one of the missing servers necessary.
        const auto lack = [&] {
            return down == 0 || can_spare(down) ? unsettled(group, healed.step, down) : "";
        };
        const sim::SimTime from = stage.now.time;
        const Duration limit = stage.settings.election_max * timeouts_to_recover;
        run_for(limit, [&] { return lack().empty(); });
        properties::Margins::note("adversary: recovery", stage.now.time - from, limit);
        const bool is_only_idle = !lack().empty() && unsettled(group, 0, down).empty();
        const Promise& stuck = down == 0 ? kinds::no_recovery : kinds::majority_stuck;
        LOCKSTEP_PROMISE_WITH(
            stage, is_only_idle ? kinds::leader_not_answered : stuck, lack().empty(),
            Clue({states_text(group), healed}),
            "{} election timeouts after the last fault, {} {}{}", timeouts_to_recover,
            down == 0 ? "the cluster" : "the healthy majority", lack(), stage.in_shard(group));
    }
}

/// Returns the servers that hang from now on, if any. A server that still answers in part can do
/// more harm than one that is silent. Disks that hung before are the likeliest to go on doing so.
Servers Cluster::hang_minority(Servers stalled, Choices& choices) {
    enum Way : std::uint8_t { Stops, DiskHangs, HearsNothing, IsNotHeard, Ways };
    constexpr std::array<const char*, Ways> words{"stops", "has a disk that hangs", "hears nothing",
                                                  "is not heard"};
    Servers down = 0;
    const std::uint64_t tries = choices.below(hosts_.size() + 1);
    for (std::uint64_t left = tries; left > 0; --left)
        if (const Servers one = only(hosts_[choices.below(hosts_.size())].id);
            can_spare(down | one))
            down |= one;
    // Without pre-votes, a server that hears nothing may depose each leader.
    const std::uint64_t ways = pre_vote.in(stage.settings) ? Ways : HearsNothing;
    std::uint64_t way = hash_words(stage.settings.seed, tries) % ways;
    if (down != 0 && stalled != 0 && can_spare(stalled)) {
        way = DiskHangs;
        down = stalled;
    }
    if (down == 0) return 0;

    loses_ = true;
    if (way == Stops) paused_ = down;
    if (way == DiskHangs) stalled_ = down;
    std::vector<std::string> names;
    for (const Host& host : hosts_) {
        const bool hangs = (down & only(host.id)) != 0;
        if (hangs) names.push_back(stage.name(host.id));
        if (hangs && (way == Stops || way == HearsNothing)) deaf_[host.id.value] = ~Servers{0};
        if (!hangs && way == IsNotHeard) deaf_[host.id.value] = down;
    }
    stage.tell(NoteKind::Fault, {}, "FAULT: {} {}; all other faults end, and time passes",
               joined(names), words.at(way));
    return down;
}

/// The leader does not know yet that its successor hangs. Leases become due while it waits.
void Cluster::hand_over_in_vain(Servers down) {
    const auto hangs = [down](const Host& host) { return (down & only(host.id)) != 0; };
    Choices plain(0);
    operate(Move::Kind::Transfer, *std::ranges::find_if(hosts_, hangs), plain);
    run_for(stage.settings.election_max, [] { return false; });
}

/// Takes nothing from a move's Choices, so the moves of stored repros keep their other choices.
bool Cluster::draws_once_in(std::uint64_t n) const {
    return hash_words(stage.settings.seed, stage.now.step) % n == 0;
}

/// With all servers, a fresh one could make up for a server that is stuck. So a majority goes
/// first.
void Cluster::recover(Choices& choices) {
    pass(milliseconds(1));
    if (stage.fault_free_since != sim::SimTime::never()) return;
    const Servers stalled = stalled_;
    heal();
    for (Host& host : hosts_)
        if (host.up && is_stopping(host)) restart(host);
    // Which servers are a majority depends on each log. No message moves while they are read.
    std::ranges::fill(muted_, ~Servers{0});
    loses_ = false;
    Choices plain(0);
    const auto all_up = [this] { return std::ranges::all_of(hosts_, &Host::up); };
    while (!all_up() && take_step(true, plain)) {
    }
    heal();
    if (const Servers down = hang_minority(stalled, choices); down != 0) {
        if (draws_once_in(2)) hand_over_in_vain(down);
        demand_progress(down);
        heal();
    }
    stage.tell(stage.kind_of_healing(), {}, "all faults end, and time passes");
    demand_progress(0);
}

void Cluster::restart_with_limit(bool lowered) {
    for (Host& host : hosts_) {
        if (has_lowered_limit(host) == lowered) continue;
        end_calm();
        stage.tell(NoteKind::Restart, host.id, "restarts with a {} --lease-max",
                   lowered ? "lower" : "higher");
        restart(host);
    }
    Choices plain(0);
    recover(plain);
}

/// The cluster recovers. Then the callers work for a while, as they would on a good day.
void Cluster::work(Choices& choices) {
    using enum Move::Kind;
    recover(choices);
    if (layer.in(stage.settings) < scenario::Layer::Embedded) return;
    constexpr std::array calls{Acquire, Acquire, Acquire, Acquire, Release, Release, Open,
                               Renew,   Watch,   Cancel,  Close,   Read,    Forget};
    const auto call = [&](Move::Kind kind, Duration then) {
        Host& host = hosts_[choices.below(hosts_.size())];
        act(kind, host, choices);
        run_for(then, [] { return false; });
    };
    if (stage.settings.locks.size() >= many_locks && choices.rarely(2)) {
        call_for_each_lock(Acquire, choices);
        flow(Move::all, choices);
        if (choices.rarely(2)) call_for_each_lock(choices.rarely(2) ? Revoke : Release, choices);
    }
    // A burst gives one session several locks, and the silence at the end shows how long each
    // lasts.
    if (choices.rarely(2)) {
        call(Open, {});
        for (std::uint64_t left = 2 + choices.below(5); left > 0; --left) call(Acquire, {});
        if (choices.rarely(2)) call(Release, {});
    }
    if (draws_once_in(4)) {
        end_calm();
        recover(choices);
    }
    if (choices.rarely(4)) return run_for(stage.settings.ttl * 2, [] { return false; });
    const Duration span = stage.settings.ttl / (std::int64_t{1} << choices.below(5));
    for (std::uint64_t left = 1 + choices.below(12); left > 0; --left) {
        const Move::Kind kind = calls.at(choices.below(calls.size()));
        call(kind, span * std::int64_t(1 + choices.below(8)) / 8);
    }
    if (choices.rarely(2)) run_for(stage.settings.ttl * 3 / 2, [] { return false; });
}

void Cluster::call_for_each_lock(Move::Kind kind, Choices& choices) {
    for (std::size_t lock = 0; lock < stage.settings.locks.size(); ++lock) {
        stage.subject = lock;
        act(kind, hosts_[choices.below(hosts_.size())], choices);
    }
    stage.subject.reset();
}

/// Leaves the server behind the leader's snapshot, and stops in the middle of its transfer.
void Cluster::lag(Host& host, Choices& choices) {
    using enum Move::Kind;
    Host* const leader = a_leader(choices);
    if (leader == nullptr || leader == &host || !host.up) return;
    stage.tell(NoteKind::Fault, host.id,
               "FAULT: gets no messages while the log grows; all other faults end");
    heal();
    Choices plain(0);
    for (int left = 2; left > 0; --left) act(Watch, host, choices);
    wake(*leader, stage.settings.heartbeat, 0);
    flow(Move::all, plain);
    deaf_[host.id.value] = ~Servers{0};
    loses_ = true;
    const auto is_behind = [&] {
        // A leader keeps the entries just before its snapshot, and each keeps a few more or less.
        const std::uint64_t tail = std::min<std::uint64_t>(stage.settings.raft.tail_entries, 8) + 3;
        return replica(*leader, 0).first_index().value > replica(host, 0).last_index().value + tail;
    };
    for (int left = 16; left > 0 && !is_behind(); --left)
        // Each layer ignores the moves of the others.
        for (const Move::Kind kind : {Propose, Open, Acquire, Release, Compact}) {
            act(kind, *leader, choices);
            flow(Move::all, plain);
        }
    stage.tell(host.id, "gets messages again");
    heal();
    const std::uint64_t enough = pieces_ + 1 + choices.below(2);
    for (int left = 16; left > 0 && is_behind() && pieces_ < enough; --left) {
        wake(*leader, stage.settings.heartbeat, 0);
        for (int steps = 200; steps > 0 && pieces_ < enough && take_step(true, plain);) --steps;
    }
}

}  // namespace lockstep::adversary
