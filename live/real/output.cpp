#include "live/real/output.hpp"

#include <cstddef>
#include <fcntl.h>
#include <unistd.h>

namespace lockstep::adapter {

Output::Output() {
    posix::checked(::fcntl(pipe_.reader.get(), F_SETFL, O_NONBLOCK), "fcntl");
}

std::vector<std::string> Output::lines() {
    constexpr std::size_t pipe_size = 65'536;
    std::string block(pipe_size, '\0');
    const ssize_t size = ::read(pipe_.reader.get(), block.data(), block.size());
    block.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
    return buffer_.add(block);
}

}  // namespace lockstep::adapter
