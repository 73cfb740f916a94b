// Lockstep's own server, through the HTTP interface of docs/server/openapi.yaml. Each lock has a
// lease of its own. Clients call any server, and wait in the queue for a part of a lease.
#include "extras/real/live/own/service.hpp"

#ifdef LOCKSTEP_HAS_CURL
#include "core/base/format.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/live/own/http.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

constexpr long status_done = 200;
constexpr long status_refused = 409;
constexpr Duration lockstepd_timeout = seconds(1);

struct JsonAnswer {
    long status = 0;
    nlohmann::json body;
    std::string problem;  ///< empty if the call was carried out or refused

    /// The whole number at a JSON pointer, or zero.
    std::uint64_t number(const char* path) const {
        const nlohmann::json::json_pointer place(path);
        return body.contains(place) && body.at(place).is_number_unsigned()
                   ? body.at(place).get<std::uint64_t>()
                   : 0;
    }
};

/// Calls one server, and the next one after an error. For one thread.
class Gateways {
public:
    Gateways(const Access& access, std::size_t first)
        : access_(access), next_(first), http_(access) {}

    JsonAnswer call(const char* method, const std::string& path,
                    const nlohmann::json& body = nlohmann::json::object(),
                    Duration timeout = lockstepd_timeout,
                    const std::vector<std::string>& headers = {}) {
        const HttpAnswer got =
            http_.call(method, access_.endpoints[next_ % access_.endpoints.size()] + path,
                       body.dump(), std::max(timeout, access_.least_timeout), headers);
        JsonAnswer answer{got.status, nlohmann::json::parse(got.body, nullptr, false), got.problem};
        if ((got.status == status_done || got.status == status_refused) && answer.body.is_object())
            return answer;
        ++next_;
        constexpr std::size_t shown = 200;
        if (got.status != 0)
            answer.problem = fmt::format("HTTP status {}: {}", got.status,
                                         got.body.substr(0, std::min(got.body.find('\n'), shown)));
        if (got.status == status_done || got.status == status_refused) answer.status = 0;
        return answer;
    }

    /// Tries each server once, if need be. Only for calls that do no harm if they arrive twice.
    JsonAnswer call_any(const char* method, const std::string& path,
                        const nlohmann::json& body = nlohmann::json::object(),
                        Duration timeout = lockstepd_timeout) {
        JsonAnswer answer = call(method, path, body, timeout);
        for (std::size_t i = 1; i < access_.endpoints.size() && !answer.problem.empty(); ++i)
            answer = call(method, path, body, timeout);
        return answer;
    }

    std::string escaped(const std::string& text) const { return http_.escaped(text); }

private:
    const Access& access_;
    std::size_t next_;
    Http http_;
};

class LockstepdLock final : public LockClient {
public:
    LockstepdLock(const Access& access, const LockOptions& options, std::size_t client)
        : ttl_(options.ttl),
          wait_(std::max(options.ttl / 4, options.longest_wait)),
          calls_(access, client),
          renewals_(access, client),
          path_("/locks/" + calls_.escaped(access.prefix + "/job")),
          name_(fmt::format("client-{}-{}", client + 1, ::getpid())) {}

    /// The next acquire repeats the key of one whose outcome is unknown.
    Grant acquire() override {
        if (key_.empty()) key_ = fmt::format("Idempotency-Key: {}-{}", name_, now_ns());
        const JsonAnswer answer = calls_.call("POST", path_ + "/acquire",
                                              {{"clientId", name_},
                                               {"leaseDurationMs", ttl_.ns / milliseconds(1).ns},
                                               {"waitMs", wait_.ns / milliseconds(1).ns}},
                                              wait_ + lockstepd_timeout, {key_});
        if (answer.status >= 400 && answer.status < 500 && answer.status != status_refused)
            error_ = answer.problem;
        if (!answer.problem.empty()) return {};
        key_.clear();
        if (answer.status == status_refused) return {Answer::No};
        token_ = answer.number("/fencingToken");
        return {Answer::Ok, token_.load()};
    }

    Answer renew(const std::string& /*session*/) override {
        const JsonAnswer answer = renewals_.call_any("POST", path_ + "/renew", grant(), ttl_ / 6);
        if (!answer.problem.empty()) return Answer::Unknown;
        return answer.status == status_done ? Answer::Ok : Answer::No;
    }

    Answer release() override {
        const JsonAnswer answer = calls_.call_any("DELETE", path_, grant());
        return answer.problem.empty() ? Answer::Ok : Answer::Unknown;
    }

    bool still_holds() override {
        return calls_.call_any("GET", path_).number("/holder/fencingToken") == token_;
    }

    std::string take_error() override { return std::exchange(error_, {}); }

private:
    nlohmann::json grant() const { return {{"clientId", name_}, {"fencingToken", token_.load()}}; }

    Duration ttl_;
    Duration wait_;
    Gateways calls_;
    Gateways renewals_;
    std::string path_;
    std::string name_;
    std::string key_;  ///< the header of the acquire that has no answer yet
    std::string error_;
    std::atomic<std::uint64_t> token_ = 0;  ///< of the last grant
};

class Lockstepd final : public Remote {
public:
    explicit Lockstepd(const Access& access) : Remote(access) {
        const bool tls = !access.certificate.empty() || !access.authority.empty();
        for (std::string& endpoint : access_.endpoints)
            if (!endpoint.contains("://")) endpoint.insert(0, tls ? "https://" : "http://");
    }

    bool answers() override {
        // A client's certificate does not allow /cluster.
        const JsonAnswer answer = Gateways(access_, 0).call_any("GET", "/locks?limit=1");
        problem_ = answer.problem.empty() ? "the cluster has no leader" : answer.problem;
        access_.version = "lockstepd";
        return answer.status == status_done;
    }

    std::unique_ptr<LockClient> connect(const LockOptions& options, std::size_t client) override {
        return std::make_unique<LockstepdLock>(access_, options, client);
    }
    std::optional<std::uint64_t> entries() override { return count_locks(""); }
    bool is_prefix_taken() override { return count_locks(access_.prefix + "/") != 0; }

private:
    /// Counts up to 1,000.
    std::optional<std::uint64_t> count_locks(const std::string& prefix) {
        Gateways gateways(access_, 0);
        const JsonAnswer answer =
            gateways.call_any("GET", "/locks?limit=1000&prefix=" + gateways.escaped(prefix));
        problem_ = answer.problem;
        if (answer.status != status_done || !answer.body.contains("locks")) return std::nullopt;
        return answer.body.at("locks").size();
    }
};

}  // namespace

RemoteFactory lockstepd_factory() {
    return factory_of<Lockstepd>();
}

}  // namespace lockstep::real::live

#else
lockstep::real::live::RemoteFactory lockstep::real::live::lockstepd_factory() {
    return {};
}
#endif
