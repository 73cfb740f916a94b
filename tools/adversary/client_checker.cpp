#include "tools/adversary/client_checker.hpp"

#include "core/base/in_seconds.hpp"
#include "tools/adversary/call_model.hpp"
#include "tools/adversary/queue_order.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise cluster_given_up_early{Live2, "cluster-given-up-early", harms::confused,
                                     "a client that gives up its cluster too soon", /*warns=*/true};
const Promise grant_of_other_request{
    Grant1, "grant-of-other-request", harms::as_evidence,
    "a client that gives its application a grant which was made for another request"};
const Promise acts_late{Act1, "acts-late", harms::as_evidence,
                        "a client that takes up a grant or renewal after its deadline"};
const Promise relies_too_long{Time6, "relies-too-long", harms::as_evidence,
                              "a client that computes a later deadline than the answers allow"};
const Promise no_time_to_stop{Time6, "no-time-to-stop", harms::as_evidence,
                              "a client that keeps too small a margin before the end of its lease"};
const Promise lost_without_reason{
    Keep1, "lost-without-reason", harms::as_evidence,
    "a client that misreads an answer or its own deadline as the loss of its lock"};
const Promise lost_beside_healthy_cluster{
    Time5, "lost-beside-healthy-cluster", harms::as_evidence,
    "a client that gets no renewal through to servers that would answer it"};
const Promise request_rejected{
    Live2, "request-rejected", harms::as_evidence,
    "a client that takes an answer for a final error, although its request is valid"};
const Promise gives_up_on_healthy_cluster{
    Live2, "gives-up-on-healthy-cluster", harms::as_evidence,
    "a client that does not get an answer in time from servers that would give it"};
const Promise believes_too_long{
    Belief1, "believes-too-long", harms::as_evidence,
    "a grant that is ended while the client still lets its application work"};
const Promise loss_not_told{Act1, "loss-not-told", harms::as_evidence,
                            "a client that does not report the loss of a lock at its deadline"};
const Promise renews_late{
    Time5, "renews-late", harms::as_evidence,
    "a client that renews too late, or whose renewals do not extend its deadline"};
const Promise wait_too_long{Time4, "wait-too-long", harms::as_evidence,
                            "a client that does not end a wait at its limit"};
const Promise free_lock_not_taken{
    Live2, "free-lock-not-taken", harms::as_evidence,
    "a client that does not get its acquire to a server that answers"};
const Promise client_leaves_grant{
    Lock5, "client-leaves-grant", harms::as_evidence,
    "a client that does not give back a grant which its application does not want"};
const Promise observes_wrong_holder{Lin1, "observes-wrong-holder", harms::as_evidence,
                                    "a client that gives its observer an old or foreign answer"};
