#include "serve/client/courier.hpp"

#include "core/base/format.hpp"
#include "serve/common/time.hpp"

#include <climits>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <sys/random.h>
#include <system_error>
#include <unistd.h>

namespace lockstep::serve {
namespace {

using Json = nlohmann::json;
using Kind = holder::Answer::Kind;
using Verb = holder::Call::Verb;

/// True if releases before 0.4.0 have no route for the call.
bool is_newer(const holder::Call& call) {
    return call.verb == Verb::Watch || !call.value.empty() || call.at_least.ns > 0;
}

HttpCall text_of(const holder::Call& call, const std::string& client_id) {
    const auto whole_ms = [](Duration span) { return (span.ns + million - 1) / million; };
    const std::string lock = "/locks/" + percent_encoded(call.lock);
    const std::string session = "/sessions/" + percent_encoded(call.session);
    const bool ends = call.verb == Verb::CloseSession || call.verb == Verb::Release;
    HttpCall text{ends ? "DELETE" : "POST", "", "", call.key, call.patience};
    Json body = {{"clientId", client_id}};
    switch (call.verb) {
        case Verb::OpenSession:
            text.target = "/sessions";
            body["leaseDurationMs"] = whole_ms(call.lease);
            break;
        case Verb::RenewSession:
            text.target = session + "/renew";
            body["partial"] = true;
            break;
        case Verb::CloseSession:
            text.target = session;
            if (call.after_at_least) body["afterAtLeast"] = true;
            break;
        case Verb::Acquire:
            text.target = lock + (is_newer(call) ? "/campaign" : "/acquire");
            // In the query, bytes that are not UTF-8 reach the server, which refuses them.
            if (!call.value.empty()) text.target += "?value=" + percent_encoded(call.value);
            if (call.at_least.ns > 0) body["atLeastMs"] = whole_ms(call.at_least);
            body["sessionId"] = call.session;
            body["waitMs"] = whole_ms(call.wait);
            if (call.keeps_place) body["keepPlace"] = true;
            break;
        case Verb::Renew:
        case Verb::Release:
            text.target = ends ? lock : lock + "/renew";
            body["fencingToken"] = call.token.value;
            break;
        case Verb::Watch:
            text.method = "GET";
            text.target = fmt::format("{}/watch?fencingToken={}&waitMs={}", lock, call.token.value,
                                      whole_ms(call.wait));
            return text;
    }
    text.body = body.dump(-1, ' ', false, Json::error_handler_t::replace);
    return text;
}

/// Returns null if it is missing.
const Json& member_of(const Json& object, const char* name) {
    static const Json null;
    const auto member = object.find(name);
    return member == object.end() ? null : *member;
}

/// Returns 0 unless the member is a whole number that JSON holds exactly.
std::uint64_t number_in(const Json& object, const char* name) {
    const Json& member = member_of(object, name);
    const auto number = member.is_number_unsigned() ? member.get<std::uint64_t>() : 0;
    return number < (std::uint64_t{1} << 53) ? number : 0;
}

std::string string_in(const Json& object, const char* name) {
    const Json& member = member_of(object, name);
    return member.is_string() ? member.get<std::string>() : "";
}

bool says(const Json& body, Verb verb, bool yes) {
    if (verb == Verb::Watch) return yes && member_of(body, "changed").is_boolean();
    constexpr std::array flags{"opened", "renewed", "closed", "acquired", "renewed", "released"};
    return member_of(body, flags.at(static_cast<std::size_t>(verb))) == yes;
}

holder::Answer success_in(const Json& body, Verb verb) {
    const Json& grant = verb == Verb::Watch ? member_of(body, "holder") : body;
    const auto valid_ms = std::min<std::uint64_t>(number_in(body, "validForMs"), 1ULL << 40);
    holder::Answer answer{.kind = Kind::Yes,
                          .session = string_in(body, "sessionId"),
                          .token = FencingToken(number_in(grant, "fencingToken")),
                          .valid_for = milliseconds(static_cast<std::int64_t>(valid_ms)),
                          .holder = string_in(grant, "clientId"),
                          .value = string_in(grant, "value")};
    for (const Json& lock : member_of(body, "locks"))
        answer.locks.emplace(string_in(lock, "resourceKey"), number_in(lock, "fencingToken"));
    const bool has_lease = verb != Verb::CloseSession && verb < Verb::Release;
    const bool is_complete = (!has_lease || valid_ms > 0) &&
                             (verb != Verb::OpenSession || !answer.session.empty()) &&
                             (verb != Verb::Acquire || answer.token);
    return is_complete ? answer : holder::Answer{Kind::Rejected};
}

holder::Answer answer_in(const HttpAnswer& http, const Json& body, const holder::Call& call) {
    const int status = http.status;
    if (status == 0 && http.body == server_without_tls) return {Kind::BadCertificate};
    if (http.problem == HttpAnswer::Problem::NotSent) return {Kind::NotSent};
    if (http.problem == HttpAnswer::Problem::Credentials) return {Kind::BadCertificate};
    if (status == 0 || !body.is_object()) return {Kind::Silence};
    if (status == 200 && says(body, call.verb, true)) return success_in(body, call.verb);
    if (status == 409 && says(body, call.verb, false)) return {Kind::No};
    if (status == 408 || status == 429 || status == 503) return {Kind::NotNow};
    if (is_newer(call) && (status == 404 || status == 501)) return {Kind::Unsupported};
    if (status >= 500) return {Kind::Unknown};
    const bool too_long = status == 400 && string_in(body, "error").starts_with("waitMs");
    return {too_long ? Kind::WaitTooLong : Kind::Rejected};
}

std::string reason_in(const HttpAnswer& http, const Json& body, Kind kind) {
    if (http.status == 0) return http.body;
    if (kind == Kind::Unsupported && http.status == 404)
        return "values and watches need release 0.4.0 or later, but this server runs an older one; "
               "upgrade all members first";
    if (std::string error = string_in(body, "error"); !error.empty()) return error;
    return fmt::format("the answer (status {}) is not from lockstepd", http.status);
}

}  // namespace

std::string default_client_id() {
    std::array<char, HOST_NAME_MAX + 1> host{};
    if (gethostname(host.data(), host.size() - 1) != 0)
        throw std::system_error(errno, std::generic_category(), "gethostname");
    return fmt::format("{}:{}", host.data(), getpid());
}

std::string random_key() {
    std::array<std::uint64_t, 2> bits{};
    if (getrandom(bits.data(), sizeof bits, 0) < 0)
        throw std::system_error(errno, std::generic_category(), "getrandom");
    return fmt::format("{:016x}{:016x}", bits[0], bits[1]);
}

void Courier::send(holder::Effects& effects) {
    for (const holder::CallId id : std::exchange(effects.hang_ups, {})) {
        client_.hang_up(id.value);
        open_.erase(id);
    }
    for (const holder::Call& call : std::exchange(effects.calls, {})) {
        client_.start(call.id.value, servers_.at(call.server), text_of(call, client_id_));
        open_.emplace(call.id, call);
    }
}

std::optional<std::pair<holder::CallId, holder::Answer>> Courier::next_answer() {
    const auto ended = client_.next_answer();
    if (!ended) return std::nullopt;
    const auto& [id, http] = *ended;
    const holder::Call call = std::move(open_.extract(holder::CallId(id)).mapped());
    const Json body = Json::parse(http.body, nullptr, false);
    holder::Answer answer = answer_in(http, body, call);
    if (answer.kind != Kind::Yes)
        trouble = {servers_[call.server], http, reason_in(http, body, answer.kind)};
    return std::pair(call.id, std::move(answer));
}

bool Courier::step(holder::Machine& machine, holder::Effects& effects) {
    send(effects);
    if (const auto ended = next_answer())
        machine.on_answer(ended->first, ended->second, boot_time(), effects);
    else if (const LocalTime now = boot_time(); now >= machine.wake_at())
        machine.tick(now, effects);
    else
        return false;
    return true;
}

}  // namespace lockstep::serve
