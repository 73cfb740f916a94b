#pragma once

#include <functional>
#include <memory>
#include <thread>

namespace lockstep::serve {

/// A thread that runs the user's callbacks in order.
class Callbacks {
public:
    Callbacks();
    void add(std::function<void()> callback);
    /// Waits for the callbacks so far, and ends the thread. A callback may call this, too.
    void finish();
    /// True within any callback.
    static bool is_running();

private:
    struct Queue;
    std::shared_ptr<Queue> queue_;
    std::jthread thread_;
};

}  // namespace lockstep::serve
