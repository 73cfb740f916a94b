#include "extras/models/zookeeper/zookeeper_service.hpp"

#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "extras/models/kv/queue_client.hpp"
#include "extras/models/zookeeper/connection.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <array>
#include <deque>
#include <optional>
#include <string>
#include <utility>

namespace lockstep::models {
namespace zookeeper_model {
namespace {

enum class Watches : std::uint8_t { Previous, Lock };
enum class StopsWhen : std::uint8_t { Disconnected, Expired, Never };

constexpr world::Choice watches{"watches", Watches::Previous,
                                "a waiter watches the node before its own, or the whole lock (a "
                                "known mistake: all waiters wake at each release)",
                                std::array{"previous", "lock"}};
constexpr world::Choice stops_when{
    "stops_when", StopsWhen::Never,
    "a holder gives the lock up when it is disconnected, when ZooKeeper says that its session has "
    "expired, or never, as with Curator's mutex. careful_client and checks_owner=false imply "
    "disconnected",
    std::array{"disconnected", "expired", "never"}};
constexpr world::Setting<bool> finds_own_node{
    "finds_own_node", true,
    "if the creation of a node was not answered, the client looks for the node before it creates "
    "another one"};
constexpr world::Setting<bool> checks_owner{
    "checks_owner", true,
    "the client does not mistake a node of its previous session for a new one"};
constexpr world::Setting<bool> real_timeouts{
    "real_timeouts", true,
    "the client leaves a server that is silent for two thirds of the session timeout, and allows a "
    "new connection only the timeout divided by the number of servers"};

/// ZooKeeper's client drops its session after this time without an answer (expirationTimeout).
constexpr systems::Share expiration_timeout{4, 3};

/// The mistake of `checks_owner` is one of a leader election, which watches its connection.
StopsWhen holder_stops(const scenario::Resolved& settings) {
    const bool listens = kv::careful_client.in(settings) || !checks_owner.in(settings);
    return listens && !kv::is_named(stops_when, settings) ? StopsWhen::Disconnected
                                                          : stops_when.in(settings);
}

bool stops_with_connection(const scenario::Resolved& settings) {
    return holder_stops(settings) == StopsWhen::Disconnected && kv::has_real_connections(settings);
}

bool has_real_timeouts(const scenario::Resolved& settings) {
    return real_timeouts.in(settings) && kv::has_real_connections(settings);
}

class Client final : public kv::QueueClient {
public:
    Client(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
           const scenario::Resolved& settings, const std::vector<sim::ProcessId>& servers)
        : QueueClient(process, reporter, slot, session_of(settings), servers,
                      {.watches_all = watches.in(settings) == Watches::Lock,
                       .removes_other_records = finds_own_node.in(settings)}),
          finds_own_node_(finds_own_node.in(settings)),
          checks_owner_(checks_owner.in(settings)),
          counts_late_answers_(kv::real_connections.in(settings)),
          stops_with_connection_(stops_with_connection(settings)) {
        if (!has_real_timeouts(settings)) return;
        const auto count = static_cast<std::int64_t>(servers.size());
        connection_.emplace(process, slot, servers,
                            Connection::Limits{settings.renew_every,
                                               systems::zookeeper_read_timeout.of(settings.ttl),
                                               settings.ttl / count});
    }

    bool on_message(sim::Envelope& message) override {
        if (connection_)
            return connection_->on_message(message) || QueueClient::on_message(message);
        // Without a model of the connection, a late reply of any server counts as a sign of life.
        if (message.payload.holds<kv::Reply>()) {
            if (!message.payload.get<kv::Reply>().refused) {
                if (counts_late_answers_) end_silence();
                if (message.from == store().server()) connected_to_ = message.from;
            } else if (stops_with_connection_ && message.from == connected_to_) {
                on_reset(message.from);  // the server lost its leader, and drops its clients
            }
        }
        return QueueClient::on_message(message);
    }

    void on_reset(sim::ProcessId peer) override {
        QueueClient::on_reset(peer);
        if (connection_) return connection_->on_reset(peer);
        if (peer != connected_to_) return;
        connected_to_ = {};
        on_disconnected();
    }

private:
    void on_opened(const std::string& session) override {
        renewed_session_ = session;
        if (connection_)
            connection_->open(store().server(),
                              {{kv::present(session)}, {kv::refresh(session)}, {}});
    }

    void keep_alive() override {
        if (!connection_) return QueueClient::keep_alive();
        for (;;) {
            if (end_if_overdue() || !is_open(renewed_session_)) connection_->close();
            if (const auto news = connection_->step()) follow(*news);
        }
    }

    void follow(const Connection::News& news) {
        switch (news.kind) {
            case Connection::News::Kind::Renewing:
                return report_renewal();
            case Connection::News::Kind::Reached:
                return end_silence();
            case Connection::News::Kind::Answered:
                store().move_to(connection_->server());
                return take_refresh(news.result, news.sent);
            case Connection::News::Kind::TimedOut:
                note("leaves its server, which was silent for two thirds of the session timeout");
                [[fallthrough]];
            case Connection::News::Kind::Broken:
                store().stop_waiting();  // the server forgets the client's watches
                return on_disconnected();
        }
    }

