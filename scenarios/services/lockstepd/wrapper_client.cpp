#include "scenarios/services/lockstepd/wrapper_client.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace lockstep::services::lockstepd {

WrapperRun& WrapperClient::start(LockId lock, Duration wait_max) {
    const Times& times = scene_.times;
    Prng& prng = process_.prng();
    holder::Wish wish{scene_.settings.locks[lock.value - 1]};
    if (wait_max != Duration::max()) wish.wait = wait_max;
    if (prng.below(8) == 0) wish.at_least = prng.between(Duration(), times.lease);
    // Like a fault, a long minimum time should be over when the run heals.
    const Duration longest =
        std::min(at_least.in(scene_.settings),
                 scene_.settings.faults_for - Duration{process_.true_now().ns});
    if (longest.ns > 0 && wait_max <= times.lease) wish.at_least = longest;
    const std::string key = fmt::format("{}-{}", process_.life(), started_++);
    while (runs_.size() > judged_runs && runs_.front().has_ended() &&
           runs_.front().request().is_forgotten())
        runs_.pop_front();
    if (prng.below(4) == 0) wish.value = key;

    const auto lost = [this, lock](FencingToken token, events::LossReason reason) {
        tell_lost(lock, token, reason);
    };
    WrapperRun& run =
        runs_.emplace_back(process_, scene_, fmt::format("{}.{}", process_.name(), slot_.index),
                           terms_for(process_, scene_, key), wish, lost);
    if (prng.below(8) == 0) {
        const Duration latest = prng.below(2) == 0 ? times.request : times.patience;
        run.interrupt_at(process_.now() + prng.between(Duration(), latest));
    }
    alive_.push_back(&run);
    advance();
    return run;
}

world::Acquired WrapperClient::acquire(LockId lock, Duration wait_max) {
    advance();
    if (WrapperRun* run = job_with(lock))
        return {events::AcquireOutcome::AlreadyHeld, run->request().token()};
    const LocalTime began = process_.now();
    for (Duration left = wait_max;;) {
        WrapperRun& run = start(lock, left);
        while (!run.request().outcome()) process_.wait(changed_);
        const events::AcquireOutcome outcome =
            run.request().outcome().value_or(events::AcquireOutcome());
        if (run.request().token()) return {outcome, run.request().token()};
        process_.sleep(process_.prng().between(scene_.times.pause / 2, scene_.times.pause * 2));
        if (wait_max != Duration::max())
            left = std::max(wait_max - (process_.now() - began), Duration());
        if (left.ns == 0 && run.holder().setback() != holder::Setback::Interrupted)
            return {outcome, {}};
    }
}

WrapperRun* WrapperClient::job_with(LockId lock) {
    const auto found = std::ranges::find_if(alive_, [lock](WrapperRun* run) {
        return run->request().holds() && run->request().lock() == lock;
    });
    return found == alive_.end() ? nullptr : *found;
}

bool WrapperClient::may_act(LockId lock) {
    WrapperRun* run = job_with(lock);
    const bool yes = run != nullptr && run->request().may_act();
    if (!yes) advance();
    return yes;
}

void WrapperClient::release(LockId lock, Duration patience) {
    advance();
    WrapperRun* run = job_with(lock);
    if (run == nullptr) return;
    run->end_job();
    advance();
    const LocalTime end = process_.now() + patience;
    while (run->holder().phase() == holder::Holder::Phase::Closing &&
           process_.wait_until(changed_, end)) {
    }
}

void WrapperClient::close() {
    advance();
    open_ = false;
    for (WrapperRun* run : alive_)
        if (run->request().holds()) run->end_job();
    advance();
    judge(runs_.size());
}

bool WrapperClient::on_message(sim::Envelope& message) {
    if (!message.payload.holds<HttpResponse>()) return false;
    const auto& response = message.payload.get<HttpResponse>();
    const bool ours = std::ranges::any_of(
        std::vector(alive_), [&](WrapperRun* run) { return run->link().on_response(response); });
    if (ours) advance();
    return ours;
}

void WrapperClient::on_reset(sim::ProcessId peer) {
    for (WrapperRun* run : std::vector(alive_)) run->link().on_reset(peer);
    advance();
}

/// Whoever is told of a loss may call the client again, so the loops here work on copies.
void WrapperClient::advance() {
    for (WrapperRun* run : std::vector(alive_)) run->advance();
    const auto has_ended = [](const WrapperRun* run) { return run->has_ended(); };
    if (std::erase_if(alive_, has_ended) > 0) judge(judged_runs);
    LocalTime next = LocalTime::never();
    for (const WrapperRun* run : alive_) next = std::min(next, run->wake_at());
    process_.set_timer(slot_.first_timer(), next);
    changed_.notify_all();
}

/// The claims keep their history, so a late look misses nothing. An early one survives a crash.
void WrapperClient::judge(std::size_t last_runs) {
    if (!scene_.weather.disks_honest()) return;
    scene_.audit.judge(process_.id(), [&] {
        for (std::size_t i = runs_.size() - std::min(last_runs, runs_.size()); i < runs_.size();
             ++i)
            runs_[i].judge();
    });
}

}  // namespace lockstep::services::lockstepd