const Promise observer_not_told{
    Wake2, "observer-not-told", harms::as_evidence,
    "a client that does not get its watch to a server that answers, or does not "
    "pass the answer on"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

using holder::Setback;

/// docs/server/client.md: the grant of a late acquire is released "within about 3 s".
constexpr Duration late_acquire = seconds(3);
/// docs/server/service.md: a lock survives so much of its lease without a leader.
constexpr std::int64_t survived_percent = 45;
/// docs/server/client.md: a connection that has died silently delays a call by at most so long.
constexpr Duration dead_connection = seconds(5);
/// docs/server/client.md: for each address at which it has met another cluster, a client may take
/// so long to notice that its own has returned. Its clock may be 1% slow.
constexpr Duration return_of_cluster = milliseconds(2'525);
/// docs/server/client.md: a client gives up if all its addresses lead to another cluster so long.
constexpr Duration loss_of_cluster = seconds(30);
/// A request may need five calls in a row: to give back, close, open, acquire and renew.
constexpr std::int64_t most_calls = 5;

/// A client measures its wait by its own clock, which may be 1% slow.
sim::SimTime end_of_wait(const Claim& claim) {
    return claim.requested.time + stretch(claim.wish.wait.value_or(Duration()), Ppm{10'000});
}

/// docs/server/client.md: the least time that the application has to stop after it has lost a lock.
Duration time_to_stop(Duration lease) {
    return std::min(lease * 15 / 100, seconds(6));
}

}  // namespace

Process& ClientChecker::add_process(std::size_t caller, Duration lease) {
    auto renewals = static_cast<std::int64_t>(renewals_in_lease.in(stage_.settings));
    if (mixed_clients.in(stage_.settings)) {
        Prng random(
            hash_words(stage_.settings.seed, hash_name("adversary/users"), processes_.size()));
        lease = lease * random.between(std::int64_t{1}, std::int64_t{3});
        renewals = random.between(renewals_by_default, renewals);
    }
    // The real clients refuse other intervals.
    const Duration every = std::max(lease / renewals, holder::most_frequent_renewal);
    const bool is_chosen = renewals != renewals_by_default && holder::allows_renewal(every, lease);
    return processes_.emplace_back(
        Process{processes_.size() + 1, caller, lease, is_chosen ? every : Duration()});
}

Claim& ClientChecker::on_request(Process& process, std::size_t lock, holder::Wish wish) {
    if (!std::ranges::contains(open_, &process, &Claim::process))
        process.busy_since = stage_.now.time;
    Claim& claim = claims_.emplace_back(
        Claim{&process, lock, std::move(wish), stage_.step(), stage_.now.time});
    open_.push_back(&claim);
    return claim;
}

std::string ClientChecker::text_of(const Claim& claim) const {
    return fmt::format("{}'s {} of {}", stage_.settings.clients[claim.process->caller],
                       claim.token ? fmt::format("grant (token {})", cite(claim.token)) : "request",
                       stage_.lock_text(claim.lock));
}

std::string ClientChecker::calls_text(const Process& process, Moment since) const {
    const HttpCall* last = nullptr;
    std::size_t count = 0;
    for (const HttpCall& call : http_.calls()) {
        if (call.process != process.number || call.fate.sent.step <= since.step) continue;
        last = &call;
        ++count;
    }
    if (last == nullptr) return "Since then, its client has made no call to a running member.";
    const HttpCall::Fate& fate = last->fate;
    return fmt::format(
        "Since then, its client has made {} call{}. The last is call {} at {}, which n{} {}.",
        count, count == 1 ? "" : "s", fate.number, time_text(fate.sent.time), fate.server.value,
        fate.answered                 ? fmt::format("answered with {}", fate.status)
        : fate.arrived == LocalTime() ? "did not get"
                                      : "has not answered");
}

Clue ClientChecker::clue_of_grant(const Claim& claim) const {
    return {fmt::format("At {}, its client allowed it to work until {}. {}",
                        time_text(claim.extended.time), time_text(claim.stops),
                        calls_text(*claim.process, claim.extended)),
            claim.extended};
}

Clue ClientChecker::clue_of_request(const Claim& claim) const {
    Clue clue = http_.model(claim.lock).clue(claim.requested);
    clue.facts += fmt::format(" The application asked at {}. {}", time_text(claim.requested.time),
                              calls_text(*claim.process, claim.requested));
    return clue;
}

sim::SimTime ClientChecker::reaches_since(const Process& process) const {
    const Servers usable = stage_.members & process.knows;
    if (usable == 0 || stage_.fault_free_since == sim::SimTime::never())
        return sim::SimTime::never();
    if ((usable & ~process.met_other_cluster) != 0) return stage_.fault_free_since;
    return std::max(stage_.fault_free_since, process.busy_since) +
           return_of_cluster * std::popcount(process.met_other_cluster);
}

sim::SimTime ClientChecker::free_since(const Process& process) const {
    return std::max(reaches_since(process), process.held_up_until);
}

void ClientChecker::on_wrong_address(Process& process, NodeId server,
                                     bool is_of_other_cluster) const {
    std::optional<sim::SimTime>& since = process.only_other_cluster_since;
    if (!is_of_other_cluster) {
        if ((process.has_used & only(server)) != 0) since.reset();
        return;
    }
    if (process.met_other_cluster == 0) process.first_met_other_cluster = stage_.now.time;
    process.met_other_cluster |= only(server);
    since = since.value_or(stage_.now.time);
    if (stage_.now.time - *since >= loss_of_cluster) process.gave_up_cluster = stage_.now.time;
}

void ClientChecker::on_cluster_changed(const Process& process) const {
    const Duration lasted = process.met_other_cluster == 0
                                ? Duration()
                                : stage_.now.time - process.first_met_other_cluster;
    if (lasted >= loss_of_cluster) return;
    stage_.note_violation(
        kinds::cluster_given_up_early,
        fmt::format("{} reports that its cluster was replaced, although another cluster has "
                    "answered in its place for only {}",
                    stage_.settings.clients[process.caller], span_in_seconds(lasted)));
}

void ClientChecker::on_decision(Process& process, NodeId server) const {
    process.has_met_cluster = true;
    process.has_used |= only(server);
    if (process.met_other_cluster == 0) return;
    // The search for its cluster still excuses the time until now.
    process.hold_up(std::min(stage_.now.time, reaches_since(process)));
    process.met_other_cluster = 0;
    process.only_other_cluster_since.reset();
}

/// The answers that are on their way stay as slow as they were.
void ClientChecker::set_answer_time(Duration time) {
    if (time < answer_time)
        for (Process& process : processes_) process.hold_up(stage_.now.time + answer_time);
    answer_time = time;
}

bool ClientChecker::met_dead_connection(const Process& process) const {
    const Duration lately = process.lease + late_acquire + dead_connection * 2;
    return process.met_dead_connection > stage_.now.time - lately;
}

Duration ClientChecker::delay_of(const Process& process) const {
    return answer_time * most_calls + (met_dead_connection(process) ? dead_connection : Duration());
}

/// docs/server/client.md: if a dead connection has swallowed a call that waits, the client repeats
/// the call after a lease.
Duration ClientChecker::delay_of_wait(const Process& process) const {
    return delay_of(process) + (met_dead_connection(process) ? process.lease : Duration());
}

/// An application gives up soon after its wait. Was that enough for the calls that it needed?
bool ClientChecker::had_time_for(const Claim& claim) const {
    const Process& process = *claim.process;
    const sim::SimTime lately = claim.requested.time - delay_of_wait(process);
    const auto has_session = [&](const Claim* other) {
        return other->process == &process && other->token && other->granted < claim.requested.time;
    };
    const auto gave_back = [&](const Claim& other) {
        return other.process == &process && other.lock == claim.lock && other.over > lately;
    };
    // A free lock in an open session needs one call.
    const bool is_simple = std::ranges::any_of(open_, has_session) &&
                           std::ranges::none_of(claims_, gave_back) &&
                           std::ranges::none_of(http_.model(claim.lock).since(claim.requested.step),
                                                &CallModel::State::taken);
    const Duration had =
        stage_.now.time - claim.requested.time - claim.wish.wait.value_or(Duration());
    if (is_simple && claim.wish.wait == Duration()) return answer_time * 2 < had;
    // A connection that died during the wait has swallowed the refusal at its end.
    if (process.met_dead_connection >= claim.requested.time && had < dead_connection) return false;
    return delay_of_wait(process) < had;
}

void ClientChecker::on_grant(Claim& claim, FencingToken token, sim::SimTime stops,
                             sim::SimTime ends) {
    const Grant* grant = http_.find(claim.lock, token);
    const HttpCall* call = grant == nullptr ? nullptr : &http_.model(claim.lock).call_for(*grant);
    const bool is_new = grant != nullptr && !is_used(*grant);
    claim.token = token;
    claim.granted = stage_.now.time;
    LOCKSTEP_PROMISE(stage_, kinds::grant_of_other_request,
                     is_new && call->process == claim.process->number &&
                         call->fate.sent.step > claim.requested.step &&
                         call->value == claim.wish.value && call->at_least == claim.wish.at_least,
                     "{} was not made for this request, with its value and minimum time",
                     text_of(claim));
    check_order(claim);
    claim.stops = sim::SimTime::never();
    on_extension(claim, stops, ends);
}

void ClientChecker::on_extension(Claim& claim, sim::SimTime stops, sim::SimTime ends) {
    const sim::SimTime now = stage_.now.time;
    if (stage_.tells())
        stage_.tell(stage_.caller_id(claim.process->caller),
                    "may work under {} with token {} until {}", stage_.lock_text(claim.lock),
                    cite(claim.token), time_text(stops));
    LOCKSTEP_PROMISE(stage_, kinds::acts_late, !claim.lost && now < claim.stops && now < stops,
                     "{} counts as held, although its deadline has passed", text_of(claim));
    const sim::SimTime promised = http_.find(claim.lock, claim.token)->promised;
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::relies_too_long, stops < ends && ends <= promised,
        Clue({fmt::format(
            "The servers have promised it until {}, but the application may work until {}.",
            time_text(promised), time_text(std::max(stops, ends)))}),
        "{} may be used until {} after the time that the servers have promised", text_of(claim),
        span_in_seconds(std::max(stops, ends) - promised));
    LOCKSTEP_PROMISE(
        stage_, kinds::no_time_to_stop, ends - stops >= time_to_stop(claim.process->lease),
        "{} leaves its holder only {} to stop", text_of(claim), span_in_seconds(ends - stops));
    claim.stops = stops;
    claim.ends = ends;
    claim.extended = stage_.now;
}

void ClientChecker::on_loss(Claim& claim, Setback setback) {
    const Grant& grant = *http_.find(claim.lock, claim.token);
    const CallModel& model = http_.model(claim.lock);
    const bool is_true =
        setback == Setback::RenewalRefused
            ? grant.ended || model.is_revoked(grant) || http_.has_ended(model.call_for(grant), true)
            : stage_.now.time >= claim.stops;
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::lost_without_reason, is_true, Clue({clue_of_grant(claim).facts}),
        "{} is reported lost, but the servers keep it, and its deadline has not passed",
        text_of(claim));
    const Duration lease = claim.process->lease;
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::lost_beside_healthy_cluster,
        setback == Setback::RenewalRefused || stage_.fault_free_since > claim.stops - lease ||
            (stage_.members & claim.process->knows) == 0,
        clue_of_grant(claim), "{} is lost, although the servers have answered for a whole lease",
        text_of(claim));
    claim.lost = true;
}

