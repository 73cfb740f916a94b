#pragma once

#include "extras/compare/comparison.hpp"
#include "support/text/text.hpp"

#include <string>

namespace lockstep::compare {

/// Returns the comparison for a terminal. If verbose, explains each bad result.
std::string table_text(const Comparison& comparison, const text::Printing& how);

}  // namespace lockstep::compare
