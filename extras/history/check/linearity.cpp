#include "extras/history/check/linearity.hpp"

#include "core/base/format.hpp"
#include "extras/history/check/checker.hpp"
#include "properties/facts/context.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::history {
namespace {

namespace lin = properties::lin;

/// Set in the number of a lease that no session name identifies. Such a number also contains the
/// number of the process.
constexpr std::uint64_t lease_bit = std::uint64_t{1} << 63;
constexpr int process_bits = 22;
constexpr std::uint64_t process_mask = (std::uint64_t{1} << process_bits) - 1;

/// Formats a time for evidence. Short histories need a finer unit.
std::string time_text(sim::SimTime at) {
    constexpr std::int64_t moment = 100'000'000;
    return at.ns < moment ? text::span_text(Duration{at.ns}) : properties::say(at);
}

LockId lock_id(const OpenCall& call) {
    return LockId(call.lock + 1);
}

}  // namespace

Linearity::Linearity(const Terms& terms, Findings& findings, const Numbering& processes,
                     const Numbering& locks)
    : terms_(terms),
      findings_(findings),
      processes_(processes),
      locks_(locks),
      history_({}, {[this](LockId lock) {
                        const std::string& name = locks_.name_of(lock.value - 1);
                        return name.empty() ? "the lock" : "lock " + name;
                    },
                    [this](SessionId session) { return name_of(session); },
                    [this](LockId lock) {
                        return lock.value <= per_lock_.size() &&
                               per_lock_[lock.value - 1].with_tokens;
                    },
                    time_text}) {
    if (terms.clock_error > 0)
        reason_ =
            "needs times from one clock, because it judges the order of all calls and answers";
    if (terms.permits > 1) reason_ = "judges only locks with one holder";
    if (terms.self_renewing) reason_ = "the renewals are not in the history";
}

/// Evidence counts time from the first line.
sim::SimTime Linearity::at(std::int64_t time) const {
    return sim::SimTime{time == INT64_MAX ? time : time - first_};
}

Linearity::Session& Linearity::add_session(const std::string& name, std::uint32_t process,
                                           SessionId id) {
    named_.emplace(name, sessions_.size());
    return sessions_.emplace_back(Session{name, process, id, -1});
}

Linearity::Session& Linearity::named(const std::string& session, std::uint32_t process) {
    const auto found = named_.find(session);
    if (found != named_.end()) return sessions_[found->second];
    return add_session(session, process, SessionId(sessions_.size() + 1));
}

Linearity::Session* Linearity::session_of(SessionId session) {
    if ((session.value & lease_bit) == 0) return &sessions_[session.value - 1];
    const auto found = adopted_.find(session.value);
    return found == adopted_.end() ? nullptr : &sessions_[found->second];
}

Linearity::SessionId Linearity::next_lease(std::uint32_t process) {
    return SessionId(lease_bit | ++leases_ << process_bits | (process & process_mask));
}

std::string Linearity::name_of(SessionId id) {
    if (const Session* session = session_of(id))
        return fmt::format("process {} (session {})", processes_.name_of(session->process),
                           session->name);
    return "process " + processes_.name_of(static_cast<std::uint32_t>(id.value & process_mask));
}

void Linearity::called(OpenCall& call) {
    if (!on()) return;
    history_.place(call.line);
    if (call.op == Op::Acquire) {
        const SessionId session =
            call.session.empty() ? next_lease(call.process) : named(call.session, call.process).id;
        call.lease = session.value;
        call.explains = history_.acquire(lock_id(call), session, at(call.time)).value;
    } else if (call.op == Op::Release && !call.nested && !call.shared()) {
        const auto held = held_.find(key_of(call));
        // If the lock was never granted, GRANT-1 judges the release.
        if (held == held_.end() || !held->second.session) return;
        held->second.releasing = true;
        call.lease = held->second.session.value;
        call.released = held->second.token.value;
        call.of_another = call.token && per_lock_[call.lock].with_tokens &&
                          call.token.value != held->second.token.value;
        call.explains =
            history_.release(lock_id(call), held->second.session, held->second.token, at(call.time))
                .value;
    } else {
        return;
    }
    look(call.line, call.time);
}

void Linearity::ended(const OpenCall& call, const End& end) {
    if (!on()) return;
    history_.place(end.line);
    const lin::CallId id(call.explains);
    const bool alone = call.lease != 0 && of_one_grant(SessionId(call.lease));
    switch (call.op) {
        case Op::Acquire:
            // A history does not say why an acquire was refused. The reason may have been a limit.
            if (end.kind == Kind::No) history_.turned_away(id, at(end.time));
            if (end.kind == Kind::Unknown) history_.acquire_unknown(id, true, at(end.time));
            if (end.kind == Kind::Ok)
                granted(call, end);
            else if (alone)
                history_.gone(SessionId(call.lease), at(end.time));
            break;
        case Op::Release:
            if (!id) return;
            // A refused release may have taken effect or not. The same holds for a release that
            // names an earlier grant, because many services also answer yes if that grant was lost
            // before. The last grant may then still be released by its own token.
            if (end.kind != Kind::Ok || call.of_another)
                history_.release_unknown(id, at(end.time));
            else
                history_.given_up(id, at(end.time));
            if (call.of_another) break;
            if (alone) history_.gone(SessionId(call.lease), at(end.time));
            // Meanwhile, the process may have been granted the lock again.
            if (const auto held = held_.find(key_of(call));
                held != held_.end() && held->second.token.value == call.released) {
                held->second.asked = true;
                if (alone) held->second.session = SessionId();
                if (end.kind == Kind::Ok) held_.erase(held);
            }
            break;
        case Op::Renew:
            renewed(call, end);
            break;
        default:
            return;
    }
    look(end.line, end.time);
}