void ClientChecker::on_refusal(Claim& claim, Setback setback) {
    const Duration took = stage_.now.time - claim.requested.time;
    if (setback == Setback::ClusterChanged) on_cluster_changed(*claim.process);
    if (setback == Setback::Busy) {
        // The clocks of clients are at most 1% slow, and none is fast.
        LOCKSTEP_PROMISE(stage_, kinds::wait_too_short, claim.wish.wait && took >= *claim.wish.wait,
                         "{} is refused after {}, before its wait is over", text_of(claim),
                         span_in_seconds(took));
        const auto states = http_.model(claim.lock).since(claim.requested.step);
        const bool follows_own = claim.first_since > claim.requested.time ||
                                 std::ranges::any_of(open_, [&](const Claim* other) {
                                     return other->process == claim.process &&
                                            other->lock == claim.lock &&
                                            other->requested.step < claim.requested.step;
                                 });
        LOCKSTEP_PROMISE(stage_, kinds::free_lock_refused,
                         follows_own || std::ranges::any_of(states, &CallModel::State::taken),
                         "{} is refused because the lock is held, but it was free all the time",
                         text_of(claim));
    } else {
        LOCKSTEP_PROMISE(stage_, kinds::request_rejected,
                         setback != Setback::Rejected && setback != Setback::Unsupported,
                         "{} fails with an error, although it is valid", text_of(claim));
        LOCKSTEP_PROMISE_WITH(stage_, kinds::gives_up_on_healthy_cluster,
                              free_since(*claim.process) > claim.requested.time ||
                                  claim.first_since > claim.requested.time || !had_time_for(claim),
                              Clue({clue_of_request(claim).facts}),
                              "{} ends without an answer after {}, although the cluster has been "
                              "healthy all the time",
                              text_of(claim), span_in_seconds(took));
    }
    on_end(claim);
}

