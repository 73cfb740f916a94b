#pragma once

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/support/catch.hpp"

#include <initializer_list>
#include <string>
#include <vector>

namespace lockstep::test::meaning {

/// For each series: the lengths in seconds, "?LINE" for unreadable lines, a full stop, and the
/// observed hours or "untimed". For a refusal: "LINE: " and the message.
inline std::string outcome_of(const Result<std::vector<lockstep::logs::Series>>& read) {
    if (!read) return fmt::format("{}: {}", read.error().line, read.error().message);
    std::string text;
    for (const lockstep::logs::Series& series : read.value()) {
        for (const lockstep::logs::Point& point : series.points)
            text += fmt::format("{:g} ", static_cast<double>(point.length.ns) / 1e9);
        for (const lockstep::logs::Skipped& skipped : series.skipped)
            if (skipped.unreadable) text += fmt::format("?{} ", skipped.first_line);
        text +=
            series.timed
                ? fmt::format(". {}h ", (series.observed + seconds(1'800)).ns / seconds(3'600).ns)
                : ". untimed ";
    }
    return text;
}

/// Replaces each '@' by a time, one hour after the one before, and each '^' by the last time.
inline std::string with_times(const std::string& text) {
    std::string made;
    int hour = -1;
    for (const char c : text) {
        hour += c == '@' ? 1 : 0;
        made +=
            c == '@' || c == '^' ? fmt::format("2026-03-01 {:02}:00:00", hour) : std::string(1, c);
    }
    return made;
}

struct Expected {
    std::string text;
    std::string outcome;  ///< the beginning of outcome_of()
    lockstep::logs::ReadOptions options = {};
};

inline void expect_outcomes(std::initializer_list<Expected> cases) {
    for (const Expected& one : cases) {
        const std::string text = with_times(one.text);
        const std::string got = outcome_of(lockstep::logs::read_text("log", text, one.options));
        INFO(text.substr(0, 900) << "\nexpected " << one.outcome << "\ngot      " << got);
        CHECK(got.starts_with(one.outcome));
    }
}

}  // namespace lockstep::test::meaning
