#include "tools/testing/common/last_words.hpp"

#include "sim/fiber.hpp"
#include "tools/testing/common/test_framework.hpp"

#include <array>
#include <atomic>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <string_view>
#include <sys/time.h>
#include <unistd.h>
#include <vector>

// Null unless the program has a sanitizer.
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming)
extern "C" [[gnu::weak]] void __sanitizer_set_death_callback(void (*callback)());

namespace lockstep::tools::testing {
namespace {

constexpr std::array caught_signals{SIGSEGV, SIGABRT, SIGFPE,  SIGILL,
                                    SIGBUS,  SIGINT,  SIGTERM, SIGVTALRM};
constexpr int seconds_without_a_call = 5;  // of processor time

std::atomic<bool>& has_called() {
    static std::atomic<bool> flag = false;
    return flag;
}

void say(std::string_view text) {
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
}

class LastWords {
public:
    explicit LastWords(const std::function<std::string()>& tell) : tell_(tell) {
        current() = this;
        static std::vector<std::byte> room(sim::StackPool::usual_size);
        stack_t own{};
        own.ss_sp = room.data();
        own.ss_size = room.size();
        ::sigaltstack(&own, &stack_before_);
        struct sigaction action{};
        action.sa_sigaction = on_signal;
        action.sa_flags = SA_ONSTACK | SA_SIGINFO | SA_RESTART;
        for (std::size_t i = 0; i < caught_signals.size(); ++i)
            ::sigaction(caught_signals.at(i), &action, &before_.at(i));
        if (__sanitizer_set_death_callback != nullptr) __sanitizer_set_death_callback(on_report);
        sign_of_life();
        const itimerval timer{{seconds_without_a_call, 0}, {seconds_without_a_call, 0}};
        ::setitimer(ITIMER_VIRTUAL, &timer, &timer_before_);
    }
    ~LastWords() {
        restore();
        ::sigaltstack(&stack_before_, nullptr);
        current() = outer_;
    }
    LastWords(const LastWords&) = delete;
    LastWords& operator=(const LastWords&) = delete;

private:
    static LastWords*& current() {
        static LastWords* words = nullptr;  // NOLINT(*-avoid-non-const-global-variables)
        return words;
    }

    static void on_report() {
        if (current() != nullptr) say(current()->tell_());
    }

    static void on_signal(int signal, siginfo_t* info, void* /*context*/) {
        const sim::Fiber* fiber = sim::Fiber::running();
        const bool in_worker = fiber != nullptr && fiber->hosts_users_code();
        if (signal == SIGVTALRM) {
            if (has_called().exchange(false) || !in_worker) return;
            say("\nlockstep: a worker has computed for 5 s without a call. No simulated time "
                "passes "
                "in a loop that never waits, so no stop is requested either. Add me.sleep().");
        }
        if (signal == SIGSEGV && in_worker && fiber->has_in_guard(info->si_addr))
            say("\nlockstep: stack overflow in a worker. It has 256 KiB of stack, so keep large "
                "arrays in a std::vector.");
        // A fault happens again when this handler returns, and then has its details.
        const bool comes_again = info->si_code > 0 && signal != SIGINT && signal != SIGVTALRM;
        current()->restore();
        ::alarm(seconds_without_a_call);  // in case the heap is broken, and telling hangs
        say(current()->tell_());
        ::alarm(0);
        if (!comes_again) (void)std::raise(signal == SIGVTALRM ? SIGABRT : signal);
    }

    void restore() const {
        ::setitimer(ITIMER_VIRTUAL, &timer_before_, nullptr);
        for (std::size_t i = 0; i < caught_signals.size(); ++i)
            ::sigaction(caught_signals.at(i), &before_.at(i), nullptr);
    }

    const std::function<std::string()>& tell_;
    LastWords* const outer_ = current();
    std::array<struct sigaction, caught_signals.size()> before_{};
    stack_t stack_before_{};
    itimerval timer_before_{};
};

}  // namespace

void sign_of_life() {
    has_called().store(true, std::memory_order_relaxed);
}

void with_last_words(const std::function<std::string()>& tell, const std::function<void()>& runs) {
    const LastWords words(tell);
    try {
        watch_assertions(runs);
    } catch (...) {
        say(tell());
        throw;
    }
}

}  // namespace lockstep::tools::testing
