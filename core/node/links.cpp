#include "core/node/links.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::node {
namespace {

/// Once in so many sweeps, a member seeks the others and tells addresses.
constexpr std::uint64_t sweeps_per_search = 4;
constexpr Duration strangers_kept_for = seconds(60);
constexpr std::size_t problems_kept = 8;  ///< for each member

void note_link_problem(std::set<std::string>& noted, std::string text, LinkEffects& effects) {
    if (noted.size() >= problems_kept) noted.clear();
    if (noted.insert(text).second)
        effects.notes.push_back({LinkEffects::Note::Kind::Refusal, std::move(text)});
}

}  // namespace

LinkSettings link_settings_for(Duration election_max) {
    LinkSettings settings;
    // A link lasts through each silence that Raft tolerates. The limit is never below its default,
    // because the other end may send signs of life only at the default rate.
    settings.silence_limit = std::max(settings.silence_limit, election_max);
    // A dial that was lost in a cut must not hold up many elections. It needs four round trips.
    settings.dial_limit = std::min(settings.silence_limit, election_max * 2);
    settings.crossing = settings.dial_limit / 2;
    settings.sweep_every = std::min(settings.sweep_every, settings.dial_limit / 8);
    settings.redial_after = std::min(settings.redial_after, settings.dial_limit / 16);
    return settings;
}

Links::Links(Hello own, LinkSettings settings, const AddressBook& logged)
    : own_(std::move(own)),
      settings_(settings),
      logged_(logged),
      last_link_(settings.counters_from),
      sweeps_(settings.counters_from / sweeps_per_search * sweeps_per_search) {
    LOCKSTEP_ASSERT(own_.member && !own_.receiver, "member={} receiver={}", own_.member.value,
                    own_.receiver.value);
}

SendQueue Links::new_queue(NodeId member) const {
    return {{own_.cluster, member, 0, own_.groups}, settings_.queue};
}

Links::Peer& Links::peer_of(NodeId member) {
    const auto found = peers_.find(member);
    if (found != peers_.end()) return found->second;
    return peers_.emplace(member, Peer{new_queue(member)}).first->second;
}

Links::Link& Links::add_link(std::string address, LocalTime now) {
    last_link_ = last_link_.next();
    return links_[last_link_] = {last_link_, std::move(address), now};
}

// Opening a link.

LinkId Links::on_accepted(std::string remote, LocalTime now, LinkEffects& effects) {
    const LinkId id = add_link(std::move(remote), now).id;
    if (links_.size() > settings_.max_links) {
        const auto oldest = std::ranges::find_if(links_, [](const auto& entry) {
            return !entry.second.dialed && entry.second.stage != Stage::Open;
        });
        close(oldest->second,
              oldest->first == id ? "too many are connected" : "it did not say who it is", effects);
    }
    if (has(id)) effects.sends.push_back({id, encode_hello(own_)});
    return id;
}

void Links::on_dial_progress(LinkId id, LocalTime now) {
    if (has(id)) links_.at(id).heard = now;
}

void Links::on_connected(LinkId id, std::uint32_t version) {
    if (has(id)) links_.at(id).version = std::min(version, settings_.version);
}

bool Links::on_frame(LinkId id, std::span<const std::byte> frame,
                     std::optional<std::uint32_t> checksum, LocalTime now, LinkEffects& effects) {
    const auto found = links_.find(id);
    if (found == links_.end()) return false;
    Link& link = found->second;
    if (link.stage == Stage::Greeting) {
        greet(link, frame, now, effects);
        return false;
    }
    if (link.has_checksums() && checksum != checksum_of(frame)) {
        close(link, damaged_frame, effects);
        return false;
    }
    link.heard = now;
    if (frame.empty()) return false;
    const auto addresses = read_addresses(frame);
    if (addresses) take_addresses(*addresses);
    return !addresses;
}

void Links::greet(Link& link, std::span<const std::byte> frame, LocalTime now,
                  LinkEffects& effects) {
    const Result<Hello> read = read_hello(frame, own_);
    if (!read) return close(link, read.error().message, effects);
    const Hello& hello = read.value();
    link.heard = now;
    // Also a connection that went astray shows where its ends are.
    Peer& peer = peer_of(hello.member);
    peer.needed_at = now;
    if (std::exchange(peer.announced, hello.address) != hello.address) peer.sought = true;

    if (link.dialed) return answer(link, hello.member, now, effects);
    if (!hello.receiver) return close(link, "it runs a release before 0.3.0", effects);
    if (hello.receiver != own_.member)
        return close(link,
                     fmt::format("member {} expects member {} at this address, but this is member "
                                 "{}; if member {} is gone, remove it",
                                 hello.member.value, hello.receiver.value, own_.member.value,
                                 hello.receiver.value),
                     effects);
    link.member = hello.member;
    link.version = hello.version;
    open(link, now, effects);
}

