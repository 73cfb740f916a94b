#include "tools/testing/verify/runner.hpp"

#include "tools/testing/verify/groups.hpp"

#include <algorithm>

namespace lockstep::tools::testing {
namespace {

/// Workers that do no work get so many calls to begin with it.
constexpr std::uint64_t calls_of_a_probe = 20'000;
/// A turn that has not ended after so many calls of all workers counts as endless.
constexpr std::uint64_t calls_of_the_longest_turn = 300'000;
/// A turn whose lock is free, or whose task has ended, goes on within so many steps of all workers.
constexpr std::uint64_t steps_to_wake_a_turn = 200;
constexpr std::size_t writes_of_an_endless_turn = 6;

/// No faults, and no choices.
class FaultFreeScript final : public Script {
public:
    bool goes_on = false;  ///< until several turns have done some work

private:
    std::uint64_t rewind() override { return 0; }
    std::uint64_t pick(Actor, std::uint64_t count, bool, std::uint64_t salt) override {
        return salt % count;
    }
    std::string name() const override { return "calm"; }
    bool steer(IdealWorld& world) override {
        world.stop_faults();
        while (goes_on && !world.end.has_seen_enough() && world.end.calls() < calls_of_a_probe)
            if (!world.play_without_faults()) break;
        // Slow workers may still be in their first turn. After a while, the others leave them
        // alone.
        const Duration begun_by = world.now();
        for (std::uint64_t idle = 0; goes_on && idle < steps_to_wake_a_turn &&
                                     world.end.calls() < calls_of_the_longest_turn;) {
            idle = world.end.awaits_turn(begun_by) ? 0 : idle + 1;
            if (world.end.calls() > 2 * calls_of_a_probe)
                world.participants = ~world.end.seen().finishers;
            if (!world.play_without_faults()) break;
        }
        return true;
    }
};

bool missed_goal(const IdealWorld& world) {
    return world.has_failed() && world.violations().front().is_about_end;
}

}  // namespace

std::unique_ptr<IdealWorld> Runner::measure_pace() {
    static FaultFreeScript script;  // outlives the run that is returned
    Pace& pace = search_.pace;
    pace = {};
    {
        script.goes_on = true;
        running_ = &script;
        auto world = std::make_unique<IdealWorld>(search_, script, 0);
        world->is_measuring = true;
        if (on_new_world) on_new_world(*world);
        static_cast<Script&>(script).steer(*world);
        pace = world->end.seen();
        groups_ = groups_in(*world);
        std::size_t writes = pace.enough_work == Duration() ? 0 : writes_of_an_endless_turn;
        for (const auto& request : world->requests)
            if (request->kind != Request::Kind::Read && request->at_worker != Note() &&
                writes++ < writes_of_an_endless_turn)
                pace.enough_work = world->line(request->at_worker).at;
        if (world->has_failed()) return world;
        world->cut_short();
        if (world->has_failed()) return world;
    }
    if (!search_.plan.has(StatedPromise::When::AtEnd) &&
        !search_.plan.has(StatedPromise::When::Eventually))
        return nullptr;
    script.goes_on = false;
    pace.calls_to_goals = calls_of_a_probe / 10;  // gives this run its patience
    auto world = run(script);
    const bool took_long =
        !world->has_failed() && world->end.calls() > 3 * usual_fault_free_calls();
    pace.calls_to_goals = took_long ? world->end.calls() : 0;
    pace.turns_to_goals = took_long && search_.most_fault_free_calls > 0 ? world->end.turns() : 0;
    pace.time_to_goals = took_long ? world->now() : Duration();
    return world->has_failed() ? std::move(world) : nullptr;
}

std::uint64_t Runner::usual_fault_free_calls() const {
    return search_.plan.turns.size() * (std::max<std::uint64_t>(search_.pace.most_calls, 2) + 1);
}

std::unique_ptr<IdealWorld> Runner::run_once(Script& script, std::uint64_t fault_free_calls) {
    running_ = &script;
    const std::uint64_t turns = script.rewind();
    auto world = std::make_unique<IdealWorld>(search_, script, turns);
    if (on_new_world) on_new_world(*world);
    if (script.steer(*world))
        world->finish(fault_free_calls);
    else
        world->cut_short();
    steps_ += world->steps();
    return world;
}

/// A promise about the end may only be judged at an end. So a run that misses it is made again,
/// with a later end.
std::unique_ptr<IdealWorld> Runner::run(Script& script) {
    std::uint64_t fault_free = std::max(usual_fault_free_calls(), search_.most_fault_free_calls);
    auto world = run_once(script, fault_free);
    if (!missed_goal(*world) || !search_.plan.has(StatedPromise::When::AtEnd)) return world;
    std::uint64_t calls = 0;
    for (Duration more; search_.pace.is_patient(calls, more, world->has_read_clock);) {
        auto longer = run_once(script, fault_free *= 2);
        more = longer->now() - world->now();
        // The run may end before it has made its calls, because all its workers are blocked.
        calls = longer->end.calls() < fault_free
                    ? fault_free
                    : std::min(longer->end.fault_free_calls(), fault_free);
        if (missed_goal(*longer)) continue;
        if (!longer->has_failed()) search_.most_fault_free_calls = fault_free;
        return longer;
    }
    // The shortest run has the best story.
    world.reset();
    world = run_once(script, usual_fault_free_calls());
    if (!missed_goal(*world)) world = run_once(script, fault_free);
    world->calls_in_vain = fault_free;
    return world;
}

}  // namespace lockstep::tools::testing
