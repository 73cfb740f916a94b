#pragma once

#include "core/base/result.hpp"
#include "serve/common/failure.hpp"

#include <cerrno>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>

namespace lockstep::ctl {

/// The high codes are those of sysexits.h, which few jobs use for themselves.
enum class Exit : std::uint8_t {
    Done = 0,
    Refused = 1,
    Usage = 2,
    Unavailable = 69,
    System = 71,
    Busy = 75,
    Lost = 76,
    Credentials = 77,
    ClusterChanged = 78,
};

/// Ends the program with a message and an exit code.
class Failure : public std::runtime_error {
public:
    Failure(Exit code, const std::string& message) : std::runtime_error(message), code_(code) {}
    Exit code() const { return code_; }

private:
    Exit code_;
};

/// Returns the result of a system call, or throws if the call failed.
template <class Number>
Number checked(Number result, const char* what) {
    if (result >= 0) return result;
    const int reason = errno;
    throw Failure(Exit::System, serve::system_failure(what, reason).message);
}

/// Returns what was parsed from the user's input, or throws.
template <class T>
T valid(Result<T> parsed) {
    if (!parsed) throw Failure(Exit::Usage, parsed.error().message);
    return std::move(parsed).value();
}

}  // namespace lockstep::ctl
