#pragma once

#include "live/adapter/loopback.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adapter {

enum class Direction : std::uint8_t { Request, Reply };

/// Waits for one message. The proxy knows no protocol, so a message is all that one side of a
/// connection sends until the other side speaks, or until it has been silent for a moment.
struct Trap {
    Direction direction = Direction::Request;
    std::size_t number = 1;  ///< counts from 1, since Proxy::count_anew()
    /// False: the message and all after it in that direction wait until Proxy::heal().
    /// True: the message is not delivered, and its connection is reset.
    bool loses = false;
};

/// The network between one client and the server. It does only what TCP can do: bytes and the end
/// of a stream arrive late or not at all, but never out of order, and never with a gap.
class Proxy {
public:
    /// The server may move, so the proxy reads its port for each new connection.
    explicit Proxy(const std::uint16_t& server_port) : server_port_(server_port) {}

    std::uint16_t port() const { return listener_.number; }
    void watch(Poller& poller) const;
    /// Moves the bytes that can be moved now.
    void pump(const Poller& poller);

    /// Stalls both directions of all connections, and of those that are opened later.
    void cut() { is_cut_ = true; }
    /// Ends a cut and a delay, and removes the trap. What has waited is delivered.
    void heal();
    /// Resets both ends of all connections. Returns false if there were none.
    bool reset();
    /// During a cut: resets only the server's ends, as if the server had timed out.
    void abandon();

    void count_anew();
    std::size_t messages(Direction direction) const { return messages_[index(direction)]; }
    /// How many bytes the client has sent since its start.
    std::uint64_t bytes_sent() const { return bytes_sent_; }
    /// Also counts anew.
    void set(const Trap& trap);
    /// When the trap caught its message.
    std::optional<std::int64_t> caught_at() const { return caught_at_; }

private:
    /// One direction of a connection.
    struct Flow {
        std::string waiting;
        bool ended = false;    ///< the sender has closed its end
        bool broken = false;   ///< and did so with a reset
        bool done = false;     ///< the receiver was told so
        bool delayed = false;  ///< by the trap
    };
    struct Link {
        std::array<Descriptor, 2> sender;  ///< by direction: the client, then the server
        std::array<Flow, 2> flows = {};
        bool dialled = false;  ///< false while a cut keeps a new connection from the server
        std::optional<Direction> last_speaker = {};
        std::int64_t last_bytes_at = 0;
    };

    static std::size_t index(Direction direction) { return static_cast<std::size_t>(direction); }
    static void tear_down(Link& link);
    void receive(Link& link, Direction direction);
    void begin_message(Link& link, Direction direction);
    void deliver(Link& link, Direction direction) const;

    const std::uint16_t& server_port_;
    Port listener_ = listen_on_free_port();
    std::vector<Link> links_;
    bool is_cut_ = false;
    std::optional<Trap> trap_;
    std::optional<std::int64_t> caught_at_;
    std::array<std::size_t, 2> messages_{};
    std::uint64_t bytes_sent_ = 0;
};

}  // namespace lockstep::adapter
