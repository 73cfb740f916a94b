#include "live/adapter/proxy.hpp"

#include "live/clock.hpp"

#include <cerrno>
#include <sys/socket.h>
#include <utility>

namespace lockstep::adapter {
namespace {

constexpr std::array both_directions{Direction::Request, Direction::Reply};
/// Beyond this, the proxy stops reading, and TCP slows the sender down.
constexpr std::size_t most_waiting = 1 << 20;
constexpr Duration gap_between_messages = milliseconds(30);

bool would_block() {
    return errno == EAGAIN || errno == EINTR;
}

}  // namespace

void Proxy::watch(Poller& poller) const {
    poller.watch(listener_.socket);
    for (const Link& link : links_)
        for (std::size_t i = 0; i < 2; ++i) {
            const Flow& flow = link.flows[i];
            if (!flow.ended && flow.waiting.size() < most_waiting) poller.watch(link.sender[i]);
            if (!flow.waiting.empty() && !flow.delayed && !is_cut_)
                poller.watch(link.sender[1 - i], POLLOUT);
        }
}

void Proxy::pump(const Poller& poller) {
    if (poller.is_ready(listener_.socket))
        while (Descriptor client = accept_from(listener_))
            links_.push_back({{std::move(client), Descriptor()}});
    for (Link& link : links_) {
        if (!link.dialled && !is_cut_) {
            link.dialled = true;
            link.sender[index(Direction::Reply)] = connect_to(server_port_);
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
    flow.waiting.append(block.data(), static_cast<std::size_t>(size));
    if (direction == Direction::Request) bytes_sent_ += static_cast<std::uint64_t>(size);
    const std::int64_t now = live::now_ns();
    const bool after_silence =
        now - std::exchange(link.last_bytes_at, now) > gap_between_messages.ns;
    if (std::exchange(link.last_speaker, direction) != direction || after_silence)
        begin_message(link, direction);
}

void Proxy::begin_message(Link& link, Direction direction) {
    const std::size_t number = ++messages_[index(direction)];
    if (!trap_ || trap_->direction != direction || trap_->number != number) return;
    caught_at_ = link.last_bytes_at;
    if (trap_->loses)
        tear_down(link);
    else
        link.flows[index(direction)].delayed = true;
    trap_.reset();
}

void Proxy::deliver(Link& link, Direction direction) const {
    Flow& flow = link.flows[index(direction)];
    if (flow.done || flow.delayed || is_cut_) return;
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

void Proxy::heal() {
    is_cut_ = false;
    trap_.reset();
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

void Proxy::count_anew() {
    messages_ = {};
    for (Link& link : links_) link.last_speaker.reset();
}

void Proxy::set(const Trap& trap) {
    count_anew();
    trap_ = trap;
    caught_at_.reset();
}

}  // namespace lockstep::adapter
