#pragma once

#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <rapidcheck.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <sstream>
#include <string>
#include <unordered_map>
#include <utility>

namespace lockstep::test {

/// For a property that takes milliseconds for each case.
inline rc::detail::TestParams at_most_cases(int cases) {
    rc::detail::TestParams params = rc::detail::configuration().testParams;
    params.maxSuccess = std::min(params.maxSuccess, cases);
    return params;
}

/// For a property that needs this many cases, whatever the usual number is.
inline rc::detail::TestParams with_cases(int cases) {
    rc::detail::TestParams params = rc::detail::configuration().testParams;
    params.maxSuccess = cases;
    return params;
}

/// For a law whose cases take up to seconds. LOCKSTEP_LAW_CASES can ask for any other number. A
/// failing case is not shrunk, because that would take minutes.
inline rc::detail::TestParams cases_of_law(int usual) {
    const char* asked = std::getenv("LOCKSTEP_LAW_CASES");
    rc::detail::TestParams params = rc::detail::configuration().testParams;
    params.maxSuccess = asked != nullptr ? std::stoi(asked) : usual;
    params.disableShrinking = true;
    return params;
}

/// Checks a RapidCheck property inside a Catch2 test case. A failure prints the shrunk case and the
/// RC_PARAMS that replay it. (RapidCheck's own Catch2 header knows Catch2 v2 only and prints none.)
template <class Testable>
void check_property(const std::string& name, Testable&& testable,
                    const rc::detail::TestParams& params = rc::detail::configuration().testParams) {
    rc::detail::TestMetadata metadata;
    metadata.id = name;
    metadata.description = name;
    // RapidCheck's templates are slow to compile. With std::function, properties share them.
    auto result = rc::detail::checkTestable(std::function(std::forward<Testable>(testable)),
                                            metadata, params);
    // A property that logs its steps with RC_LOG has no use for the bare numbers behind them.
    if (result.template is<rc::detail::FailureResult>()) {
        auto& failure = result.template get<rc::detail::FailureResult>();
        if (failure.description.contains("Log:")) failure.counterExample.clear();
    }
    std::ostringstream text;
    rc::detail::printResultMessage(result, text);
    if (result.template is<rc::detail::FailureResult>()) {
        rc::detail::Configuration configuration;
        configuration.reproduce.emplace(name,
                                        result.template get<rc::detail::FailureResult>().reproduce);
        text << "\nreplay with RC_PARAMS='" << rc::detail::configToMinimalString(configuration)
             << "'";
    }
    INFO(text.str());
    REQUIRE(result.template is<rc::detail::SuccessResult>());
}

}  // namespace lockstep::test
