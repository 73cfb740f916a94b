// The program with a service that crashes in a shared library, on the fiber of a worker.
//
//   CRASH=BUG          every run has this bug of crashing_library.cpp
//   CRASH_RARE=BUG     seed 120 has this one instead
//   CRASH_SEED=N       only this seed has the bug of CRASH
//   CRASH_IN_RUN=N     only the N-th run of each process has it, whatever its seed
//   CRASH_AFTER=S      it strikes after this many simulated seconds (default 2)
#include "tests/support/wrapped_raft.hpp"
#include "tools/program/lockstep.hpp"

#include <cstdlib>
#include <memory>
#include <string>
#include <variant>

extern "C" int misbehave(const char* how);

namespace lockstep {
namespace {

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

std::string bug_of(std::uint64_t seed) {
    static std::uint64_t runs = 0;
    ++runs;
    const auto allows = [](const char* name, std::uint64_t value) {
        return variable(name).empty() || variable(name) == std::to_string(value);
    };
    if (seed == 120 && !variable("CRASH_RARE").empty()) return variable("CRASH_RARE");
    return allows("CRASH_SEED", seed) && allows("CRASH_IN_RUN", runs) ? variable("CRASH") : "";
}

class Crashing final : public test::WrappedRaft {
public:
    Crashing(const scenario::Resolved& settings, world::Recorder& recorder)
        : WrappedRaft(settings, recorder), bug_(bug_of(settings.seed)) {}

    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        // Only fibers reach points.
        if (std::holds_alternative<events::PointReached>(event) &&
            stamp.at > sim::SimTime() + after_)
            misbehave(bug_.c_str());
        WrappedRaft::on_event(stamp, event);
    }

private:
    std::string bug_;
    Duration after_ =
        seconds(variable("CRASH_AFTER").empty() ? 2 : std::stoi(variable("CRASH_AFTER")));
};

std::unique_ptr<world::Service> make_crashing(const scenario::Resolved& settings,
                                              world::Recorder& recorder) {
    return std::make_unique<Crashing>(settings, recorder);
}

}  // namespace
}  // namespace lockstep

int main(int argc, char** argv) {
    lockstep::add_service("crashing", lockstep::make_crashing,
                          lockstep::harness::find_service("raft")->face);
    return lockstep::cli_main(argc, argv);
}
