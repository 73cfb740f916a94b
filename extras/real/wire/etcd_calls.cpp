// The gateway follows the JSON mapping of Protocol Buffers: a field has two spellings, a number may
// be a string, an enum may be a number, and a field with its default value may be missing.
#include "extras/real/wire/etcd_calls.hpp"

#include "core/base/base64.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/base/strings.hpp"
#include "extras/real/wire/decoding.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <span>

// NOLINTBEGIN(misc-no-recursion): parsed_object() limits the depth
namespace lockstep::real {
namespace {

using Json = nlohmann::json;

/// Returns "kv/put" for "/v3/kv/put", or an empty text if the path is not one of etcd's.
std::string_view etcd_call(std::string_view path) {
    for (const std::string_view prefix : {"/v3/", "/v3beta/", "/v3alpha/"}) {
        if (!path.starts_with(prefix)) continue;
        path.remove_prefix(prefix.size());
        if (path.starts_with("kv/lease/")) path.remove_prefix(3);
        return path == "watch" ||
                       is_among(path.substr(0, path.find('/')), " election kv lease lock ") ||
                       path == "auth/authenticate"
                   ? path
                   : "";
    }
    return "";
}

bool is_deeper_than(const Json& value, int depth) {
    return value.is_structured() &&
           (depth == 0 || std::ranges::any_of(value, [&](const Json& part) {
                return is_deeper_than(part, depth - 1);
            }));
}

Json parsed_object(std::string_view body) {
    constexpr int deepest = 32;
    Json object = Json::parse(body, nullptr, false);
    if (!object.is_object() || is_deeper_than(object, deepest)) throw Unreadable();
    return object;
}

/// Both "range_end" and "rangeEnd" give "rangeend".
std::string plain_name(std::string_view name) {
    std::string plain = in_lower_case(name);
    std::erase(plain, '_');
    return plain;
}

/// Returns null for a missing field.
const Json& field_of(const Json& object, std::string_view name) {
    static const Json missing;
    const std::string wanted = plain_name(name);
    for (auto field = object.begin(); object.is_object() && field != object.end(); ++field)
        if (plain_name(field.key()) == wanted) return *field;
    return missing;
}

std::string plain_text(const Json& value) {
    return value.is_null()
               ? "0"
               : text_wording(value.is_string() ? value.get<std::string>() : value.dump()).shown;
}

std::string bytes_in(const Json& object, std::string_view name) {
    const Json& value = field_of(object, name);
    if (value.is_null()) return "";
    if (!value.is_string()) throw Unreadable();
    const auto bytes = from_base64(value.get_ref<const std::string&>());
    if (!bytes) throw Unreadable();
    return *bytes;
}

std::string decoded_text(const Json& object, std::string_view name) {
    if (name == "value" && names_secret(bytes_in(object, "key"))) return "***";
    const std::string bytes = bytes_in(object, name);
    return bytes.empty() ? "\"\"" : text_wording(bytes).shown;
}

/// Returns " name=value" for each field but the skipped ones and those with their default value.
std::string fields_text(const Json& object, std::string_view skipped = " header ") {
    std::string text;
    for (auto field = object.begin(); object.is_object() && field != object.end(); ++field) {
        const std::string name = plain_name(field.key());
        if (is_among(name, skipped)) continue;
        std::string value;
        if (is_among(name, " key name rangeend value ")) {
            value = decoded_text(object, name);
        } else if (field->is_object()) {
            value = "{" + fields_text(*field).erase(0, 1) + "}";
        } else if (field->is_array()) {
            for (const Json& one : *field)
                value += one.is_object() ? " {" + fields_text(one).erase(0, 1) + "}"
                                         : " " + plain_text(one);
            value = "[" + value.erase(0, 1) + "]";
        } else if (value = plain_text(*field); is_among(value, " 0 false ")) {
            continue;
        }
        text += " " + shown_value(field.key()) + "=" + value;
    }
    return text;
}

std::size_t enum_value(const Json& value, std::span<const char* const> names) {
    const std::string text = plain_text(value);
    for (std::size_t i = 0; i < names.size(); ++i)
        if (text == names[i] || text == std::to_string(i)) return i;
    throw Unreadable();
}

/// Returns the key or the range of keys, and adds its name.
std::string keys_text(const Json& object, Wire::Words& words) {
    add_name(words, bytes_in(object, "key"));
    return decoded_text(object, "key") +
           (bytes_in(object, "range_end").empty() ? "" : ".." + decoded_text(object, "range_end"));
}

std::string comparison_text(const Json& test, Wire::Words& words) {
    constexpr std::array targets{"VERSION", "CREATE", "MOD", "VALUE", "LEASE"};
    constexpr std::array fields{"version", "create_revision", "mod_revision", "value", "lease"};
    constexpr std::array results{"EQUAL", "GREATER", "LESS", "NOT_EQUAL"};
    constexpr std::array signs{"=", ">", "<", "!="};
    const std::string_view field = fields.at(enum_value(field_of(test, "target"), targets));
    return fmt::format(
        "{}({}) {} {}", field, keys_text(test, words),
        signs.at(enum_value(field_of(test, "result"), results)),
        field == "value" ? decoded_text(test, field) : plain_text(field_of(test, field)));
}

constexpr std::array etcd_operations{"range", "put", "deleterange", "txn"};

std::string operation_text(const std::string& kind, const Json& body, Wire::Words& words) {
    if (kind != "txn") {
        words.only_reads = words.only_reads && kind == "range";
        return (kind == "range" ? "get "
                : kind == "put" ? "put "
                                : "del ") +
               keys_text(body, words) + (kind == "put" ? " " + decoded_text(body, "value") : "") +
               fields_text(body, " key rangeend value ");
    }
    std::vector<std::string> tests;
    for (const Json& test : field_of(body, "compare"))
        tests.push_back(comparison_text(test, words));
    std::string text = tests.empty() ? "txn" : "txn if " + joined(tests, " and ");
    for (const auto& [branch, word] : {std::pair{"success", " then "}, {"failure", " else "}}) {
        std::vector<std::string> steps;
        for (const Json& step : field_of(body, branch))
            for (const std::string inner : etcd_operations)
                if (const Json& one = field_of(step, "request" + inner); one.is_object()) {
                    steps.push_back(operation_text(inner, one, words));
                    if (inner == "txn") steps.back() = "(" + steps.back() + ")";
                }
        if (!steps.empty()) text += word + joined(steps);
    }
    return text;
}

std::string result_text(const std::string& kind, const Json& body) {
    if (kind == "put") return "OK" + fields_text(body);
    if (kind == "deleterange")
        return plain_text(field_of(body, "deleted")) + " deleted" +
               fields_text(body, " deleted header ");
    std::vector<std::string> parts;
    if (kind == "range") {
        for (const Json& pair : field_of(body, "kvs"))
            parts.push_back(
                decoded_text(pair, "key") +
                (field_of(pair, "value").is_null() ? "" : " = " + decoded_text(pair, "value")) +
                " (" + fields_text(pair, " key value ").erase(0, 1) + ")");
        const std::string count = plain_text(field_of(body, "count"));
        if (count != std::to_string(parts.size())) parts.push_back("count=" + count);
        return parts.empty() ? "no keys" : joined(parts);
    }
    for (const Json& step : field_of(body, "responses"))
        for (const std::string inner : etcd_operations)
            if (const Json& one = field_of(step, "response" + inner); one.is_object())
                parts.push_back(result_text(inner, one));
    std::erase(parts, "OK");
    return (plain_text(field_of(body, "succeeded")) == "true" ? "succeeded" : "failed") +
           (parts.empty() ? "" : ": " + joined(parts, "; "));
}

bool is_operation(std::string_view call) {
    return is_among(call, " kv/deleterange kv/put kv/range kv/txn ");
}

}  // namespace

bool is_etcd_path(std::string_view path) {
    return !etcd_call(path).empty();
}

std::optional<Wire::Words> etcd_request(std::string_view path, std::string_view body) try {
    std::string call(etcd_call(path));
    if (call.empty()) return std::nullopt;
    if (call == "auth/authenticate") return Wire::Words{.text = "(logs in)", .only_reads = true};
    const Json object = parsed_object(body);
    Wire::Words words{.only_reads = true};
    if (is_operation(call)) {
        words.text = operation_text(call.substr(3), object, words);
        return words;
    }
    words.only_reads =
        is_among(call, " election/leader election/observe lease/leases lease/timetolive watch ");
    for (const Json* part :
         {&object, &field_of(object, "create_request"), &field_of(object, "leader")})
        for (const char* name : {"key", "name"})
            if (const std::string key = bytes_in(*part, name); !key.empty()) add_name(words, key);
    std::ranges::replace(call, '/', ' ');
    words.text = shown_value(call) + fields_text(object);
    return words;
} catch (const Unreadable&) {
    return std::nullopt;
}

std::optional<std::string> etcd_reply(std::string_view path, std::string_view body) try {
    const std::string call(etcd_call(path));
    if (call.empty()) return std::nullopt;
    // A stream has one message in each line, inside of "result" or "error".
    const Json whole =
        parsed_object(body.starts_with("{\"") ? body.substr(0, body.find('\n')) : body);
    for (const Json* error : {&whole, &field_of(whole, "error")})
        if (const Json& message = field_of(*error, "message");
            message.is_string() && whole.contains("error"))
            return "ERROR: " + plain_text(message);
    const Json& object = whole.contains("result") ? field_of(whole, "result") : whole;
    if (!object.contains("header")) return std::nullopt;
    if (is_operation(call)) return result_text(call.substr(3), object);
    std::string text = fields_text(object, " header token ");
    if (call == "lease/keepalive" && plain_text(field_of(object, "TTL")) == "0")
        text += " TTL=0 (the lease is gone)";
    return text.empty() ? "OK" : text.substr(1);
} catch (const Unreadable&) {
    return std::nullopt;
}

}  // namespace lockstep::real
// NOLINTEND(misc-no-recursion)
