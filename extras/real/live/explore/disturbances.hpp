#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/episodes/fault_player.hpp"

#include <cstddef>
#include <string>
#include <vector>

/// What the faults that were played mean for a lock.
namespace lockstep::real::live {

/// There is a letter for each.
inline constexpr std::size_t most_clients = 26;
/// A library has to allow for this much drift of all clocks together.
inline constexpr Ppm drift_bound{10'000};

/// Also true if it is not known.
bool expires_by_wall_clock(const Setup& setup);

/// Converts the faults that were played into the form that the checks read. `has_old_leader_limit`
/// is true if this server can grant a lock twice when a replaced leader comes back.
std::vector<Fault> disturbances(const std::vector<PlayedFault>& played, const Setup& setup,
                                bool has_old_leader_limit);

/// For how long from now TCP may keep a connection silent, after the cuts that have ended.
Duration back_off_left(const std::vector<PlayedFault>& played, Time now);
/// Since when the client could have worked: it runs and reaches a majority of the servers, nobody
/// can keep the lock unseen, and no fault has begun or ended. `never` if it cannot work now.
Time able_since(const std::vector<PlayedFault>& played, const Setup& setup, std::size_t client,
                Time now);
/// For how long such a client may go without a grant or an answer. With the server's `version`,
/// this allows for its known bugs, which no library can help.
Duration patience_after(const std::vector<PlayedFault>& played, const Setup& setup,
                        const std::string& version = "");

}  // namespace lockstep::real::live
