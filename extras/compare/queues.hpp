#pragma once

#include "extras/compare/comparison.hpp"
#include "support/text/text.hpp"

#include <string>

/// Shows how a hand-over of the lock depends on the number of clients that wait for it. The
/// comparison must have only queues (Question::waiters).
namespace lockstep::compare {

/// Returns a table for each row.
std::string queues_text(const Comparison& comparison, const text::Printing& how);

/// Draws how many clients a release wakes, as a standalone SVG.
std::string queues_plot(const Comparison& comparison);

}  // namespace lockstep::compare
