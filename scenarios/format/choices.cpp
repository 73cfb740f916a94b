#include "scenarios/format/choices.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/drawer.hpp"
#include "scenarios/format/workable_times.hpp"

#include <utility>

namespace lockstep::scenario {
namespace {

/// Number of combinations to try. If one combination in twenty is valid, only one seed in 10^22
/// finds none.
constexpr int attempts = 1'000;

/// Sets the key to the value. If the value is a range, but the key takes a single value, draws a
/// value from the range. All keys of faults and services take single values.
std::optional<std::string> set_choice(Scenario& scenario, const std::string& key,
                                      const std::string& value, Drawer& draw) {
    const bool range = value.contains("..");
    const bool one_value = range && (key.starts_with("fault[") || key.starts_with("operation[") ||
                                     key.starts_with("service_settings."));
    auto error =
        one_value ? std::optional(fmt::format("found {}; expected the smaller value first", value))
                  : set_value(scenario, key, value);
    if (!error && !range) draw.note(key, value);
    if (!error || !range) return error;
    CountRange counts;
    DurationRange durations;
    if (parse(value, counts) && counts.min <= counts.max)
        return set_value(scenario, key, fmt::format("{}", draw.count(key.c_str(), counts)));
    if (parse(value, durations) && durations.min <= durations.max)
        return set_value(scenario, key, text_of(draw.duration(key.c_str(), durations)));
    const std::size_t dots = value.find("..");
    Ppm least;
    Ppm most;
    if (parse(value.substr(0, dots), least) && parse(value.substr(dots + 2), most) &&
        least.value <= most.value)
        return set_value(scenario, key, text_of(draw.share(key.c_str(), least, most)));
    return error;
}

void draw_choice(Scenario& chosen, const Choice& choice, Drawer& draw) {
    const std::string& value =
        choice.values[draw.place("draw." + choice.key, choice.values.size())];
    const auto error = set_choice(chosen, choice.key, value, draw);
    LOCKSTEP_ASSERT(!error, "draw.{}: {}", choice.key, *error);
}

/// Draws one combination. Returns std::nullopt if `check` refuses it.
std::optional<Scenario> combination(const Scenario& scenario, std::uint64_t seed, int attempt,
                                    std::vector<std::string>& notes) {
    Drawer draw(attempt == 0 ? seed : hash_words(seed, static_cast<std::uint64_t>(attempt)), notes);
    Scenario chosen = scenario;
    chosen.draws.clear();
    for (const Choice& choice : scenario.draws) draw_choice(chosen, choice, draw);
    if (!check(chosen)) return std::nullopt;
    return chosen;
}

/// Few combinations of independent times can work. So this does not start over after a conflict. It
/// draws the key of the conflict again, and now and then another.
std::optional<Scenario> repaired_combination(const Scenario& scenario, std::uint64_t seed,
                                             std::vector<std::string>& notes) {
    Scenario chosen = scenario;
    chosen.draws.clear();
    std::vector<std::vector<std::string>> drawn(scenario.draws.size());
    std::optional<TimeConflict> conflict;
    Checked valid;
    Prng others(hash_words(seed, hash_name("scenario/repair")));
    const auto is_in_conflict = [&](const Choice& choice) {
        return std::ranges::contains(conflict->keys, choice.key);
    };
    constexpr int tries_without_own_key = 50;
    // The number of attempts in a row whose conflict involved no randomly drawn setting.
    int in_vain = 0;
    for (int attempt = 0; attempt < 10 * attempts; ++attempt) {
        for (std::size_t i = 0; i < drawn.size(); ++i) {
            const Choice& choice = scenario.draws[i];
            const bool gives_way = conflict ? in_vain > 0 || is_in_conflict(choice)
                                            : valid || valid.error().key == choice.key;
            if (!gives_way && others.below(100) != 0) continue;
            drawn[i].clear();
            Drawer draw(hash_words(seed, attempt), drawn[i]);
            draw_choice(chosen, choice, draw);
        }
        valid = check(chosen);
        conflict.reset();
        if (valid)
            conflict = conflict_of_times(chosen);
        else if (valid.error().key == "raft.election_timeout_max")
            valid.error().key = "raft.election_timeout_min";
        if (conflict)
            in_vain = std::ranges::any_of(scenario.draws, is_in_conflict) ? 0 : in_vain + 1;
        // Draw again if the values are invalid or conflict with each other. But tolerate a conflict
        // that keeps arising among fixed settings, because another draw is unlikely to resolve it.
        if (!valid || (conflict && in_vain < tries_without_own_key)) continue;
        for (const auto& lines : drawn) notes.append_range(lines);
        return chosen;
    }
    return std::nullopt;
}

std::optional<Scenario> any_combination(const Scenario& scenario, std::uint64_t seed,
                                        std::vector<std::string>& notes) {
    if (scenario.swarm && scenario.swarm->patterns)
        return repaired_combination(scenario, hash_words(seed, scenario.run.budget), notes);
    for (int attempt = 0; attempt < attempts; ++attempt) {
        std::vector<std::string> drawn;
        if (auto chosen = combination(scenario, seed, attempt, drawn)) {
            notes.append_range(drawn);
            return chosen;
        }
    }
    return std::nullopt;
}

}  // namespace

Scenario choose(const Scenario& scenario, std::uint64_t seed, std::vector<std::string>& notes) {
    auto chosen = any_combination(scenario, seed, notes);
    // `check` has found a valid combination for seed 1.
    if (!chosen) chosen = any_combination(scenario, 1, notes);
    LOCKSTEP_ASSERT(chosen.has_value(), "{}: no combination of [draw] for seed {}", scenario.name,
                    seed);
    return *std::move(chosen);
}

Checked refuse_choices(const Scenario& scenario) {
    std::vector<std::string> notes;
    Drawer draw(0, notes);
    Scenario first = scenario;
    first.draws.clear();
    for (const Choice& choice : scenario.draws) {
        const std::string key = "draw." + choice.key;
        if (choice.values.empty()) return Objection{key, "found no values; expected at least one"};
        // The runs of a batch are judged together, so all must have the same expectations.
        if (std::ranges::contains(scenario.expect, choice.key, &Expectation::when_key))
            return Objection{key,
                             "the `when` of an [[expect]] names this key, so it must not be drawn; "
                             "write one scenario for each value"};
        for (const std::string& value : choice.values) {
            Scenario changed = first;
            if (const auto error = set_choice(changed, choice.key, value, draw))
                return Objection{key, *error};
        }
    }
    if (scenario.draws.empty() || any_combination(scenario, 1, notes)) return {};
    for (const Choice& choice : scenario.draws)
        (void)set_choice(first, choice.key, choice.values.front(), draw);
    auto checked = check(first);
    if (const auto conflict = checked ? conflict_of_times(first) : std::nullopt)
        checked = Objection{std::string(conflict->keys[0]),
                            std::string("expected ") + conflict->expected};
    std::vector<std::string> keys;
    keys.reserve(scenario.draws.size());
    for (const Choice& choice : scenario.draws) keys.push_back(choice.key);
    return Objection{
        "draw",
        fmt::format(
            "no combination of the values of {} is valid. With the first value of each key: {}{}",
            joined(keys), checked ? "" : checked.error().key + ": ",
            checked ? "" : checked.error().message)};
}

void forget_choices(Scenario& scenario, std::string_view key) {
    std::erase_if(scenario.draws, [key](const Choice& choice) { return choice.key == key; });
}

}  // namespace lockstep::scenario
