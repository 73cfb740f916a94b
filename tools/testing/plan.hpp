#pragma once

#include "core/base/result.hpp"
#include "scenarios/scenario.hpp"
#include "tools/testing/testing.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::own {

struct StatedPromise {
    enum class When : std::uint8_t { Always, AtEnd, Sometimes };
    When when;
    std::string name;
    Test::Condition condition;
};

/// Returns the mark that a run reaches when it exercises the promise of this name.
std::string mark_of_promise(std::string_view name);
/// The same for a Worker::check.
inline std::string mark_of_check(const std::string& name) {
    return "checked: " + name;
}

/// All that a user has told a Test.
struct Plan {
    std::string scenario;
    Changes changes;
    std::vector<Test::Turn> turns;  ///< one for each worker
    std::vector<StatedPromise> promises;
    std::string mistake;  ///< in a call of Test; reported when the test runs
};

/// While this object lives, the harness can run the plan's workers.
class KnownPlan {
public:
    explicit KnownPlan(std::shared_ptr<const Plan> plan);
    ~KnownPlan();
    KnownPlan(const KnownPlan&) = delete;
    KnownPlan& operator=(const KnownPlan&) = delete;

    Result<scenario::Scenario> load() const;

private:
    std::shared_ptr<const Plan> plan_;
};

}  // namespace lockstep::own
