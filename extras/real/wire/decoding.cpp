#include "extras/real/wire/decoding.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real {

std::string_view Fields::bytes(std::size_t count) {
    if (count > rest_.size()) throw Unreadable();
    return std::exchange(rest_, rest_.substr(count)).substr(0, count);
}

std::uint64_t Fields::big_endian(std::size_t size) {
    std::uint64_t value = 0;
    for (const char byte : bytes(size)) value = value << 8 | static_cast<unsigned char>(byte);
    return value;
}

std::uint64_t Fields::little_endian(std::size_t size) {
    const std::string_view digits = bytes(size);
    return Fields(std::string(digits.rbegin(), digits.rend())).big_endian(size);
}

std::string_view Fields::text() {
    const std::string_view value = bytes(rest_.find('\0'));
    bytes(1);
    return value;
}

void Draft::add_routine(const Wording& text) {
    constexpr std::size_t longest_gist = 2'000;
    if (text.gist.empty()) return;
    if (words_.text.gist.size() < longest_gist)
        words_.text += (words_.text.gist.empty() ? "" : "; ") + text;
    else
        words_.text.show("; " + text);
}

void Draft::add(const Wire::Words& command) {
    add_routine(command.text);
    add_access(words_, command);
    words_.is_routine = false;
}

Wire::Words Draft::words(bool is_whole) {
    Wire::Words words = is_whole ? std::exchange(words_, none()) : words_;
    words.is_whole = is_whole;
    return words;
}

void add_name(Wire::Words& words, std::string_view name) {
    constexpr std::size_t most_names = 256;
    if (words.names.size() >= most_names) return;
    std::string shown = shown_value(name);
    if (!std::ranges::contains(words.names, shown)) words.names.push_back(std::move(shown));
}

void add_access(Wire::Words& whole, const Wire::Words& part) {
    whole.only_reads = whole.only_reads && part.only_reads;
    for (const std::string& name : part.names) add_name(whole, name);
}

bool is_among(std::string_view word, std::string_view list) {
    if (word.empty() || word.contains(' ')) return false;
    for (std::size_t at = 1; (at = list.find(word, at)) != std::string_view::npos; ++at)
        if (list[at - 1] == ' ' && list[at + word.size()] == ' ') return true;
    return false;
}

std::string fraction_text(std::uint64_t microseconds) {
    const std::string text = fmt::format(".{:06}", microseconds);
    return microseconds == 0 ? "" : text.substr(0, text.find_last_not_of('0') + 1);
}

}  // namespace lockstep::real
