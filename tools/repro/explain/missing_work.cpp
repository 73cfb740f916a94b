// Explains why a lock was without work for too long. The time since the last work is split by the
// state of the lock, and the longest part gets the blame.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "harness/services.hpp"
#include "scenarios/plan/run_length.hpp"
#include "sim/fault_traits.hpp"
#include "tools/repro/explain/blocked_lock.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace lockstep::repro {
namespace {

struct LockPhase {
    enum class State : std::uint8_t {
        Free,
        Held,      ///< a client believes that it holds the lock
        Orphaned,  ///< the lock is taken, but its client does not know that, or has stopped
    };
    State state = State::Free;
    const HoldTale* hold = nullptr;  ///< for a free lock, the hold before; null if there was none
    Place from = nowhere;
    Place to = nowhere;
    Duration length = {};
};

class MissingWork {
public:
    MissingWork(Telling& t, LockId lock)
        : t_(t),
          lock_(lock),
          resource_(static_cast<std::uint32_t>(t.settings.servers.size() +
                                               t.settings.clients.size() + lock.value)),
          worked_(last_work()) {}

    void tell() {
        t_.step(worked_, Rank::Needed);
        const std::vector<LockPhase> all = phases();
        if (all.empty() || blame_wasted_turns(all)) return;
        const LockPhase& longest = *std::ranges::max_element(all, {}, &LockPhase::length);
        if (longest.hold != nullptr) t_.about(*longest.hold);
        if (longest.state == LockPhase::State::Free)
            blame_free(longest);
        else if (longest.state == LockPhase::State::Held)
            blame_held(longest);
        else
            blame_orphaned(longest);
    }

    /// Returns false unless each worker is down or paused at the place.
    static bool blame_absent_workers(Telling& t, Place at) {
        Place last = 0;
        std::vector<sim::ProcessId> workers;
        for (std::size_t i = 1; i <= t.settings.clients.size(); ++i) {
            workers.emplace_back(static_cast<std::uint32_t>(t.settings.servers.size() + i));
            last = std::max(last, t.log.still_since(workers.back(), at));
        }
        if (last == nowhere) return false;
        t.pivot = fmt::format("From {} on, each worker was down or paused.", t.words.when(last));
        t.looks_like = "a lock for which no worker is left";
        t.troubles(workers, at, at, Rank::Linked);
        t.decide(last);
        return true;
    }

    /// For a time in which no lock at all was asked for or used.
    void tell_standstill() {
        const Duration limit = t_.settings.workload.work_within.value_or(Duration{});
        const LockPhase phase{.from = t_.log.last_by(t_.violation.at - limit), .to = t_.at};
        const auto is_taken = [&](const HoldTale& hold) {
            return hold.began() <= t_.at && known_end(t_, hold) > middle(phase);
        };
        if (phase.from >= t_.at || std::ranges::any_of(t_.log.holds(), is_taken)) return;
        t_.pivot = "Nobody held a lock.";
        if (!blame_no_leader(phase) && !blame_lost_majority(phase)) blame_unserved(phase);
    }

private:
    Place last_work() const {
        const auto is_own = [this](const auto&, Place place) {
            return t_.log.process(place) == resource_;
        };
        const Place call = t_.last<events::CallAccepted>(t_.at, is_own);
        return call != nowhere ? call : t_.last<events::WriteAccepted>(t_.at, is_own);
    }

    /// The first gap begins with a request. With several locks, each gap may.
    Place start() const {
        Place from = worked_;
        if (from == nowhere)
            for (from = 0; from < t_.at; ++from)
                if (t_.log.event<events::OpenSent>(from) != nullptr ||
                    t_.log.event<events::AcquireCalled>(from) != nullptr)
                    break;
        if (t_.settings.resources.size() == 1) return from;
        const auto is_taken = [&](const HoldTale& hold) {
            return hold.lock == lock_ && hold.told <= from && hold.belief_end > t_.at;
        };
        if (std::ranges::any_of(t_.log.holds(), is_taken)) return from;
        for (Place place = from; place <= t_.at; ++place) {
            const auto* requested = t_.log.event<events::AcquireCalled>(place);
            const auto* told = t_.log.event<events::GrantTold>(place);
            if ((requested != nullptr && requested->lock == lock_) ||
                (told != nullptr && told->lock == lock_))
                return place;
        }
        return from;
    }

