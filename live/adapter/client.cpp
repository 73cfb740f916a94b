#include "live/adapter/client.hpp"

#include "live/adapter/server_kinds.hpp"
#include "live/adapter/shell.hpp"
#include "live/clock.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <csignal>

namespace lockstep::adapter {
namespace {

constexpr Duration acquire_again_after = milliseconds(100);
/// After `release unknown`, a careful application tries again. A library may have to reconnect.
constexpr Duration release_again_after = milliseconds(400);
constexpr std::size_t release_attempts = 5;

}  // namespace

Client::Client(std::size_t number, const Setup& setup, const std::uint16_t& server_port,
               const std::filesystem::path& folder, Trace& trace, Transcript& transcript)
    : number_(number),
      name_(client_name(number)),
      check_every_(std::clamp(setup.ttl / 20, milliseconds(20), milliseconds(100))),

      trace_(trace),
      transcript_(transcript),
      proxy_(server_port) {
    DriverOptions options{
        setup.command,
        proxy_.port(),
        setup.ttl,
        {fmt::format("LOCK_HOST={}", loopback_host), fmt::format("LOCK_PORT={}", proxy_.port()),
         fmt::format("LOCK_NAME={}", lock_name),
         fmt::format("LOCK_TTL_MS={}", setup.ttl.ns / milliseconds(1).ns), "PYTHONUNBUFFERED=1"},
        folder / name_};
    if (setup.server != nullptr)
        for (const std::string& entry : setup.server->client_environment)
            options.environment.push_back(entry);
    driver_ = setup.is_wrapper ? start_wrapper(options) : start_adapter(options);
}

void Client::watch(Poller& poller) const {
    proxy_.watch(poller);
    driver_->watch(poller);
}

void Client::pump(const Poller& poller) {
    proxy_.pump(poller);
    for (const Message& message : driver_->receive(poller)) {
        transcript_.add(name_, message.line);
        if (!gone_) hear(message);
    }
}

void Client::ask() {
    if (!ready_ || gone_ || open_) return;
    const Time now = live::now_ns();
    if (releases_left_ > 0) {
        if (now >= next_attempt_) send(Verb::Release);
    } else if (paused_) {
        return;
    } else if (holding_) {
        // Also ask right after each new grant: a holder that then says yes is a second holder.
        const bool due =
            now >= last_check_ + check_every_.ns || trace_.holds.back().granted >= last_check_;
        if (due && !suspended_ && now >= hushed_until_) send(Verb::Check);
    } else if (wants_ && now >= next_attempt_) {
        send(Verb::Acquire);
    }
}

void Client::send(Verb verb) {
    if (verb == Verb::Release) end_hold(Hold::Ending::Released);
    may_exit_ = false;
    transcript_.add(name_, fmt::format("> {}", name_of(verb)));
    open_ = Call{number_, verb, live::now_ns()};
    if (verb == Verb::Check) last_check_ = open_->asked;
    driver_->send(verb);
}

void Client::acquire() {
    if (wants_ || holding_) return;
    release();
    wants_ = !gone_;
    bytes_before_ = proxy_.bytes_sent();
}

void Client::release() {
    if (!owes_release_ || releases_left_ > 0) return;
    releases_left_ = release_attempts;
    next_attempt_ = 0;
}

void Client::hear(const Message& message) {
    switch (message.kind) {
        case Message::Kind::Log:
            return;
        case Message::Kind::Nonsense:
            refuse(message, message.text);
        case Message::Kind::Ready:
            ready_ = true;
            return;
        case Message::Kind::Reply:
            return replied(message);
        case Message::Kind::Lost:
            // After a fault, the news may come while a release is under way.
            if (!trace_.faults.empty() && grants_ > 0 && !wants_) may_exit_ = true;
            return end_hold(Hold::Ending::Told);
        case Message::Kind::Suspended:
        case Message::Kind::Resumed:
            suspended_ = message.kind == Message::Kind::Suspended;
            if (holding_ && suspended_) trace_.holds[hold_].is_in_doubt = true;
            return;
        case Message::Kind::Ended:
            if (!may_exit_) crash_ = message.text;
            return kill();
    }
}

void Client::replied(const Message& message) {
    if (!open_) refuse(message, "expected no answer, because no question is open");
    Call call = *open_;
    if (call.verb != message.verb)
        refuse(message, fmt::format("expected the answer to `{}`", name_of(call.verb)));
    open_.reset();
    call.answered = live::now_ns();
    call.answer = message.answer;
    if (call.verb == Verb::Check) {
        if (call.answer == Answer::No) end_hold(Hold::Ending::Told);
        if (!holding_) return;
        Hold& hold = trace_.holds[hold_];
        hold.is_in_doubt = call.answer != Answer::Ok || suspended_;
        if (!hold.is_in_doubt) hold.confirmations.push_back(call);
        return;
    }
    if (call.verb == Verb::Acquire && call.answer == Answer::Ok) return granted(call, message);
    trace_.calls.push_back(call);
    if (call.verb == Verb::Acquire) {
        ++refusals_;
        unknowns_ = call.answer == Answer::Unknown ? unknowns_ + 1 : 0;
        next_attempt_ = call.answered + acquire_again_after.ns;
        return;
    }
    releases_left_ = call.answer == Answer::Unknown ? releases_left_ - 1 : 0;
    owes_release_ = releases_left_ > 0;
    if (owes_release_) next_attempt_ = call.answered + release_again_after.ns;
}

void Client::granted(const Call& call, const Message& message) {
    hold_ = trace_.holds.size();
    trace_.holds.push_back({number_, call.asked, call.answered, message.token});
    ++grants_;
    holding_ = owes_release_ = true;
    wants_ = suspended_ = false;
    refusals_ = unknowns_ = 0;
    if (proxy_.bytes_sent() == bytes_before_) went_around_ = true;
}

void Client::end_hold(Hold::Ending ending) {
    if (!holding_) return;
    holding_ = false;
    trace_.holds[hold_].ended = live::now_ns();
    trace_.holds[hold_].ending = ending;
    if (ending == Hold::Ending::Told) may_exit_ = true;
}

void Client::pause() {
    driver_->signal(SIGSTOP);
    paused_ = true;
}

void Client::resume() {
    if (paused_) driver_->signal(SIGCONT);
    paused_ = false;
}

void Client::kill() {
    driver_->signal(SIGKILL);
    end_hold(Hold::Ending::Died);
    if (open_ && open_->verb != Verb::Check) trace_.calls.push_back(*open_);
    open_.reset();
    gone_ = true;
    wants_ = owes_release_ = false;
    releases_left_ = 0;
}

bool Client::confirmed_since(Time time) const {
    return holding_ && !hold().confirmations.empty() && hold().confirmations.back().asked >= time;
}

std::string Client::last_lines() const {
    const std::string rest = driver_->unfinished_line();
    return transcript_.last_lines(name_) +
           (rest.empty() ? "" : "\n    " + harness::printable(rest) + " (without a line break)");
}

void Client::refuse(const Message& message, const std::string& why) const {
    throw Refusal(fmt::format("{}: found `{}`; {}\n{}", name_, harness::printable(message.line),
                              why, last_lines()));
}

}  // namespace lockstep::adapter
