// etcd, with the lock of its Go library (client/v3/concurrency, Mutex and Session), which is also
// the one that the servers offer (api/v3lock). It uses the HTTP interface:
// https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/
//
// A client creates a key that belongs to its lease, and waits until no older key is left. Up to
// version 3.4, the library does not look whether the client's own key still exists then (etcd issue
// 11456). These clients do if they are careful, or if the server has 3.5.0 or later. The library
// also gives up a lease that it could not renew for a TTL, and does not tell those who wait for a
// lock.
#ifdef LOCKSTEP_HAS_CURL
#include "core/base/base64.hpp"
#include "core/base/format.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/servers/versions.hpp"
#include "extras/real/live/own/http.hpp"
#include "extras/real/live/own/service.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace lockstep::real::live {
namespace {

using nlohmann::json;

/// How long to wait for an answer before the next server is asked, and for any answer at all.
constexpr Duration request_timeout = seconds(1);
constexpr Duration total_timeout = seconds(10);
constexpr long lease_not_found = 404;
constexpr long not_logged_in = 401;

/// Sends requests to one server, and to the next one after an error. For one thread.
class Api {
public:
    Api(const Access& access, std::size_t first, Duration timeout,
        Duration poll_every = LockOptions().poll_every)
        : access_(access),
          next_(first),
          timeout_(std::max(timeout, access.least_timeout)),
          poll_every_(poll_every),
          http_(access) {}

    /// Returns the answer, or std::nullopt if the server sent none or reported an error.
    std::optional<json> post(const char* call, const json& request) {
        if (!access_.user.empty() && headers_.empty()) log_in();
        const std::string login_problem = headers_.empty() && !access_.user.empty() ? problem_ : "";
        auto answer = send(call, request);
        if (answer) return answer;
        if (status_ == not_logged_in) log_in();
        if (!login_problem.empty()) problem_ = login_problem;
        ++next_;
        return std::nullopt;
    }

    /// Sends the request again and again until an answer comes. Use this only for requests that do
    /// no harm if they arrive twice.
    std::optional<json> post_until_answered(const char* call, const json& request) {
        const std::int64_t give_up = now_ns() + total_timeout.ns;
        while (now_ns() < give_up) {
            if (auto answer = post(call, request)) return answer;
            if (status_ == lease_not_found) return std::nullopt;
            sleep_for(poll_every_);
        }
        return std::nullopt;
    }

    /// Why the last request failed.
    const std::string& problem() const { return problem_; }

private:
    std::optional<json> send(const char* call, const json& request) {
        const std::string url = access_.endpoints[next_ % access_.endpoints.size()] + "/v3/" + call;
        const HttpAnswer answer = http_.call("POST", url, request.dump(), timeout_, headers_);
        status_ = answer.status;
        json parsed = json::parse(answer.body, nullptr, false);
        if (status_ == 200 && parsed.is_object()) return parsed;
        constexpr std::size_t shown = 200;
        problem_ = status_ == 0
                       ? answer.problem
                       : fmt::format("HTTP status {}: {}", status_,
                                     parsed.contains("message") ? parsed["message"].dump()
                                                                : answer.body.substr(0, shown));
        return std::nullopt;
    }

    void log_in() {
        headers_.clear();
        if (access_.user.empty()) return;
        const auto got =
            send("auth/authenticate", {{"name", access_.user}, {"password", access_.password}});
        if (got) headers_ = {"Authorization: " + got->value("token", "")};
    }

    const Access& access_;
    std::size_t next_;
    Duration timeout_;
    Duration poll_every_;
    Http http_;
    std::string problem_;
    std::vector<std::string> headers_;  ///< with the token of the user
    long status_ = 0;                   ///< of the last answer; zero: none came
};

/// The interface writes 64-bit numbers as text, and leaves out zeros.
std::uint64_t number(const json& object, const char* name) {
    const auto found = object.find(name);
    if (found == object.end()) return 0;
    return found->is_string() ? std::stoull(found->get<std::string>())
                              : found->get<std::uint64_t>();
}

/// Returns the first key after all that begin with this text.
std::string end_of(std::string prefix) {
    ++prefix.back();
    return prefix;
}

class EtcdLock final : public LockClient {
public:
    EtcdLock(const Access& access, const LockOptions& options, std::size_t client,
             bool checks_own_key)
        : options_(options),
          checks_own_key_(checks_own_key),
          queue_(access.prefix + "/job/"),
          calls_(access, client, request_timeout, options.poll_every),
          renewals_(access, client, options.ttl / 3) {}

