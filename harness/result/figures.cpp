#include "harness/result/figures.hpp"

#include <algorithm>
#include <numeric>

namespace lockstep::harness {
namespace {

// Buckets 0 to 100 stand for as many microseconds. Each further decade has the digits 11 to 100.
constexpr std::size_t highest_digits = 100;
constexpr std::size_t buckets_per_decade = 90;

Duration latency_of_bucket(std::size_t bucket) {
    Duration unit = microseconds(1);
    for (; bucket > highest_digits; bucket -= buckets_per_decade) unit = unit * 10;
    return unit * static_cast<std::int64_t>(bucket);
}

std::uint64_t scaled_ratio(std::uint64_t count, std::uint64_t scale, std::uint64_t divisor) {
    if (divisor == 0) return 0;
    return static_cast<std::uint64_t>(
        (static_cast<unsigned __int128>(count) * scale + divisor / 2) / divisor);
}

bool is_longer(const TimeWithoutService& a, const TimeWithoutService& b) {
    return a.length > b.length || (a.length == b.length && a.seed < b.seed);
}

}  // namespace

void Latencies::add(Duration latency) {
    std::size_t bucket = 0;
    std::uint64_t digits = (static_cast<std::uint64_t>(latency.ns) + 999) / 1'000;
    for (; digits > highest_digits; bucket += buckets_per_decade) digits = (digits + 9) / 10;
    bucket = std::min(bucket + digits, buckets - 1);
    if (bucket >= counts.size()) counts.resize(bucket + 1);
    ++counts[bucket];
}

std::uint64_t Latencies::total() const {
    return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

std::optional<Duration> Latencies::percentile(std::uint64_t percent) const {
    const std::uint64_t rank = std::max<std::uint64_t>(1, (total() * percent + 99) / 100);
    std::uint64_t seen = 0;
    for (std::size_t bucket = 0; bucket < counts.size(); ++bucket) {
        seen += counts[bucket];
        if (seen >= rank) return latency_of_bucket(bucket);
    }
    return std::nullopt;
}

Latencies& Latencies::operator+=(const Latencies& other) {
    counts.resize(std::max(counts.size(), other.counts.size()));
    for (std::size_t i = 0; i < other.counts.size(); ++i) counts[i] += other.counts[i];
    return *this;
}

std::uint64_t Figures::milli_grants_per_second() const {
    return scaled_ratio(grants(), static_cast<std::uint64_t>(seconds(1'000).ns),
                        static_cast<std::uint64_t>(measured.ns));
}

std::uint64_t Figures::milli_messages_per_grant() const {
    return scaled_ratio(messages, 1'000, grants());
}

Figures& Figures::operator+=(const Figures& other) {
    if (other.runs == 0) return *this;
    if (runs == 0 || is_longer(other.without_service, without_service))
        without_service = other.without_service;
    if (other.without_work && (!without_work || is_longer(*other.without_work, *without_work)))
        without_work = other.without_work;
    runs += other.runs;
    measured += other.measured;
    messages += other.messages;
    acquires += other.acquires;
    not_granted += other.not_granted;
    still_waiting += other.still_waiting;
    longest_queue = std::max(longest_queue, other.longest_queue);
    return *this;
}

}  // namespace lockstep::harness
