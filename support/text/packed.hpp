#pragma once

#include "core/base/assert.hpp"
#include "core/base/time.hpp"

#include <cstdint>
#include <iomanip>
#include <sstream>
#include <string>
#include <tuple>
#include <type_traits>

/// Carries a value to another process of the same program, as a text without names. A struct needs
/// a function members_of() in its namespace, which ties the members that travel.
namespace lockstep {

inline auto members_of(Duration& span) {
    return std::tie(span.ns);
}

/// Writes the value to an output stream, or reads it from an input stream.
template <class Stream, class Value>
void carry(Stream& stream, Value& value) {
    constexpr bool reads = std::is_base_of_v<std::istream, Stream>;
    if constexpr (requires { members_of(value); }) {
        std::apply([&](auto&... member) { (carry(stream, member), ...); }, members_of(value));
    } else if constexpr (requires { value.second; }) {
        carry(stream, value.first);
        carry(stream, value.second);
    } else if constexpr (std::is_same_v<Value, std::string>) {
        if constexpr (reads) stream >> std::quoted(value);
        if constexpr (!reads) stream << std::quoted(value);
    } else if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
        auto number = static_cast<std::int64_t>(value);
        if constexpr (reads) stream >> number;
        if constexpr (!reads) stream << number << ' ';
        value = static_cast<Value>(number);
    } else if constexpr (requires { value.has_value(); }) {
        bool is_there = value.has_value();
        carry(stream, is_there);
        if (is_there) carry(stream, value ? *value : value.emplace());
    } else {
        std::size_t size = value.size();
        carry(stream, size);
        if constexpr (requires { value.resize(size); }) value.resize(size);
        for (auto& element : value) carry(stream, element);
    }
}

template <class Value>
std::string packed(Value value) {
    std::ostringstream out;
    carry(out, value);
    return out.str() + '.';
}

template <class Value>
Value unpacked(const std::string& text) {
    std::istringstream in(text);
    Value value{};
    carry(in, value);
    char last = 0;
    in >> last;
    LOCKSTEP_ASSERT(last == '.', "{} bytes are no whole value", text.size());
    return value;
}

}  // namespace lockstep
