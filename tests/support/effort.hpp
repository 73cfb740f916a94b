#pragma once

#include <cstddef>
#include <cstdlib>
#include <initializer_list>
#include <vector>

/// script/test runs each test with few cases, because new users wait for it. .ci/run sets
/// LOCKSTEP_ALL_CASES, and gets them all.
namespace lockstep::test {

inline bool wants_all_cases() {
    return std::getenv("LOCKSTEP_ALL_CASES") != nullptr ||
           std::getenv("LOCKSTEP_LONG_TESTS") != nullptr;
}

/// Chooses a size, such as a number of seeds.
template <class Size>
Size few_or_all(Size few, Size all) {  // NOLINT(performance-unnecessary-value-param): literals
    return wants_all_cases() ? all : few;
}

/// Returns the first `few` cases of a list, or all of them.
template <class Case>
std::vector<Case> first_or_all(std::size_t few, std::vector<Case> cases) {
    while (!wants_all_cases() && cases.size() > few) cases.pop_back();
    return cases;
}

template <class Case>
std::vector<Case> first_or_all(std::size_t few, std::initializer_list<Case> cases) {
    return first_or_all(few, std::vector<Case>(cases));
}

/// Returns every nth case of a list, from the first on, or all of them.
template <class Cases>
std::vector<typename Cases::value_type> every_nth_or_all(std::size_t n, const Cases& cases) {
    std::vector<typename Cases::value_type> chosen;
    std::size_t index = 0;
    for (const auto& one : cases)
        if (wants_all_cases() || index++ % n == 0) chosen.push_back(one);
    return chosen;
}

}  // namespace lockstep::test
