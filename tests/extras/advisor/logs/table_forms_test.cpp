// Writes the same outages in many forms. Each form must give the same series.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/base/prng.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::table_forms {
namespace {

constexpr std::int64_t march_2026 = 1'772'323'200'000;  // milliseconds since 1970

using Outage =
    std::pair<std::int64_t, std::int64_t>;  ///< start in March and length, in milliseconds

struct Locale {
    const char* decimal;
    const char* thousands;
    const char* time;  ///< 0: day, 1: hour, 2: minutes and seconds, 3: hour of 12, 4: AM or PM, 5:
                       ///< since 1970
};
constexpr std::array<Locale, 9> locales{{{".", "", "2026-03-{0:02}T{1:02}:{2}Z"},
                                         {".", "", "{5}"},
                                         {".", ",", "3/{0}/2026 {3}:{2} {4}"},
                                         {".", ",", "Mar {0}, 2026, {3}:{2}\u202f{4}"},
                                         {".", ",", "2026/3/{0} {1}:{2}"},
                                         {",", ".", "{0:02}.03.2026 {1:02}:{2}"},
                                         {",", "\u202f", "{0:02}/03/2026 {1:02}:{2}"},
                                         {".", "\u2019", "{0}.3.26, {1:02}:{2}"},
                                         {",", ".", "{0}-3-2026 {1:02}:{2}"}}};

std::string time_text(std::int64_t ms, const Locale& locale) {
    const std::int64_t hour = ms / 3'600'000 % 24;
    const std::string rest = fmt::format("{:02}:{:02}{}{:03}", ms / 60'000 % 60, ms / 1'000 % 60,
                                         locale.decimal, ms % 1'000);
    return fmt::format(fmt::runtime(locale.time), ms / 86'400'000 + 1, hour, rest,
                       (hour + 11) % 12 + 1, hour < 12 ? "AM" : "PM", march_2026 + ms);
}

std::string length_text(std::int64_t ms, std::uint64_t style, const Locale& locale) {
    const std::string fraction = fmt::format("{}{:03}", locale.decimal, ms % 1'000);
    if (style == 0) return fmt::format("{}{} s", ms / 1'000, fraction);
    if (style == 1) return fmt::format("0:{:02}:{:02}{}", ms / 60'000, ms / 1'000 % 60, fraction);
    if (style == 2)
        return fmt::format("{} mins, {} sec {}ms", ms / 60'000, ms / 1'000 % 60, ms % 1'000);
    std::string digits = std::to_string(ms);
    for (auto at = digits.size(); at > 3;) digits.insert(at -= 3, locale.thousands);
    return style == 3 ? digits + " ms" : digits;
}

std::string table_text(std::vector<Outage> outages, Prng& prng) {
    const Locale& locale = locales.at(prng.below(locales.size()));
    const std::string separator(1, ",;\t"[prng.below(3)]);
    const char* const line_end = prng.below(2) == 0 ? "\n" : "\r\n";
    const bool quote_all = prng.below(3) == 0;
    const bool with_end = prng.below(4) == 0;
    const std::uint64_t style = prng.below(5);
    const std::int64_t rotation = prng.between(0, 2);
    std::string text = prng.below(4) == 0 ? "\xEF\xBB\xBF" : "";
    const auto row = [&](std::vector<std::string> fields) {
        std::rotate(fields.begin(), fields.begin() + rotation, fields.end());
        for (std::string& field : fields)
            if (quote_all || field.find_first_of(separator + "\n") != std::string::npos)
                field = fmt::format("\"{}\"", field);
        text += joined(fields, separator) + line_end;
    };
    if (prng.below(4) == 0) text += "sep=" + separator + line_end;
    if (prng.below(3) == 0) row({"Outage report, March 2026", "", ""});
    row({with_end ? "Started at" : "Time", with_end ? "Resolved" : "Duration (ms)", "Cause"});
    for (auto i = outages.size(); i > 1; --i) std::swap(outages[i - 1], outages[prng.below(i)]);
    for (const auto& [at, length] : outages) {
        constexpr std::array causes{"", "upgrade; then DNS", "disk,\nagain",
                                    "leader election lost"};
        row({time_text(at, locale),
             with_end ? time_text(at + length, locale) : length_text(length, style, locale),
             causes.at(prng.below(causes.size()))});
        if (prng.below(8) == 0) row({"", "", ""});
    }
    return text;
}

}  // namespace

TEST_CASE("tables: the same outages give the same series in every form") {
    const std::uint64_t seeds = std::getenv("LOCKSTEP_LONG_TESTS") != nullptr ? 10'000 : 400;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        Prng prng(seed);
        // A day after the 12th and a length of seven digits show the notation of the column.
        std::vector<Outage> outages{{1'700'000'000, 1'234'567}};
        for (auto more = prng.below(seed % 50 == 0 ? 400 : 8); more > 0; --more) {
            const std::int64_t at = prng.between(0, 2'500'000'000);
            outages.emplace_back(at, prng.between(1, more % 2 == 0 ? 999 : 200'000));
        }
        std::ranges::sort(outages);
        const std::string text = table_text(outages, prng);
        const auto read = lockstep::logs::read_text("table", text, {});
        INFO("seed " << seed << "\n" << text.substr(0, 900) << (read ? "" : read.error().message));
        REQUIRE(read.has_value());
        const lockstep::logs::Series& series = read.value().front();
        std::vector<Outage> found;
        for (const lockstep::logs::Point& point : series.points) {
            const WallTime start =
                lockstep::logs::wall_time_at(series, point.at).value_or(WallTime{});
            found.emplace_back(start.ns / 1'000'000 - march_2026, point.length.ns / 1'000'000);
        }
        REQUIRE(found == outages);
        REQUIRE(std::ranges::none_of(series.skipped, &lockstep::logs::Skipped::unreadable));
    }
}

}  // namespace lockstep::test::table_forms
