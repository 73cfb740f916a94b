#include "scenarios/services/lockstepd/library_client.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "properties/audit/audit_violation.hpp"
#include "scenarios/services/lockstepd/rude_settings.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace lockstep::kinds {
const ViolationKind watcher_never_goes_back{Http1, "watcher-never-goes-back"};
const ViolationKind client_leaves_nothing{Http1, "client-leaves-nothing"};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

LibraryClient::LibraryClient(sim::Process& process, Scene& scene, world::ClientSlot slot)
    : process_(process),
      scene_(scene),
      slot_(slot),
      name_(fmt::format("{}.{}", process.name(), slot.index)),
      session_(terms_for(process, scene, std::to_string(process.life()))),
      link_(process, scene, name_, session_, *this),
      watcher_(session_.terms()),
      watch_link_(process, scene, name_, watcher_, *this) {}

LibraryClient::Request& LibraryClient::ask(LockId lock, LocalTime wait_end, LocalTime cancel_at) {
    const LocalTime now = process_.now();
    holder::Wish wish{scene_.settings.locks[lock.value - 1]};
    if (wait_end != LocalTime::never()) wish.wait = std::max(wait_end, now) - now;
    if (process_.prng().below(2) == 0) wish.value = fmt::format("{}:{}", name_, asked_);
    ++asked_;
    if (std::exchange(sweeps_, scene_.claims.sweeps()) != scene_.claims.sweeps())
        requests_.remove_if([](const Request& old) {
            return old.ended != sim::SimTime::never() && old.report.is_forgotten();
        });
    requests_.push_back({{process_, scene_, lock, name_, wish.wait}, session_.acquire(wish, now)});
    Request& request = requests_.back();
    active_[request.ticket] = &request;
    advance();
    while (!request.report.outcome() && process_.wait_until(changed_, cancel_at)) {
    }
    if (request.report.outcome()) return request;
    request.report.failed(false);
    end(request);
    advance();
    return request;
}

world::Acquired LibraryClient::acquire(LockId lock, Duration wait_max) {
    advance();
    if (const Request* held = holding(lock))
        return {events::AcquireOutcome::AlreadyHeld, held->report.token()};
    const Times& times = scene_.times;
    Prng& prng = process_.prng();
    const bool endless = wait_max == Duration::max();
    const LocalTime wait_end = endless ? LocalTime::never() : process_.now() + wait_max;
    while (true) {
        LocalTime cancel_at = endless ? wait_end : wait_end + times.patience * 2;
        const bool cancels = prng.below(8) == 0;
        if (cancels)
            cancel_at =
                process_.now() +
                prng.between(Duration(), prng.below(2) == 0 ? times.request : times.patience);
        const RequestReport& report = ask(lock, wait_end, cancel_at).report;
        const events::AcquireOutcome outcome = report.outcome().value_or(events::AcquireOutcome());
        if (report.token()) return {outcome, report.token()};
        process_.sleep(prng.between(Duration(), times.pause * 2));
        if (process_.now() >= wait_end && !cancels) return {outcome, {}};
    }
}

LibraryClient::Request* LibraryClient::holding(LockId lock) {
    for (const auto& [ticket, request] : active_)
        if (request->report.holds() && request->report.lock() == lock) return request;
    return nullptr;
}

bool LibraryClient::may_act(LockId lock) {
    Request* held = holding(lock);
    const bool yes = held != nullptr && held->report.may_act();
    if (!yes) advance();
    return yes;
}

void LibraryClient::end(Request& request) {
    if (request.report.holds()) request.report.given_up(true);
    request.ended = process_.true_now();
    active_.erase(request.ticket);
    session_.release(request.report.name(), request.ticket, link_.effects);
}

void LibraryClient::release(LockId lock, Duration patience) {
    advance();
    Request* held = holding(lock);
    if (held == nullptr) return;
    end(*held);
    advance();
    const LocalTime until = process_.now() + patience;
    while (session_.is_giving_back(held->report.name()) && process_.wait_until(changed_, until)) {
    }
}

void LibraryClient::close() {
    advance();
    open_ = false;
    while (!active_.empty()) end(*active_.begin()->second);
    advance();
}

// Steps

bool LibraryClient::on_message(sim::Envelope& message) {
    if (!message.payload.holds<HttpResponse>()) return false;
    const auto& response = message.payload.get<HttpResponse>();
    const bool ours = link_.on_response(response) || watch_link_.on_response(response);
    if (ours) advance();
    return ours;
}

void LibraryClient::on_reset(sim::ProcessId peer) {
    link_.on_reset(peer);
    watch_link_.on_reset(peer);
    advance();
}

void LibraryClient::advance() {
    link_.advance();
    if (open_ && !watcher_.is_watching() && watches.in(scene_.settings)) watch_on();
    watch_link_.advance();
    process_.set_timer(slot_.first_timer(), std::min(link_.wake_at(), watch_link_.wake_at()));
    changed_.notify_all();
}

void LibraryClient::on_step() {
    for (const holder::News& news : session_.take_news())
        if (active_.contains(news.ticket)) on(news);
}

void LibraryClient::on(const holder::News& news) {
    using Kind = holder::News::Kind;
    Request& request = *active_.at(news.ticket);
    RequestReport& report = request.report;
    if (news.kind == Kind::Granted)
        return report.granted(news.token, news.schedule.terminate, link_.lease_since());
    if (news.kind == Kind::Extended)
        return report.move_deadline(news.schedule.terminate, link_.lease_since());
    if (news.kind == Kind::Refused) {
        report.failed(news.setback == holder::Setback::Busy);
        return end(request);
    }
    const auto reason = process_.now() >= report.deadline() ? events::LossReason::DeadlinePassed
                                                            : events::LossReason::SessionOver;
    report.lost(reason);
    end(request);
    tell_lost(report.lock(), report.token(), reason);
}

void LibraryClient::on_call(Call& call) {
    for (const auto& [ticket, request] : active_) request->report.on_call(call);
    if (call.verb == Verb::RenewSession) judge_leftovers();
}

// What users are promised

void LibraryClient::watch_on() {
    const std::string& lock = scene_.settings.locks.front();
    const FencingToken token = watcher_.result().token;
    if (token && token != seen_ && scene_.weather.disks_honest())
        scene_.audit.judge(process_.id(), [&] {
            LOCKSTEP_DEMAND(kinds::watcher_never_goes_back, token > highest_seen_,
                            "it sees token {} of {}, after it has seen the end of token {}",
                            token.value, lock, highest_seen_.value);
        });
    seen_ = token;
    highest_seen_ = std::max(highest_seen_, token);
    watcher_.watch(lock, seen_, process_.now() + scene_.times.lease);
}

/// A renewal also keeps the grants that nobody uses. Others must not wait longer for these than for
/// a dead client's.
void LibraryClient::judge_leftovers() {
    const sim::SimTime long_ago = process_.true_now() - scene_.times.lease - scene_.times.patience;
    if (!scene_.weather.healthy_since(long_ago) || scene_.audit.was_crowded_since(long_ago)) return;
    scene_.audit.judge(process_.id(), [&] {
        for (const Request& request : requests_)
            for (const Claim* claim : request.report.claims())
                LOCKSTEP_DEMAND(kinds::client_leaves_nothing,
                                claim->over() || std::max(claim->granted, request.ended) > long_ago,
                                "it keeps {} (token {}) for a request that ended at {}",
                                request.report.name(), claim->token.value,
                                span_in_seconds({request.ended.ns}));
    });
}

}  // namespace lockstep::services::lockstepd
