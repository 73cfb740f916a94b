#pragma once

#include "extras/real/engine/drivers/counting_line.hpp"
#include "extras/real/live/real/loopback.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// The line of one real client. It listens on one port for each server.
class Proxy final : public CountingLine {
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
    void heal() override;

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
        std::uint64_t number = 0;
        std::array<Flow, 2> flows = {};
        bool dialled = false;  ///< false while a cut keeps a new connection from the server
    };

    static void tear_down(Link& link);
    bool is_cut(const Link& link) const { return link.server >= first_cut_; }
    void put_in_own_ports(std::string& reply) const;
    void receive(Link& link, Direction direction);
    void deliver(Link& link, Direction direction) const;

    const std::vector<std::uint16_t>& server_ports_;
    const std::size_t first_announcer_;
    std::vector<Port> reserved_;
    std::vector<Port> listeners_;  ///< on those ports
    std::vector<Link> links_;
    std::size_t first_cut_ = SIZE_MAX;
    std::uint64_t links_made_ = 0;
};

}  // namespace lockstep::real::live
