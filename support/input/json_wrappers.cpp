#include "core/base/format.hpp"
#include "support/input/document.hpp"
#include "support/input/words.hpp"
#include "support/input/wrapper.hpp"
#include "support/text/stray_bytes.hpp"
#include "support/text/utf8.hpp"

#include <nlohmann/json.hpp>

namespace lockstep::input {
namespace {

/// Returns "" if the member is missing or is not a text.
std::string_view text_member(const nlohmann::json& object, const char* key) {
    const auto member = object.find(key);
    if (member == object.end() || !member->is_string()) return {};
    return member->get_ref<const std::string&>();
}

std::optional<Wrapper> docker_wrapper(const nlohmann::json& object) {
    // A program's own JSON may have a member "log" beside its message.
    if (!object["log"].is_string() || object.contains("msg") || object.contains("message"))
        return std::nullopt;
    Wrapper wrapper;
    wrapper.kind = WrapperKind::Docker;
    wrapper.message = text_member(object, "log");
    std::string_view time = text_member(object, "time");
    wrapper.time = take_wall_time(time);
    wrapper.standard_error = text_member(object, "stream") == "stderr";
    wrapper.partial = !wrapper.message.ends_with('\n');
    // Log shippers add the origin.
    const auto pod = object.find("kubernetes");
    if (pod != object.end())
        wrapper.source = fmt::format("pod/{}/{}", text_member(*pod, "pod_name"),
                                     text_member(*pod, "container_name"));
    else
        wrapper.source = text_member(object, "container_name");
    return wrapper;
}

std::optional<Wrapper> journal_wrapper(const nlohmann::json& object) {
    Wrapper wrapper;
    wrapper.kind = WrapperKind::Journal;
    const nlohmann::json& message = object["MESSAGE"];
    if (message.is_string()) {
        wrapper.message = text_member(object, "MESSAGE");
    } else if (message.is_array()) {  // a message with control characters is a list of bytes
        for (const nlohmann::json& byte : message) {
            if (!byte.is_number_unsigned()) return std::nullopt;
            wrapper.message += static_cast<char>(byte.get<std::uint64_t>());
        }
    } else {
        return std::nullopt;
    }
    std::string_view time = text_member(object, "__REALTIME_TIMESTAMP");
    const Duration since_1970 = scaled(take_decimal(time).value_or(Decimal{}), ns_per_us);
    if (since_1970.ns > 0 && since_1970.ns < INT64_MAX / 2) wrapper.time = WallTime{since_1970.ns};
    const char* const program =
        object.contains("CONTAINER_NAME") ? "CONTAINER_NAME" : "SYSLOG_IDENTIFIER";
    wrapper.source = fmt::format("{} {}[{}]", text_member(object, "_HOSTNAME"),
                                 text_member(object, program), text_member(object, "_PID"));
    wrapper.standard_error = text_member(object, "PRIORITY") == "3";
    wrapper.partial = text_member(object, "CONTAINER_PARTIAL_MESSAGE") == "true" ||
                      text_member(object, "_LINE_BREAK") == "line-max";
    return wrapper;
}

std::optional<Wrapper> wrapper_in_json(std::string_view line) {
    const auto object = nlohmann::json::parse(line, nullptr, false);
    if (object.contains("log")) return docker_wrapper(object);
    if (object.contains("MESSAGE")) return journal_wrapper(object);
    return std::nullopt;
}

}  // namespace

std::optional<Wrapper> json_wrapper(std::string_view line) {
    if (!line.starts_with('{') || line.size() > limits::record) return std::nullopt;
    if (!after(line, "\"log\"") && !after(line, "\"MESSAGE\"")) return std::nullopt;
    if (!check_json_nesting(line)) return std::nullopt;
    if (text::is_utf8(line)) return wrapper_in_json(line);
    // The parser refuses a stray byte, which would hide the whole message.
    auto wrapper = wrapper_in_json(text::escape_stray_bytes(line));
    if (wrapper) {
        wrapper->message = text::restore_stray_bytes(wrapper->message);
        wrapper->source = text::restore_stray_bytes(wrapper->source);
    }
    return wrapper;
}

bool lacks_journal_message(std::string_view line) {
    if (!line.starts_with('{')) return false;
    std::string_view value = trimmed(after(line, "\"MESSAGE\"").value_or(""));
    return take(value, ":") && trimmed(value).starts_with("null");
}

}  // namespace lockstep::input
