#pragma once

#include "extras/models/kv/table.hpp"
#include "scenarios/world/guest_settings.hpp"
#include "scenarios/world/reporting.hpp"
#include "scenarios/world/restore_setting.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace lockstep::models::etcd_model {

inline constexpr world::Setting<bool> observes{
    "observes", false, "each client also follows the holders of the first lock"};
inline constexpr world::Setting<bool> cancels{
    "cancels", true, "a client now and then cancels its wait, and asks again"};
inline constexpr world::Setting<bool> outwaits_orphans{
    "outwaits_orphans", false,
    "as with lockstepctl lock, a wait goes on while only a crashed holder's record is in its way"};
inline constexpr world::Setting<std::uint64_t> longer_leases{
    "longer_leases", 1,
    "every second client has this many times the lease and its renewal interval", 1, 10};
inline constexpr world::Setting<bool> compacts{
    "compacts", true,
    "as after a compaction, some watches end or miss their change, and some reads fail"};
inline constexpr world::Setting<Duration> login_lasts{
    "login_lasts", Duration{}, "clients must log in, and again after so long; 0s: no users",
    Duration{}, seconds(3'600)};
inline constexpr world::Setting<Duration> key_deleted_at{
    "key_deleted_at", Duration{},
    "an operator then deletes the key of the first lock's holder; 0s: never", Duration{},
    seconds(3'600)};
inline constexpr world::Setting<bool> keeps_deleting{
    "keeps_deleting", false,
    "the operator does so at each multiple of key_deleted_at, while faults last"};
using world::restored_at;
inline constexpr world::Setting<bool> bumps_revision{
    "bumps_revision", false, "the restore raises the revision above all earlier ones"};

/// In the store, a key's value names its request and its lock, for the reports.
inline std::string stored_value(SessionId session, LockId lock) {
    return fmt::format("{} {}", session.value, lock.value);
}
inline LockId lock_in(const std::string& value) {
    return LockId(static_cast<std::uint32_t>(std::stoul(value.substr(value.find(' ')))));
}

/// What the clients of one run share. Only their checks and the operator use what it knows of the
/// servers.
struct LibraryScene {
    const scenario::Resolved& settings;
    world::Reporter& reporter;
    std::vector<sim::ProcessId> servers;

    std::map<std::uint64_t, kv::Item> keys{};  ///< of all queues, by the revision of their creation
    Term term{};                               ///< of the latest leader
    sim::SimTime led_since{};                  ///< it has given each lease a whole TTL then
    bool has_operator = false;
    std::uint64_t compacted = 0;  ///< older revisions are forgotten
    /// The keys of all queues whose own client has sent a delete, until they are gone.
    std::set<std::string> given_up{};
    /// For stories: who has asked to delete a key or a record, until it is gone.
    std::map<std::string, std::set<std::string>> deleters{};
    bool is_being_restored = false;
    std::set<std::string> unopposed{};  ///< the values of the keys that found their queue empty
};

}  // namespace lockstep::models::etcd_model
