// Redis, with the lock of its documentation: SET NX PX, and scripts that compare the value before
// they renew or release. Source: https://redis.io/docs/latest/commands/set/
//
// It runs on one server, or with a replica that three sentinels promote when the server is down:
// https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
#ifdef LOCKSTEP_HAS_HIREDIS
#include "core/base/format.hpp"
#include "extras/real/engine/servers/versions.hpp"
#include "extras/real/live/own/service.hpp"

#include <algorithm>
#include <cstdlib>
#include <hiredis/hiredis.h>
#include <memory>
#include <mutex>
#include <sys/time.h>
#include <unistd.h>
#include <utility>

namespace lockstep::real::live {
namespace {

using Reply = std::unique_ptr<redisReply, void (*)(void*)>;

/// One connection, which is opened again after an error. For one thread.
class Connection {
public:
    /// With `sentinels`, the endpoints are theirs. They know the server to connect to, and watch
    /// only one group of servers.
    Connection(const Access& access, bool sentinels, Duration timeout)
        : access_(access),
          sentinels_(sentinels),
          timeout_(std::max(timeout, access.least_timeout)) {}
    ~Connection() { close(); }
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Returns null if the server sent no answer or reported an error.
    template <class... Words>
    Reply ask(const char* format, const Words&... words) {
        if (context_ == nullptr && !open()) return {nullptr, freeReplyObject};
        Reply reply(static_cast<redisReply*>(redisCommand(context_, format, words...)),
                    freeReplyObject);
        if (reply != nullptr && reply->type != REDIS_REPLY_ERROR) return reply;
        problem_ = reply == nullptr ? fmt::format("no answer ({})", context_->errstr)
                                    : without_password(reply->str);
        if (reply != nullptr) refusal_ = problem_;
        // A server that has become a replica refuses to write. So look for the new one.
        close();
        return {nullptr, freeReplyObject};
    }

    /// Returns a number, or -1 for nil. Text counts as 1.
    template <class... Words>
    std::optional<long long> call(const char* format, const Words&... words) {
        const Reply reply = ask(format, words...);
        if (reply == nullptr) return std::nullopt;
        if (reply->type == REDIS_REPLY_INTEGER) return reply->integer;
        return reply->type == REDIS_REPLY_NIL ? -1 : 1;
    }

    /// Why the last request failed. Empty if none has.
    const std::string& problem() const { return problem_; }
    /// Returns the last error text of a server, and forgets it.
    std::string take_refusal() { return std::exchange(refusal_, ""); }

private:
    /// A server that does not know AUTH repeats its arguments.
    std::string without_password(const std::string& text) const {
        return access_.password.empty() ? text : text.substr(0, text.find(", with args"));
    }
    bool open() {
        const auto endpoint = sentinels_ ? server_of_sentinels() : access_.endpoints.front();
        if (!endpoint) return false;
        const std::size_t colon = endpoint->rfind(':');
        const timeval wait{timeout_.ns / 1'000'000'000, timeout_.ns % 1'000'000'000 / 1'000};
        context_ = redisConnectWithTimeout(endpoint->substr(0, colon).c_str(),
                                           std::atoi(endpoint->c_str() + colon + 1), wait);
        if (context_ == nullptr || context_->err != 0) {
            problem_ = context_ == nullptr ? "out of memory" : context_->errstr;
            close();
            return false;
        }
        redisSetTimeout(context_, wait);
        if (access_.password.empty()) return true;
        const std::string user = access_.user.empty() ? "default" : access_.user;
        return ask("AUTH %s %s", user.c_str(), access_.password.c_str()) != nullptr;
    }
    std::optional<std::string> server_of_sentinels() {
        for (const std::string& sentinel : access_.endpoints) {
            Access one;
            one.endpoints = {sentinel};
            one.least_timeout = access_.least_timeout;
            Connection connection(one, false, access_.least_timeout);
            const Reply groups = connection.ask("SENTINEL masters");
            if (groups == nullptr || groups->type != REDIS_REPLY_ARRAY || groups->elements != 1) {
                problem_ = groups == nullptr ? connection.problem()
                                             : "expected a sentinel that watches exactly one group";
                continue;
            }
            const redisReply& group = *groups->element[0];  // "name", the name, and so on
            const Reply place =
                connection.ask("SENTINEL get-master-addr-by-name %s", group.element[1]->str);
            if (place != nullptr && place->type == REDIS_REPLY_ARRAY && place->elements == 2)
                return fmt::format("{}:{}", place->element[0]->str, place->element[1]->str);
        }
        return std::nullopt;
    }
    void close() {
        if (context_ != nullptr) redisFree(context_);
        context_ = nullptr;
    }

    const Access& access_;
    bool sentinels_;
    Duration timeout_;
    redisContext* context_ = nullptr;
    std::string problem_;
    std::string refusal_;
};

class RedisLock final : public LockClient {
public:
    RedisLock(const Access& access, bool sentinels, const LockOptions& options)
        : key_(access.prefix + ":job"),
          ttl_(options.ttl.ns / 1'000'000),
          calls_(access, sentinels, options.ttl / 2),
          renewals_(access, sentinels, options.ttl / 2) {}

