#include "core/node/backup.hpp"
#include "core/node/call.hpp"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <utility>

namespace lockstep::node {
namespace {

using Body = nlohmann::ordered_json;
using events::ChangeStatus;

struct Naming {
    std::string_view call;
    const char* flag = nullptr;  ///< the member that says whether the call was carried out
};

Naming naming(Verb verb) {
    static constexpr std::array<Naming, static_cast<std::size_t>(Verb::Move) + 1> names{{
        {"acquire", "acquired"},
        {"renew", "renewed"},
        {"release", "released"},
        {"show"},
        {"list"},
        {"open_session", "opened"},
        {"renew_session", "renewed"},
        {"close_session", "closed"},
        {"health", "healthy"},
        {"status"},
        {"add_member"},
        {"promote_member", "done"},
        {"remove_member", "done"},
        {"transfer", "done"},
        {"backup"},
        {"revoke", "revoked"},
        {"move"},
    }};
    return names[static_cast<std::size_t>(verb)];
}

std::string dump(const Body& body) {
    return body.dump(-1, ' ', false, Body::error_handler_t::replace) + '\n';
}

std::string timestamp(std::int64_t unix_ms) {
    const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds(unix_ms)};
    const auto day = std::chrono::floor<std::chrono::days>(time);
    const std::chrono::year_month_day date(day);
    const std::chrono::hh_mm_ss clock(time - day);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                       static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                       clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                       clock.subseconds().count());
}

std::string cluster_name(const Config& config) {
    return fmt::format("{:016x}", config.cluster);
}

struct LeaseShown {
    std::string expires_at;
    std::int64_t valid_for_ms;
};

LeaseShown lease_shown(const Ending& ending, Now now) {
    const Duration ttl = std::ranges::min_element(ending.replies, {}, &Reply::ttl)->ttl;
    return {timestamp(now.unix_ms + (ttl - ending.lease_age).ns / million),
            (ending.waited + ttl).ns / million};
}

void add_lease(const char* expiry, const Ending& ending, Now now, Body& body) {
    const LeaseShown lease = lease_shown(ending, now);
    body[expiry] = lease.expires_at;
    body["validForMs"] = lease.valid_for_ms;
}

std::string acquired_text(const Ending& ending, Now now) {
    const LeaseShown lease = lease_shown(ending, now);
    return fmt::format(R"({{"acquired":true,"fencingToken":{},"expiresAt":"{}","validForMs":{}}})"
                       "\n",
                       ending.replies.front().token.value, lease.expires_at, lease.valid_for_ms);
}

Body describe(const LockView& lock, Now now) {
    Body body{{"resourceKey", lock.name}, {"held", bool(lock.token)}};
    if (lock.token)
        body["holder"] = {{"clientId", lock.holder},
                          {"fencingToken", lock.token.value},
                          {"leaseDurationMs", lock.ttl.ns / million}};
    if (lock.times) {
        Body& holder = body["holder"];
        holder["heldSince"] = timestamp(now.unix_ms - lock.times->held_for.ns / million);
        holder["heldForMs"] = lock.times->held_for.ns / million;
        holder["heldForIsExact"] = lock.times->exact;
        holder["remainingMs"] = lock.times->left.ns / million;
        holder["revoked"] = lock.times->revoked;
    }
    body["waiterCount"] = lock.waiting;
    return body;
}

std::vector<std::reference_wrapper<const LockView>> locks_in(const Ending& ending) {
    std::vector<std::reference_wrapper<const LockView>> locks;
    for (const Reply& reply : ending.replies)
        locks.insert(locks.end(), reply.locks.begin(), reply.locks.end());
    std::ranges::stable_sort(locks,
                             [](const LockView& a, const LockView& b) { return a.name < b.name; });
    return locks;
}

void add_shown(const Ending& ending, Now now, Body& body) {
    for (const LockView& lock : ending.replies.front().locks) {
        body = describe(lock, now);
        Body& waiters = body["waiters"] = Body::array();
        for (const std::string& waiter : lock.waiters) waiters.push_back({{"clientId", waiter}});
    }
}

void add_list(const Intent& intent, const Ending& ending, Now now, Body& body) {
    const auto locks = locks_in(ending);
    Body& list = body["locks"] = Body::array();
    for (const LockView& lock : locks)
        if (list.size() < intent.limit) list.push_back(describe(lock, now));
    body["more"] = locks.size() > intent.limit;
}

