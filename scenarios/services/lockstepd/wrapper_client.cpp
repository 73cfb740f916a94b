#include "scenarios/services/lockstepd/wrapper_client.hpp"

#include "scenarios/world/audited.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace lockstep::services::lockstepd {

WrapperRun& WrapperClient::start(LockId lock, Duration wait_max) {
    const Times& times = scene_.times;
    Prng& prng = process_.prng();
    holder::Terms terms;
    terms.servers = scene_.groups[0].directory.servers.size();
    terms.lease = times.lease;
    // The servers get the scenario's lease in each case.
    const std::uint64_t choice = prng.below(16);
    if (choice == 0) terms.at_least = times.lease / 2;
    if (choice == 1) terms.at_least = std::exchange(terms.lease, times.lease * 2 / 3);
    terms.grace = holder::margin_of(terms.lease);
    if (wait_max != Duration::max()) terms.wait = wait_max;
    terms.timeout = times.patience;
    terms.longest_wait = times.poll;
    terms.drift_bound = scene_.settings.drift_bound;
    terms.key = fmt::format("{}-{}", process_.life(), runs_.size());

    const auto lost = [this, lock](FencingToken token, events::LossReason reason) {
        tell_lost(lock, token, reason);
    };
    WrapperRun& run = runs_.emplace_back(process_, scene_, lock,
                                         fmt::format("{}.{}", process_.name(), slot_.index),
                                         std::move(terms), lost);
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
    if (const WrapperRun* run = job_with(lock))
        return {events::AcquireOutcome::AlreadyHeld, run->token()};
    const LocalTime began = process_.now();
    for (Duration left = wait_max;;) {
        const WrapperRun& run = start(lock, left);
        while (!run.outcome()) process_.wait(changed_);
        const events::AcquireOutcome outcome = run.outcome().value_or(events::AcquireOutcome());
        if (run.token()) return {outcome, run.token()};
        process_.sleep(process_.prng().between(scene_.times.pause / 2, scene_.times.pause * 2));
        if (wait_max != Duration::max())
            left = std::max(wait_max - (process_.now() - began), Duration());
        if (left.ns == 0 && run.holder().setback() != holder::Setback::Interrupted)
            return {outcome, {}};
    }
}

WrapperRun* WrapperClient::job_with(LockId lock) {
    const auto found = std::ranges::find_if(
        alive_, [lock](const WrapperRun* run) { return run->job_runs() && run->lock() == lock; });
    return found == alive_.end() ? nullptr : *found;
}

bool WrapperClient::may_act(LockId lock) {
    WrapperRun* run = job_with(lock);
    const bool yes = run != nullptr && run->may_act();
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
        if (run->job_runs()) run->end_job();
    advance();
    judge(runs_.size());
}

bool WrapperClient::on_message(sim::Envelope& message) {
    if (!message.payload.holds<HttpResponse>()) return false;
    const auto& response = message.payload.get<HttpResponse>();
    const bool ours = std::ranges::any_of(
        std::vector(alive_), [&](WrapperRun* run) { return run->on_response(response); });
    if (ours) advance();
    return ours;
}

void WrapperClient::on_reset(sim::ProcessId peer) {
    for (WrapperRun* run : std::vector(alive_)) run->on_reset(peer);
    advance();
}

/// Whoever is told of a loss may call the client again, so the loops here work on copies.
void WrapperClient::advance() {
    for (WrapperRun* run : std::vector(alive_)) run->advance();
    const auto has_ended = [](const WrapperRun* run) {
        return run->holder().phase() == holder::Holder::Phase::Done;
    };
    if (std::erase_if(alive_, has_ended) > 0) judge(32);
    LocalTime next = LocalTime::never();
    for (const WrapperRun* run : alive_) next = std::min(next, run->wake_at());
    process_.set_timer(slot_.first_timer(), next);
    changed_.notify_all();
}

/// The claims keep their history, so a late look misses nothing. An early one survives a crash.
void WrapperClient::judge(std::size_t last_runs) {
    if (!scene_.settings.audits || !scene_.weather.disks_honest()) return;
    world::audited(scene_.recorder, world::Judge::Http, process_.id(), [&] {
        for (std::size_t i = runs_.size() - std::min(last_runs, runs_.size()); i < runs_.size();
             ++i)
            runs_[i].judge();
    });
}

}  // namespace lockstep::services::lockstepd
