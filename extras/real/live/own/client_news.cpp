#include "extras/real/live/own/client_news.hpp"

#include "extras/real/engine/common/clock.hpp"

#include <cerrno>
#include <cstdio>
#include <fstream>
#include <system_error>
#include <unistd.h>

namespace lockstep::real::live {

void ClientNews::send(int pipe) const {
    if (::write(pipe, this, sizeof *this) != sizeof *this)
        throw std::system_error(errno, std::generic_category(), "a client cannot reach the test");
}

void WorkGate::close() const {
    if (!std::ofstream(open_) || std::rename(open_.c_str(), closed_.c_str()) != 0)
        throw std::system_error(errno, std::generic_category(), closed_.string());
}

void WorkGate::open() const {
    for (const std::filesystem::path& name : {closed_, taken_})
        if (std::rename(name.c_str(), open_.c_str()) != 0 && errno != ENOENT)
            throw std::system_error(errno, std::generic_category(), name.string());
}

bool WorkGate::stops_me() const {
    return std::rename(closed_.c_str(), taken_.c_str()) == 0;
}

void WorkGate::wait_until_open() const {
    while (std::filesystem::exists(taken_)) sleep_for(milliseconds(5));
}

}  // namespace lockstep::real::live
