#include "core/etcd/gateway.hpp"

#include "core/base/base64.hpp"
#include "core/base/format.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace lockstep::etcd {
namespace {

using Json = nlohmann::json;
using Kind = Request::Kind;

// Requests

Json one_key(const std::string& key) {
    return {{"key", to_base64(key)}};
}

/// The translator's prefixes consist of bytes of UTF-8, so their last byte does not overflow.
Json keys_with(std::string prefix) {
    Json json = one_key(prefix);
    ++prefix.back();
    json["range_end"] = to_base64(prefix);
    return json;
}

Json json_of(const Range& range) {
    Json json = keys_with(range.prefix);
    if (range.remembered != 0) {
        json["revision"] = std::to_string(range.remembered);
        json["count_only"] = true;
        return json;
    }
    json["limit"] = std::to_string(range.limit);
    if (!range.page_from.empty()) {
        json["key"] = to_base64(range.page_from);
        return json;
    }
    json["sort_target"] = "CREATE";
    json["sort_order"] = range.newest_first ? "DESCEND" : "ASCEND";
    json["max_create_revision"] = std::to_string(range.created_by);
    return json;
}

Json condition_of(const Put& put) {
    Json json = one_key(put.key);
    json["target"] = put.if_modified ? "MOD" : "VALUE";
    if (put.if_modified)
        json["mod_revision"] = std::to_string(*put.if_modified);
    else
        json["value"] = to_base64(put.value);
    return json;
}

Json transaction_of(const Request& request) {
    Json json;
    const auto add = [&json](const char* branch, const char* step, Json body) {
        json[branch].emplace_back()[step] = std::move(body);
    };
    for (const Put& put : request.puts) {
        json["compare"].push_back(condition_of(put));
        Json body = one_key(put.key);
        body["value"] = to_base64(put.value);
        body["lease"] = std::to_string(put.lease);
        add("success", "request_put", std::move(body));
    }
    for (const std::string& key : request.keys)
        add("success", "request_delete_range", one_key(key));
    for (const Range& range : request.ranges) add("success", "request_range", json_of(range));
    const bool may_fail = !request.puts.empty();
    for (const std::string& key : request.gets)
        add(may_fail ? "failure" : "success", "request_range", one_key(key));
    add("success", "request_range", one_key(request.marker));
    if (may_fail) add("failure", "request_range", one_key(request.marker));
    return json;
}

std::pair<const char*, Json> call_of(const Request& request) {
    const std::string lease = std::to_string(request.lease);
    Json json;
    switch (request.kind) {
        case Kind::Login:
            return {"auth/authenticate", {{"name", request.user}, {"password", request.password}}};
        case Kind::Grant:
            return {"lease/grant", {{"TTL", std::to_string(request.seconds)}}};
        case Kind::KeepAlive:
            return {"lease/keepalive", {{"ID", lease}}};
        case Kind::ListKeys:
            return {"lease/timetolive", {{"ID", lease}, {"keys", true}}};
        case Kind::Revoke:
            return {"lease/revoke", {{"ID", lease}}};
        case Kind::Create:
        case Kind::Attach:
            return {"kv/txn", transaction_of(request)};
        case Kind::Read:
            if (request.marker.empty()) return {"kv/range", json_of(request.ranges.front())};
            return {"kv/txn", transaction_of(request)};
        case Kind::Get:
            return {"kv/range", one_key(request.key)};
        case Kind::Delete:
            if (request.marker.empty()) return {"kv/deleterange", one_key(request.keys.front())};
            return {"kv/txn", transaction_of(request)};
        case Kind::WatchDelete:
            json = one_key(request.key);
            json["filters"][0] = "NOPUT";
            break;
        case Kind::WatchPrefix:
            json = keys_with(request.key);
    }
    json["start_revision"] = std::to_string(request.from);
    return {"watch", {{"create_request", std::move(json)}}};
}

// Responses. The gateway leaves out zeros, and writes 64-bit numbers as strings.

/// Returns null if it is missing.
const Json& at(const Json& object, const char* name) {
    static const Json null;
    const auto member = object.find(name);
    return member == object.end() ? null : *member;
}

std::string text_in(const Json& json) {
    return json.is_string() ? json.get<std::string>() : "";
}

std::string bytes_in(const Json& json) {
    return from_base64(text_in(json)).value_or("");
}

template <class Number>
Number number_in(const Json& json) {
    const std::string text = json.is_number_integer() ? json.dump() : text_in(json);
    Number number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    return error == std::errc() && end == text.data() + text.size() ? number : 0;
}

Response not_from_etcd(int status, std::string_view body) {
    if (status == 400 && body.starts_with("CommonName of client"))
        return {Problem::Denied,
                "with users enabled, etcd's JSON gateway refuses a client certificate that has a "
                "CommonName; issue one without that name, and log in with --etcd-user and "
                "--etcd-password-file"};
    if (status == 404)
        return {Problem::NoGateway,
                "no JSON gateway of etcd answers here (status 404). If etcd runs with "
                "--config-file, set enable-grpc-gateway: true there. With "
                "--listen-client-http-urls, name those ports. `etcd grpc-proxy` has no "
                "gateway, so name the client ports of the members"};
    return {Problem::Silence, fmt::format("the answer (status {}) is not from etcd", status)};
}

/// etcd gives several errors the same gRPC code. Its own client tells them apart by these texts.
Response error_of(int code, const std::string& message) {
    struct Known {
        std::string_view text;
        Problem problem;
        std::string_view advice;
    };
    constexpr std::array known{
        Known{"requested lease not found", Problem::NoLease, ""},
        Known{"invalid auth token", Problem::NeedsLogin, ""},
        Known{"user name is empty", Problem::NeedsLogin, ""},
        Known{"revision of auth store is old", Problem::NeedsLogin, ""},
        Known{"authentication is not enabled", Problem::HasNoLogins, ""},
        Known{"authentication failed", Problem::Denied,
              "; check --etcd-user and --etcd-password-file"},
        Known{"permission denied", Problem::Denied,
              "; the user needs a role with readwrite on the keys of --etcd-prefix (default "
              "lockstep/)"},
        Known{"required revision has been compacted", Problem::Compacted, ""},
        Known{"required revision is a future revision", Problem::Compacted, ""},
        Known{"database space exceeded", Problem::Full,
              "; etcd is full, so compact and defragment it, and then type: etcdctl alarm disarm"},
    };
    for (const Known& one : known)
        if (message.contains(one.text)) return {one.problem, message + std::string(one.advice)};
    enum Code : std::uint8_t { InvalidArgument = 3, NotFound = 5, OutOfRange = 11, Down = 14 };
    if (code == NotFound) return not_from_etcd(404, "");
    if (code == InvalidArgument || code == OutOfRange) return {Problem::Invalid, message};
    if (code != Down || message.starts_with("etcdserver:")) return {Problem::Unavailable, message};
    // The gateway calls its own server, and shows that server's certificate to it.
    return {Problem::Unavailable,
            fmt::format("etcd's JSON gateway cannot reach its own server ({}); if this lasts and "
                        "etcd demands client certificates, give its --cert-file the usage "
                        "clientAuth, too",
                        message)};
}

/// A stream nests its error, and version 3.4 has another name for the code there.
Response failure_in(const Json& json, int status, std::string_view body, const Request& request) {
    const Json& error = at(json, "error").is_object() ? at(json, "error") : json;
    const int code = number_in<int>(at(error, error.contains("code") ? "code" : "grpc_code"));
    if (code == 0) return not_from_etcd(status, body);
    const std::string message = text_in(at(error, "message"));
    Response response = error_of(code, message);
    // Our own advice may contain a short password by chance, so only an unknown text is dropped.
    if (request.kind == Kind::Login && !message.starts_with("etcdserver: ") &&
        message.contains(request.password))
        response.reason = fmt::format("the login has failed (status {})", status);
    return response;
}

void read_entries(const Json& range, Response& response) {
    for (const Json& entry : at(range, "kvs"))
        response.entries.push_back({bytes_in(at(entry, "key")), bytes_in(at(entry, "value")),
                                    number_in<Revision>(at(entry, "create_revision")),
                                    number_in<LeaseId>(at(entry, "lease")),
                                    number_in<Revision>(at(entry, "mod_revision"))});
}

bool is_complete(const Response& response, const Request& request) {
    return !std::ranges::contains(response.entries, Revision{0}, &Entry::created) &&
           (request.kind != Kind::Create || !response.has_created || !response.entries.empty()) &&
           (request.kind != Kind::Grant || response.lease != 0) &&
           (request.kind != Kind::Login ||
            (!response.login.empty() && is_plain_text(response.login))) &&
           (!request.is_linearizable() || (response.revision > 0 && response.term > 0));
}

}  // namespace

