#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/plan.hpp"

#include <string>
#include <string_view>
#include <vector>

/// What the runs of a user's workers must show, before a matcher or a command lets them pass.
namespace lockstep::tools::testing {

/// One run may raise a need, and another meet it. So `subject` is the same in all runs.
struct Need {
    std::string subject;
    bool is_raised = true;
    bool is_met = false;
    std::string text = {};         ///< what is missing, if it is raised
    std::string_view advice = {};  ///< only about requests that could not be judged
    bool is_final = false;         ///< no run can meet it

    bool is_open() const { return is_raised && !is_met; }
};

inline constexpr std::string_view lack_of_rivals =
    "no two workers ever wanted one lock at the same time, so mutual exclusion could not fail. Add "
    "a worker, or hold the lock for longer";

/// `names` are those of matchers and of the user's promises. With `checks_beliefs`, two workers
/// break mutual exclusion by believing that they hold one lock, so they need not write.
std::vector<Need> needs_of(const Plan& plan, const Evidence& evidence,
                           const std::vector<std::string>& names, bool checks_beliefs);
/// Random faults test a worker only if they hit its work.
std::vector<Need> needs_of_random_faults(const Evidence& evidence,
                                         const std::vector<std::string>& names);

/// Begins each entry of a report about requests that may be harmless, or may break a promise.
inline constexpr std::string_view not_judged = "Inconclusive: ";
/// Returns a need for each such request that matters for mutual exclusion.
std::vector<Need> unchecked_exclusion(const Plan& plan, const Evidence& evidence,
                                      const std::vector<std::string>& names);
std::vector<Need> unchecked_updates(const Evidence& evidence,
                                    const std::vector<std::string>& names);
/// Lists the open ones, and then their advice. Returns "" if none is open.
std::string unchecked_text(const std::vector<Need>& needs);
inline constexpr std::string_view how_to_declare_harmless =
    "If such a request does no harm without the lock, say so after workers():\n"
    "    .harmless(\"the beginning of its text or key\")";

}  // namespace lockstep::tools::testing
