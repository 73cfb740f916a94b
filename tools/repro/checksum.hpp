#pragma once

#include <cstdint>
#include <string_view>

namespace lockstep::harness {

/// Returns the value of `repro.content` for the text of a repro, as that version computes it. The
/// name, the story and the table [repro] do not count. It is a hash of the text and not of the
/// parsed scenario, so it stays the same when a later version has more settings.
std::uint64_t repro_checksum(std::string_view text, std::uint64_t seed, std::string_view version);

}  // namespace lockstep::harness
