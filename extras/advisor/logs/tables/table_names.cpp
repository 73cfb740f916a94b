#include "extras/advisor/logs/tables/table_names.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "support/input/words.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace lockstep::logs::table {
namespace {

std::int64_t unit_at_end(std::vector<std::string> words, bool in_brackets) {
    while (!words.empty() && is_one_of(words.back(), "max avg mean p50 p90 p95 p99"))
        words.pop_back();
    if (words.empty()) return 0;
    const std::string& last = words.back();
    const std::string before = words.size() > 1 ? words[words.size() - 2] : "";
    if (is_one_of(last, "mm:ss m:ss min:sec")) return unit_of_word("m");
    if (is_one_of(last, "hh:mm h:mm")) return unit_of_word("h");
    if (before == "per") return 0;
    // These may also be a minimum, a part of a date, or the name of a server.
    const bool doubtful =
        is_one_of(last, "m min minute second h hr hora heure hour std d day w week");
    if (doubtful && !in_brackets && !is_one_of(before, "in duration length downtime outage dauer"))
        return 0;
    return unit_of_word(last);
}

/// Finds the unit in "seconds_to_resolve", "minutes down" or "gc_seconds_total".
std::int64_t unit_within(const std::vector<std::string>& words) {
    const auto is_moment = [](const std::string& word) {
        return is_one_of(word, "since epoch unix ago per timestamp");
    };
    if (std::ranges::any_of(words, is_moment)) return 0;
    for (std::size_t i = 0; i + 1 < words.size(); ++i)
        if (is_one_of(words[i],
                      "ns nanoseconds micros microseconds ms msec msecs millis milliseconds "
                      "sec secs seconds mins minutes hrs hours") &&
            (i == 0 ||
             (is_one_of(words[i + 1], "to total sum") && !input::is_digit(words[i - 1].back()))))
            return unit_of_word(words[i]);
    return 0;
}

/// True for "x_seconds * 1000" and "x_ms / 1e3", whose values no longer have the name's unit.
bool is_scaled(std::string_view name) {
    const std::string query = tightened(without_labels(name));
    return mentions_any(query, {"*10", "00*", "*1e", "*0.0", "*60", "/100", "/1e", "/60"});
}

}  // namespace

std::string without_labels(std::string_view name) {
    std::string rest;
    int depth = 0;
    for (const char c : name) {
        if (c == '{') ++depth;
        if (depth == 0) rest += c;
        if (c == '}' && depth > 0) --depth;
    }
    return rest;
}

std::string tightened(std::string_view name) {
    std::string tight = folded(name);
    std::erase_if(tight, [](char c) { return c == ' ' || c == '"' || c == '\''; });
    return tight;
}

std::vector<std::string> words_of_name(std::string_view name) {
    std::string spaced;
    for (const char c : name) {
        if (c >= 'A' && c <= 'Z' && !spaced.empty() && spaced.back() >= 'a' && spaced.back() <= 'z')
            spaced += ' ';
        spaced += !std::string_view("_()[].,-@\n").contains(c) ? c : ' ';
    }
    spaced = folded(spaced);
    std::vector<std::string> words;
    for (std::string_view rest = spaced; !rest.empty();) words.emplace_back(input::take_word(rest));
    return words;
}

std::string metric_topics(std::string_view name) {
    static constexpr std::array<std::string_view, 19> topics{"pause pauses gc stall safepoint",
                                                             "latency rtt ping request response",
                                                             "fsync fdatasync sync disk",
                                                             "outage downtime",
                                                             "heap memory mem bytes rss",
                                                             "cpu",
                                                             "count requests",
                                                             "uptime",
                                                             "concurrent",
                                                             "interval",
                                                             "avg mean average",
                                                             "p50 median",
                                                             "p90",
                                                             "p95",
                                                             "p99",
                                                             "p999",
                                                             "min",
                                                             "max",
                                                             "sum total"};
    const auto words = words_of_name(name.substr(0, name.find('{')));
    std::string found;
    for (std::string_view topic : topics)
        if (std::ranges::any_of(words,
                                [topic](const auto& word) { return is_one_of(word, topic); }))
            found.append(input::take_word(topic)).append(" ");
    return found;
}

Name understand_name(std::string_view name) {
    const std::size_t labels = name.find('{');
    const bool has_other_unit = is_scaled(name);
    name = input::trimmed(name.substr(0, labels));
    // In "max_over_time(gc_pause_seconds_max[1h])", the brackets hold the step, and no unit.
    if (mentions(name, "max_over_time(")) name = name.substr(0, name.find('['));
    const auto words = words_of_name(name);
    const auto has = [&words](std::string_view list) {
        return std::ranges::any_of(words, [list](const auto& w) { return is_one_of(w, list); });
    };
    constexpr std::string_view times =
        "time timestamp ts date datetime date/time at when epoch unix utc zeit uhrzeit datum fecha";
    Name made;
    made.unit = unit_at_end(words, name.ends_with(')') || name.ends_with(']'));
    if (made.unit == 0) made.unit = unit_within(words);
    // What stands last, as in "x_seconds * 1000 (ms)", is the unit of the result.
    if (has_other_unit && (!is_scaled(name) || !name.ends_with(')'))) made.unit = 0;
    made.time = has(times) && std::ranges::all_of(words, [times](const std::string& word) {
                    return is_one_of(word, times) || unit_of_word(word) != 0;
                });
    made.start =
        has("start started starts starttime begin began from opened created down "
            "detected beginn von début inicio");
    made.end =
        has("end ended ends endtime stop stopped finish finished to until closed resolved "
            "recovered restored fixed mitigated solved cleared up ende bis fin");
    // InfluxDB writes the range of the query into every row.
    if (is_one_of(name, "_start _stop")) made.start = made.end = false;
    made.length = has("duration length pause outage downtime latency rtt elapsed stall value dauer "
                      "durée duración") ||
                  (words.size() == 1 && made.unit != 0) || folded(name).starts_with("time to ");
    made.date = has("date datetime datum fecha");
    const bool series = words.size() == 1 && has("series metric instance pod host node");
    made.label = series || (made.unit == 0 && !made.length &&
                            has("# id no nr index count note notes comment comments"));
    if (labels == std::string_view::npos) name = name.substr(0, name.find_first_of("-0123456789"));
    made.stem = name;
    return made;
}

std::int64_t unit_under(std::string_view name, const ReadOptions& options,
                        std::vector<std::string>& notes) {
    const std::int64_t own = understand_name(name).unit;
    const std::int64_t given = unit_named(options.unit).value_or(own);
    if (own == 0 || own == given) return given;
    notes.push_back(
        options.unit_is_shared
            ? fmt::format("--unit {} does not apply to '{}', which names its own unit",
                          options.unit, name)
            : fmt::format("'{}' names another unit, but its numbers are read as {}, as you asked",
                          name, options.unit));
    return options.unit_is_shared ? own : given;
}

bool is_state_metric(std::string_view name) {
    return is_one_of(name.substr(0, name.find('{')), "up probe_success etcd_server_has_leader");
}

}  // namespace lockstep::logs::table