    sim::SimTime time(Place place) const {
        return place >= t_.at ? t_.violation.at : t_.log.time(place);
    }

    /// Returns the part of a phase that the workload explains.
    Duration own_time(LockPhase::State state, Place from, Place to) const {
        const scenario::Workload& workload = t_.settings.workload;
        if (state == LockPhase::State::Orphaned) return {};
        if (state == LockPhase::State::Held) return longest_work(workload);
        return std::min(longest_rest(workload) + longest_delay_after_tick(workload),
                        time(first_wait(from, to)) - time(from));
    }

    /// Returns the first place from `from` on at which a client waits for the lock, or else `to`.
    Place first_wait(Place from, Place to) const {
        std::multiset<sim::ProcessId> waiting;
        for (Place place = 0; place < to; ++place) {
            const auto* requested = t_.log.event<events::AcquireCalled>(place);
            const auto* answer = t_.log.event<events::AcquireReturned>(place);
            if (requested != nullptr && requested->lock == lock_)
                waiting.insert(t_.log.process(place));
            if (answer != nullptr && answer->lock == lock_)
                (void)waiting.extract(t_.log.process(place));
            if (t_.log.world_event<sim::ProcessStopped>(place) != nullptr)
                waiting.erase(t_.log.process(place));
            if (place >= from && !waiting.empty()) return place;
        }
        return to;
    }

    std::vector<LockPhase> phases() const {
        using enum LockPhase::State;
        std::vector<const HoldTale*> holds;
        for (const HoldTale& hold : t_.log.holds())
            if (hold.lock == lock_ && hold.began() <= t_.at) holds.push_back(&hold);
        const auto begin_of = [&](std::size_t i) {
            return i < holds.size() ? holds[i]->began() : t_.at;
        };
        std::vector<LockPhase> all;
        Place from = start();
        const auto add = [&](LockPhase::State state, const HoldTale* hold, Place to) {
            if (to <= from) return;
            all.push_back(
                {state, hold, from, to, time(to) - time(from) - own_time(state, from, to)});
            from = to;
        };
        add(Free, nullptr, begin_of(0));
        for (std::size_t i = 0; i < holds.size(); ++i) {
            const Place next = begin_of(i + 1);
            if (next <= from) continue;
            const Place freed = std::min(known_end(t_, *holds[i]), next);
            add(Orphaned, holds[i], std::min(holds[i]->told, freed));
            add(Held, holds[i], std::min(holds[i]->belief_end, freed));
            add(Orphaned, holds[i], freed);
            add(Free, holds[i], next);
        }
        return all;
    }

    /// Looks for holders that follow each other, so that no single phase explains the gap.
    bool blame_wasted_turns(const std::vector<LockPhase>& all) {
        std::vector<const HoldTale*> wasted;
        for (const LockPhase& phase : all)
            if (phase.state == LockPhase::State::Held && phase.to < t_.at &&
                (worked_ == nowhere || phase.hold->told > worked_))
                wasted.push_back(phase.hold);
        const Duration longest = std::ranges::max(all, {}, &LockPhase::length).length;
        if (wasted.size() < 2 ||
            longest * 2 > t_.settings.workload.work_within.value_or(Duration{}))
            return false;
        t_.pivot = fmt::format("{} holds of {} in a row ended without an accepted write or call.",
                               wasted.size(), t_.words.lock(lock_));
        t_.looks_like = "holders that do not finish their work";
        t_.troubles({resource_}, wasted.front()->told, t_.at, Rank::Needed);
        for (const HoldTale* hold : {wasted.front(), wasted.back()}) {
            t_.about(*hold);
            t_.step(hold->told, Rank::Linked);
            t_.step(hold->belief_end, Rank::Linked);
        }
        t_.decide(wasted.front()->belief_end);
        return true;
    }