void add_grants(const Ending& ending, Body& body) {
    Body& list = body["locks"] = Body::array();
    for (const LockView& lock : locks_in(ending))
        list.push_back({{"resourceKey", lock.name}, {"fencingToken", lock.token.value}});
}

std::string session_name(const Ending& ending) {
    std::string name;
    for (const Reply& reply : ending.replies)
        name += fmt::format("{}{}", name.empty() ? "" : "-", reply.session.value);
    return name;
}

Response success(const Intent& intent, const Ending& ending, const Config& config, Now now) {
    const Naming name = naming(intent.verb);
    // The two most frequent answers have nothing to escape, so they save the cost of a document.
    if (intent.verb == Verb::Acquire) return {200, acquired_text(ending, now), {}, name.call};
    if (intent.verb == Verb::Release) return {200, "{\"released\":true}\n", {}, name.call};
    Body body = Body::object();
    body.get_ref<Body::object_t&>().reserve(4);
    if (name.flag != nullptr) body[name.flag] = true;
    switch (intent.verb) {
        case Verb::OpenSession:
            body["sessionId"] = session_name(ending);
            add_lease("expiresAt", ending, now, body);
            break;
        case Verb::Renew:
        case Verb::RenewSession:
            add_lease("newExpiresAt", ending, now, body);
            if (intent.verb == Verb::RenewSession) add_grants(ending, body);
            break;
        case Verb::Show:
            add_shown(ending, now, body);
            break;
        case Verb::List:
            add_list(intent, ending, now, body);
            break;
        case Verb::Revoke:
            body["clientId"] = intent.caller.text();
            body["fencingToken"] = intent.token.value;
            body["remainingMs"] = ending.replies.front().ttl.ns / million;
            break;
        case Verb::Join:
            body = {{"cluster", cluster_name(config)},
                    {"member", ending.replies.front().member.value},
                    {"shards", config.groups}};
            break;
        case Verb::Backup:
            body = {
                {"format", "lockstep-backup"},
                {"version", 1},
                {"cluster", cluster_name(config)},
                {"shards", config.groups},
                {"takenAt", timestamp(now.unix_ms)},
                {"highestToken", std::ranges::max(ending.replies, {}, &Reply::token).token.value},
                {"leaseMaxMs", lease_max_ms(ending.replies, config.server)},
                {"coversLeases", covers_leases(ending.replies)}};
            break;
        default:
            break;
    }
    return {200, dump(body), {}, name.call};
}

std::string why_unchanged(const Reply& reply) {
    const std::uint32_t id = reply.member.value;
    switch (reply.change) {
        case ChangeStatus::Behind:
            return fmt::format(
                "member {} does not answer, or has not caught up; start it, and "
                "try again",
                id);
        case ChangeStatus::NoMajority:
            return "too few voters would be reachable after this change; first repair or remove "
                   "the members that are down";
        case ChangeStatus::NotAVoter:
            return fmt::format("member {} is a learner; make it a voter first", id);
        case ChangeStatus::IdUsed:
            return fmt::format("another server has got id {}; try again", id);
        case ChangeStatus::LastVoter:
            return fmt::format("member {} is the last voter; add another one first", id);
        case ChangeStatus::TooMany:
            return fmt::format("a cluster has at most {} members; remove one first",
                               raft::Membership::most);
        default:
            return fmt::format("there is no member {}; GET /cluster lists the members", id);
    }
}

/// The status and message for a leader's reply that does not mean success.
std::pair<int, std::string> why_refused(Verb verb, const Reply& reply) {
    switch (reply.status) {
        case Reply::Status::Quiet:
            return {503,
                    "the cluster was restored, and grants nothing until the leases of the old "
                    "cluster have ended; try again " +
                        (reply.ttl.ns > 0
                             ? fmt::format("in {} s", (reply.ttl.ns / million + 999) / 1'000)
                             : "later")};
        case Reply::Status::LimitReached:
            return {429,
                    "the limit of held locks and sessions, of their names' bytes, of this lock's "
                    "waiters or of this session's locks is reached; try again later"};
        case Reply::Status::SessionOver:
            return {409,
                    "this clientId has no such session, it has ended, or one of its locks is "
                    "revoked; open a new one"};
        case Reply::Status::Changing:
            return {409, why_unchanged(reply)};
        case Reply::Status::AddressTaken:
            return {409, fmt::format("member {} has this address; remove it first, or choose "
                                     "another address",
                                     reply.member.value)};
        case Reply::Status::NoAddress:
            return {409, fmt::format("member {} has no address for its peers; restart it with "
                                     "--address HOST:PORT",
                                     reply.member.value)};
        case Reply::Status::OldLeader:
            return {409,
                    "the lock's leader runs an older release, which cannot revoke a lock and wait "
                    "for its lease; upgrade all members first"};
        default:
            if (verb == Verb::Revoke)
                return {409, "nobody holds the lock, or not with the given token"};
            if (verb == Verb::Acquire) return {409, "the lock is held"};
            return {409,
                    "this clientId does not hold the lock with this token; it has expired, "
                    "was released or revoked, or never existed"};
    }
}

bool succeeded(const Reply& reply) {
    return reply.status == Reply::Status::Done ||
           (reply.status == Reply::Status::Changing && reply.change == ChangeStatus::Done);
}

}  // namespace

