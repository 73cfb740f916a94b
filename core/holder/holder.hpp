#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/holder/calls.hpp"
#include "core/holder/schedule.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace lockstep::holder {

struct Terms {
    std::size_t servers = 1;
    Duration lease = seconds(10);
    Duration grace = seconds(1);     ///< between SIGTERM and SIGKILL
    std::optional<Duration> wait{};  ///< empty: no limit
    Duration at_least{};             ///< the lock stays taken so long after the grant
    Duration timeout = seconds(10);  ///< for how long to try while no server answers
    /// In one call. The default is that of the servers' --wait-max.
    Duration longest_wait = seconds(3'600);
    Ppm drift_bound{10'000};  ///< between our clock and a server's
    std::string key{};        ///< random; each Idempotency-Key begins with it

    /// What the servers are asked for. So they keep the lock for `at_least` without our help.
    Duration session_lease() const { return std::max(lease, at_least); }
};

/// Why the job did not run, or had to stop.
enum class Setback : std::uint8_t {
    None,
    Busy,         ///< the lock was still held at the end of the wait
    Unavailable,  ///< no server served us
    Rejected,     ///< the last answer says why
    TooSlow,      ///< the leases were used up before their answers came
    Interrupted,
    RenewalRefused,
    RenewalTimedOut,
};

/// The decisions of one `lockstepctl lock`, without IO: it gets a lock, keeps it while a job runs,
/// and gives it back. serve/ctl drives it on a real machine, and the simulator as a client.
///
/// The lock is acquired in a session of its own. An acquire that got no answer can take effect at
/// any later time, for example when a hung server wakes up. Closing the session is the only call
/// that makes all such acquires fail.
///
/// The driver calls tick() first, and again at wake_at(). It gives each call one answer, unless the
/// holder hangs up. It sends the job its signals as schedule() says, even if the holder stands
/// still, and calls on_job_end() only when all processes of the job are gone.
class Holder {
public:
    enum class Phase : std::uint8_t {
        Asking,
        Holding,   ///< the job runs
        Stopping,  ///< the job must end
        Keeping,   ///< the job has ended before Terms::at_least, and the lease may outlast that
        Closing,
        Done,
    };

    Holder(Terms terms, LocalTime now);

    void tick(LocalTime now, Effects& effects);
    void on_answer(CallId id, const Answer& answer, LocalTime now, Effects& effects);
    /// The driver will not start the job, even if it has just been told to.
    void on_interrupt(LocalTime now, Effects& effects);
    void on_job_end(LocalTime now, Effects& effects);
    LocalTime wake_at() const;

    const Terms& terms() const { return terms_; }
    Phase phase() const { return phase_; }
    Setback setback() const { return setback_; }
    FencingToken token() const { return token_; }
    const Schedule& schedule() const { return schedule_; }
    /// True if closing has failed, so that the lock may be ours until the lease ends.
    bool may_leave_lock() const { return may_leave_lock_; }

private:
    struct Pending {
        Call call;
        LocalTime sent;
    };

    // asking.cpp
    void ask(LocalTime now, Effects& effects);
    void on_asked(const Pending& asked, const Answer& answer, LocalTime now, Effects& effects);
    void on_grant(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects);
    void on_session_over(LocalTime now, Effects& effects);
    void on_probe(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects);
    void on_listed(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects);
    void on_failure(LocalTime sent, Answer::Kind kind, LocalTime now, Effects& effects);
    bool probes() const;
    Duration probe_interval() const;

    // holder.cpp
    void hold(LocalTime now, Effects& effects);
    void on_renewal(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects);
    void give_up(Setback setback, LocalTime now, Effects& effects);
    void begin_closing(LocalTime now, Duration limit);
    void on_closed(LocalTime sent, const Answer& answer, LocalTime now);
    Pending send(Call call, LocalTime now, Effects& effects);
    void hang_up(std::optional<Pending>& pending, Effects& effects);
    void note_unanswered(Call::Verb verb);
    void next_server() { server_ = (server_ + 1) % terms_.servers; }
    Schedule schedule_in(const Answer& answer, LocalTime sent, LocalTime now) const;
    Duration answer_patience() const;
    Duration renewal_patience() const;
    Duration short_patience() const;

    Terms terms_;
    Phase phase_ = Phase::Asking;
    Setback setback_ = Setback::None;
    std::size_t server_ = 0;
    std::size_t failures_ = 0;  ///< in a row
    CallId last_call_;
    std::optional<Pending> call_;
    LocalTime next_call_;  ///< while there is no `call_`

    std::string session_;  ///< empty before it is open, and after it is closed
    std::uint64_t sessions_ = 0;
    FencingToken token_;             ///< of a grant that the session may still have
    bool acquire_in_doubt_ = false;  ///< an acquire in the session may still take effect

    // Asking
    Call::Verb next_verb_ = Call::Verb::OpenSession;
    LocalTime began_;
    LocalTime wait_end_;
    LocalTime refused_at_;  ///< when the last acquire got its 409
    /// A renewal of the session beside `call_`. A server does not renew a waiter's session, and a
    /// waiting call does not show whether its server hangs.
    std::optional<Pending> probe_;
    LocalTime next_probe_;
    std::optional<LocalTime> probes_fail_since_;
    std::size_t bad_certificates_ = 0;  ///< in a row
    std::size_t stale_grants_ = 0;
    std::size_t stale_sessions_ = 0;  ///< since a session was last renewed
    bool has_reached_ = false;        ///< some server has answered
    bool has_warned_ = false;         ///< about the current outage
    bool has_announced_ = false;      ///< Notice::Queued

    // From the grant on
    Schedule schedule_{};
    LocalTime keep_until_;
    LocalTime close_until_;
    bool may_leave_lock_ = false;
};

}  // namespace lockstep::holder
