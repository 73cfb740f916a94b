#pragma once

#include "harness/run.hpp"
#include "properties/facts/run_state.hpp"
#include "properties/facts/worker_ids.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::repro {

/// A position in Outcome::log.
using Place = std::size_t;
inline constexpr Place nowhere = SIZE_MAX;

/// One sending of a renewal, or of a request to open a session, and what became of it.
struct RenewalTale {
    SendingNo sending;
    Place sent = nowhere;
    /// Receipt by the server that answered; without an answer, the last receipt.
    Place received = nowhere;
    Place answered = nowhere;
    sim::ProcessId server;
    Term term;  ///< term of the leader that answered
};

/// A leader's proposal to end a session.
struct ProposalTale {
    Place at = nowhere;
    sim::ProcessId server;
    Term term;
    LogIndex index;
};

struct SessionTale {
    SessionId id;
    sim::ProcessId client;
    Duration ttl{};
    Place open_sent = nowhere;  ///< the client's first request to open the session
    Place opened = nowhere;
    Place told = nowhere;
    std::vector<RenewalTale> renewals;
    std::vector<ProposalTale> proposals;
    Place ended = nowhere;
    events::EndReason reason = events::EndReason::Expired;
    Term end_term;
    LogIndex end_index;
    Place passed = nowhere;      ///< last time that the client's own deadline passed
    sim::ProcessId worker = {};  ///< for its name: `client`, or one of its workers
};

/// One grant of a lock, as the servers saw it and as the client saw it.
struct HoldTale {
    LockId lock;
    SessionId session;
    FencingToken token;
    sim::ProcessId client;
    Place granted = nowhere;
    Place told = nowhere;
    /// The servers applied a release, a cancellation, or the end of the hold or session.
    Place freed = nowhere;
    /// The client released the lock, learned of the loss, stopped, or passed its deadline.
    Place belief_end = nowhere;
    /// When the client noticed this. Later than `belief_end` if it did not notice its deadline.
    Place noticed = nowhere;
    sim::ProcessId worker = {};  ///< for its name: `client`, or one of its workers

    /// Some services report no grants. The hold then begins when its client learns of it.
    Place began() const { return granted != nowhere ? granted : told; }
};

struct PauseTale {
    sim::ProcessId process;
    Place from = nowhere;
    Place to = nowhere;
    std::uint32_t strand = 0;
    sim::ClockMode clock = sim::ClockMode::Runs;
};

/// A span in which a process is down, a link has trouble, or a fault is active.
struct SpanTale {
    sim::ProcessId process;
    Place from = nowhere;
    Place to = nowhere;
    sim::ProcessId peer = {};
    std::uint32_t fault = 0;
};

struct LeaderTale {
    sim::ProcessId server;
    Term term;
    Place from = nowhere;
    Place to = nowhere;
    sim::ProcessId failover_from = {};
};

/// What happened to whom in a run, collected in one pass over the log. If a service reports only
/// some events, the rest stays empty. Refers to the outcome, which must outlive the chronicle.
class Chronicle {
public:
    explicit Chronicle(const harness::Outcome& outcome);

    const harness::Outcome& outcome() const { return outcome_; }
    const harness::LoggedEvent& at(Place place) const { return outcome_.log[place]; }
    std::size_t size() const { return outcome_.log.size(); }
    /// Returns the simulated time of the place. For `nowhere`, returns the time of the last record.
    sim::SimTime time(Place place) const;
    sim::ProcessId process(Place place) const { return outcome_.log[place].process; }
    /// For its name: that process, or one of its workers.
    sim::ProcessId actor(Place place) const;
    template <class E>
    const E* event(Place place) const {
        if (place >= size()) return nullptr;
        const auto* event = std::get_if<events::Event>(&at(place).what);
        return event != nullptr ? std::get_if<E>(event) : nullptr;
    }
    template <class E>
    const E* world_event(Place place) const {
        if (place >= size()) return nullptr;
        const auto* event = std::get_if<sim::WorldEvent>(&at(place).what);
        return event != nullptr ? std::get_if<E>(event) : nullptr;
    }
    /// Returns null unless the record is a note of this kind.
    const harness::MessageLine* note(Place place, world::NoteKind kind) const {
        const auto* line =
            place < size() ? std::get_if<harness::MessageLine>(&at(place).what) : nullptr;
        return line != nullptr && line->is_note && line->note == kind ? line : nullptr;
    }
    /// Returns the place of the event with this ordinal, or `nowhere` if there is none.
    Place of_ordinal(std::uint64_t ordinal) const;
    /// Returns the last place at or before this time, or `nowhere` if there is none.
    Place last_by(sim::SimTime time) const;

