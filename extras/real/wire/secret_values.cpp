#include "extras/real/wire/secret_values.hpp"

#include "core/base/strings.hpp"
#include "extras/real/wire/decoding.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <sstream>
#include <utility>

namespace lockstep::real {
namespace {

constexpr std::size_t shortest_value = 12;
/// Fewer bytes of a value tell nothing, and would match too many texts.
constexpr std::size_t shortest_part = 4;

std::optional<unsigned> hex_at(std::string_view text, std::size_t at, std::size_t digits) {
    const std::string_view part = text.substr(at, digits);
    unsigned number = 0;
    const char* const end = std::from_chars(part.data(), part.data() + part.size(), number, 16).ptr;
    return std::cmp_equal(end - part.data(), digits) ? std::optional(number) : std::nullopt;
}

/// A text in a form that is the same however JSON, SQL, a URL, a shell or a language's repr() has
/// escaped it, and however often: `a\"b%2F\n c` and `a"b/ c` both give `ab/ c`.
struct Unescaped {
    /// Without `decodes`, %2F and \n are no escapes. A value may have such characters of its own.
    explicit Unescaped(std::string_view raw, bool decodes = true) {
        sources.reserve(raw.size());
        for (std::size_t begin = 0, at = 0; (at = raw.find_first_not_of('\\', begin)) != raw.npos;
             begin = at) {
            const bool is_escape = decodes && at > begin;
            if (!is_escape && raw[at] != '%') {
                add(raw[at], begin, at + 1);
                ++at;
                continue;
            }
            std::string bytes(1, raw[at++]);
            const std::size_t digits = is_escape && bytes == "u" ? 4
                                       : (is_escape && bytes == "x") || (decodes && bytes == "%")
                                           ? 2
                                           : 0;
            if (const auto code = digits > 0 ? hex_at(raw, at, digits) : std::nullopt) {
                bytes = digits == 4 && *code > 0x7f ? in_lower_case(raw.substr(at - 1, 5))
                                                    : std::string(1, static_cast<char>(*code));
                at += digits;
            } else if (is_escape && bytes.find_first_of("fnrtv") == 0) {
                bytes = " ";
            }
            for (const char byte : bytes) add(byte, begin, at);
        }
    }

    void add(char byte, std::size_t begin, std::size_t end) {
        const bool is_blank = byte == '+' || std::isspace(static_cast<unsigned char>(byte)) != 0;
        if (byte == '\\' || byte == '"' || byte == '\'') return;
        if (is_blank && (text.empty() || text.back() == ' ')) return;
        text += is_blank ? ' ' : byte;
        sources.emplace_back(begin, end);
    }
    std::string_view trimmed() const {
        return std::string_view(text).substr(0, text.find_last_not_of(' ') + 1);
    }