void ClientChecker::on_end(Claim& claim) {
    if (claim.over) return;
    if (claim.token) check_belief(claim);
    claim.over = stage_.now.time;
    claim.gave_up = stage_.now;
    std::erase(open_, &claim);
    if (claim.keeps_minimum_time) kept_.push_back(&claim);
    for (Claim* other : open_)
        if (other->process == claim.process && other->lock == claim.lock &&
            other->requested.step > claim.requested.step)
            other->first_since = stage_.now.time;
}

void ClientChecker::check_belief(const Claim& claim) {
    const Grant& grant = *http_.find(claim.lock, claim.token);
    LOCKSTEP_PROMISE_WITH(stage_, kinds::believes_too_long,
                          !grant.ended || grant.ended->time >= claim.ends ||
                              http_.model(claim.lock).is_revoked(grant, true),
                          Clue({clue_of_grant(claim).facts, grant.ended.value_or(Moment())}),
                          "{} ends while its holder may still work for {}", text_of(claim),
                          span_in_seconds(claim.ends - grant.ended.value_or(stage_.now).time));
}

void ClientChecker::check() {
    const sim::SimTime now = stage_.now.time;
    for (Claim* claim : open_) {
        if (!claim->token) continue;
        check_belief(*claim);
        const Duration lease = claim->process->lease;
        if (claim->lost) {
            claim->process->hold_up(now);
            continue;
        }
        LOCKSTEP_PROMISE_WITH(
            stage_, kinds::loss_not_told, now < claim->stops, clue_of_grant(*claim),
            "{} is not reported lost, although its deadline has passed", text_of(*claim));
        const Process& process = *claim->process;
        if ((stage_.members & process.knows) == 0 || stage_.fault_free_since > now - lease / 2 ||
            now < claim->granted + stage_.soon() + answer_time * 2 + lease / 5)
            continue;
        // A renewal may wait for the answer to another, and docs/server/http.md gives it a sixth of
        // the lease. The retry may first try servers that are turned off.
        const Duration late =
            stage_.soon() / 4 + answer_time * 2 +
            (process.met_dead_connection > now - lease ? lease / 5 + stage_.soon() : Duration());
        const Duration gained = process.renew_every.ns > 0
                                    ? lease / renewals_by_default - process.renew_every
                                    : Duration();
        LOCKSTEP_PROMISE_WITH(stage_, kinds::renews_late,
                              claim->stops - now >= lease * survived_percent / 100 + gained - late,
                              clue_of_grant(*claim),
                              "{} would survive only {} without a leader, although the servers "
                              "answer; the lease is {}",
                              text_of(*claim), span_in_seconds(claim->stops - now),
                              span_in_seconds(lease));
    }
    std::erase_if(kept_, [&](const Claim* claim) {
        const Grant& grant = *http_.find(claim->lock, claim->token);
        LOCKSTEP_PROMISE_WITH(
            stage_, kinds::minimum_time_cut,
            !grant.ended || grant.ended->time >= grant.began.time + claim->wish.at_least ||
                http_.model(claim->lock).is_revoked(grant),
            Clue({"", grant.ended.value_or(Moment())}),
            "{} ends before its minimum time, although its job has run", text_of(*claim));
        return grant.ended.has_value();
    });
    if (!stage_.is_fault_free()) return;
    for (const Claim* claim : open_)
        if (claim->waits() && free_since(*claim->process) <= now) check_wait(*claim);
    for (std::size_t lock = 0; lock < stage_.settings.locks.size(); ++lock) check_leftover(lock);
}

