#include "extras/models/kubernetes/elector.hpp"

#include "scenarios/plan/known_systems.hpp"

#include <algorithm>

namespace lockstep::models {
namespace {

using Written = kv::WatchedLease::Written;

constexpr world::Setting<Duration> renew_deadline{
    "renew_deadline", Duration{},
    "how long a leader tries to renew its lease before it stops; 0s: two thirds of the lease"};
constexpr world::Setting<Duration> retry_period{
    "retry_period", Duration{},
    "time between two renewals, and shortest time between two attempts of a candidate; 0s: 2/15 of "
    "the lease"};
constexpr world::Setting<Duration> request_timeout{
    "request_timeout", Duration{},
    "how long to wait for an answer; 0s: half of renew_deadline, but at least 1s"};

Duration either(Duration chosen, Duration otherwise) {
    return chosen == Duration{} ? otherwise : chosen;
}

}  // namespace

std::vector<world::SettingFace> election_time_settings() {
    return {renew_deadline, retry_period, request_timeout};
}

ElectionTimes::ElectionTimes(const scenario::Resolved& settings, Duration lease_length)
    : lease(lease_length),
      renew_deadline(either(models::renew_deadline.in(settings),
                            systems::kubernetes.renew_deadline.of(lease))),
      retry_period(
          either(models::retry_period.in(settings), systems::kubernetes.renew_every.of(lease))),
      request_timeout(
          either(models::request_timeout.in(settings), std::max(renew_deadline / 2, seconds(1)))) {}

void Elector::follow(Rules rules) {
    rules_ = rules;
    if (rules.whole_seconds) lease_.count_whole_seconds();
}

bool Elector::acquire(SessionId session) {
    newest_ = session;
    return lease_.read(soon()) && is_open_to(session) && write(session, soon());
}

bool Elector::is_open_to(SessionId session) const {
    const Duration length = uses_length_of_record_ ? lease_.length() : times_.lease;
    const bool free = !lease_.holder() || lease_.unchanged_for() >= length;
    // An earlier request of this session may have arrived, although its answer did not.
    return free || lease_.holder() == session;
}

bool Elector::renew(SessionId session, LocalTime until) {
    const bool may_write = !rules_.renewal_compares || lease_.holder() == session;
    if (may_write && write(session, std::min(until, soon()))) return true;
    if (!lease_.read(std::min(until, soon()))) return false;
    // client-go renews as it acquires, so it does not notice a leader that has come and gone.
    const bool takes_again = rules_.renewal_compares && newest_ == session &&
                             released_ != session && is_open_to(session);
    return (takes_again || lease_.holder() == session) && write(session, std::min(until, soon()));
}

bool Elector::write(SessionId session, LocalTime until) {
    return lease_.write(session, times_.lease, until) == Written::Yes;
}

/// Repeats the request if a renewal was still on its way and has changed the record.
bool Elector::release(SessionId session, LocalTime until) {
    released_ = session;
    Written written = Written::No;
    if (!rules_.release_compares && lease_.holder() == session) {
        // client-go takes the version from this read, but the holder from its memory.
        if (!lease_.read(std::min(until, soon()))) return false;
        const bool was_own = lease_.holder() == session;
        // A real process has finished its release before it becomes a candidate again.
        if (!was_own && newest_ != session) return false;
        written = lease_.write({}, {}, std::min(until, soon()));
        if (!was_own) return false;
    }
    while (written == Written::No && lease_.holder() == session)
        written = lease_.write({}, {}, until);
    return written == Written::Yes;
}

void Elector::release_without_answer(SessionId session) {
    released_ = session;
    if (lease_.holder() == session) lease_.send({}, {});
}

}  // namespace lockstep::models
