#include "serve/ctl/witness.hpp"

#include "serve/common/time.hpp"
#include "serve/ctl/failure.hpp"
#include "serve/ctl/own_process.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <exception>
#include <map>
#include <sys/socket.h>
#include <unistd.h>

namespace lockstep::ctl {
namespace {

/// A sender that signals one process after the other has so long to reach the witness.
constexpr Duration time_for_sender = milliseconds(100);

/// Answers the guardian until it is gone.
void bear_witness(int guardian) {
    sigset_t all;
    sigfillset(&all);
    const Waker waker(all);
    std::map<int, pid_t> last_sender;  // of each signal that the guardian has not asked about
    const auto take_signals = [&] {
        while (const std::optional<Signal> signal = waker.next_signal())
            if (!signal->from_terminal) last_sender[signal->number] = signal->sender;
    };
    while (true) {
        waker.sleep_until(LocalTime::never(), guardian);
        take_signals();
        Signal asked;
        const ssize_t size = recv(guardian, &asked, sizeof asked, MSG_DONTWAIT);
        if (size < 0 && errno == EAGAIN) continue;
        if (size != sizeof asked) return;
        const auto has_seen = [&] {
            const auto found = last_sender.find(asked.number);
            return found != last_sender.end() && found->second == asked.sender;
        };
        const LocalTime end = serve::boot_time() + time_for_sender;
        for (; !has_seen() && serve::boot_time() < end; take_signals()) waker.sleep_until(end);
        if (!has_seen()) static_cast<void>(send(guardian, &asked, sizeof asked, MSG_NOSIGNAL));
        last_sender.erase(asked.number);
    }
}

}  // namespace

void Witness::start(std::span<char*> arguments) {
    std::array<int, 2> ends{};
    checked(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()), "socketpair");
    socket_ = posix::Descriptor(ends[0]);
    const posix::Descriptor other_end(ends[1]);
    process_ = checked(fork(), "fork");
    if (process_ != 0) return;
    try {
        rename_process("sig-witness", arguments);
        drop_descriptors(other_end.get());
        bear_witness(other_end.get());
        _exit(0);
    } catch (const std::exception&) {
        _exit(static_cast<int>(Exit::System));  // the guardian then passes every signal on
    }
}

bool Witness::ask(const Signal& signal) const {
    return process_ != 0 && kill(process_, SIGCONT) == 0 &&
           send(socket_.get(), &signal, sizeof signal, MSG_NOSIGNAL | MSG_DONTWAIT) ==
               sizeof signal;
}

std::optional<Signal> Witness::next_unseen() {
    if (!socket_) return std::nullopt;
    Signal signal;
    const ssize_t size = recv(socket_.get(), &signal, sizeof signal, MSG_DONTWAIT);
    if (size == sizeof signal) return signal;
    if (size >= 0 || errno != EAGAIN) socket_.close();
    return std::nullopt;
}

void Witness::dismiss() const {
    if (process_ != 0) static_cast<void>(kill(process_, SIGKILL));
}

void Witness::on_reaped(pid_t child) {
    if (child == process_) process_ = 0;
}

}  // namespace lockstep::ctl
