#pragma once

#include "core/base/flat_map.hpp"
#include "scenarios/world/lock_client.hpp"
#include "scenarios/world/reporting.hpp"
#include "scenarios/world/service.hpp"

#include <algorithm>
#include <concepts>
#include <functional>
#include <optional>

namespace lockstep::world {

/// The base class for a client of your own service. It remembers which locks are held and until
/// when, tells the application about losses, and reports all of this. So ACT-1, BELIEF-1, FENCE-1,
/// FENCE-2, LIN-1, LIVE-2 and LIVE-4 can judge the service. You only write how to request a lock
/// and how to release it. You can write this as blocking code, which runs in a fiber of the
/// process, and as callbacks.
///
/// Deadlines are readings of the process's own monotonic clock (sim::Process::now).
class GuestClient : public LockClient {
public:
    GuestClient(sim::Process& process, Reporter& reporter, ClientSlot slot);

    /// What many client libraries do, and this class does only on request.
    struct Habits {
        bool renews_with_callbacks = false;  ///< a stall of strand 0 stops the renewals
        bool releases_late = false;  ///< `release` calls `give_up` also for a grant that was lost
        /// Answered renewals are evidence for LOCK-3 even if the grant has no deadline.
        bool reports_all_renewals = false;
        /// keep_renewing counts its interval from the start of a round, also after a failure.
        bool renews_at_fixed_rate = false;
        /// For so long after its deadline, a grant is only suspended: `may_act` blocks, and
        /// `extend` can still save it. The service must be a GracePeriods.
        Duration grace = {};
    };
    /// Call this before `open`.
    void set_habits(Habits habits) { habits_ = habits; }

    // See LockClient.
    bool releases_late() const final { return habits_.releases_late; }
    void open() final;
    bool has_session() const final { return open_; }
    Acquired acquire(LockId lock, Duration wait_max) final;
    bool may_act(LockId lock) final;
    void release(LockId lock, Duration patience) final;
    void close() final;
    void on_timer(sim::TimerId timer) final;
    bool on_message(sim::Envelope& message) override = 0;
    void on_reset(sim::ProcessId) override {}

protected:
    /// One request for a lock. Each request has its own session. A server that reports grants needs
    /// this session, so send it along.
    struct Ask {
        LockId lock;
        SessionId session;
        Duration wait_max;  ///< Duration::max(): no limit
    };
    struct Grant {
        FencingToken token;
        /// The client relies on the grant until then; never(): until released.
        LocalTime deadline = LocalTime::never();
    };
    struct Answer {
        events::AcquireOutcome outcome;
        Grant grant;
    };
    static Answer granted(FencingToken token, LocalTime deadline) {
        return {events::AcquireOutcome::Granted, {token, deadline}};
    }
    /// For a lock without tokens (see ServiceFace::gives_tokens).
    static Answer granted(LocalTime deadline) { return granted(FencingToken(), deadline); }
    static Answer timed_out() { return {events::AcquireOutcome::TimedOut, {}}; }
    /// The client's session with the service has ended, and with it this request.
    static Answer session_over() { return {events::AcquireOutcome::SessionOver, {}}; }
    static Answer held_by_another() { return {events::AcquireOutcome::Held, {}}; }

    /// For a client that joins a queue again during one `ask`. Reports the end of the request so
    /// far, and returns the session of the one that takes its place.
    SessionId ask_again(LockId lock, Duration wait_max);

    /// Prepares for requests, for example connects to a server. May block.
    virtual void connect() {}
    /// Blocks until the lock is granted or refused, or until wait_max is over. Must return some
    /// time after wait_max is over and all faults have healed.
    virtual Answer ask(const Ask& ask) = 0;
    /// Releases the lock. Blocks until the release is confirmed and returns true, or gives up after
    /// `patience`. Returns false if the outcome is unknown, or if the lock was no longer this
    /// client's.
    virtual bool give_up(LockId lock, SessionId session, const Grant& grant, Duration patience) = 0;
    /// The application does not need the lock any more and does not wait for the release.
    virtual void abandon(LockId, SessionId, const Grant&) {}
    /// Whether the application may act under the grant. If your client library has its own check,
    /// call it here. ACT-1 is violated if this returns true at or after the deadline.
    virtual bool check(const Grant& grant, LocalTime now) const { return now < grant.deadline; }
    /// Asks the service to renew the grant. Blocks until there is an answer, or for a while.
    /// Returns the new deadline, or std::nullopt if there was no answer. If the answer says that
    /// the lock is lost, calls `lose`. Only for clients that call keep_renewing.
    virtual std::optional<LocalTime> renew(LockId, SessionId, const Grant&) { return std::nullopt; }
    /// One of this client's own timers has expired. Its number is 0 to own_timers - 1.
    virtual void on_own_timer(sim::TimerId) {}

    static constexpr sim::TimerId own_timers = timers - 1;
    void set_own_timer(sim::TimerId timer, LocalTime at);
    void cancel_own_timer(sim::TimerId timer);

