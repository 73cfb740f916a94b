#pragma once

#include "core/base/strong.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <string_view>
#include <variant>

namespace lockstep::properties {

/// A client is about to rely on a lease that counts from `since`. This comes in the same step as
/// the client's DeadlineMoved or GrantTold, and before that event.
struct LeaseCounts {
    enum class Source : std::uint8_t {
        Answer,    ///< the client knows which of its requests the service has answered
        Attempt,   ///< it began its last attempt then. The service may have granted an earlier one
        Deadline,  ///< its deadline is one usable lease after that time
    };
    SessionId session;
    sim::SimTime since;
    Source source = Source::Answer;
};

/// The service is about to end a session for another reason than its lease.
struct Evicts {
    std::string_view reason;
};

/// An operator has begun a new cluster from a backup. It has no holders and no waiters.
struct Restored {};

/// A worker's wait for a lock, which may take several sessions and requests.
struct Waiting {
    enum class Phase : std::uint8_t {
        Asks,
        Rests,    ///< the worker has no answer yet, and does something else before it asks again
        Refused,  ///< like Rests, but because the service had no room for the request
        Ends,     ///< it has the lock, or has given up
    };
    std::uint32_t waiter = 0;  ///< tells the waits of one process apart
    Phase phase = Phase::Asks;
    LockId lock = {};     ///< zero while the worker opens a session
    Duration limit = {};  ///< after which the worker gives up
};

/// A fact that checkers need, and that no event has. Unlike an event, it is no part of the digest.
struct Testimony {
    std::variant<LeaseCounts, Evicts, Restored, Waiting> what;
};

}  // namespace lockstep::properties
