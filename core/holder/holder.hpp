#pragma once

#include "core/holder/calls.hpp"
#include "core/holder/schedule.hpp"
#include "core/holder/session.hpp"
#include "core/holder/terms.hpp"

#include <cstdint>
#include <optional>

namespace lockstep::holder {

/// What one `lockstepctl lock` adds to a Session: when its job runs, and when it gives up.
/// serve/ctl drives it on a real machine, and the simulator as a client.
///
/// The driver sends the job its signals as schedule() says, even if the holder stands still. It
/// calls on_job_end() only when all processes of the job are gone.
class Holder final : public Machine {
public:
    enum class Phase : std::uint8_t {
        Asking,
        Holding,   ///< the job runs
        Stopping,  ///< the job must end
        /// The job has ended before Wish::at_least, and the servers cannot keep that time.
        Keeping,
        Closing,
        Done,
    };

    Holder(Terms terms, Wish wish, LocalTime now);

    void tick(LocalTime now, Effects& effects) override;
    void on_answer(CallId id, const Answer& answer, LocalTime now, Effects& effects) override;
    LocalTime wake_at() const override;
    /// The driver will not start the job, even if it has just been told to.
    void on_interrupt(LocalTime now, Effects& effects);
    void on_job_end(LocalTime now, Effects& effects);

    const Terms& terms() const { return session_.terms(); }
    const Wish& wish() const { return wish_; }
    Phase phase() const { return phase_; }
    Setback setback() const { return setback_; }
    FencingToken token() const { return token_; }
    const Schedule& schedule() const { return schedule_; }
    /// True if closing has failed, so that the lock may be ours until the lease ends.
    bool may_leave_lock() const { return phase_ == Phase::Done && session_.may_leave_lock(); }

private:
    bool stands_still() const { return phase_ == Phase::Stopping || phase_ == Phase::Keeping; }
    void follow(LocalTime now, Effects& effects);
    void follow_failures(LocalTime now, Effects& effects);
    void on(const News& news, LocalTime now, Effects& effects);
    Phase phase_after_closing() const { return kept_ ? Phase::Keeping : Phase::Done; }
    void give_up(Setback setback, LocalTime now, Effects& effects);
    void close(Duration limit, bool after_at_least, LocalTime now, Effects& effects);

    Session session_;
    /// While a session ends after Wish::at_least and the servers cannot see to that: as it was
    /// before, for the call that really ends it.
    std::optional<Session> kept_;
    Wish wish_;
    LocalTime began_;
    Phase phase_ = Phase::Asking;
    Setback setback_ = Setback::None;
    FencingToken token_;
    Schedule schedule_{};
    std::uint64_t failures_ = 0;  ///< of the session, after the last step
    LocalTime kill_at_;
    LocalTime keep_until_;
};

}  // namespace lockstep::holder
