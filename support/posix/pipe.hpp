#pragma once

#include "support/posix/descriptor.hpp"

namespace lockstep::posix {

/// Both ends of a pipe. Programs that this process starts do not inherit them.
struct Pipe {
    /// Throws std::system_error.
    Pipe();

    Descriptor reader;
    Descriptor writer;
};

/// Returns the result of a system call. Throws std::system_error if the call failed.
int checked(int result, const char* what);

}  // namespace lockstep::posix
