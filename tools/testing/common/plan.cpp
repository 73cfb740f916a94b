#include "tools/testing/common/plan.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"

#include <algorithm>
#include <ostream>
#include <utility>

namespace lockstep {

bool tools::testing::Plan::has(tools::testing::StatedPromise::When when) const {
    return std::ranges::contains(promises, when, &tools::testing::StatedPromise::when);
}

bool tools::testing::Plan::is_harmless(std::string_view request) const {
    return std::ranges::any_of(harmless,
                               [&](const std::string& name) { return request.starts_with(name); });
}

using tools::testing::Plan;
using When = tools::testing::StatedPromise::When;

Test::Test(std::string_view scenario)
    : plan_(std::make_shared<Plan>(Plan{std::string(scenario)})) {}

Test Test::changed(const std::function<void(Plan&)>& change) const {
    auto plan = std::make_shared<Plan>(*plan_);
    change(*plan);
    Test copy = *this;
    copy.plan_ = std::move(plan);
    return copy;
}

Test Test::workers(int count, Turn turn) const {
    return changed([&](Plan& plan) {
        const std::size_t all = plan.turns.size() + static_cast<std::size_t>(count);
        if (count < 1 || all > tools::testing::most_workers) {
            plan.mistake = fmt::format("workers({}, ...): expected 1 to {} workers in all", count,
                                       tools::testing::most_workers);
            return;
        }
        plan.first_of_kind.resize(all, plan.turns.size());
        plan.turns.resize(all, turn);
    });
}

Test Test::set(std::string_view key, std::string_view value) const {
    return with({{fmt::format("{}={}", key, value)}, {}});
}

Test Test::fault(std::string_view keys) const {
    return with({{}, {std::string(keys)}});
}

Test Test::with(const Changes& changes) const {
    return changed([&](Plan& plan) {
        std::ranges::copy(changes.settings, std::back_inserter(plan.changes.settings));
        std::ranges::copy(changes.faults, std::back_inserter(plan.changes.faults));
    });
}

Test Test::common_keys() const {
    return changed([](tools::testing::Plan& plan) { plan.has_common_keys = true; });
}

Test Test::harmless(std::string_view name) const {
    return changed([&](Plan& plan) {
        if (name.empty())
            plan.mistake = "harmless(\"\"): expected the beginning of a request's name";
        plan.harmless.emplace_back(name);
    });
}

Test Test::always(std::string_view name, Condition condition) const {
    return changed([&](Plan& plan) {
        plan.promises.push_back({When::Always, std::string(name), std::move(condition)});
    });
}

Test Test::at_end(std::string_view name, Condition condition) const {
    return changed([&](Plan& plan) {
        plan.promises.push_back({When::AtEnd, std::string(name), std::move(condition)});
    });
}

Test Test::eventually(std::string_view name, Condition condition) const {
    return changed([&](Plan& plan) {
        plan.promises.push_back({When::Eventually, std::string(name), std::move(condition)});
    });
}

Test Test::sometimes(std::string_view name, Condition condition) const {
    return changed([&](Plan& plan) {
        plan.promises.push_back({When::Sometimes, std::string(name), std::move(condition)});
    });
}

std::ostream& operator<<(std::ostream& out, const Changes& changes) {
    out << joined(changes.settings, " ");
    if (!changes.settings.empty() && !changes.faults.empty()) out << '\n';
    return out << joined(changes.faults, "\n");
}

}  // namespace lockstep
