// Reads the bodies of answers.
#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "scenarios/services/lockstepd/calls.hpp"

#include <array>
#include <charconv>
#include <cstdint>
#include <exception>
#include <memory>
#include <simdjson.h>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>

namespace lockstep::services::lockstepd {
namespace {

using Element = simdjson::dom::element;
using Elements = simdjson::dom::array;

/// Throws unless the object has this member, with this type.
template <class Value>
Value member_in(Element object, std::string_view name) {
    Value value{};
    if (const auto error = object[name].get(value))
        throw std::runtime_error(fmt::format("{}: {}", name, simdjson::error_message(error)));
    return value;
}

bool has_member(Element object, std::string_view name) {
    return object[name].error() == simdjson::SUCCESS;
}

std::string text_in(Element object, std::string_view name) {
    return std::string(member_in<std::string_view>(object, name));
}

Duration span_in(Element object, std::string_view name) {
    return milliseconds(member_in<std::int64_t>(object, name));
}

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
        case Verb::Revoke:
            return "revoked";
        case Verb::Health:
            return "healthy";
        default:
            return nullptr;
    }
}

FencingToken token_in(Element object) {
    return FencingToken(member_in<std::uint64_t>(object, "fencingToken"));
}

/// Reads a time such as 2026-03-01T12:00:00.250Z.
std::int64_t unix_ms_in(const std::string& text) {
    if (text.size() != 24) return 0;
    const auto at = [&](std::size_t from, std::size_t digits) {
        std::int64_t number = 0;
        const char* const end = text.data() + from + digits;
        if (std::from_chars(text.data() + from, end, number).ptr != end)
            throw std::runtime_error(fmt::format("{} is not a time", text));
        return number;
    };
    constexpr std::array days_before{0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    const std::int64_t month = at(5, 2);
    const std::int64_t leap_days = (at(0, 4) - (month > 2 ? 1968 : 1969)) / 4;  // until 2099
    const std::int64_t day = (at(0, 4) - 1970) * 365 + leap_days +
                             days_before.at(static_cast<std::size_t>(month - 1)) + at(8, 2) - 1;
    return (((day * 24 + at(11, 2)) * 60 + at(14, 2)) * 60 + at(17, 2)) * 1'000 + at(20, 3);
}

void read_times(Element lock, Answer& answer) {
    if (!member_in<bool>(lock, "held")) return;
    const auto holder = member_in<Element>(lock, "holder");
    answer.shown.push_back({text_in(lock, "resourceKey"), token_in(holder),
                            span_in(holder, "heldForMs"), span_in(holder, "remainingMs")});
}

void read_holder(Element body, Answer& answer) {
    answer.held = member_in<bool>(body, "held");
    if (!answer.held) return;
    const auto holder = member_in<Element>(body, "holder");
    answer.token = token_in(holder);
    answer.holder = text_in(holder, "clientId");
    if (has_member(holder, "value")) answer.value = text_in(holder, "value");
}

void read_lock(Element body, Answer& answer) {
    read_times(body, answer);
    read_holder(body, answer);
    if (answer.held)
        answer.valid_for = span_in(member_in<Element>(body, "holder"), "leaseDurationMs");
    for (const Element waiter : member_in<Elements>(body, "waiters"))
        answer.waiters.push_back(text_in(waiter, "clientId"));
    answer.waiter_count = member_in<std::uint64_t>(body, "waiterCount");
    constexpr std::size_t most_listed = 1'000;  // docs/server/openapi.yaml
    if (std::min(answer.waiter_count, most_listed) != answer.waiters.size() ||
        has_member(body, "holder") != answer.held)
        answer.flaw = "the description of the lock contradicts itself";
}

void read_success(Verb verb, Element body, Answer& answer) {
    const bool renews = verb == Verb::Renew || verb == Verb::RenewSession;
    if (verb == Verb::Open || verb == Verb::Acquire || renews) {
        answer.valid_for = span_in(body, "validForMs");
        answer.expires_ms = unix_ms_in(text_in(body, renews ? "newExpiresAt" : "expiresAt"));
    }
    if (verb == Verb::Backup)
        answer.token = FencingToken(member_in<std::uint64_t>(body, "highestToken"));
    if (verb == Verb::Change && has_member(body, "cluster"))
        answer.member =
            NodeId(static_cast<std::uint32_t>(member_in<std::uint64_t>(body, "member")));
    else if (verb == Verb::Change && !member_in<bool>(body, "done"))
        answer.flaw = "the body contradicts the status";
    if (verb == Verb::List) {
        answer.more = member_in<bool>(body, "more");
        for (const Element lock : member_in<Elements>(body, "locks")) {
            answer.listed.push_back(text_in(lock, "resourceKey"));
            read_times(lock, answer);
        }
    }
    if (verb == Verb::Open) answer.session = text_in(body, "sessionId");
    if (verb == Verb::Acquire) answer.token = token_in(body);
    if (verb == Verb::Watch) {
        answer.changed = member_in<bool>(body, "changed");
        read_holder(body, answer);
    }
    if (verb == Verb::Show) read_lock(body, answer);
    if (verb != Verb::RenewSession && verb != Verb::List) return;
    for (const Element lock : member_in<Elements>(body, "locks"))
        if (verb == Verb::RenewSession || member_in<bool>(lock, "held"))
            answer.locks.emplace_back(
                text_in(lock, "resourceKey"),
                token_in(verb == Verb::List ? member_in<Element>(lock, "holder") : lock));
}

Answer parse_answer(simdjson::dom::parser& parser, Verb verb, int status, std::string_view body) {
    Answer answer{status};
    if (verb == Verb::Crowd) return answer;
    try {
        const Element parsed = parser.parse(body.empty() ? "" : body.data(), body.size());
        const char* verdict = verdict_of(verb);
        // After 504, the call may or may not have taken effect.
        if (verdict != nullptr && (status == 504 ? has_member(parsed, verdict)
                                                 : member_in<bool>(parsed, verdict) != answer.ok()))
            answer.flaw = "the body contradicts the status";
        if (!answer.ok()) answer.error = text_in(parsed, "error");
        if (answer.ok())
            read_success(verb, parsed, answer);
        else if (answer.error.empty())
            answer.flaw = "the error is empty";
        else if (has_member(parsed, "fencingToken"))
            answer.flaw = "a refusal names a token";
    } catch (const std::exception& wrong) {
        answer.flaw = wrong.what();
    }
    return answer;
}

}  // namespace

struct AnswerCache::Parser {
    simdjson::dom::parser json;
};

AnswerCache::AnswerCache() : parser_(std::make_unique<Parser>()) {}
AnswerCache::~AnswerCache() = default;

const Answer& AnswerCache::read(Verb verb, int status, std::string_view body) {
    const std::uint64_t hash =
        hash_bytes(std::as_bytes(std::span(body)), static_cast<std::uint64_t>(verb));
    Slot& slot = slots_[hash % slots_.size()];
    if (!slot.answer || slot.verb != verb || slot.answer->status != status || slot.body != body) {
        slot.answer = parse_answer(parser_->json, verb, status, body);
        slot.verb = verb;
        slot.body = body;
    }
    return *slot.answer;
}

}  // namespace lockstep::services::lockstepd
