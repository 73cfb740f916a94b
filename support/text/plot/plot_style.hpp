#pragma once

#include <string_view>

namespace lockstep::lease {

/// CSS rules for drawings.
std::string_view plot_style();

}  // namespace lockstep::lease
