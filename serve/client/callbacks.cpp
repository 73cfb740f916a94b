#include "serve/client/callbacks.hpp"

#include "serve/common/process_life.hpp"

#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <utility>
#include <vector>

namespace lockstep::serve {
namespace {

bool& runs_callbacks() {
    thread_local bool flag = false;
    return flag;
}

}  // namespace

struct Callbacks::Queue {
    /// Returns none only after the stop.
    std::vector<std::function<void()>> take(const std::stop_token& stop) {
        std::unique_lock guard(mutex);
        filled.wait(guard, stop, [this] { return !callbacks.empty(); });
        return std::exchange(callbacks, {});
    }

    std::mutex mutex;
    std::condition_variable_any filled;
    std::vector<std::function<void()>> callbacks;
};

Callbacks::Callbacks() : queue_(std::make_shared<Queue>()) {
    const SignalsBlocked blocked;
    thread_ = std::jthread([queue = queue_](const std::stop_token& stop) {
        runs_callbacks() = true;
        for (auto due = queue->take(stop); !due.empty(); due = queue->take(stop))
            for (const auto& callback : due) callback();
    });
}

void Callbacks::add(std::function<void()> callback) {
    const std::scoped_lock guard(queue_->mutex);
    queue_->callbacks.push_back(std::move(callback));
    queue_->filled.notify_one();
}

void Callbacks::finish() {
    thread_.request_stop();
    thread_.get_id() == std::this_thread::get_id() ? thread_.detach() : thread_.join();
}

bool Callbacks::is_running() {
    return runs_callbacks();
}

}  // namespace lockstep::serve
