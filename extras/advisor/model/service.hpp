#pragma once

#include "core/wire/messages.hpp"
#include "extras/advisor/model/links.hpp"
#include "sim/process.hpp"
#include "sim/world.hpp"
#include "tools/lease/settings/setting.hpp"

#include <deque>
#include <vector>

namespace lockstep::advisor {

inline constexpr LockId the_lock{1};  ///< the model has only this lock

/// Returns the TTL that the service tells the holder's client. This client renews after at most a
/// third of its TTL, so rarer renewals need a TTL above the lease. Deadlines do not depend on it.
Duration told_ttl(const lease::Setting& setting);

/// Receives the events of the service, to count them.
class ServiceListener {
public:
    virtual ~ServiceListener() = default;
    /// A session expired. `held`: it had the lock.
    virtual void on_expired(SessionId session, bool held) = 0;
    virtual void on_renewed(SessionId session, sim::SimTime sent) = 0;
    /// The next waiter has the lock, but does not know it yet.
    virtual void on_next_granted() = 0;
    virtual void on_next_told() = 0;
};

/// The lock service, reduced to one lock and its lease. Its clock runs with simulated time. A
/// session expires one lease after the service received its last renewal. After the lock delay, the
/// next waiter gets the lock. There is always a waiter: a stand-in, which neither pauses nor fails.
/// It releases the lock as soon as the holder under test asks for it.
class Service final : public sim::Program {
public:
    Service(const lease::Setting& setting, Links& links, ServiceListener& listener);

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;

    // The model calls these.
    void go_down() { ++down_; }  ///< can be nested; messages are lost, and nothing expires
    void come_up();
    void cut_off() { ++deaf_; }  ///< can be nested; cuts off only the holder
    void reconnect();
    /// Lets the session that has the lock expire later.
    void postpone(Duration by);
    /// From now on, draws only the polls shortly before each moment that matters.
    void skip_old_looks() { skips_old_looks_ = true; }
    bool down() const { return down_ > 0; }
    bool has_lock(SessionId session) const {
        return owner_ == Owner::Session && owning_ == session;
    }
    /// Returns when the session will expire, or zero if it has ended.
    sim::SimTime ends(SessionId session) const;
    /// Returns when the next waiter will get the lock, if the lock is free from `free` on.
    sim::SimTime next_look(sim::SimTime free);

private:
    enum class Owner : std::uint8_t { Nobody, Session, StandIn };
    enum Timer : sim::TimerId { Expiry, Free, Told };
    struct Session {
        SessionId id;
        Nonce nonce;
        LocalTime ends;
    };

    void on(sim::Process& process, const wire::Open& request);
    void on(sim::Process& process, const wire::KeepAlive& request);
    void on(sim::Process& process, const wire::Close& request);
    void on(sim::Process& process, const wire::Acquire& request);
    void on(sim::Process& process, const wire::Release& request);
    void on(sim::Process&, const wire::Cancel&) {}
    void reply(wire::Reply&& reply, bool after_sync);
    void answer(events::Operation operation, events::AnswerStatus status, SessionId session,
                RequestSeq seq);
    LocalTime end_from_now();
    void grant();
    void end_session(SessionId id, bool expired);
    void free_lock(bool delayed);
    void serve_waiter();
    void pass_expiries();
    void arm_expiry();
    Session* find(SessionId id);

    const lease::Setting& setting_;
    Links& links_;
    ServiceListener& listener_;
    sim::Process* process_ = nullptr;
    sim::ProcessId holder_{};
    sim::SimTime sent_{};  ///< when the message that is being handled was sent
    std::uint32_t down_ = 0;
    std::uint32_t deaf_ = 0;
    std::uint64_t index_ = 0;
    std::vector<Session> sessions_;
    Owner owner_ = Owner::Nobody;
    SessionId owning_;
    RequestSeq owning_seq_;
    FencingToken token_;
    bool told_ = false;  ///< the stand-in knows that it holds the lock
    /// When waiters poll the lock, from their last poll on.
    std::deque<sim::SimTime> looks_{sim::SimTime{}};
    std::uint64_t look_count_ = 0;
    bool skips_old_looks_ = false;
    LocalTime free_at_;  ///< if nobody has the lock: when the next waiter may get it
    SessionId waiting_;
    RequestSeq waiting_seq_;
    Duration expiry_tick_{};  ///< sessions expire at multiples of this time; zero: at any time
};

}  // namespace lockstep::advisor
