#include "extras/history/check/leases.hpp"

#include "core/base/format.hpp"
#include "extras/history/check/checker.hpp"
#include "extras/history/check/listener.hpp"

#include <algorithm>

namespace lockstep::history {

Leases::Leases(const Terms& terms, Findings& findings, const Numbering& processes,
               const Numbering& locks)
    : terms_(terms),
      findings_(findings),
      process_names_(processes),
      lock_names_(locks),
      error_(2 * terms.clock_error) {}

Leases::Lock Leases::new_lock(std::uint32_t number) {
    lock_count_ = std::max(lock_count_, number + 1);
    Lock lock(terms_.clock_error);
    if (listener_ != nullptr || terms_.permits > 1)
        lock.beliefs.tell([this, number](const Span& span) {
            if (listener_ != nullptr) listener_->believed(number, span);
            if (terms_.permits > 1) settled(number, PropertyId::Belief1, span);
        });
    if (terms_.permits > 1)
        lock.holds.tell(
            [this, number](const Span& span) { settled(number, PropertyId::Lock1, span); });
    return lock;
}

const std::string& Leases::process_name(std::uint32_t number) const {
    return process_names_.name_of(number);
}

std::string Leases::lock_name(std::uint32_t number) const {
    const std::string& name = lock_names_.name_of(number);
    return name.empty() ? "the lock" : "lock " + name;
}

void Leases::called(OpenCall& call, std::int64_t now) {
    if (call.op == Op::Acquire) {
        Lock& lock = at(call.lock);
        call.tokens = lock.tokens.at_call(call.time, call.process, now);
        lock.holds.asks_again(call.process, call.time, now, both_hold(call.lock));
    }
    if (call.op == Op::Release) release_called(call, now);
    any_renewal_ = any_renewal_ || call.op == Op::Renew;
    if (call.lock == no_number) return;
    if (call.op == Op::Write || call.op == Op::Read) use_called(call);
    if (call.op != Op::Renew || !at(call.lock).any_shared) return;
    const Grant* grant = find(call, call.token, call.mode);
    if (grant != nullptr && grant->shared) call.mode = Mode::Shared;
}

void Leases::ended(const OpenCall& call, const End& end) {
    switch (call.op) {
        case Op::Acquire:
            if (end.kind == Kind::Ok) return call.nested ? nest(call, end) : acquired(call, end);
            past(call.process, call.lock).refused = end.kind == Kind::No;
            at(call.lock).tokens.maybe_before(call.tokens);
            if (end.kind == Kind::Unknown) {
                past(call.process, call.lock).unclear = true;
                past(call.process, call.lock).last.latest = INT64_MAX;
            }
            return;
        case Op::Release:
            return release_ended(call, end);
        case Op::Renew:
            if (end.kind == Kind::Ok) return renewed(call, end);
            if (end.kind == Kind::No) return refused_renewal(call, end);
            return;
        case Op::Write:
        case Op::Read:
            if (call.op == Op::Write && wrote_without_grant(call, end)) return;
            if (end.kind == Kind::Ok) return used(call, end);
            return;
        case Op::Lost:
        case Op::Fault:
            return;
    }
}

// Grants.

void Leases::acquired(const OpenCall& call, const End& end) {
    Lock& lock = at(call.lock);
    pass_deadlines(call.lock, end.time);
    hint_at_nesting(call, end);
    lock.any_shared = lock.any_shared || call.shared();
    if (call.token && !call.shared())
        token_rises(call, end, lock);
    else
        lock.tokens.maybe_before(call.tokens);
    ask_anew(call, end, lock);

    Grant grant;
    grant.id = next_grant_++;
    grant.process = call.process;
    grant.token = call.token;
    grant.call_line = call.line;
    grant.line = end.line;
    grant.time = end.time;
    grant.renewed = call.time;
    grant.renewed_line = call.line;
    grant.shared = call.shared();
    grant.latest_end = add(end.time, ttl_of(call));
    begin_lease(grant, call);
    grant.over = deadline_of(grant) <= end.time;
    remember(grant, call, end);
    if (terms_.permits > 1)
        take_permit(call, end, lock);
    else
        overtake(grant, call, end, lock);
    if (!grant.over || terms_.self_renewing) count_holder(lock, grant);
    if (!grant.over) begin_hold(call.lock, grant, end.time, end.line, end.now);
    if (!grant.over || !deadline_ends_belief())
        begin_belief(call.lock, grant, end.time, end.line, end.now);
    if (!terms_.self_renewing) forget_grants(call.lock);
    lock.grants.push_back(grant);
    holders_.insert(key_of(call.process, call.lock));
}

void Leases::begin_lease(Grant& grant, const OpenCall& call) {
    const std::int64_t ttl = ttl_of(call);
    const std::int64_t deadline = ttl > 0 ? add(call.time, shrunk(ttl)) : INT64_MAX;
    any_deadline_ = any_deadline_ || ttl > 0;
    if (call.session.empty()) {
        grant.deadline = deadline;
        grant.ttl = ttl;
        return;
    }
    any_session_ = true;
    grant.session = session_of(call.session);
    Session& session = sessions_[grant.session];
    ++session.grants;
    session.locks.push_back(call.lock);
    if (session.renewed >= 0) {
        // The session already has a lease. So this TTL limits the one grant only.
        if (call.ttl) grant.deadline = deadline;
    } else if (ttl > 0) {
        // The first call that names a session counts as its opening.
        session.renewed = call.time;
        session.renewed_line = call.line;
        session.deadline = deadline;
        session.ttl = ttl;
    }
}

void Leases::remember(const Grant& grant, const OpenCall& call, const End& end) {
    Past& before = past(call.process, call.lock);
    if (call.token) {
        any_token_ = true;
        before.tokens[before.count % before.tokens.size()] = call.token.value;
    }
    ++before.count;
    before.session = call.session;
    before.ended = false;
    before.last = {end.time, end.time, end.line};
    before.shared = grant.shared;
    before.refused = false;
    if (!grant.over || terms_.self_renewing) return;
    // The answer came after the end of the lease, so it may belong to a much older grant. That
    // grant was made before the grant of the current holder.
    before.last.earliest = call.time;
    for (const Grant& other : at(call.lock).grants)
        if (!other.over && error_ == 0)
            before.last.latest = std::min(before.last.latest, other.time - 1);
}

/// Counts a check when the lock goes from one process to another.
void Leases::count_holder(Lock& lock, const Grant& grant) {
    if (lock.last_holder != no_number && lock.last_holder != grant.process) {
        findings_.checked(PropertyId::Lock1);
        findings_.checked(PropertyId::Belief1);
    }
    lock.last_holder = grant.process;
}

/// Keeps expired grants, because their processes may still renew them. If there are too many,
/// forgets the first expired grant.
void Leases::forget_grants(std::uint32_t number) {
    Lock& lock = at(number);
    constexpr std::size_t kept = 16;
    if (lock.grants.size() < kept) return;
    const auto over = std::ranges::find_if(lock.grants, [](const Grant& g) { return g.over; });
    if (over == lock.grants.end()) return;
    judge_takeover(number, *over);
    leave(*over);
    lock.grants.erase(over);
}

Span Leases::span_of(const Grant& grant, std::uint64_t number, std::int64_t from,
                     std::uint64_t line) const {
    Span span;
    span.grant = number;
    span.process = grant.process;
    span.token = grant.token.value;
    span.has_token = grant.token.given;
    span.shared = grant.shared || terms_.permits > 1;
    span.from = from;
    span.from_line = line;
    return span;
}

void Leases::begin_belief(std::uint32_t lock, Grant& grant, std::int64_t from, std::uint64_t line,
                          std::int64_t now) {
    grant.belief = next_grant_++;
    if (terms_.permits > 1) at(lock).believers.begin(grant.belief);
    at(lock).beliefs.begin(span_of(grant, grant.belief, from, line), now, both_believe(lock));
}

void Leases::begin_hold(std::uint32_t lock, Grant& grant, std::int64_t from, std::uint64_t line,
                        std::int64_t now) {
    // The lease has an unknown length, so the service may end it at any time.
    if (terms_.self_renewing && deadline_of(grant) == INT64_MAX) return;
    grant.hold = next_grant_++;
    if (terms_.permits > 1) at(lock).holders.begin(grant.hold);
    at(lock).holds.begin(span_of(grant, grant.hold, from, line), now, both_hold(lock));
}

void Leases::token_rises(const OpenCall& call, const End& end, Lock& lock) {
    const std::uint64_t mine = call.token.value;
    const Mark sure = call.tokens.sure;
    const Mark maybe = lock.tokens.maybe_before(call.tokens);
    // Until the service has said that a grant is over, it may tell its process the same grant
    // again.
    const Past& own = past(call.process, call.lock);
    const bool again = !own.ended && own.session == call.session && own.last_had(call.token);
    const auto text = [&](const Mark& before, std::string_view had) {
        return fmt::format(
            "process {0} was granted {1} with token {2}, but process {3} {4} been granted it with "
            "token {5} before process {0} asked for it",
            process_name(call.process), lock_name(call.lock), mine, process_name(before.process),
            had, before.height.major);
    };
    if (lock.granted > 0) findings_.checked(PropertyId::Lock2);
    const auto twin = std::ranges::find_if(lock.latest, [&](const Mark& m) {
        return m.height.major == mine && !(again && m.process == call.process);
    });
    if (sure.line != 0 && mine <= sure.height.major && !(again && mine == sure.height.major))
        findings_.violated(PropertyId::Lock2, end.time, {sure.line, call.line, end.line},
                           [&] { return text(sure, "had"); });
    else if (twin != lock.latest.end())
        findings_.violated(PropertyId::Lock2, end.time, {twin->line, call.line, end.line}, [&] {
            return fmt::format("processes {} and {} were both granted {} with token {}",
                               process_name(twin->process), process_name(call.process),
                               lock_name(call.lock), mine);
        });
    else if (maybe.line != 0 && mine <= maybe.height.major)
        findings_.undecided(PropertyId::Lock2, end.time, {maybe.line, call.line, end.line},
                            std::abs(call.time - maybe.time) / 2, "",
                            [&] { return text(maybe, "may have"); });
    const Mark mark{{mine, 0}, end.line, end.time, call.process};
    constexpr std::size_t kept = 16;
    if (lock.latest.size() < kept) lock.latest.emplace_back();
    lock.latest[lock.granted++ % kept] = mark;
    lock.tokens.confirmed(mark, end.now);
}

/// The process asked for the lock again and had not released its earlier grant. So it knew or
/// assumed that the earlier grant was over.
void Leases::ask_anew(const OpenCall& call, const End& end, Lock& lock) {
    if (!may_hold(call)) return;
    std::erase_if(lock.grants, [&](Grant& mine) {
        if (mine.process != call.process) return false;
        const bool in_force = !mine.over || terms_.self_renewing;
        if (in_force && mine.shared != call.shared()) return false;
        // A process may have several permits of a semaphore.
        const bool told_again = call.token && mine.token && call.token.value == mine.token.value;
        if (terms_.permits > 1 && !told_again && in_force) return false;
        judge_takeover(call.lock, mine, call.time, call.line);
        lock.beliefs.end(mine.belief, call.time, call.line, Ending::Reacquired, end.now,
                         both_believe(call.lock));
        lock.holds.end(mine.hold, renewed_of(mine), renewed_line_of(mine), Ending::Reacquired,
                       end.now, both_hold(call.lock));
        leave(mine);
        return true;
    });
}

/// The lock was granted to this process. Checks whether the grants of other processes had ended.
void Leases::overtake(const Grant& grant, const OpenCall& call, const End& end, Lock& lock) {
    // If the answer came after the end of the lease, this grant may be older than the other grant.
    const auto after = [&](std::int64_t other) {
        return (grant.over ? call.time : end.time) > other + error_;
    };
    std::erase_if(lock.departed, [&](const Departed& gone) {
        if (gone.process == call.process) return true;
        if (gone.shared && grant.shared) return gone.deadline < end.time - 2 * error_;
        if (!after(gone.time)) return false;
        if (!terms_.self_renewing) findings_.checked(PropertyId::Lock3);
        if (end.time - error_ < gone.deadline)
            early_end(call.lock, gone.process, call.process, gone.deadline - end.time, end.time,
                      {gone.line, gone.renewed_line, gone.lost_line, end.line});
        return true;
    });
    for (Grant& other : lock.grants) {
        const std::int64_t deadline = deadline_of(other);
        if (deadline == INT64_MAX || !after(other.time)) continue;
        if (other.process == grant.process || (other.shared && grant.shared)) continue;
        if (!terms_.self_renewing) findings_.checked(PropertyId::Lock3);
        if (other.overtaken >= 0) continue;
        other.overtaken = end.time;
        other.overtaken_line = end.line;
        other.overtaken_by = call.process;
        other.overtaken_deadline = deadline;
        other.overtaken_renewal = renewed_line_of(other);
    }
}

/// Ends grants whose deadlines have passed. No line reports that a deadline passes.
void Leases::pass_deadlines(std::uint32_t number, std::int64_t now) {
    for (Grant& grant : at(number).grants)
        if (!grant.over && deadline_of(grant) <= now) pass_deadline(number, grant, now);
}

void Leases::pass_deadline(std::uint32_t number, Grant& grant, std::int64_t now) {
    Lock& lock = at(number);
    grant.over = true;
    const std::int64_t deadline = deadline_of(grant);
    const std::uint64_t line = renewed_line_of(grant);
    lock.holds.end(grant.hold, deadline, line, Ending::Deadline, now, both_hold(number));
    if (deadline_ends_belief())
        lock.beliefs.end(grant.belief, deadline, line, Ending::Deadline, now, both_believe(number));
}

bool Leases::is_about(const Grant& grant, std::uint32_t process,
                      const Maybe<std::uint64_t>& token) {
    return grant.process == process && (!token || !grant.token || grant.token.value == token.value);
}

Leases::Grant* Leases::find(const OpenCall& call, const Maybe<std::uint64_t>& token,
                            const Maybe<Mode>& mode) {
    Grant* other_mode = nullptr;
    for (Grant& grant : at(call.lock).grants) {
        if (!is_about(grant, call.process, token)) continue;
        if (grant.shared == (mode.value == Mode::Shared)) return &grant;
        other_mode = &grant;
    }
    return mode ? nullptr : other_mode;
}

std::int64_t Leases::taken_until(std::uint32_t number) const {
    const Lock& lock = at(number);
    if (std::ssize(lock.grants) < terms_.permits) return lock.freed;
    const auto end_of = [&](const Grant& grant) {
        return terms_.self_renewing ? INT64_MAX : std::max(deadline_of(grant), grant.latest_end);
    };
    if (terms_.permits == 1) {
        std::int64_t until = lock.freed;
        for (const Grant& grant : lock.grants) until = std::max(until, end_of(grant));
        return until;
    }
    std::vector<std::int64_t> ends(lock.grants.size());
    std::ranges::transform(lock.grants, ends.begin(), end_of);
    const auto last_permit = ends.end() - terms_.permits;
    std::ranges::nth_element(ends, last_permit);
    return std::max(lock.freed, *last_permit);
}

/// The process released or lost the grant at this time.
void Leases::remove(std::uint32_t number, std::size_t position, std::int64_t time) {
    Lock& lock = at(number);
    lock.freed = std::min(time, taken_until(number));
    const std::uint32_t process = lock.grants[position].process;
    if (std::ranges::count(lock.grants, process, &Grant::process) == 1)
        holders_.erase(key_of(process, number));
    leave(lock.grants[position]);
    lock.grants.erase(lock.grants.begin() + static_cast<std::ptrdiff_t>(position));
}

// Releases.

void Leases::release_called(OpenCall& call, std::int64_t now) {
    pass_deadlines(call.lock, call.time);
    Lock& lock = at(call.lock);
    Grant* grant = find(call, call.token, call.mode);
    call.matched = grant != nullptr;
    // The process gives up its grant of this lock, even if the release names another token.
    // In a semaphore, the token says which permit is meant.
    if (grant == nullptr && (terms_.permits == 1 || terms_.reentrant))
        grant = find(call, {}, call.mode);
    // The process may have reported the lock as lost before. Its release may still free the lock in
    // the service, so a later grant to another process does not show an early end.
    std::erase_if(lock.departed, [&](const Departed& d) { return d.process == call.process; });
    if (grant == nullptr) return;
    if (grant->shared) call.mode = Mode::Shared;
    call.nested = --grant->depth > 0;
    if (call.nested) return;
    hint_at_renewals(call, *grant);
    judge_takeover(call.lock, *grant, call.time, call.line);
    call.grant = grant->hold;
    // If another process got the lock, LOCK-3 has judged the loss.
    if (grant->overtaken < 0) call.deadline = deadline_of(*grant);
    // If the release names no token, the token of the grant counts.
    if (!call.token && grant->token) call.token = grant->token;
    lock.beliefs.end(grant->belief, call.time, call.line, Ending::Release, now,
                     both_believe(call.lock));
    lock.holds.asked(grant->hold, call.time, call.line, deadline_of(*grant), now,
                     both_hold(call.lock));
    remove(call.lock, static_cast<std::size_t>(grant - lock.grants.data()), call.time);
}

void Leases::release_ended(const OpenCall& call, const End& end) {
    if (call.grant != 0) {
        const Reading reading = end.kind == Kind::Ok   ? Reading::Plain
                                : end.kind == Kind::No ? Reading::Refused
                                                       : Reading::Unknown;
        at(call.lock).holds.answered(call.grant, reading, end.line, end.now, both_hold(call.lock));
    }
    if (end.kind == Kind::No && call.matched && call.deadline != INT64_MAX &&
        end.time + error_ < call.deadline && !terms_.lost_is_exact)
        findings_.warn("release-refused", call.deadline - end.time, [&] {
            return Evidence{end.time,
                            fmt::format("the release of {} was refused {} before the lease could "
                                        "expire; the service may have lost the lock",
                                        lock_name(call.lock), span_text(call.deadline - end.time)),
                            {call.line, end.line}};
        });
    if (end.kind != Kind::Ok) return;
    Past& own = past(call.process, call.lock);
    if (!call.nested && (!call.token || own.last_had(call.token))) own.ended = true;
    if (call.matched)
        findings_.checked(PropertyId::Grant1);
    else
        no_such_grant(call, end);
}

/// Checks whether this process was ever granted the lock with this token.
void Leases::no_such_grant(const OpenCall& call, const End& end) {
    const Past& before = past(call.process, call.lock);
    if (before.unclear) return;
    const std::uint64_t kept = std::min<std::uint64_t>(before.count, before.tokens.size());
    bool granted = before.count > 0;
    if (call.token && kept > 0) {
        const auto last = before.tokens.begin() + static_cast<std::ptrdiff_t>(kept);
        granted = std::find(before.tokens.begin(), last, call.token.value) != last;
        // Older tokens are not kept. A lower token may be one of them.
        const std::uint64_t oldest = *std::min_element(before.tokens.begin(), last);
        granted = granted || (before.count > kept && call.token.value < oldest);
    }
    // A process without a grant may read with a token that another process gave to it. Many
    // services also answer yes if a process releases a lock that it does not hold.
    if (before.count == 0 && (call.op != Op::Release || !call.token)) return;
    findings_.checked(PropertyId::Grant1);
    if (granted) return;
    findings_.violated(PropertyId::Grant1, end.time, {call.line, end.line}, [&] {
        const std::string token =
            call.token ? fmt::format(" with token {}", call.token.value) : std::string();
        const std::string what = call.op == Op::Release
                                     ? fmt::format("released {}{}", lock_name(call.lock), token)
                                     : fmt::format("made a {}{}", to_string(call.op), token);
        return fmt::format("process {} {}, but no line of the history grants it this token",
                           process_name(call.process), what);
    });
}

void Leases::used(const OpenCall& call, const End& end) {
    if (call.lock == no_number || !call.token) return;
    no_such_grant(call, end);
}

void Leases::finish(std::int64_t now) {
    last_time_ = now;
    judge_first_writes();
    for (std::uint32_t lock = 0; lock < lock_count_; ++lock) {
        pack(most_unpacked);
        for (Grant& grant : at(lock).grants) judge_takeover(lock, grant);
        // Some deadlines lie after the end of the history.
        for (Grant& grant : at(lock).grants)
            if (!grant.over && deadline_of(grant) != INT64_MAX) pass_deadline(lock, grant, now);
        at(lock).beliefs.finish(both_believe(lock));
        at(lock).holds.finish(both_hold(lock));
    }
}

}  // namespace lockstep::history
