#include "extras/advisor/logs/formats/log_times.hpp"

#include "extras/advisor/logs/formats/controller_time.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"

#include <algorithm>
#include <string>

namespace lockstep::logs {
namespace {

/// "26/03/01 10:00:48 WARN", the console format of Hadoop and Spark.
std::optional<WallTime> hadoop_console_time(std::string_view text) {
    if (text.size() < 18 || text[2] != '/' || text[5] != '/' || text[8] != ' ') return std::nullopt;
    if (!starts_with_any(text.substr(18), {"INFO", "WARN", "ERROR", "DEBUG", "FATAL"}))
        return std::nullopt;
    std::string date = "20" + std::string(text.substr(0, 17));
    std::ranges::replace(date, '/', '-');
    std::string_view rest = date;
    return input::take_wall_time(rest);
}

/// True for what stands before the time in a line, such as "WARN  [Service Thread] " or the name of
/// a file from grep. False for the words of a message, which may name any date.
bool is_line_prefix(std::string_view text) {
    int depth = 0;
    bool in_word = false;
    for (const char c : text) {
        depth += static_cast<int>(c == '[') - static_cast<int>(c == ']');
        if (depth > 0) continue;
        if (c == ' ' && in_word) return false;
        in_word = in_word || (c >= 'a' && c <= 'z');
    }
    return !in_word || (text.ends_with(':') && mentions(text, ".log"));
}

std::optional<WallTime> time_after_prefix(std::string_view text, bool anywhere) {
    constexpr std::size_t longest_prefix = 240;
    const std::string_view front = text.substr(0, longest_prefix);
    for (auto at = front.find('-', 4); at < front.size(); at = front.find('-', at + 1)) {
        std::string_view rest = text.substr(at - 4);
        if (const auto wall = input::take_wall_time(rest))
            return anywhere || is_line_prefix(text.substr(0, at - 4)) ? wall : std::nullopt;
    }
    return std::nullopt;
}

}  // namespace

Stamp time_in_line(std::string_view text, bool anywhere) {
    std::string_view rest = text;
    if (const auto wall = input::take_wall_time(rest)) return {wall, std::nullopt};
    if (const auto wall = hadoop_console_time(text)) return {wall, std::nullopt};
    if (const auto time = controller_time(text))
        return time->has_year ? Stamp{time->wall, std::nullopt}
                              : Stamp{std::nullopt, Duration{time->wall.ns}};
    return {time_after_prefix(text, anywhere), std::nullopt};
}

void LogTimes::see(const input::LogLine& line, bool anywhere) {
    // A wrapper's time has a zone, which most programs leave out.
    Stamp time = line.time && line.has_year ? Stamp{line.time, std::nullopt}
                                            : time_in_line(line.text, anywhere);
    if (line.time && !line.has_year) time.up = Duration{line.time->ns};
    if (time.wall && *time.wall <= Sink::last_wall_time) {
        earliest.wall = std::min(*time.wall, earliest.wall.value_or(*time.wall));
        latest.wall = std::max(*time.wall, latest.wall.value_or(*time.wall));
        current.wall = time.wall;
    }
    if (time.up) {
        if (!earliest.up) earliest.up = time.up;
        current.up = latest.up = time.up;
    }
}

const LogTimes& Format::log_times() const {
    static constexpr LogTimes none{};
    return log_times_ == nullptr ? none : *log_times_;
}

void add_reports(const std::vector<Report>& reports, const LogTimes& log, Measure measure,
                 Sink& sink) {
    const auto has_wall = [](const Report& report) { return report.time.wall.has_value(); };
    const auto has_up = [](const Report& report) { return report.time.up.has_value(); };
    const bool by_wall = reports.empty() ? log.earliest.wall.has_value()
                                         : std::ranges::any_of(reports, has_wall) ||
                                               std::ranges::none_of(reports, has_up);
    const auto stamp = [&](const Stamp& time) {
        if (by_wall && time.wall) sink.stamp_in_any_order(*time.wall);
        if (!by_wall && time.up) sink.stamp({std::nullopt, time.up});
    };
    stamp(log.earliest);
    // A report before the first time of the log counts at that time.
    if (const auto first = std::ranges::find_if(reports, has_wall); first != reports.end())
        stamp(first->time);
    for (const Report& report : reports) {
        sink.begin_line(report.line);
        stamp(report.time);
        if (report.is_start)
            sink.began(measure, report.length);
        else
            sink.ended(measure, report.length);
    }
    stamp(log.latest);
}

}  // namespace lockstep::logs
