#include "serve/ctl/lease.hpp"

#include "serve/common/time.hpp"

#include <algorithm>
#include <charconv>
#include <memory>
#include <system_error>
#include <utility>

namespace lockstep::ctl {
namespace {

using Verb = holder::Call::Verb;

/// Returns 0 unless the member is a whole number that JSON holds exactly.
std::uint64_t number_in(const Json& body, const char* name) {
    const auto member = body.find(name);
    if (member == body.end() || !member->is_number_unsigned()) return 0;
    return member->get<std::uint64_t>() < (std::uint64_t{1} << 53) ? member->get<std::uint64_t>()
                                                                   : 0;
}

bool says(const Reply& reply, Verb verb, bool value) {
    const char* const name = verb == Verb::OpenSession    ? "opened"
                             : verb == Verb::CloseSession ? "closed"
                             : verb == Verb::Acquire      ? "acquired"
                                                          : "renewed";
    const auto member = reply.body.find(name);
    return reply.status == (value ? 200 : 409) && member != reply.body.end() && *member == value;
}

holder::Answer success_in(const Json& body, Verb verb) {
    holder::Answer answer{holder::Answer::Kind::Yes};
    const std::uint64_t valid_ms =
        std::min<std::uint64_t>(number_in(body, "validForMs"), 1ULL << 40);
    answer.valid_for = milliseconds(static_cast<std::int64_t>(valid_ms));
    answer.token = FencingToken(number_in(body, "fencingToken"));
    if (const auto id = body.find("sessionId"); id != body.end() && id->is_string())
        answer.session = id->get<std::string>();
    if (const auto locks = body.find("locks"); locks != body.end() && locks->is_array())
        for (const Json& lock : *locks)
            answer.token = FencingToken(number_in(lock, "fencingToken"));
    const bool is_complete = (verb == Verb::CloseSession || valid_ms > 0) &&
                             (verb != Verb::OpenSession || !answer.session.empty()) &&
                             (verb != Verb::Acquire || answer.token);
    return is_complete ? answer : holder::Answer{holder::Answer::Kind::Rejected};
}

holder::Answer answer_in(const Reply& reply, Verb verb) {
    using Kind = holder::Answer::Kind;
    using Problem = serve::HttpAnswer::Problem;
    const int status = reply.status;
    if (says(reply, verb, true)) return success_in(reply.body, verb);
    if (says(reply, verb, false)) return {Kind::No};
    if (reply.problem == Problem::NotSent) return {Kind::NotSent};
    if (reply.problem == Problem::Credentials) return {Kind::BadCertificate};
    if (status == 0) return {Kind::Silence};
    if (status == 408 || status == 429 || status == 503) return {Kind::NotNow};
    if (status >= 500) return {Kind::Unknown};
    return {status == 400 && reply.reason.starts_with("waitMs") ? Kind::WaitTooLong
                                                                : Kind::Rejected};
}

std::optional<Duration> milliseconds_after(std::string_view word, std::string_view text) {
    const std::size_t place = text.find(word);
    if (place == std::string_view::npos) return std::nullopt;
    const std::string_view rest = text.substr(place + word.size());
    std::uint32_t count = 0;
    if (std::from_chars(std::to_address(rest.begin()), std::to_address(rest.end()), count).ec !=
        std::errc{})
        return std::nullopt;
    return milliseconds(count);
}

}  // namespace

std::optional<LeaseLimits> lease_limits_in(std::string_view reason) {
    const std::optional<Duration> shortest = milliseconds_after(" from ", reason);
    const std::optional<Duration> longest = milliseconds_after(" to ", reason);
    if (!reason.starts_with("leaseDurationMs") || !shortest || !longest) return std::nullopt;
    return LeaseLimits{*shortest, *longest};
}

Lease::Lease(Access access, LockNames names)
    : access_(std::move(access)), names_(std::move(names)), client_(client_for(access_)) {}

void Lease::advance(holder::Holder& holder, holder::Effects& effects, const Waker& waker) {
    for (holder::Call& call : std::exchange(effects.calls, {})) {
        const std::uint64_t id = call.id.value;
        client_.start(id, access_.servers[call.server], text_of(call));
        open_.emplace(id, std::move(call));
    }
    for (const holder::CallId id : std::exchange(effects.hang_ups, {})) {
        client_.hang_up(id.value);
        open_.erase(id.value);
    }
    if (const auto ended = client_.next_answer()) {
        const holder::Call call = std::move(open_.extract(ended->first).mapped());
        Reply reply = reply_of(access_.servers[call.server], ended->second);
        const holder::Answer answer = answer_in(reply, call.verb);
        if (answer.kind != holder::Answer::Kind::Yes) trouble = std::move(reply);
        holder.on_answer(call.id, answer, serve::boot_time(), effects);
    } else if (const LocalTime now = serve::boot_time(); now >= holder.wake_at()) {
        holder.tick(now, effects);
    } else if (open_.empty()) {
        waker.sleep_until(holder.wake_at());
    } else {
        client_.wait(holder.wake_at(), waker.descriptor());
    }
}

serve::HttpCall Lease::text_of(const holder::Call& call) const {
    const auto whole_ms = [](Duration span) { return (span.ns + million - 1) / million; };
    const std::string lock = "/locks/" + serve::percent_encoded(names_.lock);
    const std::string session = "/sessions/" + serve::percent_encoded(call.session);
    serve::HttpCall text{"POST", "", "", call.key, call.patience};
    Json body = {{"clientId", names_.client_id}};
    switch (call.verb) {
        case Verb::OpenSession:
            text.target = "/sessions";
            body["leaseDurationMs"] = whole_ms(call.lease);
            break;
        case Verb::RenewSession:
            text.target = session + "/renew";
            break;
        case Verb::CloseSession:
            text.method = "DELETE";
            text.target = session;
            break;
        case Verb::Acquire:
            text.target = lock + "/acquire";
            body["sessionId"] = call.session;
            body["waitMs"] = whole_ms(call.wait);
            break;
        case Verb::Renew:
            text.target = lock + "/renew";
            body["fencingToken"] = call.token.value;
            break;
    }
    text.body = json_text(body);
    return text;
}

}  // namespace lockstep::ctl
