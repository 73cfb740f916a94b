#include "extras/real/verify/run/decoders.hpp"

#include "extras/real/engine/servers/kinds.hpp"

namespace lockstep::real::verify {

// The bytes choose the decoder, and not the server's name, so it also works for --server-command.
std::unique_ptr<Wire> decoder_for(std::string_view first, bool is_from_client, Secrets& secrets) {
    for (const ServerKind& kind : server_kinds()) {
        const Decoder& decoder = kind.decoder;
        if (decoder.make == nullptr || decoder.server_speaks_first == is_from_client) continue;
        if (auto wire = decoder.make(first, secrets)) return wire;
    }
    return nullptr;
}

}  // namespace lockstep::real::verify
