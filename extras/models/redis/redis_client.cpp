#include "extras/models/redis/redis_client.hpp"

#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_record.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <string>

namespace lockstep::models {
namespace {

/// What a client does to renew its lock.
enum class Renewal : std::uint8_t { Compare, Overwrite, UntilError, None };

constexpr world::Choice renewal{
    "renewal", Renewal::Compare,
    "compare the value first, overwrite whatever is there (a known mistake), never renew again "
    "after a request without an answer (a known mistake), or do not renew",
    std::array{"compare", "overwrite", "until-error", "none"}};

/// How a client waits for a lock that another one holds.
enum class WakeUp : std::uint8_t { Poll, Message, MessageOnly };

constexpr world::Choice wake_up{
    "wake_up", WakeUp::Poll,
    "try again every `retry`; or subscribe to the message of a release, try once more, and wait "
    "for the message or a TTL; or the same without trying once more (a known mistake)",
    std::array{"poll", "message", "message-only"}};
constexpr world::Setting<bool> release_compares{
    "release_compares", true,
    "a release deletes the lock only if it still has the client's own value"};
constexpr world::Setting<Duration> retry{"retry", milliseconds(100),
                                         "how long to wait for a held lock before the next attempt",
                                         milliseconds(1), seconds(60)};
constexpr world::Setting<Duration> timeout{"timeout", seconds(1),
                                           "how long to wait for an answer of the server",
                                           milliseconds(1), seconds(60)};

constexpr world::Setting<std::uint64_t> replicas{
    "wait_for_replicas", 0,
    "a client relies on the lock only if this number of replicas have it (WAIT)", 0, 6};

}  // namespace

std::vector<world::SettingFace> redis_client_settings(bool with_replicas) {
    std::vector<world::SettingFace> all{renewal, release_compares,   wake_up,           retry,
                                        timeout, kv::careful_client, kv::renewal_thread};
    if (with_replicas) all.push_back(replicas);
    return all;
}

std::vector<world::KeyCondition> redis_client_conditions() {
    const auto renews = [](const scenario::Resolved& settings) {
        return renewal.in(settings) != Renewal::None;
    };
    const char* needs = "a service_settings.renewal other than \"none\"";
    return {kv::if_careful("lease.margin"),
            {"lease.renew_every", needs, renews},
            {"service_settings.renewal_thread", needs, renews}};
}

std::pair<LockId, SessionId> redis_holder(const kv::Item& item) {
    return {LockId(static_cast<std::uint32_t>(std::stoul(item.key.substr(5)))),
            SessionId(std::stoull(item.record.value))};
}

RedisClient::RedisClient(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
                         const scenario::Resolved& settings,
                         const std::vector<sim::ProcessId>& servers)
    : GuestClient(process, reporter, slot),
      settings_(settings),
      usable_(settings.usable_ttl()),
      wanted_(static_cast<std::uint32_t>(replicas.in(settings))),
      careful_(kv::careful_client.in(settings)),
      redis_(process, slot, servers, timeout.in(settings)) {
    set_habits(kv::library_habits(settings));
}

LocalTime RedisClient::deadline_of(LocalTime sent) const {
    return careful_ ? sent + usable_ : LocalTime::never();
}

/// A client without a deadline that finds its own value starts the TTL again, as Redisson does.
bool RedisClient::refreshed(LockId lock, SessionId session) {
    const auto got = redis_.call_replicated(
        {{kv::is_mine(lock, session)}, {kv::refresh(kv::key_of(lock))}, {}}, wanted_);
    return got && got->met;
}

void RedisClient::connect() {
    if (renewal.in(settings_) != Renewal::None) keep_renewing(settings_.renew_every);
}

RedisClient::Answer RedisClient::ask(const Ask& ask) {
    const std::string key = kv::key_of(ask.lock);
    const std::string mine = kv::value_of(ask.session);
    // If an answer was lost, the lock may have this client's value since then.
    std::optional<LocalTime> first_unknown;
    std::uint64_t held_at = 0;  // the revision at which another client held the lock; 0: unknown
    const auto attempt = [&]() -> std::optional<Answer> {
        const LocalTime sent = process().now();
        const auto got = redis_.call_replicated(
            {{kv::absent(key)}, {kv::put(key, mine, settings_.ttl)}, {kv::get(key)}}, wanted_);
        if (got && got->met) return granted(deadline_of(sent));
        if (got && !got->items.empty() && got->items.front().record.value == mine &&
            (careful_ || refreshed(ask.lock, ask.session)))
            return granted(deadline_of(first_unknown.value_or(sent)));
        if (!got && !first_unknown) first_unknown = sent;
        held_at = got ? got->revision : 0;
        return std::nullopt;
    };
    const Answer answer = keep_trying(ask, attempt, [&](LocalTime until) {
        const WakeUp how = wake_up.in(settings_);
        if (how == WakeUp::Poll || held_at == 0) return pause(retry.in(settings_), until);
        // A server that knows of a later change answers the subscription at once. This stands for
        // the attempt after it. The server knows of no change after the last possible revision.
        const bool tries_again = how == WakeUp::Message;
        const std::uint64_t seen =
            tries_again ? held_at : std::numeric_limits<std::uint64_t>::max();
        redis_.wait_for_change(key, seen, std::min(until, process().now() + settings_.ttl));
    });
    if (has_ended_renewals() && answer.outcome == events::AcquireOutcome::Granted)
        note("its library has stopped renewing after an earlier error, so the key will expire");
    return answer;
}

std::optional<LocalTime> RedisClient::renew(LockId lock, SessionId session, const Grant&) {
    const std::string key = kv::key_of(lock);
    kv::Transaction renewing{{kv::is_mine(lock, session)}, {kv::refresh(key)}, {}};
    if (renewal.in(settings_) == Renewal::Overwrite)
        renewing = {{}, {kv::put(key, kv::value_of(session), settings_.ttl)}, {}};
    const LocalTime sent = process().now();
    const auto got = redis_.call_replicated(std::move(renewing), wanted_);
    if (!got && renewal.in(settings_) == Renewal::UntilError) {
        note("its library stops renewing after an error, so the key will expire");
        end_renewals();
    }
    if (!got) return std::nullopt;
    if (!got->met && !careful_) {
        note("finds that its key is gone; the library stops renewing and tells nobody");
        stop_renewing(lock, session);
    } else if (!got->met) {
        lose(lock);
    }
    return deadline_of(sent);
}

bool RedisClient::give_up(LockId lock, SessionId session, const Grant&, Duration patience) {
    const auto got = redis_.call(removal(lock, session), after(patience));
    if (got && !got->items.empty() && got->items.front().record.value != kv::value_of(session))
        note("its late release has freed the lock of another client");
    return got && got->met;
}

void RedisClient::abandon(LockId lock, SessionId session, const Grant&) {
    redis_.send(removal(lock, session));
}

kv::Transaction RedisClient::removal(LockId lock, SessionId session) const {
    const std::string key = kv::key_of(lock);
    if (release_compares.in(settings_)) return {{kv::is_mine(lock, session)}, {kv::erase(key)}, {}};
    if (careful_) return {{}, {kv::erase(key)}, {}};
    return {{}, {kv::get(key), kv::erase(key)}, {}};  // the value is only for the story
}

}  // namespace lockstep::models
