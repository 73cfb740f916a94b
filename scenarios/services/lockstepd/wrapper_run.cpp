#include "scenarios/services/lockstepd/wrapper_run.hpp"

#include "core/base/in_seconds.hpp"
#include "properties/audit/audit_violation.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kinds {
const ViolationKind wrapper_holds_while_job_runs{
    Http1, "wrapper-holds-while-job-runs", {.harm = harms::two_holders}};
const ViolationKind wrapper_leaves_nothing{Http1, "wrapper-leaves-nothing"};
const ViolationKind wrapper_keeps_at_least{Http1, "wrapper-keeps-at-least"};
const ViolationKind at_least_ends_on_time{Http1, "at-least-ends-on-time"};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

WrapperRun::WrapperRun(sim::Process& process, Scene& scene, const std::string& client,
                       holder::Terms terms, const holder::Wish& wish, Lost lost)
    : process_(process),
      scene_(scene),
      lost_(std::move(lost)),
      holder_(std::move(terms), wish, process.now()),
      link_(process, scene, client, holder_, *this),
      request_(process, scene, scene.claims.lock_called(wish.lock), client, wish.wait) {}

void WrapperRun::advance() {
    const LocalTime now = process_.now();
    if (!request_.outcome() && now >= interrupt_at_) holder_.on_interrupt(now, link_.effects);
    link_.advance();
}

LocalTime WrapperRun::wake_at() const {
    return std::min(link_.wake_at(), request_.outcome() ? request_.deadline() : interrupt_at_);
}

void WrapperRun::on_step() {
    using holder::Notice;
    using Phase = holder::Holder::Phase;
    // The guardian needs no order for this.
    if (process_.now() >= request_.deadline()) lose(events::LossReason::DeadlinePassed);
    for (const Notice notice : std::exchange(link_.effects.notices, {})) {
        const LocalTime kill = holder_.schedule().kill;
        if (notice == Notice::StartJob)
            request_.granted(holder_.token(), kill, link_.lease_since());
        if (notice == Notice::Extended && request_.holds())
            request_.move_deadline(kill, link_.lease_since());
        if (notice == Notice::KillJob && request_.holds()) lose(events::LossReason::SessionOver);
    }
    if (!request_.outcome() && holder_.phase() != Phase::Asking)
        request_.failed(holder_.setback() == holder::Setback::Busy);
    if (holder_.phase() == Phase::Done || holder_.phase() == Phase::Keeping)
        ended_ = std::min(ended_, process_.true_now());
}

void WrapperRun::end_job() {
    request_.given_up(holder_.wish().at_least.ns == 0);
    holder_.on_job_end(process_.now(), link_.effects);
}

void WrapperRun::lose(events::LossReason reason) {
    request_.lost(reason);
    holder_.on_job_end(process_.now(), link_.effects);
    lost_(request_.token(), reason);
}

// What users are promised

/// A call may take effect at once, even if all calls before it have failed.
void WrapperRun::on_call(Call& call) {
    request_.on_call(call);
    if (call.verb != Verb::Close && call.verb != Verb::Release) return;
    scene_.audit.judge(process_.id(), [this] {
        LOCKSTEP_DEMAND(kinds::wrapper_holds_while_job_runs, !request_.holds(),
                        "its wrapper gives {} (token {}) back while the job still runs",
                        request_.name(), request_.token().value);
    });
}

void WrapperRun::judge() const {
    for (const Claim* claim : request_.claims()) {
        const bool is_kept = request_.token() && holder_.wish().at_least.ns > 0;
        if (is_kept && claim->token == request_.token())
            judge_at_least(*claim);
        else
            LOCKSTEP_DEMAND(kinds::wrapper_leaves_nothing,
                            claim->ended <= ended_ || holder_.may_leave_lock(),
                            "its wrapper ended at {} without a warning, but holds or awaits {} "
                            "after that",
                            span_in_seconds({ended_.ns}), request_.name());
    }
}

void WrapperRun::judge_at_least(const Claim& claim) const {
    const Weather& weather = scene_.weather;
    const Duration time = holder_.wish().at_least;
    const Ppm drift = scene_.settings.drift_bound;
    if (!weather.all_clocks_sound()) return;
    LOCKSTEP_DEMAND(
        kinds::wrapper_keeps_at_least,
        claim.ended >= claim.granted + shrink(time, drift) || scene_.audit.may_be_revoked(claim),
        "{} (token {}) was free after {}, before --at-least was over", request_.name(),
        claim.token.value, span_in_seconds(claim.ended - claim.granted));
    // Servers need not count time with trouble, and each trouble may cost a little more. After
    // that, the lease may have to run out.
    const sim::SimTime over =
        weather.after_calm(claim.granted, stretch(time, drift), time / 16 + scene_.times.patience);
    const sim::SimTime due = weather.after_calm(std::max(over, ended_), scene_.times.patience,
                                                stretch(scene_.times.lease, drift));
    const sim::SimTime end = std::min(claim.ended, process_.true_now());
    LOCKSTEP_DEMAND(kinds::at_least_ends_on_time, end <= due,
                    "{} (token {}) was still taken after {}, with an --at-least of {}",
                    request_.name(), claim.token.value, span_in_seconds(end - claim.granted),
                    span_in_seconds(time));
}

}  // namespace lockstep::services::lockstepd
