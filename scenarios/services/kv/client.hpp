#pragma once

#include "scenarios/services/kv/messages.hpp"
#include "scenarios/world/caller.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::kv {

/// The client of a store, as blocking code. A call whose answer does not come returns std::nullopt:
/// the transaction may have happened or not.
class Client {
public:
    Client(sim::Process& process, world::ClientSlot slot, std::vector<sim::ProcessId> servers,
           Duration timeout)
        : process_(process),
          calls_(process, slot, std::move(servers), timeout),
          last_watch_(world::first_request_id(process, slot)) {}

    /// Sends the transaction once, to the server that answered last.
    std::optional<Result> call_once(Transaction transaction) {
        return result_of(calls_.call_once(Request{0, std::move(transaction)}));
    }
    /// The same, and the answer comes when this number of replicas have the changes. Returns
    /// std::nullopt also if fewer of them do: the changes may get lost, or not.
    std::optional<Result> call_replicated(Transaction transaction, std::uint32_t replicas) {
        auto reply = calls_.call_once(Request{0, std::move(transaction), replicas});
        if (reply && reply->replicas < replicas) return std::nullopt;
        return result_of(std::move(reply));
    }
    std::optional<Result> call_once(sim::ProcessId server, Transaction transaction) {
        return result_of(calls_.call_once(server, Request{0, std::move(transaction)}));
    }
    /// Like call_once, but the next call goes to the same server even if this one fails.
    std::optional<Result> call_and_stay(Transaction transaction) {
        auto reply = calls_.call_once(calls_.server(), Request{0, std::move(transaction)});
        if (reply && reply->redirect()) return std::nullopt;
        return result_of(std::move(reply));
    }
    /// Repeats the transaction until it is answered, at most until `until`. It may happen several
    /// times.
    std::optional<Result> call(Transaction transaction, LocalTime until) {
        return result_of(calls_.call(Request{0, std::move(transaction)}, until));
    }

    /// Sends the transaction and does not wait for the answer.
    void send(Transaction transaction) { send(calls_.server(), std::move(transaction)); }
    void send(sim::ProcessId server, Transaction transaction) {
        process_.send(server, sim::Payload::make(Request{0, std::move(transaction)}));
    }

    /// Blocks until a record whose key begins with `prefix` has changed after the revision, or
    /// until `until`, or until stop_waiting. There may have been a change even if no notice came.
    void wait_for_change(std::string prefix, std::uint64_t after, LocalTime until) {
        process_.send(calls_.server(),
                      sim::Payload::make(Watch{++last_watch_, std::move(prefix), after}));
        (void)process_.wait_until(notice_, until);
    }
    /// Ends wait_for_change, because the server may have forgotten whom to notify.
    void stop_waiting() { notice_.notify_all(); }

    /// How many requests the servers have refused so far, for example for lack of a leader.
    std::uint64_t refusals() const { return calls_.refusals(); }

    bool on_message(sim::Envelope& message) {
        if (!message.payload.holds<Notice>()) return calls_.on_message(message);
        if (message.payload.get<Notice>().id != last_watch_) return false;
        notice_.notify_all();
        return true;
    }

private:
    static std::optional<Result> result_of(std::optional<Reply> reply) {
        if (!reply) return std::nullopt;
        return std::move(reply->result);
    }

    sim::Process& process_;
    world::Caller<Reply> calls_;
    std::uint64_t last_watch_;
    sim::Condition notice_;
};

}  // namespace lockstep::kv
