#include "serve/ctl/service.hpp"

#include "core/base/format.hpp"
#include "core/holder/http.hpp"
#include "serve/common/time.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <thread>
#include <utility>

namespace lockstep::ctl {

using Problem = serve::HttpAnswer::Problem;

namespace {

/// A server's refusal names parts of the HTTP call, which our user has not typed.
std::string in_our_words(std::string reason) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 6> words = {{
        {"value is invalid", "--value is invalid"},
        {"clientId is invalid", "--client-id is invalid"},
        {"the resource key is invalid", "the lock's name is invalid"},
        {"group is invalid", "--shard is invalid"},
        {"GET /cluster", "`lockstepctl status`"},
        {"use https://", "add --tls-cert, --tls-key and --tls-ca"},
    }};
    for (const auto& [theirs, ours] : words) {
        if (const std::size_t place = reason.find(theirs); place != std::string::npos)
            reason.replace(place, theirs.size(), ours);
    }
    return reason;
}

bool is_refusal(const Json& body) {
    const auto items = body.items();
    return body.contains("error") && body.at("error").is_string() &&
           std::ranges::all_of(
               items, [](const auto& item) { return holder::can_be_in_refusal(item.key()); });
}

/// Without a `member`, any object with status 200 is a success.
Reply reply_in(const std::string& server, const serve::HttpAnswer& answer, const char* member) {
    Reply reply{server, answer.problem};
    if (answer.problem != Problem::None) {
        reply.reason = answer.body;
        return reply;
    }
    Json body = Json::parse(answer.body, nullptr, false);
    const bool is_ours =
        answer.status == 200 ? member == nullptr || body.contains(member) : is_refusal(body);
    if (!body.is_object() || !is_ours) {
        reply.problem = Problem::Unknown;
        reply.reason = fmt::format("the answer (status {}) is not from lockstepd{}", answer.status,
                                   answer.status == 404 ? "; for etcd, write etcd://" : "");
        return reply;
    }
    if (answer.status != 200) reply.reason = body.at("error").get<std::string>();
    reply.status = answer.status;
    reply.body = std::move(body);
    return reply;
}

}  // namespace

Access access_in(const Options& options) {
    const Duration timeout = valid(serve::parse_duration("--timeout", options.timeout));
    if (timeout < milliseconds(1))
        throw Failure(Exit::Usage, "--timeout is too short; expected a duration such as 10s");
    if (const auto complaint = serve::complaint_if_expired(options.tls.cert); !complaint.empty())
        throw Failure(Exit::Credentials, complaint);
    return {valid(serve::destination_of(options.servers, options.tls, options.etcd)), timeout};
}

Failure Reply::failure() const {
    const std::string text = server + ": " + reason;
    // These reasons come with their advice.
    if (of_etcd == etcd::Problem::BadCertificate || of_etcd == etcd::Problem::Denied)
        return {Exit::Credentials, text};
    if (of_etcd == etcd::Problem::Invalid) return {Exit::Usage, in_our_words(text)};
    if (of_etcd) return {Exit::Unavailable, text};
    if (problem == Problem::Credentials || status == 401 || status == 403)
        return {Exit::Credentials, text + "; check --tls-cert, --tls-key and --tls-ca"};
    if (status == 200) return {Exit::Unavailable, text + "; check that --server names a lockstepd"};
    if (problem == Problem::NotSent)
        return {Exit::Unavailable,
                text + "; check that lockstepd runs there, or name other servers with --server"};
    if (status == 0 || is_transient())
        return {Exit::Unavailable, text + "; check: lockstepctl status"};
    const bool is_usage = status == 400 || status == 413 || status == 414 || status == 431;
    return {is_usage ? Exit::Usage : Exit::Refused, in_our_words(text)};
}

serve::HttpClient client_for(const Access& access) {
    serve::HttpClient client = valid(serve::HttpClient::open(access.tls));
    client.prepare(access.servers, access.timeout);
    return client;
}

Reply reply_of(const serve::Courier::Trouble& trouble) {
    Reply reply = reply_in(trouble.server, trouble.answer, nullptr);
    reply.reason = trouble.reason;
    reply.of_etcd = trouble.of_etcd;
    return reply;
}

Service::Service(Access access) : access_(std::move(access)), client_(client_for(access_)) {}

Reply Service::attempt_at(const std::string& server, const serve::HttpCall& call,
                          const char* member) {
    const serve::HttpAnswer answer = client_.call(server, call);
    Reply reply = reply_in(server, answer, member);
    if (answer.status != 0 && reply.status == 0) client_.avoid(server, answer);
    return reply;
}

Reply Service::attempt(const serve::HttpCall& call, const char* member) {
    Reply reply = attempt_at(server(), call, member);
    if (reply.is_transient()) current_ = (current_ + 1) % access_.servers.size();
    return reply;
}

Json Service::get(const std::string& target, const char* member) {
    const LocalTime end = serve::boot_time() + access_.timeout;
    // Longer than the 4 s after which a server without a leader says so.
    const serve::HttpCall call{"GET", target, {}, {}, std::min(access_.timeout, seconds(5))};
    while (true) {
        Reply best;
        bool may_recover = false;
        for (std::size_t i = 0; i < access_.servers.size(); ++i) {
            Reply reply = attempt_at(server(), call, member);
            if (reply.status == 200) return std::move(reply.body);
            // A proxy could have written a bare error, and another address may serve the call.
            if (!reply.is_transient() && reply.body.size() > 1) throw reply.failure();
            current_ = (current_ + 1) % access_.servers.size();
            may_recover = may_recover || (reply.status != 0 && reply.is_transient());
            if (best.status == 0 && best.problem != Problem::Credentials) best = std::move(reply);
        }
        if (!may_recover || serve::boot_time() >= end) throw best.failure();
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
}

std::string json_text(const Json& value, int indent) {
    return value.dump(indent, ' ', false, Json::error_handler_t::replace);
}

}  // namespace lockstep::ctl
