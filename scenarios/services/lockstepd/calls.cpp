#include "scenarios/services/lockstepd/calls.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"

#include <charconv>
#include <string>
#include <utility>

namespace lockstep::services::lockstepd {
namespace {

std::int64_t whole_ms(Duration span) {
    return span.ns / 1'000'000;
}

std::string path_of(std::string_view lock, Prng& prng) {
    if (prng.below(4) != 0) return std::string("/locks/").append(lock);
    const std::size_t at = prng.below(lock.size());
    return fmt::format("/locks/{}%{:02x}{}", lock.substr(0, at), static_cast<int>(lock[at]),
                       lock.substr(at + 1));
}

std::string body_of(const Call& call, const std::string& members, Prng& prng) {
    switch (prng.below(8)) {
        case 0:
            return fmt::format(" {{\n  \"clientId\" : \"\\u{:04x}{}\"{} }}\n",
                               static_cast<int>(call.client[0]), call.client.substr(1), members);
        case 1:
            return fmt::format(R"({{"note":{{"clientId":[1,"}}"]}}{},"clientId":"{}"}})", members,
                               call.client);
        default: {
            std::string body;
            body.reserve(call.client.size() + members.size() + 16);
            body.append(R"({"clientId":")").append(call.client).append("\"").append(members) += '}';
            return body;
        }
    }
}

std::string lease_members(const Call& call) {
    std::string members = call.session.empty()
                              ? fmt::format(R"(,"leaseDurationMs":{})", whole_ms(call.lease))
                              : fmt::format(R"(,"sessionId":"{}")", call.session);
    if (call.wait.ns > 0) members += fmt::format(R"(,"waitMs":{})", whole_ms(call.wait));
    if (call.keeps_place) members += R"(,"keepPlace":true)";
    if (call.at_least.ns > 0) members += fmt::format(R"(,"atLeastMs":{})", whole_ms(call.at_least));
    if (!call.value.empty()) members += fmt::format(R"(,"value":"{}")", call.value);
    return members;
}

Text text_of_change(const Call& call) {
    const std::uint32_t id = call.change.server.value;
    Text text{"POST", "/cluster/members", "", "", node::Role::Admin};
    switch (call.change.kind) {
        case events::ChangeKind::AddLearner:
            text.body = fmt::format(R"({{"address":"{}"}})", call.change.address);
            break;
        case events::ChangeKind::Promote:
            text.target += fmt::format("/{}/promote", id);
            break;
        case events::ChangeKind::Remove:
            text.method = "DELETE";
            text.target += fmt::format("/{}", id);
            break;
        case events::ChangeKind::Transfer:
            text.target = "/cluster/leader";
            text.body = fmt::format(R"({{"member":{},"group":{}}})", id, call.group);
            break;
    }
    return text;
}

}  // namespace

std::vector<SessionId> sessions_in(std::string_view id) {
    std::vector<SessionId> sessions;
    for (std::size_t at = 0; at < id.size();) {
        const char* end =
            std::from_chars(id.data() + at, id.data() + id.size(), sessions.emplace_back().value)
                .ptr;
        at = static_cast<std::size_t>(end - id.data()) + 1;
    }
    return sessions;
}

Text text_of(const Call& call, std::string_view lock, Prng& prng) {
    const std::string path = lock.empty() ? "/sessions/" + call.session : path_of(lock, prng);
    const auto token = [&call] { return R"(,"fencingToken":)" + std::to_string(call.token.value); };
    switch (call.verb) {
        case Verb::Open:
            return {"POST", "/sessions", body_of(call, lease_members(call), prng), call.key};
        case Verb::RenewSession:
            return {"POST", path + "/renew",
                    body_of(call, call.partial() ? R"(,"partial":true)" : "", prng)};
        case Verb::Close:
            return {"DELETE", path,
                    body_of(call, call.after_at_least ? R"(,"afterAtLeast":true)" : "", prng)};
        case Verb::Acquire:
            return {"POST",
                    path + (call.value.empty() && call.at_least.ns == 0 ? "/acquire" : "/campaign"),
                    body_of(call, lease_members(call), prng), call.key};
        case Verb::Renew:
            return {"POST", path + "/renew", body_of(call, token(), prng)};
        case Verb::Release:
            if (prng.below(4) != 0) return {"DELETE", path, body_of(call, token(), prng)};
            return {"DELETE", fmt::format("{}?fencingToken={}&clientId={}", path, call.token.value,
                                          call.client)};
        case Verb::Revoke:
            return {"POST", path + "/revoke",
                    fmt::format(R"({{"immediately":{}{}}})", call.at_once, token()), "",
                    node::Role::Admin};
        case Verb::Show:
            return {"GET", path};
        case Verb::Watch:
            return {"GET", fmt::format("{}/watch?fencingToken={}&waitMs={}", path, call.token.value,
                                       whole_ms(call.wait))};
        case Verb::List:
            return {"GET", fmt::format("/locks?prefix={}&after={}&limit={}", call.prefix,
                                       call.after, call.limit)};
        case Verb::Health:
            return {"GET", "/health", "", "", node::Role::Stranger};
        case Verb::Status:
            return {"GET", "/cluster", "", "", node::Role::Admin};
        case Verb::Backup:
            return {"GET", "/cluster/backup", "", "", node::Role::Admin};
        case Verb::Change:
            return text_of_change(call);
        default:
            LOCKSTEP_ASSERT(false, "verb {} has no text of its own", static_cast<int>(call.verb));
    }
}

std::pair<Text, int> draw_bad_text(std::string_view lock, Prng& prng) {
    const std::string path = path_of(lock, prng);
    const std::string acquire = path + "/acquire";
    const std::string good = R"({"clientId":"bad","leaseDurationMs":1000})";
    const auto post = [&](std::string body) { return Text{"POST", acquire, std::move(body)}; };
    switch (prng.below(16)) {
        case 0:
            return {post(good.substr(0, prng.below(good.size()))), 400};
        case 1:
            return {post(good + "}"), 400};
        case 2:
            return {post(R"({"clientId":"bad","leaseDurationMs":0})"), 400};
        case 3:
            return {post(R"({"clientId":"bad","leaseDurationMs":18446744073709552616})"), 400};
        case 4:
            return {post(R"({"clientId":"bad","leaseDurationMs":1000,"waitMs":-1})"), 400};
        case 5:
            return {post(R"({"clientId":"","leaseDurationMs":1000})"), 400};
        case 6:
            return {post(R"({"clientId":"bad"})"), 400};
        case 7:
            return {post(good + std::string(node::max_body, ' ')), 413};
        case 8:
            return {{"POST", path + "%00/acquire", good}, 400};
        case 9:
            return {{"PUT", acquire, good}, 405};
        case 10:
            return {{"POST", path + "/steal", good}, 404};
        case 11:
            return {{"DELETE", path, R"({"clientId":"bad"})"}, 400};
        case 12:
            return {{"POST", acquire, good, "", node::Role::Stranger}, 401};
        case 13:
            return {{"POST", path + "/revoke"}, 403};
        case 14:
            return {{"POST", "/locks/%2e./acquire", good}, 400};
        default:
            return {{"DELETE", "/cluster/members/1"}, 403};
    }
}

}  // namespace lockstep::services::lockstepd
