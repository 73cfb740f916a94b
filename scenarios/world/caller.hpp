#pragma once

#include "core/base/assert.hpp"
#include "scenarios/world/service.hpp"
#include "sim/process.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::world {

/// Returns a number from which a client can count its requests. Each start of the process and each
/// client in it get their own numbers. So an answer to an old request is never taken for a new one.
inline std::uint64_t first_request_id(const sim::Process& process, ClientSlot slot) {
    return (std::uint64_t{process.life()} << 32) + (std::uint64_t{slot.index} << 24);
}

/// Calls to the servers of a service, as blocking code. `Reply` is the type of all answers.
/// Requests and answers have a field `id`, by which an answer finds its call. Several fibers may
/// call at the same time.
///
/// If an answer has a function `redirect`, a server can refuse a request and name another one:
///
///     /// std::nullopt: this is the answer. Zero: ask another server.
///     std::optional<lockstep::sim::ProcessId> redirect() const;
template <class Reply>
class Caller {
public:
    /// `servers` must not be empty. A server that has not answered after `timeout` is given up.
    Caller(sim::Process& process, ClientSlot slot, std::vector<sim::ProcessId> servers,
           Duration timeout)
        : process_(process),
          servers_(std::move(servers)),
          timeout_(timeout),
          last_id_(first_request_id(process, slot)) {
        LOCKSTEP_ASSERT(!servers_.empty(), "process={}", process.id().value);
    }

    /// Sends the request to one server, once. Returns std::nullopt if no answer came within the
    /// timeout. The outcome of the request is then unknown.
    template <class Request>
    std::optional<Reply> call_once(sim::ProcessId server, Request request) {
        return exchange(server, std::move(request), process_.now() + timeout_);
    }
    /// The same with the server that answered last. If it does not answer or refuses the request,
    /// returns std::nullopt, and the next call goes to another server.
    template <class Request>
    std::optional<Reply> call_once(Request request) {
        return attempt(std::move(request), process_.now() + timeout_);
    }

    /// Sends the request to the server that answered last, and then to one server after the other
    /// until one accepts it. The request may therefore take effect several times. Returns
    /// std::nullopt if none has accepted it before `until`.
    template <class Request>
    std::optional<Reply> call(const Request& request, LocalTime until) {
        for (int refused = 0; process_.now() < until;) {
            refused_ = false;
            if (auto reply = attempt(request, std::min(until, process_.now() + timeout_)))
                return reply;
            // During an election, no server knows the leader, or two name each other. Do not ask
            // all the time.
            if (refused_ && ++refused % 2 == 0) process_.sleep(timeout_ / 10);
        }
        return std::nullopt;
    }

    /// Sends the request to one server, once, and waits at most until `until`. Returns refusals,
    /// too.
    template <class Request>
    std::optional<Reply> call_once(sim::ProcessId server, Request request, LocalTime until) {
        return exchange(server, std::move(request), std::min(until, process_.now() + timeout_));
    }

    /// Ends the calls to this server without an answer. Call this from the client's on_reset if its
    /// library notices a broken or refused connection. Otherwise such calls wait for their timeout.
    void on_reset(sim::ProcessId server) {
        ++resets_[server];
        answered_.notify_all();
    }

    /// The server that gets the next call.
    sim::ProcessId server() const { return servers_[next_]; }

    const std::vector<sim::ProcessId>& servers() const { return servers_; }
    /// The next call goes to the next server in the list.
    void skip_server() { go_to({}); }

    /// How many requests the servers have refused so far.
    std::uint64_t refusals() const { return refusals_; }

    /// Returns true if the message is an answer for this caller. Call this from the client's
    /// on_message.
    bool on_message(sim::Envelope& message) {
        if (!message.payload.holds<Reply>()) return false;
        const auto call = open_.find(message.payload.get<Reply>().id);
        if (call == open_.end()) return false;
        call->second = std::move(message.payload.get<Reply>());
        answered_.notify_all();
        return true;
    }

private:
    template <class Request>
    std::optional<Reply> attempt(Request request, LocalTime until) {
        auto reply = exchange(servers_[next_], std::move(request), until);
        if constexpr (requires { reply->redirect(); }) {
            if (reply && reply->redirect()) {
                refused_ = true;
                ++refusals_;
                go_to(*reply->redirect());
                return std::nullopt;
            }
        }
        if (!reply) go_to({});
        return reply;
    }

    template <class Request>
    std::optional<Reply> exchange(sim::ProcessId server, Request request, LocalTime until) {
        const std::uint64_t id = request.id = ++last_id_;
        open_[id].reset();
        process_.send(server, sim::Payload::make(std::move(request)));
        const std::uint64_t resets = resets_[server];
        while (!open_[id] && resets_[server] == resets && process_.wait_until(answered_, until)) {
        }
        auto reply = std::move(open_.extract(id).mapped());
        return reply;
    }

    /// Chooses this server for the next call, or the next in the list if it is not there.
    void go_to(sim::ProcessId server) {
        const auto found = std::ranges::find(servers_, server);
        if (found == servers_.end())
            next_ = (next_ + 1) % servers_.size();
        else
            next_ = static_cast<std::size_t>(found - servers_.begin());
    }

    sim::Process& process_;
    const std::vector<sim::ProcessId> servers_;
    const Duration timeout_;
    std::size_t next_ = 0;
    bool refused_ = false;  ///< the last call was refused
    std::uint64_t refusals_ = 0;
    std::uint64_t last_id_;
    std::map<std::uint64_t, std::optional<Reply>> open_;  ///< calls without an answer, by id
    std::map<sim::ProcessId, std::uint64_t> resets_;      ///< calls of on_reset
    sim::Condition answered_;
};

}  // namespace lockstep::world
