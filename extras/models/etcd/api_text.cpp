// Reads the JSON of a request, and writes that of its response.
#include "core/base/base64.hpp"
#include "core/base/format.hpp"
#include "extras/models/etcd/api.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <initializer_list>
#include <stdexcept>
#include <string_view>

namespace lockstep::models::etcd_model {

/// Each function throws if the model cannot obey.
class GatewayCall::Parser {
public:
    using Json = nlohmann::json;

    Parser(GatewayCall& call, Duration election_timeout)
        : call_(call), election_timeout_(election_timeout) {}

    void read(const std::string& target, const Json& body) {
        expect(target.starts_with("/v3/"), "this path");
        const std::string path = target.substr(4);
        if (path == "kv/txn") return read_transaction(body);
        if (path == "watch") return read_watch(body);
        if (path == "kv/deleterange") return read_delete(body);
        if (path.starts_with("lease/")) return read_lease_call(path, body);
        if (path == "auth/authenticate") {
            expect_only(body, {"name", "password"});
            call_ = GatewayCall(etcd::Request{.kind = etcd::Request::Kind::Login}, {});
            return;
        }
        expect(path == "kv/range", "this path");
        call_.shape_ = Shape::Range;
        if (body.value("serializable", false))
            call_.transaction_.then.emplace_back().what = kv::Operation::Do::Local;
        read_range(body, true);
    }

private:
    static void expect(bool is_known, std::string_view what) {
        if (!is_known) throw std::invalid_argument(fmt::format("it does not know {}", what));
    }
    static void expect_only(const Json& object, std::initializer_list<std::string_view> fields) {
        for (const auto& field : object.items())
            expect(std::ranges::contains(fields, field.key()), field.key());
    }
    static std::string bytes(const Json& object, const char* field) {
        const std::optional<std::string> value = from_base64(object.value(field, ""));
        expect(value.has_value(), "bytes without Base64");
        return value.value_or("");
    }
    static std::uint64_t number(const Json& object, const char* field) {
        return std::stoull(object.value(field, "0"));
    }
    /// Returns a prefix that covers the range.
    static std::string prefix_of(const std::string& first, std::string end) {
        if (end.empty()) return first;
        --end.back();
        expect(first.starts_with(end), "a range that is not the end of a prefix");
        return end;
    }

    void read_lease_call(const std::string& path, const Json& body) {
        if (path == "lease/grant") {
            expect_only(body, {"TTL"});
            return call_.grant(static_cast<std::int64_t>(number(body, "TTL")), election_timeout_);
        }
        const auto lease = static_cast<etcd::LeaseId>(number(body, "ID"));
        if (path == "lease/timetolive") {
            expect_only(body, {"ID", "keys"});
            return call_.use_lease(Shape::Keys, body.value("keys", false) ? lease : 0);
        }
        expect_only(body, {"ID"});
        expect(path == "lease/revoke" || path == "lease/keepalive", "this path");
        call_.use_lease(path == "lease/revoke" ? Shape::Revoke : Shape::KeepAlive, lease);
    }

    /// A watch of the store also reports the puts that NOPUT would leave out.
    void read_watch(const Json& body) {
        expect_only(body, {"create_request"});
        const Json& watch = body.at("create_request");
        expect_only(watch, {"key", "range_end", "filters", "start_revision"});
        expect(!watch.contains("filters") || watch["filters"] == Json::array({"NOPUT"}),
               "this filter");
        expect(number(watch, "start_revision") > 0, "a watch that begins now");
        call_.shape_ = Shape::Watch;
        call_.watch_ = {0, prefix_of(bytes(watch, "key"), bytes(watch, "range_end")),
                        number(watch, "start_revision") - 1};
    }

    void read_range(const Json& range, bool on_success) {
        expect_only(range, {"key", "range_end", "limit", "sort_target", "sort_order",
                            "max_create_revision", "revision", "count_only", "serializable"});
        expect(call_.shape_ == Shape::Range || !range.contains("serializable"),
               "serializable in a transaction");
        const std::string target = range.value("sort_target", "KEY");
        const std::string order = range.value("sort_order", "ASCEND");
        expect(target == "KEY" || target == "CREATE", target);
        expect(order == "ASCEND" || order == "DESCEND", order);
        Query query{.first = bytes(range, "key"),
                    .end = bytes(range, "range_end"),
                    .by_creation = target == "CREATE",
                    .descends = order == "DESCEND",
                    .only_counts = range.value("count_only", false),
                    .created_by = number(range, "max_create_revision")};
        if (number(range, "limit") != 0) query.limit = number(range, "limit");
        if (number(range, "revision") != 0) {
            expect(query.only_counts, "the keys of a past revision");
            call_.past_revision_ = number(range, "revision");
        }
        const std::string prefix = prefix_of(query.first, query.end);
        call_.read(std::move(query), prefix, on_success);
    }

