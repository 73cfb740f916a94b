#pragma once

#include "extras/models/kv/client.hpp"
#include "extras/models/kv/consensus_service.hpp"
#include "extras/models/kv/group.hpp"
#include "extras/models/kv/key_client.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "extras/models/kv/queue_client.hpp"
#include "extras/models/kv/server.hpp"
#include "extras/models/kv/session_client.hpp"
#include "extras/models/kv/watched_lease.hpp"
#include "harness/services.hpp"
#include "scenarios/world/caller.hpp"
#include "scenarios/world/guest_client.hpp"
#include "scenarios/world/guest_payload.hpp"
#include "scenarios/world/guest_service.hpp"
#include "scenarios/world/guest_settings.hpp"
#include "scenarios/world/record_log.hpp"
#include "sim/disk.hpp"
#include "sim/process.hpp"

/// Everything that you need to test your own lock service with Lockstep
/// (docs/other-locks/bring-your-own.md):
///
///     int main(int argc, char** argv) {
///         lockstep::add_service("mine", make_mine);
///         return lockstep::cli_main(argc, argv);
///     }
///
/// Installed as <lockstep/lockstep.hpp>.
namespace lockstep {

/// Runs the program `lockstep` with every service that was added before. Returns the exit code. 0:
/// all results as expected. 1: a property was violated. 2: bad input. 3: undecided. 4:
/// inconclusive.
int cli_main(int argc, char** argv);

}  // namespace lockstep
