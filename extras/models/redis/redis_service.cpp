#include "extras/models/redis/redis_service.hpp"

#include "extras/models/kv/group.hpp"
#include "extras/models/kv/inspected_service.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_record.hpp"
#include "extras/models/redis/redis_client.hpp"

#include <array>
#include <map>

namespace lockstep::models {
namespace redis_model {
namespace {

constexpr world::Setting<Duration> down_after{
    "down_after", seconds(30), "how long the primary is silent before a replica replaces it",
    seconds(2), seconds(3600)};
constexpr world::Choice promote{"promote", kv::Promote::Newest,
                                "which replica becomes the new primary",
                                std::array{"newest", "first"}};
constexpr world::Setting<std::uint64_t> least_replicas{
    "min_replicas", 0, "the primary refuses requests if fewer replicas were in touch for 10 s", 0,
    6};

class RedisService : public kv::InspectedService<kv::Server> {
public:
    using InspectedService::InspectedService;

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<RedisClient>(process, reporter(), slot, settings(), servers());
    }
    bool has_dropped(LockId lock, SessionId session, sim::ProcessId) const override {
        const auto primary = settings().servers.size() == 1 ? servers().front() : who_is("leader");
        return primary && kv::lacks_lock(running(*primary), lock, session);
    }
};

class Redis final : public RedisService {
public:
    using RedisService::RedisService;

    std::unique_ptr<sim::Program> make_server(sim::Process& process, std::size_t) override {
        return watched(process, std::make_unique<kv::Server>(
                                    kv::ServerOptions{kv::redis_persistence(settings()), true},
                                    [this, id = process.id()](const kv::Change& change) {
                                        report(id, change);
                                    },
                                    unreported_));
    }

private:
    /// Reports which session holds which lock.
    void report(sim::ProcessId server, const kv::Change& change) {
        if (change.how == kv::Change::How::Refreshed) return;
        const auto [lock, session] = redis_holder(change.item);
        SessionId& holder = holders_[lock];
        if (change.how == kv::Change::How::Written) {
            // A renewal that overwrites the value writes the same one again.
            if (holder != session) reporter().granted(server, lock, session, {});
            holder = session;
            return;
        }
        holder = {};
        if (change.how == kv::Change::How::Erased)
            reporter().released(server, lock, session, {});
        else
            reporter().expired(server, session);
    }

    std::map<LockId, SessionId> holders_;  ///< as reported
    kv::Unreported unreported_;
};

/// Its servers do not report grants: what one server has granted can be lost at any time, and only
/// the clients know whether that does harm.
class RedisFailover final : public RedisService {
public:
    using RedisService::RedisService;

    std::unique_ptr<sim::Program> make_server(sim::Process& process, std::size_t index) override {
        kv::GroupOptions group;
        group.members = servers();
        group.down_after = down_after.in(settings());
        group.promote = promote.in(settings());
        group.least_replicas = static_cast<std::uint32_t>(least_replicas.in(settings()));
        group.on_primary = [this](sim::ProcessId server, std::uint64_t epoch) {
            reporter().leads(server, Term(epoch));
        };
        return watched(process, std::make_unique<kv::GroupMember>(
                                    kv::ServerOptions{kv::redis_persistence(settings()), true},
                                    std::move(group), kv::Server::OnChange(),
                                    memories_[index].unreported, memories_[index].group));
    }

private:
    /// Outlives the lives of a server.
    struct Memory {
        kv::Unreported unreported;
        kv::GroupMemory group;
    };
    std::map<std::size_t, Memory> memories_;
};

world::ServiceFace face(std::string about, std::vector<world::SettingFace> settings,
                        bool with_replicas) {
    world::ServiceFace face;
    face.about = std::move(about);
    face.messages = {world::request<kv::Request>(), world::request<kv::Watch>(),
                     world::answer<kv::Reply>(), world::answer<kv::Notice>()};
    face.settings = redis_client_settings(with_replicas);
    face.settings.insert(face.settings.begin(), settings.begin(), settings.end());
    face.keys = kv::client_keys();
    face.conditions = redis_client_conditions();
    face.conditions.push_back(kv::appendfsync_condition());
    face.gives_tokens = false;
    face.server_names = {"redis"};
    return face;
}

}  // namespace
}  // namespace redis_model

std::unique_ptr<world::Service> make_redis(const scenario::Resolved& settings,
                                           world::Recorder& recorder) {
    using namespace redis_model;
    return std::make_unique<Redis>(settings, recorder);
}

world::ServiceFace redis_face() {
    using namespace redis_model;
    world::ServiceFace one = face("a lock in one Redis server: SET NX PX, and scripts that compare",
                                  {kv::appendonly, kv::appendfsync}, false);
    one.reports_grants = true;
    one.most_servers = 1;
    return one;
}

std::unique_ptr<world::Service> make_redis_failover(const scenario::Resolved& settings,
                                                    world::Recorder& recorder) {
    using namespace redis_model;
    return std::make_unique<RedisFailover>(settings, recorder);
}

world::ServiceFace redis_failover_face() {
    using namespace redis_model;
    world::ServiceFace with_failover =
        face("a lock in Redis with replicas, one of which replaces a primary that is down",
             {kv::appendonly, kv::appendfsync, down_after, promote, least_replicas}, true);
    with_failover.messages.push_back(world::between_servers<kv::Replicate>());
    with_failover.messages.push_back(world::between_servers<kv::Beat>());
    with_failover.messages.push_back(world::between_servers<kv::Vote>());
    with_failover.roles.insert(with_failover.roles.end(), {"leader", "follower"});
    with_failover.reports_leaders = true;
    with_failover.least_servers = 3;  // two of them must agree that the primary is down
    return with_failover;
}

}  // namespace lockstep::models
