#pragma once

#include <compare>
#include <cstdint>

namespace lockstep {

/// A span of time in nanoseconds. Covers 292 years in either direction.
struct Duration {
    std::int64_t ns = 0;

    constexpr auto operator<=>(const Duration&) const = default;
    // g++ needs two jumps for a comparison that goes through <=>.
    constexpr bool operator<(const Duration& o) const { return ns < o.ns; }
    constexpr bool operator<=(const Duration& o) const { return ns <= o.ns; }
    constexpr bool operator>(const Duration& o) const { return ns > o.ns; }
    constexpr bool operator>=(const Duration& o) const { return ns >= o.ns; }
    constexpr Duration operator-() const { return {-ns}; }
    constexpr Duration& operator+=(Duration o) {
        ns += o.ns;
        return *this;
    }
    constexpr Duration& operator-=(Duration o) {
        ns -= o.ns;
        return *this;
    }
    friend constexpr Duration operator+(Duration a, Duration b) { return {a.ns + b.ns}; }
    friend constexpr Duration operator-(Duration a, Duration b) { return {a.ns - b.ns}; }
    friend constexpr Duration operator*(Duration a, std::int64_t k) { return {a.ns * k}; }
    friend constexpr Duration operator/(Duration a, std::int64_t k) { return {a.ns / k}; }
    static constexpr Duration max() { return {INT64_MAX}; }
};

constexpr Duration nanoseconds(std::int64_t n) {
    return {n};
}
constexpr Duration microseconds(std::int64_t n) {
    return {n * 1'000};
}
constexpr Duration milliseconds(std::int64_t n) {
    return {n * 1'000'000};
}
constexpr Duration seconds(std::int64_t n) {
    return {n * 1'000'000'000};
}

/// A point in time on one kind of clock. Times of different kinds of clocks cannot be mixed.
template <class Tag>
struct Instant {
    std::int64_t ns = 0;

    constexpr auto operator<=>(const Instant&) const = default;
    constexpr bool operator<(const Instant& o) const { return ns < o.ns; }
    constexpr bool operator<=(const Instant& o) const { return ns <= o.ns; }
    constexpr bool operator>(const Instant& o) const { return ns > o.ns; }
    constexpr bool operator>=(const Instant& o) const { return ns >= o.ns; }
    friend constexpr Instant operator+(Instant a, Duration d) { return {a.ns + d.ns}; }
    friend constexpr Instant operator-(Instant a, Duration d) { return {a.ns - d.ns}; }
    friend constexpr Duration operator-(Instant a, Instant b) { return {a.ns - b.ns}; }
    static constexpr Instant never() { return {INT64_MAX}; }
};

/// A reading of a process's monotonic clock. It cannot be compared with readings of another
/// process, or with readings from before a restart.
using LocalTime = Instant<struct LocalClock>;
/// The time of day on a process's clock. It may jump forwards or backwards.
using WallTime = Instant<struct WallClock>;

inline constexpr std::int64_t million = 1'000'000;

/// Parts per million, for drift bounds: 10'000 is 1%.
struct Ppm {
    std::int64_t value = 0;
    constexpr auto operator<=>(const Ppm&) const = default;
};

/// d x (1 - bound), rounded down. While another clock measures the span d, at least this much time
/// passes on this process's clock.
constexpr Duration shrink(Duration d, Ppm bound) {
    const auto scaled = static_cast<__int128>(d.ns) * (1'000'000 - bound.value);
    return {static_cast<std::int64_t>(scaled / 1'000'000)};
}

/// d / (1 - bound), rounded up. While another clock measures the span d, at most this much time
/// passes on this process's clock.
constexpr Duration stretch(Duration d, Ppm bound) {
    const auto scaled = static_cast<__int128>(d.ns) * 1'000'000;
    const std::int64_t rate = 1'000'000 - bound.value;
    return {static_cast<std::int64_t>((scaled + rate - 1) / rate)};
}

}  // namespace lockstep
