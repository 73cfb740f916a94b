#pragma once

#include "core/base/format.hpp"
#include "core/base/time.hpp"

#include <cstdint>
#include <string>

namespace lockstep {

/// Formats a duration in seconds, whatever its size: "12 s", "3.500 s", "0.000040 s".
inline std::string span_in_seconds(Duration span) {
    constexpr std::int64_t second = 1'000'000'000;
    constexpr std::int64_t millisecond = 1'000'000;
    if (span.ns < 0) return "-" + span_in_seconds(-span);
    if (span.ns % second == 0) return fmt::format("{} s", span.ns / second);
    if (span.ns >= 100 * millisecond || span.ns % millisecond == 0)
        return fmt::format("{}.{:03} s", span.ns / second, span.ns % second / millisecond);
    return span.ns >= 1'000 ? fmt::format("0.{:06} s", span.ns / 1'000)
                            : fmt::format("0.{:09} s", span.ns);
}

}  // namespace lockstep
