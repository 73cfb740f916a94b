#pragma once

#include "scenarios/world/guest_client.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <algorithm>
#include <string>
#include <vector>

/// Settings that the models of several client libraries share.
namespace lockstep::kv {

inline constexpr world::Setting<bool> careful_client{
    "careful_client", false,
    "a holder stops at its own deadline, counted from when it sent its last successful renewal, or "
    "as soon as a server reports the loss. It sends no release after that"};
inline constexpr world::Setting<bool> renewal_thread{
    "renewal_thread", false, "renewals are still sent while strand 0 is stalled"};
inline constexpr world::Setting<bool> real_errors{
    "real_errors", true,
    "the client handles a refused connection, a slow answer and an outage as the real one does"};
inline constexpr world::Setting<bool> real_connections{
    "real_connections", true,
    "the client waits for a silent server, and notices a broken connection, as the real one does"};

/// True if the client model handles silent servers and broken connections as the real library does.
/// This requires ordered, TCP-like links.
inline bool has_real_connections(const scenario::Resolved& settings) {
    return real_connections.in(settings) && real_errors.in(settings) &&
           settings.client_link.mode == sim::LinkMode::Ordered;
}

/// The condition of a key that only a careful client uses.
inline world::KeyCondition if_careful(const char* key) {
    return {key, "service_settings.careful_client = true",
            [](const scenario::Resolved& settings) { return careful_client.in(settings); }};
}

/// The keys of [lease] that a client with renewals and a deadline uses.
inline std::vector<std::string> client_keys() {
    return {"lease.ttl", "lease.renew_every", "lease.drift_bound", "lease.margin"};
}

/// For models without the setting `careful_client`.
inline world::GuestClient::Habits thread_habits(const scenario::Resolved& settings) {
    return {.renews_with_callbacks = !renewal_thread.in(settings)};
}

inline world::GuestClient::Habits library_habits(const scenario::Resolved& settings) {
    world::GuestClient::Habits habits = thread_habits(settings);
    habits.releases_late = habits.reports_all_renewals = !careful_client.in(settings);
    return habits;
}

/// True if the scenario names the setting. Such a value overrides what `careful_client` implies.
template <class Setting>
bool is_named(const Setting& setting, const scenario::Resolved& settings) {
    return std::ranges::any_of(settings.service_settings,
                               [&](const auto& given) { return given.first == setting.name; });
}

}  // namespace lockstep::kv
