#include "serve/client/shared_watcher.hpp"

#include "serve/client/shared_session.hpp"
#include "serve/client/wait_place.hpp"
#include "serve/common/time.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace lockstep::serve {

SharedWatcher::SharedWatcher(holder::Terms terms, Courier courier,
                             std::function<void(std::string)> warn)
    : warn_(std::move(warn)),
      watcher_(std::move(terms)),
      talker_(watcher_, mutex_, std::move(courier)) {}

SharedWatcher::~SharedWatcher() {
    std::unique_lock guard(mutex_);
    closing_ = true;
    guard.unlock();
    talker_.ring();
    talker_.join();
}

std::optional<Leader> SharedWatcher::watch(std::string lock, FencingToken seen,
                                           std::optional<Duration> wait, Duration overtime,
                                           const std::stop_token& cancel) {
    const WaitPlace place;
    std::unique_lock guard(mutex_);
    if (!last_ticket_)
        talker_.start(
            [this](const Courier::Trouble& last, bool /*has_failed*/) { return after_step(last); });
    const holder::Ticket ticket = last_ticket_ = last_ticket_.next();
    Caller& caller = callers_[ticket];
    watcher_.watch(std::move(lock), seen, wait ? boot_time() + *wait : LocalTime::never(), ticket);
    talker_.ring();
    const auto has_ended = [&caller] { return caller.last_trouble.has_value(); };
    if (wait)
        caller.ended.wait_for(guard, cancel, std::chrono::nanoseconds((*wait + overtime).ns),
                              has_ended);
    else
        caller.ended.wait(guard, cancel, has_ended);
    if (!has_ended()) {
        watcher_.cancel(!cancel.stop_requested(), boot_time(), talker_.effects, ticket);
        talker_.ring();
    }
    const holder::Setback setback = watcher_.setback(ticket);
    const holder::Answer answer = watcher_.result(ticket);
    const std::string trouble = caller.last_trouble.value_or("");
    watcher_.forget(ticket);
    callers_.erase(ticket);
    if (setback == holder::Setback::Interrupted) return std::nullopt;
    if (setback == holder::Setback::ClusterChanged) throw ClusterChanged(cluster_changed_text());
    if (setback != holder::Setback::None) throw client_error(trouble);
    return Leader{answer.token.value, answer.holder, answer.value};
}

bool SharedWatcher::after_step(const Courier::Trouble& trouble) {
    for (auto& [ticket, caller] : callers_) {
        if (caller.last_trouble || watcher_.is_watching(ticket)) continue;
        caller.last_trouble = trouble.text();
        caller.ended.notify_one();
    }
    if (std::ranges::contains(talker_.effects.notices, holder::Notice::StillTrying))
        warn_(trouble.text() + "; still trying");
    if (std::ranges::contains(talker_.effects.notices, holder::Notice::OtherCluster))
        warn_(trouble.text());
    return !closing_;
}

holder::Knowledge SharedWatcher::knowledge() {
    const std::scoped_lock guard(mutex_);
    return watcher_.knowledge();
}

void SharedWatcher::hear_of(const holder::Knowledge& other) {
    const std::scoped_lock guard(mutex_);
    watcher_.hear_of(other);
}

}  // namespace lockstep::serve
