#pragma once

#include "properties/facts/hindrances.hpp"
#include "properties/facts/transfers.hpp"
#include "scenarios/resolve.hpp"

#include <cstdint>

namespace lockstep::world {

/// Returns an empty account, for a judge that is no part of a properties::Suite.
inline properties::Hindrances hindrances_of(const scenario::Resolved& settings) {
    properties::Setup setup;
    for (std::uint32_t id = 1; id <= settings.servers.size(); ++id)
        setup.roster.push_back({sim::ProcessId(id), sim::ProcessKind::Server, {}});
    setup.drift_bound = settings.drift_bound;
    setup.renew_every = settings.renew_every;
    setup.election_timeout_min = settings.election_min;
    setup.election_timeout_max = settings.election_max;
    setup.heartbeat = settings.heartbeat;
    return properties::Hindrances(setup);
}

/// Returns an empty account. `address_length` is zero unless the service pads its addresses.
inline properties::Transfers transfers_of(const scenario::Resolved& settings,
                                          std::uint64_t address_length) {
    constexpr std::uint64_t usual_member = 32;
    return {settings.server_link.per_kib + settings.disk.per_kib,
            static_cast<std::int64_t>((usual_member + address_length) * settings.servers.size())};
}

}  // namespace lockstep::world
