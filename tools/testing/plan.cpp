// Turns the calls of Test into a scenario.
#include "tools/testing/plan.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "harness/built_in.hpp"
#include "harness/own_worker.hpp"
#include "scenarios/scenario_toml.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"
#include "scenarios/world/fingerprint_words.hpp"
#include "tools/testing/application.hpp"

#include <algorithm>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace lockstep {
namespace own {
namespace {

/// add_workload() refuses this name, because no scenario can have it.
constexpr const char* worker_of_test = "this_test";

harness::OwnWorker worker_for(std::string name, const std::shared_ptr<const Plan>& plan) {
    harness::OwnWorker worker{std::move(name), std::bind_front(make_application, plan), {}};
    for (const StatedPromise& promise : plan->promises)
        worker.marks.push_back(mark_of_promise(promise.name));
    return worker;
}

std::optional<Error> add_faults(scenario::Scenario& scenario, const std::vector<std::string>& all) {
    for (const std::string& fault : all) {
        const auto wrong = [&](const std::string& why) {
            return Error{fmt::format("fault(\"{}\"): {}", fault, why), {}};
        };
        if (!fault.starts_with("kind="))
            return wrong("expected the kind first, as in \"kind=pause aim=holder at=5s for=15s\"");
        scenario.faults.emplace_back();
        std::vector<std::string> sets;
        std::istringstream words(fault);
        for (std::string word; words >> word;)
            sets.push_back(fmt::format("fault[{}].{}", scenario.faults.size(), word));
        if (const auto error = scenario::apply_sets(scenario, sets)) return wrong(error->message);
        if (const auto objection = harness::check_service(scenario))
            return wrong(objection->message);
    }
    return std::nullopt;
}

void add_promise(Plan& plan, StatedPromise promise) {
    for (const StatedPromise& other : plan.promises)
        if (mark_of_promise(other.name) == mark_of_promise(promise.name))
            plan.mistake = fmt::format(
                "the promises \"{}\" and \"{}\" have the same letters and digits; rename one",
                other.name, promise.name);
    plan.promises.push_back(std::move(promise));
}

}  // namespace

std::string mark_of_promise(std::string_view name) {
    std::string words = "promise " + std::string(name);
    // Marks have only Latin letters.
    if (std::ranges::any_of(name, [](unsigned char letter) { return letter > 127; }))
        words += fmt::format(" {:x}", hash_name(words.c_str()));
    return world::fingerprint_words(words, true);
}

KnownPlan::KnownPlan(std::shared_ptr<const Plan> plan) : plan_(std::move(plan)) {
    harness::add_built_in("lockstepd", services::make_lockstepd, services::lockstepd_face());
    harness::own_workers().push_front(worker_for(worker_of_test, plan_));
}

KnownPlan::~KnownPlan() {
    harness::own_workers().pop_front();
}

Result<scenario::Scenario> KnownPlan::load() const {
    const Plan& plan = *plan_;
    if (!plan.mistake.empty()) return Error{plan.mistake, {}};
    if (plan.turns.empty() && !plan.promises.empty())
        return Error{"your own promises need your own workers; add .workers(...)", {}};
    std::vector<std::string> sets{
        fmt::format("workload.worker={}", plan.turns.empty() ? "" : worker_of_test)};
    if (!plan.turns.empty()) sets.push_back(fmt::format("cluster.clients={}", plan.turns.size()));
    sets.insert(sets.end(), plan.changes.settings.begin(), plan.changes.settings.end());
    auto loaded = harness::load_scenario(plan.scenario, sets);
    if (!loaded) return loaded;
    if (auto error = add_faults(loaded.value(), plan.changes.faults)) return *std::move(error);
    return loaded;
}

}  // namespace own

using own::Plan;
using When = own::StatedPromise::When;

Test::Test(std::string_view scenario)
    : plan_(std::make_shared<Plan>(Plan{std::string(scenario), {}, {}, {}, {}})) {}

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
        if (count >= 1 && all <= scenario::limits::clients)
            plan.turns.resize(all, turn);
        else
            plan.mistake = fmt::format("workers({}, ...): expected 1 to {} workers in all", count,
                                       scenario::limits::clients);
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

Test Test::always(std::string_view name, Condition condition) const {
    return changed([&](Plan& plan) {
        own::add_promise(plan, {When::Always, std::string(name), std::move(condition)});
    });
}

Test Test::at_end(std::string_view name, Condition condition) const {
    return changed([&](Plan& plan) {
        own::add_promise(plan, {When::AtEnd, std::string(name), std::move(condition)});
    });
}

Test Test::sometimes(std::string_view name, Condition condition) const {
    return changed([&](Plan& plan) {
        own::add_promise(plan, {When::Sometimes, std::string(name), std::move(condition)});
    });
}

std::ostream& operator<<(std::ostream& out, const Changes& changes) {
    out << joined(changes.settings, " ");
    if (!changes.settings.empty() && !changes.faults.empty()) out << '\n';
    return out << joined(changes.faults, "\n");
}

void add_workload(const std::string& name, const Test& test) {
    const auto wrong = [&](const std::string& why) {
        return std::invalid_argument(fmt::format("add_workload(\"{}\"): {}", name, why));
    };
    if (test.plan_->turns.empty()) throw wrong("the test has no workers; add .workers(...)");
    if (harness::own_worker(name) != nullptr) throw wrong("another worker has this name");
    auto loaded = own::KnownPlan(test.plan_).load();
    if (!loaded) throw wrong(harness::error_text(loaded.error()));
    scenario::Scenario& scenario = loaded.value();
    scenario.story = fmt::format("The worker {} in the scenario {}.", name, scenario.name);
    scenario.name = scenario.workload.worker = name;
    if (const auto objection = scenario::check(scenario)) throw wrong(objection->message);
    harness::OwnWorker worker = own::worker_for(name, test.plan_);
    worker.scenario = scenario::to_toml(scenario);
    harness::own_workers().push_back(std::move(worker));
}

}  // namespace lockstep
