#include "tools/gate/design_statements.hpp"

#include "harness/services.hpp"

#include <algorithm>

namespace lockstep::gate {

std::vector<std::string> design_statements(std::span<const scenario::Scenario> scenarios,
                                           const properties::Design& design) {
    if (std::ranges::none_of(scenarios, harness::is_own_service, &scenario::Scenario::service))
        return {};
    return design.statements();
}

}  // namespace lockstep::gate
