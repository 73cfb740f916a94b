#pragma once

#include "core/base/blob.hpp"
#include "core/base/codec.hpp"
#include "core/base/flat_map.hpp"
#include "core/base/hash_map.hpp"
#include "core/base/state_reader.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/base/tree_map.hpp"
#include "core/lock/freezable.hpp"

#include <cstddef>
#include <cstdint>

namespace lockstep::lock {

/// What an order's key stands for: a session's wait or grant, or without a lock the session itself.
struct Keyed {
    SessionId session;
    LockId lock;
};

/// What an acquire has attached to its wait or grant.
struct Extras {
    Blob value;
    Duration at_least;  ///< at most so much is left of the grant's minimum time
};

/// The labels and keys of the sessions that orders have opened. A part of the table's state.
class Callers {
public:
    struct Caller {
        Blob label;
        bool shared = false;                  ///< opened by Order::Kind::Open
        FlatMap<LockId, std::uint64_t> keys;  ///< one for each Keyed of the session
        FlatMap<LockId, Extras> extras{};     ///< of some of these
        bool closing = false;                 ///< see Order::Kind::CloseLater
    };

    /// Returns nullptr if the session is over, or if no order has opened it.
    const Caller* find(SessionId session) const { return callers_.find(session); }
    /// The session is zero if the key is not in use.
    Keyed find_key(std::uint64_t key) const;
    bool empty() const { return callers_.empty(); }
    /// Zero if empty().
    std::uint64_t hash() const { return sum_; }
    std::size_t size() const { return callers_.size(); }
    /// With the bytes of values.
    std::uint64_t label_bytes() const { return label_bytes_; }
    std::size_t key_count() const { return keyed_.size(); }
    /// For its caller, such a session is over. Only its grants with a minimum time are left.
    bool is_closing(SessionId session) const {
        const Caller* caller = has_had_extras_ ? find(session) : nullptr;
        return caller != nullptr && caller->closing;
    }
    /// Returns nullptr if there are none.
    const Extras* extras_of(Keyed what) const;
    /// True if this object has ever had extras. That is not a part of the state.
    bool has_had_extras() const { return has_had_extras_; }

    void add(SessionId session, const Blob& label, bool shared);
    /// Also forgets the session's keys. Does nothing for an unknown session.
    void remove(SessionId session);
    /// Replaces an earlier key of `what`. The session must have been added, and the key be unused.
    void set_key(Keyed what, std::uint64_t key);
    /// Also forgets the extras.
    void forget_key(Keyed what);
    /// `what` must have a key.
    void set_extras(Keyed what, Extras extras);
    void set_closing(SessionId session);

    void encode(Writer& out) const;
    /// Reads one caller, whose session must be above `last`, and returns that session. Returns zero
    /// if it is invalid. If `in` fails, nothing has changed.
    SessionId decode_one(Reader& in, SessionId last);
    // See Freezable. These write the callers, but not their number.
    void freeze() { callers_.freeze(encode_one); }
    bool write_frozen(Writer& out, std::size_t& budget) {
        return callers_.write_frozen(out, budget);
    }
    /// See Table::discard.
    bool discard(std::size_t& budget) {
        return erase_some(callers_.remains(), budget) && erase_some(keyed_, budget);
    }
    /// Calls visitor(SessionId) for each caller.
    template <class Visitor>
    void for_each(const Visitor& visitor) const {
        for (const auto& [session, caller] : callers_.items()) visitor(session);
    }

private:
    friend StateReader;

    static void encode_one(SessionId session, const Caller& caller, Writer& out);
    void subtract(Keyed what, const Extras& extras);

    Freezable<TreeMap, SessionId, Caller> callers_;
    HashMap<std::uint64_t, Keyed> keyed_;  ///< copied from `callers_`
    std::uint64_t sum_ = 0;
    std::uint64_t label_bytes_ = 0;
    bool has_had_extras_ = false;
};

}  // namespace lockstep::lock
