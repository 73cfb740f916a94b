#include "extras/advisor/logs/tables/statistic_names.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::logs::table {
namespace {

constexpr std::string_view words_for_shares =
    "rate irate deriv derivative percent percentage pct ratio fraction overhead utilization "
    "utilisation";
constexpr std::string_view words_for_averages =
    "mean average averages ewma ø Ø durchschnitt mittelwert";
constexpr std::string_view words_for_usual = "median p50 p25 minimum stddev stdev";
constexpr std::string_view words_for_longest = "max maximum longest worst";
constexpr std::string_view words_for_events =
    "pause pauses stall stalls safepoint stw duration latency sync fsync outage outages downtime";

bool has_any(const std::vector<std::string>& words, std::string_view list) {
    return std::ranges::any_of(words, [list](const auto& word) { return is_one_of(word, list); });
}

/// "avg_over_time(...)", "Mean pause (ms)", or a metric's sum divided by its count.
bool names_average(const std::string& query, const std::vector<std::string>& words) {
    const auto begins_with_avg = [](const std::string& word) { return word.starts_with("avg"); };
    // "Greenwich Mean Time" is none.
    return (has_any(words, words_for_averages) && !has_any(words, "greenwich")) ||
           std::ranges::any_of(words, begins_with_avg) ||
           (mentions(query, "/") && mentions(query, "_sum") && mentions(query, "_count"));
}

/// "Median pause", "min_over_time(...)", or a quantile of at most a half. Like an average, these
/// say nothing about the long events.
bool names_usual_value(std::string_view name, const std::vector<std::string>& words) {
    const std::string tight = tightened(name);
    for (const std::string_view before : {"quantile=", "quantile(", "quantile_over_time("}) {
        const std::size_t at = tight.find(before);
        if (at == std::string::npos) continue;
        std::string_view number = std::string_view(tight).substr(at + before.size());
        const auto quantile = input::take_decimal(number, false);
        if (quantile && input::scaled(*quantile, 1'000).ns <= 500) return true;
    }
    // "min pause" is a minimum, but in "pause (min)" and "min down", "min" means minutes.
    return has_any(words, words_for_usual) ||
           (words.size() > 1 && words.front() == "min" && !has_any(words, "down"));
}

/// "rate(...)", "job:gc_seconds:rate5m", "% time in GC", "GC time per minute".
bool names_share(const std::string& query, const std::vector<std::string>& words, Measure measure) {
    // A quantile of a histogram is a length, although its query has a rate.
    if (mentions(query, "histogram_quantile")) return false;
    const std::string tight = tightened(query);
    const std::size_t percent = tight.find('%');
    const bool is_percentile =
        percent != std::string::npos && percent > 0 && input::is_digit(tight[percent - 1]);
    // "Longest pause per hour" is a length, and the downtime of a day may be a single outage.
    const bool is_per_time = measure == Measure::Pause && !has_any(words, words_for_longest) &&
                             std::ranges::adjacent_find(words, [](const auto& a, const auto& b) {
                                 return a == "per" && unit_of_word(b) != 0;
                             }) != words.end();
    const auto is_share = [&tight](const std::string& word) {
        const std::string stem = word.substr(0, word.find_first_of("0123456789"));  // "rate5m"
        if (stem == "rate") return !mentions(tight, "limit");
        return is_one_of(stem, words_for_shares) || is_one_of(word, "ms/s ms/sec ms/min s/s");
    };
    const std::string spaced = " " + joined(words, " ") + " ";
    return (percent != std::string::npos && !is_percentile) || is_per_time ||
           mentions_any(spaced, {"rate（", "persec ", "persecond ", " per sec ", " per second "}) ||
           std::ranges::any_of(words, is_share) || (!words.empty() && words.back() == "share");
}

/// Returns what the name or query shows in place of lengths, or an empty text.
std::string_view statistic_in(std::string_view name, std::string query, Measure measure) {
    std::ranges::replace(query, ':', ' ');
    const auto words = words_of_name(query);
    if (names_average(query, words)) return "an average";
    if (measure == Measure::Pause && names_usual_value(name, words))
        return "a statistic that hides the long events";
    return names_share(query, words, measure) ? "a share of time" : "";
}

bool names_measurement(const std::string& word) {
    return is_one_of(word, words_for_events) || (unit_of_word(word) != 0 && word != "min") ||
           is_one_of(word,
                     "gc garbage collection collections time cpu jvm stop stopped paused stalled "
                     "blocked throttled value");
}

/// True for a word such as "exchange" or "api", which describes no measurement.
bool is_other_word(const std::string& word) {
    return word.size() > 1 && !input::is_digit(word.front()) && !names_measurement(word) &&
           !is_one_of(word, words_for_longest) &&
           !is_one_of(word,
                      "of in by per over for all sum total spent young old full major minor moving "
                      "rolling min weighted hourly daily weekly");
}

/// True if the word `all[at]` comes after a word like "max" and before a word like "pause". An
/// example is "avg" in the column name "max_node_avg_pause". Such a column may hold the largest
/// average instead of the longest pause.
bool follows_longest(const std::vector<std::string>& all, std::size_t at) {
    const auto word = all.begin() + static_cast<std::ptrdiff_t>(at);
    const std::vector<std::string> before(all.begin(), word);
    return has_any(before, words_for_longest) && !has_any(before, words_for_events) &&
           has_any({word, all.end()}, words_for_events);
}

/// Replaces a word by "x" if it only looks like a statistic, such as "rate" in the service name
/// "exchange-rate-api". If `only_if_sure` is set, keeps ambiguous words.
/// `all` holds the words of the whole column header. `identifier` starts at `all[first]`.
std::string without_name_words(const std::string& identifier, const std::vector<std::string>& all,
                               std::size_t first, bool only_if_sure) {
    const auto words = words_of_name(identifier);
    const bool is_only_name = std::ranges::none_of(words, names_measurement);
    const bool is_like_pod = std::ranges::count(identifier, '-') > 1;
    const bool has_event = has_any(all, words_for_events);
    const bool has_longest = has_any(all, words_for_longest);
    const auto is_other = [&all](std::size_t i) { return i < all.size() && is_other_word(all[i]); };
    auto kept = words;
    bool has_measured = false;
    for (std::size_t i = 0; i < words.size(); ++i) {
        const std::string& word = words[i];
        const std::size_t at = first + i;
        const bool follows = at > 0 && is_other(at - 1);
        const bool leads = i + 1 < words.size() && is_other(at + 1);
        // Behind a measurement, as in "gc_pause_rate", a word mostly describes that measurement.
        has_measured = has_measured || names_measurement(word);
        if (has_measured && !(follows && leads)) continue;
        bool is_name = false;
        bool is_sure = !follows_longest(all, at);
        if (is_one_of(word, words_for_shares) || word == "share") {
            is_name =
                leads || (has_event && (follows || (word == "rate" && at == 0 && is_other(1))));
            is_sure = is_sure || (leads && follows);
        } else if (is_one_of(word, words_for_averages) || is_one_of(word, words_for_usual) ||
                   word == "min" || word.starts_with("avg")) {
            // These may stand before any noun, as in "mean worker pause", so they need more proof.
            is_name = (leads && is_only_name && (has_event || has_longest || is_like_pod)) ||
                      (has_longest && i > 0 && at + 1 < all.size() && (follows || leads));
            is_sure = is_sure && leads && is_only_name && !has_any(words, words_for_longest);
        }
        if (is_name && (is_sure || !only_if_sure)) kept[i] = "x";
    }
    return kept == words ? identifier : joined(kept, "_");
}

std::string without_service_names(std::string_view query, bool only_if_sure) {
    std::vector<std::string> pieces;  // an identifier, the character behind it, an identifier, ...
    std::vector<std::string> all;
    while (!query.empty()) {
        const std::size_t end = std::min(query.find_first_of(" ()[],:/=|"), query.size());
        for (std::string& word : words_of_name(pieces.emplace_back(query.substr(0, end))))
            all.push_back(std::move(word));
        query.remove_prefix(end + pieces.emplace_back(query.substr(end, 1)).size());
    }
    for (std::size_t i = 0, first = 0; i < pieces.size(); i += 2) {
        const std::size_t count = words_of_name(pieces[i]).size();
        pieces[i] = without_name_words(pieces[i], all, first, only_if_sure);
        first += count;
    }
    return joined(pieces, "");
}

/// True if a query calls a function such as rate() on a metric. "Pause avg(ms)" is no query.
bool computes_statistic(std::string_view name, const std::string& query, Measure measure) {
    if (query.find_first_of("_[") == std::string::npos) return false;
    std::string functions;
    for (std::size_t end = 0; (end = query.find('(', end + 1)) != std::string::npos;) {
        const std::size_t from = query.find_last_of(" (,/*", end - 1) + 1;
        const std::string function = query.substr(from, end - from);
        if (is_one_of(function, "rate irate deriv avg histogram_quantile") ||
            function.ends_with("_over_time"))
            functions += function + " ";
    }
    return !statistic_in(name, functions, measure).empty();
}

}  // namespace

NameDoubt doubt_about(std::string_view name, Measure measure, bool is_asked_for) {
    if (measure == Measure::RoundTrip) return {};  // the usual answer matters, not the slowest
    const std::string query = without_labels(name);
    const std::string_view statistic = statistic_in(name, query, measure);
    if (statistic.empty()) return {};
    const bool is_certain = computes_statistic(name, query, measure);
    // The work grows with the square of the words, and no service has such a long name.
    const auto is_only_in_name = [&](bool surely) {
        return statistic_in(name, without_service_names(query, surely), measure).empty();
    };
    const bool is_service = !is_certain && query.size() < 1'000 && is_only_in_name(false);
    if (is_service && has_any(words_of_name(query), words_for_longest) && is_only_in_name(true))
        return {};
    const std::string shown = text::printable(name.substr(0, 100));
    if (is_service || (is_asked_for && !is_certain))
        return {fmt::format(
            "warning: '{}' is read as lengths, but may be {}; if so, the longest event is missing",
            shown, statistic)};
    return {
        fmt::format("'{}' {} {}, and no length of {}; export the longest of each step, {}{}", shown,
                    is_certain ? "is" : "looks like", statistic,
                    measure == Measure::Pause      ? "a pause"
                    : measure == Measure::DiskSync ? "a sync"
                                                   : "an outage",
                    measure == Measure::Pause
                        ? "with a query such as max_over_time(jvm_gc_pause_seconds_max[1h]), or "
                          "give the GC log"
                        : "with max_over_time() of a gauge, or give a table of the single events",
                    is_certain ? "" : "; if the values are lengths, select them with --column"),
        true};
}

}  // namespace lockstep::logs::table
