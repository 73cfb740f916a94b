#include "properties/facts/run_state.hpp"

#include <algorithm>
#include <array>
#include <variant>

namespace lockstep::properties {
namespace {

bool may_be_same_group(std::uint32_t one, std::uint32_t other) {
    return one == other || one == GroupStamp::no_group || other == GroupStamp::no_group;
}

/// Returns the latest entry with this key whose value fits, or the end.
auto latest_with(auto& map, RunState::Key key, const auto& fits) {
    auto [first, entry] = map.equal_range(key);
    while (entry != first) {
        --entry;
        if (fits(entry->second)) return entry;
    }
    return map.end();
}

auto entry_of(auto& map, RunState::Key key, const auto& value) {
    return latest_with(map, key, [&](const auto& one) { return &one == &value; });
}

}  // namespace

bool RunState::Hold::is_interrupted_at(Side side) const {
    // Somebody else's release, or a late copy of an earlier one, can free the lock, too.
    const bool is_taken =
        at_service.reason == Reason::Lost || at_service.reason == Reason::Released;
    return told && (side == Side::Service ? is_taken && !at_client
                                          : at_client.reason == Reason::Lost && !is_taken);
}

void RunState::add(Listener& listener) {
    listener.state_ = this;
    listeners_.push_back(&listener);
}

bool RunState::reads(std::size_t kind) {
    return [kind]<class... E>(const std::variant<E...>&) {
        return std::array{hears<E>...}.at(kind);
    }(events::Event());
}

void RunState::on(const GroupStamp& stamp, const events::Event& event) {
    std::visit(
        [&]<class E>(const E& e) {
            if constexpr (hears<E>) hear(stamp, e);
        },
        event);
}

void RunState::on(const GroupStamp& stamp, const sim::WorldEvent& event) {
    std::visit(
        [&]<class E>(const E& e) {
            if constexpr (requires { stalls_.on(stamp, e); }) stalls_.on(stamp, e);
            if constexpr (hears<E>) hear(stamp, e);
        },
        event);
}

// Questions

std::span<const RunState::Wait* const> RunState::waits_of(sim::ProcessId client) const {
    if (const Client* known = clients_.find(client)) return known->waits;
    return {};
}

std::span<const RunState::Hold* const> RunState::holds_of(sim::ProcessId client) const {
    if (const Client* known = clients_.find(client)) return known->holds;
    return {};
}

std::vector<const RunState::Hold*> RunState::holds_of(SessionId session,
                                                      std::uint32_t group) const {
    std::vector<const Hold*> found;
    for (auto entry = holds_.lower_bound({session, {}});
         entry != holds_.end() && entry->first.first == session; ++entry)
        if (may_be_same_group(entry->second.group, group)) found.push_back(&entry->second);
    return found;
}

const RunState::Hold* RunState::find(LockId lock, SessionId session, FencingToken token) const {
    const auto entry = latest_with(holds_, {session, lock},
                                   [token](const Hold& one) { return one.token == token; });
    return entry != holds_.end() ? &entry->second : nullptr;
}

const RunState::Hold* RunState::holder(LockId lock) const {
    const Hold* const* hold = holders_.find(lock);
    return hold != nullptr ? *hold : nullptr;
}

bool RunState::is_healthy(sim::ProcessId client, sim::SimTime now, Duration after_stall) const {
    const Client* known = clients_.find(client);
    const sim::SimTime resumed = stalls_.resumed(client);
    return !stalls_.stalled(client) && (resumed.ns == 0 || now - resumed >= after_stall) &&
           (known == nullptr || !known->has_broken_clock);
}

sim::ProcessId RunState::leader(std::uint32_t group) const {
    const Leader* leader = leaders_.find(group);
    return leader != nullptr && !leader->is_gone ? leader->server : sim::ProcessId();
}

sim::ProcessId RunState::failover_from(std::uint32_t group, sim::ProcessId server,
                                       Term term) const {
    const Leader* old = leaders_.find(group);
    const bool is_failover =
        old != nullptr && old->server != server && old->successor != server && old->term < term;
    return is_failover ? old->server : sim::ProcessId();
}

// Waits

void RunState::hear(const GroupStamp& stamp, const events::AcquireCalled& e) {
    Wait& wait =
        waits_.emplace(Key(e.session, e.lock), Wait{stamp.process, stamp.group, e, stamp.at})
            ->second;
    clients_[stamp.process].waits.push_back(&wait);
    for (Listener* listener : listeners_) listener->on_wait(stamp, wait);
}

void RunState::hear(const GroupStamp& stamp, const events::AcquireReturned& e) {
    const Key key(e.session, e.lock);
    const auto wait =
        latest_with(waits_, key, [&](const Wait& one) { return one.call.seq == e.seq; });
    if (wait != waits_.end()) end_wait(stamp, wait->second, e.outcome);
    const std::vector<Hold*>& holds = clients_[stamp.process].holds;
    for (std::size_t i = holds.size(); i-- > 0;)
        if (!holds[i]->told && Key(holds[i]->session, holds[i]->lock) == key)
            end(stamp, holds[i], Side::Client,
                e.outcome == events::AcquireOutcome::SessionOver ? Reason::Lost : Reason::Unwanted);
}

void RunState::end_wait(const Stamp& stamp, const Wait& wait,
                        std::optional<events::AcquireOutcome> how) {
    std::erase(clients_[wait.client].waits, &wait);
    const auto ended = waits_.extract(entry_of(waits_, {wait.call.session, wait.call.lock}, wait));
    for (Listener* listener : listeners_) listener->on_wait_end(stamp, ended.mapped(), how);
}

// Holds

void RunState::hear(const GroupStamp& stamp, const events::Granted& e) {
    const Key key(e.session, e.lock);
    Hold& hold =
        holds_.emplace(key, Hold{{}, stamp.group, e.session, e.lock, e.token, stamp})->second;
    const auto wait = waits_.find(key);
    if (wait == waits_.end()) {
        hold.at_client = {Reason::Unwanted, stamp};
        return;
    }
    hold.client = wait->second.client;
    clients_[hold.client].holds.push_back(&hold);
    take_lock(stamp, hold);
}

void RunState::hear(const GroupStamp& stamp, const events::GrantTold& e) {
    const Key key(e.session, e.lock);
    auto entry = latest_with(holds_, key, [&](const Hold& one) { return one.token == e.token; });
    const bool is_new = entry == holds_.end();
    if (is_new) entry = holds_.emplace(key, Hold{{}, stamp.group, e.session, e.lock, e.token});
    Hold& hold = entry->second;
    if (hold.is_believed()) return;
    hold.told = stamp;
    if (is_new || std::exchange(hold.at_client, {})) {
        hold.client = stamp.process;
        hold.suspended.reset();
        clients_[hold.client].holds.push_back(&hold);
        if (!hold.at_service) take_lock(stamp, hold);
    }
    for (Listener* listener : listeners_) listener->on_hold(stamp, hold);
}

void RunState::take_lock(const Stamp& stamp, Hold& hold) {
    const Hold*& holder = holders_[hold.lock];
    const Hold* loser = std::exchange(holder, &hold);
    if (loser == nullptr || !loser->told || loser->session == hold.session) return;
    if (loser->token > hold.token) std::swap(loser, holder);  // an old grant, told late
    for (Listener* listener : listeners_) listener->on_holder_gone(stamp, *loser, Reason::Lost);
}

void RunState::end(const Stamp& stamp, const Hold* hold, Side side, Reason reason) {
    if (hold == nullptr || (side == Side::Client ? hold->at_client : hold->at_service)) return;
    const auto entry = entry_of(holds_, {hold->session, hold->lock}, *hold);
    (side == Side::Client ? entry->second.at_client : entry->second.at_service) = {reason, stamp};
    if (side == Side::Client) std::erase(clients_[hold->client].holds, hold);
    const bool is_gone =
        (side == Side::Client || reason == Reason::Lost || reason == Reason::TimeLimit) &&
        holders_[hold->lock] == hold;
    if (is_gone) holders_[hold->lock] = nullptr;
    for (Listener* listener : listeners_) {
        listener->on_hold_end(stamp, *hold, side);
        if (is_gone) listener->on_holder_gone(stamp, *hold, reason);
    }
    if (ended_ == EndedHolds::Forgotten && hold->at_client && !hold->is_granted())
        holds_.erase(entry);
}

void RunState::hear(const GroupStamp& stamp, const events::ReleaseCalled& e) {
    end(stamp, find(e.lock, e.session, e.token), Side::Client, Reason::Released);
}

void RunState::hear(const GroupStamp& stamp, const events::LossTold& e) {
    end(stamp, find(e.lock, e.session, e.token), Side::Client,
        e.reason == events::LossReason::HoldEnded ? Reason::TimeLimit : Reason::Lost);
}

void RunState::hear(const GroupStamp& stamp, const events::CloseCalled& e) {
    for (const Wait* wait : std::vector(clients_[stamp.process].waits))
        if (wait->call.session == e.session && may_be_same_group(wait->group, stamp.group))
            end_wait(stamp, *wait, std::nullopt);
    for (const Hold* hold : holds_of(e.session, stamp.group))
        end(stamp, hold, Side::Client, Reason::Closed);
}

void RunState::hear(const GroupStamp& stamp, const events::Released& e) {
    end(stamp, find(e.lock, e.session, e.token), Side::Service, Reason::Released);
}

void RunState::hear(const GroupStamp& stamp, const events::HoldEnded& e) {
    end(stamp, find(e.lock, e.session, e.token), Side::Service, Reason::TimeLimit);
}

void RunState::hear(const GroupStamp& stamp, const events::Cancelled& e) {
    if (e.effect != events::CancelEffect::ReleasedGrant) return;
    const auto entry =
        latest_with(holds_, {e.session, e.lock}, [](const Hold& one) { return !one.at_service; });
    if (entry != holds_.end()) end(stamp, &entry->second, Side::Service, Reason::Unwanted);
}

void RunState::hear(const GroupStamp& stamp, const events::SessionEnded& e) {
    for (const Hold* hold : holds_of(e.session, stamp.group))
        end(stamp, hold, Side::Service,
            e.reason == events::EndReason::Expired ? Reason::Lost : Reason::Closed);
}

void RunState::hear(const GroupStamp& stamp, const sim::DeadlinePassed& e) {
    for (Hold* hold : clients_[stamp.process].holds) {
        const bool is_own = events::grant_deadline_key(hold->lock, hold->token) == e.key;
        if (!hold->told || (!is_own && hold->session.value != e.key)) continue;
        hold->is_past_saving = hold->is_past_saving || is_own;
        if (hold->suspended) continue;
        hold->suspended = stamp;
        for (Listener* listener : listeners_) listener->on_suspension(stamp, *hold);
    }
}

void RunState::hear(const GroupStamp& stamp, const events::DeadlineMoved& e) {
    for (Hold* hold : clients_[stamp.process].holds) {
        if (!hold->suspended || hold->session != e.session || hold->is_past_saving) continue;
        hold->suspended.reset();
        for (Listener* listener : listeners_) listener->on_suspension(stamp, *hold);
    }
}

// Processes

void RunState::hear(const GroupStamp& stamp, const sim::ProcessStopped& /*e*/) {
    const Client client = clients_[stamp.process];
    for (const Wait* wait : client.waits) end_wait(stamp, *wait, std::nullopt);
    for (const Hold* hold : client.holds) end(stamp, hold, Side::Client, Reason::Crash);
    for (auto& [group, leader] : leaders_) leader.is_gone |= leader.server == stamp.process;
}

void RunState::hear(const GroupStamp& stamp, const sim::AssumptionBroken& /*e*/) {
    clients_[stamp.process].has_broken_clock = true;
}

void RunState::hear(const GroupStamp& stamp, const events::BecameLeader& e) {
    const sim::ProcessId old = failover_from(stamp.group, stamp.process, e.term);
    if (Leader& leader = leaders_[stamp.group]; e.term >= leader.term)
        leader = {stamp.process, e.term};
    if (!old) return;
    for (Listener* listener : listeners_) listener->on_failover(stamp, old);
}

void RunState::hear(const GroupStamp& stamp, const events::SteppedDown& /*e*/) {
    Leader& leader = leaders_[stamp.group];
    leader.is_gone |= leader.server == stamp.process;
}

void RunState::hear(const GroupStamp& stamp, const events::TransferBegan& e) {
    leaders_[stamp.group].successor = e.successor;
}

void RunState::hear(const GroupStamp& stamp, const events::TransferAborted& /*e*/) {
    leaders_[stamp.group].successor = {};
}

}  // namespace lockstep::properties
