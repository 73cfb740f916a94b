#pragma once

#include <array>
#include <csignal>
#include <string>

namespace lockstep::own {

/// Returns the command that runs the current test alone: `./tests "no payment is lost"`.
std::string command_of_this_test();

/// Prints a text if the user's code leaves this object's scope by a fatal signal or an exception.
/// The test framework then reports the failure as usual.
class LastWords {
public:
    explicit LastWords(std::string text);
    ~LastWords();
    LastWords(const LastWords&) = delete;
    LastWords& operator=(const LastWords&) = delete;

private:
    static constexpr std::array signals{SIGSEGV, SIGABRT, SIGFPE, SIGILL, SIGBUS, SIGINT, SIGTERM};
    static LastWords*& current();
    static void on_signal(int signal);
    void say() const;
    void restore() const;

    const std::string text_;
    const int exceptions_;
    std::array<struct sigaction, signals.size()> before_{};
};

}  // namespace lockstep::own
