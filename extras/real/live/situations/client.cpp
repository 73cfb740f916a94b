#include "extras/real/live/situations/client.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <numeric>
#include <system_error>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

constexpr Duration acquire_again_after = milliseconds(100);
/// After `release unknown`, a careful application tries again. A library may have to reconnect.
constexpr Duration release_again_after = milliseconds(400);
constexpr std::size_t release_attempts = 5;

/// The zones have no summer time. Without the files of zones, the C library still knows offsets.
Role in_time_zone(Role role, std::size_t client) {
    constexpr std::array<std::pair<const char*, const char*>, 3> zones{
        {{"Etc/UTC", "UTC0"}, {"Asia/Tokyo", "JST-9"}, {"America/Lima", "PET5"}}};
    if (!role.time_zone.empty()) return role;
    const auto& [name, offset] = zones.at(client % zones.size());
    std::error_code missing;
    const std::filesystem::path files = "/usr/share/zoneinfo";
    role.time_zone = std::filesystem::exists(files / name, missing) ? name : offset;
    return role;
}

}  // namespace

Client::Client(std::size_t number, const Role& role, const Setup& setup, Engine& engine,
               Trace& trace)
    : number_(number),
      name_(client_name(number)),
      check_every_(std::clamp(setup.ttl / 20, milliseconds(20), milliseconds(100))),
      role_(in_time_zone(role, setup.has_time_zones ? number : 0)),
      has_line_(setup.servers() > 0),
      trace_(trace),
      engine_(engine),
      machine_(engine.start_client(number, role_)) {}

std::uint64_t Client::bytes_sent() const {
    const std::vector<std::uint64_t>& bytes = machine_.line.bytes_sent();
    return std::accumulate(bytes.begin(), bytes.end(), std::uint64_t{0});
}

void Client::ask() {
    if (!ready_ || gone_ || open_) return;
    const Time now = engine_.now();
    if (insists_ && grants_ > 0 && !holding_ && now > hold().ended + time_to_exit.ns) acquire();
    if (releases_left_ > 0) {
        if (now >= next_attempt_) send(Verb::Release);
    } else if (paused_) {
        return;
    } else if (holding_) {
        if (is_check_due(now) && !suspended_ && now >= hushed_until_) send(Verb::Check);
    } else if (wants_ && now >= next_attempt_) {
        send(Verb::Acquire);
    }
}

bool Client::is_check_due(Time now) const {
    // Also ask right after each new grant: a holder that then says yes is a second holder.
    return now >= last_check_ + check_every_.ns || trace_.holds.back().granted >= last_check_;
}

void Client::send(Verb verb) {
    LOCKSTEP_ASSERT((verb == Verb::Acquire) != owes_release_ && !open_, "{} cannot be asked to {}",
                    name_, name_of(verb));
    if (verb == Verb::Release) end_hold(Hold::Ending::Released);
    may_exit_ = false;
    engine_.transcript().add(name_, fmt::format("> {}", name_of(verb)));
    open_ = Call{number_, verb, engine_.now()};
    if (verb == Verb::Check) last_check_ = open_->asked;
    if (verb == Verb::Acquire) last_acquire_ = open_->asked;
    if (verb == Verb::Acquire && grants_ > 0 && hold().asked_again == never)
        trace_.holds[hold_].asked_again = open_->asked;
    machine_.driver.send(verb);
}

void Client::acquire() {
    if (wants_ || holding_) return;
    release();
    wants_ = !gone_;
    wanted_since_ = engine_.now();
    if (!open_ || open_->verb != Verb::Acquire) bytes_before_ = bytes_sent();
}

void Client::stop_acquiring() {
    if (std::exchange(wants_, false)) trace_.give_ups.push_back(engine_.now());
}

void Client::release() {
    if (!owes_release_ || releases_left_ > 0) return;
    releases_left_ = release_attempts;
    next_attempt_ = 0;
}

std::string Client::shown(const std::string& line) const {
    return engine_.transcript().secrets().hidden(line);
}