void ClientChecker::check_wait(const Claim& claim) {
    const sim::SimTime now = stage_.now.time;
    const Duration enough = late_acquire + stage_.soon() + delay_of_wait(*claim.process);
    // A fault may have lost the call. A client may repeat it more rarely the longer it has waited.
    sim::SimTime from = std::max(free_since(*claim.process), claim.requested.time);
    if (claim.requested.time < stage_.fault_free_since)
        from = from +
               std::max(claim.process->lease, stage_.fault_free_since - claim.requested.time) * 2;
    if (claim.wish.wait)
        LOCKSTEP_PROMISE_WITH(
            stage_, kinds::wait_too_long,
            stage_.is_within("client: end of a wait", std::max(from, end_of_wait(claim)), enough),
            clue_of_request(claim), "{} still waits after {}, although the cluster is healthy",
            text_of(claim), span_in_seconds(now - claim.requested.time));
    const CallModel::State& state = http_.model(claim.lock).now();
    const bool follows_own = std::ranges::any_of(open_, [&](const Claim* other) {
        return other->process == claim.process && other->lock == claim.lock &&
               other->requested.step < claim.requested.step;
    });
    if (state.taken || follows_own) return;
    from = std::max({from, claim.first_since, state.began.time, claim.process->dead_wait_until});
    const Grant* revoked = claim.process->has_left_call ? last_revoked(claim) : nullptr;
    if (revoked != nullptr && revoked->began.step > claim.requested.step && !is_used(*revoked)) {
        // The client may never have heard of this grant: its connection is dead, and renewals list
        // no revoked grant. It then repeats its call, and the longer it has waited, the later.
        const Duration waited = revoked->began.time - claim.requested.time;
        from = std::max(from, revoked->began.time + std::max(claim.process->lease, waited) * 2);
    }
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::free_lock_not_taken, stage_.is_within("client: a free lock", from, enough),
        clue_of_request(claim),
        "{} still waits, although the cluster is healthy, and the lock has been free "
        "for {}",
        text_of(claim), span_in_seconds(now - state.began.time));
}

