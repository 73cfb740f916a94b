#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace lockstep::real::live {

/// What became of a call, as in a history: it was carried out, it was refused, or nobody knows.
enum class Answer : std::uint8_t { Ok, No, Unknown };

struct Grant {
    Answer answer = Answer::Unknown;
    std::optional<std::uint64_t> token = std::nullopt;
};

/// A session, whose lease all locks of a client share.
struct Session {
    std::string name;
    Duration ttl;  ///< the service may have chosen another one than the client has asked for
};

/// One client's connection to the lock of a real service. It does what the usual library of that
/// service does, with its mistakes.
///
/// Two threads use it: `renew` may run during any other call.
class LockClient {
public:
    virtual ~LockClient() = default;

    /// False if each lock has a lease of its own.
    virtual bool has_sessions() const { return false; }
    /// True if the library gives up a session that it could not renew for a TTL.
    virtual bool gives_up_sessions() const { return false; }
    /// Opens a session. Returns nothing if no server answered.
    virtual std::optional<Session> open() { return std::nullopt; }
    /// Tries to get the lock. `No`: another client has it, or this client has lost its session.
    /// After an unknown outcome, the caller opens another session, and lets the old one expire.
    virtual Grant acquire() = 0;
    /// Renews the session with this name, or the lock if there are no sessions.
    virtual Answer renew(const std::string& session) = 0;
    /// `Ok`: this client does not have the lock now. It may have lost it before.
    virtual Answer release() = 0;
    /// Asks the service whether this client still has the lock.
    virtual bool still_holds() = 0;
    /// Returns the last error text that a server has sent since the previous call of this function,
    /// or an empty string.
    virtual std::string take_error() { return ""; }
};

}  // namespace lockstep::real::live
