#pragma once

#include "core/base/format.hpp"
#include "core/events/event.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/world/note.hpp"
#include "sim/world.hpp"

#include <array>
#include <concepts>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::properties {
class Ledger;
class LedgerPage;
struct Testimony;
struct ViolationKind;
}  // namespace lockstep::properties

namespace lockstep::world {

/// In place of a Raft group: the run has no shards, or the event concerns no single group.
inline constexpr std::uint32_t no_group = properties::GroupStamp::no_group;

/// When and where something happened. `ordinal` counts the events of a run from 1.
struct Stamp {
    sim::SimTime at;
    sim::ProcessId process;
    std::uint64_t ordinal = 0;
    std::uint32_t group = no_group;
    sim::ProcessId worker = {};  ///< zero unless it concerns one of several workers of the process
};

inline properties::GroupStamp in_group(const Stamp& stamp) {
    return {{stamp.at, stamp.process, stamp.ordinal}, stamp.group};
}

/// Receives every event of a run, in order. Observers are properties, marks, the resolver of roles,
/// and logs.
class Observer {
public:
    virtual ~Observer() = default;
    virtual void on_event(const Stamp& stamp, const events::Event& event) = 0;
    virtual void on_world_event(const Stamp& stamp, const sim::WorldEvent& event) = 0;
    /// A message was sent. Called only while messages are traced. `dropped` is the reason why the
    /// message will not arrive, or null.
    virtual void on_message(sim::SimTime /*at*/, const sim::Envelope& /*message*/,
                            sim::SimTime /*arrives*/, const char* /*dropped*/) {}
    /// A program received the message. Called only while messages are traced.
    virtual void on_message_taken(sim::SimTime /*at*/, const sim::Envelope& /*message*/) {}
    /// A disk has completed an operation. Called only while disks are traced.
    virtual void on_disk(sim::ProcessId /*process*/, std::uint32_t /*operation*/) {}
    /// A service has written a note for people (see Reporter::note). Called only if notes are kept.
    virtual void on_note(sim::SimTime /*at*/, sim::ProcessId /*process*/, const Note& /*note*/) {}
    /// True if on_event need not be called for this kind of event. Recorder::add asks once.
    virtual bool ignores_kind(std::size_t /*kind*/) const { return false; }
    virtual void on_testimony(const Stamp& /*stamp*/, const properties::Testimony& /*testimony*/) {}
};

/// True for the kinds that every replica reports for every log entry. Most events are of these.
bool is_replication(std::size_t kind);
/// True for the kinds of replication and for PointReached. They change no lock and no leader.
bool is_routine(std::size_t kind);

/// The single stream of events of a run. Stamps each event with simulated time and process, adds
/// the event to the digest as 64-bit words, and passes it to the observers. Stores no events.
/// Also owns the ledger of the run, because each part of a run has the recorder.
class Recorder final : public sim::Listener {
public:
    Recorder();
    ~Recorder() override;
    Recorder(const Recorder&) = delete;
    Recorder& operator=(const Recorder&) = delete;

    /// Call this before the first event. The world must outlive the use of the recorder.
    void attach(sim::World& world) { world_ = &world; }
    /// Observers receive each event in the order in which they were added.
    void add(Observer& observer);

    void emit(sim::ProcessId process, const events::Event& event) {
        emit(process, event, no_group);
    }
    void emit(sim::ProcessId process, const events::Event& event, std::uint32_t group);
    /// Tells the checkers what no event shows. This does not change the run or its digest.
    void testify(sim::ProcessId process, const properties::Testimony& testimony);

    /// Notes are for logs that people read. They are not events and not part of the digest. A run
    /// must not depend on whether they are kept.
    void keep_notes(bool keep) { keeps_notes_ = keep; }
    /// Formats the text only if notes are kept, so the arguments must have no side effects.
    template <class... Args>
    void note(sim::ProcessId process, fmt::format_string<Args...> format, Args&&... args) {
        note_as(NoteKind::Plain, process, format, std::forward<Args>(args)...);
    }
    template <class... Args>
    void note_as(NoteKind kind, sim::ProcessId process, fmt::format_string<Args...> format,
                 Args&&... args) {
        if (keeps_notes_) add_note(process, note_of(kind, format, std::forward<Args>(args)...));
    }
    /// Does nothing unless notes are kept.
    void add_note(sim::ProcessId process, const Note& note);
    bool keeps_notes() const { return keeps_notes_; }

    properties::Ledger& ledger() const { return *ledger_; }
    /// The page of the audits and of the tested service. Like notes, its entries change no run.
    properties::LedgerPage& page() const { return page_; }
    /// Counts a check of a promise of the tested service (OWN-1).
    void checked();
    /// Records that the process breaks such a promise. Its name becomes a part of the fingerprint,
    /// in lower case and with dashes for all other signs than letters and digits.
    void violated(std::string_view promise, sim::ProcessId process, std::string_view evidence);
    /// Records the objection of an audit.
    void violated(const properties::ViolationKind& kind, sim::ProcessId process,
                  std::string_view evidence, const properties::Mentions& about = {});
    /// False once an audit of this property has found more than an early warning.
    bool audits(properties::PropertyId id) const {
        return !audits_ended_[static_cast<std::size_t>(id)];
    }

    void on_world_event(sim::SimTime at, sim::ProcessId process,
                        const sim::WorldEvent& event) override;
    void on_point(sim::SimTime at, sim::ProcessId process, std::uint32_t point) override;
    void on_message(sim::SimTime at, const sim::Envelope& message, sim::SimTime arrives,
                    const char* dropped) override;
    void on_message_taken(sim::SimTime at, const sim::Envelope& message) override;
    void on_disk(sim::SimTime at, sim::ProcessId process, std::uint32_t operation) override;

    std::uint64_t events() const { return ordinal_; }

private:
    static constexpr std::uint64_t events_per_instant = 1'000'000;

    Stamp stamp(sim::SimTime at, sim::ProcessId process) { return {at, process, ++ordinal_}; }
    void count(sim::SimTime now);
    /// Returns no process for a number that the world does not know.
    sim::ProcessId known(sim::ProcessId process) const;
    /// Returns the evidence of a breach. It begins with the process's name, and ends with the note.
    std::string tell_breach(sim::ProcessId process, bool is_culprit, std::string_view promise,
                            std::string_view evidence, bool is_noted);

    sim::World* world_ = nullptr;
    std::vector<Observer*> observers_;
    std::uint64_t ordinal_ = 0;
    sim::SimTime instant_;
    std::uint64_t before_ = 0;  ///< events before the current instant
    bool keeps_notes_ = false;
    std::array<std::vector<Observer*>, events::event_kinds> by_kind_;
    const std::unique_ptr<properties::Ledger> ledger_;
    properties::LedgerPage& page_;
    std::array<bool, properties::property_count> audits_ended_{};
};

}  // namespace lockstep::world