    /// Returns the last fault that began to hit one of the processes before the middle of the
    /// phase, and was still active then. Returns null if there is none.
    const SpanTale* fault_in(const LockPhase& phase,
                             const std::vector<sim::ProcessId>& whom) const {
        const SpanTale* found = nullptr;
        for (const SpanTale& fault : t_.log.faults())
            if (fault.from <= middle(phase) && fault.to > middle(phase) &&
                fault.fault < t_.settings.plan.size() &&
                sim::traits_of(t_.settings.plan[fault.fault].kind).hinders != sim::Hinders::Never &&
                std::ranges::contains(whom, fault.process))
                found = &fault;
        return found;
    }

    Place middle(const LockPhase& phase) const {
        const sim::SimTime from = t_.log.time(phase.from);
        return t_.log.last_by(from + (time(phase.to) - from) / 2);
    }

    std::string span_of(const LockPhase& phase) const {
        return fmt::format("from {} to {}", t_.words.when(phase.from),
                           t_.words.when(time(phase.to)));
    }

    void blame_held(const LockPhase& phase) {
        const HoldTale& hold = *phase.hold;
        t_.pivot = fmt::format("{} held {} {}, and did no work.", t_.name(hold.worker),
                               t_.words.lock(lock_), span_of(phase));
        t_.troubles({hold.client, resource_}, phase.from, phase.to, Rank::Needed);
        if (const SpanTale* fault = fault_in(phase, {hold.client, resource_})) {
            t_.pivot += fmt::format(" The fault \"{}\" began at {}.",
                                    t_.words.fault(fault->fault, fault->process),
                                    t_.words.when(fault->from));
            t_.looks_like = "a holder that keeps the lock while a fault stops its work";
            t_.decide(fault->from);
        }
        blame_hung_work(t_, hold);
    }

    void blame_orphaned(const LockPhase& phase) {
        const HoldTale& hold = *phase.hold;
        if (blame_restarted_lease(t_, hold, phase.to)) return;
        const std::string holder = t_.name(hold.worker);
        const std::string lock = t_.words.lock(lock_);
        t_.troubles({hold.client}, phase.from, phase.to, Rank::Linked);
        if (hold.told >= phase.to) {
            t_.pivot = fmt::format("{} belonged to {} {}, but this client did not learn of it.",
                                   lock, holder, span_of(phase));
            t_.looks_like = "a grant that its client does not know of";
            t_.decide(hold.granted);
        } else {
            const bool crashed =
                t_.log.world_event<sim::ProcessStopped>(hold.belief_end) != nullptr;
            t_.pivot =
                fmt::format("{} {} at {}, and the service confirmed no release of {} until {}.",
                            holder, crashed ? "crashed" : "stopped its work",
                            t_.words.when(hold.belief_end), lock, t_.words.when(time(phase.to)));
            t_.looks_like = "a lock that stays taken after its holder has stopped";
            t_.decide(hold.belief_end);
        }
        const std::string reserve = reserve_text(t_, reserve_of(t_));
        t_.pivot += reserve.empty() ? fmt::format(" Its lease is {} (lease.ttl).",
                                                  span_in_seconds(t_.settings.ttl))
                                    : reserve;
        // Only a leader can end a lease.
        if (t_.log.leader_at(phase.to) == nullptr && blame_no_leader(phase)) return;
        if (blame_lost_majority(phase)) return;
        // Some services do not report when a lease has expired. The lock may then have been free.
        const Duration lease = t_.settings.ttl * reserve_of(t_).leases + reserve_of(t_).lock_delay;
        if (phase.length > lease * 2) blame_absent_workers(t_, middle(phase));
    }

