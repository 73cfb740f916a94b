#include "core/holder/servers.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::holder {
namespace {

/// A server that lags can list old members, so the last few that have left are still tried.
constexpr std::ptrdiff_t former_members_kept = 4;
/// A cluster has fewer members. Whatever else answers must not fill the memory.
constexpr std::size_t most_learned = 128;
constexpr std::size_t longest_detour = 2;

}  // namespace

Servers::Servers(const Terms& terms)
    : entries_(terms.servers), given_(terms.servers), learns_(!terms.addresses.empty()) {
    LOCKSTEP_ASSERT(given_ > 0 && (!learns_ || terms.addresses.size() == given_),
                    "servers={} addresses={}", given_, terms.addresses.size());
    for (std::size_t server = 0; server < given_; ++server)
        entries_[server] = {learns_ ? terms.addresses[server] : "", true};
}

std::string Servers::learned_address(std::size_t server) const {
    return server < given_ ? "" : entries_[server].address;
}

Servers::Rank Servers::rank_of(std::size_t server) const {
    const Entry& entry = entries_[server];
    if (server >= given_ && entry.address.empty()) return Rank::Unused;
    if (entry.left != 0) return Rank::Former;
    return entry.is_trusted ? Rank::Trusted : Rank::Untried;
}

std::size_t Servers::count() const {
    std::size_t count = 0;
    for (std::size_t server = 0; server < entries_.size(); ++server)
        count += rank_of(server) < Rank::Former ? 1 : 0;
    return std::max<std::size_t>(count, 1);
}

std::vector<std::string> Servers::members() const {
    std::vector<std::string> listed;
    for (const Entry& entry : entries_)
        if (entry.is_listed) listed.push_back(entry.address);
    return listed;
}

void Servers::on_answer(std::size_t server) {
    entries_[server].is_trusted = true;
    failures_ = detour_ = 0;
    for (Entry& entry : entries_) entry.has_failed = false, entry.stranger_at.reset();
}

void Servers::note_stranger(std::size_t server, std::optional<LocalTime> now) {
    entries_[server].stranger_at = now;
}

bool Servers::has_only_strangers() const {
    for (std::size_t server = 0; server < entries_.size(); ++server)
        if (rank_of(server) < Rank::Former && !is_stranger(server)) return false;
    return all_strangers_at().has_value();
}

std::optional<LocalTime> Servers::all_strangers_at() const {
    std::optional<LocalTime> oldest;
    for (std::size_t server = 0; server < entries_.size(); ++server) {
        const std::optional<LocalTime>& at = entries_[server].stranger_at;
        if (!at && rank_of(server) == Rank::Trusted) return std::nullopt;
        if (at && (!oldest || *at < *oldest)) oldest = at;
    }
    return oldest;
}

void Servers::use_oldest_stranger() {
    for (std::size_t server = 0; server < entries_.size(); ++server)
        if (is_stranger(server) && entries_[server].stranger_at < entries_[current_].stranger_at)
            current_ = server;
}

void Servers::on_failure(std::size_t server) {
    if (server != current_) return;
    std::size_t trusted = 0;
    for (std::size_t other = 0; other < entries_.size(); ++other)
        trusted += rank_of(other) == Rank::Trusted ? 1 : 0;
    // A single address may be a balancer, whose next connection goes to another server.
    if (++failures_ == 1 && trusted == 1 && rank_of(server) == Rank::Trusted) return;
    entries_[server].has_failed = true;
    // Each address that is out of reach costs a timeout, in which a trusted one may have recovered.
    detour_ = rank_of(server) == Rank::Trusted ? 0 : detour_ + 1;
    for (std::size_t other = 0; other < entries_.size() && detour_ >= longest_detour; ++other)
        if (rank_of(other) == Rank::Trusted) entries_[other].has_failed = false;
    const auto best = [this] {
        std::pair found(Rank::Unused, current_);
        for (std::size_t step = 1; step <= entries_.size(); ++step) {
            const std::size_t next = (current_ + step) % entries_.size();
            if (!entries_[next].has_failed && rank_of(next) < found.first)
                found = {rank_of(next), next};
        }
        return found;
    };
    if (best().first == Rank::Unused)
        for (Entry& entry : entries_) entry.has_failed = false;
    current_ = best().second;
}

void Servers::hear_of(const std::vector<std::string>& members) {
    for (const std::string& address : members) {
        if (!learns_ || address.empty() ||
            std::ranges::contains(entries_, address, &Entry::address))
            continue;
        const auto free = std::ranges::find(entries_, "", &Entry::address);
        if (free != entries_.end())
            *free = {.address = address, .is_listed = true};
        else if (entries_.size() < given_ + most_learned)
            entries_.push_back({.address = address, .is_listed = true});
    }
}

void Servers::learn(const std::vector<std::string>& members) {
    if (!learns_ || members.empty()) return;
    hear_of(members);
    ++listings_;
    for (Entry& entry : entries_) {
        const bool listed = !entry.address.empty() && std::ranges::contains(members, entry.address);
        if (listed) entry.left = 0;
        if (std::exchange(entry.is_listed, listed) && !listed) entry.left = listings_;
    }
    for (std::size_t server = given_; server < entries_.size(); ++server) {
        const std::uint64_t left = entries_[server].left;
        const auto left_later = [left](const Entry& other) { return other.left > left; };
        if (left != 0 && server != current_ &&
            std::ranges::count_if(entries_, left_later) >= former_members_kept)
            entries_[server] = {};
    }
}

}  // namespace lockstep::holder
