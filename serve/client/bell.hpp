#pragma once

#include "support/posix/descriptor.hpp"

#include <cerrno>
#include <sys/eventfd.h>
#include <system_error>

namespace lockstep::serve {

/// Lets any thread end a Courier::wait.
class Bell {
public:
    Bell() : event_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
        if (event_.get() < 0) throw std::system_error(errno, std::generic_category(), "eventfd");
    }

    int descriptor() const { return event_.get(); }
    void ring() const { eventfd_write(event_.get(), 1); }
    void silence() const {
        eventfd_t count = 0;
        eventfd_read(event_.get(), &count);
    }

private:
    posix::Descriptor event_;
};

}  // namespace lockstep::serve
