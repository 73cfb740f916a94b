#include "tools/gate/comparison.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tools/gate/baseline.hpp"
#include "tools/gate/failure_files.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>

namespace lockstep::gate {
namespace {

/// Use at least 16 seeds, so that the signed-rank test can reach the threshold `clear_z`. With 16
/// seeds and no ties, the highest z-score is (1 + ... + 16) / sqrt(1^2 + ... + 16^2) = 3.52.
constexpr std::uint64_t compared_seeds = 20;
constexpr double clear_z = 3.5;
constexpr std::size_t most_compared = 6;
/// The scenarios to compare by default. They cover a leader crash, a lock holder crash, and runs
/// without faults. If time runs out, the scenarios at the end of this list are skipped.
constexpr std::array<std::string_view, 5> telling_scenarios{
    "leader-crash-after-grant", "holder-dies-at-the-end-of-trouble", "calm-on-lockstepd",
    "holder-dies-at-the-end-of-trouble-on-lockstepd", "calm"};
/// Shortens the fault-free scenarios to 15 s, which is long enough for the comparison. Despite its
/// name, `faults_for` also sets the length of a run without faults.
constexpr const char* short_calm = "run.faults_for=15s";
constexpr const char* unreadable = "the baseline cannot read the scenario";

struct ComparedFigure {
    const char* name;
    /// A JSON pointer into the output of `run --json`. If it points to a list, the mean is used.
    const char* path;
    bool is_time;
    /// The smallest difference to report, even if a smaller one is statistically significant.
    std::int64_t least;
};
constexpr std::array<ComparedFigure, 4> compared_figures{
    {{"messages", "/messages", false, 20},
     {"median latency of an acquire", "/figures/acquire_p50_ns", true, milliseconds(2).ns},
     {"time without a leader", "/downtime/longest_ns", true, milliseconds(20).ns},
     {"takeover", "/takeovers_ns", true, milliseconds(20).ns}}};
// figure_in() returns these values if a measurement is missing.
constexpr std::int64_t has_no_value = -1;  ///< the run had nothing to measure, such as no takeover
constexpr std::int64_t has_no_key = -2;

std::int64_t figure_in(const nlohmann::json& run, const char* path) {
    const nlohmann::json::json_pointer pointer(path);
    if (!run.contains(pointer))
        return run.value("end", "") == "finished" ? has_no_key : has_no_value;
    // nlohmann::json iterates over a single number like a list with one element, and over null like
    // an empty list.
    std::int64_t sum = 0;
    std::int64_t count = 0;
    for (const nlohmann::json& value : run.at(pointer)) {
        if (!value.is_number_integer()) continue;
        sum += value.get<std::int64_t>();
        ++count;
    }
    return count > 0 ? sum / count : has_no_value;
}

/// One seed in the old program and in this one.
struct RunPair {
    std::string trouble;  ///< why the old program gave no result; the rest is then empty
    bool differ = false;  ///< their digests do
    std::vector<FigurePair> figures;  ///< the old and the new value of each of `compared_figures`
};
auto members_of(RunPair& pair) {
    return std::tie(pair.trouble, pair.differ, pair.figures);
}

RunPair run_pair(const scenario::Scenario& scenario, std::uint64_t seed,
                 const harness::Repeat& file, const std::string& baseline,
                 std::chrono::milliseconds patience) {
    RunPair pair;
    std::vector<std::string> words{baseline, "run", file.scenario, "--seed", std::to_string(seed),
                                   "--json", "-",   "--no-config"};
    for (const std::string& set : file.sets) words.insert(words.end(), {"--set", set});
    const ProgramOutput said = output_of(words, patience);
    const auto theirs = nlohmann::json::parse(said.out, nullptr, false);
    const nlohmann::json::json_pointer epoch("/lockstep/plan_epoch");
    if (!said.trouble.empty())
        pair.trouble = "no result from the baseline: " + said.trouble;
    else if (said.exit_code == 2)
        pair.trouble = unreadable;
    else if (!theirs.is_object() || !theirs.contains("digest") || !theirs.contains(epoch))
        pair.trouble = "the baseline's output is not that of `run --json`";
    else if (theirs.at(epoch) != scenario::plan_epoch)
        pair.trouble = "a seed draws other faults in the baseline, which has another plan epoch";
    if (!pair.trouble.empty()) return pair;
    const auto ours =
        nlohmann::json::parse(harness::outcome_json(harness::run(scenario, seed), {}, {}, {}));
    pair.differ = theirs.at("digest") != ours.at("digest");
    for (const ComparedFigure& figure : compared_figures)
        pair.figures.emplace_back(figure_in(theirs, figure.path), figure_in(ours, figure.path));
    return pair;
}

struct ComparedScenario {
    scenario::Scenario scenario;
    harness::Repeat repeat;
};

std::vector<ComparedScenario> scenarios_to_compare(const GatePlan& plan, bool are_named) {
    std::vector<ComparedScenario> all;
    for (const std::string_view name : telling_scenarios) {
        const auto found = std::ranges::find(plan.repeats, name, &harness::Repeat::scenario);
        if (are_named || found == plan.repeats.end()) continue;
        harness::Repeat repeat = *found;
        if (name.starts_with("calm")) repeat.sets.insert(repeat.sets.begin(), short_calm);
        if (auto loaded = harness::load_scenario(repeat.scenario, repeat.sets))
            all.push_back({std::move(loaded).value(), std::move(repeat)});
    }
    if (!all.empty()) return all;
    for (std::size_t i = 0; i < plan.scenarios.size(); ++i)
        if (harness::engine_of(plan.scenarios[i].service).has_workers)
            all.push_back({plan.scenarios[i], plan.repeats[i]});
    return all;
}

class Comparer {
public:
    Comparer(const GatePlan& plan, const std::string& baseline, const std::string& directory)
        : plan_(plan), baseline_(baseline), directory_(directory) {}

