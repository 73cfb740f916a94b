#pragma once

#include "sim/fiber.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <functional>
#include <utility>

namespace lockstep::sim {

/// A fiber of a process, with the timer and the condition that it waits for.
struct Strand {
    Strand(Process& owner, std::uint32_t strand, const char* what, StackPool& stacks,
           std::function<void()> body)
        : process(owner), number(strand), name(what), fiber(stacks, std::move(body)) {}

    Process& process;
    const std::uint32_t number;
    const char* const name;
    ClockTimer timer;                 ///< end of its sleep, or deadline of its wait
    std::uint64_t wake_sequence = 0;  ///< number of the queue entry that resumes the fiber, or zero
    bool timed_out = false;           ///< the last wait ended at its deadline
    bool with_callbacks = false;      ///< a stall of strand 0 stops this strand, too
    std::uint32_t slot = 0;           ///< see Process::act_for()
    Condition* waits_on = nullptr;
    Strand* next = nullptr;  ///< in the condition's list of waiting strands
    Strand* previous = nullptr;
    /// This must be the last member. Its destruction unwinds the stack, which may use the others.
    Fiber fiber;
};

}  // namespace lockstep::sim
