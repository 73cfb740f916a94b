#pragma once

#include <string>
#include <string_view>

namespace lockstep::harness {

/// Encodes bytes as text (RFC 4648, with padding).
std::string base64(std::string_view bytes);

}  // namespace lockstep::harness
