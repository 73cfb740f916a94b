#include "properties/suite.hpp"

#include "core/base/assert.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/facts/listener.hpp"
#include "properties/facts/testimony.hpp"
#include "properties/linearizable/linearizable.hpp"
#include "properties/locks/beliefs.hpp"
#include "properties/locks/endings.hpp"
#include "properties/locks/expiry.hpp"
#include "properties/locks/fencing.hpp"
#include "properties/locks/grant_ends.hpp"
#include "properties/locks/grants.hpp"
#include "properties/locks/lock_table.hpp"
#include "properties/locks/orphans.hpp"
#include "properties/locks/refusals.hpp"
#include "properties/locks/retries.hpp"
#include "properties/locks/updates.hpp"
#include "properties/locks/wakes.hpp"
#include "properties/progress/availability.hpp"
#include "properties/progress/effort.hpp"
#include "properties/progress/liveness.hpp"
#include "properties/progress/probe.hpp"
#include "properties/progress/promptness.hpp"
#include "properties/progress/served.hpp"
#include "properties/progress/service_timers.hpp"
#include "properties/progress/snapshot_costs.hpp"
#include "properties/progress/steady_majority.hpp"
#include "properties/progress/survival.hpp"
#include "properties/raft/lone_leaders.hpp"
#include "properties/raft/member_changes.hpp"
#include "properties/raft/quorum.hpp"
#include "properties/raft/raft_elections.hpp"
#include "properties/raft/raft_log.hpp"
#include "properties/raft/state_machine.hpp"
#include "properties/raft/storage.hpp"

#include <tuple>
#include <type_traits>
#include <variant>

namespace lockstep::properties {

template <class Checker>
constexpr bool is_heard_whole =
    HearsOnly<Checker, events::Event, sim::WorldEvent, decltype(Testimony::what), Regrouped>;
// This one gets its events in another way.
static_assert(is_heard_whole<decltype(Context::members)>);

template <class... Checker>
struct CheckerList {
    explicit CheckerList(Context& context) : each(for_checker<Checker>(context)...) {}
    template <class>
    static Context& for_checker(Context& context) {
        return context;
    }
    std::tuple<Checker...> each;
};

/// All checkers. Each checker gets the events for which it has an overload of `on`. The order
/// matters: RaftLog is first, because it updates Context::log_floor. Other checkers use this floor
/// to forget old entries.
struct Suite::Checkers {
    Checkers(const Setup& setup, Ledger& its_ledger, const PageTerms& terms)
        : ledger(its_ledger),
          context(setup, ledger.open(terms)),
          all(context),
          ends(context, std::get<Expiry>(all.each)) {
        if (setup.may_hide_refusals) context.ledger.excuse({ExcuseId::SlowForwarding});
    }

    template <class E>
    void feed(const Stamp& stamp, const E& event) {
        LOCKSTEP_ASSERT(!finished, "received an event at {} ns, after finish()", stamp.at.ns);
        last_ordinal = stamp.ordinal;
        feed_one(context.stalls, stamp, event);
        feed_one(context.leadership, stamp, event);
        feed_one(context.locks_of, stamp, event);
        if constexpr (Hears<decltype(context.members), E>)
            if (context.members.can_change()) [[unlikely]]
                follow_members(stamp, event);
        if constexpr (std::is_same_v<E, events::SessionOpened>) context.sessions.begin(event);
        std::apply([&](auto&... checker) { (feed_one(checker, stamp, event), ...); }, all.each);
        feed_one(ends, stamp, event);
        if constexpr (std::is_same_v<E, events::SessionEnded>) {
            context.sessions.end(event);
            context.locks_of.forget(event.session);
        }
    }
    template <class E>
    [[gnu::noinline]] void follow_members(const Stamp& stamp, const E& event) {
        context.members.on(stamp, event);
        if (context.members.take_news()) feed(stamp, Regrouped{&context.members.possible()});
    }
    template <class Checker, class E>
    static void feed_one(Checker& checker, const Stamp& stamp, const E& event) {
        static_assert(is_heard_whole<Checker>,
                      "each `on` of a checker must be: void on(const Stamp&, const EVENT&)");
        if constexpr (Hears<Checker, E>) checker.on(stamp, event);
    }
    template <class Checker>
    static void finish_one(Checker& checker, const Stamp& stamp) {
        if constexpr (NamesFinish<Checker>) checker.finish(stamp);
    }

    Ledger& ledger;
    Context context;
    CheckerList<RaftLog, RaftElections, MemberChanges, Storage, StateMachine, LockTable, Retries,
                Wakes, Expiry, Orphans, Grants, Refusals, Endings, Fencing, Updates, Beliefs,
                Quorum, SteadyMajority, Availability, LeaderReturns, WaitersServed, Probe, Served,
                Survival, ServiceTimers, LoneLeaders, Effort, Promptness, SnapshotCosts,
                Linearizable>
        all;
    GrantEnds ends;
    std::uint64_t last_ordinal = 0;
    bool finished = false;
};

Suite::Suite(const Setup& setup, Ledger& ledger, const PageTerms& terms)
    : checkers_(std::make_unique<Checkers>(setup, ledger, terms)) {}
Suite::~Suite() = default;
Suite::Suite(Suite&&) noexcept = default;
Suite& Suite::operator=(Suite&&) noexcept = default;

void Suite::on(const Stamp& stamp, const events::Event& event) {
    std::visit([&](const auto& e) { checkers_->feed(stamp, e); }, event);
}

void Suite::on(const Stamp& stamp, const sim::WorldEvent& event) {
    if (const auto* broken = std::get_if<sim::AssumptionBroken>(&event))
        checkers_->ledger.broken(stamp, {broken->assumption, broken->kind});
    std::visit([&](const auto& e) { checkers_->feed(stamp, e); }, event);
}

void Suite::on(const Stamp& stamp, const Testimony& testimony) {
    std::visit([&](const auto& e) { checkers_->feed(stamp, e); }, testimony.what);
}

void Suite::finish(sim::SimTime end) {
    LOCKSTEP_ASSERT(!checkers_->finished, "finish() was called twice, the second time at {} ns",
                    end.ns);
    const Stamp stamp{end, {}, checkers_->last_ordinal};
    std::apply([&](auto&... checker) { (Checkers::finish_one(checker, stamp), ...); },
               checkers_->all.each);
    Checkers::finish_one(checkers_->ends, stamp);
    close();
    checkers_->finished = true;
}

void Suite::close() {
    if (checkers_->finished) return;
    for (const Excuse& excuse : std::get<SteadyMajority>(checkers_->all.each).luck().excuses())
        checkers_->context.ledger.excuse(excuse);
}

const Hindrances& Suite::hindrances() const {
    return checkers_->context.majority.hindrances();
}

}  // namespace lockstep::properties
