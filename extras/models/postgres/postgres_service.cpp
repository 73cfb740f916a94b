#include "extras/models/postgres/postgres_service.hpp"

#include "extras/models/kv/inspected_service.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/postgres/database.hpp"
#include "scenarios/world/caller.hpp"

#include <array>
#include <map>
#include <optional>

namespace lockstep::models {
namespace postgres_model {
namespace {

using postgres::Statement;
using postgres::Value;

enum class Scope : std::uint8_t { Session, Transaction };

constexpr Duration system_keepalive = seconds(7'200);
constexpr world::Setting<Duration> keepalive{
    "keepalive", Duration{},
    "how long a connection is idle before the server probes it (tcp_keepalives_idle); 0s: Linux's "
    "2 hours, which count as stuck",
    Duration{}, system_keepalive};
constexpr world::Setting<Duration> retry{"retry", milliseconds(200),
                                         "how long to wait for a held lock before the next attempt",
                                         milliseconds(1), seconds(60)};
constexpr world::Choice scope{"lock", Scope::Session,
                              "pg_try_advisory_lock, or pg_try_advisory_xact_lock in a transaction "
                              "that lasts as long as the work",
                              std::array{"session", "transaction"}};
constexpr world::Setting<std::uint64_t> pool_size{
    "pool_size", 2, "how many sessions of the pool are in use", 1, 1'000};

class Client final : public world::GuestClient {
public:
    Client(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
           const scenario::Resolved& settings, sim::ProcessId server)
        : GuestClient(process, reporter, slot),
          settings_(settings),
          server_(server),
          careful_(kv::careful_client.in(settings)),
          last_id_(world::first_request_id(process, slot)),
          link_(world::first_request_id(process, {})) {
        set_habits(kv::library_habits(settings));
    }

    bool on_message(sim::Envelope& message) override {
        if (!message.payload.holds<postgres::Row>()) return false;
        const auto& row = message.payload.get<postgres::Row>();
        const auto query = results_.find(row.id);
        if (query == results_.end()) return false;
        query->second = row.value;
        answered_.notify_all();
        return true;
    }
    void on_reset(sim::ProcessId peer) override {
        if (peer != server_) return;
        ++link_;
        forget_connection();
    }

protected:
    void connect() override {
        if (!careful_) return;
        keep_renewing(settings_.renew_every);
        // No lease ends on the server. So a client that stops must end its session.
        on_lost([this](LockId, FencingToken, events::LossReason) { disconnect(); });
    }

    Answer ask(const Ask& ask) override {
        return keep_trying(ask, retry.in(settings_), [&]() -> std::optional<Answer> {
            const LocalTime sent = process().now();
            if (!run(Statement::TryLock, ask.lock)) return std::nullopt;
            return granted(careful_ ? sent + settings_.usable_ttl() : LocalTime::never());
        });
    }
    std::optional<LocalTime> renew(LockId lock, SessionId, const Grant&) override {
        const LocalTime sent = process().now();
        if (!run(Statement::Ping, lock)) return std::nullopt;
        return sent + settings_.usable_ttl();
    }
    bool give_up(LockId lock, SessionId, const Grant&, Duration) override {
        return connection_ != 0 && run(Statement::Unlock, lock);
    }
    void abandon(LockId, SessionId, const Grant&) override { disconnect(); }

private:
    /// Connects if needed. Returns the statement's result, or false if the connection ends. The
    /// client ends it if no answer comes within the scenario's TTL.
    bool run(Statement statement, LockId lock) {
        const std::uint64_t id = ++last_id_;
        if (connection_ == 0) connection_ = id;
        const std::uint64_t used = connection_;
        const LocalTime until = after(settings_.ttl);
        send(id, statement, lock);
        while (!results_[id] && connection_ == used && process().wait_until(answered_, until)) {
        }
        const Value value = results_.extract(id).mapped().value_or(Value::ConnectionLost);
        if (connection_ != used) return false;
        if (value == Value::ConnectionLost) disconnect();
        return value == Value::True;
    }
    void send(std::uint64_t id, Statement statement, LockId lock) {
        process().send(
            server_, sim::Payload::make(postgres::Query{id, connection_, link_, statement, lock}));
    }
    void disconnect() {
        if (connection_ == 0) return;
        send(0, Statement::Disconnect, {});
        forget_connection();
    }
    void forget_connection() {
        connection_ = 0;
        answered_.notify_all();
        if (careful_) lose_all();
    }

    const scenario::Resolved& settings_;
    const sim::ProcessId server_;
    const bool careful_;
    std::uint64_t last_id_;
    std::uint64_t link_;
    std::uint64_t connection_ = 0;                           ///< zero: not connected
    std::map<std::uint64_t, std::optional<Value>> results_;  ///< of the queries under way
    sim::Condition answered_;
};

class Postgres final : public kv::InspectedService<postgres::Database> {
public:
    Postgres(const scenario::Resolved& settings, world::Recorder& recorder,
             std::uint64_t shared_sessions)
        : InspectedService(settings, recorder), options_{keepalive.in(settings), shared_sessions} {
        if (options_.keepalive == Duration{}) options_.keepalive = system_keepalive;
        // A kernel's timers are no finer than this. Faster probes would flood the simulation.
        options_.keepalive = std::max(options_.keepalive, milliseconds(1));
    }

    std::unique_ptr<sim::Program> make_server(sim::Process& process, std::size_t) override {
        return watched(process, std::make_unique<postgres::Database>(options_, reporter()));
    }
    bool has_dropped(LockId lock, SessionId, sim::ProcessId client) const override {
        const postgres::Database* database = running(servers().front());
        return database == nullptr || !database->keeps(lock, client);
    }
    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot, settings(), servers().front());
    }

private:
    postgres::Database::Options options_;
};

}  // namespace
}  // namespace postgres_model

std::unique_ptr<world::Service> make_postgres(const scenario::Resolved& settings,
                                              world::Recorder& recorder) {
    using postgres_model::Postgres;
    return std::make_unique<Postgres>(settings, recorder, 0);
}

world::ServiceFace postgres_face() {
    using postgres_model::keepalive, postgres_model::retry;
    world::ServiceFace face;
    face.about = "an advisory lock in PostgreSQL, which lasts as long as its connection";
    face.messages = {world::request<postgres::Query>(), world::answer<postgres::Row>()};
    face.settings = {keepalive, retry, kv::careful_client};
    face.keys = kv::client_keys();
    face.conditions = {kv::if_careful("lease.renew_every"), kv::if_careful("lease.margin")};
    face.gives_tokens = false;
    face.most_servers = 1;
    face.server_names = {"postgres"};
    face.locks_by_connection = true;
    face.recovery = [](const scenario::Resolved& settings) {
        const Duration idle = keepalive.in(settings);
        return idle == Duration{} ? idle : idle + settings.client_link.connection_timeout;
    };
    return face;
}

std::unique_ptr<world::Service> make_postgres_pooled(const scenario::Resolved& settings,
                                                     world::Recorder& recorder) {
    using postgres_model::Postgres, postgres_model::pool_size, postgres_model::scope,
        postgres_model::Scope;
    const bool shares = scope.in(settings) == Scope::Session;
    return std::make_unique<Postgres>(settings, recorder, shares ? pool_size.in(settings) : 0);
}

world::ServiceFace postgres_pooled_face() {
    using postgres_model::pool_size, postgres_model::scope, postgres_model::Scope;
    world::ServiceFace face = postgres_face();
    face.about = "an advisory lock in PostgreSQL, through a transaction pooler such as PgBouncer";
    face.settings.insert(face.settings.end(), {scope, pool_size});
    face.conditions.push_back(
        {"service_settings.pool_size", "service_settings.lock = \"session\"",
         [](const scenario::Resolved& settings) { return scope.in(settings) == Scope::Session; }});
    return face;
}

}  // namespace lockstep::models
