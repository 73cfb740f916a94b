#include "extras/models/dynamodb/dynamodb_service.hpp"

#include "extras/models/kv/client.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "extras/models/kv/watched_lease.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "scenarios/world/guest_client.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::models {
namespace dynamodb_model {
namespace {

using Written = kv::WatchedLease::Written;

constexpr world::Setting<bool> knows_own_writes{
    "knows_own_writes", false,
    "a client whose request had no answer recognises its own write in the item. The real client "
    "takes it for the write of another client"};
constexpr world::Setting<bool> hold_on_unavailable{
    "hold_on_unavailable", false,
    "a heartbeat that is answered with HTTP 503 counts as a success "
    "(holdLockOnServiceUnavailable)"};
constexpr world::Setting<bool> timeout_is_unavailable{
    "timeout_is_unavailable", false,
    "hold_on_unavailable also applies to a heartbeat without an answer"};
constexpr world::Setting<bool> release_waits{
    "release_waits", true,
    "a release waits for a heartbeat that is under way. Otherwise the heartbeat can make it fail"};
constexpr world::Setting<bool> session_monitor{
    "session_monitor", false,
    "a holder stops earlier than its lease ends, by lease.drift_bound and lease.margin"};
constexpr world::Setting<Duration> refresh_period{"refresh_period", systems::dynamodb.poll_every,
                                                  "how often a waiter looks at the item",
                                                  milliseconds(1), seconds(60)};
constexpr world::Setting<Duration> timeout{
    "timeout", systems::dynamodb_timeout,
    "how long the SDK waits for an answer before it tries again", milliseconds(1), seconds(60)};

constexpr kv::Client::Retries sdk_retries{.attempts = 9,
                                          .first_wait = milliseconds(25),
                                          .longest_wait = seconds(20),
                                          .without_connection = true};

/// DynamoDB's servers are not public. Ours answer with an error when they lose their leader, so
/// that an election alone leaves no request hanging.
kv::ConsensusOptions server_options(const scenario::Resolved& settings) {
    if (!kv::real_errors.in(settings)) return {};
    return {.request_timeout = timeout.by_default, .fails_with_leader = true};
}

/// True if a message can vanish while its connection stays open.
bool may_hang(const scenario::Resolved& settings) {
    return kv::real_errors.in(settings) &&
           (settings.client_link.mode == sim::LinkMode::Datagram ||
            settings.server_link.mode == sim::LinkMode::Datagram ||
            std::ranges::any_of(settings.plan, [](const sim::Fault& fault) {
                return fault.kind == sim::FaultKind::BlackHole ||
                       fault.kind == sim::FaultKind::DropMessage;
            }));
}

class Client final : public world::GuestClient {
public:
    Client(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
           const scenario::Resolved& settings, std::vector<sim::ProcessId> servers)
        : GuestClient(process, reporter, slot),
          settings_(settings),
          usable_(session_monitor.in(settings) ? settings.usable_ttl() : settings.ttl),
          table_(process, slot, std::move(servers), timeout.in(settings)) {
        Habits habits = kv::library_habits(settings);
        habits.renews_at_fixed_rate = kv::real_errors.in(settings);
        set_habits(habits);
        kv::Client::Retries retries = sdk_retries;
        // Such a client takes the first timeout for its answer.
        if (hold_on_unavailable.in(settings) && timeout_is_unavailable.in(settings))
            retries.attempts = 1;
        if (kv::real_errors.in(settings)) table_.use_endpoint(retries);
    }

    bool on_message(sim::Envelope& message) override { return table_.on_message(message); }
    void on_reset(sim::ProcessId peer) override { table_.on_reset(peer); }

protected:
    void connect() override { keep_renewing(settings_.renew_every); }

    Answer ask(const Ask& ask) override {
        kv::WatchedLease& item = item_of(ask.lock);
        const auto attempt = [&]() -> std::optional<Answer> {
            if (!item.read(call_limit())) return std::nullopt;
            const bool mine = knows_own_writes.in(settings_) && item.holder() == ask.session;
            if (item.holder() && !mine && item.unchanged_for() <= item.length())
                return std::nullopt;
            const LocalTime sent = process().now();
            if (item.write(ask.session, settings_.ttl, call_limit()) != Written::Yes)
                return std::nullopt;
            return granted(sent + usable_);
        };
        return keep_trying(ask, attempt, [&](LocalTime until) {
            process().sleep(std::min(refresh_period.in(settings_), until - process().now()));
        });
    }

