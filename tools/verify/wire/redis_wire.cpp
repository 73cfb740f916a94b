// RESP 2 and 3, as https://redis.io/docs/latest/develop/reference/protocol-spec/ describes them.
#include "core/base/joined.hpp"
#include "tools/verify/wire/wire.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

namespace lockstep::verify {
namespace {

constexpr std::size_t most_words = 64;
constexpr std::size_t longest_word = 40;
constexpr std::size_t longest_id = 11;
constexpr int deepest = 32;

using Atoms = std::vector<std::string_view>;

/// Takes one value off the bytes, and adds its first atoms. Returns false if it is not whole yet.
// NOLINTNEXTLINE(misc-no-recursion): the depth is limited
bool take_value(std::string_view& bytes, Atoms& atoms, int depth = 0) {
    const std::size_t end = bytes.find("\r\n");
    if (end == std::string_view::npos) return false;
    if (end == 0 || depth > deepest) throw Unreadable();
    const char type = bytes.front();
    const std::string_view line = bytes.substr(1, end - 1);
    bytes.remove_prefix(end + 2);
    const auto is = [type](std::string_view types) { return types.find(type) != types.npos; };
    const auto add = [&atoms](std::string_view atom) {
        if (atoms.size() < most_words) atoms.push_back(atom);
        return true;
    };
    if (is("+-:,#(")) return add(line);
    if (type == '_' || line == "-1") return add("nil");
    std::uint32_t size = 0;
    if (!is("$=!*~>%|") || std::from_chars(line.begin(), line.end(), size).ptr != line.end())
        throw Unreadable();
    if (is("$=!")) {
        if (bytes.size() < std::size_t{size} + 2) return false;
        add(bytes.substr(0, size));
        bytes.remove_prefix(std::size_t{size} + 2);
        return true;
    }
    if (size == 0) add("[]");
    // An attribute stands before the value that it describes.
    const std::uint64_t parts = std::uint64_t{size} * (is("%|") ? 2 : 1) + (type == '|' ? 1 : 0);
    for (std::uint64_t part = 0; part < parts; ++part)
        if (!take_value(bytes, atoms, depth + 1)) return false;
    return true;
}

std::string in_capitals(std::string_view word) {
    std::string text(word.substr(0, longest_word));
    std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::toupper(c); });
    return text;
}

class RedisWire final : public Wire {
public:
    explicit RedisWire(Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        add_to_buffer(asked_, bytes);
        std::string_view rest = asked_;
        for (std::string_view next = rest; !next.empty(); rest = next) {
            Atoms words;
            if (!take_value(next, words)) break;
            add_command(words);
        }
        asked_.erase(0, asked_.size() - rest.size());
        words_.is_whole = asked_.empty();
        return words_.is_whole ? std::exchange(words_, none()) : words_;
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        add_to_buffer(told_, bytes);
        std::vector<Reply> all;
        std::string_view rest = told_;
        for (std::string_view next = rest; !next.empty(); rest = next) {
            Atoms atoms;
            if (!take_value(next, atoms)) break;
            const bool lacks_script = rest.starts_with("-NOSCRIPT");
            if (rest.front() != '>' || atoms.front().ends_with("subscribe"))
                all.push_back({text_of(atoms, rest.front() == '-'), lacks_script});
        }
        told_.erase(0, told_.size() - rest.size());
        return all;
    }

private:
    static Words none() { return {.is_routine = true, .replies = 0}; }

    std::string text_of(const Atoms& atoms, bool is_error = false) const {
        std::vector<std::string> words;
        for (const std::string_view atom : atoms) {
            const std::string word = secrets_.hidden(shown_value(atom));
            const bool is_id = word.size() >= 32 &&
                               word.find_first_not_of("0123456789abcdef-") == std::string::npos;
            words.push_back(word.empty() ? "\"\""
                            : is_error   ? word
                                         : shortened(word, is_id ? longest_id : longest_word));
        }
        return joined(words, " ");
    }

    void add_command(Atoms words) {
        const std::string name = in_capitals(words.front());
        const auto hide = [&](std::string_view& word) {
            secrets_.add(std::string(std::exchange(word, "***")));
        };
        if (name == "AUTH" && words.size() > 1) hide(words.back());
        for (std::size_t i = 1; i < words.size(); ++i) {
            const std::string before = in_capitals(words[i - 1]);
            const bool follows_user =
                i > 2 && (in_capitals(words[i - 2]) == "AUTH2" ||
                          (name == "HELLO" && in_capitals(words[i - 2]) == "AUTH"));
            if (name == "ACL" && words[i].starts_with('>'))
                words[i].remove_prefix(1), hide(words[i]);
            if (follows_user || (name == "MIGRATE" && before == "AUTH") ||
                (name == "CONFIG" && (before == "REQUIREPASS" || before == "MASTERAUTH")))
                hide(words[i]);
        }
        constexpr std::array routine{"AUTH", "CLIENT", "COMMAND", "HELLO", "INFO",
                                     "PING", "QUIT",   "SCRIPT",  "SELECT"};
        words_.is_routine = words_.is_routine && std::ranges::count(routine, name) > 0;
        if (++words_.replies <= most_words)
            words_.text += (words_.text.empty() ? "" : "; ") + text_of(words);
    }

    Secrets& secrets_;
    std::string asked_;
    std::string told_;
    Words words_ = none();
};

}  // namespace

std::unique_ptr<Wire> redis_wire(std::string_view first, Secrets& secrets) {
    return first.starts_with('*') ? std::make_unique<RedisWire>(secrets) : nullptr;
}

}  // namespace lockstep::verify
