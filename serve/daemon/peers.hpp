#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"

#include "serve/daemon/dialer.hpp"
#include "serve/daemon/logging.hpp"
#include "serve/daemon/peer_protocol.hpp"
#include "serve/daemon/stream.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>

namespace lockstep::serve {

/// The connections to other members. Two members share one connection, which either may open when
/// it has a frame to send. So TCP's acknowledgements travel with the replies.
class Peers {
public:
    /// No function may call back into Peers.
    class Owner {
    public:
        virtual ~Owner() = default;
        /// Returns why the frame was refused, or an empty text.
        virtual std::string on_frame(std::span<const std::byte> bytes) = 0;
        /// Frames to or from this member may have been lost.
        virtual void on_link_reset(NodeId member) = 0;
        virtual std::string address_of(NodeId member) = 0;
    };

    /// `tls` is for dialing, and may be null. `max_links` limits the connections that others open.
    Peers(Owner& owner, Loop& loop, Hello own, const TlsContext* tls, std::size_t max_links);

    /// Takes a connection after its request for the upgrade.
    void adopt(std::unique_ptr<Stream> stream);
    void queue(NodeId to, std::span<const std::byte> frame);
    /// Sends all queued frames with one system call for each member, and dials where it must.
    void flush(LocalTime now);
    /// The latest time for the next flush().
    LocalTime wake_at() const;
    /// Sends signs of life, and ends silent connections. Call it a few times in a second.
    void sweep(LocalTime now);
    std::size_t connected() const;

private:
    enum class Stage : std::uint8_t { Upgrading, Greeting, Open };

    struct Link {
        std::uint64_t id = 0;
        std::unique_ptr<Stream> stream;
        Stage stage = Stage::Greeting;
        NodeId member;  ///< zero until an accepted connection has said hello
        bool dialed = false;
        bool used = false;  ///< since the last sweep
        LocalTime began;
        LocalTime heard;
    };

    struct Peer {
        std::uint64_t open = 0;     ///< the link that carries frames
        std::uint64_t dialing = 0;  ///< the link that is not open yet
        std::string queued;         ///< frames since the last flush, or until a link is open
        bool lost = false;          ///< a frame did not fit
        std::string announced;      ///< the address in its last Hello
        std::string problem;        ///< the last one that was logged
        Dialer dialer;
        LocalTime dial_at;
    };

    Link& add_link(std::unique_ptr<Stream> stream);
    void attend(std::uint64_t id);
    std::string take_input(Link& link);
    std::string greet(Link& link, std::span<const std::byte> payload);
    bool is_preferred(const Link& link) const;
    void send(NodeId member, Peer& peer, LocalTime now);
    void dial(NodeId member, Peer& peer, LocalTime now);
    void close(Link& link, const std::string& why);
    void give_up(NodeId member, Peer& peer, const std::string& why);

    Owner& owner_;
    Loop& loop_;
    const Hello own_;
    const TlsContext* tls_;
    const std::size_t max_links_;
    std::uint64_t last_link_ = 0;
    std::map<std::uint64_t, Link> links_;
    std::map<NodeId, Peer> peers_;
    RareWarnings warnings_;
};

}  // namespace lockstep::serve
