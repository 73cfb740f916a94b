#pragma once

#include "support/text/plot/plot_style.hpp"

#include <string>
#include <string_view>

namespace lockstep::lease {

/// CSS rules for the rest of a page.
std::string_view page_style();

/// The start of a page with all its styles, up to the heading in its open <header>.
std::string page_head(std::string_view title);

}  // namespace lockstep::lease
