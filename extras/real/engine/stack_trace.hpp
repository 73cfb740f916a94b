#pragma once

#include <string_view>

namespace lockstep::real {

/// True for a frame or the heading of a stack trace that is not indented, as those of PHP, Go and
/// Ruby. Other runtimes indent their frames.
bool is_unindented_frame(std::string_view line);

}  // namespace lockstep::real
