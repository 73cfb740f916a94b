#pragma once

#include "core/base/flat_map.hpp"
#include "core/base/format.hpp"
#include "core/base/strong.hpp"
#include "scenarios/world/recorder.hpp"

#include <string_view>
#include <utility>

namespace lockstep::world {

/// Reports what happens in your own lock service. Turns each report into the events that
/// properties, marks and stories use (core/events). Each run has one Reporter for all clients and
/// servers, because sessions and changes are counted over the whole run.
///
/// Here, a session is the life of one acquire. The client draws a new session when it asks, and the
/// session ends with the grant. Clients report automatically, through GuestClient. Servers may
/// report as well. The service's ServiceFace must say what they report:
/// * `reports_grants`: grants, queues and their ends. This is evidence for LOCK-1, LOCK-2, LOCK-3,
///   LOCK-4, LOCK-5, GRANT-1 and LIVE-3.
/// * `reports_leaders`: who leads. This is evidence for RAFT-1, LIVE-1 and AVAIL-1.
///
/// Each change must be reported once, at the moment of the decision, by the server that decides.
class Reporter {
public:
    explicit Reporter(Recorder& recorder, bool has_tokens = true)
        : recorder_(recorder), has_tokens_(has_tokens) {}
    Reporter(const Reporter&) = delete;
    Reporter& operator=(const Reporter&) = delete;

    /// Adds a line to the story of the run, in the service's own words, such as "the lease file of
    /// job has stood still for 10 s". The text is formatted only if notes are kept, so the
    /// arguments must have no side effects.
    template <class... Args>
    void note(sim::ProcessId process, fmt::format_string<Args...> format, Args&&... args) {
        recorder_.note(process, format, std::forward<Args>(args)...);
    }

    /// Like `note`, for a rare turn of events that even a short story must tell.
    void milestone(sim::ProcessId process, std::string_view text) {
        recorder_.note_as(NoteKind::Milestone, process, "{}", text);
    }

    /// For a note whose text is costly, or that stories must find by its kind.
    bool keeps_notes() const { return recorder_.keeps_notes(); }
    void note_as(NoteKind kind, sim::ProcessId process, std::string_view text,
                 const properties::Mentions& about = {}) {
        recorder_.add_note(process,
                           {kind, std::string(text), about, static_cast<std::uint64_t>(kind)});
    }

    /// Call this just before expired() if the session ends for another reason than its lease. The
    /// story then gives this reason, such as "its agent failed the health check".
    void evicts(sim::ProcessId server, std::string_view reason);

    /// Checks a promise of your own, such as "applied-is-committed". If it does not hold, the run
    /// violates OWN-1 and goes on. The name is a part of the failure's fingerprint, so keep it
    /// stable. The evidence is formatted only for a violation. Returns `holds`.
    template <class... Args>
    bool check(sim::ProcessId process, std::string_view promise, bool holds,
               fmt::format_string<Args...> evidence, Args&&... args) {
        recorder_.checked();
        if (!holds)
            recorder_.violated(promise, process,
                               fmt::format(evidence, std::forward<Args>(args)...));
        return holds;
    }

    /// Returns the token that stands for a grant in events. For a lock without tokens, this is the
    /// grant's number in the order in which grants are reported.
    FencingToken name_of(SessionId session, FencingToken token);
    /// The same for a client that now learns of its grant.
    FencingToken tell(SessionId session, FencingToken token);

    // Clients.
    SessionId new_session() { return SessionId(++sessions_); }
    SendingNo new_sending() { return SendingNo(++sendings_); }
    void testify(sim::ProcessId process, const properties::Testimony& testimony) {
        recorder_.testify(process, testimony);
    }
    void emit(sim::ProcessId process, const events::Event& event) {
        recorder_.emit(process, event);
    }

    // For servers, if they report. `session` comes with the client's request (GuestClient::Ask).
    void leads(sim::ProcessId server, Term term);
    void granted(sim::ProcessId server, LockId lock, SessionId session, FencingToken token);
    /// `position` is the number of other waiters that come first.
    void queued(sim::ProcessId server, LockId lock, SessionId session, std::uint64_t position);
    void released(sim::ProcessId server, LockId lock, SessionId session, FencingToken token);
    /// The lease expired, and everything that the session held is free.
    void expired(sim::ProcessId server, SessionId session);
    /// A waiter cancelled its request, or the server removed it from the queue.
    void left_queue(sim::ProcessId server, LockId lock, SessionId session);

    /// Each session makes only one request.
    static constexpr RequestSeq seq{1};

private:
    LogIndex next_index() { return LogIndex(++changes_); }

    Recorder& recorder_;
    const bool has_tokens_;
    struct Name {
        FencingToken number;
        bool told = false;  ///< the client has learned of the grant
    };
    FlatMap<SessionId, Name> names_;  ///< for grants without tokens
    std::uint64_t grants_ = 0;        ///< number of these grants
    std::uint64_t sessions_ = 0;
    std::uint64_t sendings_ = 0;
    std::uint64_t changes_ = 0;
};

}  // namespace lockstep::world