    /// Calls `renew` for each grant every so often, in a fiber of its own: the watchdog of many
    /// client libraries. If there was no answer, it tries again after a third of that time. Call
    /// this in `connect`.
    void keep_renewing(Duration every);
    /// Ends these renewals for the current grant, and does not tell the application.
    void stop_renewing(LockId lock, SessionId session);
    /// Stops renewing all locks, including those that the client acquires later.
    void end_renewals() { has_ended_renewals_ = true; }
    bool has_ended_renewals() const { return has_ended_renewals_; }
    /// Starts a fiber of the library, which Habits::renews_with_callbacks applies to.
    void spawn_renewer(const char* name, std::function<void()> body);

    /// Returns a random time from half of `span` to one and a half times `span`. Clients that sleep
    /// for so long do not stay in step.
    Duration about(Duration span);
    /// Calls `attempt` until it returns an answer or wait_max is over, and sleeps about `every` in
    /// between. `attempt` returns std::optional<Answer>, and may take longer than wait_max.
    template <class Attempt>
    Answer keep_trying(const Ask& ask, Duration every, Attempt&& attempt) {
        return keep_trying(ask, attempt, [&](LocalTime until) { pause(every, until); });
    }
    /// The same with another way to wait: `wait(LocalTime until)` blocks until the next attempt may
    /// succeed, at most until `until`.
    template <class Attempt, class Wait>
        requires std::invocable<Wait, LocalTime>
    Answer keep_trying(const Ask& ask, Attempt&& attempt, Wait&& wait) {
        const LocalTime until = after(ask.wait_max);
        for (;;) {
            attempted_ = process_.true_now();
            if (const std::optional<Answer> answer = attempt()) return *answer;
            if (process_.now() >= until) return timed_out();
            wait(until);
        }
    }
    /// Sleeps about `span`, at most until `until`.
    void pause(Duration span, LocalTime until) {
        process_.sleep(std::min(about(span), until - process_.now()));
    }

    /// Call this just before you send a renewal that concerns all locks of the client. LOCK-3 then
    /// judges whether the service ends a lease too early. keep_renewing does this by itself.
    void report_renewal();
    /// For a client whose session holds all its locks. Call this when the service has confirmed the
    /// session, with the time at which the client sent that request.
    void report_lease(LocalTime sent);
    /// Call this when a renewal was answered. The client then relies on the grant until `deadline`.
    /// Does nothing if the lock was lost in the meantime: a grant cannot be renewed after its
    /// deadline and Habits::grace.
    void extend(LockId lock, LocalTime deadline);
    /// Call this when the service says that the lock is lost.
    void lose(LockId lock, events::LossReason reason = events::LossReason::SessionOver);
    /// The same for all locks that the client holds.
    void extend_all(LocalTime deadline);
    void lose_all(events::LossReason reason = events::LossReason::SessionOver);
    /// Returns the grant on which the client relies, or null if it does not hold the lock.
    const Grant* holds(LockId lock) const;
    bool holds_any() const { return !held_.empty(); }

    /// Returns the time on the process's clock after this time span, or never() if the span has no
    /// end.
    LocalTime after(Duration span) const;
    /// Adds a line to the story of the run (see Reporter::note).
    template <class... Args>
    void note(fmt::format_string<Args...> format, Args&&... args) {
        reporter_.note(process_.id(), format, std::forward<Args>(args)...);
    }

    sim::Process& process() { return process_; }
    Reporter& reporter() const { return reporter_; }

private:
    struct Held {
        SessionId session;
        Grant grant;
        FencingToken name;    ///< the token in reports: the grant's own token, if it has one
        bool renewed = true;  ///< false after stop_renewing
    };

    void report(const events::Event& event) { reporter_.emit(process_.id(), event); }
    void report_renewal(SessionId session);
    SessionId report_ask(LockId lock, Duration wait_max);
    void begin(LockId lock, SessionId session, const Grant& grant);
    void release_lost(LockId lock, Duration patience);
    bool renew_all();
    void end_overdue();
    void arm();
    LocalTime end_of(const Grant& grant) const;
    bool is_suspended(LockId lock) const;

    sim::Process& process_;
    Reporter& reporter_;
    const sim::TimerId first_timer_;
    bool open_ = false;
    SessionId asking_;  ///< of the latest request
    bool has_asked_again_ = false;
    bool renewing_ = false;  ///< keep_renewing was called
    bool has_ended_renewals_ = false;
    FlatMap<LockId, Held> held_;
    sim::Condition began_;  ///< a grant began
    Habits habits_;
    FlatMap<LockId, Held> lost_grants_;  ///< with Habits::releases_late: lost and not released yet
    sim::Condition decided_;             ///< a suspended grant was saved or lost
    std::optional<sim::SimTime> attempted_;    ///< when keep_trying began its last attempt
    std::optional<sim::SimTime> lease_since_;  ///< see report_lease
};

}  // namespace lockstep::world
