#include "properties/facts/transfers.hpp"

#include <algorithm>
#include <iterator>
#include <variant>

namespace lockstep::properties {
namespace {

/// The assumed size of a log entry, and of the heading of a piece. Real ones are mostly smaller.
constexpr std::int64_t small_bytes = 128;
/// Heartbeats and calls may take half of a link that carries a snapshot.
constexpr std::int64_t share_of_pieces = 2;

}  // namespace

void Transfers::on(const Stamp& stamp, std::uint32_t group, const events::Event& event) {
    if (std::holds_alternative<events::Appended>(event))
        return add(stamp, small_bytes, small_bytes);
    const auto fresh = static_cast<std::int64_t>(pieces_.on(stamp, group, event));
    if (fresh > 0) add(stamp, (fresh + small_bytes + costs_.member_bytes) * share_of_pieces, fresh);
}

void Transfers::add(const Stamp& stamp, std::int64_t on_link, std::int64_t on_disk) {
    const Duration time = (costs_.link_per_kib * on_link + costs_.disk_per_kib * on_disk) / 1'024;
    std::vector<Sum>& sums = sums_[stamp.process];
    sums.push_back({stamp.at, sums.empty() ? time : sums.back().needed + time});
}

Duration Transfers::needed(sim::ProcessId server, sim::SimTime from) const {
    const std::vector<Sum>* sums = sums_.find(server);
    if (sums == nullptr) return {};
    const auto first = std::ranges::lower_bound(*sums, from, {}, &Sum::at);
    return sums->back().needed - (first == sums->begin() ? Duration() : std::prev(first)->needed);
}

}  // namespace lockstep::properties
