#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::text {

struct JunitCase {
    enum class Result : std::uint8_t { Passed, Failed, Error, Skipped };
    std::string name;
    Result result = Result::Passed;
    std::string kind;     ///< the type of a failure: "LOCK-1"
    std::string message;  ///< one line
    std::string body;     ///< all details
};
struct JunitSuite {
    std::string name;
    std::vector<JunitCase> cases;
};
/// Returns a JUnit report that CI servers can read. The report contains no times, so equal results
/// give equal bytes.
std::string junit_text(std::string_view name, const std::vector<JunitSuite>& suites);

}  // namespace lockstep::text
