#pragma once

#include "scenarios/plan/known_systems.hpp"
#include "tools/lease/settings/setting.hpp"

#include <string>

/// The clients that Lockstep ships: lockstep::Client, the Python client and `lockstepctl lock`. All
/// their times come from core/holder.
namespace lockstep::lease {

/// Its limits are wider than the clients' own, because the default preset also has to evaluate the
/// settings of libraries that have no preset.
inline constexpr systems::System own_clients{
    .name = "lockstep",
    .title = "Lockstep",
    .client = "Lockstep's clients",
    .version = "",
    .lease = {},
    .renew_every = {},
    .longest_lock_delay = Duration::max(),
    .renewal_is_setting = true,
    .deadline = systems::Deadline::FromSending,
    .failover_extends = true,
};

inline bool is_of_own_clients(const Setting& setting) {
    return setting.system == own_clients.name;
}

/// Returns what the clients do if their user sets nothing.
Setting own_client_defaults();
/// Sets the times that follow from the lease. A deadline that is the clients' own counts as none.
void follow_own_clients(Setting& setting);
/// Returns the interval at which the clients renew, unless their user sets one.
Duration own_client_renewal(Duration lease);
/// True if the clients can be set to this renewal.
bool own_clients_can_renew(const Setting& setting);
/// False for a lease of these clients that lockstepd refuses with any options.
bool is_granted(const Setting& setting);
/// Returns the option that lockstepd needs for this lease, or an empty text.
std::string own_server_change_for(const Setting& setting);

}  // namespace lockstep::lease