    Grant acquire() override {
        {
            const std::lock_guard lock(mutex_);
            value_ = fmt::format("{}.{}", ::getpid(), ++attempts_);
        }
        const auto got = calls_.call("SET %s %s NX PX %lld", key_.c_str(), value_.c_str(), ttl_);
        if (!got) return {};
        return {*got > 0 ? Answer::Ok : Answer::No};
    }

    Answer renew(const std::string&) override {
        std::unique_lock lock(mutex_);
        const std::string value = value_;
        lock.unlock();
        const Answer answer = carried_out(renewals_.call(
            "EVAL %s 1 %s %s %lld",
            "return redis.call('get',KEYS[1])==ARGV[1] and redis.call('pexpire',KEYS[1],ARGV[2]) "
            "or 0",
            key_.c_str(), value.c_str(), ttl_));
        lock.lock();
        if (answer == Answer::Unknown) renewal_error_ = renewals_.take_refusal();
        return answer;
    }

    Answer release() override {
        const auto got = calls_.call(
            "EVAL %s 1 %s %s",
            "return redis.call('get',KEYS[1])==ARGV[1] and redis.call('del',KEYS[1]) or 0",
            key_.c_str(), value_.c_str());
        return got ? Answer::Ok : Answer::Unknown;
    }

    bool still_holds() override {
        return calls_.call("EVAL %s 1 %s %s",
                           "return redis.call('get',KEYS[1])==ARGV[1] and 1 or 0", key_.c_str(),
                           value_.c_str()) == 1;
    }

    std::string take_error() override {
        std::string error = calls_.take_refusal();
        const std::lock_guard lock(mutex_);
        return error.empty() ? std::exchange(renewal_error_, "") : error;
    }

private:
    static Answer carried_out(std::optional<long long> got) {
        if (!got) return Answer::Unknown;
        return *got > 0 ? Answer::Ok : Answer::No;
    }

    std::string key_;
    long long ttl_;  ///< in milliseconds
    Connection calls_;
    Connection renewals_;
    std::mutex mutex_;
    std::string value_;  ///< the other thread reads it, too
    std::string renewal_error_;
    std::uint64_t attempts_ = 0;
};

/// One server, or two servers and three sentinels.
class Redis final : public Remote {
public:
    Redis(const Access& access, bool sentinels) : Remote(access), sentinels_(sentinels) {}

    bool answers() override {
        Connection connection(access_, sentinels_, access_.least_timeout);
        const Reply reply = connection.ask("INFO");
        problem_ = connection.problem();
        if (reply == nullptr) return false;
        const std::string info(reply->str, reply->len);
        access_.version =
            fmt::format("{}{}", redis_product(info), sentinels_ ? " with a replica" : "");
        return true;
    }

    std::unique_ptr<LockClient> connect(const LockOptions& options, std::size_t) override {
        return std::make_unique<RedisLock>(access_, sentinels_, options);
    }

    std::optional<std::uint64_t> entries() override {
        const auto all = Connection(access_, sentinels_, seconds(1)).call("DBSIZE");
        return all ? std::optional<std::uint64_t>(*all) : std::nullopt;
    }
    bool is_prefix_taken() override {
        Connection connection(access_, sentinels_, seconds(1));
        const auto count = connection.call("EXISTS %s:job", access_.prefix.c_str());
        problem_ = count ? "" : connection.problem();
        return count != 0;
    }

private:
    bool sentinels_;
};

}  // namespace

RemoteFactory redis_factory() {
    return factory_of<Redis, false>();
}
RemoteFactory redis_failover_factory() {
    return factory_of<Redis, true>();
}

}  // namespace lockstep::real::live

#else
#include "extras/real/live/own/service.hpp"

lockstep::real::live::RemoteFactory lockstep::real::live::redis_factory() {
    return {};
}
lockstep::real::live::RemoteFactory lockstep::real::live::redis_failover_factory() {
    return {};
}
#endif
