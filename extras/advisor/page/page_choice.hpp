#pragma once

#include "extras/advisor/advice/report.hpp"

#include <string>
#include <string_view>

/// The part of the page in which the reader changes the prices, and sees the choice move. Each
/// function returns HTML, or an empty text if no setting is recommended.
namespace lockstep::advisor {

/// The inputs for the cost of a lost lease and for the rates of crashes and deploys.
std::string price_form(const Sweep& sweep, const Conclusions& conclusions);
/// A bar of lost time for each setting. The script reads its figures from these rows.
std::string lost_time_figure(const Sweep& sweep, const Conclusions& conclusions);

/// The contents of page_choice.js.
std::string_view choice_script();

}  // namespace lockstep::advisor