/// The member `found` has introduced itself on a link that this member has dialed.
void Links::answer(Link& link, NodeId found, LocalTime now, LinkEffects& effects) {
    Hello hello = own_;
    hello.receiver = link.member;
    hello.version = link.version;
    effects.sends.push_back({link.id, encode_hello(hello)});
    if (found == link.member)
        open(link, now, effects);
    else
        close(link, fmt::format("member {} answers at its address", found.value), effects);
}

/// Of two crossing links, both members keep the one that the lower id has dialed.
bool Links::is_preferred(const Link& link) const {
    return link.dialed == (own_.member < link.member);
}

/// Returns false if the link has lost against another one, and is closed.
bool Links::open(Link& link, LocalTime now, LinkEffects& effects) {
    Peer& peer = peer_of(link.member);
    if (peer.open) {
        const Link& old = links_.at(peer.open);
        if (is_preferred(old) && !is_preferred(link) && now < old.opened + settings_.crossing) {
            forget(link.id, effects);
            return false;
        }
        forget(peer.open, effects);
        peer.queue.on_unsent(0);
        effects.resets.push_back(link.member);
    } else {
        effects.notes.push_back({LinkEffects::Note::Kind::Opened,
                                 fmt::format("connected with member {}{}", link.member.value,
                                             link.has_checksums() ? "" : ", without checksums")});
    }
    for (const auto& [address, other] : std::exchange(peer.dialing, {}))
        if (other != link.id) forget(other, effects);
    peer.open = link.id;
    peer.problems.clear();
    link.stage = Stage::Open;
    link.opened = now;
    tell_addresses(link, effects);
    return true;
}

// Closing a link.

void Links::on_closed(LinkId id, const std::string& why, LinkEffects& effects) {
    if (has(id)) close(links_.at(id), why, effects);
}

void Links::forget(LinkId id, LinkEffects& effects) {
    links_.erase(id);
    effects.closes.push_back(id);
}

void Links::close(const Link& link, const std::string& why, LinkEffects& effects) {
    const NodeId member = link.member;
    if (link.stage == Stage::Open) {
        Peer& peer = peers_.at(member);
        LOCKSTEP_ASSERT(peer.open == link.id, "open={} link={}", peer.open.value, link.id.value);
        peer.open = {};
        drop_frames(member, peer, effects);
        effects.notes.push_back(
            {LinkEffects::Note::Kind::Lost,
             fmt::format("lost the connection with member {}: {}", member.value, why)});
    } else if (link.dialed) {
        Peer& peer = peers_.at(member);
        peer.dialing.erase(link.address);
        if (peer.dialing.empty() && !peer.queue.empty()) drop_frames(member, peer, effects);
        note_link_problem(
            peer.problems,
            fmt::format("cannot reach member {} at '{}': {}", member.value, link.address, why),
            effects);
    } else if (!member) {
        effects.notes.push_back({LinkEffects::Note::Kind::Refusal,
                                 fmt::format("refused the server at {}: {}", link.address, why)});
    }
    forget(link.id, effects);
}

void Links::drop_frames(NodeId member, Peer& peer, LinkEffects& effects) {
    peer.queue = new_queue(member);
    effects.resets.push_back(member);
}

// Sending.

void Links::send(const Link& link, Blob frame, bool for_node, LinkEffects& effects) {
    std::optional<std::uint32_t> checksum;
    if (link.has_checksums()) checksum = checksum_of(frame.bytes());
    effects.sends.push_back({link.id, std::move(frame), for_node, checksum});
}

void Links::queue(NodeId to, Blob frame) {
    peer_of(to).queue.push(std::move(frame));
}

void Links::on_unsent(LinkId id, std::size_t bytes) {
    const auto found = links_.find(id);
    if (found != links_.end() && found->second.stage == Stage::Open)
        peers_.at(found->second.member).queue.on_unsent(bytes);
}

void Links::flush(LocalTime now, LinkEffects& effects) {
    for (auto& [member, peer] : peers_) {
        if (peer.wants_dial() && now >= peer.dial_at) dial(member, peer, now, effects);
        if (!peer.open || !peer.queue.can_take()) continue;
        peer.queue.take(taken_);
        Link& link = links_.at(peer.open);
        for (Blob& frame : taken_) send(link, std::move(frame), true, effects);
        taken_.clear();
        link.used = true;
    }
}

