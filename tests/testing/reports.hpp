#pragma once

#include "tests/support/catch.hpp"
#include "tests/testing/workers.hpp"

#include <initializer_list>
#include <sstream>
#include <string>

namespace lockstep::test::workers {

using enum CheckResult::Kind;

/// The report may break its lines anywhere.
inline void expect(const CheckResult& result, CheckResult::Kind kind,
                   std::initializer_list<const char*> phrases) {
    INFO(result);
    CHECK(result.kind() == kind);
    CHECK(static_cast<bool>(result) == (kind == Held));
    std::istringstream words(result.text());
    std::string text;
    for (std::string word; words >> word;) text += word + " ";
    for (const char* phrase : phrases) {
        INFO(phrase);
        CHECK(text.contains(phrase));
    }
}

}  // namespace lockstep::test::workers
