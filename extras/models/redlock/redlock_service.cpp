#include "extras/models/redlock/redlock_service.hpp"

#include "extras/models/kv/client.hpp"
#include "extras/models/kv/inspected_service.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_record.hpp"
#include "extras/models/kv/server.hpp"
#include "scenarios/world/guest_client.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::models {
namespace redlock_model {
namespace {

constexpr world::Setting<bool> second_look{
    "second_look", true,
    "after the last answer, the client reads its clock again, and subtracts the time that passed. "
    "It rejects a lock with no time left only if this setting, new_start or careful_client is "
    "given"};
constexpr world::Setting<bool> new_start{
    "new_start", true,
    "each attempt measures its own time. Otherwise the time counts from the first attempt (a known "
    "mistake)"};
constexpr world::Setting<bool> frees_minority{
    "frees_minority", true,
    "a client that got too few servers frees them before it tries again. Otherwise its own keys "
    "block it (a known mistake)"};
constexpr world::Setting<bool> monotonic_expiry{
    "monotonic_expiry", false,
    "servers expire keys by a clock that cannot jump. Redis uses the wall clock"};
constexpr world::Setting<bool> delayed_restart{
    "delayed_restart", false, "a server that restarts answers nobody until all locks have expired"};
constexpr world::Setting<Duration> retry{"retry", milliseconds(200),
                                         "how long to wait for a held lock before the next attempt",
                                         milliseconds(1), seconds(60)};
constexpr world::Setting<Duration> timeout{
    "timeout", milliseconds(50), "how long to wait for one server", milliseconds(1), seconds(60)};

/// node-redlock's automaticExtensionThreshold, and its retryCount plus one.
constexpr Duration extension_threshold = milliseconds(500);
constexpr int attempts_in_a_round = 11;

class Client final : public world::GuestClient {
public:
    Client(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
           const scenario::Resolved& settings, std::vector<sim::ProcessId> servers)
        : GuestClient(process, reporter, slot),
          settings_(settings),
          servers_(std::move(servers)),
          usable_(settings.usable_ttl()),
          careful_(kv::careful_client.in(settings)),
          checks_validity_(careful_ || kv::is_named(second_look, settings) ||
                           kv::is_named(new_start, settings)),
          redis_(process, slot, servers_, timeout.in(settings)) {
        set_habits(kv::library_habits(settings));
    }

    bool on_message(sim::Envelope& message) override { return redis_.on_message(message); }

protected:
    void connect() override {
        if (careful_) keep_renewing(settings_.renew_every);
    }

    Answer ask(const Ask& ask) override {
        const std::string key = kv::key_of(ask.lock);
        const std::string mine = kv::value_of(ask.session);
        const LocalTime first = process().now();
        const Answer answer = keep_trying(ask, retry.in(settings_), [&]() -> std::optional<Answer> {
            const LocalTime began = new_start.in(settings_) ? process().now() : first;
            const Votes votes =
                on_all({{kv::absent(key)}, {kv::put(key, mine, settings_.ttl)}, {}});
            const LocalTime deadline = deadline_of(began);
            if (is_majority(votes.yes) && (!checks_validity_ || process().now() < deadline)) {
                if (!careful_) start_extending(ask, deadline);
                return granted(settings_.has_tokens ? votes.token : FencingToken(),
                               careful_ ? deadline : LocalTime::never());
            }
            if (frees_minority.in(settings_)) abandon(ask.lock, ask.session, {});
            return std::nullopt;
        });
        if (answer.outcome == events::AcquireOutcome::TimedOut) abandon(ask.lock, ask.session, {});
        return answer;
    }

    std::optional<LocalTime> renew(LockId lock, SessionId session, const Grant&) override {
        const LocalTime began = process().now();
        const Votes votes = on_all(extension(lock, session));
        if (is_majority(votes.no)) lose(lock);
        if (!is_majority(votes.yes)) return std::nullopt;
        return deadline_of(began);
    }

    bool give_up(LockId lock, SessionId session, const Grant&, Duration) override {
        return is_majority(on_all(removal(lock, session)).yes);
    }
    void abandon(LockId lock, SessionId session, const Grant&) override {
        for (const sim::ProcessId server : servers_) redis_.send(server, removal(lock, session));
    }

private:
    struct Votes {
        std::size_t yes = 0;
        std::size_t no = 0;
        FencingToken token;  ///< the highest number of changes on a server that said yes
    };

    /// The last grant of a lock, as node-redlock's `using` sees it.
    struct Use {
        SessionId session;
        LocalTime valid_until;
        sim::Condition began;
    };

