#pragma once

#include "extras/advisor/logs/series/read.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <vector>

namespace lockstep::test::program_logs {

using Micros = std::vector<std::int64_t>;

inline lockstep::logs::Series single(const Result<std::vector<lockstep::logs::Series>>& read) {
    if (!read) FAIL(read.error().file << ":" << read.error().line << ": " << read.error().message);
    REQUIRE(read.value().size() == 1);
    return read.value().front();
}

inline lockstep::logs::Series series_in(const std::string& text) {
    return single(lockstep::logs::read_text("log", text, {}));
}

inline Micros micros_of(const lockstep::logs::Series& series) {
    Micros all;
    for (const auto& point : series.points) all.push_back(point.length.ns / 1'000);
    return all;
}

/// Returns the first line that was reported as unreadable, or 0.
inline std::uint32_t unreadable_line(const lockstep::logs::Series& series) {
    for (const auto& skipped : series.skipped)
        if (skipped.unreadable) return skipped.first_line;
    return 0;
}

inline std::int64_t minutes_of(const lockstep::logs::Series& series) {
    return (series.observed + seconds(30)).ns / seconds(60).ns;
}

}  // namespace lockstep::test::program_logs
