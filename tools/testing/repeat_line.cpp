#include "tools/testing/repeat_line.hpp"

#include "support/text/text.hpp"
#include "tools/testing/testing.hpp"

#include <cerrno>
#include <exception>
#include <unistd.h>
#include <utility>

namespace lockstep::own {
namespace {

struct TestNames {
    Framework framework = Framework::Catch;
    std::string (*current)() = nullptr;
};

TestNames& test_names() noexcept {
    static TestNames names;
    return names;
}

std::string catch_filter(const std::string& name) {
    std::string filter;
    for (const char letter : name) {
        if (std::string_view(",[]\\\"~").find(letter) != std::string_view::npos) filter += '\\';
        filter += letter;
    }
    const bool plain = filter.find_first_of("\\$`!") == std::string::npos;
    return plain ? '"' + filter + '"' : harness::shell_word(filter);
}

}  // namespace

bool name_tests_by(Framework framework, std::string (*current_test)()) noexcept {
    test_names() = {framework, current_test};
    return true;
}

std::string command_of_this_test() {
    std::string program = harness::shell_word(program_invocation_name);
    std::string name;
    try {
        if (test_names().current != nullptr) name = test_names().current();
    } catch (const std::logic_error&) {
        return program;  // Catch2 runs no test at the moment
    }
    if (name.empty()) return program;
    return program + (test_names().framework == Framework::Catch ? " " + catch_filter(name)
                                                                 : " --gtest_filter=" + name);
}

LastWords::LastWords(std::string text)
    : text_(std::move(text)), exceptions_(std::uncaught_exceptions()) {
    current() = this;
    struct sigaction action{};
    action.sa_handler = on_signal;
    action.sa_flags = SA_ONSTACK;
    for (std::size_t i = 0; i < signals.size(); ++i) ::sigaction(signals[i], &action, &before_[i]);
}

LastWords::~LastWords() {
    restore();
    current() = nullptr;
    if (std::uncaught_exceptions() > exceptions_) say();
}

LastWords*& LastWords::current() {
    static LastWords* words = nullptr;  // NOLINT(*-avoid-non-const-global-variables)
    return words;
}

void LastWords::on_signal(int signal) {
    current()->say();
    current()->restore();
    (void)std::raise(signal);
}

void LastWords::say() const {
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text_.data(), text_.size());
}

void LastWords::restore() const {
    for (std::size_t i = 0; i < signals.size(); ++i) ::sigaction(signals[i], &before_[i], nullptr);
}

}  // namespace lockstep::own
