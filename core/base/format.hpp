#pragma once

// The smallest header of fmt that has fmt::format. From version 11 on, that is format.h. Before,
// format.h would compile fmt's formatting again in each file, which takes seconds.
#if __has_include(<fmt/base.h>)
#include <fmt/format.h>
#else
#include <fmt/core.h>
#endif

namespace lockstep {

/// Returns the text of a fmt::format_string. Versions of fmt differ in how they give it.
template <class Format>
constexpr fmt::string_view text_of_format(Format format) {
#if FMT_VERSION >= 100000
    return format.get();
#else
    return format;
#endif
}

}  // namespace lockstep
