#pragma once

#include "core/events/event.hpp"
#include "core/wire/messages.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/process.hpp"

#include <cstdint>

namespace lockstep::world {

struct ReadResult {
    events::WriteOutcome outcome;  ///< Accepted, Rejected (fenced off), Unknown (no answer in time)
    std::uint64_t value = 0;
    std::uint64_t version = 0;
};

struct WriteResult {
    events::WriteOutcome outcome;
    std::uint64_t version = 0;  ///< if accepted: the version after the write
};

struct CallResult {
    /// Accepted: one call with this key took effect, perhaps an earlier one. Rejected: the endpoint
    /// does not know the key any more, so the outcome of earlier calls stays unknown.
    events::WriteOutcome outcome;
    bool first = false;       ///< true if it was this call that took effect
    std::uint64_t value = 0;  ///< if accepted: the value of the call that took effect
};

/// Numbers the operations of one life of a process, for all its workers. An operation's id has the
/// process in its high half. The low half contains the life (8 bits) and a counter (24 bits). So no
/// id is used twice, and each id shows to which process it belongs.
class Operations {
public:
    std::uint64_t next(const sim::Process& process);

private:
    std::uint64_t last_ = 0;
};

/// Reads, writes and calls a protected resource. Calls block, so they must come from a fiber. A
/// request without an answer is sent again unchanged, so that the resource recognises the repeat.
/// After `patience`, the outcome is unknown. A client makes one request at a time. Each worker of a
/// process has its own client, and they all share one Operations object.
class ResourceClient {
public:
    ResourceClient(sim::Process& process, Recorder& recorder, Operations& operations);
    ResourceClient(const ResourceClient&) = delete;
    ResourceClient& operator=(const ResourceClient&) = delete;

    ReadResult read(sim::ProcessId resource, LockId lock, FencingToken token, Duration patience);
    /// `n` must grow within a grant. Reports WriteSent each time the request is sent, and WriteTold
    /// at the end.
    WriteResult write(sim::ProcessId resource, LockId lock, FencingToken token, std::uint64_t n,
                      std::uint64_t read_version, std::uint64_t value, Duration patience);

    /// Calls an endpoint once. To repeat a call whose outcome is unknown, give the same key.
    /// Reports CallSent each time the request is sent, and CallTold at the end.
    CallResult call(sim::ProcessId resource, LockId lock, FencingToken token, std::uint64_t key,
                    std::uint64_t value, Duration patience);

    /// Gives the request its operation's id, and sends it like the others, but reports no events.
    /// Returns false if no answer came in time.
    bool deliver(sim::ProcessId resource, wire::ResourceRequest request, Duration patience);

    Operations& operations() const { return operations_; }

    /// Returns true if the message is the answer that this client waits for. Other answers are for
    /// another client, or come too late.
    bool on_message(sim::Envelope& message);
    void on_reset(sim::ProcessId peer);

private:
    static constexpr Duration resend_after = milliseconds(500);

    std::uint64_t begin(sim::ProcessId resource);
    /// Waits for the answer to `op_`. Calls `send` at once, and again whenever the request must be
    /// repeated. Returns false if no answer came in time.
    template <class Send>
    bool exchange(Duration patience, Send&& send);

    sim::Process& process_;
    Recorder& recorder_;
    Operations& operations_;
    sim::Condition answered_;
    std::uint64_t op_ = 0;  ///< the operation that waits for its answer; zero if none
    sim::ProcessId resource_;
    bool has_answer_ = false;
    bool resend_ = false;
    wire::ResourceReply answer_;
};

}  // namespace lockstep::world
