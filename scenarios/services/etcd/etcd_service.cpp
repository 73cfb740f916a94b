#include "scenarios/services/etcd/etcd_service.hpp"

#include "scenarios/known_systems.hpp"
#include "scenarios/services/kv/library.hpp"
#include "scenarios/services/kv/lock_services.hpp"
#include "scenarios/services/kv/queue_client.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <optional>
#include <string>

namespace lockstep::services {
namespace etcd_model {
namespace {

constexpr world::Setting<bool> checks_own_key{
    "checks_own_key", true,
    "after the wait, the client checks that its own key still exists (issues 9921 and 11456)"};
constexpr world::Setting<bool> old_leader_revokes{
    "old_leader_revokes", false,
    "a leader that was replaced while it was stalled still revokes leases (issues 12528 and "
    "15247; fixed by 16822)"};
constexpr world::Setting<bool> release_compares{
    "release_compares", false,
    "a release deletes the key only if this request "
    "has created it. Otherwise a delayed release can "
    "delete the next key of the same session. careful_client implies true"};
constexpr world::Setting<bool> keeps_session{
    "keeps_session", false,
    "the program repeats a request that timed out, and keeps its session. The library itself waits "
    "and sends no copy. careful_client and any value of release_compares imply true"};
constexpr world::Setting<bool> leaves_silent_server{
    "leaves_silent_server", false,
    "renewals go to another server if no answer comes. By default, the library stays until the "
    "connection breaks or the server has no leader. careful_client implies true"};

bool stays_with_server(const scenario::Resolved& settings) {
    if (settings.client_link.mode != sim::LinkMode::Ordered) return false;  // no connections
    return !(kv::is_named(leaves_silent_server, settings) ? leaves_silent_server
                                                          : kv::careful_client)
                .in(settings);
}

bool refreshes_in_turn(const scenario::Resolved& settings) {
    return kv::has_real_connections(settings) &&
           settings.server_link.mode == sim::LinkMode::Ordered;
}

bool goes_on_after_timeout(const scenario::Resolved& settings) {
    if (kv::is_named(keeps_session, settings)) return keeps_session.in(settings);
    return kv::careful_client.in(settings) || kv::is_named(release_compares, settings);
}

class Client final : public kv::QueueClient {
public:
    Client(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
           const scenario::Resolved& settings, std::vector<sim::ProcessId> servers)
        : QueueClient(process, reporter, slot, session_of(settings), std::move(servers),
                      {.checks_own_record = checks_own_key.in(settings),
                       .release_compares = kv::is_named(release_compares, settings)
                                               ? release_compares.in(settings)
                                               : kv::careful_client.in(settings),
                       .keeps_session = goes_on_after_timeout(settings)}),
          keeps_session_(goes_on_after_timeout(settings)) {}

private:
    static Settings session_of(const scenario::Resolved& settings) {
        Settings session = Settings::of_library(settings, systems::etcd.retry_every);
        if (!kv::careful_client.in(settings)) session.longest_silence = settings.ttl;
        session.looks_every = systems::etcd.checks_deadline_every;
        session.keeps_server = stays_with_server(settings);
        if (!kv::real_errors.in(settings)) return session;
        // A server looks for its leader once in each election timeout, and ends its streams at the
        // third miss.
        session.stream = {std::min(systems::etcd.retry_every, settings.renew_every),
                          settings.election_min * 5 / 2,
                          session.keeps_server ? Duration::max() : session.timeout,
                          refreshes_in_turn(settings)};
        return session;
    }

    /// The key is named after the session. So the client can repeat the request if no answer came.
    std::optional<kv::Item> join(const Ask& ask, const std::string& session,
                                 LocalTime until) override {
        const std::string key = kv::queue_of(ask.lock) + session;
        const std::string mine = kv::value_of(ask.session);
        while (is_open(session) && process().now() < until) {
            const auto got = store().call_once(
                {{kv::absent(key)}, {kv::put(key, mine, {}, session)}, {kv::get(key)}});
            if (!got && !keeps_session_) may_write_later();
            if (!got) continue;
            if (got->items.empty()) {
                end_session();
            } else if (got->items.front().record.value == mine) {
                return got->items.front();
            } else {  // it is left from an earlier request whose release was not answered
                (void)store().call_once({{}, {kv::erase(key)}, {}});
            }
        }
        return std::nullopt;
    }

    const bool keeps_session_;
};

class Etcd final : public kv::QueueService {
public:
    Etcd(const scenario::Resolved& settings, world::Recorder& recorder)
        : QueueService(settings, recorder,
                       {.late_expiries = old_leader_revokes.in(settings),
                        .request_timeout = kv::etcd_request_timeout(settings),
                        .refreshes_in_turn = refreshes_in_turn(settings)}) {}

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot, settings(), servers());
    }
};

}  // namespace
}  // namespace etcd_model

std::unique_ptr<world::Service> make_etcd(const scenario::Resolved& settings,
                                          world::Recorder& recorder) {
    using namespace etcd_model;
    return std::make_unique<Etcd>(settings, recorder);
}

world::ServiceFace etcd_face() {
    using namespace etcd_model;
    world::ServiceFace face;
    face.about = "etcd's lock: a queue of keys that belong to leases";
    face.settings = {checks_own_key,       old_leader_revokes, release_compares,
                     keeps_session,        kv::careful_client, kv::renewal_thread,
                     leaves_silent_server, kv::real_errors,    kv::real_connections};
    face.keys = kv::client_keys();
    face.conditions = {kv::if_careful("lease.margin"),
                       {"service_settings.leaves_silent_server", "ordered network.client_links",
                        [](const scenario::Resolved& settings) {
                            return settings.client_link.mode == sim::LinkMode::Ordered;
                        }}};
    kv::add_consensus(face);
    face.reports_grants = true;
    face.has_sessions = true;
    return face;
}

}  // namespace lockstep::services
