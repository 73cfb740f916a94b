#pragma once

#include "extras/real/wire/wording.hpp"

#include <cstdint>
#include <string_view>

namespace lockstep::real {

/// Returns a parameter or a column of PostgreSQL. `type` is its OID, or 0 if the connection has not
/// told it. A binary value is shown as bytes unless its type is known here, and fits the bytes.
Wording postgres_value(std::string_view bytes, bool is_binary, std::uint32_t type,
                       const Secrets& secrets);

}  // namespace lockstep::real
