#include "tools/repro/migrations/fingerprints.hpp"

#include "core/base/strings.hpp"
#include "harness/verdict/crash_kind.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <fnmatch.h>
#include <sstream>
#include <vector>

namespace lockstep::repro {
namespace {

/// Version 0.1.0 left out all later words of a sentence.
constexpr std::size_t most_words = 20;

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
bool is_letter(char c) {
    return in_lower_case(c) >= 'a' && in_lower_case(c) <= 'z';
}

/// Returns the sentence without the parts that differ from run to run: text in parentheses, such as
/// the numbers of sessions and tokens, and clauses that say how the violation came about.
std::string main_clause(std::string_view sentence) {
    std::string out;
    int depth = 0;
    for (const char c : sentence) {
        if (c == '(') ++depth;
        if (depth == 0) out += c;
        if (c == ')' && depth > 0) --depth;
    }
    std::size_t end = out.find(';');
    for (const std::string_view opener :
         {", but ", ", after ", ", nor ", ", by ", ", at ", ", update ", ", of unknown "})
        end = std::min(end, out.find(opener));
    if (end < out.size()) out.resize(end);
    return out;
}

/// Returns "client", "server" or "resource" for the name of a process, and "lock" for the name of a
/// lock. Returns an empty string for any other word.
std::string_view part_of(const harness::Outcome& outcome, std::string_view word) {
    for (std::size_t i = 0; i < outcome.process_names.size(); ++i)
        if (outcome.process_names[i] == word && i < outcome.process_kinds.size())
            return properties::to_string(outcome.process_kinds[i]);
    const auto& locks = outcome.lock_names;
    return !std::ranges::contains(locks, word) ? "" : "lock";
}

bool is_hash(std::string_view word) {
    return word.size() == 16 && word.find_first_not_of("0123456789abcdef") == word.npos;
}

class Normaliser {
public:
    explicit Normaliser(const harness::Outcome& outcome) : outcome_(outcome) {}

    void word(std::string_view word) {
        while (!word.empty() && !is_letter(word.front()) && !is_digit(word.front()))
            word.remove_prefix(1);
        while (!word.empty() && !is_letter(word.back()) && !is_digit(word.back()))
            word.remove_suffix(1);
        if (word.ends_with("'s")) word.remove_suffix(2);
        if (word.empty()) return;
        const std::string_view part = part_of(outcome_, word);
        const bool number = part.empty() && (std::ranges::any_of(word, is_digit) || is_hash(word));
        const bool unit = after_number_ && (word == "s" || word == "ms" || word == "us");
        after_number_ = number;
        if (number || unit) return;
        add(part.empty() ? word : part);
    }
    std::string text() {
        std::string out;
        for (std::size_t i = 0; i < std::min(words_.size(), most_words); ++i)
            out += (i == 0 ? "" : "-") + words_[i];
        return out;
    }

private:
    void add(std::string_view word) {
        std::string plain;
        for (const char c : word) plain += is_letter(c) ? in_lower_case(c) : '-';
        // Names have been replaced: "client worker-a" is "client client" now. Keep one of them.
        if (words_.empty() || words_.back() != plain) words_.push_back(std::move(plain));
    }

    const harness::Outcome& outcome_;
    std::vector<std::string> words_;
    bool after_number_ = false;
};

/// One line of fingerprints.txt.
struct FormerKind {
    std::string property;
    std::string kind;
    std::string words;
};

std::vector<FormerKind> read_former_kinds() {
    std::vector<FormerKind> all;
    std::istringstream lines{std::string(former_fingerprints())};
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with('#')) continue;
        FormerKind& one = all.emplace_back();
        std::istringstream(line) >> one.property >> one.kind >> one.words;
    }
    return all;
}

/// Leaves out the words that differed between two runs with the same message: those for whoever
/// acted, and those for a client's restart ("after restart 1", "in its life 2").
std::string without_actors(const std::string& kind) {
    constexpr std::array<std::string_view, 11> actors{"client", "server",  "resource", "endpoint",
                                                      "lock",   "session", "after",    "restart",
                                                      "in",     "its",     "life"};
    std::string rest;
    std::istringstream words(kind);
    for (std::string word; std::getline(words, word, '-');)
        if (!std::ranges::contains(actors, word)) rest += word + "-";
    return rest;
}

bool fits_pattern(const std::string& pattern, const std::string& kind) {
    return ::fnmatch(pattern.c_str(), kind.c_str(), 0) == 0;
}

}  // namespace

std::string kind_from_words(const harness::Outcome& outcome, std::string_view evidence) {
    const std::string clause = main_clause(evidence);
    Normaliser normaliser(outcome);
    std::string_view rest = clause;
    while (!rest.empty()) {
        const std::size_t end = std::min(rest.find(' '), rest.size());
        normaliser.word(rest.substr(0, end));
        rest.remove_prefix(std::min(end + 1, rest.size()));
    }
    const std::string kind = harness::dashed(normaliser.text());
    return kind.empty() ? "violated" : kind;
}

std::string stable_kind(properties::PropertyId property, std::string_view kind) {
    static const std::vector<FormerKind> table = read_former_kinds();
    const std::string_view code = properties::code_of(property);
    std::string words(kind);
    for (const FormerKind& former : table)
        if (former.property == code && (former.kind == words || fits_pattern(former.words, words)))
            return former.kind;
    const bool cut_off = static_cast<std::size_t>(std::ranges::count(words, '-')) + 1 >= most_words;
    const std::string found = without_actors(words);
    for (const FormerKind& former : table) {
        if (former.property != code) continue;
        const std::string pattern = without_actors(former.words);
        if (fits_pattern(pattern, found) || (cut_off && pattern.starts_with(found)))
            return former.kind;
    }
    return words;
}

bool was_split_into(std::optional<properties::PropertyId> property, std::string_view named,
                    std::string_view found) {
    if (property) return named == "logs-differ" && found == "leader-reuses-index";
    // Version 0.3.0 did not name the state of the servers.
    if (named == "stuck") return found.starts_with(named);
    // Up to version 0.2.0, the kind of a fatal crash had no function. Only kinds with a function
    // have digits, so no exception passes for a signal.
    constexpr std::string_view fatal = "crashed-the-process-that-ran-it-ended-with-";
    return named.starts_with(fatal) && std::ranges::any_of(found, is_digit) &&
           found.starts_with("crashed-" + std::string(named.substr(fatal.size())) + "-in-");
}

}  // namespace lockstep::repro
