#pragma once

#include <cstdint>
#include <string_view>

namespace lockstep::repro {

/// Returns the value of `repro.content` for the text of a repro. The name, the story and the table
/// [repro] do not count. It is a hash of the text and not of the parsed scenario, so it stays the
/// same when a later version has more settings.
std::uint64_t repro_checksum(std::string_view text, std::uint64_t seed);

/// Returns the hash of the lines that count for repro_checksum(). `with_labels` adds the comment
/// above each [[fault]].
std::uint64_t hash_of_values(std::string_view text, bool with_labels);

}  // namespace lockstep::repro
