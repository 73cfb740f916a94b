#pragma once

#include "scenarios/world/base_calls.hpp"

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>

/// Each .cpp file of this folder is one side of an interface between versions. It is compiled
/// twice: into this program, and by script/gate against the base. So it uses only core/ and this
/// folder.
///
/// A reader answers with *facts*: pairs of a name and a value, both as text.
namespace lockstep {

/// (Call, clientId, 0) gives method, target and body. (Call, body, status) gives the Answer.
extern "C" base_calls::Part lockstep_own_client();
/// (groups, has the widest settings, method, target, body, key, role) gives the facts of a request,
/// or only the facts `refusal`, `status` and `body`.
extern "C" base_calls::Part lockstep_own_request();
/// (cluster, groups, receiver, frame, is a greeting) gives the frame as this version would write
/// it, and then its facts. If the frame is refused, it gives "" and the fact `refusal`.
extern "C" base_calls::Part lockstep_own_greeting();
/// (cluster, groups, receiver, frame) gives the facts of a node's frame, or only the fact
/// `refusal`.
extern "C" base_calls::Part lockstep_own_letter();

}  // namespace lockstep

namespace lockstep::sides {

inline std::span<const std::byte> bytes_of(std::string_view text) {
    return std::as_bytes(std::span(text));
}

template <auto value>
const char* signature_with() {
    return __PRETTY_FUNCTION__;
}

/// Returns the enumerator's name in the source. Its number may mean another one in another version.
template <class Enum>
std::string enumerator_name(Enum value) {
    const auto signatures = []<std::size_t... all>(std::index_sequence<all...>) {
        return std::array{signature_with<static_cast<Enum>(all)>()...};
    }(std::make_index_sequence<32>());
    const auto number = static_cast<std::size_t>(value);
    std::string_view name = number < signatures.size() ? signatures[number] : ")]";
    name = name.substr(name.rfind(':') + 1);
    name.remove_suffix(1);
    return !name.contains(')') ? std::string(name) : std::to_string(number);
}

inline std::string in_ms(auto span) {
    return std::to_string(span.ns / 1'000'000) + "ms";
}

inline const char* yes_or_no(bool flag) {
    return flag ? "yes" : "no";
}

std::string numbers_of(const auto& ids) {
    std::string text;
    for (const auto id : ids) text.append(text.empty() ? "" : ",").append(std::to_string(id.value));
    return text;
}

}  // namespace lockstep::sides
