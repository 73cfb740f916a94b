#pragma once

#include "core/base/result.hpp"

#include <cerrno>
#include <string>
#include <system_error>
#include <utility>

namespace lockstep::serve {

inline Error failure(std::string message) {
    Error error;
    error.message = std::move(message);
    return error;
}

/// Describes the system call that has just failed: "WHAT: No such file or directory".
inline Error system_failure(const std::string& what, int number = errno) {
    return failure(what + ": " + std::generic_category().message(number));
}

}  // namespace lockstep::serve
