#include "support/posix/pipe.hpp"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <system_error>

namespace lockstep::posix {

Pipe::Pipe() {
    std::array<int, 2> ends{};
    checked(::pipe2(ends.data(), O_CLOEXEC), "cannot make a pipe");
    reader = Descriptor(ends[0]);
    writer = Descriptor(ends[1]);
}

int checked(int result, const char* what) {
    if (result < 0) throw std::system_error(errno, std::generic_category(), what);
    return result;
}

}  // namespace lockstep::posix