    void add(const scenario::Scenario& scenario, harness::Repeat repeat) {
        std::string why = compare(scenario, {write_scenario(scenario, directory_), {}});
        // The scenario file that we wrote may have keys that the old program does not know. Retry
        // with the user's original file. For a built-in scenario, retry with the old program's own
        // copy.
        if (why == unreadable) {
            if (!harness::is_scenario_path(repeat.scenario))
                repeat.scenario = write_baselines_own(repeat.scenario, scenario);
            if (auto theirs = harness::load_scenario(repeat.scenario, repeat.sets)) {
                theirs.value().name = scenario.name;
                why = compare(theirs.value(), repeat);
            }
        }
        if (!why.empty()) skip(scenario.name, why);
    }
    void skip(const std::string& scenario, const std::string& why) {
        skipped_[why].push_back(scenario);
    }

    std::chrono::milliseconds elapsed() const { return harness::time_since(begin_); }

    Comparison finish() {
        if (!lacking_.empty())
            result_.not_compared.push_back(
                fmt::format("{}, because the baseline does not give {}",
                            joined(std::vector(lacking_.begin(), lacking_.end())),
                            lacking_.size() == 1 ? "this figure" : "these figures"));
        for (const auto& [why, scenarios] : skipped_)
            result_.not_compared.push_back(
                fmt::format("{} ({})",
                            scenarios.size() <= 3 ? joined(scenarios)
                                                  : text::counted(scenarios.size(), "scenario"),
                            why));
        return std::move(result_);
    }

private:
    std::chrono::milliseconds left() const { return time_left(plan_, begin_, 40); }
    bool is_in_time() const { return left().count() != 1 && !harness::StopSignals::caught(); }
    std::chrono::milliseconds patience() const {
        return left().count() == 0 ? BaselineQuestion().patience : left();
    }

    /// Asks the old program for its copy of the built-in scenario `name`, and writes that copy to a
    /// file. Returns the path, or "" if the old program has no such scenario.
    std::string write_baselines_own(const std::string& name,
                                    const scenario::Scenario& scenario) const {
        const ProgramOutput shown = output_of({baseline_, "show", name}, patience());
        if (shown.exit_code != 0 || shown.out.empty()) return "";
        return write_scenario(scenario.name, shown.out, directory_);
    }

