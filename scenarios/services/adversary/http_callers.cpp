#include "scenarios/services/adversary/http_callers.hpp"

#include "core/wire/shards.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::services::adversary {

HttpCallers::HttpCallers(Stage& stage, std::vector<const RaftJudge*> logs)
    : stage_(stage), logs_(std::move(logs)) {
    const auto groups = static_cast<std::uint32_t>(logs_.size());
    for (const std::string& lock : stage.settings.locks)
        groups_of_locks_.push_back(wire::group_of(lock, groups));
    for (std::uint32_t group = 0; group < groups; ++group)
        grants_.emplace_back(
            stage, group, [this](const Grant& grant) { return consent_to(grant); }, false);
}

std::string HttpCallers::address_of(NodeId server) {
    return fmt::format("n{}:7400", server.value);
}

sim::SimTime HttpCallers::promised_until() const {
    return std::ranges::max_element(grants_, {}, &GrantJudge::promised_until)->promised_until();
}

std::optional<std::size_t> HttpCallers::begin(scenario::Move::Kind kind, NodeId server,
                                              Choices& choices) {
    using enum scenario::Move::Kind;
    using Call = HttpCall::Kind;
    if (kind == Open) return add(open(choices), server);
    if (kind == Read) return add(read(choices), server);
    if (kind == Repeat && !calls_.empty()) return add(choices.recent(calls_), server);
    if (!sessions_.empty() && (kind == Close || (kind == Renew && choices.rarely(3))))
        return add(about_session(kind == Close ? Call::Close : Call::RenewSession, choices),
                   server);
    if (!held_.empty() && (kind == Renew || kind == Release || kind == Revoke)) {
        const Call call = kind == Renew     ? Call::Renew
                          : kind == Release ? Call::Release
                                            : Call::Revoke;
        return add(about_grant(call, choices), server);
    }
    if (kind == Acquire || kind == Release) return add(acquire(choices), server);
    return std::nullopt;
}

std::size_t HttpCallers::begin(const raft::Change& change, NodeId server) {
    using enum events::ChangeKind;
    HttpCall call{.kind = HttpCall::Kind::Change, .target = "/cluster/members"};
    if (change.kind == AddLearner) {
        call.body = fmt::format(R"({{"address":"{}"}})", address_of(change.server));
    } else if (change.kind == Transfer) {
        call.target = "/cluster/leader";
        call.body = fmt::format(R"({{"member":{}}})", change.server.value);
    } else {
        call.method = change.kind == Remove ? "DELETE" : "POST";
        call.target +=
            fmt::format("/{}{}", change.server.value, change.kind == Remove ? "" : "/promote");
    }
    return add(std::move(call), server);
}

std::size_t HttpCallers::add(HttpCall call, NodeId server) {
    call.server = server;
    call.sent = stage_.step();
    call.answered.reset();
    stage_.tell(stage_.caller_id(call.caller), "makes call {} at n{}: {} {} {}{}{}",
                calls_.size() + 1, server.value, call.method, call.target, call.body,
                call.key.empty() ? "" : " with the Idempotency-Key ", call.key);
    calls_.push_back(std::move(call));
    return calls_.size() - 1;
}

std::string HttpCallers::lease_member(Choices& choices) const {
    const Duration lease = stage_.settings.ttl * std::int64_t(1 + choices.below(4) / 3 * 2);
    return fmt::format(R"("leaseDurationMs":{})", std::max<std::int64_t>(lease.ns / million, 1));
}

HttpCall HttpCallers::acquire(Choices& choices) {
    HttpCall call;
    call.caller = choices.below(stage_.settings.clients.size());
    call.lock = choices.below(stage_.settings.locks.size());
    if (!sessions_.empty() && choices.rarely(3)) {
        const Known& session = choices.recent(sessions_);
        if (!choices.rarely(10)) call.caller = session.caller;
        call.session = session.session;
    }
    const std::string lease = call.session.empty()
                                  ? lease_member(choices)
                                  : fmt::format(R"("sessionId":"{}")", call.session);
    const std::int64_t wait = stage_.settings.ttl.ns / million * std::int64_t(choices.below(3));
    call.target = fmt::format("/locks/{}/acquire", stage_.settings.locks[call.lock]);
    call.body = fmt::format(R"({{"clientId":"{}",{},"waitMs":{}}})", label_of(call), lease,
                            std::min<std::int64_t>(wait, 60'000));
    // Different calls share a key now and then. Only the same call with that key is a repeat.
    if (choices.rarely(2)) call.key = fmt::format("k{}", choices.rarely(3) ? 0 : calls_.size() + 1);
    return call;
}

HttpCall HttpCallers::open(Choices& choices) {
    HttpCall call{.kind = HttpCall::Kind::Open, .target = "/sessions"};
    call.caller = choices.below(stage_.settings.clients.size());
    call.body = fmt::format(R"({{"clientId":"{}",{}}})", label_of(call), lease_member(choices));
    if (choices.rarely(2)) call.key = fmt::format("k{}", choices.rarely(3) ? 0 : calls_.size() + 1);
    return call;
}

HttpCall HttpCallers::about_grant(HttpCall::Kind kind, Choices& choices) {
    const Known& held = choices.recent(held_);
    HttpCall call{kind, held.caller, held.lock, held.token};
    if (choices.rarely(10)) call.caller = choices.below(stage_.settings.clients.size());
    if (choices.rarely(20)) call.lock = choices.below(stage_.settings.locks.size());
    call.target = "/locks/" + stage_.settings.locks[call.lock];
    if (kind == HttpCall::Kind::Revoke) {
        call.immediately = choices.rarely(3);
        if (choices.rarely(2)) call.token = {};
        call.target += "/revoke";
        call.body =
            fmt::format(R"({{"immediately":{}{}}})", call.immediately,
                        call.token ? fmt::format(R"(,"fencingToken":{})", call.token.value) : "");
        return call;
    }
    if (kind == HttpCall::Kind::Renew)
        call.target += "/renew";
    else
        call.method = "DELETE";
    call.body =
        fmt::format(R"({{"clientId":"{}","fencingToken":{}}})", label_of(call), call.token.value);
    return call;
}

HttpCall HttpCallers::about_session(HttpCall::Kind kind, Choices& choices) {
    const Known& known = choices.recent(sessions_);
    HttpCall call{.kind = kind, .caller = known.caller, .session = known.session};
    if (choices.rarely(10)) call.caller = choices.below(stage_.settings.clients.size());
    const bool closes = kind == HttpCall::Kind::Close;
    const bool partial = !closes && choices.rarely(2);
    if (closes) call.method = "DELETE";
    call.target = fmt::format("/sessions/{}{}", call.session, closes ? "" : "/renew");
    call.body = fmt::format(R"({{"clientId":"{}"{}}})", label_of(call),
                            partial ? R"(,"partial":true)" : "");
    return call;
}

HttpCall HttpCallers::read(Choices& choices) {
    HttpCall call{.kind = HttpCall::Kind::Show, .method = "GET"};
    call.lock = choices.below(stage_.settings.locks.size());
    call.target = "/locks/" + stage_.settings.locks[call.lock];
    if (choices.rarely(3)) {
        const bool lists = choices.below(2) == 0;
        call.kind = lists ? HttpCall::Kind::List : HttpCall::Kind::Backup;
        call.target = lists ? "/locks" : "/cluster/backup";
    }
    return call;
}

}  // namespace lockstep::services::adversary
