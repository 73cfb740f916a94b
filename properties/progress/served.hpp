#pragma once

#include "core/events/client_events.hpp"
#include "properties/facts/context.hpp"

#include <optional>
#include <utility>

namespace lockstep::properties {

struct Waiting;

/// LIVE-5 ServedInTime: no client waits for a lock longer than the scenario allows. This holds
/// during faults, too. The time during which the client itself was stopped or paused does not
/// count.
class Served {
public:
    explicit Served(Context& context) : context_(context) {}

    void on(const Stamp& stamp, const events::AcquireCalled& e) {
        if (context_.setup.served_within == Duration::max()) return;
        const Wait* earlier = waits_.find(without_session(stamp, e.lock));
        const sim::SimTime called = earlier != nullptr ? earlier->called : stamp.at;
        waits_.erase(without_session(stamp, e.lock));
        waits_[{e.session, e.seq}] = {e.lock, stamp.process, called, e.session};
        if (Wait* own = waits_.find(last_reported_); own != nullptr && own->client == stamp.process)
            own->session = e.session;
    }
    void on(const Stamp& stamp, const events::SessionAwaited& e) {
        if (context_.setup.served_within == Duration::max()) return;
        const auto key = without_session(stamp, e.lock);
        const Wait* wait = waits_.find(key);
        if (wait == nullptr && !e.given_up) waits_[key] = {e.lock, stamp.process, stamp.at};
        if (wait == nullptr || !e.given_up) return;
        ended(stamp, *wait);
        waits_.erase(key);
    }
    void on(const Stamp& stamp, const events::AcquireReturned& e) {
        if (const Wait* wait = waits_.find({e.session, e.seq})) ended(stamp, *wait);
        waits_.erase({e.session, e.seq});
    }
    /// One wait of a worker may take many acquires, and the openings of sessions between them.
    void on(const Stamp& stamp, const Waiting& e);
    void on(const Stamp& stamp, const sim::ProcessStopped&) {
        waits_.erase_if([&](const auto& item) {
            if (item.second.client != stamp.process) return false;
            ended(stamp, item.second);
            return true;
        });
    }
    /// A pause does not excuse a wait that was already too long.
    void on(const Stamp& stamp, const sim::Paused&) {
        if (std::exchange(paused_[stamp.process], true)) return;
        for (const auto& [request, wait] : waits_)
            if (wait.client == stamp.process) judge(stamp, wait);
    }
    void on(const Stamp& stamp, const sim::Resumed&) {
        paused_[stamp.process] = context_.stalls.stalled(stamp.process);
    }
    void finish(const Stamp& stamp) {
        for (const auto& [request, wait] : waits_) ended(stamp, wait);
    }

private:
    struct Wait {
        LockId lock;
        sim::ProcessId client;
        sim::SimTime called;
        SessionId session = {};  ///< names the worker
        Duration rested = {};    ///< since `called`; the worker chose that, so it does not count
        sim::SimTime rests_since = sim::SimTime::never();
        std::optional<Duration> rested_until_refusal = {};  ///< `rested` at the last refusal
    };
    void ended(const Stamp&, const Wait&);
    void judge(const Stamp&, const Wait&);
    /// The key of a wait that has no request yet.
    static std::pair<SessionId, RequestSeq> without_session(const Stamp& stamp, LockId lock) {
        return {SessionId(), RequestSeq(std::uint64_t{stamp.process.value} << 32 | lock.value)};
    }

    std::pair<SessionId, RequestSeq> last_reported_;  ///< by a worker; its request follows at once
    Context& context_;
    FlatMap<std::pair<SessionId, RequestSeq>, Wait> waits_;
    FlatMap<sim::ProcessId, bool> paused_;  ///< before the current event
};

}  // namespace lockstep::properties
