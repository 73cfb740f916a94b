#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <string>

/// Some real clients survive stops that the model counts as losses. Their figure is an upper bound.
namespace lockstep::advisor {

/// True if the setting has losses, and its real client survives each kind of input better.
bool is_upper_bound(const SettingResult& result, const Sweep& sweep);

/// Says what the real client does, if that concerns any setting of the sweep. Otherwise returns "".
std::string upper_bound_text(const Sweep& sweep);

/// True if the real client may have had only this many losses with Sweep::now, although the model
/// expects more. Stops that outlast the lease on the servers cost it with any client.
bool may_lose_only(const Sweep& sweep, double losses, Duration in);

}  // namespace lockstep::advisor
