#include "serve/client/talker.hpp"

#include "serve/common/process_life.hpp"
#include "serve/common/time.hpp"

#include <optional>
#include <utility>

namespace lockstep::serve {

void Talker::start(AfterStep after_step) {
    const SignalsBlocked blocked;
    thread_ = std::jthread([this, after = std::move(after_step)] { talk(after); });
}

void Talker::talk(const AfterStep& after_step) {
    std::optional<std::pair<holder::CallId, holder::Answer>> answer;
    while (true) {
        std::unique_lock guard(mutex_);
        if (answer)
            machine_.on_answer(answer->first, answer->second, boot_time(), effects);
        else
            machine_.tick(boot_time(), effects);
        const bool timed_out = courier_.note_timeout(effects);
        const bool goes_on =
            after_step(courier_.trouble, timed_out || (answer && !answer->second.decides()));
        holder::Effects due = std::exchange(effects, {});
        const LocalTime wake_at = machine_.wake_at();
        guard.unlock();

        // A Lock may outlive its client, but the connections should not.
        if (!goes_on) return courier_.close();
        courier_.send(due);
        answer = courier_.next_answer();
        if (answer) continue;
        courier_.wait(wake_at, bell_.descriptor());
        bell_.silence();
        answer = courier_.next_answer();
    }
}

}  // namespace lockstep::serve
