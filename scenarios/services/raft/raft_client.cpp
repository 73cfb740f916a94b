#include "scenarios/services/raft/raft_client.hpp"

#include "scenarios/world/payloads.hpp"

#include <utility>

namespace lockstep::services {

RaftClient::RaftClient(sim::Process& process, world::Recorder& recorder, world::ClientSlot slot,
                       client::Config config, bool audited)
    : process_(process),
      driver_(process, recorder, slot.first_timer(), std::move(config), audited) {}

void RaftClient::open() {
    open_until(LocalTime::never());
}

void RaftClient::open_until(LocalTime deadline) {
    while (!session_) {
        if (!driver_.client.opening()) {
            driver_.client.open(process_.now(), driver_.effects);
            pump();
        }
        while (!session_ && driver_.client.opening()) {
            if (deadline == LocalTime::never())
                process_.wait(changed_);
            else if (!process_.wait_until(changed_, deadline))
                return;
        }
    }
}

bool RaftClient::has_session() const {
    return session_;
}

world::Acquired RaftClient::acquire(LockId lock, Duration wait_max) {
    if (!session_) return {events::AcquireOutcome::SessionOver, FencingToken()};
    const RequestSeq seq = driver_.client.acquire(lock, wait_max, process_.now(), driver_.effects);
    acquires_[seq] = std::nullopt;
    pump();
    while (!acquires_.find(seq)->has_value()) process_.wait(changed_);
    const world::Acquired result = **acquires_.find(seq);
    acquires_.erase(seq);
    return result;
}

bool RaftClient::may_act(LockId lock) {
    const FencingToken* token = held_.find(lock);
    if (token == nullptr) return false;
    const bool yes = driver_.client.may_act(lock, *token, process_.now(), driver_.effects);
    pump();
    return yes;
}

void RaftClient::release(LockId lock, Duration patience) {
    const FencingToken* token = held_.find(lock);
    if (token == nullptr) return;  // lost meanwhile; the application knows
    // The deadline may have passed since the last step. If so, the client reports the loss now.
    step(client::Tick{});
    token = held_.find(lock);
    if (token == nullptr) return;
    const FencingToken released = *token;
    held_.erase(lock);
    const RequestSeq seq = driver_.client.release(lock, released, process_.now(), driver_.effects);
    releases_[seq] = false;
    pump();
    const LocalTime give_up = process_.now() + patience;
    while (releases_.contains(seq) && !*releases_.find(seq) && session_)
        if (!process_.wait_until(changed_, give_up)) break;
    releases_.erase(seq);
}

void RaftClient::close() {
    if (!session_) return;
    step(client::Tick{});
    if (!session_) return;
    session_ = false;
    held_.clear();
    driver_.client.close(process_.now(), driver_.effects);
    pump();
}

bool RaftClient::on_message(sim::Envelope& message) {
    auto* reply = driver_.route().take<wire::Reply>(message.payload);
    if (reply == nullptr || !driver_.client.concerns(message.from, *reply)) return false;
    step(client::Receive{message.from, std::move(*reply)});
    return true;
}

void RaftClient::on_timer(sim::TimerId) {
    step(client::Tick{});
}

void RaftClient::on_reset(sim::ProcessId peer) {
    step(client::LinkReset{peer});
}

void RaftClient::step(client::Input&& input) {
    driver_.step(std::move(input));
    pump();
}

void RaftClient::pump() {
    driver_.carry_out();
    const bool told = !driver_.effects.notices.empty();
    for (const auto& notice : driver_.effects.notices)
        std::visit([this](const auto& n) { on(n); }, notice);
    driver_.effects.clear();
    if (told) changed_.notify_all();
}

void RaftClient::on(const client::SessionReady&) {
    session_ = true;
}

void RaftClient::on(const client::AcquireDone& notice) {
    const world::Acquired result{notice.outcome, notice.token};
    if (result.granted()) held_[notice.lock] = notice.token;
    if (auto* waiting = acquires_.find(notice.seq)) *waiting = result;
}

void RaftClient::on(const client::ReleaseDone& notice) {
    if (auto* answered = releases_.find(notice.seq)) *answered = true;
}

void RaftClient::on(const client::Lost& notice) {
    const FencingToken* token = held_.find(notice.lock);
    if (token != nullptr && *token == notice.token) held_.erase(notice.lock);
    tell_lost(notice.lock, notice.token, notice.reason);
}

void RaftClient::on(const client::SessionLost&) {
    session_ = false;
    held_.clear();
}

}  // namespace lockstep::services
