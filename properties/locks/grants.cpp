#include "properties/locks/grants.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind grant_lost{Grant1, "grant-lost", {.fits_topic = true}};
const ViolationKind grant_never_applied{Grant1, "grant-never-applied", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

Grants::Grant* Grants::Lock::find(FencingToken token) {
    const std::size_t held = std::min(count, kept);
    for (std::size_t back = 1; back <= held; ++back) {
        Grant& grant = grants[(count - back) % kept];
        if (grant.token == token) return &grant;
    }
    return nullptr;
}

bool Grants::Lock::forgot(FencingToken token) const {
    return count > kept && token < grants[count % kept].token;
}

void Grants::on(const Stamp& stamp, const events::Granted& e) {
    Lock& lock = locks_[e.lock];
    if (Grant* before = lock.latest(); before && !before->ended) {
        before->overtaken_by = e.token;
        if (before->told) overtaken(stamp, e.lock, *before);
    }
    lock.grants[lock.count % Lock::kept] = {e.token, e.session, e.seq, {}, false, {}};
    ++lock.count;
}

void Grants::on(const Stamp&, const events::Released& e) {
    Grant* grant = locks_[e.lock].find(e.token);
    if (grant && grant->session == e.session) grant->ended = true;
}

void Grants::on(const Stamp&, const events::Cancelled& e) {
    if (e.effect != events::CancelEffect::ReleasedGrant) return;
    Grant* grant = locks_[e.lock].latest();
    if (grant && grant->session == e.session && grant->seq == e.seq) grant->ended = true;
}

void Grants::on(const Stamp&, const events::SessionEnded& e) {
    context_.locks_of.for_each(e.session, locks_, [&](LockId, Lock& lock) {
        Grant* grant = lock.latest();
        if (grant && grant->session == e.session) grant->ended = true;
    });
}

void Grants::on(const Stamp&, const events::HoldEnded& e) {
    Grant* grant = locks_[e.lock].find(e.token);
    if (grant && grant->session == e.session) grant->ended = true;
}

/// GrantEnds judges whether the new cluster waits for the old leases.
void Grants::on(const Stamp&, const Restored&) {
    locks_.for_each([](Lock& lock) {
        if (Grant* grant = lock.latest()) grant->ended = true;
    });
}

void Grants::on(const Stamp& stamp, const events::GrantTold& e) {
    Lock& lock = locks_[e.lock];
    if (lock.forgot(e.token)) return;
    context_.ledger.checked(PropertyId::Grant1);
    Grant* grant = lock.find(e.token);
    if (!grant || grant->session != e.session || grant->seq != e.seq)
        return no_such_grant(stamp, e);
    grant->told = stamp.process;
    if (grant->overtaken_by) overtaken(stamp, e.lock, *grant);
}

void Grants::overtaken(const Stamp& stamp, LockId lock, const Grant& grant) {
    context_.ledger.violated(kinds::grant_lost, stamp, [&] {
        return fmt::format(
            "client {} was told that it holds lock {}{}, and the lock was granted "
            "again{} before the first grant had ended",
            context_.name(grant.told, grant.session), context_.name(lock),
            context_.with(grant.token), context_.with(grant.overtaken_by));
    });
}

void Grants::no_such_grant(const Stamp& stamp, const events::GrantTold& e) {
    context_.ledger.violated(kinds::grant_never_applied, stamp, [&] {
        return fmt::format(
            "client {} was told that its session {} holds lock {}{} for request {}; no "
            "server had applied such a grant",
            context_.name(stamp.process), cite(e.session), context_.name(e.lock),
            context_.with(e.token), cite(e.seq));
    });
}

}  // namespace lockstep::properties