    void start_extending(const Ask& ask, LocalTime valid_until) {
        const auto [found, is_new] = uses_.try_emplace(ask.lock);
        Use& use = found->second;
        use.session = ask.session;
        use.valid_until = valid_until;
        use.began.notify_all();
        if (is_new)
            spawn_renewer("extender", [this, lock = ask.lock, &use] { keep_extending(lock, use); });
    }
    void keep_extending(LockId lock, Use& use) {
        // The library demands a lower threshold for a short lease.
        const Duration threshold = std::min(extension_threshold, usable_ / 2);
        for (;;) {
            const LocalTime now = process().now();
            const Duration left = use.valid_until - now;
            if (holds(lock) == nullptr)
                process().wait(use.began);
            else if (left > threshold)
                (void)process().wait_until(use.began, now + (left - threshold));
            else if (left > Duration{})
                extend_in_one_round(lock, use);
            else
                lose(lock, events::LossReason::DeadlinePassed);
        }
    }
    /// The library does not read its clock during a round, and has no timeout. So only a refusal by
    /// a majority counts as a failed attempt.
    void extend_in_one_round(LockId lock, Use& use) {
        const SessionId session = use.session;
        const LocalTime began = process().now();
        report_renewal();
        for (int refused = 0;; process().sleep(about(retry.in(settings_)))) {
            const Votes votes = on_all(extension(lock, session));
            if (holds(lock) == nullptr || use.session != session) return;
            if (is_majority(votes.yes)) break;
            if (is_majority(votes.no) && ++refused == attempts_in_a_round) return;
        }
        use.valid_until = deadline_of(began);
        extend(lock, LocalTime::never());
    }

    static kv::Transaction extension(LockId lock, SessionId session) {
        return {{kv::is_mine(lock, session)}, {kv::refresh(kv::key_of(lock))}, {}};
    }
    static kv::Transaction removal(LockId lock, SessionId session) {
        return {{kv::is_mine(lock, session)}, {kv::erase(kv::key_of(lock))}, {}};
    }
    bool is_majority(std::size_t servers) const { return servers * 2 > servers_.size(); }
    /// Asks one server after the other.
    Votes on_all(const kv::Transaction& transaction) {
        Votes votes;
        for (const sim::ProcessId server : servers_)
            if (const auto got = redis_.call_once(server, transaction)) {
                ++(got->met ? votes.yes : votes.no);
                if (got->met) votes.token = std::max(votes.token, FencingToken(got->revision));
            }
        return votes;
    }
    LocalTime deadline_of(LocalTime began) {
        return (second_look.in(settings_) ? began : process().now()) + usable_;
    }

    const scenario::Resolved& settings_;
    const std::vector<sim::ProcessId> servers_;
    const Duration usable_;
    const bool careful_;
    const bool checks_validity_;
    kv::Client redis_;
    std::map<LockId, Use> uses_;
};

/// A server that answers nobody for a while after a restart.
class Server final : public kv::Server {
public:
    Server(kv::ServerOptions options, kv::Unreported& unreported, Duration silence)
        : kv::Server(options, {}, unreported), silence_(silence) {}

    void start(sim::Process& process) override {
        silent_until_ = process.now() + (process.life() > 1 ? silence_ : Duration{});
        kv::Server::start(process);
    }
    void on_message(sim::Process& process, sim::Envelope& message) override {
        if (process.now() >= silent_until_) kv::Server::on_message(process, message);
    }

private:
    const Duration silence_;
    LocalTime silent_until_;
};

class Redlock final : public kv::InspectedService<kv::Server> {
public:
    using InspectedService::InspectedService;

    std::unique_ptr<sim::Program> make_server(sim::Process& process, std::size_t index) override {
        const Duration silence = delayed_restart.in(settings()) ? settings().ttl : Duration{};
        const bool wall_clock = !monotonic_expiry.in(settings());
        return watched(process,
                       std::make_unique<Server>(
                           kv::ServerOptions{kv::redis_persistence(settings()), wall_clock},
                           unreported_[index], silence));
    }
    /// The lock is gone if no majority can have it any more.
    bool has_dropped(LockId lock, SessionId session, sim::ProcessId) const override {
        const auto lacks = [&](sim::ProcessId server) {
            return kv::lacks_lock(running(server), lock, session);
        };
        return std::ranges::count_if(servers(), lacks) * 2 >= std::ssize(settings().servers);
    }
    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot, settings(), servers());
    }

private:
    std::map<std::size_t, kv::Unreported> unreported_;
};

}  // namespace
}  // namespace redlock_model

std::unique_ptr<world::Service> make_redlock(const scenario::Resolved& settings,
                                             world::Recorder& recorder) {
    using namespace redlock_model;
    return std::make_unique<Redlock>(settings, recorder);
}

world::ServiceFace redlock_face() {
    using namespace redlock_model;
    world::ServiceFace face;
    face.about = "Redlock: a majority of several independent Redis servers";
    face.messages = {world::request<kv::Request>(), world::answer<kv::Reply>()};
    face.settings = {kv::appendonly, kv::appendfsync,    second_look,       new_start,
                     frees_minority, monotonic_expiry,   delayed_restart,   retry,
                     timeout,        kv::careful_client, kv::renewal_thread};
    face.keys = kv::client_keys();
    face.conditions = {kv::if_careful("lease.renew_every"), kv::appendfsync_condition()};
    face.gives_tokens = false;
    face.least_servers = 3;
    face.server_names = {"redis"};
    return face;
}

world::ServiceFace redlock_with_tokens_face() {
    using namespace redlock_model;
    world::ServiceFace face = redlock_face();
    face.about = "Redlock if its servers also counted, so that a client has a fencing token";
    face.gives_tokens = true;
    return face;
}

}  // namespace lockstep::models
