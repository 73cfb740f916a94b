#include "serve/daemon/peers.hpp"

#include "serve/common/time.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace lockstep::serve {
namespace {

/// After a network cut, TCP would retry for minutes, with ever longer pauses.
constexpr Duration silence_limit = seconds(2);
constexpr Duration redial_after = milliseconds(100);
constexpr Duration lookup_polled_every = milliseconds(5);
/// Two connections that begin within this time were opened by both members at once.
constexpr Duration crossing = seconds(1);
constexpr std::size_t max_unsent = std::size_t{16} << 20;  ///< bytes for one member

}  // namespace

Peers::Peers(Owner& owner, Loop& loop, Hello own, const TlsContext* tls, std::size_t max_links)
    : owner_(owner), loop_(loop), own_(std::move(own)), tls_(tls), max_links_(max_links) {}

Peers::Link& Peers::add_link(std::unique_ptr<Stream> stream) {
    const std::uint64_t id = ++last_link_;
    Link& link = links_[id];
    link.id = id;
    link.stream = std::move(stream);
    link.began = link.heard = boot_time();
    link.stream->on_ready([this, id] { attend(id); });
    return link;
}

void Peers::adopt(std::unique_ptr<Stream> stream) {
    if (links_.size() >= max_links_) {
        const auto nameless =
            std::ranges::find_if(links_, [](const auto& entry) { return !entry.second.member; });
        if (nameless == links_.end())
            return warnings_.log(fmt::format("refused the server at {}: too many are connected",
                                             stream->remote().text()));
        close(nameless->second, "it did not say who it is");
    }
    stream->output() += upgrade_response;
    append_hello(stream->output(), own_);
    attend(add_link(std::move(stream)).id);
}

