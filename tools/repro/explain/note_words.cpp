#include "tools/repro/explain/note_words.hpp"

#include "scenarios/world/long_names.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>
#include <vector>

namespace lockstep::harness {
namespace {

/// After the time and the process, such a line has 120 columns.
constexpr std::size_t widest_note = 98;

/// Splits "a":1,"b":[2,3] at its outer commas, and writes each member as a=1.
std::vector<std::string> members_of(std::string_view json) {
    std::vector<std::string> members(1);
    int depth = 0;
    bool quoted = false;
    for (const char c : json) {
        if (c == '"') {
            quoted = !quoted;
        } else if (!quoted && c == ',' && depth == 0) {
            members.emplace_back();
        } else {
            if (!quoted && (c == '[' || c == '{')) ++depth;
            if (!quoted && (c == ']' || c == '}')) --depth;
            members.back() += !quoted && c == ':' ? '=' : c;
        }
    }
    return members;
}

std::string with_plain_members(std::string_view note, std::string_view finding) {
    // They go in this order, as long as the line is too long.
    constexpr std::array<std::string_view, 8> dispensable{
        "cluster=", "members=[", "expiresAt=",   "newExpiresAt=",
        "value=",   "clientId=", "members=true", "keepPlace=false"};
    const std::size_t open = note.find('{');
    const std::size_t close = note.rfind('}');
    if (open == note.npos || close == note.npos || close < open) return std::string(note);
    std::vector<std::string> members = members_of(note.substr(open + 1, close - open - 1));
    const auto line = [&] {
        std::string text(note.substr(0, note.find_last_not_of(' ', open - 1) + 1));
        for (const std::string& member : members) text += member.empty() ? "" : " " + member;
        return text.append(note.substr(close + 1));
    };
    for (const std::string_view start : dispensable)
        if (line().size() > widest_note &&
            finding.find(start.substr(0, start.find('='))) == finding.npos)
            std::erase_if(members, [&](const std::string& one) { return one.starts_with(start); });
    return line();
}

}  // namespace

std::set<std::string> numbered_names(std::string_view text) {
    static const std::array<std::pair<std::string_view, std::string>, 9> spellings{
        {{"session", "session"},
         {"sessionId", "session"},
         {"token", "token"},
         {"fencingToken", "token"},
         {"call", "call"},
         {"entry", "entry"},
         {"index", "entry"},
         {"term", "term"},
         {"request", "request"}}};
    std::set<std::string> names;
    std::string_view before;
    const auto is_sign = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
    while (!text.empty()) {
        const auto length =
            static_cast<std::size_t>(std::ranges::find_if_not(text, is_sign) - text.begin());
        const std::string_view word = text.substr(0, length);
        text.remove_prefix(std::max<std::size_t>(length, 1));
        if (word.empty()) continue;
        if (word.find_first_not_of("0123456789") == word.npos)
            for (const auto& [spelling, name] : spellings)
                if (before == spelling) names.insert(name + " " + std::string(word));
        before = word;
    }
    return names;
}

std::string shortened_note(std::string_view note, std::string_view finding) {
    constexpr std::string_view long_key = " with the Idempotency-Key ";
    std::string text = world::with_short_names(note);
    if (const std::size_t key = text.find(long_key); key != std::string::npos)
        text.replace(key, long_key.size(), " key=");
    text = with_plain_members(text, finding);
    // Each member of a request may matter. Only an answer that lists locks gets this long.
    if (text.size() <= 2 * widest_note) return text;
    return text.substr(0, text.rfind(' ', 2 * widest_note)) + " ...";
}

}  // namespace lockstep::harness
