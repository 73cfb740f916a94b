#include "tools/testing/common/test_framework.hpp"

#include "support/text/text.hpp"
#include "tools/testing/frameworks.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <string_view>

namespace lockstep::tools::testing {
namespace {

struct Connection {
    Framework framework = Framework::Catch;
    std::string (*current)() = nullptr;
    std::uint64_t (*count_failures)() = nullptr;
    void (*watch)(const std::function<void()>&) = nullptr;
    void (*warn)(const std::string&) = nullptr;
};

Connection& connection() noexcept {
    static Connection one;
    return one;
}

std::string catch_filter(const std::string& name) {
    std::string filter;
    for (const char letter : name) {
        if (std::string_view(",[]\\\"~").contains(letter)) filter += '\\';
        filter += letter;
    }
    const bool plain = filter.find_first_of("\\$`!") == std::string::npos;
    return plain ? '"' + filter + '"' : text::shell_word(filter);
}

}  // namespace

bool name_tests_by(Framework framework, std::string (*current_test)()) noexcept {
    connection().framework = framework;
    connection().current = current_test;
    return true;
}

bool count_failures_by(std::uint64_t (*count)(),
                       void (*watch)(const std::function<void()>&)) noexcept {
    connection().count_failures = count;
    connection().watch = watch;
    return true;
}

void warn_by(void (*warn)(const std::string&)) noexcept {
    connection().warn = warn;
}

bool has_framework() {
    return connection().current != nullptr;
}

void show_despite_pass(const std::string& text) {
    try {
        if (connection().warn != nullptr) return connection().warn(text);
    } catch (const std::logic_error&) {
        return;  // Catch2 runs no test at the moment
    }
    if (has_framework()) static_cast<void>(std::fputs((text + "\n").c_str(), stderr));
}

std::uint64_t failed_assertions() {
    return connection().count_failures != nullptr ? connection().count_failures() : 0;
}

void watch_assertions(const std::function<void()>& runs) {
    return connection().watch != nullptr ? connection().watch(runs) : runs();
}

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

std::string command_of_this_test() {
    std::string program = text::shell_word(program_invocation_name);
    std::string name;
    try {
        if (connection().current != nullptr) name = connection().current();
    } catch (const std::logic_error&) {
        return program;  // Catch2 runs no test at the moment
    }
    if (name.empty()) return program;
    return program + (connection().framework == Framework::Catch ? " " + catch_filter(name)
                                                                 : " --gtest_filter=" + name);
}

}  // namespace lockstep::tools::testing
