#pragma once

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/fault_aliases.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

/// Converts the members of a scenario to text and back. Only for scenario_fields.cpp and
/// fault_fields.cpp.
namespace lockstep::scenario::spelling {

// The overloads below extend these.
using scenario::parse;
using scenario::text_of;

/// A duration or `auto`.
template <class T>
struct OrAuto {
    T& duration;
};
/// A duration or `off`.
template <class T>
struct OrOff {
    T& duration;
};
/// A duration or `forever`.
template <class T>
struct OrForever {
    T& duration;
};
/// A list of kinds of faults, or `all`.
template <class T>
struct Kinds {
    T& kinds;
};

template <class T>
Parsed parse(std::string_view text, OrAuto<T> to) {
    Duration d;
    if (text == "auto") {
        to.duration.reset();
    } else if (!parse(text, d)) {
        return std::unexpected(
            "\"auto\" or a duration such as \"10s\", \"250ms\", \"1.5s\" (ns, us, ms, s, m, h)");
    } else {
        to.duration = d;
    }
    return {};
}
template <class T>
Parsed parse(std::string_view text, OrOff<T> to) {
    Duration d;
    if (text == "off") {
        to.duration.reset();
    } else if (!parse(text, d)) {
        return std::unexpected(
            "\"off\" or a duration such as \"10s\", \"250ms\", \"1.5s\" (ns, us, ms, s, m, h)");
    } else {
        to.duration = d;
    }
    return {};
}
template <class T>
Parsed parse(std::string_view text, OrForever<T> to) {
    if (text == "forever")
        to.duration = Duration::max();
    else if (!parse(text, to.duration))
        return std::unexpected("\"forever\" or a duration such as \"10s\", \"250ms\", \"1.5s\"");
    return {};
}
template <class T>
Parsed parse(std::string_view text, Kinds<T> to) {
    std::vector<sim::FaultKind> kinds;
    if (text != "all") {
        for (const std::string& name : split(text)) {
            sim::FaultKind kind{};
            if (const auto parsed = parse(name, kind); !parsed)
                return std::unexpected("\"all\" or a list of " + parsed.error());
            kinds.push_back(kind);
        }
        if (kinds.empty()) return std::unexpected("\"all\" or at least one kind of fault");
        if (const auto names = split(text);
            std::ranges::contains(names, failover.name) &&
            !std::ranges::contains(names, sim::to_string(failover.kind)))
            return std::unexpected(
                R"("crash-kill" in place of "failover", because a swarm also kills other processes. )"
                R"(To kill only the leader, write a [[fault]] with kind = "failover")");
    }
    to.kinds = kinds;
    return {};
}
inline Parsed parse(std::string_view text, std::string& to) {
    to = text;
    return {};
}
inline Parsed parse(std::string_view text, std::vector<std::string>& to) {
    to = split(text);
    return {};
}

template <class T>
std::string text_of(OrAuto<T> v) {
    return v.duration ? text_of(*v.duration) : "auto";
}
template <class T>
std::string text_of(OrOff<T> v) {
    return v.duration ? text_of(*v.duration) : "off";
}
template <class T>
std::string text_of(OrForever<T> v) {
    return text_of(v.duration);
}
template <class T>
std::string text_of(Kinds<T> v) {
    std::vector<std::string> names;
    for (const sim::FaultKind kind : v.kinds) names.emplace_back(sim::to_string(kind));
    return names.empty() ? "all" : joined(names, ",");
}
inline std::string text_of(const std::string& v) {
    return v;
}
inline std::string text_of(const std::vector<std::string>& v) {
    return joined(v, ",");
}
inline std::string text_of(std::uint32_t v) {
    return fmt::format("{}", v);
}
inline std::string text_of(std::uint64_t v) {
    return fmt::format("{}", v);
}
inline std::string text_of(bool v) {
    return v ? "true" : "false";
}

template <class T>
constexpr Shape shape_of(const T&) {
    return Shape::Text;
}
constexpr Shape shape_of(const std::uint32_t&) {
    return Shape::Number;
}
constexpr Shape shape_of(const std::uint64_t&) {
    return Shape::Number;
}
constexpr Shape shape_of(const bool&) {
    return Shape::Boolean;
}
constexpr Shape shape_of(const std::vector<std::string>&) {
    return Shape::List;
}
constexpr Shape shape_of(const CountRange& v) {
    return v.min == v.max ? Shape::Number : Shape::Text;
}
template <class T>
Shape shape_of(const Kinds<T>& v) {
    return v.kinds.empty() ? Shape::Text : Shape::List;
}

inline std::string name_of(Shape shape) {
    switch (shape) {
        case Shape::Number:
            return "a number";
        case Shape::Boolean:
            return "true or false";
        case Shape::Text:
            return "a string";
        case Shape::List:
            return "an array of strings";
    }
    return {};
}

inline std::string quoted(std::string_view text, std::optional<Shape> shape) {
    if (shape == Shape::List) return fmt::format("[{}]", text);
    if (shape == Shape::Number || shape == Shape::Boolean) return std::string(text);
    return fmt::format("\"{}\"", text);
}

/// Sets the member that belongs to `key`. Call this object with each key of a table and its member.
/// It also collects all keys, for error messages.
struct Setter {
    std::string_view key;
    std::string_view text;
    std::optional<Shape> shape;
    bool found = false;
    std::optional<std::string> error;
    std::vector<std::string> keys;

    template <class T>
    static std::string allowed_for(T& to) {
        if constexpr (requires { to.append("x"); } || requires { to.emplace_back("x"); })
            return name_of(shape_of(to));
        else  // "?" is never valid, so `parse` returns what is expected
            return parse("?", to).error_or(name_of(shape_of(to)));
    }
    template <class T>
    void operator()(const char* name, T&& to) {
        keys.emplace_back(name);
        if (key != name) return;
        found = true;
        constexpr bool is_kinds = requires { to.kinds; };
        constexpr bool is_count = std::is_same_v<std::remove_cvref_t<T>, CountRange>;
        const bool fits = !shape || *shape == shape_of(to) ||
                          (is_kinds && (*shape == Shape::Text || *shape == Shape::List)) ||
                          (is_count && (*shape == Shape::Text || *shape == Shape::Number));
        if (!fits)
            error = fmt::format("found {}, {}; expected {}", quoted(text, shape), name_of(*shape),
                                allowed_for(to));
        else if (const auto parsed = parse(text, to); !parsed)
            error = fmt::format("found {}; expected {}", quoted(text, shape), parsed.error());
    }
};

/// Sets one key of a fault. The key comes without `fault[1].`.
std::optional<std::string> set_in_fault(sim::Fault& fault, Setter& set);

}  // namespace lockstep::scenario::spelling
