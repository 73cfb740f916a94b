#include "core/node/tenures.hpp"

#include <variant>

namespace lockstep::node {

void Tenures::note(const events::Event& event, const lock::Table& table, Term leads_in,
                   LocalTime now) {
    if (const auto* applied = std::get_if<events::Applied>(&event)) {
        if (std::exchange(applied_, applied->index).next() != applied->index) in_snapshot_ = {now};
        applied_term_ = applied->term;
    } else if (const auto* granted = std::get_if<events::Granted>(&event)) {
        forget_some(table);
        const bool own = applied_term_ == leads_in;
        tenures_.emplace_hint(tenures_.end(), Key(granted->token, granted->lock),
                              Tenure{now, own, own ? leads_in : Term()});
    } else if (const auto* released = std::get_if<events::Released>(&event)) {
        tenures_.erase({released->token, released->lock});
    }
}

Tenures::Tenure& Tenures::of(lock::Hold hold) {
    const auto found = tenures_.find({hold.token, hold.lock});
    return found == tenures_.end() ? in_snapshot_ : found->second;
}

/// No event names the locks of a session that ends. So each new grant pays for a look at old ones,
/// once a fifth of them must have ended.
void Tenures::forget_some(const lock::Table& table) {
    if (tenures_.size() * 4 <= (table.size() - table.session_count()) * 5) return;
    auto next = tenures_.upper_bound(looked_at_);
    for (int left = 3; left > 0 && !tenures_.empty(); --left) {
        if (next == tenures_.end()) next = tenures_.begin();
        looked_at_ = next->first;
        const bool lasts = table.token_of(looked_at_.second) == looked_at_.first;
        next = lasts ? std::next(next) : tenures_.erase(next);
    }
}

}  // namespace lockstep::node
