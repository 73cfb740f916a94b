#include "extras/models/etcd/etcd_service.hpp"

#include "core/etcd/keys.hpp"
#include "core/etcd/translator.hpp"
#include "extras/models/etcd/api.hpp"
#include "extras/models/etcd/exchange.hpp"
#include "extras/models/etcd/library_client.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "extras/models/kv/queue_client.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

namespace lockstep::models {
namespace etcd_model {
namespace {

enum class Style : std::uint8_t { Mutex, Library };

constexpr world::Choice<Style, 2> style{
    "client",
    Style::Mutex,
    "the Mutex of etcd's Go client, or the logic of Lockstep's C++ client (library)",
    {"mutex", "library"}};
constexpr world::Setting<bool> real_leases{
    "real_leases", true,
    "a leader renews a lease without asking a majority, so a deposed one does, too. A new leader "
    "adds an election timeout to each lease"};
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

bool has_library(const scenario::Resolved& settings) {
    return style.in(settings) == Style::Library;
}

bool stays_with_server(const scenario::Resolved& settings) {
    if (settings.client_link.mode != sim::LinkMode::Ordered) return false;  // no connections
    return !(kv::is_named(leaves_silent_server, settings) ? leaves_silent_server
                                                          : kv::careful_client)
                .in(settings);
}

bool refreshes_in_turn(const scenario::Resolved& settings) {
    return !has_library(settings) && kv::has_real_connections(settings) &&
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

kv::ConsensusOptions server_options(const scenario::Resolved& settings) {
    const bool is_real = real_leases.in(settings);
    return {.late_expiries = old_leader_revokes.in(settings),
            .request_timeout = kv::etcd_request_timeout(settings),
            .refreshes_in_turn = refreshes_in_turn(settings),
            .unconfirmed_refreshes = is_real,
            .extra_after_election = is_real ? settings.election_min : Duration(),
            .tells_term = has_library(settings),
            .unreliable_watches = has_library(settings) && compacts.in(settings)};
}

class Etcd final : public kv::QueueService {
public:
    Etcd(const scenario::Resolved& settings, world::Recorder& recorder)
        : QueueService(settings, recorder, server_options(settings)) {}

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot, settings(), servers());
    }
};

/// The same servers, for Lockstep's own client.
class EtcdWithLibrary final : public kv::ConsensusService {
public:
    EtcdWithLibrary(const scenario::Resolved& settings, world::Recorder& recorder)
        : ConsensusService(settings, recorder, server_options(settings)),
          queues_(reporter()),
          scene_{settings, reporter(), servers()} {}

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return make_library_client(process, scene_, slot);
    }
    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        const auto* became = std::get_if<events::BecameLeader>(&event);
        if (became != nullptr && became->term > scene_.term) {
            scene_.term = became->term;
            scene_.led_since = stamp.at;
        }
        ConsensusService::on_event(stamp, event);
    }

private:
    /// A request stands in its queue from its key's creation until both key and record are gone.
    void on_change(sim::ProcessId server, const kv::Change& change) override {
        const kv::Item& item = change.item;
        const std::string prefix = etcd::Settings().prefix;
        if (!item.key.starts_with(prefix) || item.key == etcd::marker_in(prefix)) return;
        const bool is_record = item.key.starts_with(etcd::records_in(prefix));
        const std::uint64_t token = item.record.created;
        if (!change.removes()) {
            if (item.record.version > 1) return;
            if (is_record) {
                records_.insert(token);
                return;
            }
            scene_.keys.emplace(token, item);
            scene_.given_up.erase(item.key);
            kv::Change& reported = requests_[token] = change;
            const LockId lock = lock_in(item.record.value);
            // To etcd, a put that comes after its delete is a new request. The client must remove
            // it, which its check client-leaves-no-key demands.
            if (!values_.insert(item.record.value).second)
                reported.item.record.value = stored_value(reporter().new_session(), lock);
            else if (keys_of(lock) == 1)
                scene_.unopposed.insert(item.record.value);
            reported.item.key = kv::queue_of(lock);
            return queues_.on_change(server, reported);
        }
        is_record ? records_.erase(token) : scene_.keys.erase(token);
        const std::string how = reporter().keeps_notes() ? how_it_ended(scene_, change) : "";
        if (records_.contains(token) || scene_.keys.contains(token))
            return reporter().note_as(world::NoteKind::Erased, server, "finds that " + how,
                                      {FencingToken(token)});
        const auto request = requests_.extract(token);
        if (!request) return;
        const std::string key = is_record ? etcd::key_of(prefix, item.key) : item.key;
        const bool is_own_wish =
            change.how == kv::Change::How::Erased && scene_.given_up.erase(key) > 0;
        request.mapped().how = is_own_wish ? kv::Change::How::Erased : kv::Change::How::Expired;
        if (!is_own_wish) reporter().note_as(world::NoteKind::Eviction, server, how);
        queues_.on_change(server, request.mapped());
    }