/// A renewal also keeps the grants that the application has given up, or has never heard of.
void ClientChecker::check_leftover(std::size_t lock) {
    const Grant* grant = http_.find(lock, http_.model(lock).now().token);
    if (grant == nullptr) return;
    const auto uses_it = [&](const Claim* claim) {
        return claim->lock == lock && claim->token == grant->token;
    };
    if (std::ranges::any_of(open_, uses_it) || std::ranges::any_of(kept_, uses_it)) return;
    const HttpCall& call = http_.model(lock).call_for(*grant);
    if (call.process == 0) return;
    const Process& process = processes_[call.process - 1];
    if (!process.answers_for_grants || call.fate.sent.time < process.gave_up_cluster ||
        free_since(process) > stage_.now.time)
        return;
    sim::SimTime from = std::max(grant->began.time, free_since(process));
    if (grant->began.time < stage_.fault_free_since || http_.model(lock).is_revoked(*grant))
        from = from + process.lease;
    for (const Claim& claim : claims_) {
        // A close that spares a job's minimum time also spares that of a late copy of its acquire.
        if (claim.process == &process && claim.keeps_minimum_time) return;
        if (uses_it(&claim)) from = std::max(from, claim.over.value_or(from));
    }
    const auto clue = [&] {
        const auto user =
            std::ranges::find_if(claims_, [&](const Claim& one) { return uses_it(&one); });
        const bool was_used = user != claims_.end();
        const Moment since = was_used ? user->gave_up : grant->began;
        return Clue{
            fmt::format("The log granted it for call {}. {} at {}. {}", cite_call(call.fate.number),
                        was_used ? "The application gave it up"
                                 : "No application was told of it when it began",
                        time_text(since.time), calls_text(process, since)),
            since};
    };
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::client_leaves_grant,
        stage_.is_within("client: an unwanted grant", from,
                         late_acquire + stage_.soon() + delay_of(process)),
        clue(),
        "{} keeps {} with token {}, which its application does not use, although the "
        "cluster is healthy",
        grant->label, stage_.lock_text(lock), cite(grant->token));
}

const Grant* ClientChecker::last_revoked(const Claim& claim) const {
    const CallModel& model = http_.model(claim.lock);
    const Grant* last = nullptr;
    for (const CallModel::State& state : model.since(claim.requested.step)) {
        const Grant* grant = http_.find(claim.lock, state.token);
        if (grant != nullptr && model.call_for(*grant).process == claim.process->number &&
            model.is_revoked(*grant))
            last = grant;
    }
    return last;
}

