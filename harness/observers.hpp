#pragma once

#include "harness/simulation.hpp"
#include "properties/facts/testimony.hpp"
#include "sim/process.hpp"

#include <variant>

/// The observers that a simulation attaches to its run.
namespace lockstep::harness {

/// Must be the first observer, so that all others find the state up to date.
class Simulation::StateFeed final : public world::Observer {
public:
    explicit StateFeed(properties::RunState& state) : state_(state) {}
    bool ignores_kind(std::size_t kind) const override {
        return !properties::RunState::reads(kind);
    }
    void on_event(const world::Stamp& s, const events::Event& event) override {
        state_.on(in_group(s), event);
    }
    void on_world_event(const world::Stamp& s, const sim::WorldEvent& event) override {
        state_.on(in_group(s), event);
    }

private:
    properties::RunState& state_;
};

/// Only for clients with several workers. Must come before the checkers, whose evidence names them.
class Simulation::WorkerFeed final : public world::Observer {
public:
    bool ignores_kind(std::size_t kind) const override { return world::is_routine(kind); }
    void on_event(const world::Stamp& s, const events::Event& event) override {
        ids.hear(s.worker, s.group, event);
    }
    void on_world_event(const world::Stamp&, const sim::WorldEvent&) override {}

    properties::WorkerIds ids;
};

/// Tells the checkers when a lease began, as far as its client's deadline shows that. Only the
/// simulator can turn a reading of that client's clock into simulated time.
class Simulation::Deadlines final : public world::Observer {
public:
    Deadlines(const sim::World& world, world::Recorder& recorder, Duration usable_ttl)
        : world_(world), recorder_(recorder), usable_ttl_(usable_ttl) {}
    bool ignores_kind(std::size_t kind) const override {
        return kind != events::Event(events::DeadlineMoved{}).index() &&
               kind != events::Event(events::GrantTold{}).index();
    }
    void on_event(const world::Stamp& s, const events::Event& event) override {
        if (const auto* moved = std::get_if<events::DeadlineMoved>(&event))
            tell(s.process, moved->session, moved->deadline);
        if (const auto* told = std::get_if<events::GrantTold>(&event))
            tell(s.process, told->session, told->deadline);
    }
    void on_world_event(const world::Stamp&, const sim::WorldEvent&) override {}

private:
    void tell(sim::ProcessId client, SessionId session, LocalTime deadline) {
        using properties::LeaseCounts;
        if (const auto since = world_.process(client).when_clock_read(deadline - usable_ttl_))
            recorder_.testify(client,
                              {LeaseCounts{session, *since, LeaseCounts::Source::Deadline}});
    }

    const sim::World& world_;
    world::Recorder& recorder_;
    const Duration usable_ttl_;
};

/// Tells the fault injector about events that trigger faults and about changed roles. Must be the
/// last observer, so that the roles are up to date.
class Simulation::Triggers final : public world::Observer {
public:
    explicit Triggers(sim::FaultInjector& injector) : injector_(injector) {}
    void on_event(const world::Stamp& s, const events::Event& event) override {
        if (const auto* point = std::get_if<events::PointReached>(&event))
            injector_.on_point(s.process, point->point);
        injector_.on_event(s.process, static_cast<std::uint32_t>(event.index()));
        injector_.roles_changed();
    }
    void on_world_event(const world::Stamp&, const sim::WorldEvent&) override {
        injector_.roles_changed();
    }
    void on_message(sim::SimTime, const sim::Envelope& message, sim::SimTime,
                    const char*) override {
        injector_.on_message(message.from, message.payload.kind());
    }
    void on_disk(sim::ProcessId process, std::uint32_t operation) override {
        injector_.on_disk(process, operation);
    }

private:
    sim::FaultInjector& injector_;
};

}  // namespace lockstep::harness