    void on_disconnected() {
        if (!stops_with_connection_ || !holds_any()) return;
        note("is disconnected, and gives the lock up, because stops_when is \"disconnected\"");
        lose_all(events::LossReason::DeadlinePassed);
        end_session();
        // The client's znode still blocks the other clients, so delete it after reconnecting. If
        // `checks_owner_` is false, simulate a buggy client that skips the deletion. Recent
        // versions of Curator's LeaderLatch differ from this model: they reuse the znode.
        if (!checks_owner_) return;
        given_up_.push_back(last_session_);
        disconnected_.notify_all();
    }

    void connect() override {
        QueueClient::connect();
        if (!stops_with_connection_ || std::exchange(tidies_up_, true)) return;
        spawn_renewer("reconnect", [this] {
            for (;; given_up_.pop_front()) {
                while (given_up_.empty()) process().wait(disconnected_);
                (void)store().call({{}, {kv::erase(given_up_.front())}, {}}, after(usable()));
            }
        });
    }

    static Settings session_of(const scenario::Resolved& settings) {
        Settings session = Settings::of_library(settings, systems::zookeeper.retry_every);
        const StopsWhen stops = holder_stops(settings);
        session.usable =
            stops == StopsWhen::Disconnected
                ? shrink(systems::zookeeper_read_timeout.of(settings.ttl), settings.drift_bound)
                : Duration::max();
        session.keeps_server = stops_with_connection(settings);
        session.tells_loss = stops != StopsWhen::Never;
        if (stops == StopsWhen::Never)
            session.longest_silence = expiration_timeout.of(settings.ttl);
        // This client keeps its node, and looks for it when it is connected again.
        if (!checks_owner.in(settings)) session.habits.releases_late = false;
        return session;
    }

    std::optional<kv::Item> join(const Ask& ask, const std::string& session,
                                 LocalTime until) override {
        const std::string queue = kv::queue_of(ask.lock);
        const std::string mine = kv::value_of(ask.session);
        last_session_ = session;
        bool unanswered = false;
        while (is_open(session) && process().now() < until) {
            if (unanswered || !checks_owner_)
                if (auto node = find(queue, mine)) return node;
            const auto got = store().call_once({{}, {kv::put_next(queue, mine, session)}, {}});
            if (!got) {
                unanswered = finds_own_node_;
                if (unanswered) may_write_later();
                continue;
            }
            if (got->met) return got->items.front();
            end_session();
        }
        return std::nullopt;
    }

    /// Looks for a node that this client has created without knowing it.
    std::optional<kv::Item> find(const std::string& queue, const std::string& mine) {
        const auto got = store().call_once({{}, {kv::list(queue)}, {}});
        if (!got) return std::nullopt;
        for (const kv::Item& item : got->items)
            if (checks_owner_ ? item.record.value == mine : is_own(item.record.owner)) return item;
        return std::nullopt;
    }

    const bool finds_own_node_;
    const bool checks_owner_;
    const bool counts_late_answers_;
    const bool stops_with_connection_;
    std::optional<Connection> connection_;  ///< only with `real_timeouts`
    std::string renewed_session_;           ///< by `connection_`
    sim::ProcessId connected_to_;           ///< without `connection_`
    std::string last_session_;
    bool tidies_up_ = false;
    std::deque<std::string> given_up_;  ///< sessions whose znodes the client still has to delete
    sim::Condition disconnected_;
};

class ZooKeeper final : public kv::QueueService {
public:
    ZooKeeper(const scenario::Resolved& settings, world::Recorder& recorder)
        : QueueService(
              settings, recorder,
              {.local_reads = true,
               .drops_clients = stops_with_connection(settings) || has_real_timeouts(settings)}) {}

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot, settings(), servers());
    }
};

}  // namespace
}  // namespace zookeeper_model

std::unique_ptr<world::Service> make_zookeeper(const scenario::Resolved& settings,
                                               world::Recorder& recorder) {
    using namespace zookeeper_model;
    return std::make_unique<ZooKeeper>(settings, recorder);
}

world::ServiceFace zookeeper_face() {
    using namespace zookeeper_model;
    world::ServiceFace face;
    face.about = "ZooKeeper's lock recipe: a queue of ephemeral nodes";
    face.settings = {watches,
                     stops_when,
                     finds_own_node,
                     checks_owner,
                     kv::careful_client,
                     kv::renewal_thread,
                     kv::real_connections,
                     real_timeouts};
    face.keys = {"lease.ttl", "lease.renew_every", "lease.drift_bound"};
    kv::add_consensus(face);
    face.reports_grants = true;
    face.has_sessions = true;
    return face;
}

}  // namespace lockstep::models