    std::int64_t keys_of(LockId lock) const {
        return std::ranges::count_if(scene_.keys, [lock](const auto& key) {
            return lock_in(key.second.record.value) == lock;
        });
    }

    std::map<std::uint64_t, kv::Change> requests_;  ///< by token, as they were reported
    std::set<std::uint64_t> records_;               ///< likewise
    std::set<std::string> values_;                  ///< of all requests that have had a key
    kv::LockQueues queues_;
    LibraryScene scene_;
};

/// etcd rounds the library's lease up, and the next holder waits one more lease for the orphan.
Duration recovery(const scenario::Resolved& settings) {
    if (!has_library(settings)) return {};
    const Duration longest = settings.ttl * static_cast<std::int64_t>(longer_leases.in(settings));
    return granted_ttl(longest, settings.election_min) * 2 - settings.ttl;
}

void add_conditions(world::ServiceFace& face) {
    const auto add = [&face](const std::string& key, bool of_library) {
        face.conditions.push_back(
            {"service_settings." + key,
             of_library ? "service_settings.client = library" : "service_settings.client = mutex",
             of_library ? has_library
                        : +[](const scenario::Resolved& given) { return !has_library(given); }});
    };
    for (const world::SettingFace& setting : std::vector<world::SettingFace>{
             observes, cancels, outwaits_orphans, longer_leases, compacts, login_lasts,
             key_deleted_at, keeps_deleting, restored_at, bumps_revision}) {
        face.settings.push_back(setting);
        add(setting.name, true);
    }
    for (const char* name :
         {checks_own_key.name, release_compares.name, keeps_session.name, kv::careful_client.name,
          kv::renewal_thread.name, leaves_silent_server.name, kv::real_connections.name})
        add(name, false);
}

}  // namespace
}  // namespace etcd_model

std::unique_ptr<world::Service> make_etcd(const scenario::Resolved& settings,
                                          world::Recorder& recorder) {
    using namespace etcd_model;
    if (has_library(settings)) return std::make_unique<EtcdWithLibrary>(settings, recorder);
    return std::make_unique<Etcd>(settings, recorder);
}

world::ServiceFace etcd_face() {
    using namespace etcd_model;
    world::ServiceFace face;
    face.about = "etcd's lock: a queue of keys that belong to leases";
    face.settings = {checks_own_key,
                     old_leader_revokes,
                     release_compares,
                     keeps_session,
                     kv::careful_client,
                     kv::renewal_thread,
                     leaves_silent_server,
                     kv::real_errors,
                     kv::real_connections,
                     real_leases,
                     style};
    face.keys = kv::client_keys();
    face.conditions = {kv::if_careful("lease.margin"),
                       {"service_settings.leaves_silent_server", "ordered network.client_links",
                        [](const scenario::Resolved& settings) {
                            return settings.client_link.mode == sim::LinkMode::Ordered;
                        }}};
    add_conditions(face);
    face.recovery = recovery;
    face.has_own_clients = has_library;
    kv::add_consensus(face);
    face.reports_grants = true;
    face.has_sessions = true;
    return face;
}

}  // namespace lockstep::models