void Client::hear(const Message& message) {
    engine_.transcript().add(name_, message.line);
    if (gone_) return;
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
            if (grants_ > 0 && hold().ending == Hold::Ending::Released &&
                (hold().late_loss == never || hold().asked_again == never))
                trace_.holds[hold_].late_loss = engine_.now();
            return end_hold(Hold::Ending::Told);
        case Message::Kind::Suspended:
        case Message::Kind::Resumed:
            suspended_ = message.kind == Message::Kind::Suspended;
            if (holding_ && suspended_) trace_.holds[hold_].is_in_doubt = true;
            return;
        case Message::Kind::Ended:
            if (!may_exit_ && !is_terminated_) crash_ = message.text;
            return kill();
    }
}

void Client::replied(const Message& message) {
    if (!open_) refuse(message, "expected no answer, because no question is open");
    Call call = *open_;
    if (call.verb != message.verb)
        refuse(message, fmt::format("expected the answer to `{}`", name_of(call.verb)));
    open_.reset();
    call.answered = engine_.now();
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
    constexpr std::size_t longest_error = 120;
    const std::string error =
        call.answer == Answer::Unknown
            ? text::printable(shown(message.line.substr(message.line.find(name_of(call.verb))))
                                  .substr(0, longest_error))
            : "";
    if (trace_.first_error.empty()) trace_.first_error = error;
    if (call.verb == Verb::Acquire) {
        ++refusals_;
        last_vain_wait_ = {call.answered - call.asked};
        error_ = error;
        unknowns_ = call.answer == Answer::Unknown ? unknowns_ + 1 : 0;
        next_attempt_ = call.answered + acquire_again_after.ns;
        return;
    }
    LOCKSTEP_ASSERT(releases_left_ > 0, "{} has released without that goal", name_);
    releases_left_ = call.answer == Answer::Unknown ? releases_left_ - 1 : 0;
    owes_release_ = releases_left_ > 0;
    if (owes_release_) next_attempt_ = call.answered + release_again_after.ns;
}

void Client::granted(const Call& call, const Message& message) {
    hold_ = trace_.holds.size();
    trace_.holds.push_back({number_, call.asked, call.answered, message.token});
    trace_.holds.back().is_shared = role_.is_reader;
    trace_.holds.back().wanted = std::min(wanted_since_, call.asked);
    trace_.holds.back().is_unasked = has_line_ && bytes_sent() == bytes_before_;
    trace_.holds.back().has_time_limit = role_.longest_wait.has_value();
    ++grants_;
    holding_ = owes_release_ = true;
    wants_ = suspended_ = false;
    refusals_ = unknowns_ = 0;
    error_.clear();
}

void Client::end_hold(Hold::Ending ending) {
    if (!holding_) return;
    holding_ = false;
    trace_.holds[hold_].ended = engine_.now();
    trace_.holds[hold_].ending = ending;
    if (ending == Hold::Ending::Told) may_exit_ = true;
}

void Client::pause() {
    machine_.driver.signal(Signal::Pause);
    paused_ = true;
}

void Client::resume() {
    if (paused_) machine_.driver.signal(Signal::Resume);
    paused_ = false;
}

void Client::terminate() {
    if (!machine_.driver.signal_wrapper(Signal::Terminate))
        machine_.driver.signal(Signal::Terminate);
    is_terminated_ = true;
}

void Client::kill() {
    machine_.driver.signal(Signal::Kill);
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
    const std::string rest =
        engine_.transcript().secrets().hidden_in_start(machine_.driver.unfinished_line());
    return engine_.transcript().last_lines(name_) +
           (rest.empty() ? "" : "\n    " + text::printable(rest) + " (without a line break)");
}

void Client::refuse(const Message& message, const std::string& why) const {
    throw Refusal(fmt::format("{}: found `{}`; {}\n{}", name_, text::printable(shown(message.line)),
                              why, last_lines()));
}

}  // namespace lockstep::real::live
