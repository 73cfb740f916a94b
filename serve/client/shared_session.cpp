#include "serve/client/shared_session.hpp"

#include "core/base/format.hpp"
#include "serve/common/time.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::serve {

ClientError client_error(std::string reason) {
    using Words = std::pair<std::string_view, std::string_view>;
    for (const auto& [theirs, ours] :
         {Words("--tls-", "tls_"), Words("--etcd-password-file", "etcd_password_file"),
          Words("--etcd-", "etcd_"), Words("leaseDurationMs", "the lease in milliseconds"),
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
        if (!session_->owner.is_this_process()) {
            // The lock and the session are the parent's.
            std::ignore = std::make_unique<std::shared_ptr<SharedSession>>(session_).release();
            return;  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks)
        }
        const bool was_held = session_->is_held(ticket_);
        stop_.request_stop();
        Guard guard(session_->mutex_);
        session_->release(ticket_, guard, was_held);
    }
    bool held() override { return session_->owner.is_this_process() && session_->is_held(ticket_); }
    std::stop_token stop_token() override { return stop_.get_token(); }

private:
    const std::shared_ptr<SharedSession> session_;
    const holder::Ticket ticket_;
    std::stop_source stop_;
};

SharedSession::SharedSession(holder::Terms terms, Courier courier, ClientOptions options)
    : options_(std::move(options)),
      session_(std::move(terms)),
      talker_(session_, mutex_, std::move(courier)) {}

void SharedSession::start() {
    talker_.start([this](const Courier::Trouble& last, bool has_failed) {
        return after_step(last, has_failed);
    });
}

// On the threads of the application

Client::Attempt SharedSession::acquire(const holder::Wish& wish, const std::stop_token& cancel) {
    using Outcome = Client::Outcome;
    if (cancel.stop_requested()) return {Outcome::Cancelled, {}};
    Guard guard(mutex_);
    std::shared_ptr<WaitPlace> place;
    for (const auto& [other, request] : requests_) {
        if (request.lock != wish.lock) continue;
        if (request.place) place = request.place;
        if (request.thread == std::this_thread::get_id() && boot_time() < request.held_until &&
            wish.wait != Duration())
            warn_later(fmt::format(
                "a thread waits for {}, which it has acquired itself; locks are not re-entrant",
                wish.lock));
    }
    if (!place) place = std::make_shared<WaitPlace>();

    const holder::Ticket ticket = session_.acquire(wish, boot_time());
    Request& request = requests_[ticket];
    request.lock = wish.lock;
    request.place = std::move(place);
    request.thread = std::this_thread::get_id();
    talker_.ring();
    const auto is_decided = [&request] { return request.decided; };
    if (wish.wait)
        request.changed.wait_for(
            guard, cancel, std::chrono::nanoseconds(wish.wait->ns) + options_.overtime, is_decided);
    else
        request.changed.wait(guard, cancel, is_decided);
    const bool cancelled = cancel.stop_requested();
    if (boot_time() < request.held_until && !cancelled)
        return {Outcome::Granted,
                Lock(request.token.value,
                     std::make_unique<OwnGrant>(shared_from_this(), ticket, request.stop))};
    const std::string error = request.error;
    const holder::Setback setback = request.setback;
    const std::chrono::nanoseconds free_in(request.free_in.ns);
    if (!request.decided && !cancelled)
        warn_later(fmt::format("gave up on {}, because no server has taken the request in time{}",
                               wish.lock, trouble_));
    release(ticket, guard, cancelled);
    if (!error.empty()) throw client_error(error);
    if (cancelled) return {Outcome::Cancelled, {}};
    if (setback == holder::Setback::ClusterChanged) throw ClusterChanged(cluster_changed_text());
    return {setback == holder::Setback::Busy ? Outcome::Busy : Outcome::NoAnswer, {}, free_in};
}

holder::Knowledge SharedSession::knowledge() {
    const Guard guard(mutex_);
    return session_.knowledge();
}

void SharedSession::hear_of(const holder::Knowledge& other) {
    const Guard guard(mutex_);
    session_.hear_of(other);
}

/// Like the session, this reads the clock under the mutex. So no renewal undoes a false answer.
bool SharedSession::is_held(holder::Ticket ticket) {
    const Guard guard(mutex_);
    const auto found = requests_.find(ticket);
    if (found != requests_.end() && boot_time() < found->second.held_until) return true;
    talker_.ring();  // after a suspension of the machine, the talker's timer is late
    return false;
}

void SharedSession::release(holder::Ticket ticket, Guard& guard, bool patiently) {
    const std::string lock = requests_.extract(ticket).mapped().lock;
    session_.release(lock, ticket, talker_.effects);
    talker_.ring();
    if (patiently && !Callbacks::is_running())
        stepped_.wait_for(guard, options_.overtime,
                          [&] { return !session_.is_giving_back(lock) || session_.is_failing(); });
}

void SharedSession::close() {
    std::vector<std::stop_source> stops;
    Guard guard(mutex_);
    // exit() destroys a global client while other threads and child processes still work.
    bool may_be_in_use = false;
    for (auto& [ticket, request] : requests_) {
        if (boot_time() < request.held_until &&
            (request.thread != std::this_thread::get_id() || posix::has_children()))
            may_be_in_use = true;
        request.decided = true;
        request.changed.notify_one();
        request.held_until = holder::at_once;
        stops.push_back(request.stop);
    }
    closing_ = true;
    guard.unlock();
    for (; !stops.empty(); stops.pop_back()) stops.back().request_stop();
    guard.lock();
    lets_lease_expire_ = may_be_in_use;
    session_.close(Duration{options_.overtime.count()}, false, boot_time(), talker_.effects);
    guard.unlock();
    talker_.ring();
    talker_.join();
    if (may_be_in_use)
        warn_later(
            "locks stay until their lease expires, because another thread or a child process may "
            "still work under them; release each lock before its client ends");
    else if (session_.may_leave_lock())
        warn_later(
            "locks may stay until their lease expires, because no server has confirmed their "
            "release" +
            trouble_);
    stops_.finish();
    warnings_.finish();
}

// On the thread that talks to the servers

bool SharedSession::after_step(const Courier::Trouble& last, bool has_failed) {
    if (has_failed) trouble_ = "; " + last.text();
    for (const holder::News& news : session_.take_news())
        if (!closing_) on(news, last);
    stepped_.notify_all();
    if (std::ranges::contains(talker_.effects.notices, holder::Notice::StillTrying))
        warn_later(last.text() + "; still trying");
    if (std::ranges::contains(talker_.effects.notices, holder::Notice::OtherCluster))
        warn_later(last.text());
    for (const std::string& warning : talker_.take_warnings()) warn_later(warning);
    return !session_.is_closed() && !lets_lease_expire_;
}

void SharedSession::on(const holder::News& news, const Courier::Trouble& last) {
    using holder::Setback;
    Request& request = requests_.at(news.ticket);
    if (news.kind == holder::News::Kind::Granted || news.setback == Setback::RenewalRefused)
        trouble_.clear();
    request.decided = true;
    request.place.reset();
    request.setback = news.setback;
    request.free_in = news.free_in;
    request.changed.notify_one();
    request.token = news.token;
    request.held_until = news.token ? news.schedule.terminate : holder::at_once;
    if (news.setback == Setback::Rejected || news.setback == Setback::Unsupported)
        request.error = last.text();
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
    warnings_.add([warn = options_.warn, text] {
        try {
            warn(text);
        } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): only the warning is lost
        }
    });
}

}  // namespace lockstep::serve
