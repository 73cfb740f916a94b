#pragma once

#include "core/base/format.hpp"

#include <stdexcept>

/// Ends the life unless the condition holds. The other arguments say what went wrong.
#define DEMAND(condition, ...)                                                    \
    do {                                                                          \
        if (!(condition)) throw ::std::runtime_error(::fmt::format(__VA_ARGS__)); \
    } while (false)
