#pragma once

#include "extras/models/kv/messages.hpp"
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
        if (retries_) return call_endpoint(transaction, until, *retries_);
        return result_of(calls_.call(Request{0, std::move(transaction)}, until));
    }

    /// How `call` repeats a request if the servers stand behind one address.
    struct Retries {
        std::uint32_t attempts = UINT32_MAX;
        /// The wait before a retry is random, up to a limit that doubles from `first_wait` on.
        Duration first_wait;
        Duration longest_wait;
        bool without_connection = false;  ///< also try again if no server could be reached
        /// After a successful request, the client stays with the same server until the connection
        /// breaks, or until the server has been silent for this long. If this is zero, the client
        /// changes servers after each failure.
        Duration longest_silence = {};
    };
    /// From now on, `call` avoids the servers that it could not reach, as a load balancer does.
    void use_endpoint(Retries retries) { retries_ = retries; }
    /// With use_endpoint, a request fails as soon as its connection breaks or is refused.
    void on_reset(sim::ProcessId server) {
        if (retries_) calls_.on_reset(server);
        if (server == calls_.server()) disconnect();
    }
    /// Simulates a closed connection: the client no longer sticks to its current server, and moves
    /// to another one if the next call fails.
    void disconnect() { stays_until_ = {}; }
    /// The server that gets the next call.
    sim::ProcessId server() const { return calls_.server(); }
    /// Sends the next call to `server`, which must be one of this client's.
    void move_to(sim::ProcessId server) {
        if (calls_.server() != server) stop_waiting();
        while (calls_.server() != server) calls_.skip_server();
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

    /// How many requests the servers have refused so far, for example for lack of a leader. With
    /// use_endpoint, only the last attempt of a call counts.
    std::uint64_t refusals() const { return calls_.refusals() + refused_calls_; }

    bool on_message(sim::Envelope& message) {
        if (!message.payload.holds<Notice>()) return calls_.on_message(message);
        if (message.payload.get<Notice>().id != last_watch_) return false;
        notice_.notify_all();
        return true;
    }

private:
    std::optional<Result> call_endpoint(const Transaction& transaction, LocalTime until,
                                        Retries retries);
    static std::optional<Result> result_of(std::optional<Reply> reply) {
        if (!reply) return std::nullopt;
        return std::move(reply->result);
    }

    sim::Process& process_;
    world::Caller<Reply> calls_;
    std::uint64_t last_watch_;
    sim::Condition notice_;
    std::optional<Retries> retries_;
    std::uint64_t refused_calls_ = 0;
    std::optional<LocalTime> stays_until_;  ///< the client sticks to its server until this time
};

}  // namespace lockstep::kv