    std::optional<LocalTime> renew(LockId lock, SessionId session, const Grant&) override {
        beating_ = lock;
        const auto deadline = heartbeat(lock, session);
        beating_ = {};
        beaten_.notify_all();
        return deadline;
    }

    bool give_up(LockId lock, SessionId session, const Grant&, Duration patience) override {
        while (beating_ == lock && release_waits.in(settings_)) process().wait(beaten_);
        kv::WatchedLease& item = item_of(lock);
        Written written = Written::No;
        if (outdated_[lock] != session) {
            do written = item.write({}, {}, after(patience));
            while (written == Written::No && knows_own_writes.in(settings_) &&
                   item.holder() == session);
        }
        if (written == Written::No)
            note("its release is refused, because the item has another version");
        return written == Written::Yes;
    }
    void abandon(LockId lock, SessionId session, const Grant&) override {
        kv::WatchedLease& item = item_of(lock);
        if (item.holder() == session) item.send({}, {});
    }

private:
    std::optional<LocalTime> heartbeat(LockId lock, SessionId session) {
        kv::WatchedLease& item = item_of(lock);
        for (;;) {
            const LocalTime sent = process().now();
            const std::uint64_t refusals = table_.refusals();
            const Written written = item.write(session, settings_.ttl, call_limit());
            if (written == Written::Yes) return sent + usable_;
            if (written == Written::Unknown) {
                const bool unavailable =
                    table_.refusals() > refusals || timeout_is_unavailable.in(settings_);
                if (!unavailable || !hold_on_unavailable.in(settings_)) return std::nullopt;
                note("gets no heartbeat through, and extends its lease itself");
                return process().now() + usable_;
            }
            if (!knows_own_writes.in(settings_) || item.holder() != session) break;
        }
        note("its heartbeat is refused, because {}",
             item.holder() == session ? "an earlier one was stored but not confirmed"
                                      : "the item has another version");
        outdated_[lock] = session;
        if (kv::careful_client.in(settings_))
            lose(lock);
        else  // isExpired() only reads the clock
            stop_renewing(lock, session);
        return std::nullopt;
    }

    /// The library sets no limit for a call with all its retries.
    LocalTime call_limit() const {
        return kv::real_errors.in(settings_) ? LocalTime::never() : after(timeout.in(settings_));
    }
    kv::WatchedLease& item_of(LockId lock) {
        return items_.try_emplace(lock, process(), reporter(), table_, lock).first->second;
    }

    const scenario::Resolved& settings_;
    const Duration usable_;  ///< how long a client relies on a lock after it sent its request
    kv::Client table_;
    std::map<LockId, kv::WatchedLease> items_;
    LockId beating_;  ///< a heartbeat for this lock is under way
    sim::Condition beaten_;
    /// The last session of each lock whose heartbeat was refused. It knows only an old version.
    std::map<LockId, SessionId> outdated_;
};

class DynamoDb final : public kv::WatchedLeaseService {
public:
    using WatchedLeaseService::WatchedLeaseService;

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot, settings(), servers());
    }
};

}  // namespace
}  // namespace dynamodb_model

std::unique_ptr<world::Service> make_dynamodb(const scenario::Resolved& settings,
                                              world::Recorder& recorder) {
    using namespace dynamodb_model;
    return std::make_unique<DynamoDb>(settings, recorder, server_options(settings));
}

world::ServiceFace dynamodb_face() {
    using namespace dynamodb_model;
    world::ServiceFace face;
    face.about = "the lock client of AWS for DynamoDB: conditional writes, versions and leases";
    face.settings = {knows_own_writes,
                     hold_on_unavailable,
                     session_monitor,
                     refresh_period,
                     timeout,
                     timeout_is_unavailable,
                     release_waits,
                     kv::careful_client,
                     kv::renewal_thread,
                     kv::real_errors};
    face.gives_tokens = false;
    face.keys = kv::client_keys();
    face.conditions = {
        {"lease.margin", "service_settings.session_monitor = true",
         [](const scenario::Resolved& settings) { return session_monitor.in(settings); }},
        {"service_settings.timeout_is_unavailable", "service_settings.hold_on_unavailable = true",
         [](const scenario::Resolved& settings) { return hold_on_unavailable.in(settings); }}};
    kv::add_consensus(face);
    face.recovery = [](const scenario::Resolved& settings) {
        // A waiter sees each change up to this much later.
        return refresh_period.in(settings) * 2 +
               (may_hang(settings) ? timeout.in(settings) : Duration{});
    };
    return face;
}

}  // namespace lockstep::models
