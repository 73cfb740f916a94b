#include "scenarios/format/toml_hints.hpp"

#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "support/input/words.hpp"
#include "support/text/utf8.hpp"

#include <algorithm>
#include <array>

namespace lockstep::scenario {
namespace {

using Hint = std::optional<std::string>;

/// A line without its comment.
struct TypedLine {
    std::string_view text;
    std::string code;  ///< `text`, with every byte of a complete string replaced by '"'
    std::size_t open_quote = std::string_view::npos;
};

TypedLine typed_line(std::string_view text) {
    TypedLine line{text, std::string(text)};
    std::size_t at = 0;
    for (; at < text.size() && text[at] != '#'; ++at) {
        if (text[at] != '"' && text[at] != '\'') continue;
        std::size_t end = at + 1;
        while (end < text.size() && text[end] != text[at])
            end += text[end] == '\\' && text[at] == '"' ? 2 : 1;
        if (end >= text.size()) {
            line.open_quote = at;
            return line;
        }
        line.code.replace(at, end + 1 - at, end + 1 - at, '"');
        at = end;
    }
    line.text = input::trimmed(text.substr(0, at));
    line.code.resize(line.text.size());
    return line;
}

/// Characters that word processors, chat programs and web pages put in.
Hint pasted_character(std::string_view code) {
    struct Group {
        std::string_view characters, name, instead;
    };
    static constexpr std::array<Group, 5> groups{{
        {"“”„‟‘’‚«»‹›″′＂", "curly quotes", "write straight quotes (\")"},
        {"`´", "backticks", "write straight quotes (\")"},
        {"\u00a0\u2002\u2003\u2007\u2009\u202f\u3000", "a no-break or other special space",
         "write an ordinary space"},
        {"\u200b\u200c\u200d\u2060\ufeff\u00ad", "an invisible character", "type the line again"},
        {"‐‑–—−", "a typographic dash", "write a hyphen (-)"},
    }};
    while (!code.empty()) {
        const std::string_view one =
            code.substr(0, std::max<std::size_t>(text::utf8_length(code), 1));
        for (const Group& group : groups)
            if (input::after(group.characters, one))
                return fmt::format("found {} ({}); {}", group.name, one, group.instead);
        code.remove_prefix(one.size());
    }
    return std::nullopt;
}

bool consists_of(std::string_view text, std::string_view characters) {
    return text.find_first_not_of(characters) == std::string_view::npos;
}

/// Returns the value as TOML wants it.
std::string as_toml_value(std::string_view value) {
    const std::string small = in_lower_case(value);
    if (small == "true" || small == "yes") return "true";
    if (small == "false" || small == "no") return "false";
    if (value.find_first_of("\"'[{") == 0) return std::string(value);
    if (!consists_of(value, "0123456789_.") || std::ranges::count(value, '.') > 1)
        return fmt::format("\"{}\"", value);
    while (value.size() > 1 && value[0] == '0' && value[1] != '.') value.remove_prefix(1);
    if (value.ends_with('.')) value.remove_suffix(1);
    return fmt::format("{}{}", value.starts_with('.') ? "0" : "", value);
}

Hint bare_value(std::string_view key, std::string_view value) {
    if (consists_of(value, "0123456789.,' ") && !consists_of(value, "0123456789."))
        return fmt::format(
            "found {}; write a number with a decimal point and without separators, such as 0.5 or "
            "10000",
            value);
    const std::string right = as_toml_value(value);
    if (right == value) return std::nullopt;
    return fmt::format("found {}; {} {}{}{}", value,
                       right.starts_with('"') ? "put it in quotes:" : "write", key,
                       key.empty() ? "" : " = ", right);
}

/// Looks at the items of a list or an inline table.
Hint bare_item(std::string_view code) {
    while (!code.empty()) {
        const std::size_t end = std::min(code.find_first_of("[]{},="), code.size());
        const std::string_view item = input::trimmed(code.substr(0, end));
        if (input::after(item, "\" \"")) return "a comma is missing between two texts";
        if (!item.empty() && !input::after(item, "\"") && code.substr(end, 1) != "=")
            if (Hint hint = bare_value("", item)) return hint;
        code.remove_prefix(std::min(end + 1, code.size()));
    }
    return std::nullopt;
}

Hint mistake_in_pair(const TypedLine& line, std::size_t equals) {
    const std::string_view key = input::trimmed(line.text.substr(0, equals));
    const std::string_view value = input::trimmed(line.text.substr(equals + 1));
    const std::string_view code = input::trimmed(std::string_view(line.code).substr(equals + 1));
    if (value.empty()) return fmt::format("{} has no value; write one, or remove the line", key);
    if (code.starts_with('=') || key.ends_with(':')) return "expected a single = after the key";
    if (code.starts_with('[') || code.starts_with('{')) return bare_item(code);
    if (key.starts_with('{')) return bare_item(line.code);
    if (code.ends_with(',') || code.ends_with(';'))
        return fmt::format("found '{}' after the value; remove it", code.back());
    if (input::after(code, "=")) return "found a second =; write each key on its own line";
    if (input::after(code, "\","))
        return fmt::format("put a list in brackets: {} = [{}]", key, value);
    if (input::after(key, " ") && line.code.find('"') > equals)
        return fmt::format("found a space in the key '{}'; join its words with _", key);
    if (!input::after(code, "\"")) return bare_value(key, value);
    if (!consists_of(code, "\""))
        return "found text outside the quotes; put the whole value in them";
    if (value.starts_with('"') && input::after(value, "\\"))
        return "a backslash begins an escape; write \\\\, or use single quotes";
    return std::nullopt;
}

Hint mistake_without_equals(const TypedLine& line) {
    const std::string_view code = line.code;
    if (code.starts_with('[')) {
        if (std::ranges::count(code, '[') == std::ranges::count(code, ']')) return std::nullopt;
        return "the brackets do not match; write a table as [lease] or [[fault]]";
    }
    const std::size_t colon = code.find(':');
    if (colon == std::string_view::npos)
        return code.ends_with(',') ? bare_item(code) : std::nullopt;
    const std::string_view key = input::trimmed(line.text.substr(0, colon));
    const std::string_view value = input::trimmed(line.text.substr(colon + 1));
    if (value.empty()) return fmt::format("found ':' as in YAML; write [{}]", key);
    return fmt::format("found ':' as in YAML; write {} = {}", key, as_toml_value(value));
}

}  // namespace

std::optional<std::string> typing_mistake(std::string_view line) {
    constexpr std::size_t longest_typed = 300;
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.size() > longest_typed || input::after(line, R"(""")")) return std::nullopt;
    const TypedLine typed = typed_line(input::trimmed(line));
    const std::string_view code = typed.code;
    if (code.starts_with("```")) return "found the fence of a Markdown code block; remove the line";
    if (code.starts_with("<<<<<<<")) return "found the mark of a merge conflict; resolve it first";
    if (code == "---") return "found '---' as in YAML; expected lines such as ttl = \"10s\"";
    if (code.starts_with(';') || code.starts_with("//") || code.starts_with("/*") ||
        input::after(code, " //") || input::after(code, " ; "))
        return "a comment begins with #";
    if (Hint hint = pasted_character(code)) return hint;
    if (typed.open_quote != std::string_view::npos)
        return fmt::format("the quote {} has no partner; put the value between two equal quotes",
                           code[typed.open_quote]);
    const std::size_t equals = code.find('=');
    if (equals != std::string_view::npos) return mistake_in_pair(typed, equals);
    if (code.starts_with('{')) return "found '{' as in JSON; expected lines such as ttl = \"10s\"";
    return mistake_without_equals(typed);
}

std::optional<std::string> fault_meant_by(std::string_view word) {
    struct Hint {
        std::array<std::string_view, 6> parts;
        const char* advice;
    };
    // The first row that fits wins, so "leader-crash" is a failover.
    static constexpr std::array hints{
        Hint{{"failover", "election", "leader"}, R"(use "failover" to kill the leader)"},
        Hint{{"zone", "region", "datacenter"}, R"(use "zone-loss", and set cluster.zones)"},
        Hint{
            {"disk", "fsync"},
            R"(use "disk-slow", "disk-stall", "disk-full", "disk-error", "disk-rot" or "disk-lies")"},
        Hint{{"clock", "drift", "skew", "ntp", "jump"},
             R"(use "clock-drift" for a wrong rate, or "clock-step" for a jump of the wall clock)"},
        Hint{{"partition", "split", "isolat", "disconnect", "outage"}, R"(use "partition")"},
        Hint{{"pause", "gc", "freeze", "suspend", "stall", "hang"},
             R"(use "pause" if the whole process stops, or "stall-fiber" if renewals go on)"},
        Hint{
            {"crash", "kill", "oom", "restart", "reboot", "power"},
            R"(use "crash-kill" if the process dies, or "crash-power" if its machine loses power)"},
        Hint{{"latency", "delay", "slow", "lag"}, R"(use "delay", with the key extra)"},
        Hint{{"loss", "drop"},
             R"(use "loss" for a share of the messages, or "drop-message" for one)"},
    };
    for (const Hint& hint : hints)
        for (const std::string_view part : hint.parts)
            if (!part.empty() && word.contains(part))
                return fmt::format("{}. `lockstep list faults` has all", hint.advice);
    return std::nullopt;
}

}  // namespace lockstep::scenario