    void read_delete(const Json& request) {
        expect_only(request, {"key"});
        call_.transaction_.then.push_back(kv::erase(bytes(request, "key")));
    }

    void read_condition(const Json& compare) {
        const std::string target = compare.value("target", "VERSION");
        expect(target == "MOD" || target == "VALUE", target);
        expect_only(compare, {"key", "target", target == "MOD" ? "mod_revision" : "value"});
        call_.require(
            bytes(compare, "key"),
            target == "MOD" ? std::optional(number(compare, "mod_revision")) : std::nullopt,
            bytes(compare, "value"));
    }

    void read_step(const Json& step, bool on_success) {
        expect(step.size() == 1, "a step with several requests");
        expect_only(step, {"request_range", "request_put", "request_delete_range"});
        const Json& request = step.front();
        if (step.contains("request_range")) return read_range(request, on_success);
        expect(on_success && call_.on_success_.empty(), "a write after a read, or after a failure");
        if (!step.contains("request_put")) return read_delete(request);
        expect_only(request, {"key", "value", "lease"});
        call_.put(bytes(request, "key"), bytes(request, "value"),
                  static_cast<etcd::LeaseId>(number(request, "lease")));
    }

    void read_transaction(const Json& body) {
        constexpr std::size_t most_steps = 128;
        expect_only(body, {"compare", "success", "failure"});
        for (const std::string_view part : {"compare", "success", "failure"}) {
            const auto list = body.find(part);
            if (list == body.end()) continue;
            expect(list->size() <= most_steps, "more steps than --max-txn-ops");
            for (const Json& step : *list)
                part == "compare" ? read_condition(step) : read_step(step, part == "success");
        }
    }

    GatewayCall& call_;
    const Duration election_timeout_;
};

GatewayCall::GatewayCall(const etcd::RequestText& text, Duration election_timeout) {
    try {
        Parser(*this, election_timeout).read(text.target, nlohmann::json::parse(text.body));
    } catch (const std::exception& error) {
        complaint_ = fmt::format("the model of etcd refuses {}, because {}: {}", text.target,
                                 error.what(), text.body);
        transaction_ = {{}, {kv::get("refusal")}, {}};
        watch_.reset();
    }
}

GatewayAnswer GatewayCall::text_of(const etcd::Response& response) const {
    using Json = nlohmann::json;
    if (response.problem != etcd::Problem::None) {
        // etcd's own client tells most errors apart by their texts, and so does ours.
        const bool is_invalid = response.problem == etcd::Problem::Invalid;
        const Json error{{"code", is_invalid ? 3 : 14},
                         {"message", "etcdserver: " + response.reason}};
        return {is_invalid ? 400 : 503, error.dump()};
    }
    Json json;
    json["header"] = {{"cluster_id", response.cluster},
                      {"revision", std::to_string(response.revision)},
                      {"raft_term", std::to_string(response.term)}};
    if (!response.login.empty()) json["token"] = response.login;
    if (response.has_lease) json.update({{"ID", std::to_string(response.lease)}, {"TTL", "1"}});
    if (response.has_created) json["succeeded"] = true;
    if (response.has_changes) json["events"][0] = Json::object();
    for (const std::string& key : response.keys) json["keys"].push_back(to_base64(key));
    for (const etcd::Entry& entry : response.entries) {
        Json& range = shape_ == Shape::Range ? json : json["responses"][0]["response_range"];
        range["kvs"].push_back({{"key", to_base64(entry.key)},
                                {"value", to_base64(entry.value)},
                                {"create_revision", std::to_string(entry.created)},
                                {"mod_revision", std::to_string(entry.modified)},
                                {"lease", std::to_string(entry.lease)}});
    }
    const bool is_stream = shape_ == Shape::KeepAlive || shape_ == Shape::Watch;
    return {200, is_stream ? R"({"result":)" + json.dump() + "}" : json.dump()};
}

}  // namespace lockstep::models::etcd_model
