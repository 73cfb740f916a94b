#pragma once

#include <string_view>

namespace lockstep::plot {

/// CSS rules for drawings.
std::string_view plot_style();

}  // namespace lockstep::plot