void Peers::attend(std::uint64_t id) {
    Link& link = links_.at(id);
    Stream& stream = *link.stream;
    stream.flush();
    // Reads little more than the next frame, so that one member cannot hold up the loop.
    if (stream.receive(stream.input().size() + 262'144) && link.stage == Stage::Open)
        link.heard = boot_time();
    std::string problem = take_input(link);
    stream.listen(2 * max_frame);
    if (problem.empty()) problem = stream.problem();
    if (problem.empty() && stream.ended()) problem = "it has closed the connection";
    if (!problem.empty()) close(link, problem);
}

/// Returns why the link must be closed, or an empty text.
std::string Peers::take_input(Link& link) {
    while (true) {
        const std::string_view input = link.stream->input();
        const Result<Piece> piece =
            link.stage == Stage::Upgrading
                ? read_upgrade_response(input)
                : read_frame(input, link.stage == Stage::Open ? max_frame : max_hello);
        if (!piece) return piece.error().message;
        const auto [size, payload] = piece.value();
        if (size == 0) return {};
        if (link.stage == Stage::Upgrading) {
            link.stage = Stage::Greeting;
        } else if (link.stage == Stage::Greeting) {
            if (std::string problem = greet(link, payload); !problem.empty()) return problem;
        } else if (!payload.empty()) {
            if (const std::string why = owner_.on_frame(payload); !why.empty())
                warnings_.log(
                    fmt::format("refused a message of member {}: {}", link.member.value, why));
        }
        link.stream->consume(size);
    }
}

/// Of two crossing connections, both members keep the one that the lower id has opened.
bool Peers::is_preferred(const Link& link) const {
    return link.dialed == (own_.member < link.member);
}

std::string Peers::greet(Link& link, std::span<const std::byte> payload) {
    const Result<Hello> hello = read_hello(payload, own_);
    if (!hello) return hello.error().message;
    const NodeId member = hello.value().member;
    if (link.dialed && member != link.member)
        return fmt::format("member {} answers at its address", member.value);
    link.member = member;
    link.heard = boot_time();
    Peer& peer = peers_[member];
    peer.announced = hello.value().address;
    if (peer.open != 0) {
        const Link& old = links_.at(peer.open);
        if (is_preferred(old) && !is_preferred(link) && link.heard < old.began + crossing)
            return "another connection is open";
        links_.erase(peer.open);
        owner_.on_link_reset(member);
    } else {
        log_info(fmt::format("connected with member {}", member.value));
    }
    if (link.dialed) peer.dialing = 0;
    peer.open = link.id;
    peer.problem.clear();
    link.stage = Stage::Open;
    return {};
}

void Peers::close(Link& link, const std::string& why) {
    const std::uint64_t id = link.id;
    const NodeId member = link.member;
    if (!member)
        warnings_.log(
            fmt::format("refused the server at {}: {}", link.stream->remote().text(), why));
    links_.erase(id);
    const auto found = peers_.find(member);
    if (found == peers_.end()) return;
    Peer& peer = found->second;
    if (peer.dialing == id) {
        peer.dialing = 0;
        if (peer.open == 0) give_up(member, peer, why);
    } else if (peer.open == id) {
        peer.open = 0;
        peer.queued.clear();
        log_warning(fmt::format("lost the connection with member {}: {}", member.value, why));
        owner_.on_link_reset(member);
    }
}

void Peers::give_up(NodeId member, Peer& peer, const std::string& why) {
    if (std::exchange(peer.problem, why) != why)
        warnings_.log(fmt::format("cannot reach member {} at '{}': {}", member.value,
                                  owner_.address_of(member), why));
    peer.queued = std::string();
    peer.lost = false;
    owner_.on_link_reset(member);
}

void Peers::queue(NodeId to, std::span<const std::byte> frame) {
    Peer& peer = peers_[to];
    if (peer.queued.size() > max_unsent || frame.size() > max_frame)
        peer.lost = true;
    else
        append_frame(peer.queued, frame);
}

void Peers::flush(LocalTime now) {
    for (auto& [member, peer] : peers_) {
        if (std::exchange(peer.lost, false)) owner_.on_link_reset(member);
        if (!peer.queued.empty()) send(member, peer, now);
    }
}

void Peers::send(NodeId member, Peer& peer, LocalTime now) {
    if (peer.open == 0) {
        if (peer.dialing == 0 && now >= peer.dial_at) dial(member, peer, now);
        return;
    }
    Link& link = links_.at(peer.open);
    Stream& stream = *link.stream;
    if (stream.unsent() > max_unsent) return close(link, "it reads too slowly");
    stream.output() += peer.queued;
    peer.queued.clear();
    link.used = true;
    stream.flush();
    if (!stream.problem().empty()) close(link, std::string(stream.problem()));
}

void Peers::dial(NodeId member, Peer& peer, LocalTime now) {
    peer.dial_at = now + redial_after;
    std::string address = owner_.address_of(member);
    if (address.empty()) address = peer.announced;
    if (address.empty()) return give_up(member, peer, "its address is not known");
    Result<std::unique_ptr<Stream>> stream = peer.dialer.dial(loop_, address, tls_);
    if (!stream) return give_up(member, peer, stream.error().message);
    if (!stream.value()) {
        peer.dial_at = now + lookup_polled_every;
        return;
    }
    Link& link = add_link(std::move(stream).value());
    link.stage = Stage::Upgrading;
    link.member = member;
    link.dialed = true;
    peer.dialing = link.id;
    link.stream->output() += upgrade_request(address);
    append_hello(link.stream->output(), own_);
    link.stream->flush();
    if (!link.stream->problem().empty()) close(link, std::string(link.stream->problem()));
}

LocalTime Peers::wake_at() const {
    LocalTime due = LocalTime::never();
    for (const auto& [member, peer] : peers_)
        if (!peer.queued.empty() && peer.open == 0 && peer.dialing == 0)
            due = std::min(due, peer.dial_at);
    return due;
}

void Peers::sweep(LocalTime now) {
    std::vector<std::uint64_t> silent;
    for (auto& [id, link] : links_) {
        if (now >= link.heard + silence_limit)
            silent.push_back(id);
        else if (link.stage == Stage::Open && !std::exchange(link.used, false))
            queue(link.member, {});
    }
    for (const std::uint64_t id : silent) close(links_.at(id), "it does not answer");
    std::erase_if(peers_, [now](const auto& entry) {
        const Peer& peer = entry.second;
        return peer.open == 0 && peer.dialing == 0 && peer.queued.empty() &&
               now > peer.dial_at + seconds(60);
    });
}

std::size_t Peers::connected() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(peers_, [](const auto& entry) { return entry.second.open != 0; }));
}

}  // namespace lockstep::serve
