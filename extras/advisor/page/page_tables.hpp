#pragma once

#include "extras/advisor/advice/report.hpp"

#include <string>

/// The tables of the HTML page.
namespace lockstep::advisor {

/// One row for each setting and each marked default. Shows the figures that decide, with both
/// intervals.
std::string deciding_table(const Sweep& sweep, const Conclusions& conclusions);
/// The same rows with all other figures.
std::string other_table(const Sweep& sweep, const Conclusions& conclusions);
/// Shows which events cost leases at this setting, and how often they did.
std::string harm_table(const SettingResult& result);
std::string input_table(const Sweep& sweep);
/// The skipped lines and the notes of all inputs.
std::string account_table(const Sweep& sweep);

}  // namespace lockstep::advisor