void Linearity::renewed(const OpenCall& call, const End& end) {
    SessionId id;
    bool releasing = false;
    if (!call.session.empty()) {
        id = named(call.session, call.process).id;
    } else if (call.lock != no_number && !call.shared()) {
        const auto held = held_.find(key_of(call));
        if (held != held_.end()) {
            id = held->second.session;
            releasing = held->second.releasing;
        }
    }
    if (!id) return;
    const std::int64_t ttl = call.ttl ? call.ttl.value : terms_.ttl;
    if (end.kind == Kind::Ok && ttl > 0) {
        const std::int64_t until = promise(id, call.time, ttl, end.time);
        if (Session* session = session_of(id))
            session->until = session->until == INT64_MAX ? until : std::max(session->until, until);
    }
    // The lease of a lock also ends with its release, which may have come before the renewal.
    if (end.kind == Kind::No && !releasing) history_.over(id, at(end.time));
}

void Linearity::passed_over(const OpenCall& call, const End& end) {
    const SessionId id(call.lease);
    history_.turned_away(lin::CallId(call.explains), at(end.time));
    if (Session* session = session_of(id))
        begin_lease(call, end, session);
    else
        history_.gone(id, at(end.time));
    if (call.nested && call.session.empty()) renewed(call, end);
}

void Linearity::granted(const OpenCall& call, const End& end) {
    if (call.nested || call.shared()) return passed_over(call, end);
    while (per_lock_.size() <= call.lock) per_lock_.emplace_back();
    Lock& lock = per_lock_[call.lock];
    if (!std::exchange(lock.granted, true)) lock.with_tokens = call.token.given;
    if (lock.with_tokens && !call.token)
        return unplaced(call, end, "without a token, although other grants have one",
                        "a token in each grant of the lock");
    const SessionId id(call.lease);
    Session* session = session_of(id);
    const bool named_late = session == nullptr && !call.session.empty();
    if (named_late) {
        if (is_known(call.session))
            return unplaced(call, end, "in an existing session that only the answer names",
                            "the session in the call of the acquire");
        session = &add_session(call.session, call.process, id);
        adopted_.emplace(id.value, sessions_.size() - 1);
    }
    if (is_told_again(call, id, lock)) {
        history_.turned_away(lin::CallId(call.explains), at(end.time));
        if (of_one_grant(id)) history_.gone(id, at(end.time));
        return;
    }
    const bool has_term = session != nullptr && session->until >= 0 && call.ttl;
    const std::int64_t until = begin_lease(call, end, session);
    // Without tokens, the order of the answers counts as the order of the grants. This is right:
    // before the next grant, the holder has received its answer and released the lock, or its lease
    // has ended.
    if (!lock.with_tokens && until <= end.time)
        return unplaced(call, end, "with a lease that had expired before the answer came",
                        "tokens, which give the order of the grants");
    const FencingToken token(lock.with_tokens ? call.token.value : lock.last + 1);
    lock.last = std::max(lock.last, token.value);
    history_.granted(lin::CallId(call.explains), token, at(end.time));
    // The session has a lease of its own. So the TTL of this grant ends only this grant.
    if (has_term)
        history_.hold_ends_after(lock_id(call), id, token, at(bound(call.time, call.ttl.value)),
                                 at(end.time));
    Held& held = held_[key_of(call)];
    if (held.session && of_one_grant(held.session)) history_.gone(held.session, at(end.time));
    held = {id, token, false};
}

/// True if the answer repeats the last grant of the lock. A service may repeat a grant to the
/// session that already has it. If the lines name no sessions, an equal token is enough to
/// recognize the grant.
bool Linearity::is_told_again(const OpenCall& call, SessionId session, const Lock& lock) {
    const auto found = held_.find(key_of(call));
    if (found == held_.end() || found->second.token.value != lock.last) return false;
    const Held& held = found->second;
    if (lock.with_tokens && held.token.value != call.token.value) return false;
    if (held.session == session) return lock.with_tokens || !held.asked;
    return lock.with_tokens && of_one_grant(session) &&
           (!held.session || of_one_grant(held.session));
}

