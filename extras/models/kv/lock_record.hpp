#pragma once

#include "extras/models/kv/server.hpp"
#include "extras/models/kv/table.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/guest_settings.hpp"
#include "scenarios/world/reporting.hpp"

#include <array>
#include <optional>
#include <string>

/// How the models of Redis and Consul keep a lock: the key of the record names the lock, and the
/// value names the session that holds it. Real clients use a random value, which is just as unique.
namespace lockstep::kv {

inline std::string key_of(LockId lock) {
    return "lock-" + std::to_string(lock.value);
}
/// Returns the lock that the record stands for, or std::nullopt if it is another record.
inline std::optional<LockId> lock_of(const std::string& key) {
    if (!key.starts_with("lock-")) return std::nullopt;
    return LockId(static_cast<std::uint32_t>(std::stoul(key.substr(5))));
}
inline std::string value_of(SessionId session) {
    return std::to_string(session.value);
}
/// Reports a change of a lock whose record belongs to a session. The token is the revision that
/// created the record.
inline void report_lock(world::Reporter& reporter, sim::ProcessId server, const Change& change) {
    const auto lock = lock_of(change.item.key);
    if (!lock || change.item.record.value.empty()) return;
    const SessionId session(std::stoull(change.item.record.value));
    const FencingToken token(change.item.record.created);
    if (change.how == Change::How::Written)
        reporter.granted(server, *lock, session, token);
    else if (change.how == Change::How::Erased)
        reporter.released(server, *lock, session, token);
    else if (change.how == Change::How::Expired)
        reporter.expired(server, session);
}

/// True if the server runs, and does not have the session's lock.
inline bool lacks_lock(const Server* server, LockId lock, SessionId session) {
    return server != nullptr && server->lacks(key_of(lock), value_of(session));
}

/// The script that a release or a renewal runs first.
inline Condition is_mine(LockId lock, SessionId session) {
    return value_is(key_of(lock), value_of(session));
}

inline constexpr world::Choice appendfsync{
    "appendfsync", Persistence::EverySecond,
    "with appendonly: when a server writes its changes to the disk",
    std::array{"no", "everysec", "always"}};
inline constexpr world::Choice appendonly{
    "appendonly", false,
    "a server logs its changes. Otherwise a restart loses all locks, whatever appendfsync says",
    std::array{"no", "yes"}};

inline world::KeyCondition appendfsync_condition() {
    return {"service_settings.appendfsync", "service_settings.appendonly = \"yes\"",
            [](const scenario::Resolved& settings) { return appendonly.in(settings); }};
}

inline Persistence redis_persistence(const scenario::Resolved& settings) {
    return appendonly.in(settings) ? appendfsync.in(settings) : Persistence::Never;
}

}  // namespace lockstep::kv
