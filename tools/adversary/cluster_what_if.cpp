// The moves that copy the world and play a future on the copy. They change nothing in the run.
#include "core/base/assert.hpp"
#include "harness/result/probes.hpp"
#include "tools/adversary/cluster.hpp"
#include "tools/adversary/mixed_options.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::adversary {
namespace {

/// With lower limits on sessions, locks or waiters, a correct service might refuse the rival.
constexpr std::uint64_t least_limit_for_futures = 500;

}  // namespace

void Cluster::what_if(const Move& move) {
    Choices choices(move.variant);
    if (move.kind == Move::Kind::Twin) return play_twins(choices);
    using enum Armed::Awaits;
    constexpr std::array for_takeovers{Any, Any, Any, Grant, SlowAnswer, SlowAnswer, TwoLeaders};
    const Armed::Awaits awaits = move.kind == Move::Kind::Takeover
                                     ? for_takeovers.at(choices.below(for_takeovers.size()))
                                 : choices.rarely(4) ? Any
                                                     : Grant;
    const std::uint64_t skips = choices.below(awaits == TwoLeaders ? 1 : 4);
    armed_.emplace_back(move.kind, choices, awaits, skips);
}

/// A leader that was replaced may not know it yet.
bool Cluster::has_two_leaders() const {
    for (std::uint32_t group = 0; group < groups_; ++group) {
        const auto leads = [&](const Host& host) {
            return host.up && replica(host, group).leads();
        };
        if (std::ranges::count_if(hosts_, leads) > 1) return true;
    }
    return false;
}

void Cluster::before_answer(const Message& answer, Gain gain, bool is_slow,
                            const std::string& text) {
    using enum Armed::Awaits;
    if (gain == Gain::Nothing || !can_copy_world()) return;
    for (Armed& armed : std::exchange(armed_, {})) {
        const bool fits = armed.awaits == Any || (armed.awaits == Grant && gain == Gain::Grant) ||
                          (armed.awaits == SlowAnswer && is_slow && gain == Gain::MoreTime) ||
                          (armed.awaits == TwoLeaders && has_two_leaders());
        if (!fits || armed.skips > 0) {
            armed.skips -= fits ? 1 : 0;
            armed_.push_back(armed);
            continue;
        }
        imagine(armed.choices, [&](Future& future) {
            if (armed.kind == Move::Kind::Takeover)
                future.play_takeover(answer, text);
            else
                future.play_healing(fmt::format("{} for {}", text, stage.name(answer.to)));
        });
    }
}

/// A bug may keep all answers from coming, so the healings that still wait for one go without.
void Cluster::play_last_what_ifs() {
    const auto healing = std::ranges::find(armed_, Move::Kind::Healing, &Armed::kind);
    if (healing != armed_.end() && can_copy_world())
        imagine(healing->choices, [](Future& future) { future.play_healing(""); });
    armed_.clear();
}

/// The newest log of a group has all committed entries, so all servers may start from it.
const raft::Replica& Cluster::newest_replica(std::uint32_t group) const {
    const auto end_of_log = [&](const Host& host) {
        const raft::Replica& own = replica(host, group);
        return std::pair(own.log().last_term(), own.last_index());
    };
    return replica(*std::ranges::max_element(hosts_, {}, end_of_log), group);
}

void Cluster::play_twins(const Choices& choices) {
    // The twins may elect different leaders, whose options would then decide the times.
    if (mixed_options.in(stage.settings) || !can_copy_world()) return;
    std::vector<raft::Stored> compacted;
    std::vector<raft::Stored> whole;
    for (std::uint32_t group = 0; group < groups_; ++group) {
        raft::Stored& log = compacted.emplace_back(newest_replica(group).stored());
        for (const Host& host : hosts_)
            log.hard = {std::max(log.hard.term, replica(host, group).term()), NodeId()};
        raft::Stored& twin = whole.emplace_back(log.hard, first_log().snapshot);
        for (LogIndex index = twin.snapshot.index.next(); index <= log.snapshot.index;
             index = index.next())
            twin.entries.push_back(checker(group).committed_entry(index.value));
        twin.entries.append_range(log.entries);
    }
    const auto index_of = [](const raft::Stored& log) { return log.snapshot.index; };
    if (std::ranges::equal(whole, compacted, {}, index_of, index_of)) return;
    Future::Restart first;
    imagine(choices, [&](Future& future) { first = future.play_restart(whole, "the whole log"); });
    imagine(choices, [&](Future& future) {
        const std::uint64_t last = compacted.front().snapshot.index.value;
        const std::string what =
            groups_ > 1 ? "their snapshots" : fmt::format("the snapshot up to entry {}", last);
        future.compare(future.play_restart(compacted, what), first);
    });
}

/// A future has fixed members. So no change of them may be under way.
bool Cluster::can_copy_world() {
    const auto& limits = stage.settings.limits;
    if (!has_users() || !std::ranges::all_of(hosts_, &Host::up) || is_changing() ||
        std::min({limits.sessions, limits.locks_per_session, limits.requests_per_session,
                  limits.waiters}) < least_limit_for_futures)
        return false;
    for (std::uint32_t group = 0; group < groups_; ++group) {
        for (const Host& host : hosts_)
            if (replica(host, group).members().since.value > checker(group).committed())
                return false;
        // After restarts, members() may rest on a server that has missed a change.
        Servers latest = 0;
        for (const raft::Member& member : newest_replica(group).members().members)
            latest |= only(member.id);
        if (latest != members()) return false;
    }
    return std::ranges::any_of(hosts_, [&](const Host& host) { return members() & only(host.id); });
}

wire::Roster Cluster::roster() const {
    const auto commit_of = [this](const Host& host) { return replica(host, 0).commit_index(); };
    const raft::Replica& newest = replica(*std::ranges::max_element(hosts_, {}, commit_of), 0);
    const raft::Membership& committed = newest.members_at(newest.commit_index());
    return {committed.since, committed.voters()};
}

WorldCopy Cluster::copy_world() {
    const raft::Membership& latest = newest_replica(0).members();
    WorldCopy world{{}, groups_, {latest.since, latest.voters()}, copy_users()};
    const Servers serving = members() & ((Servers{2} << hosts_.size()) - 2);
    for (const Host& host : hosts_)
        world.hosts.emplace_back(host.id, copy_server(host), host.clock, host.unsynced,
                                 (serving & only(host.id)) != 0, is_stopping(host),
                                 can_spare(only(host.id)) && (serving & ~only(host.id)) != 0);
    return world;
}

/// Plays the future in silence. If it fails, it is played again as the end of the run, so that its
/// time passes and its steps are told.
void Cluster::imagine(const Choices& choices, const std::function<void(Future&)>& play) {
    const auto passes = [&] {
        Stage silent = stage;
        silent.is_silent = true;
        std::optional<properties::Citing> unheard;
        std::optional<harness::ProbeListener> deaf;
        if (stage.tells()) {
            unheard.emplace(silent.cited);
            deaf.emplace([](std::size_t) {});
        }
        Future future(silent, [](sim::SimTime) { return true; }, copy_world(), choices);
        try {
            play(future);
        } catch (const Broken&) {
            return false;
        } catch (const AssertionFailed&) {
            return false;
        }
        return true;
    };
    if (passes()) return;
    Future future(stage, *advance_, copy_world(), choices);
    play(future);
    LOCKSTEP_ASSERT(false, "a future has failed, but not when it was played again");
}

}  // namespace lockstep::adversary
