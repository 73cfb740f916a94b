#pragma once

#include "core/base/blob.hpp"
#include "core/base/codec.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <span>

namespace lockstep::lock {

/// A command for a caller that keeps no state and may use any server, as over HTTP. A Command names
/// a session and a request number. An order names a lock, a token or a key instead.
struct Order {
    /// The numbers are a part of the log file and of messages.
    enum class Kind : std::uint8_t {
        Open = 0,   ///< opens a session for many locks; uses `key` and `ttl`
        Close = 1,  ///< ends such a session; uses `session`
        /// Acquires `name` for `session`. Without one, it opens a private session with `ttl`, which
        /// ends as soon as it neither holds the lock nor waits for it.
        Acquire = 2,
        Withdraw = 3,  ///< ends the wait of the acquire with `key`; a grant stays
        Abandon = 4,   ///< the same, but also releases a grant, of which nobody may have been told
        Release = 5,   ///< uses `name` and `token`
        /// At most `at_least` is left of the minimum time of the grant of `name` and `token`.
        CountDown = 6,
        CloseLater = 7,  ///< a Close that waits for the minimum times of the session's grants
    };

    Kind kind = Kind::Acquire;
    Blob caller{};  ///< a label, which every later order for the session must repeat
    /// Identifies an Open or Acquire. While its session, wait or grant lasts, a repeat changes
    /// nothing and gets the current answer. After that, a repeat is a new order.
    std::uint64_t key = 0;
    Blob name{};
    SessionId session{};
    FencingToken token{};
    Duration ttl{};
    bool waits = false;  ///< join the queue if the lock is taken
    NodeId via{};        ///< the server that took the call; it counts as the session's client
    Blob value{};        ///< the grant of an Acquire carries it
    /// The minimum time of that grant: leaders do not let its session expire for so long.
    Duration at_least{};

    /// Releases before 0.4.0 cannot read such an order.
    bool is_extended() const { return kind > Kind::Release || !value.empty() || at_least.ns != 0; }
};

/// The first byte of the encoding begins no Command and no Configure.
void encode(const Order& order, Writer& out);
/// Fails `in` unless it begins with an order.
Order read_order(Reader& in);
/// Accepts any bytes.
std::optional<Order> decode_order(std::span<const std::byte> bytes);

}  // namespace lockstep::lock