    bool has_sessions() const override { return true; }
    bool gives_up_sessions() const override { return true; }
    std::optional<Session> open() override {
        const auto got =
            calls_.post("lease/grant", {{"TTL", (options_.ttl.ns + 999'999'999) / 1'000'000'000}});
        if (!got || number(*got, "ID") == 0) return std::nullopt;
        lease_ = std::to_string(number(*got, "ID"));
        return Session{lease_, seconds(static_cast<std::int64_t>(number(*got, "TTL")))};
    }

    Grant acquire() override {
        key_ = to_base64(queue_ + lease_);
        const json mine{{"key", key_}};
        const auto created = calls_.post_until_answered(
            "kv/txn",
            {{"compare",
              {{{"key", key_}, {"target", "CREATE"}, {"result", "EQUAL"}, {"create_revision", 0}}}},
             {"success", {{{"request_put", {{"key", key_}, {"lease", lease_}}}}}},
             {"failure", {{{"request_range", mine}}}}});
        if (!created) return {};
        revision_ = number(created->at("header"), "revision");
        if (!created->value("succeeded", false))
            revision_ =
                number(created->at("responses")[0]["response_range"]["kvs"][0], "create_revision");
        for (;;) {
            const auto older =
                calls_.post_until_answered("kv/range", {{"key", to_base64(queue_)},
                                                        {"range_end", to_base64(end_of(queue_))},
                                                        {"max_create_revision", revision_ - 1},
                                                        {"keys_only", true},
                                                        {"limit", 1}});
            if (!older) return {};
            if (!older->contains("kvs")) break;
            sleep_for(options_.poll_every);
        }
        if (checks_own_key_ && !still_holds()) return {Answer::No};
        return {Answer::Ok, revision_};
    }

    Answer renew(const std::string& session) override {
        const auto got = renewals_.post("lease/keepalive", {{"ID", session}});
        if (!got || !got->contains("result")) return Answer::Unknown;
        return number(got->at("result"), "TTL") > 0 ? Answer::Ok : Answer::No;
    }

    /// Deletes only the key of this grant. A paused server may carry out the request much later,
    /// and the client may have the lock again by then.
    Answer release() override {
        const json is_mine{{"key", key_},
                           {"target", "CREATE"},
                           {"result", "EQUAL"},
                           {"create_revision", revision_}};
        const json removal{{"request_delete_range", {{"key", key_}}}};
        return calls_.post_until_answered("kv/txn", {{"compare", json::array({is_mine})},
                                                     {"success", json::array({removal})}})
                   ? Answer::Ok
                   : Answer::Unknown;
    }

    bool still_holds() override {
        const auto got =
            calls_.post_until_answered("kv/range", {{"key", key_}, {"count_only", true}});
        return got && number(*got, "count") > 0;
    }

private:
    LockOptions options_;
    bool checks_own_key_;
    std::string queue_;  ///< the first letters of all its keys
    Api calls_;
    Api renewals_;
    std::string lease_;
    std::string key_;
    std::uint64_t revision_ = 0;  ///< that created the key
};

class Etcd final : public Remote {
public:
    explicit Etcd(const Access& access) : Remote(access) {
        for (std::string& endpoint : access_.endpoints)
            if (!endpoint.contains("://")) endpoint.insert(0, "http://");
    }

    bool answers() override {
        for (std::size_t i = 0; i < access_.endpoints.size(); ++i) {
            Access one = access_;
            one.endpoints = {access_.endpoints[i]};
            Api api(one, 0, access_.least_timeout);
            const auto got = api.post("maintenance/status", json::object());
            problem_ = got ? "the cluster has no leader" : api.problem();
            if (!got || number(*got, "leader") == 0) continue;
            access_.version = "etcd " + got->value("version", "");
            // Only this request needs the right password.
            if (api.post("kv/range", {{"key", to_base64(access_.prefix + "/")}})) return true;
            problem_ = api.problem();
        }
        return false;
    }

    std::unique_ptr<LockClient> connect(const LockOptions& options, std::size_t client) override {
        return std::make_unique<EtcdLock>(
            access_, options, client,
            options.careful || EtcdVersion(access_.version).checks_own_key);
    }

    std::optional<std::uint64_t> entries() override {
        const std::string every(1, '\0');  // as the first and the last key
        return count(every, every);
    }
    bool is_prefix_taken() override {
        const std::string prefix = access_.prefix + "/";
        return count(prefix, end_of(prefix)) != 0;
    }

private:
    std::optional<std::uint64_t> count(const std::string& from, const std::string& to) {
        Api api(access_, 0, request_timeout);
        const auto got = api.post_until_answered(
            "kv/range",
            {{"key", to_base64(from)}, {"range_end", to_base64(to)}, {"count_only", true}});
        problem_ = got ? "" : api.problem();
        return got ? std::optional(number(*got, "count")) : std::nullopt;
    }
};

}  // namespace

RemoteFactory etcd_factory() {
    return factory_of<Etcd>();
}

}  // namespace lockstep::real::live

#else
#include "extras/real/live/own/service.hpp"

lockstep::real::live::RemoteFactory lockstep::real::live::etcd_factory() {
    return {};
}
#endif
