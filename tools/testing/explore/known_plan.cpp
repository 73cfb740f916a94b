// Turns the calls of Test into a scenario.
#include "tools/testing/explore/known_plan.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "core/base/strings.hpp"
#include "harness/demands/table.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "harness/workers/own_worker.hpp"
#include "properties/facts/named_promises.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/world/fingerprint_words.hpp"
#include "tools/program/services/all_services.hpp"
#include "tools/testing/common/last_words.hpp"
#include "tools/testing/common/needs.hpp"
#include "tools/testing/common/search.hpp"
#include "tools/testing/explore/application.hpp"
#include "tools/testing/explore/stretch.hpp"
#include "tools/testing/verify/runner.hpp"

#include <algorithm>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace lockstep {
namespace tools::testing {
namespace {

using properties::PropertyId;

static_assert(most_workers == scenario::limits::clients);

/// add_workload() refuses this name, because no scenario can have it.
constexpr const char* worker_of_test = "this_test";

harness::OwnWorker worker_for(std::string name, const std::shared_ptr<Job>& job) {
    const auto begin = [job](const scenario::Resolved& settings, sim::World& world,
                             world::Recorder& recorder) {
        return std::make_unique<Application>(job, settings, world, recorder);
    };
    harness::OwnWorker worker{std::move(name), begin, {}};
    for (const StatedPromise& promise : job->plan->promises)
        worker.marks.push_back(mark_of_promise(promise.name));
    for (const std::string& demand : job->demands)
        if (demand != no_violation && properties_behind(demand).empty() &&
            !std::ranges::contains(worker.marks, mark_of_promise(demand)))
            worker.marks.push_back(mark_of_promise(demand));
    worker.demands = demands_of_matchers(job->demands);
    worker.has_matcher = !job->demands.empty() || worker.name == worker_of_test;
    return worker;
}

Result<void> add_faults(scenario::Scenario& scenario, const std::vector<std::string>& all) {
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
        if (const auto done = scenario::apply_sets(scenario, sets); !done)
            return wrong(done.error().message);
        if (const auto checked = harness::check_service(scenario); !checked)
            return wrong(checked.error().message);
    }
    return {};
}

Result<void> check_promises(const Plan& plan) {
    if (plan.turns.empty() && !plan.promises.empty())
        return Error{"your own promises need your own workers; add .workers(...)", {}};
    for (auto one = plan.promises.begin(); one != plan.promises.end(); ++one)
        for (auto other = plan.promises.begin(); other != one; ++other)
            if (mark_of_promise(other->name) == mark_of_promise(one->name))
                return Error{
                    fmt::format("the promises \"{}\" and \"{}\" have the same letters and digits; "
                                "rename one",
                                other->name, one->name),
                    {}};
    return {};
}

/// The test's own settings follow `first`, and so win.
Result<scenario::Scenario> load_with(const Plan& plan, const std::vector<std::string>& first) {
    std::vector<std::string> sets{
        fmt::format("workload.worker={}", plan.turns.empty() ? "" : worker_of_test)};
    if (!plan.turns.empty()) sets.push_back(fmt::format("cluster.clients={}", plan.turns.size()));
    sets.append_range(first);
    sets.append_range(plan.changes.settings);
    auto loaded = harness::load_scenario(plan.scenario, sets);
    if (!loaded) return loaded;
    if (const auto done = add_faults(loaded.value(), plan.changes.faults); !done)
        return done.error();
    return loaded;
}

Pace pace_of(const Plan& plan, const Setting& setting, const std::string& last_words) {
    SearchState search{plan, setting};
    search.wanted = only(Rule::Own) | only(Rule::Deadlock);
    with_last_words([&] { return last_words; }, [&] { Runner(search).measure_pace(); });
    return search.pace;
}

void add_job(const std::string& name, const std::shared_ptr<Job>& job) {
    const auto wrong = [&](const std::string& why) {
        return std::invalid_argument(fmt::format("add_workload(\"{}\"): {}", name, why));
    };
    if (job->plan->turns.empty()) throw wrong("the test has no workers; add .workers(...)");
    if (harness::own_worker(name) != nullptr) throw wrong("another worker has this name");
    auto loaded = KnownPlan(job).load(
        fmt::format("\nlockstep: the worker {} was cut short in a run without faults\n", name));
    if (!loaded) throw wrong(harness::error_text(loaded.error()));
    scenario::Scenario& scenario = loaded.value();
    scenario.story = fmt::format("The worker {} in the scenario {}.", name, scenario.name);
    scenario.name = scenario.workload.worker = name;
    if (const auto checked = scenario::check(scenario); !checked)
        throw wrong(checked.error().message);
    harness::OwnWorker worker = worker_for(name, job);
    worker.scenario = scenario::to_toml(scenario);
    harness::own_workers().push_back(std::move(worker));
}

}  // namespace

