// Searches until the first failure, with random seeds or guided by abstract states.
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"

#include "bench/guided/abstract_states.hpp"
#include "bench/guided/variation.hpp"
#include "repro/repro.hpp"
#include <fmt/core.h>

#include <bit>
#include <cmath>
#include <ctime>
#include <fstream>
#include <memory>
#include <unordered_map>

namespace lockstep::guided {
namespace {

double processor_seconds() {
    return static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

/// Keeps the cheapest run for each abstract state.
class Corpus {
public:
    struct Entry {
        std::shared_ptr<const Trial> trial;
        Visit visit;
        std::uint64_t steps = 0;
        double runs = 0;  ///< that reached the state, or were varied because of it
    };

    std::size_t states() const { return entries_.size(); }

    void add(const Trial& trial, const harness::Outcome& outcome, std::vector<Visit> visits) {
        for (std::size_t i = 0; i < outcome.marks.size(); ++i)
            visits.push_back({hash_words(i, std::bit_width(outcome.marks[i].reached)),
                              trial.pinned.run.faults_for / 2,
                              {}});
        const auto kept = std::make_shared<const Trial>(trial);
        for (const Visit& visit : visits) {
            const auto [place, is_new] = places_.try_emplace(visit.state, entries_.size());
            if (is_new) entries_.emplace_back();
            Entry& entry = entries_[place->second];
            if (is_new || outcome.steps < entry.steps)
                entry = {kept, visit, outcome.steps, entry.runs};
            if (is_new || visit.at > trial.same_until) ++entry.runs;
        }
    }

    /// Prefers rare states and cheap runs.
    Entry pick(Prng& rng) {
        std::vector<double> sums;
        double sum = 0;
        for (const Entry& entry : entries_) {
            sum += 1 / (entry.runs * entry.runs * static_cast<double>(entry.steps + 2'000));
            sums.push_back(sum);
        }
        const double drawn = sum * static_cast<double>(rng.below(1'000'000)) / 1e6;
        Entry& entry = *(entries_.begin() + (std::ranges::lower_bound(sums, drawn) - sums.begin()));
        ++entry.runs;
        return entry;
    }

private:
    std::unordered_map<std::uint64_t, std::size_t> places_;
    std::vector<Entry> entries_;
};

class Search {
public:
    Search(std::vector<scenario::Scenario> scenarios, std::uint64_t start, std::string file)
        : scenarios_(std::move(scenarios)), start_(start), rng_(start), file_(std::move(file)) {}

    /// Both functions make at most one run, and return false after a failure.
    bool random_run() {
        const auto [origin, seed] = next_seed();
        const auto outcome = harness::run(*origin, seed);
        if (holds(*origin, outcome)) return true;
        report_failure(fresh_trial(*origin, seed), outcome);
        return false;
    }
    bool guided_run(std::uint64_t varied_percent) {
        if (runs_ < warm_up || rng_.below(100) >= varied_percent) {
            const auto [origin, seed] = next_seed();
            return observe(fresh_trial(*origin, seed), nullptr);
        }
        const Corpus::Entry parent = corpus_.pick(rng_);
        const auto trial =
            Variation(*parent.trial, rng_).around(parent.visit.at, parent.visit.process);
        if (!trial || (trial->seed == parent.trial->seed && trial->pinned == parent.trial->pinned))
            return true;
        return observe(*trial, &parent.visit);
    }

    void report(double seconds, const std::string& result) const {
        fmt::print("{:.2f} runs={} varied={} states={} prefixes={}/{} {}\n", seconds, runs_,
                   runs_ - fresh_, corpus_.states(), prefixes_kept_, prefixes_, result);
    }

private:
    static constexpr std::uint64_t warm_up = 30;

    std::pair<const scenario::Scenario*, std::uint64_t> next_seed() {
        const std::uint64_t n = fresh_++;
        return {&scenarios_[n % scenarios_.size()], start_ * 1'000'000 + 1 + n / scenarios_.size()};
    }

    bool holds(const scenario::Scenario& origin, const harness::Outcome& outcome) {
        ++runs_;
        if (!demands_.contains(&origin)) demands_[&origin] = harness::demands_of(origin, 1).value();
        return harness::judge(demands_[&origin], outcome).as_expected();
    }

    bool observe(const Trial& trial, const Visit* wanted) {
        AbstractStates states;
        harness::RunOptions options;
        options.observer = &states;
        const auto outcome = harness::run(trial.pinned, trial.seed, options);
        if (!holds(*trial.origin, outcome)) {
            report_failure(trial, outcome);
            return false;
        }
        if (wanted != nullptr && wanted->process.value != 0 && trial.same_until.ns > 0) {
            ++prefixes_;
            prefixes_kept_ += std::ranges::count_if(states.visits(), [&](const Visit& visit) {
                return visit.state == wanted->state && visit.at == wanted->at;
            });
        }
        corpus_.add(trial, outcome, states.visits());
        return true;
    }

    /// Writes the repro, reads it again and replays it. This time is not counted.
    void report_failure(const Trial& trial, const harness::Outcome& outcome) const {
        const double seconds = processor_seconds();
        const auto why = harness::fingerprints(outcome).front();
        std::ofstream(file_) << to_toml(make_repro(trial.pinned, outcome, why));
        const auto repro = harness::load_repro(file_);
        const bool same =
            repro &&
            harness::run(repro.value().scenario, repro.value().seed).digest == outcome.digest;
        report(seconds, fmt::format("found {} {} {} {}", trial.origin->name, trial.made_by,
                                    same ? "replays" : "DIFFERS", to_string(why)));
    }

    const std::vector<scenario::Scenario> scenarios_;
    const std::uint64_t start_;
    Prng rng_;
    const std::string file_;
    std::unordered_map<const scenario::Scenario*, harness::Demands> demands_;
    Corpus corpus_;
    std::uint64_t runs_ = 0;
    std::uint64_t fresh_ = 0;
    std::int64_t prefixes_ = 0;
    std::int64_t prefixes_kept_ = 0;
};

int search(const std::vector<std::string>& words) {
    if (words.size() < 5) {
        fmt::print(stderr,
                   "usage: bench_guided random|PERCENT_VARIED START SECONDS REPRO SCENARIO...\n");
        return 2;
    }
    std::vector<scenario::Scenario> scenarios;
    for (std::size_t i = 4; i < words.size(); ++i) {
        const auto loaded = harness::load_scenario(words[i], {});
        if (!loaded || !loaded.value().swarm) {
            fmt::print(stderr, "{}: expected a valid scenario with a swarm\n", words[i]);
            return 2;
        }
        scenarios.push_back(loaded.value());
    }
    Search search(std::move(scenarios), std::stoull(words[1]), words[3]);
    while (processor_seconds() < std::stod(words[2]))
        if (!(words[0] == "random" ? search.random_run()
                                   : search.guided_run(std::stoull(words[0]))))
            return 1;
    search.report(processor_seconds(), "nothing");
    return 0;
}

}  // namespace
}  // namespace lockstep::guided

int main(int argc, char** argv) {
    return lockstep::guided::search({argv + 1, argv + argc});
}
