#include "harness/engine/debugger.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/fiber_debugger.hpp"
#include "sim/strand.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <utility>

namespace lockstep::harness {
namespace {

/// Stops at a position in the run's log. Without one, stops at the first event from `at` on.
class Breakpoint final : public world::Observer {
public:
    sim::SimTime at;
    std::optional<std::size_t> position;
    std::string reason;
    bool stopped = false;

private:
    void on_event(const world::Stamp& s, const events::Event&) override { see(s.at, true); }
    void on_world_event(const world::Stamp& s, const sim::WorldEvent&) override { see(s.at, true); }
    void on_note(sim::SimTime now, sim::ProcessId, const world::Note&) override { see(now); }
    void on_message(sim::SimTime now, const sim::Envelope&, sim::SimTime, const char*) override {
        see(now);
    }
    void on_message_taken(sim::SimTime now, const sim::Envelope&) override { see(now); }
    void see(sim::SimTime now, bool is_event = false) {
        if (position ? records_++ == *position : is_event && now >= at) stop(now);
    }
    void stop(sim::SimTime now) {
        if (std::exchange(stopped, true)) return;
        fmt::print(stderr, "\nlockstep: stopped at {} s of simulated time{}\n",
                   text::seconds_text(now.ns), reason);
        (void)std::raise(SIGTRAP);
    }

    std::size_t records_ = 0;
};

/// Returns false if the run, which must have a log, has no such violation.
bool aim_at_violation(Breakpoint& point, const Outcome& outcome,
                      std::optional<properties::PropertyId> property) {
    const properties::Violation* first = nullptr;
    for (const properties::Report& report : outcome.reports)
        if (report.verdict == properties::Verdict::Violated && report.first &&
            report.id == property.value_or(report.id) &&
            (first == nullptr || report.first->at < first->at))
            first = &*report.first;
    if (first == nullptr) return false;
    point.at = first->at;
    point.reason = ": " + first->evidence;
    const auto of_worker = std::ranges::find_if(
        outcome.worker_failures, [&](const WorkerFailure& one) { return one.explains(*first); });
    std::uint64_t ordinal = 0;
    for (std::size_t place = 0; place < outcome.log.size(); ++place) {
        const auto& [at, process, what, group, worker] = outcome.log[place];
        const auto* line = std::get_if<MessageLine>(&what);
        const bool is_event = line == nullptr && !std::holds_alternative<MessageTaken>(what);
        if (is_event) ++ordinal;
        if (at != first->at) continue;
        if (is_event && ordinal == first->ordinal) point.position = place;
        if (line != nullptr && line->is_note && of_worker != outcome.worker_failures.end() &&
            process == of_worker->notes.back().process)
            point.position = place;
        if (line == nullptr || !line->tells(*first)) continue;
        point.position = place;
        break;
    }
    return true;
}

}  // namespace

bool is_debugged() {
    return sim::is_debugged();
}

std::optional<std::string> stop_in_debugger(const scenario::Scenario& scenario, std::uint64_t seed,
                                            const std::string& where,
                                            std::optional<properties::PropertyId> property,
                                            const DecisiveStep& decisive) {
    const bool at_violation = where == "violation";
    const bool at_step = where == "decisive" && decisive;
    Duration time;
    // Stories print times without a unit.
    if (!at_violation && !at_step && !scenario::parse(where, time) &&
        !scenario::parse(where + "s", time))
        return fmt::format(
            "found \"{}\"; expected {}`violation`, or a simulated time such as 12.5s",
            text::printable(where), decisive ? "`decisive`, " : "");
    if (!is_debugged())
        return "no debugger is attached; put `gdb -ex run --args` before the program";
    RunOptions options;
    options.keep_log = at_violation || at_step;
    options.keep_messages = at_step;
    Breakpoint point;
    point.at = sim::SimTime{time.ns};
    if (at_violation && !aim_at_violation(point, run(scenario, seed, options), property))
        return "this run has no violation; give a simulated time instead, such as 12.5s";
    if (at_step) {
        point.position = decisive(run(scenario, seed, options));
        point.reason = ": the decisive step";
        if (!point.position)
            return "the story of this run has no decisive step; try `violation`, or a simulated "
                   "time";
    }
    options.observer = &point;
    const Outcome outcome = run(scenario, seed, options);
    if (point.stopped) return std::nullopt;
    return fmt::format(
        "nothing happens from {} s on, and the run ends at {} s; give an earlier time",
        text::seconds_text(point.at.ns), text::seconds_text(outcome.simulated.ns));
}

ShownToDebugger::ShownToDebugger(const sim::World& world) {
    sim::show_fibers([&world] {
        std::vector<sim::NamedFiber> all;
        for (std::uint32_t p = 1; p <= world.processes(); ++p) {
            const sim::Process& process = world.process(sim::ProcessId(p));
            for (const auto& strand : process.strands())
                all.push_back({&strand->fiber, fmt::format("{}, fiber {} ({})", process.name(),
                                                           strand->number, strand->name)});
        }
        return all;
    });
}

ShownToDebugger::~ShownToDebugger() {
    sim::show_fibers({});
}

}  // namespace lockstep::harness
