#include "harness/engine/engine.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "sim/process.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

const char* way_it_got_stuck(sim::RunEnd end) {
    switch (end) {
        case sim::RunEnd::StuckInInstant:
            return "too many steps in one instant";
        case sim::RunEnd::StuckInRun:
            return "too many steps in one run";
        case sim::RunEnd::Flooded:
            return "too many messages in flight";
        default:
            return nullptr;
    }
}

}  // namespace

std::unique_ptr<Engine> make_engine(const scenario::Scenario& scenario, std::uint64_t seed,
                                    const RunOptions& options) {
    return engine_of(scenario.service).make(scenario, harness::resolve(scenario, seed), options);
}

bool RunClock::advance(sim::SimTime to) {
    if (options_.until && *options_.until <= to) {
        to = std::max(*options_.until, world_.now());
        cut_ = true;
    }
    // Pausing the run to call `stop` does not change the run.
    while (options_.stop && world_.now() + seconds(1) < to) {
        if (options_.stop()) out_of_time_ = true;
        if (out_of_time_) return false;
        end_ = world_.run_until(world_.now() + seconds(1));
        if (end_ != sim::RunEnd::ReachedEnd) return false;
    }
    end_ = world_.run_until(to);
    return end_ == sim::RunEnd::ReachedEnd && !cut_;
}

void RunClock::report(Outcome& outcome) const {
    outcome.simulated = world_.now() - sim::SimTime{};
    if (const char* how = way_it_got_stuck(end_)) {
        outcome.end = End::Stuck;
        outcome.is_flooded = end_ == sim::RunEnd::Flooded;
        outcome.end_detail = fmt::format("{} at {}.{:03} s", how, world_.now().ns / 1'000'000'000,
                                         world_.now().ns % 1'000'000'000 / 1'000'000);
    }
    if (out_of_time_) {
        outcome.end = End::OutOfTime;
        outcome.end_detail =
            fmt::format("at {}.{:03} s of simulated time", world_.now().ns / 1'000'000'000,
                        world_.now().ns % 1'000'000'000 / 1'000'000);
    }
    if (cut_ && end_ == sim::RunEnd::ReachedEnd && !out_of_time_) {
        outcome.end = End::Cut;
        outcome.end_detail = "at the requested time";
    }
}

void report_names(const sim::World& world, const scenario::Resolved& settings, RunTrace& trace) {
    for (std::uint32_t p = 1; p <= world.processes(); ++p) {
        trace.process_names.push_back(world.process(sim::ProcessId(p)).name());
        trace.process_kinds.push_back(world.process(sim::ProcessId(p)).kind());
    }
    trace.traits = {settings.resource, settings.has_tokens, !settings.operations.empty(),
                    settings.sessions == 1};
    trace.lock_names = settings.locks;
    trace.point_names.assign(scenario::point_names.begin(), scenario::point_names.end());
    trace.resolved_lines = settings.drawn;
}

}  // namespace lockstep::harness
