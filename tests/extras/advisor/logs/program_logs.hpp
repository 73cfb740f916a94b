#pragma once

#include "extras/advisor/logs/series/read.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <vector>

namespace lockstep::test::program_logs {

using Micros = std::vector<std::int64_t>;

inline data::Series single(const Result<std::vector<data::Series>>& read) {
    if (!read) FAIL(read.error().file << ":" << read.error().line << ": " << read.error().message);
    REQUIRE(read.value().size() == 1);
    return read.value().front();
}

inline data::Series series_in(const std::string& text) {
    return single(data::read_text("log", text, {}));
}

inline Micros micros_of(const data::Series& series) {
    Micros all;
    for (const auto& point : series.points) all.push_back(point.length.ns / 1'000);
    return all;
}

/// Returns the first line that was reported as unreadable, or 0.
inline std::uint32_t unreadable_line(const data::Series& series) {
    for (const auto& skipped : series.skipped)
        if (skipped.unreadable) return skipped.first_line;
    return 0;
}

inline std::int64_t minutes_of(const data::Series& series) {
    return (series.observed + seconds(30)).ns / seconds(60).ns;
}

}  // namespace lockstep::test::program_logs
