#pragma once

#include "core/events/event.hpp"
#include "properties/facts/ledger.hpp"
#include "properties/facts/setup.hpp"
#include "sim/world_events.hpp"

#include <memory>

namespace lockstep::properties {

class Hindrances;
struct Testimony;

/// Checks all properties on one run. Pass every event in the order of the run, then call `finish`.
///
///     Suite suite(setup, ledger);
///     suite.on(Stamp{at, process, ordinal}, event);   // each event, with growing ordinals
///     suite.finish(end);
///     for (const Report& report : decide(ledger)) ...
///
/// The cost of an event depends only on what the event changes. In a steady state nothing is
/// allocated. Events that contradict each other are violations, never failed assertions, because
/// they come from the service under test.
class Suite {
public:
    /// Opens a page of the ledger, which must outlive the suite.
    Suite(const Setup& setup, Ledger& ledger, const PageTerms& terms = {});
    ~Suite();
    Suite(Suite&&) noexcept;
    Suite& operator=(Suite&&) noexcept;

    void on(const Stamp& stamp, const events::Event& event);
    void on(const Stamp& stamp, const sim::WorldEvent& event);
    void on(const Stamp& stamp, const Testimony& testimony);

    /// Ends the run. Everything that is overdue by now is a violation. Call this once.
    void finish(sim::SimTime end);
    /// Records the excuses that only the end of a run shows. `finish` does that, too, so only a run
    /// that is cut short needs this call.
    void close();

    const Hindrances& hindrances() const;

private:
    struct Checkers;
    std::unique_ptr<Checkers> checkers_;
};

}  // namespace lockstep::properties
