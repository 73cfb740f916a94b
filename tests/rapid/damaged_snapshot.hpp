#pragma once

#include "tests/rapid/luck.hpp"

#include <cstddef>
#include <span>

namespace lockstep::test {

/// Changes one byte of a table's snapshot. The result must be refused, or be a table that works.
void damage_snapshot(std::span<const std::byte> snapshot, Luck& luck);

}  // namespace lockstep::test
