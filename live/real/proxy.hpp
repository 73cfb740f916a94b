#pragma once

#include "live/real/loopback.hpp"
#include "live/situations/engine.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::adapter {

/// The line of one real client. It listens on one port for each server.
class Proxy final : public Line {
public:
    /// A server may move, so the proxy reads its port for each new connection. The servers from
    /// `first_announcer` on tell clients the ports of the others, and the proxy puts in its own.
    explicit Proxy(const std::vector<std::uint16_t>& server_ports,
                   std::size_t first_announcer = SIZE_MAX);

    std::uint16_t port(std::size_t server) const { return reserved_.at(server).number; }
    /// The port of a server that is down refuses connections, as that of the server itself does.
    void set_down(std::size_t server, bool is_down);
    /// How many connections the client has not closed.
    std::size_t connections() const;
    void watch(Poller& poller) const;
    /// Moves the bytes that can be moved now.
    void pump(const Poller& poller);

    void cut(std::size_t first_server) override;
    void acknowledge() override;
    void abandon() override;
    bool reset() override;
    void set(const Trap& trap) override;
    void heal() override;

    std::optional<Time> caught_at() const override { return caught_at_; }
    void count_anew() override;
    std::size_t messages(Direction direction) const override { return messages_[index(direction)]; }
    std::size_t repeated_requests() const override { return repeated_requests_; }
    const std::vector<std::uint64_t>& bytes_sent() const override { return bytes_sent_; }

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
        std::size_t server = 0;
        std::array<Flow, 2> flows = {};
        bool dialled = false;  ///< false while a cut keeps a new connection from the server
        std::optional<Direction> last_speaker = {};
        std::int64_t last_bytes_at = 0;
    };

    static std::size_t index(Direction direction) { return static_cast<std::size_t>(direction); }
    static void tear_down(Link& link);
    bool is_cut(const Link& link) const { return link.server >= first_cut_; }
    void put_in_own_ports(std::string& reply) const;
    void receive(Link& link, Direction direction);
    void begin_message(Link& link, Direction direction);
    void deliver(Link& link, Direction direction) const;

    const std::vector<std::uint16_t>& server_ports_;
    const std::size_t first_announcer_;
    std::vector<Port> reserved_;
    std::vector<Port> listeners_;  ///< on those ports
    std::vector<Link> links_;
    std::size_t first_cut_ = SIZE_MAX;
    std::optional<Trap> trap_;
    std::optional<std::int64_t> caught_at_;
    std::array<std::size_t, 2> messages_{};
    std::set<std::pair<std::size_t, std::size_t>> requests_seen_;  ///< server and size
    std::size_t repeated_requests_ = 0;
    std::vector<std::uint64_t> bytes_sent_;
};

}  // namespace lockstep::adapter
