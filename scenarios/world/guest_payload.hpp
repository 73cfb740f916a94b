#pragma once

#include "core/base/codec.hpp"
#include "core/base/format.hpp"
#include "core/base/strong.hpp"
#include "scenarios/world/payloads.hpp"
#include "sim/envelope.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace lockstep::world {

/// Signed integers, and enumerations, which are sent as their numbers.
template <class T>
concept SignedField = std::signed_integral<T> || std::is_enum_v<T>;

/// A struct that names its fields, as a message does.
template <class T>
concept VisitedField = requires(T& t) { T::visit(t, [](const char*, auto&&) {}); };

template <class T>
inline constexpr bool is_list = false;
template <class T>
inline constexpr bool is_list<std::vector<T>> = true;

/// The types that a field of a message may have.
template <class T>
concept PlainField = std::same_as<T, bool> || std::unsigned_integral<T> || SignedField<T> ||
                     std::same_as<T, Duration> || std::same_as<T, std::string> || is_list<T> ||
                     VisitedField<T> || requires(T t) { typename T::rep; };

/// Returns " name=value" for each field.
template <class F>
std::string fields_text(const F& of);

/// Writes a field of a message, or a whole struct with a function `visit`.
template <class F>
void write_field(Writer& out, const F& f) {
    if constexpr (std::same_as<F, bool>)
        out.boolean(f);
    else if constexpr (std::same_as<F, Duration>)
        out.duration(f);
    else if constexpr (SignedField<F>)
        out.i64(static_cast<std::int64_t>(f));
    else if constexpr (std::same_as<F, std::string>)
        out.text(f);
    else if constexpr (is_list<F>) {
        out.varint(f.size());
        for (const auto& one : f) write_field(out, one);
    } else if constexpr (VisitedField<F>)
        F::visit(f, [&](const char*, const auto& one) { write_field(out, one); });
    else if constexpr (std::unsigned_integral<F>)
        out.varint(f);
    else if constexpr (PlainField<F>)
        out.id(f);
    else
        static_assert(
            PlainField<F>,
            "a field of a message may be a bool, a whole number, an enum, Duration, "
            "std::string, a strong type such as LockId, a struct with a function `visit`, or a "
            "std::vector of these; for other types, specialise lockstep::sim::PayloadTraits "
            "yourself");
}

/// Reads what write_field wrote. If that is impossible, the reader fails.
template <class F>
void read_field(Reader& in, F& f) {
    if constexpr (std::same_as<F, bool>)
        f = in.boolean();
    else if constexpr (std::same_as<F, Duration>)
        f = in.duration();
    else if constexpr (SignedField<F>) {
        const std::int64_t value = in.i64();
        f = static_cast<F>(value);
        if (static_cast<std::int64_t>(f) != value) in.fail();
    } else if constexpr (std::same_as<F, std::string>) {
        f = in.text();
    } else if constexpr (is_list<F>) {
        f.clear();
        for (std::size_t n = in.count(); n > 0 && !in.failed(); --n)
            read_field(in, f.emplace_back());
    } else if constexpr (VisitedField<F>)
        F::visit(f, [&](const char*, auto& one) { read_field(in, one); });
    else if constexpr (std::unsigned_integral<F>)
        f = in.id<Strong<struct PlainTag, F>>().value;
    else if constexpr (PlainField<F>)
        f = in.id<F>();
}

/// Returns the value in a form that fmt can print.
template <class F>
auto shown(const F& f) {
    if constexpr (std::is_enum_v<F>)
        return static_cast<std::int64_t>(f);
    else if constexpr (VisitedField<F>)
        return "(" + fields_text(f) + " )";
    else if constexpr (requires { f.ns; })
        return f.ns;
    else if constexpr (requires { f.value; })
        return f.value;
    else if constexpr (std::same_as<F, std::string>)
        return std::string_view(f);
    else if constexpr (is_list<F>) {
        std::string text = "[";
        for (const auto& one : f)
            text += fmt::format("{}{}", text.size() > 1 ? ", " : "", shown(one));
        return text + "]";
    } else
        return f;
}

template <class F>
std::string fields_text(const F& of) {
    std::string text;
    F::visit(of, [&](const char* what, const auto& f) {
        if constexpr (PlainField<std::remove_cvref_t<decltype(f)>>)
            text += fmt::format(" {}={}", what, shown(f));
    });
    return text;
}

/// Makes a plain struct of your own service a message. The struct names itself and its fields:
///
///     struct Ping {
///         static constexpr const char* name = "ping";
///         std::uint64_t id = 0;
///         static void visit(auto&& self, auto&& field) { field("id", self.id); }
///     };
///     template <>
///     struct lockstep::sim::PayloadTraits<Ping>
///         : lockstep::world::PlainPayload<Ping, lockstep::world::GuestFamily + 0> {};
///
/// For a message that needs more than this, specialise sim::PayloadTraits yourself.
template <class T, std::uint16_t number>
struct PlainPayload {
    static_assert(
        number >= StoreFamily,
        "expected GuestFamily or higher: lower numbers belong to Lockstep's own messages");
    static constexpr std::uint16_t kind = number;
    static constexpr const char* name = T::name;

    static void encode(const T& message, Writer& out) {
        T::visit(message, [&](const char*, const auto& f) { write_field(out, f); });
    }
    static bool decode(Reader& in, T& message) {
        T::visit(message, [&](const char*, auto& f) { read_field(in, f); });
        return !in.failed();
    }
    /// A message can have a function `text` of its own for the story.
    static std::string print(const T& message) {
        if constexpr (requires { message.text(); })
            return message.text();
        else
            return name + fields_text(message);
    }
};

}  // namespace lockstep::world
