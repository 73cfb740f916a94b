// Acquires and releases. renewals.cpp has the leases.
#include "scenarios/services/lockstepd/http_client.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::services::lockstepd {

using events::AcquireOutcome;

namespace {

Duration rounded_up_to_ms(Duration span) {
    return milliseconds((std::max<std::int64_t>(span.ns, 0) + 999'999) / 1'000'000);
}

}  // namespace

HttpClient::HttpClient(sim::Process& process, Scene& scene, world::ClientSlot slot)
    : process_(process),
      scene_(scene),
      caller_(process, scene),
      slot_(slot),
      style_(style.in(scene.settings)),
      name_(fmt::format("{}.{}", process.name(), slot.index)),
      // Clients with different names use the same keys.
      key_prefix_(std::to_string(process.life())) {
    keyed_ = style_ != Style::NoKeys;
    if (style_ != Style::Drawn) return;
    style_ = static_cast<Style>(1 + process.prng().below(3));
    keyed_ = style_ == Style::Keys || (style_ == Style::Session && process.prng().below(2) == 0);
    hasty_ = process.prng().below(2) == 0;
    if (process.prng().below(2) == 0) key_prefix_ += std::exchange(name_, "fleet");
}

void HttpClient::report(LockId lock, const events::Event& event) {
    scene_.claims.emit(process_.id(), lock, event);
}

void HttpClient::pause(std::int64_t failures) {
    const Duration longest = std::min(scene_.times.pause * 2 * failures, scene_.times.patience);
    process_.sleep(process_.prng().between(longest / 4, longest));
}

void HttpClient::open() {
    open_ = true;
    if (!std::exchange(renewing_, true)) process_.spawn("renewer", [this] { keep_renewing(); });
}

world::Acquired HttpClient::acquire(LockId lock, Duration wait_max) {
    end_overdue();
    if (const Held* held = held_.find(lock)) return {AcquireOutcome::AlreadyHeld, held->token};
    const LocalTime began = process_.now();
    for (;;) {
        if (style_ == Style::Session && session_.empty()) open_session();
        const Duration left = std::max(wait_max - (process_.now() - began), Duration());
        const world::Acquired result = ask(lock, std::min(left, scene_.times.poll));
        // A worker that holds other locks may be the reason for a limit, so it must learn of it.
        if (result.granted() || result.outcome == AcquireOutcome::LimitReached) return result;
        if (result.outcome != AcquireOutcome::Held || process_.now() - began < wait_max) pause();
        if (process_.now() - began >= wait_max) return result;
    }
}

Call HttpClient::new_acquire(LockId lock) {
    Past& past = past_[lock];
    // The key's grant has been released, so the key must get a new one.
    const std::optional<Call> last = std::exchange(past.last, std::nullopt);
    if (last && last->session == session_ && hasty_ && process_.prng().below(4) == 0) return *last;
    Call call{Verb::Acquire, lock, name_, {}, session_, scene_.times.lease};
    if (keyed_) call.key = fmt::format("{}-{}", key_prefix_, ++past.keys);
    call.ask = scene_.claims.new_ask(process_.id(), call);
    return call;
}

world::Acquired HttpClient::ask(LockId lock, Duration wait) {
    Call call = new_acquire(lock);
    scene_.claims.begin(process_.id(), call, wait);
    asking_ = lock;
    past_[lock].open = call.ask;
    Answer answer = insist(call, process_.now() + wait);
    if (answer.unknown() && call.key.empty()) answer = look_for_grant(call, answer);
    const bool granted = answer.ok() && begin(call, answer);
    const AcquireOutcome outcome = scene_.claims.end(call, answer, granted);
    asking_ = {};
    past_[lock].open = {};
    const FencingToken stray = std::exchange(past_[lock].stray, {});
    if (granted && !call.key.empty()) past_[lock].last = call;
    if (granted) return {outcome, answer.token};
    if (answer.ok() || stray) give_back(lock, answer.ok() ? answer.token : stray);
    return {outcome, {}};
}

/// Repeats the call while that is safe: with a key, or after 503.
Answer HttpClient::insist(Call& call, LocalTime until) {
    const LocalTime give_up = until + scene_.settings.slack + scene_.settings.election_max * 2;
    for (std::int64_t attempt = 1;; ++attempt) {
        call.wait = rounded_up_to_ms(until - process_.now());
        if (hasty_ && !call.key.empty() && process_.prng().below(8) == 0) send_twice(call);
        Answer answer = caller_.call(call, patience_for(call, attempt == 1));
        if (!answer.failed() || (answer.unknown() && call.key.empty()) || process_.now() >= give_up)
            return answer;
        if (attempt > 1 || answer.status != 0) pause(attempt);
    }
}

/// If the second call arrives after the first one's grant was released, its key gets a new grant.
/// Nobody wants that, and it would block all others for a lease. So the client releases it.
void HttpClient::send_twice(const Call& call) {
    caller_.post(call, [this, lock = call.lock, ask = call.ask](const Answer& answer) {
        Past& past = past_[lock];
        if (!answer.ok() || answer.token <= past.used) return;
        if (past.open == ask) {  // the first call may yet be answered with this grant
            past.stray = answer.token;
            return;
        }
        // With the same key, a later acquire would get the grant that is being released.
        if (past.last && past.last->ask == ask) past.last.reset();
        give_back(lock, answer.token);
    });
}

/// Without a key, only a renewal of the session or a read can tell of a grant whose answer was
/// lost.
Answer HttpClient::look_for_grant(const Call& call, const Answer& lost) {
    const Duration patience = scene_.times.patience;
    Answer found = call.session.empty()
                       ? caller_.call({Verb::Show, call.lock}, patience)
                       : caller_.call({Verb::RenewSession, {}, name_, {}, call.session}, patience);
    for (const auto& [name, token] : found.locks)
        if (scene_.claims.lock_called(name) == call.lock) found.token = token;
    // It stands for a client whose clientId is its own, and which has not used this token before.
    const FencingToken token = found.token;
    const Claim* claim = scene_.claims.grant(call.lock, token);
    if (claim == nullptr || claim->ask != call.ask) return lost;
    if (call.session.empty())
        found = caller_.call({Verb::Renew, call.lock, name_, token}, patience);
    if (!found.ok()) return lost;
    scene_.hit("http-listed-lock-used");
    found.token = token;
    return found;
}

Duration HttpClient::patience_for(const Call& call, bool first) {
    Prng& prng = process_.prng();
    if (!hasty_ || !first || prng.below(4) != 0) return call.wait + scene_.times.patience;
    return prng.between(
        Duration(), prng.below(2) == 0 ? scene_.times.request : call.wait + scene_.times.request);
}

/// Returns false if the grant cannot be relied on.
bool HttpClient::begin(const Call& call, const Answer& answer) {
    LocalTime deadline = deadline_of(answer);
    // The margin for drift grows with the wait, and may have used up the lease.
    if (deadline - process_.now() < scene_.settings.usable_ttl() / 4) {
        const Answer renewed =
            caller_.call({Verb::Renew, call.lock, name_, answer.token}, scene_.times.patience);
        if (renewed.ok()) deadline = deadline_of(renewed);
    }
    if (deadline <= process_.now() || call.session != session_) return false;
    const SessionId number = scene_.claims.number_of(call.ask, answer.token);
    held_[call.lock] = {number,   answer.token,           call.session,
                        deadline, next_renewal(deadline), scene_.claims.is_open(call.ask, number)};
    past_[call.lock].used = answer.token;
    report(call.lock, events::DeadlineMoved{number, deadline});
    process_.watch_deadline(number.value, deadline);
    report(call.lock, events::GrantTold{call.lock, number, only_seq, answer.token, deadline});
    end_overdue();
    to_renew_.notify_all();
    return true;
}

void HttpClient::give_back(LockId lock, FencingToken token) {
    caller_.post({Verb::Release, lock, name_, token});
}

bool HttpClient::may_act(LockId lock) {
    const Held* held = held_.find(lock);
    if (held == nullptr) return false;
    const LocalTime now = process_.now();
    const bool yes = now < held->deadline;
    report(lock, events::MayActAsked{lock, held->number, held->token, now, held->deadline, yes});
    if (!yes) end_overdue();
    return yes;
}

void HttpClient::release(LockId lock, Duration patience) {
    end_overdue();
    const std::optional<Held> held = forget(lock);
    if (!held) return;
    report(lock, events::ReleaseCalled{lock, held->number, held->token});
    const LocalTime give_up = process_.now() + patience;
    const Call call{Verb::Release, lock, name_, held->token};
    bool unsure = false;
    const bool closes = !session_.empty() && held_.empty() && process_.prng().below(16) == 0;
    for (bool first = true; !closes && process_.now() < give_up; first = false) {
        const Answer answer = caller_.call(call, patience_for(call, first));
        if (!answer.failed() && !held->answered) break;
        if (!answer.failed()) {
            using enum events::AnswerStatus;
            const auto status = answer.ok() ? Ok : unsure ? SessionOver : NotHeld;
            report(lock, events::ReleaseReturned{lock, held->number, held->token, status});
            return report(lock, events::CloseCalled{held->number});
        }
        unsure = unsure || answer.unknown();
        if (!first || answer.status != 0) pause();
    }
    past_[lock].last.reset();
    report(lock, events::CloseCalled{held->number});
    if (closes) end_session();
}

void HttpClient::close() {
    end_overdue();
    open_ = false;
    while (!held_.empty()) {
        const LockId lock = held_.begin()->first;
        const Held held = held_.begin()->second;
        forget(lock);
        report(lock, events::CloseCalled{held.number});
        if (held.session.empty()) give_back(lock, held.token);
    }
    end_session();
}

}  // namespace lockstep::services::lockstepd