    /// Runs the scenario with both programs, and records the differences. Returns "" on success, or
    /// else the reason why they could not be compared.
    std::string compare(const scenario::Scenario& scenario, const harness::Repeat& file) {
        if (file.scenario.empty()) return "cannot write the scenario into " + directory_;
        std::vector<RunPair> pairs;
        std::string why;
        harness::ExplorePlan seeds{.seeds = compared_seeds, .jobs = plan_.jobs, .budget = left()};
        seeds.enough = [&why] { return !why.empty(); };
        if (is_in_time())
            harness::run_jobs<RunPair>(
                seeds,
                [&](std::size_t, std::uint64_t seed) {
                    return run_pair(scenario, seed, file, baseline_, patience());
                },
                [&](std::size_t, const harness::JobResult<RunPair>& pair) {
                    if (pair.value && pair.value->trouble.empty())
                        pairs.push_back(*pair.value);
                    else
                        why = pair.value ? pair.value->trouble : "a run has crashed";
                });
        if (pairs.size() < compared_seeds)
            return is_in_time() && !why.empty() ? why : "no time was left; increase --budget";
        result_.scenarios.push_back(scenario.name);
        result_.pairs += pairs.size();
        for (const auto& pair : pairs) result_.differing += pair.differ ? 1 : 0;
        for (std::size_t i = 0; i < compared_figures.size(); ++i) {
            const ComparedFigure& figure = compared_figures.at(i);
            std::vector<FigurePair> values;
            for (const auto& pair : pairs) {
                const FigurePair one = pair.figures.at(i);
                if (one.first >= 0 && one.second >= 0) values.push_back(one);
                if (one.first == has_no_key && one.second >= 0) lacking_.insert(figure.name);
            }
            if (const auto means = clear_shift(values, figure.least))
                result_.shifts.push_back(
                    {scenario.name, figure.name, figure.is_time, means->first, means->second});
        }
        return "";
    }

    const GatePlan& plan_;
    const std::string& baseline_;
    const std::string& directory_;
    const std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
    Comparison result_;
    /// The metrics that this program reports, but the old program does not.
    std::set<std::string> lacking_;
    std::map<std::string, std::vector<std::string>> skipped_;  ///< reason -> skipped scenarios
};

/// Returns the z-score of Wilcoxon's signed-rank test (normal approximation). Tied values get the
/// mean of their ranks.
double signed_rank_z(std::span<const FigurePair> pairs) {
    std::vector<std::int64_t> changes;
    for (const auto& [before, after] : pairs)
        if (after != before) changes.push_back(after - before);
    double sum = 0;
    double squares = 0;
    for (const std::int64_t change : changes) {
        double rank = 0.5;
        for (const std::int64_t other : changes) {
            if (std::abs(other) < std::abs(change)) rank += 1;
            if (std::abs(other) == std::abs(change)) rank += 0.5;
        }
        sum += change > 0 ? rank : -rank;
        squares += rank * rank;
    }
    return changes.empty() ? 0 : sum / std::sqrt(squares);
}

}  // namespace

std::optional<FigurePair> clear_shift(std::span<const FigurePair> pairs, std::int64_t least) {
    if (std::abs(signed_rank_z(pairs)) < clear_z) return std::nullopt;
    FigurePair sums;
    for (const auto& [before, after] : pairs) sums = {sums.first + before, sums.second + after};
    const FigurePair means(sums.first / std::ssize(pairs), sums.second / std::ssize(pairs));
    if (std::abs(means.second - means.first) < std::max(least, means.first / 10))
        return std::nullopt;
    return means;
}

Comparison compare_with_baseline(const GatePlan& plan, bool are_named, const std::string& baseline,
                                 const std::string& directory, const GateProgress& on_progress) {
    Comparer comparer(plan, baseline, directory);
    const std::vector<ComparedScenario> subjects = scenarios_to_compare(plan, are_named);
    const std::uint64_t planned = std::min(subjects.size(), most_compared) * compared_seeds;
    std::size_t taken = 0;
    for (const auto& [scenario, repeat] : subjects) {
        if (on_progress && taken < most_compared)
            on_progress("comparing with the baseline",
                        {taken * compared_seeds, planned, 0, comparer.elapsed()});
        if (taken++ < most_compared)
            comparer.add(scenario, repeat);
        else
            comparer.skip(scenario.name,
                          fmt::format("only the first {} scenarios are compared", most_compared));
    }
    if (taken == 0) comparer.skip("the adversary", "its runs have no such figures");
    return comparer.finish();
}

}  // namespace lockstep::gate
