#pragma once

#include <string>

namespace lockstep::text {

/// Returns the first word of a command that people can paste to start the program `name` again.
/// The word keeps the folder with which this process was started, unless PATH finds the same file.
std::string program_word(const std::string& name);

}  // namespace lockstep::text
