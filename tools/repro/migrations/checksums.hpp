#pragma once

#include "scenarios/format/scenario.hpp"

#include <cstdint>
#include <string_view>

namespace lockstep::repro {

/// True if a release up to 0.2.0 wrote the repro, and computed `checksum` for its values and its
/// seed. `written` is the parsed `text`.
bool has_former_checksum(std::string_view text, const scenario::Scenario& written,
                         std::uint64_t checksum);

}  // namespace lockstep::repro
