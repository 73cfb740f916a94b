// Reads the bodies of answers.
#include "core/base/hash.hpp"
#include "scenarios/services/lockstepd/calls.hpp"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <exception>
#include <span>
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
        case Verb::Revoke:
            return "revoked";
        case Verb::Health:
            return "healthy";
        default:
            return nullptr;
    }
}

FencingToken token_in(const Json& object) {
    return FencingToken(object.at("fencingToken").get<std::uint64_t>());
}

/// Reads a time such as 2026-03-01T12:00:00.250Z.
std::int64_t unix_ms_in(const Json& value) {
    const auto text = value.get<std::string>();
    if (text.size() != 24) return 0;
    const auto at = [&](std::size_t from, std::size_t digits) {
        return std::stoll(text.substr(from, digits));
    };
    constexpr std::array days_before{0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    const std::int64_t month = at(5, 2);
    const std::int64_t leap_days = (at(0, 4) - (month > 2 ? 1968 : 1969)) / 4;  // until 2099
    const std::int64_t day = (at(0, 4) - 1970) * 365 + leap_days +
                             days_before.at(static_cast<std::size_t>(month - 1)) + at(8, 2) - 1;
    return (((day * 24 + at(11, 2)) * 60 + at(14, 2)) * 60 + at(17, 2)) * 1'000 + at(20, 3);
}

void read_times(const Json& lock, Answer& answer) {
    if (!lock.at("held").get<bool>()) return;
    const Json& holder = lock.at("holder");
    answer.shown.push_back({lock.at("resourceKey").get<std::string>(), token_in(holder),
                            milliseconds(holder.at("heldForMs").get<std::int64_t>()),
                            milliseconds(holder.at("remainingMs").get<std::int64_t>())});
}

void read_lock(const Json& body, Answer& answer) {
    read_times(body, answer);
    answer.held = body.at("held").get<bool>();
    if (answer.held) {
        answer.token = token_in(body.at("holder"));
        answer.holder = body.at("holder").at("clientId").get<std::string>();
        answer.valid_for =
            milliseconds(body.at("holder").at("leaseDurationMs").get<std::int64_t>());
    }
    for (const Json& waiter : body.at("waiters"))
        answer.waiters.push_back(waiter.at("clientId").get<std::string>());
    if (body.at("waiterCount") != answer.waiters.size() || body.contains("holder") != answer.held)
        answer.flaw = "the description of the lock contradicts itself";
}

void read_success(Verb verb, const Json& body, Answer& answer) {
    const bool renews = verb == Verb::Renew || verb == Verb::RenewSession;
    if (verb == Verb::Open || verb == Verb::Acquire || renews) {
        answer.valid_for = milliseconds(body.at("validForMs").get<std::int64_t>());
        answer.expires_ms = unix_ms_in(body.at(renews ? "newExpiresAt" : "expiresAt"));
    }
    if (verb == Verb::Backup)
        answer.token = FencingToken(body.at("highestToken").get<std::uint64_t>());
    if (verb == Verb::Change && body.contains("cluster"))
        answer.member = NodeId(body.at("member").get<std::uint32_t>());
    else if (verb == Verb::Change && body.at("done") != true)
        answer.flaw = "the body contradicts the status";
    if (verb == Verb::List) {
        answer.more = body.at("more").get<bool>();
        for (const Json& lock : body.at("locks")) {
            answer.listed.push_back(lock.at("resourceKey").get<std::string>());
            read_times(lock, answer);
        }
    }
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
    if (verb == Verb::Crowd) return answer;
    try {
        const Json parsed = Json::parse(body);
        const char* verdict = verdict_of(verb);
        // After 504, the call may or may not have taken effect.
        if (verdict != nullptr &&
            (status == 504 ? parsed.contains(verdict) : parsed.at(verdict) != answer.ok()))
            answer.flaw = "the body contradicts the status";
        if (answer.ok())
            read_success(verb, parsed, answer);
        else if (parsed.at("error").get_to(answer.error).empty())
            answer.flaw = "the error is empty";
        else if (parsed.contains("fencingToken"))
            answer.flaw = "a refusal names a token";
    } catch (const std::exception& wrong) {
        answer.flaw = wrong.what();
    }
    return answer;
}

const Answer& AnswerCache::read(Verb verb, int status, std::string_view body) {
    const std::uint64_t hash =
        hash_bytes(std::as_bytes(std::span(body)), static_cast<std::uint64_t>(verb));
    Slot& slot = slots_[hash % slots_.size()];
    if (!slot.answer || slot.verb != verb || slot.answer->status != status || slot.body != body) {
        slot.answer = read_answer(verb, status, body);
        slot.verb = verb;
        slot.body = body;
    }
    return *slot.answer;
}

bool describes(std::string_view body, const node::Node& node) {
    const node::Config& config = node.config();
    Json groups = Json::array();
    for (std::uint32_t group = 0; group < config.groups; ++group) {
        const raft::Replica& replica = node.server(group).replica();
        const lock::Table& table = node.server(group).table();
        Json members = Json::array();
        for (const raft::Member& member : replica.members().members)
            members.push_back(
                {{"id", member.id.value}, {"address", member.address}, {"voter", member.votes}});
        std::size_t locks = 0;
        table.for_each_name("", [&](std::string_view name, LockId) {
            locks += name == node::quiet_lock ? 0 : 1;
            return true;
        });
        groups.push_back({{"group", group},
                          {"leader", replica.leader().value},
                          {"term", replica.term().value},
                          {"commitIndex", replica.commit_index().value},
                          {"appliedIndex", table.applied().value},
                          {"locks", locks},
                          {"sessions", table.session_count()},
                          {"quiet", table.delayed(table.number_of(node::quiet_lock))},
                          {"members", members}});
    }
    const Json known{{"cluster", fmt::format("{:016x}", config.cluster)},
                     {"member", config.self.value},
                     {"shards", config.groups},
                     {"groups", groups}};
    // The body may have more members than these.
    const Json changes = Json::diff(known, Json::parse(body, nullptr, false));
    return std::ranges::all_of(changes, [](const Json& change) {
        return change.at("op") == "add" && !change.at("path").get<std::string>().ends_with("/-");
    });
}

}  // namespace lockstep::services::lockstepd