std::int64_t Linearity::begin_lease(const OpenCall& call, const End& end, Session* session) {
    const std::int64_t ttl = call.ttl ? call.ttl.value : terms_.ttl;
    if (session == nullptr) return promise(SessionId(call.lease), call.time, ttl, end.time);
    // The first call that names a session opens it.
    if (session->until < 0) return session->until = promise(session->id, call.time, ttl, end.time);
    return call.ttl ? std::min(session->until, bound(call.time, call.ttl.value)) : session->until;
}

void Linearity::unplaced(const OpenCall& call, const End& end, std::string_view why,
                         std::string_view decided_by) {
    history_.acquire_unknown(lin::CallId(call.explains), true, at(end.time));
    const SessionId id(call.lease);
    if (of_one_grant(id)) history_.gone(id, at(end.time));
    // Later releases by this process may be meant for this grant.
    if (const auto held = held_.find(key_of(call)); held != held_.end() && held->second.session) {
        history_.hold_may_end(lock_id(call), held->second.session, held->second.token,
                              at(end.time));
        if (of_one_grant(held->second.session)) history_.gone(held->second.session, at(end.time));
        held_.erase(held);
    }
    findings_.undecided(PropertyId::Lin1, end.time, {call.line, end.line}, 0, decided_by, [&] {
        const std::string& name = locks_.name_of(call.lock);
        return fmt::format("process {} was granted {} {}, so the order of the grants is unknown",
                           processes_.name_of(call.process),
                           name.empty() ? "the lock" : "lock " + name, why);
    });
}

std::int64_t Linearity::bound(std::int64_t from, std::int64_t ttl) const {
    return ttl <= 0 ? INT64_MAX : add(from, shrink(Duration{ttl}, Ppm{terms_.drift_ppm}).ns);
}

std::int64_t Linearity::promise(SessionId session, std::int64_t from, std::int64_t ttl,
                                std::int64_t now) {
    const std::int64_t until = bound(from, ttl);
    history_.promised(session, at(until), at(now));
    return until;
}

void Linearity::lost(const OpenCall& said) {
    if (!on()) return;
    history_.place(said.line);
    const std::uint64_t last = key_of(said);
    const std::uint64_t first = said.lock == no_number ? last - no_number : last;
    for (auto it = held_.lower_bound(first); it != held_.end() && it->first <= last; ++it) {
        const auto& [key, held] = *it;
        if (!held.session) continue;
        const Session* session = session_of(held.session);
        if (session != nullptr && !said.session.empty() && session->name != said.session) continue;
        lapse(said, key, held);
    }
    look(said.line, said.time);
}

/// The process has reported that it lost this grant. From now on, the service may end the grant at
/// any time.
void Linearity::lapse(const OpenCall& said, std::uint64_t key, const Held& held) {
    const LockId lock(static_cast<std::uint32_t>(key & 0xffff'ffff) + 1);
    history_.hold_may_end(lock, held.session, held.token, at(said.time));
}

void Linearity::look(std::uint64_t line, std::int64_t now) {
    constexpr std::uint64_t look_every = 4'096;
    // The last grants of each lock, and their sessions, are kept even if every call has ended.
    const std::size_t most_kept = 100'000 + 8 * per_lock_.size() + sessions_.size();
    if (const auto& objection = history_.objection()) {
        findings_.violated(PropertyId::Lin1, objection->at.ns + first_, objection->places,
                           [&] { return objection->evidence; });
        over_ = true;
        return;
    }
    if (history_.gave_up() && gave_up_line_ == 0) gave_up_line_ = line;
    if (++told_ % look_every != 0 || history_.kept() < most_kept) return;
    findings_.undecided(PropertyId::Lin1, now, {line}, 0,
                        "a line that ends each call that stays open, even with type unknown", [] {
                            return std::string(
                                "LIN-1 is undecided after this line: a call stays open, so more "
                                "than 100,000 grants and calls would have to be kept");
                        });
    over_ = true;
}

void Linearity::finish(std::int64_t now, std::uint64_t line) {
    if (on()) {
        history_.place(0);
        history_.finish(at(now));
        look(line, now);
    }
    findings_.checked(PropertyId::Lin1, history_.explained());
    // With one clock, LOCK-1 is undecidable only because of refused releases. LIN-1 allows that
    // such a release took effect or not. But the calls may have an explanation in only one of these
    // cases.
    if (const Finding& lock1 = findings_.of(PropertyId::Lock1);
        reason_.empty() && lock1.undecided > 0)
        findings_.undecided(
            PropertyId::Lin1, lock1.doubt.time, lock1.doubt.lines, 0, "the same as for LOCK-1", [] {
                return std::string(
                    "the calls have an explanation only if the refused release freed the lock");
            });
    if (!on() || !history_.gave_up()) return;
    findings_.undecided(
        PropertyId::Lin1, now, {gave_up_line_}, 0, "fewer calls with an unknown outcome", [] {
            return std::string(
                "too many calls have an unknown outcome: not every possible order was tried");
        });
}

std::string Linearity::not_exercised_because() const {
    return reason_.empty() ? "no acquire was answered" : reason_;
}

}  // namespace lockstep::history
