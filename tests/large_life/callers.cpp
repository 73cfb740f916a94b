#include "tests/large_life/callers.hpp"

#include "tests/large_life/demand.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace lockstep::large_life {
namespace {

constexpr std::size_t calls_at_once = 500;

std::int64_t ms(Duration time) {
    return time.ns / million;
}

std::uint64_t token_in(const nlohmann::json& object) {
    const auto holder = object.find("holder");
    const bool has_holder = holder != object.end() && holder->is_object();
    return (has_holder ? *holder : object).value("fencingToken", std::uint64_t{0});
}

}  // namespace

Call acquire(std::string_view lock, std::string_view client, Duration lease,
             std::string_view more) {
    return {"POST", fmt::format("/locks/{}/campaign", lock),
            fmt::format(R"({{"clientId":"{}","leaseDurationMs":{}{}}})", client, ms(lease), more)};
}

Call acquire_in(std::string_view session, std::string_view lock, std::string_view client) {
    return {"POST", fmt::format("/locks/{}/acquire", lock),
            fmt::format(R"({{"clientId":"{}","sessionId":"{}"}})", client, session)};
}

Call renew(std::string_view lock, std::string_view client, std::uint64_t token) {
    return {"POST",
            fmt::format("/locks/{}/renew?clientId={}&fencingToken={}", lock, client, token)};
}

Call release(std::string_view lock, std::string_view client, std::uint64_t token) {
    return {"DELETE", fmt::format("/locks/{}?clientId={}&fencingToken={}", lock, client, token)};
}

Call open_session(std::string_view client, Duration lease) {
    return {"POST", fmt::format("/sessions?clientId={}&leaseDurationMs={}", client, ms(lease))};
}

Call renew_session(std::string_view session, std::string_view client) {
    return {"POST", fmt::format("/sessions/{}/renew?clientId={}&partial=true", session, client)};
}

Call close_session(std::string_view session, std::string_view client) {
    return {"DELETE", fmt::format("/sessions/{}?clientId={}", session, client)};
}

Call watch(std::string_view lock, std::uint64_t token, Duration wait) {
    return {"GET", fmt::format("/locks/{}/watch?fencingToken={}&waitMs={}", lock, token, ms(wait))};
}

std::string waiting(Duration wait) {
    return fmt::format(R"(,"waitMs":{})", ms(wait));
}

node::CallId Callers::begin(const Call& call) {
    return cluster_.begin(at != 0 ? at : cluster_.follower(),
                          {call.method, call.target, call.body, {}, node::Role::Admin});
}

Answer Callers::await(node::CallId call, int status) {
    const node::Response response = cluster_.await(call);
    DEMAND(response.status == status, "a call to {} gets {} {:.300}; expected {}", response.call,
           response.status, response.body, status);
    const nlohmann::json body = nlohmann::json::parse(response.body);
    Answer answer{.token = token_in(body),
                  .session = body.value("sessionId", ""),
                  .waiters = body.value("waiterCount", std::uint64_t{0}),
                  .more = body.value("more", false)};
    if (const auto locks = body.find("locks"); locks != body.end())
        for (const nlohmann::json& lock : *locks)
            answer.locks[lock.at("resourceKey").get<std::string>()] = token_in(lock);
    return answer;
}

std::vector<node::CallId> Callers::begin_all(std::size_t count,
                                             const std::function<Call(std::size_t)>& make) {
    std::vector<node::CallId> calls;
    for (std::size_t place = 0; place < count; ++place) {
        calls.push_back(begin(make(place)));
        if (calls.size() % calls_at_once == 0 || calls.size() == count)
            cluster_.pass(milliseconds(10));
    }
    return calls;
}

std::vector<std::uint64_t> Callers::call_all(std::size_t count,
                                             const std::function<Call(std::size_t)>& make,
                                             int status) {
    std::vector<std::uint64_t> tokens;
    while (tokens.size() < count) {
        const std::size_t done = tokens.size();
        for (const node::CallId call :
             begin_all(std::min(count - done, calls_at_once),
                       [&](std::size_t place) { return make(done + place); }))
            tokens.push_back(await(call, status).token);
    }
    return tokens;
}

void Callers::list(const std::function<void(const std::string&, std::uint64_t)>& visit) {
    for (std::string after;;) {
        const Answer page = call({"GET", "/locks?limit=1000&after=" + after});
        for (const auto& [lock, token] : page.locks) visit(lock, token);
        if (!page.more) return;
        DEMAND(!page.locks.empty(), "an empty page promises more");
        after = page.locks.rbegin()->first;
    }
}

void Callers::transfer_to(std::uint32_t member) {
    call({"POST", fmt::format("/cluster/leader?member={}", member)});
    cluster_.await_agreement();
    DEMAND(cluster_.leader() == member, "member {} leads after a transfer to member {}",
           cluster_.leader(), member);
}

}  // namespace lockstep::large_life