std::string mark_of_promise(std::string_view name) {
    std::string words = "promise " + std::string(name);
    // Marks have only Latin letters.
    if (std::ranges::any_of(name, [](unsigned char letter) { return letter > 127; }))
        words += fmt::format(" {:x}", hash_name(words.c_str()));
    return world::fingerprint_words(words, true);
}

std::vector<PropertyId> properties_behind(std::string_view name) {
    // A user's own promise may have the words of any other row.
    using enum properties::PromiseId;
    for (const auto id : {Exclusion, NoLostGrant, NoLostUpdate})
        if (const auto& promise = properties::named_promise(id); promise.words == name)
            return {promise.parts.begin(), promise.parts.end()};
    if (const auto id = properties::property_of(name)) return {*id};
    return {};
}

bool is_demanded(const std::vector<std::string>& names, PropertyId id, std::string_view kind,
                 const Evidence& evidence, bool is_expected) {
    return std::ranges::any_of(names, [&](const std::string& name) {
        // A paused holder of etcd still believes in its lock. Under fencing, only its writes count.
        if (name == mutual_exclusion && id == PropertyId::Belief1)
            return !evidence.has(Evidence::UsedToken);
        if (std::ranges::contains(properties_behind(name), id)) return true;
        return !is_expected &&
               (name == no_violation || id == PropertyId::Own1 || kind == "deadlock");
    });
}

std::vector<harness::Demand> demands_of_matchers(const std::vector<std::string>& names) {
    using enum harness::DemandKind;
    std::vector<harness::Demand> demands;
    for (const std::string& name : names) {
        const std::vector<PropertyId> ids = properties_behind(name);
        if (name == mutual_exclusion || name == "FENCE-1")
            demands.push_back({Rivals, "", std::string(lack_of_rivals)});
        if (!ids.empty() && ids.front() != PropertyId::Fence2)
            demands.push_back(
                {Exercised, fmt::format("{}{}", code_of(ids.front()),
                                        name == mutual_exclusion ? harness::or_fencing : "")});
    }
    return demands;
}

void demand_evidence(const Plan& plan, Evidence evidence, const std::vector<std::string>& names,
                     bool has_random_faults, harness::RunResult& result) {
    using harness::DemandKind;
    evidence.add(Evidence::Contended);  // demands_of_matchers() asks for that
    std::vector<std::string> own = names;
    std::erase_if(own, [](const std::string& name) {
        return properties::property_of(name) && name != "FENCE-1" && name != "FENCE-2";
    });
    std::vector<Need> needs = needs_of(plan, evidence, own, !evidence.has(Evidence::UsedToken));
    for (Need& need : needs_of_random_faults(evidence, names)) {
        need.is_raised &= has_random_faults;
        needs.push_back(std::move(need));
    }
    for (Need& need : unchecked_exclusion(plan, evidence, names)) {
        need.text = fmt::format("mutual exclusion is inconclusive: {} {}{}", need.text, need.advice,
                                how_to_declare_harmless);
        need.text = joined(words_in(need.text), " ");
        needs.push_back(std::move(need));
    }
    result.raised.clear();
    result.shown.clear();
    for (const Need& need : needs)
        if (need.is_met)
            result.shown.push_back(need.subject);
        else if (need.is_raised)
            result.raised.push_back({need.is_final ? DemandKind::Unchecked : DemandKind::Evidence,
                                     need.subject, need.text});
}

KnownPlan::KnownPlan(std::shared_ptr<Job> job) : job_(std::move(job)) {
    program::add_all_services();
    harness::own_workers().push_front(worker_for(worker_of_test, job_));
}

KnownPlan::~KnownPlan() {
    harness::own_workers().pop_front();
}

Result<scenario::Scenario> KnownPlan::load(const std::string& last_words) const {
    const Plan& plan = *job_->plan;
    if (!plan.mistake.empty()) return Error{plan.mistake, {}};
    if (const auto checked = check_promises(plan); !checked) return checked.error();
    auto loaded = load_with(plan, {});
    if (!loaded || plan.turns.empty()) return loaded;
    const Setting setting = setting_of(harness::resolve(loaded.value(), 1));
    job_->pace = pace_of(plan, setting, last_words);
    for (const bool slows_service : {true, false}) {
        const auto sets = stretched(loaded.value(), plan, job_->pace, slows_service);
        if (sets.empty()) break;
        if (auto longer = load_with(plan, sets)) return longer;
    }
    return loaded;
}

}  // namespace tools::testing

void add_workload(const std::string& name, const Test& test) {
    tools::testing::add_job(name, std::make_shared<tools::testing::Job>(
                                      tools::testing::Job{tools::testing::Plan::of(test)}));
}

void add_workload(const std::string& name, const Test& test, const Promise& promise) {
    tools::testing::add_job(name, std::make_shared<tools::testing::Job>(tools::testing::Job{
                                      tools::testing::Plan::of(test), promise.names_}));
}

}  // namespace lockstep
