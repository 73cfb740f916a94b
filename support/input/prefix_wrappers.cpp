#include "core/base/format.hpp"
#include "support/input/words.hpp"
#include "support/input/wrapper.hpp"
#include "support/input/zones.hpp"

#include <algorithm>

namespace lockstep::input {
namespace {

bool is_small_letter(char c) {
    return c >= 'a' && c <= 'z';
}

bool is_any_letter(char c) {
    return is_small_letter(c) || (c >= 'A' && c <= 'Z');
}

/// Removes letters, digits and `marks` from the front, and returns them.
std::string_view take_name(std::string_view& text, std::string_view marks) {
    std::size_t size = 0;
    while (size < text.size() &&
           (is_any_letter(text[size]) || is_digit(text[size]) || marks.contains(text[size])))
        ++size;
    const std::string_view name = text.substr(0, size);
    text.remove_prefix(size);
    return name;
}

/// Removes the blank after a prefix. An empty message may lack it.
bool take_gap(std::string_view& text) {
    return text.empty() || take(text, " ");
}

Wrapper wrapper_of(WrapperKind kind, std::string_view message, std::string_view source,
                   std::optional<WallTime> time = {}) {
    return {kind, std::string(message), std::string(source), time};
}

/// Reads "host app[7]: message", the part of a syslog line after its time.
std::optional<Wrapper> syslog_after_time(std::string_view text, std::optional<WallTime> time) {
    const std::string_view all = text;
    const std::string_view host = take_name(text, ".-_");
    // journalctl --no-hostname begins with the program.
    if (host.empty() || (take(text, " ") && take_name(text, ".-_/@()").empty()))
        return std::nullopt;
    if (take(text, "[") && (take_name(text, "").empty() || !take(text, "]"))) return std::nullopt;
    const std::string_view source = all.substr(0, all.size() - text.size());
    if (!take(text, ":") || !take_gap(text)) return std::nullopt;
    return wrapper_of(WrapperKind::Syslog, text, source, time);
}

/// Returns the wrapper only if it names a process ID, which a program's own text rarely imitates.
std::optional<Wrapper> syslog_with_pid(std::string_view text, std::optional<WallTime> time) {
    auto wrapper = syslog_after_time(text, time);
    return wrapper && wrapper->source.ends_with(']') ? wrapper : std::nullopt;
}

/// "Mar  1 10:00:00 host app[7]: message"
std::optional<Wrapper> traditional_syslog(std::string_view text) {
    constexpr std::string_view months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec ";
    if (text.size() < 16 || text[3] != ' ') return std::nullopt;
    const std::size_t month = months.find(text.substr(0, 4));
    if (month == std::string_view::npos) return std::nullopt;
    text.remove_prefix(4);
    const std::string_view day = take_word(text);
    const std::string_view clock = take_word(text);
    if (!std::ranges::all_of(day, is_digit)) return std::nullopt;
    const std::string date = fmt::format("1972-{:02}-{:0>2}T{}", month / 4 + 1, day, clock);
    std::string_view rest = date;
    const auto time = take_wall_time(rest);
    if (!time || !rest.empty() || !take(text, " ")) return std::nullopt;
    auto wrapper = syslog_after_time(text, time);
    if (wrapper) wrapper->has_year = false;
    return wrapper;
}

/// RFC 5424 after its version: "2026-03-01T10:00:00Z host app 7 ID [data] message"
std::optional<Wrapper> structured_syslog(std::string_view text) {
    const auto time = take_wall_time(text);
    if (!time && !take(text, "-")) return std::nullopt;
    const std::string_view host = take_word(text);
    const std::string_view program = take_word(text);
    const std::string_view process = take_word(text);
    if (take_word(text).empty() || !take(text, " ")) return std::nullopt;
    if (!take(text, "-")) {
        while (text.starts_with('[')) {
            std::size_t end = 0;
            while (end < text.size() && text[end] != ']') end += text[end] == '\\' ? 2 : 1;
            if (end >= text.size()) return std::nullopt;
            text.remove_prefix(end + 1);
        }
    }
    if (!take_gap(text)) return std::nullopt;
    take(text, "\xEF\xBB\xBF");
    return wrapper_of(WrapperKind::Syslog, text, fmt::format("{} {}[{}]", host, program, process),
                      time);
}

/// Reads the zone of journalctl's short-full: "CEST", or "+03" for a zone without a name.
Duration journal_zone(std::string_view zone) {
    if (const auto known = zone_named(zone)) return *known;
    const std::string midnight = "2000-01-01T00:00";
    const std::string zoned = midnight + std::string(zone);
    std::string_view utc = midnight;
    std::string_view local = zoned;
    const Duration ahead =
        take_wall_time(utc).value_or(WallTime{}) - take_wall_time(local).value_or(WallTime{});
    // An unknown zone counts as UTC, but its daylight time is still an hour ahead.
    return zone.ends_with("DT") ? seconds(3'600) : ahead;
}

/// The formats short-full, short-unix and short-monotonic of journalctl.
std::optional<Wrapper> other_journal_format(std::string_view text) {
    if (text.size() > 4 && is_any_letter(text[0]) && text[3] == ' ') {
        text.remove_prefix(4);  // the day of the week
        const auto time = take_wall_time(text);
        const std::string_view zone = take_word(text);
        if (!time || zone.empty() || !take(text, " ")) return std::nullopt;
        return syslog_after_time(text, *time - journal_zone(zone));
    }
    const bool since_boot = take(text, "[");
    while (since_boot && take(text, " ")) {
    }
    const auto number = take_decimal(text, false);
    if (!number || number->exponent != -6 || !take(text, since_boot ? "] " : " "))
        return std::nullopt;
    if (since_boot) return syslog_with_pid(text, std::nullopt);
    const Duration since_1970 = scaled(*number, ns_per_s);
    if (since_1970.ns < 0 || since_1970.ns > INT64_MAX / 2) return std::nullopt;
    return syslog_with_pid(text, WallTime{since_1970.ns});
}

/// "stdout F message", the part of a CRI line after its time.
std::optional<Wrapper> cri_after_time(std::string_view text, WallTime time) {
    const bool standard_error = take(text, "stderr ");
    if (!standard_error && !take(text, "stdout ")) return std::nullopt;
    const std::string_view tags = take_name(text, ":");
    const std::string_view first = tags.substr(0, tags.find(':'));
    if ((first != "F" && first != "P") || !take_gap(text)) return std::nullopt;
    Wrapper wrapper = wrapper_of(WrapperKind::Cri, text, "", time);
    wrapper.standard_error = standard_error;
    wrapper.partial = first == "P";
    return wrapper;
}

/// False for "INFO main", "Heap before" and the like, which a program writes before a colon.
bool is_host_and_program(std::string_view source) {
    const std::string_view host = take_word(source);
    for (const std::string_view level : {"trace", "debug", "info", "warn", "warning", "error"})
        if (host == level) return false;
    return !source.empty() && is_small_letter(host.front());
}

std::optional<Wrapper> after_iso_time(std::string_view text, bool expect_timestamp) {
    const std::string_view all = text;
    const auto time = take_wall_time(text);
    const std::string_view stamp = all.substr(0, all.size() - text.size());
    if (!time || !take_gap(text)) return std::nullopt;
    if (auto cri = cri_after_time(text, *time)) return cri;
    const std::size_t zone = stamp.find_first_of("Z+-", std::string_view("2026-03-01T").size());
    if (zone == std::string_view::npos || stamp[10] != 'T') return syslog_with_pid(text, time);
    const bool nanoseconds = zone == std::string_view("2026-03-01T10:00:00.123456789").size();
    if (auto syslog = syslog_after_time(text, time); syslog && !nanoseconds)
        if (syslog->source.ends_with(']') ||
            (stamp[zone] != 'Z' && is_host_and_program(syslog->source)))
            return syslog;
    const std::size_t next = text.find_first_not_of(' ');
    const bool row =
        next == std::string_view::npos || std::string_view(",;|\t").contains(text[next]);
    if (row && !nanoseconds && !expect_timestamp) return std::nullopt;
    return wrapper_of(WrapperKind::Timestamp, text, "", time);
}

/// "[pod/web-0/app] message"
std::optional<Wrapper> pod_prefix(std::string_view text) {
    text.remove_prefix(1);
    const std::string_view source = take_name(text, ".-_/");
    if (!take(text, "]") || !take_gap(text)) return std::nullopt;
    return wrapper_of(WrapperKind::Pod, text, source);
}

/// "app-1  | message"
std::optional<Wrapper> compose_prefix(std::string_view text) {
    if (text.empty() || !is_any_letter(text.front())) return std::nullopt;
    const std::string_view name = take_name(text, ".-_@");
    if (!text.starts_with(' ')) return std::nullopt;
    while (take(text, " ")) {
    }
    // A word in capitals is the level of a message.
    if (!take(text, "|") || !take_gap(text) || std::ranges::none_of(name, is_small_letter))
        return std::nullopt;
    return wrapper_of(WrapperKind::Compose, text, name);
}

}  // namespace

std::optional<Wrapper> prefix_wrapper(std::string_view line, bool expect_timestamp) {
    // No prefix is this short, or indented. Most lines of a large JSON document end here.
    if (line.size() < 3 || line.front() == ' ' || line.front() == '"') return std::nullopt;
    if (line.starts_with("[pod/")) return pod_prefix(line);
    if (take(line, "<")) {  // the priority of a syslog message
        if (!take_decimal(line) || !take(line, ">")) return std::nullopt;
        if (take(line, "1 ")) return structured_syslog(line);
    }
    if (auto wrapper = after_iso_time(line, expect_timestamp)) return wrapper;
    if (auto wrapper = traditional_syslog(line)) return wrapper;
    if (auto wrapper = other_journal_format(line)) return wrapper;
    return compose_prefix(line);
}

}  // namespace lockstep::input
