#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/journal.hpp"
#include "tools/testing/common/plan.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// Catch2 wraps longer lines.
inline constexpr std::size_t report_width = 76;

// The names of the matchers.
inline constexpr std::string_view mutual_exclusion = "mutual exclusion";
inline constexpr std::string_view no_lost_grant = "no lost grant";
inline constexpr std::string_view no_lost_update = "no lost update";
inline constexpr std::string_view no_violation = "no violation";

/// The runs behind a Runs. They are made in the test's own process, so that breakpoints, sanitizers
/// and the assertions of any framework work in a worker.
class Search : public std::enable_shared_from_this<Search> {
public:
    virtual ~Search() = default;
    /// `names` are those of matchers, properties and the user's promises.
    virtual CheckResult check(std::vector<std::string> names) = 0;
    virtual std::string report_with_repro(const std::vector<std::string>& names) {
        return check(names).text();
    }
    virtual std::string summary() const = 0;

    struct Risks {
        bool late_write = false;
        bool grant_at_risk = false;
    };
    virtual Risks risks() const;
};

/// Each matcher also demands the rules Own and Deadlock.
Rules rules_behind(const std::vector<std::string>& names);

CheckResult saying(CheckResult::Kind kind, const std::string& text);
/// Returns the result of runs without a failure. It is no pass if mutual exclusion is asked for,
/// and a request was not judged. `how` follows the list of what has held.
CheckResult held(const Plan& plan, const Evidence& evidence, std::vector<std::string> names,
                 const std::string& how = "");

/// Returns "does not repeat: ...", with advice.
std::string why_no_repeat();

}  // namespace lockstep::tools::testing
