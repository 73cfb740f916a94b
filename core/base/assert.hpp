#pragma once

#include "core/base/format.hpp"

#include <stdexcept>
#include <string>
#include <type_traits>

namespace lockstep {

/// Thrown when the program detects a bug in itself, never because of wrong input. The run then ends
/// with the outcome `crashed`. If no code can catch the exception, for example because a destructor
/// threw it, the worker process is terminated. Such a run is reported as `crashed`, too.
class AssertionFailed : public std::logic_error {
public:
    using std::logic_error::logic_error;
};

[[noreturn]] void assertion_failed(const char* condition, const char* file, int line,
                                   const std::string& values);
[[noreturn]] void assertion_failed(const char* condition, const char* file, int line,
                                   fmt::string_view format, fmt::format_args values);

/// Keeps the formatting out of the asserting function, which then needs no stack for it.
template <class... Values>
[[noreturn, gnu::cold, gnu::noinline]] void format_failed_assertion(const char* condition,
                                                                    const char* file, int line,
                                                                    fmt::string_view format,
                                                                    Values... values) {
    assertion_failed(condition, file, line, format, fmt::make_format_args(values...));
}

/// Passes numbers by value. A reference would keep them out of registers even if all is well.
template <class... Values>
[[noreturn, gnu::always_inline]] inline void assertion_failed_with(
    const char* condition, const char* file, int line, fmt::format_string<Values...> format,
    Values&&... values) {
    format_failed_assertion<std::conditional_t<std::is_scalar_v<std::remove_cvref_t<Values>>,
                                               std::remove_cvref_t<Values>, Values&>...>(
        condition, file, line, text_of_format(format), values...);
}

}  // namespace lockstep

/// Throws AssertionFailed if `condition` is false, in every build. The message should contain the
/// values: LOCKSTEP_ASSERT(a <= b, "a={} b={}", a, b).
#define LOCKSTEP_ASSERT(condition, ...)                                                     \
    do {                                                                                    \
        if (!(condition)) [[unlikely]]                                                      \
            ::lockstep::assertion_failed_with(#condition, __FILE__, __LINE__, __VA_ARGS__); \
    } while (false)
