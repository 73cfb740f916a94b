#include "extras/advisor/logs/formats/controller_time.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "support/input/words.hpp"

#include <chrono>
#include <string>

namespace lockstep::logs {
namespace {

constexpr std::int64_t calendar_day_ns = 86'400 * input::ns_per_s;

/// "E0102 15:04:05.678901 "
std::optional<ControllerTime> klog_time(std::string_view text) {
    if (text.size() < 14 || !mentions("IWEF", text.substr(0, 1)) || text[5] != ' ')
        return std::nullopt;
    const std::string date =
        fmt::format("1972-{}-{}T{}", text.substr(1, 2), text.substr(3, 2), text.substr(6, 15));
    std::string_view rest = date;
    const auto wall = input::take_wall_time(rest);
    if (!wall) return std::nullopt;
    return ControllerTime{*wall, false};
}

/// "2026-03-01T12:00:00+01:00" or "2026/03/01 12:00:00"
std::optional<ControllerTime> dated_time(std::string_view text) {
    if (text.size() < 16 || !input::is_digit(text.front())) return std::nullopt;
    std::string_view rest = text;
    if (const auto utc = input::take_wall_time(rest);
        utc && text[text.size() - rest.size() - 1] == 'Z')
        return ControllerTime{*utc};
    std::string date(text.substr(0, 40));
    std::ranges::replace(date, '/', '-');
    std::string_view zoned = date;
    std::string_view local = zoned.substr(0, zoned.find_first_of("+-", 16));
    const auto wall = input::take_wall_time(zoned);
    if (!wall) return std::nullopt;
    return ControllerTime{*wall, true, input::take_wall_time(local).value_or(*wall) - *wall};
}

/// A number since 1970. Only one unit puts it between the years 2001 and 2096.
std::optional<ControllerTime> epoch_time(std::string_view text) {
    const auto number = input::take_decimal(text, false);
    if (!number) return std::nullopt;
    for (const std::int64_t unit :
         {input::ns_per_s, input::ns_per_ms, input::ns_per_us, std::int64_t{1}}) {
        const Duration since = input::scaled(*number, unit);
        if (since >= seconds(1'000'000'000) && since < seconds(4'000'000'000))
            return ControllerTime{WallTime{since.ns}};
    }
    return std::nullopt;
}

std::chrono::year_month_day calendar_date(WallTime time) {
    return {std::chrono::sys_days(std::chrono::days(time.ns / calendar_day_ns))};
}

WallTime moved_to(std::chrono::year year, WallTime time) {
    const auto date = calendar_date(time);
    const std::chrono::sys_days moved = year / date.month() / date.day();
    return {moved.time_since_epoch().count() * calendar_day_ns + time.ns % calendar_day_ns};
}

/// Keeps the year of `neighbour`, unless the log would then go back by more than half a year.
/// `forward`: the line of `neighbour` comes first.
void take_year_from(const ControllerTime& neighbour, bool forward, ControllerTime& time) {
    if (time.has_year) return;
    constexpr Duration half = seconds(std::int64_t{183} * 86'400);
    const auto year = std::clamp(calendar_date(neighbour.wall).year(), std::chrono::year(1971),
                                 std::chrono::year(2200));
    const WallTime guess = moved_to(year, time.wall);
    const Duration later = guess - neighbour.wall;
    // Around New Year, two lines may be out of order, or in different zones.
    constexpr Duration almost_a_year = seconds(std::int64_t{335} * 86'400);
    const int shift = static_cast<int>(later < -(forward ? half : almost_a_year)) -
                      static_cast<int>(later > (forward ? almost_a_year : half));
    time.wall = moved_to(year + std::chrono::years(shift), time.wall) - neighbour.zone;
    time.zone = neighbour.zone;
}

}  // namespace

std::optional<ControllerTime> controller_time(std::string_view line) {
    line = input::trimmed(line);
    input::take(line, "[");
    if (const auto time = klog_time(line)) return time;
    if (const auto time = dated_time(line)) return time;
    // zap's console format has a tab after the time.
    if (const auto time = epoch_time(line); time && mentions(line.substr(0, 24), "\t")) return time;
    for (const std::string_view key :
         {"\"ts\":", "\"time\":", "\"timestamp\":", "\"@timestamp\":", "ts=", "time="}) {
        const std::size_t at = line.find(key);
        if (at == std::string_view::npos || (at > 0 && !mentions("{, ", line.substr(at - 1, 1))))
            continue;
        std::string_view value = input::trimmed(line.substr(at + key.size()));
        input::take(value, "\"");
        if (const auto time = dated_time(value)) return time;
        if (const auto time = epoch_time(value)) return time;
    }
    return std::nullopt;
}

void add_years(std::span<ControllerTime* const> times) {
    if (times.empty()) return;
    auto known = std::ranges::find_if(times, &ControllerTime::has_year);
    if (known == times.end()) {
        // Any year will do, if the next February has a leap day exactly when the log has one.
        const bool leap = std::ranges::any_of(times, [](const ControllerTime* time) {
            const auto date = calendar_date(time->wall);
            return date.month() / date.day() == std::chrono::February / 29;
        });
        known = times.begin();
        const int for_leap =
            calendar_date((*known)->wall).month() > std::chrono::February ? 1975 : 1976;
        (*known)->wall = moved_to(std::chrono::year(leap ? for_leap : 1973), (*known)->wall);
    }
    for (auto time = known + 1; time != times.end(); ++time)
        take_year_from(*time[-1], true, **time);
    for (auto time = known; time != times.begin(); --time) take_year_from(**time, false, *time[-1]);
}

}  // namespace lockstep::logs
