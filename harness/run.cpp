#include "harness/run.hpp"

#include "core/base/assert.hpp"
#include "harness/engine/crash_trap.hpp"
#include "harness/engine/debugger.hpp"
#include "harness/engine/engine.hpp"
#include "harness/engine/run_witness.hpp"

#include <exception>

namespace lockstep::harness {
namespace {

Outcome build_and_run(const scenario::Scenario& scenario, std::uint64_t seed,
                      const RunOptions& options) {
    Outcome outcome;
    outcome.seed = seed;
    WatchedRun watched(&scenario, scenario.name.c_str(), seed);
    const std::unique_ptr<Engine> engine = make_engine(scenario, seed, options);
    const ShownToDebugger shown(engine->simulated_world());
    RunWitness* witness = RunWitness::of_this_process();
    if (witness != nullptr) {
        witness->begin(*engine);
        engine->observe(*witness);
    }
    watched.follow([&engine, witness] {
        if (witness != nullptr) witness->look();
        const sim::World& now = engine->simulated_world();
        return RunPosition{now.steps(), engine->events_so_far(), now.digest(), now.now().ns};
    });
    try {
        engine->run();
    } catch (const std::exception& failure) {
        if (is_lack_of_memory(failure)) throw OutOfMemory(scenario.name.c_str(), seed);
        // An assertion of Lockstep failed, or the tested service threw an exception. The run ends
        // here.
        outcome.end = End::Crashed;
        outcome.end_detail = failure.what();
        if (const auto* assertion = dynamic_cast<const AssertionFailed*>(&failure)) {
            const properties::Citing citing(outcome.of_assertion);
            const auto& [lock, session, index] = assertion->subjects;
            properties::cite(lock);
            properties::cite(session);
            properties::cite(index);
        }
    }
    watched.stop_following();
    engine->finish(outcome);
    return outcome;
}

}  // namespace

RunOptions with_messages(RunOptions options, const Outcome& earlier, sim::SimTime focus) {
    constexpr std::int64_t most_messages = 100'000;  // each takes about 1 KB
    options.keep_log = options.keep_messages = true;
    const auto messages = static_cast<std::int64_t>(earlier.messages);
    if (messages <= most_messages) return options;
    const Duration length = earlier.simulated / messages * most_messages;
    const sim::SimTime from = std::max(sim::SimTime(), focus - length * 3 / 4);
    options.of_messages = {from, from + length};
    return options;
}

Outcome run(const scenario::Scenario& scenario, std::uint64_t seed, const RunOptions& options) {
    try {
        return build_and_run(scenario, seed, options);
    } catch (const std::exception& failure) {
        if (is_lack_of_memory(failure)) throw OutOfMemory(scenario.name.c_str(), seed);
        // The scenario is invalid, or its service could not be built.
        Outcome outcome;
        outcome.seed = seed;
        outcome.end = End::Crashed;
        outcome.end_detail = failure.what();
        return outcome;
    }
}

}  // namespace lockstep::harness
