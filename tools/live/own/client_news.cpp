#include "tools/live/own/client_news.hpp"

#include "tools/live/common/clock.hpp"

#include <cerrno>
#include <cstdio>
#include <fstream>
#include <poll.h>
#include <system_error>
#include <unistd.h>

namespace lockstep::live {

std::optional<ClientNews> ClientNews::receive(int pipe) {
    pollfd end{pipe, POLLIN, 0};
    constexpr int moment = 20;  // ms
    ClientNews news;
    if (::poll(&end, 1, moment) <= 0 || ::read(pipe, &news, sizeof news) != sizeof news)
        return std::nullopt;
    return news;
}

void ClientNews::send(int pipe) const {
    if (::write(pipe, this, sizeof *this) != sizeof *this)
        throw std::system_error(errno, std::generic_category(), "a client cannot reach the test");
}

void WorkGate::close() const {
    if (!std::ofstream(closed_))
        throw std::system_error(errno, std::generic_category(), closed_.string());
}

void WorkGate::open() const {
    std::filesystem::remove(closed_);
    std::filesystem::remove(taken_);
}

bool WorkGate::stops_me() const {
    return std::rename(closed_.c_str(), taken_.c_str()) == 0;
}

void WorkGate::wait_until_open() const {
    while (std::filesystem::exists(taken_)) sleep_for(milliseconds(5));
}

}  // namespace lockstep::live
