#pragma once

#include "extras/real/wire/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// What the decoders share.
namespace lockstep::real {

/// Reads the fields of one whole message. Throws Unreadable at a field that is cut off.
class Fields {
public:
    explicit Fields(std::string_view bytes) : rest_(bytes) {}

    std::string_view rest() const { return rest_; }
    std::string_view bytes(std::size_t count);
    std::uint64_t big_endian(std::size_t size);
    std::uint64_t little_endian(std::size_t size);
    /// Reads up to and including a zero byte, and returns the text before it.
    std::string_view text();

private:
    std::string_view rest_;
};

/// Collects the commands of one request, until the request is whole.
class Draft {
public:
    /// Adds a command that neither reads nor changes data. The text may be empty.
    void add_routine(const Wording& text);
    /// Adds the text, the names and `only_reads` of a command.
    void add(const Wire::Words& command);
    /// For data that the text leaves out.
    void add_to_hash(std::string_view bytes) { words_.text.add_to_hash(bytes); }
    void expect_reply() { ++words_.replies; }
    /// Returns the words so far. If the request is whole, the next command begins a new one.
    Wire::Words words(bool is_whole);

private:
    static Wire::Words none() { return {.is_routine = true, .replies = 0, .only_reads = true}; }

    Wire::Words words_ = none();
};

/// Adds a key, table or path, unless the words have it already.
void add_name(Wire::Words& words, std::string_view name);
/// Adds the names of `part`. Afterwards, `whole` only reads if both did.
void add_access(Wire::Words& whole, const Wire::Words& part);

/// True if `list` has the word. Each word of the list has a space before and after it.
bool is_among(std::string_view word, std::string_view list);
/// Returns what follows the whole seconds: ".25" for 250,000, and nothing for 0.
std::string fraction_text(std::uint64_t microseconds);

}  // namespace lockstep::real
