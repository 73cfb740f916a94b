#pragma once

#include "core/events/event.hpp"
#include "properties/facts/property.hpp"
#include "properties/facts/setup.hpp"
#include "sim/world_events.hpp"

#include <memory>
#include <vector>

namespace lockstep::properties {

class Hindrances;
struct Testimony;

/// Checks all properties on one run. Pass every event in the order of the run, then call `finish`.
///
///     Suite suite(setup);
///     suite.on(Stamp{at, process, ordinal}, event);   // each event, with growing ordinals
///     suite.finish(end);
///     for (const Report& report : suite.reports()) ...
///
/// The cost of an event depends only on what the event changes. In a steady state nothing is
/// allocated. Events that contradict each other are violations, never failed assertions, because
/// they come from the service under test.
class Suite {
public:
    explicit Suite(const Setup& setup);
    ~Suite();
    Suite(Suite&&) noexcept;
    Suite& operator=(Suite&&) noexcept;

    void on(const Stamp& stamp, const events::Event& event);
    void on(const Stamp& stamp, const sim::WorldEvent& event);
    void on(const Stamp& stamp, const Testimony& testimony);

    /// Ends the run. Everything that is overdue by now is a violation. Call this once.
    void finish(sim::SimTime end);

    /// Returns one report for each property, in the order of PropertyId. The reports are final
    /// after `finish`.
    std::vector<Report> reports() const;
    /// The number of violations so far, including excused ones. This call is cheap, so a caller can
    /// check it after each event, for example to stop the run there.
    std::uint64_t violations() const;
    const Hindrances& hindrances() const;

private:
    struct Checkers;
    std::unique_ptr<Checkers> checkers_;
};

}  // namespace lockstep::properties