bool ClientChecker::is_used(const Grant& grant) const {
    return std::ranges::any_of(claims_, [&](const Claim& claim) {
        return claim.lock == grant.lock && claim.token == grant.token;
    });
}

/// In a calm cluster, a client neither gives up its place nor waits outside of the queue.
void ClientChecker::check_order(const Claim& claim) {
    for (const Claim* other : open_) {
        if (other->lock != claim.lock || !other->waits() || other->process == claim.process ||
            other->process->has_left_call || free_since(*other->process) > other->requested.time)
            continue;
        const sim::SimTime asked_before =
            claim.requested.time - late_acquire - stage_.soon() - delay_of_wait(*other->process);
        const bool is_first = std::ranges::none_of(open_, [&](const Claim* own) {
            return own->process == other->process && own->lock == other->lock &&
                   own->requested.step < other->requested.step;
        });
        const bool still_waits =
            !other->wish.wait || other->requested.time + *other->wish.wait > stage_.now.time;
        // A session cannot join the queue until its revoked grant has ended.
        const Grant* revoked = last_revoked(*other);
        if (revoked != nullptr && revoked->ended.value_or(stage_.now).time > asked_before) continue;
        LOCKSTEP_PROMISE_WITH(
            stage_, kinds::overtaken,
            !is_first || !still_waits || other->first_since > asked_before,
            Clue({fmt::format(
                "{} asked at {}, and {} at {}. {}", stage_.settings.clients[claim.process->caller],
                time_text(claim.requested.time), stage_.settings.clients[other->process->caller],
                time_text(other->requested.time), calls_text(*other->process, other->requested))}),
            "{} overtakes {}, although the cluster has been healthy", text_of(claim),
            text_of(*other));
    }
}

void ClientChecker::on_observed(const Claim& watch, const holder::Answer& answer) {
    stage_.tell(stage_.caller_id(watch.process->caller), "observes that {} has token {}",
                stage_.lock_text(watch.lock), cite(answer.token));
    const CallModel& model = http_.model(watch.lock);
    const Grant* grant = http_.find(watch.lock, answer.token);
    const bool has_names = grant == nullptr || (answer.holder == grant->label &&
                                                answer.value == model.call_for(*grant).value);
    const bool was_true = std::ranges::contains(model.since(watch.requested.step), answer.token,
                                                &CallModel::State::token);
    LOCKSTEP_PROMISE_WITH(stage_, kinds::observes_wrong_holder,
                          answer.kind == holder::Answer::Kind::Yes && was_true && has_names,
                          Clue({model.clue().facts}),
                          R"(an observer of {} gets token {} and value "{}", which was not true )"
                          "during its call",
                          stage_.lock_text(watch.lock), cite(answer.token), answer.value);
    LOCKSTEP_PROMISE(
        stage_, kinds::wait_too_short,
        answer.token != watch.token ||
            (watch.wish.wait && stage_.now.time >= watch.requested.time + *watch.wish.wait),
        "an observer of {} gets the same holder before its wait is over",
        stage_.lock_text(watch.lock));
}

void ClientChecker::check_watch(const Claim& watch) {
    if (free_since(*watch.process) > stage_.now.time) return;
    const auto states = http_.model(watch.lock).since(watch.requested.step);
    const auto seen =
        std::ranges::find(states.rbegin(), states.rend(), watch.token, &CallModel::State::token);
    sim::SimTime due = seen == states.rbegin() ? sim::SimTime::never() : seen.base()->began.time;
    if (watch.wish.wait) due = std::min(due, end_of_wait(watch));
    due = std::max({due, watch.requested.time, free_since(*watch.process)});
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::observer_not_told,
        stage_.now.time - std::max(stage_.soon(), seconds(1)) - delay_of_wait(*watch.process) <=
            due,
        clue_of_request(watch),
        "an observer of {} still waits {} after its answer was due, although the "
        "cluster is healthy",
        stage_.lock_text(watch.lock), span_in_seconds(stage_.now.time - due));
}

}  // namespace lockstep::adversary
