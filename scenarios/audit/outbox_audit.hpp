#pragma once

#include "core/base/prng.hpp"

namespace lockstep::audit {

/// Holds random replies in an outbox, which may merge them. None may be lost, leave before its
/// write, or say more than a reply that was held. Runs seldom hold replies of several terms.
void play_outbox(Prng& luck);

}  // namespace lockstep::audit
