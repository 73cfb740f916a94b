#pragma once

#include "core/base/codec.hpp"
#include "properties/facts/property.hpp"

#include <cstdint>

namespace lockstep::test {

/// Gives a report that is made by hand its verdict, as if it had been stored.
inline void set_verdict(properties::Report& report, properties::Verdict verdict) {
    Writer stored;
    stored.u8(static_cast<std::uint8_t>(verdict));
    Reader in(stored.bytes());
    read_stored_verdict(in, report);
}

}  // namespace lockstep::test
