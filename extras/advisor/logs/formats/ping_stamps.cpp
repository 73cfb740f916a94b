#include "extras/advisor/logs/formats/ping_stamps.hpp"

#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "extras/advisor/logs/series/table_times.hpp"

#include <algorithm>
#include <cstdlib>
#include <string>

namespace lockstep::logs {
namespace {

constexpr Duration whole_day = seconds(86'400);

/// Returns the text before ping's own message. It is empty if the message is unknown.
std::string_view before_ping_message(std::string_view line) {
    for (const std::string_view after_number : {" bytes from ", " packets transmitted"}) {
        const std::size_t at = line.find(after_number);
        if (at == std::string_view::npos) continue;
        line = line.substr(0, at);
        take_suffix(line, "0123456789");
        return line;
    }
    for (const std::string_view message :
         {"Reply from ", "Request time", "Pinging ", "PING", "From ", "ping: ", "no answer yet",
          "General failure", "Destination ", "Ping statistics", "Approximate round"})
        if (const std::size_t at = line.find(message); at != std::string_view::npos)
            return line.substr(0, at);
    return {};
}

}  // namespace

bool PingStamps::take(std::string_view& line, Sink& sink) {
    std::string_view prefix = before_ping_message(line);
    const std::size_t size = prefix.size();
    table::drop_any(prefix, " [(\"");
    take_suffix(prefix, " \t-:|>,;])\"");
    if (prefix.empty() || !(stamp_date(prefix, sink) || stamp_time_of_day(prefix, sink)))
        return false;
    line.remove_prefix(size);
    return true;
}

bool PingStamps::stamp_date(std::string_view prefix, Sink& sink) {
    Readings now;
    if (possible_[0]) now[0] = table::parse_time(prefix, table::DateOrder::DayFirst);
    if (possible_[1]) now[1] = table::parse_time(prefix, table::DateOrder::MonthFirst);
    if (!now[0] && !now[1]) return false;
    // Times without seconds would make most outages last no time.
    std::string_view rest = prefix;
    const bool since_1970 = input::take_decimal(rest) && rest.empty();
    if (!since_1970 && std::ranges::count(prefix, ':') < 2) return false;
    possible_ = {now[0].has_value(), now[1].has_value()};
    std::optional<Duration> step;
    for (std::size_t order = 0; order < now.size(); ++order) {
        const auto from = last_[order];
        const auto to = now[order];
        if (from && to && (!step || std::abs((*to - *from).ns) < std::abs(step->ns)))
            step = *to - *from;
    }
    const bool ambiguous = now[0] && now[1] && now[0] != now[1];
    if (up_ || (ambiguous && !step)) {
        advance(step.value_or(Duration{}),
                "the day or the month may come first, so the shorter step between two dates "
                "counts; add --dates dmy or --dates mdy",
                sink);
    } else {
        // After a date such as 03/03, the shorter step shows the order.
        if (ambiguous) {
            const bool day_first =
                now[0] == last_[0].value_or(WallTime{}) + step.value_or(Duration{});
            possible_ = {day_first, !day_first};
        }
        sink.stamp({now[possible_[0] ? 0 : 1], std::nullopt});
    }
    last_ = now;
    return true;
}

bool PingStamps::stamp_time_of_day(std::string_view prefix, Sink& sink) {
    std::string_view clock = input::take_word(prefix);
    while (!clock.empty() && !table::is_time_of_day(clock)) clock = input::take_word(prefix);
    if (std::ranges::count(clock, ':') < 2) return false;
    std::string text = "2000-01-01 " + std::string(clock);
    if (const std::string_view half = input::take_word(prefix);
        table::is_one_of(half, "AM PM am pm"))
        text += half;
    const auto now = table::parse_time(text, table::DateOrder::DayFirst);
    if (!now) return false;
    Duration step = *now - last_time_of_day_.value_or(*now);
    // The end of summer time sets a clock back by one hour. A longer step back is a new day.
    if (step < -seconds(3'600)) step += whole_day;
    last_time_of_day_ = now;
    advance(step, "only the times of day are read, so breaks of whole days do not count", sink);
    return true;
}

void PingStamps::advance(Duration step, std::string_view why_no_date, Sink& sink) {
    if (!up_) sink.note(std::string(why_no_date));
    // Starts above zero, because the first packet was sent before the first line.
    up_ = std::min(up_.value_or(whole_day) + std::max(step, Duration{}), TimeAxis::longest);
    sink.stamp({std::nullopt, up_});
}

}  // namespace lockstep::logs
