#include "extras/compare/legend.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace lockstep::compare {

std::vector<Meaning> legend_of(const Comparison& comparison) {
    constexpr std::array<Meaning, 9> all{{
        {"held", "the lock kept its promises in all runs", Grade::Good},
        {"fencing", "updates were lost, but none if the resource checks fencing tokens",
         Grade::Fenced},
        {"lost", "updates were lost: one client overwrote another one's", Grade::Bad},
        {"two", "two clients held the lock at the same time", Grade::Bad},
        {"stuck", "clients waited far longer than usual for a lock that nobody held", Grade::Bad},
        {"broken", "the service broke a promise, but no client came to harm", Grade::Bad},
        {"inconclusive", "no harm, but the fault was too weak, or no work was done",
         Grade::Unproven},
        {"crashed", "the simulation failed", Grade::Bad},
        {"-", "this cannot happen to the service, or did not happen", Grade::NotExercised},
    }};
    std::vector<Meaning> found;
    for (const Meaning& meaning : all)
        if (std::ranges::any_of(comparison.trials,
                                [&](const Trial& trial) { return word_of(trial) == meaning.word; }))
            found.push_back(meaning);
    const auto any_figure = [&](std::string_view part) {
        return std::ranges::any_of(
            comparison.trials, [&](const Trial& trial) { return figure_of(trial).contains(part); });
    };
    constexpr std::array<Meaning, 4> figures{{
        {"from", "the weakest fault that did this harm; the search begins at 10 ms or 0.01%",
         Grade::NotExercised},
        {"up to", "the strongest fault that was tried", Grade::NotExercised},
        {"short work",
         "the lock is not renewed, so it holds only if the work ends before the lease",
         Grade::NotExercised},
        {"*", "no work was done for a long time, although the service was healthy",
         Grade::NotExercised},
    }};
    for (const Meaning& meaning : figures)
        if (any_figure(meaning.word)) found.push_back(meaning);
    return found;
}

std::string introduction(const Comparison& comparison) {
    std::set<std::string> services;
    for (const Row& row : comparison.rows) services.insert(row.service);
    const auto count = [](std::size_t n, std::string_view one, std::string_view more) {
        return fmt::format("{} {}", n, n == 1 ? one : more);
    };
    return fmt::format(
        "{} in {}, each under {}, with {} for each combination. Further runs search "
        "for the weakest fault that does harm. These are models: each row names the client that it "
        "follows.{}",
        count(services.size(), "lock service", "lock services"),
        count(comparison.rows.size(), "configuration", "configurations"),
        count(comparison.columns.size(), "kind of trouble", "kinds of trouble"),
        count(comparison.seeds, "simulated run", "simulated runs"),
        comparison.exploration.interrupted ? " The comparison was interrupted, and is incomplete."
                                           : "");
}

std::string first_paragraph(const std::string& story) {
    return story.substr(0, story.find("\n\n"));
}

std::string row_name(const Row& row) {
    return row.changes.empty() ? "default" : joined(row.changes, " ");
}

std::string full_name(const Row& row) {
    return row.service + (row.changes.empty() ? "" : " " + joined(row.changes, " "));
}

std::string advice_of(const Comparison& comparison, const Trial& trial) {
    if (trial.repair) return trial.repair->advice;
    return comparison.exploration.interrupted || trial.why.empty()
               ? ""
               : "No setting that Lockstep tried prevents this.";
}

std::string proof_of(const Comparison& comparison, const Trial& trial) {
    if (!trial.repair) return advice_of(comparison, trial);
    return fmt::format("{} With {}: {}.", trial.repair->advice,
                       settings_text(trial.repair->settings), repaired_verdict_of(trial));
}

}  // namespace lockstep::compare
