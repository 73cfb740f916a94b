#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <ranges>
#include <span>
#include <tuple>
#include <type_traits>

/// Compares the user's services and values, which need no operator==.
namespace lockstep::tools::testing {

/// Fingerprints of two objects can be compared only if both are exact.
struct Fingerprint {
    std::uint64_t hash = 0;
    bool is_whole = true;  ///< false: some part of the object could change unseen
    bool is_exact = true;  ///< false: it may include padding or addresses

    template <class T>
    void add(const T& value);

private:
    template <class T>
    void add_bytes(const T& value) {
        for (const std::byte byte : std::as_bytes(std::span(std::addressof(value), 1)))
            hash = (hash + std::to_integer<std::uint64_t>(byte) + 1) * 0x9e3779b97f4a7c15ULL;
        hash ^= hash >> 32U;
    }
    template <class... Parts>
    void add_all(const Parts&... parts) {
        (add(parts), ...);
    }
    template <class T>
    bool add_members(const T& value);
};

struct AnyMember {
    template <class T>
    operator T() const;  // NOLINT(google-explicit-constructor)
};

template <class Derived>
struct AnyBaseOf {
    template <class Base>
        requires(std::is_base_of_v<Base, Derived> && !std::same_as<Base, Derived>)
    operator Base() const;  // NOLINT(google-explicit-constructor)
};

// A struct has exactly so many members if it takes as many initialisers, and no further one.
#define LOCKSTEP_IF_MEMBERS(initialisers, ...)                         \
    if constexpr (                                                     \
        requires { T{LOCKSTEP_UNPACK initialisers}; } &&               \
        !requires { T{LOCKSTEP_UNPACK initialisers, {}}; } &&          \
        !requires { T{LOCKSTEP_UNPACK initialisers, AnyMember()}; }) { \
        const auto& [__VA_ARGS__] = value;                             \
        return add_all(__VA_ARGS__), true;                             \
    }
#define LOCKSTEP_UNPACK(...) __VA_ARGS__

/// Returns false unless T is a plain struct with up to eight members.
template <class T>
bool Fingerprint::add_members(const T& value) {
    if constexpr (std::is_aggregate_v<T> && std::is_class_v<T> &&
                  !requires { T{AnyBaseOf<T>()}; }) {
        LOCKSTEP_IF_MEMBERS(({}), a)
        LOCKSTEP_IF_MEMBERS(({}, {}), a, b)
        LOCKSTEP_IF_MEMBERS(({}, {}, {}), a, b, c)
        LOCKSTEP_IF_MEMBERS(({}, {}, {}, {}), a, b, c, d)
        LOCKSTEP_IF_MEMBERS(({}, {}, {}, {}, {}), a, b, c, d, e)
        LOCKSTEP_IF_MEMBERS(({}, {}, {}, {}, {}, {}), a, b, c, d, e, f)
        LOCKSTEP_IF_MEMBERS(({}, {}, {}, {}, {}, {}, {}), a, b, c, d, e, f, g)
        LOCKSTEP_IF_MEMBERS(({}, {}, {}, {}, {}, {}, {}, {}), a, b, c, d, e, f, g, h)
    }
    static_cast<void>(value);
    return false;
}

#undef LOCKSTEP_UNPACK
#undef LOCKSTEP_IF_MEMBERS

template <class T>
concept HasElements =
    std::ranges::input_range<const T> && !std::same_as<std::ranges::range_value_t<const T>, T>;

template <class T>
void Fingerprint::add(const T& value) {
    if constexpr (std::is_scalar_v<T> || std::has_unique_object_representations_v<T>) {
        add_bytes(value);
    } else if constexpr (HasElements<T>) {
        std::size_t count = 0;
        for (const auto& element : value) add(element), ++count;
        add_bytes(count);
    } else if constexpr (requires { value.has_value(), *value; }) {
        add_bytes(value.has_value());
        if (value.has_value()) add(*value);
    } else if constexpr (requires { std::tuple_size<T>::value, std::get<0>(value); }) {
        std::apply([this](const auto&... parts) { this->add_all(parts...); }, value);
    } else if (!add_members(value)) {
        add_bytes(value);
        is_whole = is_whole && std::is_trivially_copyable_v<T>;
        is_exact = false;
    }
}

}  // namespace lockstep::tools::testing
