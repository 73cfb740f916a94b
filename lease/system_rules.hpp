#pragma once

#include "scenarios/known_systems.hpp"

#include "lease/setting.hpp"

#include <optional>
#include <string>

/// Applies the facts about a known system to a setting (Setting::system).
namespace lockstep::lease {

/// Returns what a user of the system gets who chooses nothing but the lease.
Setting defaults_of(const systems::System& system, Duration lease);
/// Returns `base` with these three times, and with all values that follow from them.
Setting with_times(const Setting& base, Duration lease, Duration deadline, Duration renew_every);

/// Returns the reason why the system does not accept the setting, or an empty text.
std::string why_refused(const systems::System& system, const Setting& setting);
/// Returns a reason if the chosen deadline lets a cut-off holder work beyond its lease, or else an
/// empty text. Such a setting can be simulated, but is never recommended.
std::string why_unsafe(const Setting& setting);
/// True if only the slow clock makes a cut-off leader work beside the next one.
bool unsafe_with_drift(const Setting& setting, Ppm drift);
/// Returns the longest deadline to which why_unsafe() does not object. May be negative.
Duration longest_safe_deadline(const Setting& setting);

/// True if the setting has a deadline that the library lacks, so that the program has to keep it.
bool has_own_deadline(const Setting& setting);
/// Returns how long a cut-off holder may work after Setting::believes_for(), or std::nullopt if it
/// works until the service answers again.
std::optional<Duration> notices_late(const Setting& setting, Duration round_trip);
/// Returns the time from an expiry to the first attempt of a waiter after the lock delay.
Duration wait_after_expiry(const Setting& setting);

/// How much slower the holder's clock may run before two clients work at the same time.
struct Skew {
    double ratio = 0;  ///< below 1: they do so even with perfect clocks. 0: there is no deadline
    Duration time;     ///< within one lease; never negative
};
Skew skew_survived(const Setting& setting);

}  // namespace lockstep::lease
