#pragma once

#include "core/holder/calls.hpp"
#include "serve/client/bell.hpp"
#include "serve/client/courier.hpp"

#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace lockstep::serve {

/// A thread that drives one holder::Machine. Other threads may use the machine and `effects` while
/// they hold the mutex, and must then call ring().
class Talker {
public:
    /// Runs with the mutex after each step of the machine. `has_failed` is true if the step took an
    /// answer that decides nothing. Returns false to end the thread.
    using AfterStep = std::function<bool(const Courier::Trouble& last, bool has_failed)>;

    Talker(holder::Machine& machine, std::mutex& mutex, Courier courier)
        : machine_(machine), mutex_(mutex), courier_(std::move(courier)) {}

    void start(AfterStep after_step);
    void ring() const { bell_.ring(); }
    /// Only for AfterStep.
    std::vector<std::string> take_warnings() { return courier_.take_warnings(); }
    void join() {
        if (thread_.joinable()) thread_.join();
    }

    holder::Effects effects;

private:
    void talk(const AfterStep& after_step);

    holder::Machine& machine_;
    std::mutex& mutex_;
    const Bell bell_;
    Courier courier_;  ///< only for `thread_`
    std::jthread thread_;
};

}  // namespace lockstep::serve