LocalTime Links::wake_at() const {
    LocalTime due = LocalTime::never();
    for (const auto& [member, peer] : peers_) {
        if (peer.wants_dial()) due = std::min(due, peer.dial_at);
        if (peer.open && peer.queue.can_take()) due = std::min(due, links_.at(peer.open).opened);
    }
    return due;
}

// Finding members.

/// Tries all addresses at once, because a dial to an old one may take long to fail.
void Links::dial(NodeId member, Peer& peer, LocalTime now, LinkEffects& effects) {
    peer.dial_at = now + settings_.redial_after;
    peer.needed_at = now;
    peer.sought = false;
    std::set<std::string> addresses{peer.announced, peer.reported};
    for (const auto& [id, address] : logged_.addresses())
        if (id == member) addresses.insert(address);
    for (const std::string& address : addresses) {
        if (address.empty() || peer.dialing.contains(address)) continue;
        Link& link = add_link(address, now);
        link.member = member;
        link.dialed = true;
        peer.dialing[address] = link.id;
        effects.dials.push_back({link.id, member, address});
    }
    if (!peer.dialing.empty() || peer.queue.empty()) return;
    drop_frames(member, peer, effects);
    note_link_problem(peer.problems,
                      fmt::format("cannot reach member {}: its address is not known", member.value),
                      effects);
}

/// Tells only of open links. So no address goes round after its member has left it.
void Links::tell_addresses(Link& link, LinkEffects& effects) {
    Addresses addresses;
    for (const auto& [member, peer] : peers_)
        if (peer.open && member != link.member && !peer.announced.empty())
            addresses.emplace(member, peer.announced);
    if (addresses.empty()) return;
    send(link, encode_addresses(addresses), false, effects);
    link.used = true;
}

void Links::take_addresses(const Addresses& addresses) {
    for (const auto& [member, address] : addresses) {
        const auto found = peers_.find(member);
        if (found != peers_.end() && std::exchange(found->second.reported, address) != address)
            found->second.sought = true;
    }
}

void Links::seek_members(LocalTime now) {
    for (const auto& [member, address] : logged_.addresses()) {
        if (member == own_.member) continue;
        Peer& peer = peer_of(member);
        peer.sought = true;
        peer.needed_at = now;
    }
    std::erase_if(peers_, [now](const auto& entry) {
        const Peer& peer = entry.second;
        return !peer.open && peer.dialing.empty() && peer.queue.empty() &&
               now > peer.needed_at + strangers_kept_for;
    });
}

// Signs of life.

void Links::on_input(LinkId id, LocalTime now) {
    const auto found = links_.find(id);
    if (found != links_.end() && found->second.stage == Stage::Open) found->second.heard = now;
}

void Links::sweep(LocalTime now, LinkEffects& effects) {
    const bool searches = sweeps_++ % sweeps_per_search == 0;
    for (auto next = links_.begin(); next != links_.end();) {
        Link& link = (next++)->second;
        const bool dialing = link.dialed && link.stage != Stage::Open;
        if (now >= link.heard + (dialing ? settings_.dial_limit : settings_.silence_limit)) {
            // Another address may be just as silent, so the frames would never be given up.
            if (dialing && !peers_.at(link.member).queue.empty())
                drop_frames(link.member, peers_.at(link.member), effects);
            close(link, "it does not answer", effects);
        } else if (link.stage == Stage::Open && !is_busy(link.id)) {
            if (searches) tell_addresses(link, effects);
            if (!std::exchange(link.used, false)) send(link, Blob(), false, effects);
        }
    }
    if (searches) seek_members(now);
}

NodeId Links::member_of(LinkId id) const {
    const auto found = links_.find(id);
    const bool greeted = found != links_.end() && found->second.stage != Stage::Greeting;
    return greeted ? found->second.member : NodeId();
}

std::string Links::announced_on(LinkId id) const {
    const auto found = peers_.find(member_of(id));
    return found != peers_.end() ? found->second.announced : std::string();
}

bool Links::has_checksums(LinkId id) const {
    const auto found = links_.find(id);
    return found != links_.end() && found->second.has_checksums();
}

bool Links::is_busy(LinkId id) const {
    const auto found = peers_.find(member_of(id));
    return found != peers_.end() && found->second.open == id && found->second.queue.has_waiting();
}

std::size_t Links::connected() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(peers_, [](const auto& entry) { return bool(entry.second.open); }));
}

}  // namespace lockstep::node
