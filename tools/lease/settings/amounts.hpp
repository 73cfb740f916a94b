#pragma once

#include <string>

/// Formats the figures of an advice.
namespace lockstep::lease {

/// Formats a number with three digits, or with two below 1. Infinity becomes "?".
std::string number_text(double value);
/// Formats lost time, or the cost of a loss: "7.5 s", "3.6 min", "4.5 h".
std::string cost_text(double seconds);
/// Formats the longest stop that is survived. Rounds down.
std::string survived_text(double seconds);

}  // namespace lockstep::lease
