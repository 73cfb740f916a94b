#include "extras/real/live/explore/own_script.hpp"

#include "core/base/assert.hpp"
#include "extras/real/engine/drivers/child_run.hpp"
#include "extras/real/live/explore/own_clients.hpp"
#include "extras/real/live/own/strength.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::live {
namespace {

/// Times are those of the engine.
class OwnScript {
public:
    OwnScript(HostedEngine& engine, const Service& service, const GuestJob& job,
              const TestOptions& options, const std::filesystem::path& folder,
              const std::function<bool()>& stop)
        : engine_(engine),
          service_(service),
          options_(options),
          stop_(stop),
          world_(ChildRun::world_in(folder)),
          history_(folder / "history.jsonl"),
          gate_(world_),
          clients_(engine, job, options.clients) {}

    Observation follow() {
        Observation seen;
        TestResult& result = seen.result;
        try {
            disturb();
            result.last_idle = end_idle(now());
            result.interrupted = stop_();
            clients_.finish(std::min(options_.lock.ttl, seconds(2)));
        } catch (const Refusal& refusal) {
            seen.failure = refusal.what();
        }
        write_history();
        result.history = history_;
        result.store_log = world_ / guest_store_log;
        result.options = used();
        result.longest_idle = longest_idle_;
        result.server_error = clients_.server_error();
        result.faults = faults_;
        for (InjectedFault& fault : result.faults) {
            fault.from += clients_.clock_offset();
            if (fault.to != never) fault.to += clients_.clock_offset();
        }
        return seen;
    }

private:
    using Kind = FaultKind;

    Time now() const { return engine_.now(); }

    /// Causes one fault after another until the time is over. With careless clients, ends when a
    /// promise has broken.
    void disturb() {
        const Duration rest = time_between_faults;
        idle_since_ = now();
        const Time end = now() + options_.run_for.ns;
        Time next = options_.fault == Kind::None ? end : now() + rest.ns;
        // Faults may all miss the holder, or outlast its work. So the last one always meets a
        // holder.
        const auto owes_holder = [&] { return !faults_.empty() && !faults_.back().hit_holder; };
        while (listen_for({std::min(next, end) - now()}) && (now() < end || owes_holder())) {
            const bool last = now() + (used().fault_for + rest).ns >= end;
            if (!inject(options_.aim == Aim::Holder || last)) {
                if (now() >= end) break;
                next = now() + milliseconds(100).ns;
                continue;
            }
            next = now() + rest.ns;
            if (!await_recovery()) break;
        }
    }

    /// Returns the options with the lease that the service granted, and a fault to fit it.
    TestOptions used() const {
        TestOptions options = options_;
        if (clients_.lease() != Duration{}) options.lock.ttl = clients_.lease();
        return with_strong_fault(options, service_.takeover);
    }

    void write_history() const {
        std::vector<FaultSpan> spans;
        spans.reserve(faults_.size());
        for (const InjectedFault& fault : faults_)
            spans.push_back({fault.process, name_of(options_.fault), fault.from, fault.to});
        clients_.write_history(world_, std::move(spans), history_);
    }

    /// True if the history so far shows a broken promise.
    bool has_broken() const {
        write_history();
        const auto report = judge_history(history_);
        return report && report.value().any(history::State::Violated);
    }

    Duration end_idle(Time time) {
        if (time <= idle_since_) return {};
        const Duration idle{time - std::exchange(idle_since_, time)};
        longest_idle_ = std::max(longest_idle_, idle);
        return idle;
    }

    void hear(const ClientNews& news) {
        if (news.kind == ClientNews::Kind::Waits) holder_ = clients_.lives()[news.client].client;
        if (news.kind != ClientNews::Kind::Wrote) return;
        end_idle(news.time);
        if (faults_.empty()) return;
        InjectedFault& fault = faults_.back();
        if (news.granted > fault.to) fault.recovered = true;
        if (news.granted > fault.from && news.time < fault.to) fault.others_wrote = true;
    }

    /// Returns true if the time is over, and false if `is_done` or a stop came first.
    bool listen_for(Duration span, const std::function<bool()>& is_done = {}) {
        const Time end = now() + span.ns;
        while (!stop_() && !(is_done && is_done())) {
            if (now() >= end) return true;
            engine_.wait_until(std::min(end, now() + milliseconds(20).ns));
            for (const ClientNews& news : clients_.listen(nullptr)) hear(news);
        }
        return false;
    }

