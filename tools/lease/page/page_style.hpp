#pragma once

#include "support/text/plot/plot_style.hpp"

#include <string_view>

namespace lockstep::lease {

/// CSS rules for the rest of a page.
std::string_view page_style();

}  // namespace lockstep::lease
