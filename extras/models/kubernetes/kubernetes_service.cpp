#include "extras/models/kubernetes/kubernetes_service.hpp"

#include "extras/models/kubernetes/elector.hpp"
#include "extras/models/kv/client.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "scenarios/world/guest_client.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::models {
namespace kubernetes_model {
namespace {

constexpr world::Setting<bool> stops_by_clock{
    "stops_by_clock", false,
    "a leader stops renew_deadline after it sent its last successful renewal. client-go stops "
    "later, when its renewal loop gives up"};
constexpr world::Setting<bool> release_on_cancel{
    "release_on_cancel", systems::kubernetes.releases_at_exit,
    "a leader that stops frees its lease. Otherwise the next one waits until the lease is over"};
constexpr world::Setting<bool> length_of_record{
    "length_of_record", true,
    "a candidate waits for as long as the leader's record says. Otherwise for its own lease length "
    "(a known mistake)"};
constexpr world::Setting<Duration> other_length{
    "other_length", Duration{},
    "lease length in the configuration of worker-b, worker-d, ...; 0s: lease.ttl"};
constexpr world::Setting<bool> whole_seconds{
    "whole_seconds", systems::kubernetes.whole_seconds,
    "candidates see the lease length and the time of a renewal rounded down to whole seconds"};
constexpr world::Setting<bool> renewal_compares{
    "renewal_compares", true,
    "a leader that has seen another holder in the record overwrites it only when that lease is "
    "free again"};
constexpr world::Setting<bool> release_compares{
    "release_compares", false,
    "release_on_cancel frees only the leader's own lease. client-go can free that of the next "
    "leader"};

class Client final : public world::GuestClient {
public:
    Client(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
           const scenario::Resolved& settings, std::vector<sim::ProcessId> servers,
           const ElectionTimes& times)
        : GuestClient(process, reporter, slot),
          settings_(settings),
          times_(times),
          api_(process, slot, std::move(servers), times.request_timeout) {
        set_habits(kv::thread_habits(settings));
        // These retries stand for an API server that holds a request until its etcd has a leader.
        if (kv::real_errors.in(settings))
            api_.use_endpoint({.first_wait = milliseconds(10),
                               .longest_wait = milliseconds(200),
                               .longest_silence = kv::has_real_connections(settings)
                                                      ? systems::kubernetes_health_check
                                                      : Duration{}});
    }

    bool on_message(sim::Envelope& message) override { return api_.on_message(message); }
    void on_reset(sim::ProcessId peer) override { api_.on_reset(peer); }

protected:
    Answer ask(const Ask& ask) override {
        Lead& lead = lead_of(ask.lock);
        const bool refused = whole_seconds.in(settings_) && times_.lease < seconds(1);
        if (refused) note("cannot lead, because the API server refuses a lease of less than 1 s");
        const auto attempt = [&]() -> std::optional<Answer> {
            const LocalTime sent = process().now();
            if (refused || !lead.elector.acquire(ask.session)) return std::nullopt;
            lead.session = ask.session;
            lead.began.notify_all();
            return granted(stops_at(sent));
        };
        return keep_trying(ask, attempt, [&](LocalTime until) {
            const Duration longest =
                times_.retry_period * (100 + systems::kubernetes.poll_jitter_percent) / 100;
            Duration span = process().prng().between(times_.retry_period, longest);
            // The model sends no message for a refused attempt, but a real one would take time.
            if (refused) span = std::max(span, milliseconds(1));
            process().sleep(std::min(span, until - process().now()));
        });
    }

    bool give_up(LockId lock, SessionId session, const Grant&, Duration patience) override {
        if (release_on_cancel.in(settings_))
            return lead_of(lock).elector.release(session, after(patience));
        note("frees no lease, because release_on_cancel is false; the others wait for its end");
        return false;
    }
    void abandon(LockId lock, SessionId session, const Grant&) override {
        if (release_on_cancel.in(settings_)) lead_of(lock).elector.release_without_answer(session);
    }

private:
    struct Lead {
        template <class... Args>
        explicit Lead(Args&&... args) : elector(std::forward<Args>(args)...) {}

        Elector elector;
        SessionId session;  ///< the last one that was elected
        sim::Condition began;
    };

