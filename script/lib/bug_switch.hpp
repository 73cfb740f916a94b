#pragma once

#include <cstdio>
#include <cstdlib>
#include <type_traits>

/// Lets one program contain all bugs of `script/mutants --generate`. LOCKSTEP_BUG=N switches on bug
/// N. LOCKSTEP_BUG=0 switches on none, and prints the bugs that would have changed a value.
namespace generated_bug {

template <long number>
bool is_on() {
    static const bool on = [] {
        const char* text = std::getenv("LOCKSTEP_BUG");
        const long chosen = text == nullptr ? -1 : std::strtol(text, nullptr, 10);
        if (chosen == 0) std::fprintf(stderr, "reached bug %ld\n", number);
        return chosen == number;
    }();
    return on;
}

template <long number, class T>
constexpr T pick(T right, T wrong) {
    return !std::is_constant_evaluated() && right != wrong && is_on<number>() ? wrong : right;
}

}  // namespace generated_bug
