#pragma once

#include "tools/live/seeds/seeds_report.hpp"

#include <string>
#include <vector>

/// The words of a SeedsReport that are different for an application.
namespace lockstep::verify {

/// "2 x ./worker", without passwords.
std::string programs_text(const Application& application);
/// For SeedsReport::gaps.
std::vector<std::string> gaps_of(const adapter::SeedsReport& report);
/// The verdict, with what was tried and what is left.
std::string summary_text(const adapter::SeedsReport& report, const harness::Printing& printing);

}  // namespace lockstep::verify