    /// Returns true if the clients work again, and the test should go on.
    bool await_recovery() {
        constexpr Duration aftermath = seconds(1);  // what a fault causes often comes later
        if (!listen_for(aftermath) || (!options_.lock.careful && has_broken())) return false;
        listen_for(longest_recovery(used().lock.ttl), [&] { return faults_.back().recovered; });
        return faults_.back().recovered;
    }

    /// Causes one fault. Returns false if there was nobody to hit.
    bool inject(bool at_holder) {
        const bool at_client = hits_client(options_.aim);
        const std::size_t before = faults_.size();
        // A server that forgets the lock does harm only while somebody holds it.
        const bool needs_holder = at_holder || (options_.fault == Kind::CrashKill && !at_client);
        holder_.reset();
        if (needs_holder) {
            gate_.close();
            listen_for(longest_recovery(used().lock.ttl), [&] { return holder_.has_value(); });
        }
        if (!needs_holder || holder_)
            at_client ? hit({false, holder_.value_or(before % options_.clients)}) : hit_server();
        gate_.open();
        return faults_.size() > before;
    }

    void hit_server() {
        const Teamwork teamwork = service_.servers->teamwork;
        std::optional<std::size_t> leader = 0;
        if (teamwork != Teamwork::Alone)
            listen_for(service_.takeover, [&] {
                leader = teamwork == Teamwork::Failover ? engine_.servers().announced_primary()
                                                        : engine_.leader();
                return leader.has_value();
            });
        if (!leader || stop_()) return;
        const std::size_t other = *leader == 0 && teamwork != Teamwork::Alone ? 1 : 0;
        hit({true, options_.aim == Aim::Leader ? *leader : other});
        if (!holder_) return;
        // The holder works on until the service has had the chance to grant the lock to another.
        // An acquire that timed out during the fault may block the lock for one more lease.
        listen_for(used().lock.ttl * 5 / 4 + seconds(1), [&] { return faults_.back().recovered; });
    }

    void hit(const Party& victim) {
        LOCKSTEP_ASSERT(options_.fault != Kind::None && idle_since_ != never, "after {} faults",
                        faults_.size());
        const Duration length = used().fault_for;
        const std::string name = victim.is_server ? node_name(*service_.servers, victim.number)
                                                  : clients_.name(victim.number);
        faults_.push_back({name, now(), never, holder_.has_value()});
        apply(victim, true);
        end_idle(faults_.back().from);
        idle_since_ = never;
        listen_for(length);
        // A distant or busy service needs longer to pass the lock on.
        if (holder_ && !victim.is_server && options_.fault_for == Duration{} &&
            options_.fault != Kind::CrashKill)
            listen_for(length * 2, [&] { return faults_.back().others_wrote; });
        idle_since_ = faults_.back().to = now();
        apply(victim, false);
    }

    void apply(const Party& victim, bool begins) {
        const std::size_t number = victim.number;
        const Signal pause = begins ? Signal::Pause : Signal::Resume;
        if (needs_networks(options_.fault))
            engine_.set_links(victim, begins && options_.fault == Kind::Cut,
                              begins && options_.fault == Kind::Delay ? used().extra : Duration{});
        else if (options_.fault == Kind::Pause)
            victim.is_server ? engine_.signal_server(number, pause)
                             : clients_.host(number).signal_all(pause);
        else if (begins)
            victim.is_server ? engine_.signal_server(number, Signal::Kill) : clients_.kill(number);
        else
            victim.is_server ? engine_.servers().restart(number) : clients_.restart(number);
    }

    HostedEngine& engine_;
    const Service& service_;
    const TestOptions& options_;
    const std::function<bool()>& stop_;
    const std::filesystem::path world_;
    const std::string history_;
    const WorkGate gate_;
    OwnClients clients_;
    std::vector<InjectedFault> faults_;
    std::optional<std::size_t> holder_;  ///< the client that waits at the gate
    Time idle_since_ = 0;                ///< the last write or end of a fault; never during a fault
    Duration longest_idle_{};
};

}  // namespace

Observation follow_script(HostedEngine& engine, const Service& service, const Access& access,
                          const TestOptions& options, const std::filesystem::path& folder,
                          const std::function<bool()>& stop) {
    GuestJob job{service.name,
                 access,
                 {.lock = options.lock, .workload = options.workload, .seed = options.seed},
                 options.fencing};
    job.worker.gate_after_check =
        options.lock.careful && options.fault == FaultKind::Pause && hits_client(options.aim);
    Observation seen = OwnScript(engine, service, job, options, folder, stop).follow();
    seen.result.version = access.version;
    if (std::string_view(service.name) == "lockstepd")
        for (const Node& node : engine.servers().nodes())
            seen.result.event_files.push_back(node.folder / "events");
    return seen;
}

}  // namespace lockstep::real::live