Response error_response(int status, std::string_view message) {
    return {status, dump({{"error", message}}), {}, "other"};
}

Response refusal(Verb verb, int status, std::string_view message) {
    const Naming name = naming(verb);
    Body body = Body::object();
    if (name.flag != nullptr && status != 504) body[name.flag] = false;
    body["error"] = message;
    return {status, dump(body), {}, name.call};
}

Response render(const Intent& intent, const Ending& ending, const Config& config, Now now) {
    switch (ending.kind) {
        case Ending::Kind::NoLeader:
            return refusal(intent.verb, 503,
                           "this server reaches no leader; nothing was done; try another server");
        case Ending::Kind::Overloaded:
            return refusal(intent.verb, 503, "overloaded; nothing was done; try again later");
        case Ending::Kind::Stopping:
            return refusal(intent.verb, 503,
                           "this server is stopping; nothing was done; try another server");
        case Ending::Kind::Unknown:
            return refusal(intent.verb, 504,
                           "the outcome is unknown, and the call may still take effect; repeat it "
                           "at any server, an acquire with the same Idempotency-Key");
        case Ending::Kind::Answered:
            break;
    }
    // A failed join leaves its member in some groups only, and a session expires in each by itself.
    const bool ended = (intent.verb == Verb::Remove || intent.verb == Verb::CloseSession) &&
                       std::ranges::any_of(ending.replies, succeeded);
    const auto failed = std::ranges::find_if_not(ending.replies, [ended](const Reply& reply) {
        const bool absent =
            reply.change == ChangeStatus::NotAMember || reply.status == Reply::Status::SessionOver;
        return succeeded(reply) || (ended && absent);
    });
    if (failed == ending.replies.end()) return success(intent, ending, config, now);
    const auto [status, message] = why_refused(intent.verb, *failed);
    if (!ending.partial) return refusal(intent.verb, status, message);
    return refusal(intent.verb, 504,
                   fmt::format("the call may have taken effect in part, so repeat it; it stopped "
                               "for this reason: {}",
                               message));
}

Response render_health(std::string_view trouble) {
    if (!trouble.empty()) return refusal(Verb::Health, 503, trouble);
    return {200, dump({{"healthy", true}}), {}, naming(Verb::Health).call};
}

Response render_status(const Config& config, std::span<const server::Server* const> groups,
                       Duration quiet_for) {
    Body list = Body::array();
    for (const server::Server* server : groups) {
        const raft::Replica& replica = server->replica();
        const lock::Table& table = server->table();
        Body members = Body::array();
        for (const raft::Member& member : replica.members().members)
            members.push_back(
                {{"id", member.id.value}, {"address", member.address}, {"voter", member.votes}});
        const bool quiet = bool(table.number_of(quiet_lock));
        list.push_back({{"group", list.size()},
                        {"leader", replica.leader().value},
                        {"term", replica.term().value},
                        {"commitIndex", replica.commit_index().value},
                        {"appliedIndex", table.applied().value},
                        {"storedIndex", replica.durable_index().value},
                        {"locks", table.size() - table.session_count() - (quiet ? 1 : 0)},
                        {"sessions", table.session_count()},
                        {"quiet", quiet},
                        {"members", std::move(members)}});
    }
    Body body{{"cluster", cluster_name(config)},
              {"member", config.self.value},
              {"shards", config.groups},
              {"groups", std::move(list)}};
    if (quiet_for.ns > 0) body["quietForMs"] = quiet_for.ns / million;
    return {200, dump(body), {}, naming(Verb::Status).call};
}

}  // namespace lockstep::node
