#include "properties/facts/transfers.hpp"

#include <algorithm>
#include <iterator>
#include <variant>

namespace lockstep::properties {
namespace {

/// Generous for an entry, and for the heading of a piece.
constexpr std::int64_t small_bytes = 128;
/// Heartbeats and calls may take half of a link that carries a snapshot.
constexpr std::int64_t share_of_pieces = 2;

}  // namespace

void Transfers::count(const Stamp& stamp, std::uint32_t group, const events::Event& event) {
    if (std::holds_alternative<events::Appended>(event)) {
        add(stamp, small_bytes);
    } else if (std::holds_alternative<events::BecameLeader>(event)) {
        taken_[group] = {};  // another leader has another snapshot
    } else if (std::holds_alternative<events::SnapshotInstalled>(event) ||
               std::holds_alternative<events::Recovered>(event)) {
        taken_[group][stamp.process] = 0;
    } else if (const auto* piece = std::get_if<events::SnapshotPieceTaken>(&event)) {
        std::uint64_t& taken = taken_[group][stamp.process];
        if (piece->bytes <= taken) return;
        const auto fresh = static_cast<std::int64_t>(piece->bytes - taken);
        taken = piece->bytes;
        add(stamp, (fresh + small_bytes + member_bytes_) * share_of_pieces);
    }
}

void Transfers::add(const Stamp& stamp, std::int64_t bytes) {
    std::vector<Sum>& sums = sums_[stamp.process];
    sums.push_back({stamp.at, bytes + (sums.empty() ? 0 : sums.back().bytes)});
}

Duration Transfers::needed(sim::ProcessId server, sim::SimTime from) const {
    const std::vector<Sum>* sums = sums_.find(server);
    if (sums == nullptr) return {};
    const auto first = std::ranges::lower_bound(*sums, from, {}, &Sum::at);
    const std::int64_t before = first == sums->begin() ? 0 : std::prev(first)->bytes;
    return per_kib_ * (sums->back().bytes - before) / 1'024;
}

}  // namespace lockstep::properties
