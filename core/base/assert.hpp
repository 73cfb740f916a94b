#pragma once

#include "core/base/format.hpp"
#include "core/base/strong.hpp"

#include <stdexcept>
#include <string>
#include <type_traits>

namespace lockstep {

/// Thrown when the program detects a bug in itself, never because of wrong input. The run then ends
/// with the outcome `crashed`. If no code can catch the exception, for example because a destructor
/// threw it, the worker process is terminated. Such a run is reported as `crashed`, too.
class AssertionFailed : public std::logic_error {
public:
    /// What the message names by a typed id. The story of a crash follows these.
    struct Subjects {
        LockId lock;
        SessionId session;
        LogIndex index;

        void add(LockId id) { lock = id; }
        void add(SessionId id) { session = id; }
        void add(LogIndex id) { index = id; }
        void add(const auto& /*other*/) {}
    };

    explicit AssertionFailed(const std::string& what, Subjects named = {})
        : logic_error(what), subjects(named) {}

    Subjects subjects;
};

[[noreturn]] void assertion_failed(const char* condition, const char* file, int line,
                                   const std::string& values, AssertionFailed::Subjects named = {});
[[noreturn]] void assertion_failed(const char* condition, const char* file, int line,
                                   fmt::string_view format, fmt::format_args values,
                                   AssertionFailed::Subjects named);

template <class Value>
const Value& printed(const Value& value) {
    return value;
}
template <class Tag, class Rep>
const Rep& printed(const Strong<Tag, Rep>& id) {
    return id.value;
}
template <class Value>
using Printed = decltype(printed(std::declval<const Value&>()));

/// Keeps the formatting out of the asserting function, which then needs no stack for it.
template <class... Values>
[[noreturn, gnu::cold, gnu::noinline]] void format_failed_assertion(const char* condition,
                                                                    const char* file, int line,
                                                                    fmt::string_view format,
                                                                    Values... values) {
    AssertionFailed::Subjects named;
    (named.add(values), ...);
    assertion_failed(condition, file, line, format, fmt::make_format_args(printed(values)...),
                     named);
}

/// Passes numbers by value. A reference would keep them out of registers even if all is well.
template <class... Values>
[[noreturn, gnu::always_inline]] inline void assertion_failed_with(
    const char* condition, const char* file, int line,
    fmt::format_string<Printed<Values>...> format, Values&&... values) {
    format_failed_assertion<
        std::conditional_t<std::is_scalar_v<std::remove_cvref_t<Printed<Values>>>,
                           std::remove_cvref_t<Values>, Values&>...>(
        condition, file, line, text_of_format(format), values...);
}

}  // namespace lockstep

/// Throws AssertionFailed if `condition` is false, in every build. The message should contain the
/// values: LOCKSTEP_ASSERT(a <= b, "a={} b={}", a, b). Pass a LockId, SessionId or LogIndex without
/// `.value`, so that the story of a crash can follow it.
#define LOCKSTEP_ASSERT(condition, ...)                                                     \
    do {                                                                                    \
        if (!(condition)) [[unlikely]]                                                      \
            ::lockstep::assertion_failed_with(#condition, __FILE__, __LINE__, __VA_ARGS__); \
    } while (false)
