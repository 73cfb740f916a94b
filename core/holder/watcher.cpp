#include "core/holder/watcher.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace lockstep::holder {

void Watcher::watch(std::string lock, FencingToken seen, LocalTime until) {
    watching_ = true;
    lock_ = std::move(lock);
    seen_ = seen;
    until_ = until;
}

void Watcher::cancel(bool overdue, LocalTime now, Effects& effects) {
    const bool was_open = line_.open;
    Failover::hang_up(line_, effects);
    if (was_open && overdue) failover_.take(line_, {}, now, effects);
    watching_ = false;
    setback_ = Setback::Interrupted;
}

void Watcher::tick(LocalTime now, Effects& effects) {
    if (now < wake_at()) return;
    // After a failure, the first question is whether the next server works.
    const Duration poll = line_.failures > 0 ? Duration() : failover_.terms().probe_interval();
    failover_.send(line_,
                   {.verb = Call::Verb::Watch,
                    .lock = lock_,
                    .wait = std::clamp(until_, now, now + poll) - now,
                    .token = seen_},
                   now, effects);
}

void Watcher::on_answer(CallId id, const Answer& answer, LocalTime now, Effects& effects) {
    if (!line_.awaits(id)) return;
    const std::optional<Setback> setback = failover_.take(line_, answer, now, effects);
    if (setback || (answer.kind == Answer::Kind::Yes && (answer.token != seen_ || now >= until_))) {
        watching_ = false;
        setback_ = setback.value_or(Setback::None);
        result_ = answer;
    } else if (answer.decides()) {
        line_.next = std::min(line_.sent + between_rounds, until_);
    }
    tick(now, effects);
}

}  // namespace lockstep::holder
