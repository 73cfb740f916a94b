#pragma once

#include "core/base/codec.hpp"

#include <cstddef>
#include <span>

namespace lockstep::world {

/// Writes a record as RecordLog::open expects it, for a writer that handles failures by itself.
void frame_record(std::span<const std::byte> record, Writer& out);

}  // namespace lockstep::world