    /// Each lock has its own elector, and a fiber that renews its lease.
    Lead& lead_of(LockId lock) {
        const auto [found, is_new] = leads_.try_emplace(lock, process(), reporter(), api_, lock,
                                                        times_, length_of_record.in(settings_));
        Lead& lead = found->second;
        if (!is_new) return lead;
        lead.elector.follow({whole_seconds.in(settings_), renewal_compares.in(settings_),
                             release_compares.in(settings_)});
        spawn_renewer("elector", [this, lock, &lead] { keep_leading(lock, lead); });
        return lead;
    }

    LocalTime stops_at(LocalTime sent) const {
        return stops_by_clock.in(settings_) ? sent + times_.renew_deadline : LocalTime::never();
    }

    void keep_leading(LockId lock, Lead& lead) {
        for (;;) {
            while (holds(lock) == nullptr) process().wait(lead.began);
            do process().sleep(times_.retry_period);
            while (renew_in_time(lock, lead));
        }
    }

    /// Tries to renew the lease until this succeeds or the renew deadline is over. Returns false if
    /// the session no longer leads.
    bool renew_in_time(LockId lock, Lead& lead) {
        const LocalTime gives_up = after(times_.renew_deadline);
        const SessionId session = lead.session;
        const auto leads = [&] { return holds(lock) != nullptr && lead.session == session; };
        while (leads()) {
            const LocalTime sent = process().now();
            report_renewal();
            if (lead.elector.renew(session, gives_up)) {
                if (leads()) extend(lock, stops_at(sent));
                return leads();
            }
            if (process().now() >= gives_up) {
                // client-go's release is a read and a write, and each has its own timeout.
                const Duration longest =
                    release_compares.in(settings_) ? times_.request_timeout : times_.renew_deadline;
                if (release_on_cancel.in(settings_)) lead.elector.release(session, after(longest));
                api_.disconnect();  // a real process would restart here, and lose its connection
                if (leads()) lose(lock, events::LossReason::DeadlinePassed);
                return false;
            }
            const LocalTime next =
                (kv::real_errors.in(settings_) ? sent : process().now()) + times_.retry_period;
            process().sleep(std::max(std::min(next, gives_up) - process().now(), Duration{}));
        }
        return false;
    }

    const scenario::Resolved& settings_;
    const ElectionTimes times_;
    kv::Client api_;
    std::map<LockId, Lead> leads_;
};

class Kubernetes final : public kv::WatchedLeaseService {
public:
    Kubernetes(const scenario::Resolved& settings, world::Recorder& recorder)
        : WatchedLeaseService(settings, recorder,
                              {.request_timeout = kv::etcd_request_timeout(settings)}) {}

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        Duration length = other_length.in(settings());
        const std::size_t number = process.id().value - settings().servers.size();
        if (length == Duration{} || number % 2 != 0) length = settings().ttl;
        return std::make_unique<Client>(process, reporter(), slot, settings(), servers(),
                                        ElectionTimes(settings(), length));
    }
};

}  // namespace
}  // namespace kubernetes_model

std::unique_ptr<world::Service> make_kubernetes(const scenario::Resolved& settings,
                                                world::Recorder& recorder) {
    using namespace kubernetes_model;
    return std::make_unique<Kubernetes>(settings, recorder);
}

world::ServiceFace kubernetes_face() {
    using namespace kubernetes_model;
    world::ServiceFace face;
    face.about = "leader election of Kubernetes: a Lease object that the leader renews";
    face.settings = {stops_by_clock,     release_on_cancel,   length_of_record, other_length,
                     kv::renewal_thread, whole_seconds,       renewal_compares, release_compares,
                     kv::real_errors,    kv::real_connections};
    for (const world::SettingFace& one : election_time_settings()) face.settings.push_back(one);
    face.gives_tokens = false;
    face.keys = {"lease.ttl", "lease.drift_bound"};
    face.aliases = {{"lease.renew_every", "retry_period"}};
    face.conditions = {
        {"service_settings.release_compares", "service_settings.release_on_cancel = true",
         [](const scenario::Resolved& settings) { return release_on_cancel.in(settings); }}};
    kv::add_consensus(face);
    face.recovery = [](const scenario::Resolved& settings) {
        // A candidate sees the last renewal late, and looks again late when the lease is over.
        const Duration length = std::max(settings.ttl, other_length.in(settings));
        return length - settings.ttl + ElectionTimes(settings, length).retry_period * 5;
    };
    return face;
}

}  // namespace lockstep::models
