#include "extras/advisor/logs/series/named_stops.hpp"

#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/stems.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::logs {
namespace {

using Topic = NamedStop::Topic;

/// A word in lower case, or a number.
struct Token {
    std::string word;  ///< empty for a number
    std::optional<Duration> length;
    bool assigned = false;  ///< it follows a '='
    int clause = 0;         ///< counts the commas, colons and so on before it
};

bool is_capital(char c) {
    return c >= 'A' && c <= 'Z';
}

bool is_lower_case(char c) {
    return c >= 'a' && c <= 'z';
}

bool is_alphabetic(char c) {
    return is_capital(c) || is_lower_case(c);
}

/// Removes one word from the front. "MaxGCPauseMillis" has four.
std::string take_camel_word(std::string_view& text) {
    std::size_t size = 1;
    for (; size < text.size() && is_alphabetic(text[size]); ++size)
        if (is_capital(text[size]) && (is_lower_case(text[size - 1]) ||
                                       (size + 1 < text.size() && is_lower_case(text[size + 1]))))
            break;
    const std::string_view word = text.substr(0, size);
    text.remove_prefix(size);
    return table::folded(word);
}

/// True if the last words make the next number a length, as "took" and "pause of" do.
bool announces_length(const std::vector<Token>& tokens) {
    if (tokens.empty()) return false;
    const std::size_t last = tokens.size() - 1;
    const bool has_of = last > 0 && tokens[last].word == "of";
    return table::is_one_of(tokens[last].word, "for after took lasted lasting approximately") ||
           table::is_one_of(tokens[has_of ? last - 1 : last].word,
                            "pause stall freeze timeout outage downtime duration");
}

/// Removes a length such as "PT1M30S" from the front, if there is one.
std::optional<Duration> take_iso_length(std::string_view& text) {
    if (!text.starts_with("PT")) return std::nullopt;
    std::string_view iso = text.substr(0, text.find_first_not_of("0123456789.HMS", 2));
    if (iso.ends_with('.')) iso.remove_suffix(1);
    const auto length = table::any_length(iso);
    if (!length) return std::nullopt;
    text.remove_prefix(iso.size());
    return length->value;
}

/// Removes a number and its unit from the front. The word before it may be the unit, as in
/// "pause_ms=40".
std::optional<Duration> take_named_length(std::string_view& text,
                                          const std::vector<Token>& earlier) {
    const std::string_view before = earlier.empty() ? std::string_view() : earlier.back().word;
    const bool announced = announces_length(earlier);
    const std::string_view all = text;
    std::string number(text.substr(0, text.find_first_not_of("0123456789.,:")));
    text.remove_prefix(number.size());
    while (!input::is_digit(number.back())) number.pop_back();
    const bool ends_clause = number.size() < all.size() - text.size();
    // "00:00:48" is a length, unless it may as well be a time of day.
    if (announced && std::ranges::count(number, ':') == 2 &&
        (number.starts_with("00:") || number.starts_with("0:") ||
         table::is_one_of(before, "took lasted"))) {
        const auto clock = table::any_length(number);
        return clock ? std::optional(clock->value) : std::nullopt;
    }
    std::string_view rest = text;
    input::take(rest, "]");
    input::take(rest, " ");
    const std::string_view letters(rest.begin(), std::ranges::find_if_not(rest, is_alphabetic));
    std::int64_t unit = ends_clause ? 0 : table::unit_of_word(table::folded(letters));
    // "512m" and "24M" are more often sizes, and "5d" is part of an ID.
    const bool doubtful = letters.size() == 1 && letters != "s";
    if (unit != 0 && rest.size() > letters.size() && input::is_digit(rest[letters.size()])) {
        rest = all;
        const auto span = input::take_span(rest);  // "1m30s"
        if (!span || (!rest.empty() && input::is_digit(rest.front()))) return std::nullopt;
        text = rest;
        return span;
    }
    const std::string_view next = rest.substr(letters.size());
    const bool named = announced || next.starts_with(" pause") || next.starts_with(" GC pause");
    if (doubtful && (is_capital(letters[0]) || !named || next.starts_with("->"))) unit = 0;
    if (unit != 0)
        text = rest.substr(letters.size());
    else if (before.size() > 1 && (text.empty() || !is_alphabetic(text.front())))
        unit = table::unit_of_word(before);
    if (unit == 0 || unit > 3'600 * input::ns_per_s || mentions(number, ":")) return std::nullopt;
    auto length = table::parse_length(number, '.', unit);
    if (!length) length = table::parse_length(number, ',', unit);
    return length ? std::optional(length->value) : std::nullopt;
}

std::vector<Token> tokens_of_line(std::string_view text) {
    std::vector<Token> tokens;
    char last = ' ';
    bool assigned = false;
    int clause = 0;
    while (!text.empty()) {
        const char c = text.front();
        if (const auto iso = take_iso_length(text)) {
            tokens.push_back({"", iso, assigned, clause});
        } else if (is_alphabetic(c)) {
            tokens.push_back({take_camel_word(text), std::nullopt, assigned, clause});
        } else if (input::is_digit(c)) {
            const auto length = take_named_length(text, tokens);
            const bool in_name = is_alphabetic(last) || last == '-' || last == '_';
            tokens.push_back({"", in_name ? std::nullopt : length, assigned, clause});
        } else {
            if (c == ',' || c == ';' || c == ':' || text.starts_with(". ")) ++clause;
            text.remove_prefix(1);
        }
        assigned = c == '=' || (assigned && (c == ' ' || c == '"'));
        last = c;
    }
    return tokens;
}

/// Decides what the lengths in one line mean, by the words around them.
class Sentence {
public:
    explicit Sentence(std::string_view line)
        : tokens_(tokens_of_line(line)),
          has_flags_(mentions(line, "-XX:")),
          warns_(any(0, 0, 24, "warn warning error fatal severe")) {}

    std::optional<NamedStop> longest() const {
        std::optional<NamedStop> found;
        for (std::size_t at = 0; at < tokens_.size(); ++at) {
            const auto length = tokens_[at].length;
            if (!length || is_setting(at) || is_sum(at)) continue;
            const auto topic = topic_near(at);
            if (topic && (!found || weight({*topic, *length}) > weight(*found)))
                found = NamedStop{*topic, *length};
        }
        return found;
    }

private:
    /// A timeout must not hide a shorter pause in the same line.
    static std::pair<bool, Duration> weight(const NamedStop& stop) {
        return {stop.topic != Topic::Timeout, stop.length};
    }

    /// True if a word of `list` stands between `from` and `to` places after `at`.
    bool any(std::size_t at, int from, int to, std::string_view list) const {
        for (auto i = static_cast<std::ptrdiff_t>(at) + from;
             i <= static_cast<std::ptrdiff_t>(at) + to && i < std::ssize(tokens_); ++i)
            if (i >= 0 && table::is_one_of(tokens_[static_cast<std::size_t>(i)].word, list))
                return true;
        return false;
    }

    /// True for a limit, a plan, a sum or a moment, rather than the length of one event.
    bool is_setting(std::size_t at) const {
        if (any(at, 1, 1, "ago interval threshold limit target goal budget")) return true;
        int words = 0;
        while (words < 4 && at > static_cast<std::size_t>(words) &&
               !tokens_[at - static_cast<std::size_t>(words) - 1].word.empty())
            ++words;
        if (any(at, -std::min(words, 2), -1, "took lasted approximately paused stalled"))
            return any(at, -1, -1, "at total");
        if (any(at, -1, -1, "to at every last past since within instead under below")) return true;
        if (any(at, -words, -1, "exceeded exceeds")) return false;
        return any(at, -words, -1,
                   "threshold limit max maximum min minimum target goal interval every default "
                   "budget expected less instead retry retrying backoff sleep sleeping next "
                   "uptime total cumulative period allowed acceptable tolerance ttl frequency "
                   "reconnect reconnecting");
    }

    /// True for a running total: "Total Pauses (G) = 48 s", "paused for 48 s since the start".
    bool is_sum(std::size_t at) const {
        const auto same_clause = [&](std::size_t i) {
            return i < tokens_.size() && tokens_[i].clause == tokens_[at].clause;
        };
        if (same_clause(at + 1) && (any(at, 1, 1, "total overall cumulative accumulated") ||
                                    (any(at, 1, 1, "in so since") &&
                                     any(at, 2, 3, "total far start startup boot launch"))))
            return true;
        // Statistics give a sum beside its count: "= 48 s (a = 1 ms) (n = 48000)", "count=9
        // time=48s".
        if ((any(at, 1, 1, "a avg") && any(at, 2, 4, "n count")) ||
            (any(at, -1, -1, "time") && any(at, -6, 4, "count")) || any(at, -1, -1, "far"))
            return true;
        int words = 0;
        while (words < 9 && at > static_cast<std::size_t>(words) &&
               !tokens_[at - static_cast<std::size_t>(words) - 1].length)
            ++words;
        // The JVM's "Total time for which application threads were stopped" is one pause.
        return !any(at, -9, -1, "which") && !any(at, -3, -1, "last longest latest") &&
               any(at, -words, -1, "total sum accumulated cumulative cumulated overall lifetime");
    }

    /// False for "consumer paused", "paused partition 3" or "retrying after a pause of 30s", which
    /// say nothing about the process.
    bool is_about_process(std::size_t word) const {
        constexpr std::string_view processes =
            "process jvm vm host machine application app program thread threads loop world system "
            "gc node cpu container pod runtime server broker worker everything instance guest "
            "kernel scheduler main execution watchdog leader";
        if (any(word, 0, 0, "pause pauses"))
            return warns_ || any(word, -8, 8, processes) ||
                   any(word, -4, 4, "detected observed occurred long stall stw young full ms");
        if (!any(word, 0, 0, "paused stalled froze frozen hung unresponsive")) return true;
        int back = 1;
        while (any(word, -back, -back, "was is were has have had been got became being")) ++back;
        if (any(word, -back - 2, 1, processes)) return true;
        const auto subject = static_cast<std::size_t>(back);
        const bool has_subject =
            word >= subject && !tokens_[word - subject].word.empty() &&
            tokens_[word - subject].clause == tokens_[word].clause &&
            !any(word, -back, -back, "warn warning error info fatal severe debug we it i");
        const bool has_object = word + 1 < tokens_.size() && !tokens_[word + 1].word.empty() &&
                                !any(word, 1, 1, "for during about approximately by ms");
        return !has_subject && !has_object;
    }

    /// Returns the topic of the nearest word that names an event.
    std::optional<Topic> topic_near(std::size_t at) const {
        for (std::size_t distance = 1; distance <= 14; ++distance) {
            if (distance <= at)
                if (const auto topic = topic_of(at - distance, at)) return topic;
            if (distance <= 5 && at + distance < tokens_.size())
                if (const auto topic = topic_of(at + distance, at)) return topic;
        }
        return std::nullopt;
    }

    /// True for a rule: "will log a pause of 10s", "a pause must not last 10s" or "pauses over 10s
    /// will be logged". In "pause of 48s, will rejoin", only the consequence lies ahead.
    bool is_rule(std::size_t word, std::size_t length) const {
        for (std::size_t at = word - std::min<std::size_t>(word, 8);
             at <= word + 8 && at < tokens_.size(); ++at) {
            if (!any(at, 0, 0, "will would if should must") ||
                tokens_[at].clause != tokens_[at < word ? word : length].clause)
                continue;
            if (at < word ? !any(word, -5, -1, "due because")
                          : at < length || any(length, -1, -1, "than over above exceeding") ||
                                any(at, 2, 2, "used applied logged reported"))
                return true;
        }
        return false;
    }

    bool is_about_settings(std::size_t word, std::size_t length) const {
        if (any(word, -3, 3, "detected observed occurred took lasted")) return false;
        return has_flags_ || is_rule(word, length) ||
               any(word, -8, 8,
                   "config configuration configured setting settings set starting initializing "
                   "initialized using default negotiated option options "
                   "enabled scheduled scheduling");
    }

    std::optional<Topic> topic_of(std::size_t word, std::size_t length) const {
        if (names_pause(word, length))
            return is_about_process(word) ? Topic::Pause : Topic::Timeout;
        if (names_timeout(word, length)) return Topic::Timeout;
        const auto is = [&](std::string_view list) { return any(word, 0, 0, list); };
        if (is("fsync fdatasync") && !is_about_settings(word, length)) return Topic::Sync;
        if ((is("outage downtime unavailable unreachable") ||
             (is("down") && any(word, 1, 1, "for"))) &&
            !is_about_settings(word, length))
            return Topic::Outage;
        return std::nullopt;
    }

    bool names_pause(std::size_t word, std::size_t length) const {
        const auto is = [&](std::string_view list) { return any(word, 0, 0, list); };
        if (is("paused stalled froze frozen hung unresponsive starvation hiccup lockup"))
            return !any(word, -2, -1, "be if when");
        if (is("stood")) return any(word, 1, 1, "still");
        if (is("blocked stuck suspended stopped slept stop"))
            return any(word, -2, 2, "world instead") ||
                   (!is("stop") && any(word, 1, 2, "for") &&
                    any(word, -14, -1,
                        "thread threads loop task process jvm vm cpu host application"));
        if (is("pause pauses stall freeze stw safepoint")) {
            // "Pause consumer for 5s" is what a program does on purpose.
            const bool order = any(word, 2, 2, "for") && !any(word, -1, -1, "gc jvm host long a") &&
                               !any(word, 1, 1, "detected observed lasted lasting occurred");
            return !order && !is_about_settings(word, length);
        }
        return is("gc garbage") && word < length && length - word < 6 &&
               any(length, -1, -1, "took in duration lasted spent gc") &&
               !any(word, -4, 4, "concurrent cycles") && !is_about_settings(word, length);
    }

    bool names_timeout(std::size_t word, std::size_t length) const {
        const auto is = [&](std::string_view list) { return any(word, 0, 0, list); };
        if (is("timed")) return any(word, 1, 1, "out") && !any(word, -1, -1, "be");
        if (is("heard heartbeat heartbeats")) return any(word, -2, -1, "not no missed without");
        if (is("deadline")) return any(word, 1, 1, "exceeded");
        if (is("expired"))
            return any(word, -4, -1, "session lease") && any(length, -1, -1, "after");
        if (!is("timeout")) return false;
        if (any(word, 1, 1, "exception")) return true;
        if (tokens_[length].assigned || is_about_settings(word, length)) return false;
        return any(word, 1, 1, "after while waiting") ||
               any(word, -3, 4, "exceeded expired elapsed occurred reached") ||
               (warns_ && length + 2 >= word && length <= word + 2);
    }

    std::vector<Token> tokens_;
    bool has_flags_;
    bool warns_;
};

/// Removes the stamps before a message. An uptime such as "[159.268s]" looks like a length.
std::string_view without_stamps(std::string_view line) {
    while (true) {
        line = input::trimmed(line);
        const std::size_t end = line.find(']');
        if (!line.starts_with('[') || end == std::string_view::npos) return line;
        const std::string_view inside = input::trimmed(line.substr(1, end - 1));
        if (inside.empty() || !input::is_digit(inside.front())) return line;
        line.remove_prefix(end + 1);
    }
}

}  // namespace

std::optional<NamedStop> named_stop(std::string_view line) {
    static constexpr Stems stems{"paus", "stal", "froz", "reez", "hung", "unre", "tarv", "hicc",
                                 "ckup", "cked", "tuck", "susp", "stop", "slep", "stw ", "afep",
                                 "garb", "imed", "meou", "hear", "dlin", "xpir", "fsyn", "asyn",
                                 "utag", "down", "unav", " gc ", "[gc]", "gc t", "gc i", "stoo"};
    if (!stems.occur_in(line)) return std::nullopt;
    line = without_stamps(line);
    // Shenandoah's statistics repeat or add up pauses that the log has reported.
    if (mentions(line, "Pause") && mentions_any(line, {" (G) ", " (N) "})) return std::nullopt;
    // A message is at the front of its line. The rest of a very long line is data.
    constexpr std::size_t longest_message = 16'384;
    return Sentence(line.substr(0, longest_message)).longest();
}

bool belongs_to(const NamedStop& stop, Measure measure) {
    return (stop.topic == Topic::Pause && measure == Measure::Pause) ||
           (stop.topic == Topic::Sync && measure == Measure::DiskSync) ||
           (stop.topic == Topic::Outage && measure == Measure::Outage);
}

bool hints_at(const NamedStop& stop, Measure measure) {
    if (measure == Measure::LeadershipLost) return false;
    // The timeouts in the log of a server are those of its clients, not of its disk.
    return stop.topic == Topic::Pause ||
           (stop.topic == Topic::Timeout && measure != Measure::DiskSync);
}

}  // namespace lockstep::logs