RequestText text_of(const Request& request, const std::string& login) {
    const auto [path, json] = call_of(request);
    // With this header, a member without a leader refuses requests and ends its watches.
    RequestText text{std::string("/v3/") + path,
                     json.dump(-1, ' ', false, Json::error_handler_t::replace),
                     {"Grpc-Metadata-hasleader: true"}};
    if (!login.empty()) text.headers.push_back("Authorization: " + login);
    return text;
}

Response read_response(const Request& request, int status, std::string_view body) {
    const Json whole = Json::parse(body, nullptr, false);
    const Json& json = whole.contains("result") ? at(whole, "result") : whole;
    const Json& header = at(json, "header");
    Response response{.cluster = text_in(at(header, "cluster_id")),
                      .revision = number_in<Revision>(at(header, "revision")),
                      .term = number_in<std::uint64_t>(at(header, "raft_term")),
                      .login = text_in(at(json, "token")),
                      .lease = number_in<LeaseId>(at(json, "ID")),
                      .has_lease = number_in<std::int64_t>(at(json, "TTL")) > 0,
                      .has_created = at(json, "succeeded") == true,
                      .has_changes = !at(json, "events").empty()};
    if (status != 200 || response.cluster.empty()) return failure_in(whole, status, body, request);
    if (at(json, "canceled") == true) return {Problem::Unavailable, "etcd has ended the watch"};
    read_entries(json, response);
    for (const Json& step : at(json, "responses"))
        read_entries(at(step, "response_range"), response);
    for (const Json& key : at(json, "keys")) response.keys.push_back(bytes_in(key));
    return is_complete(response, request) ? response : not_from_etcd(status, body);
}

bool is_plain_text(const std::string& text) {
    if (std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; }))
        return false;
    if (std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; })) return true;
    const Json json = text;
    return json.dump(-1, ' ', false, Json::error_handler_t::ignore) ==
           json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace lockstep::etcd
