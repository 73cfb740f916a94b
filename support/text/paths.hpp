#pragma once

#include <string>
#include <string_view>

/// Writes the paths of users' files into links and commands.
namespace lockstep::text {

/// Percent-encodes a relative path, so that `#`, `?`, `%` and `:` stay part of the file's name.
std::string link_target(std::string_view path);

/// Like shell_word(), and puts "./" before a name that a program would read as an option.
std::string shell_path(const std::string& path);

}  // namespace lockstep::text
