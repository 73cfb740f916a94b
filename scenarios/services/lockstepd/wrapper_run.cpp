#include "scenarios/services/lockstepd/wrapper_run.hpp"

#include "scenarios/audit/objection.hpp"
#include "scenarios/world/audited.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::services::lockstepd {
namespace {

using HolderPhase = holder::Holder::Phase;

holder::Answer for_holder(const Answer& answer) {
    using Kind = holder::Answer::Kind;
    switch (answer.status) {
        case 200:
            return {Kind::Yes, answer.session,
                    answer.locks.empty() ? answer.token : answer.locks.front().second,
                    answer.valid_for};
        case 409:
            return {Kind::No};
        case 429:
        case 503:
            return {Kind::NotNow};
        case 504:
            return {Kind::Unknown};
        default:
            return {Kind::Rejected};
    }
}

}  // namespace

WrapperRun::WrapperRun(sim::Process& process, Scene& scene, LockId lock, std::string client,
                       holder::Terms terms, Lost lost)
    : process_(process),
      scene_(scene),
      lock_(lock),
      client_(std::move(client)),
      lost_(std::move(lost)),
      began_(process.now()),
      first_server_(process.prng().below(terms.servers)),
      holder_(std::move(terms), began_) {
    begin_ask();
}

// Connections

void WrapperRun::send(const holder::Call& call) {
    // In the order of holder::Call::Verb.
    constexpr std::array verbs{Verb::Open, Verb::RenewSession, Verb::Close, Verb::Acquire,
                               Verb::Renew};
    Call http{verbs[static_cast<std::size_t>(call.verb)], {}, client_, call.token};
    http.lease = call.lease;
    if (http.verb != Verb::Renew) http.session = call.session;
    if (http.verb == Verb::Acquire || http.verb == Verb::Renew) http.lock = lock_;
    if (http.verb == Verb::Acquire) {
        if (!acquire_.session.empty() && acquire_.session != call.session) {
            scene_.claims.end(acquire_, {}, false);
            begin_ask();
        }
        http.wait = milliseconds((call.wait.ns + million - 1) / million);
        http.key = call.key;
        http.ask = asks_.back();
        acquire_ = http;
    }
    if (http.verb == Verb::Close && call.session == acquire_.session) judge_close();
    if (http.verb == Verb::Renew) report(events::RenewalSent{number_, scene_.claims.new_sending()});

    // The servers' names follow the operator's changes.
    const std::vector<NodeId>& voters = scene_.groups[0].directory.servers;
    const sim::ProcessId server = voters[(first_server_ + call.server) % voters.size()];
    const node::CallId id = scene_.audit.sent(process_.id(), http);
    connections_.emplace(id,
                         Connection{call.id, http.verb, server, process_.now() + call.patience});
    const std::string name = http.lock ? scene_.settings.locks[lock_.value - 1] : "";
    process_.send_value(server, HttpRequest{id, http.verb, text_of(http, name, process_.prng())});
}

void WrapperRun::finish(node::CallId id, const holder::Answer& answer) {
    const holder::CallId call = connections_.extract(id).mapped().call;
    holder_.on_answer(call, answer, process_.now(), effects_);
    carry_out();
}

void WrapperRun::hang_up(node::CallId id) {
    process_.send_value(connections_.at(id).server, HangUp{id});
}

bool WrapperRun::on_response(const HttpResponse& response) {
    const auto found = connections_.find(response.id);
    if (found == connections_.end()) return false;
    finish(response.id,
           for_holder(scene_.answers.read(found->second.verb, response.status, response.body)));
    return true;
}

void WrapperRun::on_reset(sim::ProcessId peer) {
    for (const auto& [id, connection] : std::map(connections_))
        if (connection.server == peer && connections_.contains(id)) finish(id, {});
}

// Steps

void WrapperRun::advance() {
    const LocalTime now = process_.now();
    if (!outcome_ && now >= interrupt_at_) holder_.on_interrupt(now, effects_);
    carry_out();
    for (const auto& [id, connection] : std::map(connections_)) {
        if (connection.timeout > now || !connections_.contains(id)) continue;
        hang_up(id);
        finish(id, {});
    }
    if (now >= holder_.wake_at()) holder_.tick(now, effects_);
    carry_out();
}

LocalTime WrapperRun::wake_at() const {
    LocalTime time = std::min(holder_.wake_at(), outcome_ ? LocalTime::never() : interrupt_at_);
    for (const auto& [id, connection] : connections_) time = std::min(time, connection.timeout);
    return job_runs_ ? std::min(time, deadline_) : time;
}

