// The part of the model that pretends crashes of the holder, to measure the time to the next one.
#include "core/base/hash.hpp"
#include "extras/advisor/model/model.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::advisor {
namespace {

/// Draws one of parts_of(), each as often as its events come.
const Source* drawn_part(const Source& source, std::uint64_t luck) {
    if (source.added.empty()) return &source;
    double rest = all_in_a_month(source) * static_cast<double>(luck) / 0x1p64;
    for (const Source& part : source.added) {
        rest -= a_month(part);
        if (rest < 0) return &part;
    }
    return &source;
}

}  // namespace

void Model::probe() {
    const std::uint64_t luck = world_.luck(hash_name("probe"), shadow_count_, 0, 0);
    const auto spread_over = static_cast<std::uint64_t>(probe_gap_.ns);
    const Duration wait{static_cast<std::int64_t>(luck % spread_over)};
    next_probe_ = world_.now() + wait + probe_gap_ / 2;
    later(wait + probe_gap_ / 2, [this] { probe(); });
    if (!holds_ || !world_.up(holder_id_) || !service_->has_lock(held_by_)) return;
    const std::uint64_t number = ++shadow_count_;
    shadows_.emplace_back(number, Shadow{world_.now(), held_by_, service_->ends(held_by_)});
    resolve(number);
}

/// If the session would have expired by now, the next waiter gets the lock. Otherwise checks again
/// later.
void Model::resolve(std::uint64_t number) {
    const auto it = std::ranges::find(shadows_, number, &std::pair<std::uint64_t, Shadow>::first);
    if (it == shadows_.end() || service_->down()) return;
    const Shadow shadow = it->second;
    if (shadow.ends > world_.now()) {
        later(shadow.ends - world_.now(), [this, number] { resolve(number); });
        return;
    }
    shadows_.erase(it);
    resolved(shadow);
}

void Model::resolved(const Shadow& shadow) {
    const sim::SimTime now = world_.now();
    const sim::SimTime granted = service_->next_look(now + lease::wait_after_expiry(setting_));
    const sim::SimTime told = granted + links_.sync() + links_.one_way();
    raw_.crashes.push_back({shadow.crash, told - shadow.crash});
    // Compute how much a failover in this time would have added.
    const std::uint64_t luck = world_.luck(hash_name("failover"), shadow_count_, 0, 0);
    const Source& failovers = *drawn_part(conditions_.failovers, luck);
    if (!failovers.any()) return;
    const Duration down = Lengths(failovers, seed_, "pretended-failover").at(now);
    const auto room = static_cast<std::uint64_t>((now - shadow.crash).ns) + 1;
    const sim::SimTime up = shadow.crash + Duration{static_cast<std::int64_t>(luck % room)} + down;
    const sim::SimTime ends =
        setting_.failover_extends ? up + setting_.lease + setting_.expires_late : std::max(up, now);
    raw_.failovers.push_back({shadow.crash, std::max(ends - now, Duration{})});
}

void Model::extend_shadows() {
    constexpr int stalled_after = 8;  // extensions
    stalled_until_ = world_.now() + setting_.lease + setting_.expires_late;
    for (auto& [number, shadow] : shadows_) {
        shadow.ends = stalled_until_;
        if (++shadow.extensions == stalled_after) stalled_.push_back(shadow);
    }
    std::erase_if(shadows_, [](const auto& one) { return one.second.extensions == stalled_after; });
    resolve_stalled();
}

void Model::resolve_stalled() {
    if (stalled_.empty() || stalled_timer_ || service_->down()) return;
    if (stalled_until_ <= world_.now()) {
        for (const Shadow& shadow : std::exchange(stalled_, {})) resolved(shadow);
        return;
    }
    stalled_timer_ = true;
    later(stalled_until_ - world_.now(), [this] {
        stalled_timer_ = false;
        resolve_stalled();
    });
}

}  // namespace lockstep::advisor
