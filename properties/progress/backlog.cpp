#include "properties/progress/backlog.hpp"

#include <cstdint>
#include <utility>

namespace lockstep::properties {

void Backlog::follow(sim::SimTime now, LogIndex index, bool is_old) {
    exists_ = is_old;
    if (!is_old) answered_at_.clear();
    // A new leader may report an index that its predecessor had reached.
    per_entry_ = index > commit_ ? (now - committed_at_) /
                                       static_cast<std::int64_t>(index.value - commit_.value)
                                 : Duration();
}

std::optional<Backlog::Copy> Backlog::answered(sim::SimTime now, const Answer& answer) {
    if (std::exchange(applied_at_, sim::SimTime::never()) != now) return std::nullopt;
    const auto [known, is_first] = answered_at_.try_emplace(answer, now);
    if (is_first) return std::nullopt;
    return Copy{per_entry_, std::exchange(known->second, now)};
}

}  // namespace lockstep::properties
