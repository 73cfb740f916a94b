#include "extras/models/consul/consul_service.hpp"

#include "extras/models/kv/key_client.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "scenarios/world/guest_settings.hpp"

namespace lockstep::models {
namespace consul_model {
namespace {

constexpr world::Setting<Duration> lock_delay{
    "lock_delay", systems::consul.lock_delay,
    "how long nobody gets the locks of a session that has expired", Duration{},
    systems::consul.longest_lock_delay};
constexpr world::Setting<Duration> retry{
    "retry", systems::consul.lock_delay_retry,
    "how long a client waits during a lock-delay before it tries again", milliseconds(1),
    seconds(60)};
constexpr world::Setting<Duration> spread{
    "spread", Duration{},
    "a client that is notified waits for a random time up to this before it tries. Without it, all "
    "waiters try at once (a known mistake)",
    Duration{}, seconds(60)};
constexpr world::Setting<bool> agent_fails_too{
    "agent_fails_too", false,
    "a pause, cut or crash of a client also hits the agent on its node, whose health check then "
    "ends the session"};
constexpr world::Setting<Duration> health_check{
    "health_check", seconds(6), "how long an agent is silent before its health check fails",
    seconds(1), seconds(3600)};
constexpr world::Setting<Duration> expiry_lag{"expiry_lag", Duration{},
                                              "how late the leader ends a session or a lock-delay",
                                              Duration{}, milliseconds(500)};

/// The longest time for which a server holds back the answer to a blocking query.
constexpr Duration longest_query = seconds(15);

class Consul final : public kv::KeyService {
public:
    Consul(const scenario::Resolved& settings, world::Recorder& recorder)
        : KeyService(settings, recorder, {.expiry_lag = expiry_lag.in(settings)}) {}

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        auto session = kv::KeyClient::Settings::of_library(settings(), systems::consul.retry_every);
        if (agent_fails_too.in(settings())) session.health_check = health_check.in(settings());
        session.ttl = settings().ttl * systems::consul.keeps_leases;
        return std::make_unique<kv::KeyClient>(
            process, reporter(), slot, session, servers(),
            kv::KeyClient::Rules{lock_delay.in(settings()), retry.in(settings()),
                                 spread.in(settings()), longest_query});
    }
};

}  // namespace
}  // namespace consul_model

std::unique_ptr<world::Service> make_consul(const scenario::Resolved& settings,
                                            world::Recorder& recorder) {
    using namespace consul_model;
    return std::make_unique<Consul>(settings, recorder);
}

world::ServiceFace consul_face() {
    using namespace consul_model;
    world::ServiceFace face;
    face.about = "Consul's lock: a key that belongs to a session, with a lock-delay";
    face.settings = {lock_delay,
                     retry,
                     spread,
                     agent_fails_too,
                     health_check,
                     expiry_lag,
                     kv::careful_client,
                     kv::renewal_thread};
    face.keys = kv::client_keys();
    face.aliases = {{"lease.lock_delay", lock_delay.name}};
    face.conditions = {
        kv::if_careful("lease.margin"),
        {"service_settings.health_check", "service_settings.agent_fails_too = true",
         [](const scenario::Resolved& settings) { return agent_fails_too.in(settings); }}};
    kv::add_consensus(face);
    face.reports_grants = true;
    face.has_sessions = true;
    face.recovery = [](const scenario::Resolved& settings) {
        return settings.ttl * (systems::consul.keeps_leases - 1) + lock_delay.in(settings) +
               retry.in(settings);
    };
    return face;
}

}  // namespace lockstep::models
