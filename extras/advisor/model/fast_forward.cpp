#include "extras/advisor/model/fast_forward.hpp"

#include "core/base/hash.hpp"
#include "extras/advisor/model/service.hpp"
#include "sim/network.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {
namespace {

constexpr std::int64_t full_rate = 1'000'000;

}  // namespace

FastForward::FastForward(const lease::Setting& setting, const Conditions& conditions,
                         std::uint64_t seed, Duration bin)
    : prng_(hash_words(seed, hash_name("fast-forward"))),
      clock_rate_(full_rate - conditions.drift.value),
      bin_(bin) {
    const auto earliest = [&](Duration wait) {
        return simulated(wait * (100 - setting.jitter_percent) / 100);
    };
    const Duration every = std::min(setting.renew_every, told_ttl(setting) / 3);
    shortest_wait_ = earliest(every);
    longest_wait_ = simulated(every);
    const bool measured = conditions.round_trip.any();
    slowest_answer_ = measured ? longest_of(conditions.round_trip) : sim::DelayModel{}.max * 2;
    // Without round trips, Links keeps the delay of the last answer that waited for the disk.
    if (setting.renewals_write || !measured) slowest_answer_ += longest_of(conditions.disk);
    slowest_answer_ += microseconds(1);  // covers the rounding of clocks
    // One standstill may delay a renewal, and another its answer.
    const Duration lasts = std::min(simulated(setting.believes_for()), setting.lease);
    harmless_ = (lasts - longest_wait_ - slowest_answer_) / 2;
    const Duration until_resent = std::min(earliest(setting.retry_every), shortest_wait_);
    unnoticed_ = until_resent - slowest_answer_;
    if (unnoticed_.ns > 0) return;
    // A repeated renewal costs no lease here. If it is rare, it changes no figure, either.
    unnoticed_ = until_resent - seldom_exceeded(conditions.disk) -
                 (measured ? seldom_exceeded(conditions.round_trip) : sim::DelayModel{}.max * 2);
}

Duration FastForward::simulated(Duration on_clock) const {
    const __int128 ns = static_cast<__int128>(on_clock.ns) * full_rate / clock_rate_;
    return {static_cast<std::int64_t>(std::min<__int128>(ns, INT64_MAX / 4))};
}

Duration FastForward::on_clock(Duration simulated) const {
    return {
        static_cast<std::int64_t>(static_cast<__int128>(simulated.ns) * clock_rate_ / full_rate)};
}

sim::SimTime FastForward::look_ahead(sim::SimTime until, const std::deque<Occurrence>& pauses) {
    standstills_.clear();
    Duration longest{};
    std::size_t count = 0;
    for (const Occurrence& pause : pauses) {
        if (pause.at >= until) break;
        if (standstills_.empty() || pause.at > standstills_.back().to)
            standstills_.push_back({pause.at, pause.at});
        Standstill& last = standstills_.back();
        last.to = std::max(last.to, pause.at + pause.length);
        last.pauses = ++count;
        if (last.to - last.from >= harmless_)
            until = last.from;
        else
            longest = std::max(longest, last.to - last.from);
    }
    standstills_.push_back({sim::SimTime::never(), sim::SimTime::never()});
    // Standstills may delay the computed renewal, the simulated one, and the answer to that.
    return until - (longest * 3 + longest_wait_ + slowest_answer_);
}

FastForward::Leap FastForward::leap(sim::SimTime due, sim::SimTime until,
                                    const std::deque<Occurrence>& pauses) {
    const sim::SimTime first = due;
    const sim::SimTime limit = look_ahead(until, pauses);
    Leap made;
    const Standstill* next = standstills_.data();  // the first that is not over when `due` comes
    const auto pass_standstills = [&] {
        for (; next->to < due; ++next) {
            bin_at(next->from).without_holder += next->to - next->from;
            made.pauses = next->pauses;
        }
    };
    if (due < limit) pass_standstills();
    while (due < limit) {
        if (strides_) {
            due = stride(due, std::min(next->from, limit));
            made.by = due - first;
        }
        const bool delayed = next->from <= due;
        const sim::SimTime sent = delayed ? next->to : due;
        for (const auto* it = next + (delayed ? 1 : 0); it->from <= sent + slowest_answer_; ++it)
            if (it->to - it->from >= unnoticed_) return made;
        ++bin_at(sent).counts.renewals;
        due = sent + prng_.between(shortest_wait_, longest_wait_);
        made.by = due - first;
        pass_standstills();
    }
    return made;
}

sim::SimTime FastForward::stride(sim::SimTime due, sim::SimTime end) {
    constexpr std::int64_t fewest = 4;
    const Duration spread = longest_wait_ - shortest_wait_;
    while (due < end) {
        const std::int64_t fit = (end - due - slowest_answer_).ns / longest_wait_.ns - 1;
        if (fit < fewest) break;
        const std::int64_t in_bin = (bin_.ns - due.ns % bin_.ns) / longest_wait_.ns + 1;
        const std::int64_t count = std::min(fit, in_bin);
        bin_at(due).counts.renewals += static_cast<std::uint64_t>(count);
        // This has the mean and the variance of the sum of `count` waits.
        const Duration noise =
            spread * static_cast<std::int64_t>(std::sqrt(static_cast<double>(count)));
        due = due + shortest_wait_ * count + (spread * count - noise) / 2 +
              prng_.between(Duration{}, noise);
    }
    return due;
}

Bin& FastForward::bin_at(sim::SimTime at) {
    // Times hardly ever go back, so a search from the end is faster than a division.
    while (at.ns >= static_cast<std::int64_t>(bins_.size()) * bin_.ns) bins_.emplace_back();
    std::size_t number = bins_.size() - 1;
    while (at.ns < static_cast<std::int64_t>(number) * bin_.ns) --number;
    return bins_[number];
}

void FastForward::add_to(Bin& bin, std::size_t number) const {
    if (number >= bins_.size()) return;
    bin.counts.renewals += bins_[number].counts.renewals;
    bin.without_holder += bins_[number].without_holder;
}

}  // namespace lockstep::advisor
