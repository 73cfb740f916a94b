#include "harness/verdict/crash_kind.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "harness/services/bound_rafts.hpp"
#include "scenarios/world/fingerprint_words.hpp"

#include <algorithm>
#include <span>

// Fingerprints that users have stored depend on the words in this file. Do not reword them.
namespace lockstep::harness {
namespace {

constexpr std::string_view fatal_words = "the process that ran it ended with ";
constexpr std::string_view before_function = " in ";
constexpr std::string_view before_file = " at ";
constexpr std::string_view before_condition = ": assert(";
constexpr std::string_view after_condition = ") failed";
constexpr std::string_view overflow_words = ": stack overflow";

bool is_numeral(char c) {
    return c >= '0' && c <= '9';
}

/// Returns the file and the condition of a failed LOCKSTEP_ASSERT, or the first words of another
/// text.
std::string kind_from_first_words(std::string_view detail) {
    constexpr std::string_view failed = ": assertion failed: ";
    constexpr std::size_t most_letters = 80;
    std::string_view place = detail.substr(0, detail.find('\n'));
    std::string_view condition;
    if (const auto at = place.find(failed); at != std::string_view::npos) {
        condition = place.substr(at + failed.size());
        condition = condition.substr(0, condition.find(": "));
        place = place.substr(0, place.find(':'));
        place.remove_prefix(place.rfind('/') + 1);
    }
    const std::string words = std::string(place) + " " + std::string(condition);
    const std::string kind = dashed(std::string_view(words).substr(0, most_letters));
    return kind.empty() ? "crashed" : "crashed-" + kind;
}

/// Removes the separator and all that follows it from `text`, and returns what followed.
std::string_view cut_off(std::string_view& text, std::string_view separator) {
    const auto at = text.find(separator);
    if (at == std::string_view::npos) return {};
    const std::string_view rest = text.substr(at + separator.size());
    text = text.substr(0, at);
    return rest;
}

std::string kind_from_place(std::string_view detail) {
    constexpr std::size_t most_letters = 40;
    std::string_view how = detail.substr(fatal_words.size());
    std::string_view function = cut_off(how, before_function);
    std::string_view condition = cut_off(function, before_condition);
    if (condition.ends_with(after_condition)) condition.remove_suffix(after_condition.size());
    const bool overflow = function.ends_with(overflow_words);
    if (overflow) function.remove_suffix(overflow_words.size());
    const std::string_view file = cut_off(function, before_file);

    std::string name = qualified_name(function);
    name.erase(0, name.size() - std::min(name.size(), most_letters));
    if (!condition.empty()) name += fmt::format(" assert {}", condition.substr(0, most_letters));
    if (overflow) name += overflow_words;
    // The words alone would not tell `a < b` from `a > b`, nor two overloads.
    const std::string exact = fmt::format("{} {} {}", function, condition, overflow);
    name += fmt::format(" {:05}", hash_bytes(std::as_bytes(std::span(exact))) % 100'000);
    if (!file.empty()) name += fmt::format(" of {}", file.substr(0, file.rfind(':')));
    return fmt::format("crashed-{}-in-{}", dashed(how), world::fingerprint_words(name, true));
}

/// True if both name the same crash, but only `longer` ends with the source file: "-of-log-cpp".
bool adds_file(std::string_view shorter, std::string_view longer) {
    return !shorter.empty() && is_numeral(shorter.back()) &&
           longer.starts_with(std::string(shorter) + "-of-");
}

}  // namespace

std::string fatal_detail(const std::string& how, const CrashPlace& place) {
    std::string text = std::string(fatal_words) + how;
    if (place.function.empty()) return text;
    text += fmt::format("{}{}", before_function, place.function);
    if (!place.file.empty()) text += fmt::format("{}{}:{}", before_file, place.file, place.line);
    if (!place.condition.empty())
        text += fmt::format("{}{}{}", before_condition, place.condition, after_condition);
    if (place.stack_overflow) text += overflow_words;
    return text;
}

bool is_fatal(const std::string& end_detail) {
    return end_detail.starts_with(fatal_words);
}

bool lacks_place(const std::string& end_detail) {
    return is_fatal(end_detail) && !end_detail.contains(before_function);
}

std::string crash_kind(const std::string& end_detail) {
    return is_fatal(end_detail) && !lacks_place(end_detail) ? kind_from_place(end_detail)
                                                            : kind_from_first_words(end_detail);
}

std::string stuck_kind(const std::string& end_detail) {
    std::string_view detail = end_detail;
    const std::string_view state = cut_off(detail, before_standstill);
    return state.empty() ? "stuck" : "stuck-" + dashed(state);
}

bool is_same_crash(std::string_view one, std::string_view other) {
    return one == other || adds_file(one, other) || adds_file(other, one);
}

std::string qualified_name(std::string_view signature) {
    std::string outside;  // the text outside of all brackets
    int depth = 0;
    for (const char c : signature) {
        const bool is_operator = depth == 0 && outside.ends_with("operator");
        if (is_operator && (c == '<' || c == '>')) continue;
        if (std::string_view("<([{").contains(c)) ++depth;
        if (depth == 0) outside += c;
        if (depth > 0 && std::string_view(">)]}").contains(c)) --depth;
    }
    std::string_view name = outside;
    for (const std::string_view tail : {" ", " &&", " &", " const"})
        if (name.ends_with(tail)) name.remove_suffix(tail.size());
    // A lambda follows the `const` of its function.
    std::string words(name);
    for (std::size_t at = 0; (at = words.find(" const::")) != std::string::npos;)
        words.erase(at, std::string_view(" const").size());
    words.erase(0, words.rfind(' ', words.rfind("operator")) + 1);
    words.erase(0, words.find_first_not_of("*&:"));
    // An unnamed namespace has left an empty scope.
    for (std::size_t at = 0; (at = words.find("::::")) != std::string::npos;) words.erase(at, 2);
    return words;
}

std::string dashed(std::string_view text) {
    return world::fingerprint_words(text, false);
}

}  // namespace lockstep::harness
