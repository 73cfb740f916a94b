#include "properties/progress/served.hpp"

#include "properties/facts/testimony.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind wait_too_long{Live5, "wait-too-long", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void Served::on(const Stamp& stamp, const Waiting& e) {
    const std::pair key(SessionId(UINT64_MAX),
                        RequestSeq(std::uint64_t{stamp.process.value} << 32 | e.waiter));
    if (e.phase == Waiting::Phase::Asks && !waits_.contains(key))
        waits_[key] = {e.lock, stamp.process, stamp.at};
    Wait* wait = waits_.find(key);
    if (wait == nullptr) return;
    last_reported_ = key;
    if (e.lock) wait->lock = e.lock;
    // The rests between two refusals count as waiting, because asking sooner would not have helped.
    const bool is_refused = e.phase == Waiting::Phase::Refused;
    if (is_refused) wait->rested = wait->rested_until_refusal.value_or(wait->rested);
    ended(stamp, *wait);
    // Only the rests after the client's last pause matter, because the wait starts again then.
    const sim::SimTime resumed = context_.stalls.resumed(stamp.process);
    if (resumed > wait->called)
        *wait = {wait->lock, wait->client, resumed, wait->session, {}, wait->rests_since};
    if (wait->rests_since != sim::SimTime::never())
        wait->rested += stamp.at - std::max(wait->rests_since, wait->called);
    if (is_refused) wait->rested_until_refusal = wait->rested;
    wait->rests_since =
        is_refused || e.phase == Waiting::Phase::Rests ? stamp.at : sim::SimTime::never();
    if (e.phase == Waiting::Phase::Ends) waits_.erase(key);
}

void Served::ended(const Stamp& stamp, const Wait& wait) {
    if (!context_.stalls.stalled(wait.client)) judge(stamp, wait);
}

void Served::judge(const Stamp& stamp, const Wait& wait) {
    if (wait.rests_since != sim::SimTime::never()) return;
    context_.ledger.checked(PropertyId::Live5);
    const Duration allowed = context_.setup.served_within;
    const sim::SimTime resumed = context_.stalls.resumed(wait.client);
    const sim::SimTime due =
        later(resumed > wait.called ? resumed : wait.called + wait.rested, allowed);
    if (stamp.at <= due) return;
    context_.ledger.violated(kinds::wait_too_long, {due, wait.client, stamp.ordinal}, [&] {
        return fmt::format(
            "client {} asked for {} at {} and was still waiting at {}; "
            "the scenario allows a "
            "wait of {}",
            context_.name(wait.client, wait.session),
            wait.lock ? "lock " + context_.name(wait.lock) : "a session", say(wait.called),
            say(due), say(allowed));
    });
}

}  // namespace lockstep::properties