    const std::map<SessionId, SessionTale>& sessions() const { return sessions_; }
    const SessionTale* session(SessionId id) const;
    const std::vector<HoldTale>& holds() const { return holds_; }
    /// Returns the holds of one session, as indexes into `holds()`.
    const std::vector<std::size_t>& holds_of(SessionId id) const;
    const std::vector<PauseTale>& pauses() const { return pauses_; }
    const std::vector<SpanTale>& downs() const { return downs_; }
    /// Troubles of links. `peer` is the process at the other end.
    const std::vector<SpanTale>& troubles() const { return troubles_; }
    const std::vector<SpanTale>& faults() const { return faults_; }
    const std::vector<LeaderTale>& leaders() const { return leaders_; }
    const std::vector<Place>& broken() const { return broken_; }  ///< AssumptionBroken events
    Place healed() const { return healed_; }
    /// Returns where the message with this number was first sent, or `nowhere` if that is unknown.
    Place sending_of(std::uint64_t message) const;

    /// Returns the last grant with that token up to the place, or null. `lock` limits the search to
    /// one lock.
    const HoldTale* hold(FencingToken token, Place before, LockId lock = {}) const;
    /// Returns why a server ended a session at this place, if that was not its lease. Otherwise
    /// returns "".
    std::string eviction(Place ended) const;
    /// Returns the client of a session. Returns an empty id if no event names the client.
    sim::ProcessId client_of(SessionId session) const;
    sim::ProcessId worker_of(SessionId session) const;
    /// Returns the leader with the highest term at that place, or null if no server leads.
    const LeaderTale* leader_at(Place place) const;
    /// True if a leader was elected after the one place and before the other.
    bool elected_between(Place from, Place to) const;
    /// If the process is stopped or fully paused at the place, returns where that began. Otherwise
    /// returns `nowhere`.
    Place still_since(sim::ProcessId process, Place place) const;

private:
    void add_holds(const properties::RunState& state);
    RenewalTale& renewal(SessionTale& session, SendingNo sending);

    void on(Place, const events::SteppedDown&);
    void on(Place, const events::OpenSent&);
    void on(Place, const events::SessionOpened&);
    void on(Place, const events::SessionTold&);
    void on(Place, const events::RenewalSent&);
    void on(Place, const events::RenewalReceived&);
    void on(Place, const events::RenewalAnswered&);
    void on(Place, const events::ExpiryProposed&);
    void on(Place, const events::SessionEnded&);
    void on(Place, const events::AcquireCalled&);
    void on(Place, const events::GrantTold&);
    void on(Place, const sim::Paused&);
    void on(Place, const sim::Resumed&);
    void on(Place, const sim::ProcessStarted&);
    void on(Place, const sim::ProcessStopped&);
    void on(Place, const sim::DeadlinePassed&);
    void on(Place, const events::DeadlineMoved&);
    void on(Place, const sim::FaultStarted&);
    void on(Place, const sim::FaultEnded&);
    void on(Place, const sim::LinkTroubled&);
    void on(Place, const sim::AssumptionBroken&);
    void on(Place, const sim::Healed&);
    template <class E>
    void on(Place, const E&) {}

    const harness::Outcome& outcome_;
    properties::WorkerIds workers_;
    std::vector<Place> ordinals_;  ///< places of event 1, 2, ...
    std::vector<std::pair<std::uint64_t, Place>> sendings_;
    std::map<SessionId, SessionTale> sessions_;
    std::map<std::pair<sim::ProcessId, Nonce>, Place> openings_;
    std::vector<HoldTale> holds_;
    std::map<SessionId, std::vector<std::size_t>> holds_of_;  ///< indexes into `holds_`
    std::vector<PauseTale> pauses_;
    std::vector<SpanTale> downs_;
    std::vector<SpanTale> troubles_;
    std::vector<SpanTale> faults_;
    std::vector<LeaderTale> leaders_;
    std::vector<Place> broken_;
    Place healed_ = nowhere;
};

}  // namespace lockstep::repro
