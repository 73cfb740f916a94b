#pragma once

#include <string>
#include <string_view>

/// Files' names and commands may have any bytes, but a repro must be UTF-8.
namespace lockstep::text {

/// Writes each byte that is not UTF-8 as a private-use character: U+10FE00 plus the byte. An escape
/// such as `\xe9` would not do, because commands contain those.
std::string escape_stray_bytes(std::string_view bytes);
std::string restore_stray_bytes(std::string_view text);

}  // namespace lockstep::text
