#pragma once

#include "harness/run.hpp"
#include "sim/fault.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace lockstep::repro {

/// True if it matters where in its turn the fault hits a worker.
bool has_place_in_turn(const sim::Fault& fault);

/// Follows each worker through its turn, to say where a fault has struck.
class WorkerTurns {
public:
    explicit WorkerTurns(const harness::Outcome& outcome)
        : one_worker_each_(outcome.traits.one_worker_each) {}

    void hear(const harness::LoggedEvent& logged);
    /// Returns text such as ", between its check and its write". Returns "" if the process is no
    /// worker, or if events do not show the place.
    std::string where(sim::ProcessId process, sim::SimTime now) const;
    /// True if the worker has checked that it holds its lock, and has not sent its write yet.
    bool is_between_check_and_write(sim::ProcessId process) const;

private:
    enum class Stage : std::uint8_t {
        Unknown,
        Waits,
        Granted,
        Checked,
        AboutToWrite,
        AboutToWriteUnchecked,
        Sent,
        Written,
        Releases,
        Rests,
    };
    struct Turn {
        Stage stage = Stage::Unknown;
        sim::SimTime since;
    };
    static Stage after(Stage stage, const events::Event& event);

    bool one_worker_each_;
    std::map<sim::ProcessId, Turn> turns_;
};

}  // namespace lockstep::repro
