#include "scenarios/services/lockstepd/request_report.hpp"

#include "core/base/in_seconds.hpp"
#include "properties/audit/audit_violation.hpp"
#include "properties/facts/testimony.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kinds {
const ViolationKind holder_learns_of_revocation{Http1, "holder-learns-of-revocation"};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

RequestReport::RequestReport(sim::Process& process, Scene& scene, LockId lock, std::string client,
                             std::optional<Duration> wait)
    : process_(process),
      scene_(scene),
      wait_end_(wait ? process.now() + *wait : LocalTime::never()),
      acquire_{.verb = Verb::Acquire, .lock = lock, .client = std::move(client), .key = "to come"} {
    begin_ask();
}

void RequestReport::begin_ask() {
    acquire_.ask = asks_.emplace_back(scene_.claims.new_ask(process_.id(), acquire_));
    const LocalTime now = process_.now();
    scene_.claims.begin(
        process_.id(), acquire_,
        wait_end_ == LocalTime::never() ? Duration::max() : std::max(wait_end_, now) - now);
}

void RequestReport::on_call(Call& call) {
    if (holds() && (call.verb == Verb::Renew || call.verb == Verb::RenewSession))
        report(events::RenewalSent{number_, scene_.claims.new_sending()});
    if (call.verb != Verb::Acquire || call.lock != lock() || call.ask || outcome_) return;
    if (!acquire_.session.empty()) {
        scene_.claims.end(acquire_, {}, false);
        begin_ask();
    }
    call.ask = asks_.back();
    acquire_ = call;
}

void RequestReport::granted(FencingToken token, LocalTime deadline, sim::SimTime since) {
    token_ = token;
    number_ = scene_.claims.number_of(acquire_.ask, token_);
    move_deadline(deadline, since);
    report(events::GrantTold{lock(), number_, only_seq, token_, deadline_});
    outcome_ = scene_.claims.end(acquire_, {.status = 200, .token = token_}, true);
}

void RequestReport::failed(bool busy) {
    outcome_ = scene_.claims.end(acquire_, {busy ? 409 : 0}, false);
}

void RequestReport::move_deadline(LocalTime deadline, sim::SimTime since) {
    scene_.recorder.testify(process_.id(), {properties::LeaseCounts{number_, since}});
    scene_.evidence.counts_from(number_, since);
    deadline_ = deadline;
    report(events::DeadlineMoved{number_, deadline_});
    process_.watch_deadline(number_.value, deadline_);
}

bool RequestReport::may_act() {
    const LocalTime now = process_.now();
    report(events::MayActAsked{lock(), number_, token_, now, deadline_, now < deadline_});
    if (now >= deadline_) return false;
    const std::optional<sim::SimTime> revoked = scene_.audit.revoked_at(lock(), token_);
    if (!revoked || !scene_.weather.all_clocks_sound()) return true;
    scene_.audit.judge(process_.id(), [&] {
        const Duration since = process_.true_now() - *revoked;
        LOCKSTEP_DEMAND(kinds::holder_learns_of_revocation,
                        since <= stretch(scene_.times.lease, scene_.settings.drift_bound),
                        "it still works under {}, {} after an operator has revoked it", name(),
                        span_in_seconds(since));
    });
    return true;
}

void RequestReport::stop_relying() {
    deadline_ = LocalTime::never();
    process_.watch_deadline(number_.value, deadline_);
}

void RequestReport::given_up(bool releases) {
    if (releases) report(events::ReleaseCalled{lock(), number_, token_});
    report(events::CloseCalled{number_});
    stop_relying();
}

void RequestReport::lost(events::LossReason reason) {
    stop_relying();
    report(events::LossTold{lock(), number_, token_, reason});
}

bool RequestReport::is_forgotten() const {
    return std::ranges::none_of(asks_, [this](AskId ask) { return scene_.claims.knows(ask); });
}

std::vector<const Claim*> RequestReport::claims() const {
    std::vector<const Claim*> all;
    for (const AskId ask : asks_)
        if (scene_.claims.knows(ask)) all.append_range(scene_.claims[ask].claims);
    return all;
}

}  // namespace lockstep::services::lockstepd
