// The part of the model that decides when renewals are computed instead of simulated.
#include "extras/advisor/model/model.hpp"

#include <algorithm>

namespace lockstep::advisor {

void Model::use_fast_forward() {
    if (!fast_forward_.emplace(setting_, conditions_, seed_, raw_.bin).possible())
        fast_forward_.reset();
}

void Model::hurry(Duration span) {
    constexpr std::int64_t probes = 4'000;
    // Fewer than 400 takeovers would leave their p99 without an upper bound.
    probe_gap_ = std::max(span / probes, std::min(probe_every, span / (probes / 4)));
    // A client that holds the lock again, and has renewed several times, has nothing else to send.
    aftermath_ = std::min(aftermath_, std::max(setting_.renew_every, setting_.retry_every) * 8);
    service_->skip_old_looks();
    if (fast_forward_) fast_forward_->leap_in_strides();
}

/// Call it when something begins that may make the client send other requests than renewals.
void Model::unsettle(Duration length) {
    settled_at_ = std::max(settled_at_, world_.now() + length + aftermath_);
}

void Model::on_idle(Duration wait) {
    const sim::SimTime now = world_.now();
    if (!fast_forward_ || now < settled_at_ || !holder_lives() || losing_) return;
    FastForward& forward = *fast_forward_;
    // The one message is the answer that the holder is handling.
    if (!service_->has_lock(held_by_) || world_.network().in_flight() != 1) return;
    const sim::SimTime until =
        std::min(next_probe_, *std::min_element(next_at_.begin() + Outages, next_at_.end()));
    while (coming_pauses_.back().at < until) draw_pause(until);
    const auto leap = forward.leap(now + forward.simulated(wait), until, coming_pauses_);
    holder_->postpone(forward.on_clock(leap.by));
    service_->postpone(leap.by);
    if (leap.pauses == 0) return;
    for (std::size_t i = 0; i < leap.pauses; ++i) {
        count(coming_pauses_.front(), Harm::Kind::Pause);
        coming_pauses_.pop_front();
    }
    arm_pause();
}

}  // namespace lockstep::advisor
