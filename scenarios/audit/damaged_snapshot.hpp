#pragma once

#include "core/base/prng.hpp"

#include <cstddef>
#include <span>

namespace lockstep::audit {

/// Changes one byte of a lock table's snapshot. Asserts that the result is refused, or is a table
/// that could be real and that still works.
void damage_snapshot(std::span<const std::byte> snapshot, Prng& luck);

}  // namespace lockstep::audit
