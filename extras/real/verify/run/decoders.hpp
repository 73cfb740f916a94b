#pragma once

#include "extras/real/wire/wire.hpp"

#include <memory>
#include <string_view>

namespace lockstep::real::verify {

/// Returns the decoder of a connection that begins with these bytes, or null if none knows them.
/// The decoder has not read them yet.
std::unique_ptr<Wire> decoder_for(std::string_view first, bool is_from_client, Secrets& secrets);

}  // namespace lockstep::real::verify