void WrapperRun::carry_out() {
    // The guardian needs no order for this.
    if (job_runs_ && process_.now() >= deadline_) lose(events::LossReason::DeadlinePassed);
    for (const holder::Notice notice : std::exchange(effects_.notices, {})) {
        if (notice == holder::Notice::StartJob) start_job();
        if (notice == holder::Notice::Extended && job_runs_) move_deadline();
        if (notice == holder::Notice::KillJob && job_runs_) lose(events::LossReason::SessionOver);
    }
    if (!outcome_ && holder_.phase() != HolderPhase::Asking) {
        const bool busy = holder_.setback() == holder::Setback::Busy;
        outcome_ = scene_.claims.end(acquire_, {busy ? 409 : 0}, false);
    }
    for (const holder::Call& call : std::exchange(effects_.calls, {})) send(call);
    for (const holder::CallId call : std::exchange(effects_.hang_ups, {})) {
        const auto found = std::ranges::find_if(
            connections_, [call](const auto& item) { return item.second.call == call; });
        hang_up(found->first);
        connections_.erase(found);
    }
    if (holder_.phase() == HolderPhase::Done) ended_ = std::min(ended_, process_.true_now());
}

void WrapperRun::begin_ask() {
    const holder::Terms& terms = holder_.terms();
    acquire_ = {Verb::Acquire, lock_, client_};
    acquire_.key = terms.key;
    acquire_.ask = asks_.emplace_back(scene_.claims.new_ask(process_.id(), acquire_));
    const Duration waited = process_.now() - began_;
    scene_.claims.begin(acquire_.ask,
                        terms.wait ? std::max(*terms.wait - waited, Duration()) : Duration::max());
}

// The job

void WrapperRun::start_job() {
    token_ = holder_.token();
    number_ = scene_.claims.number_of(acquire_.ask, token_);
    job_runs_ = true;
    move_deadline();
    report(events::GrantTold{lock_, number_, only_seq, token_, deadline_});
    outcome_ = scene_.claims.end(acquire_, {.status = 200, .token = token_}, true);
}

void WrapperRun::move_deadline() {
    deadline_ = holder_.schedule().kill;
    report(events::DeadlineMoved{number_, deadline_});
    process_.watch_deadline(number_.value, deadline_);
}

bool WrapperRun::may_act() {
    const LocalTime now = process_.now();
    report(events::MayActAsked{lock_, number_, token_, now, deadline_, now < deadline_});
    return now < deadline_;
}

void WrapperRun::stop_job() {
    job_runs_ = false;
    process_.watch_deadline(number_.value, LocalTime::never());
    holder_.on_job_end(process_.now(), effects_);
}

void WrapperRun::end_job() {
    report(events::ReleaseCalled{lock_, number_, token_});
    report(events::CloseCalled{number_});
    stop_job();
}

void WrapperRun::lose(events::LossReason reason) {
    stop_job();
    report(events::LossTold{lock_, number_, token_, reason});
    lost_(token_, reason);
}

// What users are promised

/// The call may take effect at once, even if all calls before it have failed.
void WrapperRun::judge_close() const {
    if (!scene_.settings.audits) return;
    world::audited(scene_.recorder, world::Judge::Http, process_.id(), [this] {
        LOCKSTEP_DEMAND("wrapper-holds-while-job-runs", !job_runs_,
                        "its wrapper gives {} (token {}) back while the job still runs",
                        scene_.settings.locks[lock_.value - 1], token_.value);
    });
}

void WrapperRun::judge() const {
    const std::string& name = scene_.settings.locks[lock_.value - 1];
    const Duration at_least = shrink(holder_.terms().at_least, scene_.settings.drift_bound);
    // With --at-least, the wrapper may leave its grant to the end of the lease.
    const bool may_stay = token_ && at_least.ns > 0;
    for (const AskId ask : asks_) {
        for (const Claim* claim : scene_.claims[ask].claims) {
            const bool was_used = token_ && claim->token == token_;
            const bool nothing_left =
                claim->ended <= ended_ || holder_.may_leave_lock() || (may_stay && was_used);
            LOCKSTEP_DEMAND("wrapper-leaves-nothing", nothing_left,
                            "its wrapper ended at {} ms without a warning, but holds or awaits {} "
                            "after that",
                            ended_.ns / million, name);
            const bool kept_long_enough = !was_used || !scene_.weather.clocks_sound() ||
                                          claim->ended >= claim->granted + at_least;
            LOCKSTEP_DEMAND("wrapper-keeps-at-least", kept_long_enough,
                            "{} (token {}) was free after {} ms, before --at-least was over", name,
                            token_.value, (claim->ended - claim->granted).ns / million);
        }
    }
}

}  // namespace lockstep::services::lockstepd
