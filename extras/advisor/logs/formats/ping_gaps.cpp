#include "extras/advisor/logs/formats/ping_gaps.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::logs {
namespace {

/// Sequence numbers have 16 bits. A number this far ahead belongs to a late answer.
constexpr std::uint16_t late_from = 0xff00;

Duration for_packets(Duration each, std::uint64_t packets) {
    const __int128 ns = static_cast<__int128>(each.ns) * packets;
    return {static_cast<std::int64_t>(std::clamp<__int128>(ns, 0, TimeAxis::longest.ns))};
}

}  // namespace

void PingRun::answered(std::optional<std::uint64_t> sequence, std::optional<Duration> sent,
                       std::uint64_t line) {
    std::uint64_t missing = unnumbered_;
    if (sequence) {
        const auto number = static_cast<std::uint16_t>(*sequence);
        const auto ahead = static_cast<std::uint16_t>(number - expected_.value_or(number));
        const bool starts_again = ahead >= 0x8000 && number <= 1;
        if (ahead >= late_from && !starts_again) {
            if (!gaps_.empty() && --gaps_.back().packets == 0) gaps_.pop_back();
            return;
        }
        if (!starts_again) missing = std::max<std::uint64_t>(missing, ahead);
        expected_ = static_cast<std::uint16_t>(number + 1);
    }
    if (missing > 0) gaps_.push_back({missing, line, last_sent_, sent});
    packets_ += missing + 1;
    unnumbered_ = numbered_ = 0;
    last_sent_ = sent;
    if (first_sent_) return;
    first_sent_ = sent;
    packets_at_first_ = packets_;
}

void PingRun::unanswered(std::optional<std::uint64_t> sequence, bool waited_for_timeout) {
    waits_ = waits_ || waited_for_timeout;
    if (!sequence) {
        ++unnumbered_;
        return;
    }
    if (!expected_) expected_ = static_cast<std::uint16_t>(*sequence);
    const auto ahead = static_cast<std::uint16_t>(*sequence - *expected_);
    if (ahead < late_from) numbered_ = std::max<std::uint64_t>(numbered_, ahead + 1U);
}

void PingRun::summary(std::uint64_t sent, std::uint64_t received, Duration took) {
    std::uint64_t at_end = sent - received;
    for (const PingGap& gap : gaps_) at_end -= std::min(at_end, gap.packets);
    numbered_ = at_end;
    if (took.ns > 0 && sent > 1 && sent <= INT64_MAX)
        summary_interval_ = took / static_cast<std::int64_t>(sent - 1);
}

std::optional<Duration> PingRun::interval() const {
    if (!first_sent_ || !last_sent_ || *last_sent_ <= *first_sent_) return summary_interval_;
    Duration span = *last_sent_ - *first_sent_;
    auto packets = static_cast<std::int64_t>(packets_ - packets_at_first_);
    // Windows, which has no sequence numbers, sends more slowly while it waits for answers.
    for (const PingGap& gap : gaps_) {
        if (expected_ || !gap.after || !gap.before) continue;
        span = span - (*gap.before - *gap.after);
        packets -= static_cast<std::int64_t>(gap.packets + 1);
    }
    return packets > 0 && span.ns > 0 ? span / packets : seconds(1);
}

PingRun::Outcome PingRun::end(std::uint64_t line) {
    if (const std::uint64_t missing = std::max(numbered_, unnumbered_); missing > 0) {
        gaps_.push_back({missing, line, last_sent_, std::nullopt});
    }
    const Duration each = interval().value_or(seconds(1));
    Duration took = for_packets(each, packets_);
    for (PingGap& gap : gaps_) {
        // Windows waits 4 s for an answer, and up to a second until the next packet.
        gap.length = for_packets(waits_ ? seconds(5) : each, gap.packets);
        if (gap.after && gap.before) {
            const Duration silence = std::max(*gap.before - *gap.after, Duration{});
            gap.length =
                silence - std::min(each, silence / static_cast<std::int64_t>(gap.packets + 1));
        }
        gap.at = gap.before ? *gap.before - gap.length : gap.after.value_or(Duration{}) + each;
        took = std::max(took, gap.length);
    }
    const bool guessed = !interval();
    return {std::move(gaps_), took, guessed};
}

}  // namespace lockstep::logs
