#include "extras/real/live/real/proxy.hpp"

#include "extras/real/engine/common/clock.hpp"

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <sys/socket.h>
#include <utility>

namespace lockstep::real::live {
namespace {

constexpr std::array both_directions{Direction::Request, Direction::Reply};
/// Beyond this, the proxy stops reading, and TCP slows the sender down.
constexpr std::size_t most_waiting = 1 << 20;

bool would_block() {
    return errno == EAGAIN || errno == EINTR;
}

}  // namespace

Proxy::Proxy(const std::vector<std::uint16_t>& server_ports, std::size_t first_announcer)
    : CountingLine(server_ports.size()),
      server_ports_(server_ports),
      first_announcer_(first_announcer) {
    while (listeners_.size() < server_ports.size())
        listeners_.push_back(listen_on(reserved_.emplace_back(reserve_port())));
}

void Proxy::set_down(std::size_t server, bool is_down) {
    if (is_down)
        listeners_.at(server).socket.close();
    else if (!listeners_.at(server).socket)
        listeners_[server] = listen_on(reserved_[server]);
}

std::size_t Proxy::connections() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        links_, [](const Link& link) { return !link.flows[index(Direction::Request)].ended; }));
}

void Proxy::watch(Poller& poller) const {
    for (const Port& listener : listeners_) poller.watch(listener.socket);
    for (const Link& link : links_)
        for (std::size_t i = 0; i < 2; ++i) {
            const Flow& flow = link.flows[i];
            if (!flow.ended && flow.waiting.size() < most_waiting) poller.watch(link.sender[i]);
            if (!flow.waiting.empty() && !flow.delayed && !is_cut(link))
                poller.watch(link.sender[1 - i], POLLOUT);
        }
}

void Proxy::pump(const Poller& poller) {
    for (std::size_t server = 0; server < listeners_.size(); ++server)
        if (poller.is_ready(listeners_[server].socket))
            while (Descriptor client = accept_from(listeners_[server]))
                links_.push_back({{std::move(client), Descriptor()}, server, ++links_made_});
    for (Link& link : links_) {
        if (!link.dialled && !is_cut(link)) {
            link.dialled = true;
            link.sender[index(Direction::Reply)] = connect_to(server_ports_[link.server]);
            if (!link.sender[index(Direction::Reply)]) tear_down(link);
        }
        for (const Direction direction : both_directions) {
            if (poller.is_ready(link.sender[index(direction)])) receive(link, direction);
            deliver(link, direction);
        }
    }
    std::erase_if(links_,
                  [](const Link& link) { return link.flows[0].done && link.flows[1].done; });
}

void Proxy::tear_down(Link& link) {
    for (Descriptor& end : link.sender) reset_connection(end);
    for (Flow& flow : link.flows) flow = {.waiting = "", .ended = true, .done = true};
}

void Proxy::put_in_own_ports(std::string& reply) const {
    // A port is a line of a sentinel's reply, or a word of its news. Only a port with as many
    // digits fits the length that stands before it. Any other one is found as a way around the
    // proxy.
    const auto is_gap = [&](std::size_t at) {
        return at < reply.size() && std::string_view(" \r\n:,").contains(reply[at]);
    };
    for (std::size_t server = 0; server < listeners_.size(); ++server) {
        const std::string real = std::to_string(server_ports_[server]);
        const std::string own = std::to_string(port(server));
        for (std::size_t at = 0;
             own.size() == real.size() && (at = reply.find(real, at + 1)) != std::string::npos;)
            if (is_gap(at - 1) && is_gap(at + real.size())) reply.replace(at, real.size(), own);
    }
}

void Proxy::receive(Link& link, Direction direction) {
    Flow& flow = link.flows[index(direction)];
    if (flow.ended || flow.waiting.size() >= most_waiting) return;
    std::array<char, 16'384> block{};
    const ssize_t size = ::recv(link.sender[index(direction)].get(), block.data(), block.size(), 0);
    if (size < 0 && would_block()) return;
    if (size <= 0) {
        flow.ended = true;
        flow.broken = size < 0;
        return;
    }
    std::string bytes(block.data(), static_cast<std::size_t>(size));
    if (direction == Direction::Reply && link.server >= first_announcer_) put_in_own_ports(bytes);
    flow.waiting += bytes;
    const std::optional<Trap> trap =
        count({link.number, link.server, direction, bytes.size(), now_ns()});
    if (trap && trap->loses)
        tear_down(link);
    else if (trap)
        flow.delayed = true;
}

void Proxy::deliver(Link& link, Direction direction) const {
    Flow& flow = link.flows[index(direction)];
    if (flow.done || flow.delayed || is_cut(link)) return;
    const int receiver = link.sender[1 - index(direction)].get();
    if (!flow.waiting.empty()) {
        const ssize_t sent =
            ::send(receiver, flow.waiting.data(), flow.waiting.size(), MSG_NOSIGNAL);
        if (sent < 0 && would_block()) return;
        // If the receiver is gone, the other direction reports that, after the receiver's last
        // bytes.
        flow.waiting.erase(0, sent < 0 ? flow.waiting.size() : static_cast<std::size_t>(sent));
    }
    if (!flow.waiting.empty() || !flow.ended) return;
    if (flow.broken) return tear_down(link);
    ::shutdown(receiver, SHUT_WR);
    flow.done = true;
}

void Proxy::cut(std::size_t first_server) {
    first_cut_ = first_server;
    for (const Link& link : links_)
        if (is_cut(link)) drop_packets(link.sender[index(Direction::Request)]);
}

void Proxy::acknowledge() {
    for (const Link& link : links_) accept_packets(link.sender[index(Direction::Request)]);
}

void Proxy::heal() {
    acknowledge();
    first_cut_ = SIZE_MAX;
    remove_trap();
    for (Link& link : links_)
        for (Flow& flow : link.flows) flow.delayed = false;
    pump({});
}

bool Proxy::reset() {
    const bool any = !links_.empty();
    for (Link& link : links_) tear_down(link);
    links_.clear();
    return any;
}

void Proxy::abandon() {
    for (Link& link : links_) {
        if (!link.dialled) continue;
        reset_connection(link.sender[index(Direction::Reply)]);
        link.flows[index(Direction::Reply)] = {.waiting = "", .ended = true, .broken = true};
    }
}

}  // namespace lockstep::real::live
