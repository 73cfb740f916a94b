#include "serve/client/shared_session.hpp"

#include "core/base/format.hpp"
#include "serve/common/time.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace lockstep::serve {

ClientError client_error(std::string reason) {
    using Words = std::pair<std::string_view, std::string_view>;
    for (const auto& [theirs, ours] :
         {Words("--tls-", "tls_"), Words("leaseDurationMs", "the lease in milliseconds"),
          Words("clientId", "the client's name"), Words("resource key", "lock's name")})
        for (auto at = reason.find(theirs); at != std::string::npos; at = reason.find(theirs))
            reason.replace(at, theirs.size(), ours);
    return ClientError(reason);
}

class SharedSession::OwnGrant final : public Lock::Grant {
public:
    OwnGrant(std::shared_ptr<SharedSession> session, holder::Ticket ticket, std::stop_source stop)
        : session_(std::move(session)), ticket_(ticket), stop_(std::move(stop)) {}
    ~OwnGrant() override {
        const bool was_held = session_->is_held(ticket_);
        stop_.request_stop();
        Guard guard(session_->mutex_);
        session_->release(ticket_, guard, was_held);
    }
    bool held() override { return session_->is_held(ticket_); }
    std::stop_token stop_token() override { return stop_.get_token(); }

private:
    const std::shared_ptr<SharedSession> session_;
    const holder::Ticket ticket_;
    std::stop_source stop_;
};

SharedSession::SharedSession(holder::Terms terms, Courier courier, ClientOptions options)
    : options_(std::move(options)),
      courier_(std::move(courier)),
      session_(std::move(terms)),
      talker_([this] { talk(); }) {}

// On the threads of the application

std::optional<Lock> SharedSession::acquire(const holder::Wish& wish,
                                           const std::stop_token& cancel) {
    if (cancel.stop_requested()) return std::nullopt;
    Guard guard(mutex_);
    const holder::Ticket ticket = session_.acquire(wish, boot_time());
    const Request& request = requests_[ticket] = {wish.lock};
    bell_.ring();
    const auto is_decided = [&request] { return request.decided; };
    if (wish.wait)
        changed_.wait_for(guard, cancel,
                          std::chrono::nanoseconds(wish.wait->ns) + options_.overtime, is_decided);
    else
        changed_.wait(guard, cancel, is_decided);
    if (boot_time() < request.held_until && !cancel.stop_requested())
        return Lock(request.token.value,
                    std::make_unique<OwnGrant>(shared_from_this(), ticket, request.stop));
    const std::string error = request.error;
    if (!request.decided && !cancel.stop_requested())
        warn_later(fmt::format("gave up on {}, because no server has taken the request in time{}",
                               wish.lock, trouble_));
    release(ticket, guard, cancel.stop_requested());
    if (!error.empty()) throw client_error(error);
    return std::nullopt;
}

/// Like the session, this reads the clock under the mutex. So no renewal undoes a false answer.
bool SharedSession::is_held(holder::Ticket ticket) {
    const Guard guard(mutex_);
    const auto found = requests_.find(ticket);
    if (found != requests_.end() && boot_time() < found->second.held_until) return true;
    bell_.ring();  // after a suspension of the machine, the talker's timer is late
    return false;
}

void SharedSession::release(holder::Ticket ticket, Guard& guard, bool patiently) {
    const std::string lock = requests_.extract(ticket).mapped().lock;
    session_.release(lock, ticket, effects_);
    bell_.ring();
    if (patiently && !Callbacks::is_running())
        changed_.wait_for(guard, options_.overtime,
                          [&] { return !session_.is_giving_back(lock) || session_.is_failing(); });
}

void SharedSession::close() {
    std::vector<std::stop_source> stops;
    Guard guard(mutex_);
    for (auto& [ticket, request] : requests_) {
        request.decided = true;
        request.held_until = holder::at_once;
        stops.push_back(request.stop);
    }
    closing_ = true;
    guard.unlock();
    for (; !stops.empty(); stops.pop_back()) stops.back().request_stop();
    guard.lock();
    session_.close(Duration{options_.overtime.count()}, false, boot_time(), effects_);
    guard.unlock();
    bell_.ring();
    talker_.join();
    stops_.finish();
    warnings_.finish();
}

// On the thread that talks to the servers

void SharedSession::talk() {
    block_signals();
    std::optional<std::pair<holder::CallId, holder::Answer>> answer;
    while (true) {
        Guard guard(mutex_);
        if (answer && !answer->second.decides()) trouble_ = "; " + courier_.trouble.text();
        if (answer)
            session_.on_answer(answer->first, answer->second, boot_time(), effects_);
        else
            session_.tick(boot_time(), effects_);
        for (const holder::News& news : session_.take_news())
            if (!closing_) on(news);
        changed_.notify_all();
        holder::Effects effects = std::exchange(effects_, {});
        if (std::ranges::count(effects.notices, holder::Notice::StillTrying) > 0)
            warn_later(courier_.trouble.text() + "; still trying");
        if (session_.is_closed()) return;
        const LocalTime wake_at = session_.wake_at();
        guard.unlock();

        courier_.send(effects);
        answer = courier_.next_answer();
        if (answer) continue;
        courier_.wait(wake_at, bell_.descriptor());
        bell_.silence();
        answer = courier_.next_answer();
    }
}

void SharedSession::on(const holder::News& news) {
    using holder::Setback;
    Request& request = requests_.at(news.ticket);
    if (news.kind == holder::News::Kind::Granted || news.setback == Setback::RenewalRefused)
        trouble_.clear();
    request.decided = true;
    request.token = news.token;
    request.held_until = news.token ? news.schedule.terminate : holder::at_once;
    if (news.setback == Setback::Rejected || news.setback == Setback::Unsupported)
        request.error = courier_.trouble.text();
    if (news.setback == Setback::TooSlow)
        warn_later(fmt::format(
            "gave up on {}, because the servers answer too slowly; choose a longer lease",
            request.lock));
    if (news.kind != holder::News::Kind::Lost) return;
    stops_.add([stop = request.stop]() mutable { stop.request_stop(); });
    warn_later(fmt::format("lost {}, because {}{}", request.lock,
                           news.setback == Setback::RenewalRefused
                               ? "the service has ended the grant"
                               : "no renewal has succeeded in time",
                           trouble_));
}

void SharedSession::warn_later(const std::string& text) {
    warnings_.add([warn = options_.warn, text] { warn(text); });
}

}  // namespace lockstep::serve
