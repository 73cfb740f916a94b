#include "tools/verify/run/decoders.hpp"

namespace lockstep::verify {

std::unique_ptr<Wire> decoder_for(std::string_view first, bool is_from_client, Secrets& secrets) {
    if (!is_from_client) return nullptr;
    for (const auto make : {redis_wire, postgres_wire, http_wire})
        if (auto wire = make(first, secrets)) return wire;
    return nullptr;
}

}  // namespace lockstep::verify
