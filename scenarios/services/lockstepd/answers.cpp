// Reads the bodies of answers, with a JSON library that core/node does not use.
#include "scenarios/services/lockstepd/calls.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace lockstep::services::lockstepd {
namespace {

using Json = nlohmann::json;

/// The member that says whether the call succeeded. Null if the answer has none.
const char* verdict_of(Verb verb) {
    switch (verb) {
        case Verb::Open:
            return "opened";
        case Verb::Renew:
        case Verb::RenewSession:
            return "renewed";
        case Verb::Close:
            return "closed";
        case Verb::Acquire:
            return "acquired";
        case Verb::Release:
            return "released";
        default:
            return nullptr;
    }
}

FencingToken token_in(const Json& object) {
    return FencingToken(object.at("fencingToken").get<std::uint64_t>());
}

void read_lock(const Json& body, Answer& answer) {
    answer.held = body.at("held").get<bool>();
    if (answer.held) {
        answer.token = token_in(body.at("holder"));
        answer.holder = body.at("holder").at("clientId").get<std::string>();
    }
    for (const Json& waiter : body.at("waiters"))
        answer.waiters.push_back(waiter.at("clientId").get<std::string>());
}

void read_success(Verb verb, const Json& body, Answer& answer) {
    if (verb == Verb::Open || verb == Verb::Acquire || verb == Verb::Renew ||
        verb == Verb::RenewSession)
        answer.valid_for = milliseconds(body.at("validForMs").get<std::int64_t>());
    if (verb == Verb::Open) answer.session = body.at("sessionId").get<std::string>();
    if (verb == Verb::Acquire) answer.token = token_in(body);
    if (verb == Verb::Show) read_lock(body, answer);
    if (verb != Verb::RenewSession && verb != Verb::List) return;
    for (const Json& lock : body.at("locks"))
        if (verb == Verb::RenewSession || lock.at("held").get<bool>())
            answer.locks.emplace_back(lock.at("resourceKey").get<std::string>(),
                                      token_in(verb == Verb::List ? lock.at("holder") : lock));
}

}  // namespace

Answer read_answer(Verb verb, int status, std::string_view body) {
    Answer answer{status};
    try {
        const Json parsed = Json::parse(body);
        const char* verdict = verdict_of(verb);
        if (verdict != nullptr && (status == 200 || status == 409) &&
            parsed.at(verdict).get<bool>() != answer.ok())
            answer.flaw = "the body contradicts the status";
        if (answer.ok())
            read_success(verb, parsed, answer);
        else if (parsed.at("error").get<std::string>().empty())
            answer.flaw = "the error is empty";
        else if (parsed.contains("fencingToken"))
            answer.flaw = "a refusal names a token";
    } catch (const Json::exception& wrong) {
        answer.flaw = wrong.what();
    }
    return answer;
}

}  // namespace lockstep::services::lockstepd
