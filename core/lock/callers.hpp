#pragma once

#include "core/base/blob.hpp"
#include "core/base/codec.hpp"
#include "core/base/flat_map.hpp"
#include "core/base/hash_map.hpp"
#include "core/base/strong.hpp"
#include "core/base/tree_map.hpp"

#include <cstdint>

namespace lockstep::lock {

/// What an order's key stands for: a session's wait or grant, or without a lock the session itself.
struct Keyed {
    SessionId session;
    LockId lock;
};

/// The labels and keys of the sessions that orders have opened. A part of the table's state.
class Callers {
public:
    struct Caller {
        Blob label;
        bool shared = false;                  ///< opened by Order::Kind::Open
        FlatMap<LockId, std::uint64_t> keys;  ///< one for each Keyed of the session
    };

    /// Returns nullptr if the session is over, or if no order has opened it.
    const Caller* find(SessionId session) const { return callers_.find(session); }
    /// The session is zero if the key is not in use.
    Keyed find_key(std::uint64_t key) const;
    bool empty() const { return callers_.empty(); }
    /// Zero if empty().
    std::uint64_t hash() const { return sum_; }

    void add(SessionId session, const Blob& label, bool shared);
    /// Also forgets the session's keys. Does nothing for an unknown session.
    void remove(SessionId session);
    /// Replaces an earlier key of `what`. The session must have been added, and the key be unused.
    void set_key(Keyed what, std::uint64_t key);
    void forget_key(Keyed what);

    void encode(Writer& out) const;
    /// Accepts any bytes. Returns false unless they are what encode() writes for some callers.
    bool decode(Reader& in);
    /// Calls visitor(SessionId) for each caller.
    template <class Visitor>
    void for_each(const Visitor& visitor) const {
        for (const auto& [session, caller] : callers_) visitor(session);
    }

private:
    TreeMap<SessionId, Caller> callers_;
    HashMap<std::uint64_t, Keyed> keyed_;  ///< copied from `callers_`
    std::uint64_t sum_ = 0;
};

}  // namespace lockstep::lock