    bool blame_no_leader(const LockPhase& phase) {
        const Place at = middle(phase);
        const bool has_leaders =
            harness::is_own_service(t_.settings.service) || !t_.log.leaders().empty();
        if (!has_leaders || t_.log.leader_at(at) != nullptr) return false;
        Place lost = nowhere;
        for (const LeaderTale& leader : t_.log.leaders())
            if (leader.to <= at) lost = lost == nowhere ? leader.to : std::max(lost, leader.to);
        t_.pivot +=
            lost == nowhere
                ? fmt::format(" The service had elected no leader by {}.", t_.words.when(at))
                : fmt::format(" The service lost its leader at {}, and still had none at {}.",
                              t_.words.when(lost), t_.words.when(at));
        t_.looks_like = "a service without a leader";
        t_.decide(lost);
        return true;
    }

    /// Not each service reports its leaders.
    bool blame_lost_majority(const LockPhase& phase) {
        const std::size_t servers = t_.settings.servers.size();
        std::vector<sim::ProcessId> absent;
        Place last = 0;
        for (std::uint32_t server = 1; server <= servers; ++server) {
            const Place since = t_.log.still_since(sim::ProcessId(server), phase.to);
            if (since > middle(phase)) continue;
            absent.emplace_back(server);
            last = std::max(last, since);
        }
        if (absent.size() * 2 <= servers) return false;
        t_.pivot += fmt::format(" From {} on, {} of {} servers were down or paused.",
                                t_.words.when(last), absent.size(), servers);
        t_.looks_like = "a service without a majority";
        t_.troubles(absent, middle(phase), middle(phase), Rank::Needed);
        t_.decide(last);
        return true;
    }

    void blame_free(const LockPhase& phase) {
        if (blame_absent_workers(t_, middle(phase))) return;
        t_.pivot = fmt::format("Nobody held {} {}.", t_.words.lock(lock_), span_of(phase));
        t_.step(phase.from, Rank::Needed);
        const SessionTale* session =
            phase.hold != nullptr ? t_.log.session(phase.hold->session) : nullptr;
        const Reserve reserve = reserve_of(t_);
        if (session != nullptr && session->ended == phase.from &&
            session->reason == events::EndReason::Expired &&
            reserve.lock_delay * 2 > phase.length) {
            t_.pivot += reserve_text(t_, reserve);
            t_.looks_like = "a lock delay that keeps the lock from all workers";
            t_.decide(phase.from);
        } else if (!blame_no_leader(phase) && !blame_lost_majority(phase)) {
            blame_unserved(phase);
        }
    }

    void blame_unserved(const LockPhase& phase) {
        std::vector<sim::ProcessId> all;
        for (std::uint32_t p = 0; p <= t_.settings.servers.size() + t_.settings.clients.size(); ++p)
            all.emplace_back(p);
        const SpanTale* fault = fault_in(phase, all);
        if (fault == nullptr) return;
        t_.pivot +=
            fmt::format(" The fault \"{}\" began at {}.",
                        t_.words.fault(fault->fault, fault->process), t_.words.when(fault->from));
        t_.looks_like = "a free lock that no worker gets during a fault";
        t_.troubles({fault->process}, phase.from, phase.to, Rank::Linked);
        t_.decide(fault->from);
    }

    Telling& t_;
    const LockId lock_;
    const sim::ProcessId resource_;
    const Place worked_;  ///< the last accepted write or call; `nowhere` if there was none
};

}  // namespace

void tell_missing_work(Telling& t) {
    if (t.at >= t.log.size()) return;
    if (const auto locks = t.mentions().of<LockId>(); !locks.empty())
        MissingWork(t, *locks.begin()).tell();
    else if (!MissingWork::blame_absent_workers(t, t.at))
        MissingWork(t, LockId(1)).tell_standstill();
}

}  // namespace lockstep::repro
