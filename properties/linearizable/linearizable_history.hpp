#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "properties/facts/violation_kind.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// Checks whether the calls and answers of locks have a sequential explanation. This code knows
/// nothing about events or files: the caller reports the history here, call by call.
namespace lockstep::properties::lin {

/// Identifies a call from its report until the report of its outcome. Zero means no call.
using CallId = Strong<struct LinCallTag, std::uint64_t>;

struct Rules {
    /// True if a lock may stay closed for a while after its holder's session ended. During this
    /// time, acquires are refused although nobody holds the lock.
    bool lock_delay = false;
    /// The service ends a grant by itself, but never earlier than this time after the grant. Zero:
    /// the service does not end grants by itself.
    Duration hold_least;
};

/// How evidence names things. If a function is missing, evidence uses the number.
struct EvidenceNames {
    std::function<std::string(LockId)> lock;        ///< "lock job"
    std::function<std::string(SessionId)> session;  ///< "session 7", or the session's client
    /// True if the history contains the tokens of this lock. If not, evidence does not mention
    /// them.
    std::function<bool(LockId)> has_tokens;
    std::function<std::string(sim::SimTime)> time;  ///< "1.250000 s"
};

/// Why the history has no sequential explanation.
struct Objection {
    sim::SimTime at;
    LockId lock;           ///< zero if a session as a whole is concerned
    std::string evidence;  ///< a sentence for people: what cannot be ordered, and why
    /// The places in the source that the evidence refers to (see `History::place`), in the order of
    /// the text.
    std::vector<std::uint64_t> places;
    const ViolationKind* kind = nullptr;
};

/// A history of calls and answers. Report everything in the order in which it happened: `now` never
/// decreases. Events of the same time overlap, and any order that explains them is accepted. If one
/// event depends on another, report it after the other. For example, a release depends on the
/// answer that gave its token.
///
///     History history({});
///     const CallId call = history.acquire(lock, session, at(1));
///     history.granted(call, FencingToken(7), at(2));
///     history.finish(at(9));
///     if (history.objection()) ...
///
/// For each lock, the explained object is either free or held by (session, token). The steps mean:
///
///   granted    the lock was free, and the token is higher than every earlier one
///   refused    somebody held the lock, or it was in its lock delay
///   released   the session held the lock with that token, and released it
///   not_held   the session did not hold the lock with that token
///   given_up   the session does not hold the lock with that token now
///   end        the session ends and frees all its locks in one step. Afterwards, nothing is
///              granted to it, and it releases nothing
///
/// Each step lies between its call and its answer. A session ends at or after the bound of its
/// lease, or at or after the time from which it may end for another reason. An acquire of unknown
/// outcome may have been granted at any time after its call, or never. A release of unknown outcome
/// may have released the lock or not.
///
/// The first objection is kept, and nothing is judged after it. An objection is made as soon as no
/// later report can change it. For a grant, this is the next instant. For a refusal, this is when
/// every call that began before the refusal's answer has its outcome. Therefore a call that never
/// gets an outcome keeps everything after it in memory. Everything else is forgotten as soon as it
/// can no longer matter.
class History {
public:
    explicit History(Rules rules, EvidenceNames names = {});
    ~History();
    History(History&&) noexcept;
    History& operator=(History&&) noexcept;

    /// Sets the place of the following reports in the source, for example a line number. Evidence
    /// refers to it. Zero, the initial value, means no place.
    void place(std::uint64_t place);

    // Sessions. A session exists from its first mention on.
    /// The service promised that the session does not expire before this instant.
    void promised(SessionId session, sim::SimTime not_before, sim::SimTime now);
    /// From now on the session may end at any time, whatever the service promised. Its client
    /// closes it or has given it up.
    void may_end(SessionId session, sim::SimTime now);
    /// A server said that the session has ended.
    void over(SessionId session, sim::SimTime now);
    /// No more calls come from this session, because its client is dead. The session has not ended.
    /// The outcomes of its open calls must still be reported.
    void gone(SessionId session, sim::SimTime now);
    /// A clock is wrong. From now on, earlier and later promises do not count, and neither does the
    /// minimum time of a hold.
    void promises_void(sim::SimTime now);

    // Acquires. Report a call, then one outcome.
    CallId acquire(LockId lock, SessionId session, sim::SimTime now);
    void granted(CallId call, FencingToken token, sim::SimTime now);
    /// The acquire was refused, because somebody held the lock.
    void refused(CallId call, sim::SimTime now);
    /// The service rejected the request without looking at the lock.
    void turned_away(CallId call, sim::SimTime now);
    /// The outcome will never be known. `given_back`: if the lock was granted, somebody may have
    /// released it at any time afterwards, for example a cancel that is still on its way.
    void acquire_unknown(CallId call, bool given_back, sim::SimTime now);

    // Releases. Report a call, then one outcome.
    CallId release(LockId lock, SessionId session, FencingToken token, sim::SimTime now);
    void released(CallId call, sim::SimTime now);
    void not_held(CallId call, sim::SimTime now);
    /// The hold has ended, by this release or by something earlier. The service does not say which.
    void given_up(CallId call, sim::SimTime now);
    void release_unknown(CallId call, sim::SimTime now);
    /// From now on this grant may end at any time, as by a release of unknown outcome.
    void hold_may_end(LockId lock, SessionId session, FencingToken token, sim::SimTime now);
    /// Like `hold_may_end`, but from the time `from` on, which may be in the future. For grants
    /// that have a time limit of their own.
    void hold_ends_after(LockId lock, SessionId session, FencingToken token, sim::SimTime from,
                         sim::SimTime now);

    /// Reports that time has passed. Judges everything that is certain by now. Every other report
    /// does this, too.
    void advance(sim::SimTime now);
    /// Ends the history. Calls without an outcome stay unknown. Call this once.
    void finish(sim::SimTime now);

    const std::optional<Objection>& objection() const;
    /// True if the calls of unknown outcome may have happened in too many ways to try them all.
    /// Then an explanation may exist that was not tried, and nothing more is judged.
    bool gave_up() const;
    /// How many answers were explained so far.
    std::uint64_t explained() const;
    /// How many grants and calls are kept in memory.
    std::size_t kept() const;

private:
    struct Judge;
    std::unique_ptr<Judge> judge_;
};

}  // namespace lockstep::properties::lin