    std::string text;
    std::vector<std::pair<std::size_t, std::size_t>> sources;  ///< of each byte, in the raw text
};

std::size_t characters_in(std::string_view text) {
    return static_cast<std::size_t>(
        std::ranges::count_if(text, [](char byte) { return (byte & 0xc0) != 0x80; }));
}

constexpr std::string_view word_ends = " \t\n;&|()<>";

/// Reads one word of the shell, and removes its quotes. Returns std::nullopt if it has a `$` or a
/// backquote that the shell would replace.
std::optional<std::string> take_word(std::string_view& rest) {
    std::string word;
    bool is_literal = true;
    for (char quote = 0; !rest.empty() && (quote != 0 || !word_ends.contains(rest[0]));
         rest.remove_prefix(1)) {
        const char c = rest[0];
        if (c == quote || (quote == 0 && (c == '\'' || c == '"'))) {
            quote = quote == 0 ? c : '\0';
        } else if (c == '\\' && rest.size() > 1 &&
                   (quote == 0 || (quote == '"' && rest.find_first_of("$`\"\\", 1) == 1))) {
            rest.remove_prefix(1);
            word += rest[0];
        } else {
            is_literal = is_literal && (quote == '\'' || (c != '$' && c != '`'));
            word += c;
        }
    }
    return is_literal ? std::optional(word) : std::nullopt;
}

}  // namespace

bool SecretValues::add(const std::string& value, const std::string& label) {
    if (characters_in(value) < shortest_value || value.find_first_not_of(" \t\r\n") == value.npos)
        return false;
    labels_.insert(label);
    exact_.insert({value, label});
    add_spellings(value, label, Place::Anywhere);
    if (value.find_first_of("\r\n") == value.npos) return true;
    std::string all = value;
    std::ranges::replace(all, '\r', '\n');
    std::istringstream lines(all);
    for (std::string line; std::getline(lines, line);)
        add_spellings(line, label,
                      Unescaped(line).trimmed().size() >= shortest_value ? Place::Anywhere
                      : lines.eof()                                      ? Place::AtStart
                                                                         : Place::AtEnd);
    return true;
}

void SecretValues::add_spellings(const std::string& value, const std::string& label, Place place) {
    for (const Unescaped& form : {Unescaped(value), Unescaped(value, false)})
        if (form.trimmed().size() >= shortest_part)
            unescaped_.insert({std::string(form.trimmed()), label, place});
}

void SecretValues::find(const Needle& needle, std::string_view text, bool is_cut,
                        std::vector<Match>& matches) {
    const std::string_view wanted = needle.text;
    for (std::size_t at = 0; (at = text.find(wanted, at)) != text.npos; ++at)
        if (needle.place == Place::Anywhere ||
            (needle.place == Place::AtStart ? at == 0 : at + wanted.size() == text.size()))
            matches.push_back({at, at + wanted.size(), needle.label});
    if (!is_cut || needle.place != Place::Anywhere) return;
    // After the start of the value, there may be half an escape and the dots of shortened().
    constexpr std::size_t longest_tail = 7;
    for (std::size_t at = text.size() - std::min(text.size(), wanted.size() + longest_tail);
         (at = text.find(wanted.substr(0, shortest_part), at)) != text.npos; ++at) {
        const std::string_view rest = text.substr(at);
        const auto end = std::ranges::mismatch(rest, wanted).in1;
        const auto same = static_cast<std::size_t>(end - rest.begin());
        const std::string_view tail = rest.substr(same);
        if (tail.empty() || tail == "..." ||
            (same >= shortest_value && tail.size() <= longest_tail))
            return matches.push_back({at, at + same, needle.label});
    }
}

std::vector<SecretValues::Match> SecretValues::find_in(std::string_view text, bool is_cut) const {
    std::vector<Match> matches;
    const Unescaped plain(text);
    for (const Needle& needle : unescaped_) find(needle, plain.trimmed(), is_cut, matches);
    for (Match& match : matches)
        match = {plain.sources[match.begin].first, plain.sources[match.end - 1].second,
                 match.label};
    // The bytes before a value can make its start look like an escape.
    for (const Needle& needle : exact_) find(needle, text, is_cut, matches);
    return matches;
}

// NOLINTNEXTLINE(misc-no-recursion): each inner command is shorter
std::vector<Assignment> assignments_in(std::string_view commands) {
    constexpr std::string_view upper_case = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    const auto is_of_name = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
    };
    std::vector<Assignment> all;
    for (bool is_before_program = true; !commands.empty();) {
        if (word_ends.contains(commands[0])) {
            is_before_program = is_before_program || commands.find_first_of("\n;&|(") == 0;
            commands.remove_prefix(1);
            continue;
        }
        const std::string_view start = commands;
        const std::optional<std::string> word = take_word(commands);
        const std::string_view typed = start.substr(0, start.size() - commands.size());
        const std::string_view name = typed.substr(0, typed.find('='));
        const bool assigns =
            !name.empty() && name != typed && std::ranges::all_of(name, is_of_name);
        // After the program, `if=/var/lib/jobs.db` is an argument, but `-e DSN=...` is a variable.
        if (assigns && word &&
            (is_before_program || name.find_first_not_of(upper_case) == name.npos))
            all.push_back({std::string(name), word->substr(name.size() + 1),
                           std::string(typed.substr(name.size() + 1))});
        // Quotes may hold another command, as after `sh -c`.
        if (!assigns && word && *word != typed)
            for (Assignment& inner : assignments_in(*word)) all.push_back(std::move(inner));
        is_before_program = is_among(typed, " env export ") || (is_before_program && assigns);
    }
    return all;
}

}  // namespace lockstep::real
