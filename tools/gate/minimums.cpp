#include "tools/gate/minimums.hpp"

#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "tools/gate/odds.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <sstream>
#include <utility>

namespace lockstep::gate {
namespace {

constexpr std::array<std::string_view, 4> feat_names{"mark", "fault", "violation", "judged"};

std::uint64_t hits_in(const harness::Tally& tally, Feat feat, const std::string& name) {
    switch (feat) {
        case Feat::Mark:
            return tally.runs_with_mark(name);
        case Feat::Fault: {
            const auto fault = tally.faults().find(name);
            return fault == tally.faults().end() ? 0 : fault->second.runs;
        }
        case Feat::Violation:
        case Feat::Judged: {
            const auto id = properties::property_of(name);
            if (!id) return 0;
            return feat == Feat::Violation ? tally.verdicts(*id).violated
                                           : tally.verdicts(*id).judged;
        }
        case Feat::Risk:
            break;
    }
    return 0;
}

/// Returns the number of runs that must judge the property, as the scenario itself demands. The
/// gate never demands more.
std::uint64_t share_of(const harness::Tally& tally, const Minimum& minimum) {
    for (const auto& [id, share] : tally.demands().minimum_share)
        if (properties::code_of(id) == minimum.name)
            return (minimum.runs * static_cast<std::uint64_t>(share.value) + 999'999) / 1'000'000;
    return minimum.runs;
}

/// Lower bounds of rates, by their hits and runs. Each takes milliseconds, and most rates are
/// equal.
using LowerBounds = std::map<std::pair<std::uint64_t, std::uint64_t>, double>;

Minimum minimum_of(const harness::Tally& tally, const Rate& rate, LowerBounds& bounds) {
    const auto [bound, is_new] = bounds.try_emplace({rate.hits, rate.runs});
    if (is_new) bound->second = rate_at_least(rate.hits, rate.runs, rate_doubt);
    return {.scenario = rate.scenario,
            .feat = rate.feat,
            .name = rate.name,
            .runs = tally.runs(),
            .found = hits_in(tally, rate.feat, rate.name),
            .rate = bound->second};
}

}  // namespace

std::string_view to_string(Feat feat) {
    return feat == Feat::Risk ? "risk" : feat_names.at(static_cast<std::size_t>(feat));
}

std::vector<Rate> measured_rates(const harness::Batch& batch) {
    std::vector<Rate> rates;
    for (const harness::Tally& tally : batch.tallies) {
        const auto add = [&](Feat feat, const std::string& name) {
            rates.push_back(
                {tally.scenario(), feat, name, hits_in(tally, feat, name), tally.runs()});
        };
        for (const auto& mark : tally.demands().required_marks) add(Feat::Mark, mark);
        for (const auto id : tally.demands().violated)
            add(Feat::Violation, std::string(code_of(id)));
        for (const auto& [id, share] : tally.demands().minimum_share)
            add(Feat::Judged, std::string(code_of(id)));
        for (const auto& [kind, fault] : tally.faults()) add(Feat::Fault, kind);
    }
    return rates;
}

std::string rates_text(const std::vector<Rate>& rates) {
    std::string out = "# scenario, what, name, in how many runs, of how many\n";
    for (const Rate& rate : rates)
        out += fmt::format("{} {} {} {} {}\n", rate.scenario, to_string(rate.feat), rate.name,
                           rate.hits, rate.runs);
    return out;
}

Result<std::vector<Rate>> parse_rates(std::string_view text, const std::string& file) {
    std::vector<Rate> rates;
    std::istringstream in{std::string(text)};
    int number = 0;
    for (std::string line; std::getline(in, line);) {
        ++number;
        const auto words = words_in(line);
        if (words.empty() || words.front().starts_with('#')) continue;
        const auto refuse = [&] {
            return Error{fmt::format("found '{}'; expected a line such as \"chaos fault pause 181 "
                                     "200\": a scenario, one of mark, fault, violation and judged, "
                                     "a name, the runs in which this occurred, and all runs. "
                                     "`explore --rates` writes such lines",
                                     line),
                         file, number};
        };
        if (words.size() != 5) return refuse();
        const auto feat = std::ranges::find(feat_names, words[1]);
        std::istringstream numbers(words[3] + " " + words[4]);
        Rate rate{words[0], static_cast<Feat>(feat - feat_names.begin()), words[2], 0, 0};
        if (feat == feat_names.end() || !(numbers >> rate.hits >> rate.runs) ||
            rate.hits > rate.runs)
            return refuse();
        rates.push_back(std::move(rate));
    }
    return rates;
}

std::vector<Minimum> minimums(const harness::Batch& batch, const std::vector<Rate>& rates) {
    struct Wanted {
        Minimum minimum;
        const harness::Tally* tally;
    };
    std::vector<Wanted> wanted;
    LowerBounds bounds;
    std::map<std::string, Minimum> kinds;
    std::map<std::string, double> means;
    // One seed draws the same kinds of faults in many scenarios.
    std::map<std::string, std::uint64_t> scenarios;
    for (const harness::Tally& tally : batch.tallies) {
        if (tally.runs() == 0) continue;
        for (const Rate& rate : rates) {
            if (rate.scenario != tally.scenario()) continue;
            const Minimum minimum = minimum_of(tally, rate, bounds);
            wanted.push_back({minimum, &tally});
            if (rate.feat != Feat::Fault) continue;
            means[rate.name] += minimum.rate * static_cast<double>(minimum.runs);
            if (minimum.rate > 0) ++scenarios[rate.name];
            Minimum& all = kinds[rate.name];
            all.feat = Feat::Fault;
            all.name = rate.name;
            all.runs += minimum.runs;
            all.found += minimum.found;
        }
    }
    const double chance = gate_chance / static_cast<double>(wanted.size() + kinds.size() + 1);
    std::vector<Minimum> result;
    for (auto& [minimum, tally] : wanted) {
        minimum.least = least_of_binomial(minimum.runs, minimum.rate, chance);
        if (minimum.feat == Feat::Judged)
            minimum.least = std::min(minimum.least, share_of(*tally, minimum));
        result.push_back(minimum);
    }
    for (auto& [kind, all] : kinds) {
        all.rate = means[kind] / static_cast<double>(std::max<std::uint64_t>(all.runs, 1));
        all.least = least_of_sum(means[kind], chance, scenarios[kind]);
        result.push_back(all);
    }
    return result;
}

std::string missed_text(const Minimum& minimum) {
    if (minimum.feat == Feat::Risk)
        return fmt::format("all scenarios: {} in {} of {} runs; expected at least {}", minimum.name,
                           minimum.found, minimum.runs, minimum.least);
    std::string what;
    if (minimum.feat == Feat::Mark)
        what = fmt::format("required mark '{}' was reached", minimum.name);
    if (minimum.feat == Feat::Fault) what = fmt::format("fault {} fired", minimum.name);
    if (minimum.feat == Feat::Violation)
        what = fmt::format("the intended violation of {} occurred", minimum.name);
    if (minimum.feat == Feat::Judged) what = fmt::format("{} was exercised", minimum.name);
    return fmt::format(
        "{}: {} in {} of {} runs; expected at least {} (in a healthy build, this occurs in at "
        "least {:.3g}% of runs)",
        minimum.scenario.empty() ? "all scenarios" : minimum.scenario, what, minimum.found,
        minimum.runs, minimum.least, minimum.rate * 100);
}

harness::Demands without_measured_shares(harness::Demands demands, const std::string& scenario,
                                         const std::vector<Rate>& rates) {
    for (harness::Demand& demand : demands.list)
        if (demand.kind == harness::DemandKind::Share &&
            std::ranges::any_of(rates, [&](const Rate& rate) {
                return rate.feat == Feat::Judged && rate.name == demand.subject &&
                       rate.scenario == scenario && rate.runs >= harness::runs_for_a_share &&
                       rate.hits * million >=
                           rate.runs * static_cast<std::uint64_t>(demand.share.value);
            }))
            demand.share = {};
    return demands;
}

}  // namespace lockstep::gate
