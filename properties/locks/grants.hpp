#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

#include <array>

namespace lockstep::properties {

struct Restored;

/// GRANT-1 NoLostGrant: if a client learned of a grant, servers have applied this grant. The lock
/// is granted to nobody else before the end of this grant is applied. (RAFT-5 checks that all
/// servers agree on their state.)
class Grants {
public:
    explicit Grants(Context& context) : context_(context) {}

    void on(const Stamp&, const events::Granted&);
    void on(const Stamp&, const events::Released&);
    void on(const Stamp&, const events::Cancelled&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::HoldEnded&);
    void on(const Stamp&, const events::GrantTold&);
    void on(const Stamp&, const Restored&);

private:
    struct Grant {
        FencingToken token;
        SessionId session;
        RequestSeq seq;
        sim::ProcessId told;        ///< the client that learned of the grant; zero if none did
        bool ended = false;         ///< a server has applied the end of the grant
        FencingToken overtaken_by;  ///< the next grant, if it came before the end of this one
    };
    /// The latest grants of a lock. Older grants have ended. If a client learns of an older grant
    /// now, this no longer matters.
    struct Lock {
        static constexpr std::size_t kept = 64;
        std::array<Grant, kept> grants;
        std::size_t count = 0;  ///< all grants so far; the latest is at (count - 1) % kept

        Grant* latest() { return count == 0 ? nullptr : &grants[(count - 1) % kept]; }
        Grant* find(FencingToken token);
        bool forgot(FencingToken token) const;
    };

    void overtaken(const Stamp&, LockId, const Grant&);
    void no_such_grant(const Stamp&, const events::GrantTold&);

    Context& context_;
    NodeMap<LockId, Lock> locks_;
};

}  // namespace lockstep::properties
