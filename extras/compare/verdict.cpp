#include "extras/compare/verdict.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/run_text.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace lockstep::compare {
namespace {

/// Rounds to tenths of a second.
std::string stuck_text(Duration stuck) {
    const Duration tenth = milliseconds(100);
    return text::span_text(tenth * ((stuck.ns + tenth.ns / 2) / tenth.ns));
}

std::string fencing_text(const std::optional<Cell>& fenced) {
    if (!fenced) return "";
    const std::uint64_t still = fenced->harm(Harm::LostUpdate).runs;
    return still == 0 ? ", none with fencing" : fmt::format(", {} with fencing", still);
}

std::string harm_text(const Cell& cell, const std::optional<Cell>& fenced, Harm harm) {
    const std::string count =
        fmt::format("in {} of {}", text::grouped(cell.harm(harm).runs), text::grouped(cell.runs()));
    switch (harm) {
        case Harm::LostUpdate:
            return fmt::format("lost updates {}{}", count, fencing_text(fenced));
        case Harm::TwoHolders:
            return fmt::format("two holders {}", count);
        case Harm::Stuck:
            if (cell.stuck().ns == 0) return fmt::format("does not recover {}", count);
            return fmt::format("stuck for {} {}", stuck_text(cell.stuck()), count);
        case Harm::BrokenPromise: {
            std::vector<std::string_view> codes;
            for (const auto& [id, seen] : cell.promises()) codes.push_back(properties::code_of(id));
            return fmt::format("breaks {} {}", joined(codes), count);
        }
    }
    LOCKSTEP_ASSERT(false, "harm {}", static_cast<int>(harm));
}

std::string point_text(const Trial& trial, Harm harm, Strength strength) {
    const Dial& dial = trial.experiment.dial();
    const std::string from =
        fmt::format("from {} of {}{}", dial.noun, strength_text(strength, dial.unit),
                    strength == weakest ? " (the least tried)" : "");
    if (harm == Harm::LostUpdate) return "loses updates " + from + fencing_text(trial.fenced);
    return (harm == Harm::TwoHolders ? "two holders " : "stuck ") + from;
}

/// Without renewals, the troubles keep the work shorter than the lease, and "held" depends on that.
std::string condition_of(const Trial& trial) {
    if (trial.experiment.scale().renews) return "";
    return trial.experiment.searches() ? ", short work" : "short work";
}

std::string held_text(const Trial& trial) {
    const Cell& cell = trial.cell;
    std::string text = "held";
    if (trial.experiment.searches())
        text += fmt::format(" up to {},",
                            strength_text(cell.strongest(), trial.experiment.dial().unit));
    text += fmt::format(" in {} run{}", text::grouped(cell.runs()), cell.runs() == 1 ? "" : "s");
    if (!trial.experiment.scale().renews) text += ", if the work ends before the lease";
    if (cell.exercise().idle > 0)
        text += "; no work for up to " + text::long_span_text(cell.exercise().extremes.idle);
    return text;
}

}  // namespace

std::string verdict_of(const Trial& trial) {
    const Cell& cell = trial.cell;
    std::vector<std::string> parts;
    if (cell.failed().runs > 0)
        parts.push_back(fmt::format("the simulation failed in {}", cell.failed().runs));
    for (std::size_t i = 0; i < harm_count; ++i) {
        const auto harm = static_cast<Harm>(i);
        // If clients came to harm, broken promises are only its causes.
        if (cell.harm(harm).runs == 0 || (harm == Harm::BrokenPromise && *cell.worst() != harm))
            continue;
        const auto point = trial.points.find(harm);
        if (point != trial.points.end() && point != trial.points.begin() &&
            point->second.strength == trial.points.begin()->second.strength)
            continue;  // the worse harm begins at the same point
        parts.push_back(point == trial.points.end()
                            ? harm_text(cell, trial.fenced, harm)
                            : point_text(trial, harm, point->second.strength));
    }
    if (!parts.empty()) return joined(parts, "; ");
    if (cell.runs() == 0) return "not exercised";
    return cell.doubt().empty() ? held_text(trial) : "inconclusive: " + cell.doubt();
}

Grade grade_of(const Trial& trial) {
    const Cell& cell = trial.cell;
    if (cell.failed().runs > 0) return Grade::Bad;
    if (cell.runs() == 0) return Grade::NotExercised;
    if (!cell.worst()) return cell.doubt().empty() ? Grade::Good : Grade::Unproven;
    if (trial.fenced && trial.fenced->made_progress() && trial.fenced->failed().runs == 0 &&
        trial.fenced->harm(Harm::LostUpdate).runs == 0)
        return Grade::Fenced;
    return Grade::Bad;
}

bool is_bad(const Trial& trial) {
    const Grade grade = grade_of(trial);
    return grade == Grade::Bad || grade == Grade::Fenced;
}

text::Tone tone_of(Grade grade) {
    switch (grade) {
        case Grade::Good:
            return text::Tone::Good;
        case Grade::Unproven:
        case Grade::Fenced:
            return text::Tone::Warn;
        case Grade::Bad:
            return text::Tone::Bad;
        case Grade::NotExercised:
            return text::Tone::Faint;
    }
    LOCKSTEP_ASSERT(false, "grade {}", static_cast<int>(grade));
}

std::string word_of(const Trial& trial) {
    switch (grade_of(trial)) {
        case Grade::Good:
            return "held";
        case Grade::Unproven:
            return "inconclusive";
        case Grade::Fenced:
            return "fencing";
        case Grade::NotExercised:
            return "-";
        case Grade::Bad:
            break;
    }
    if (trial.cell.failed().runs > 0) return "crashed";
    switch (*trial.cell.worst()) {
        case Harm::LostUpdate:
            return "lost";
        case Harm::TwoHolders:
            return "two";
        case Harm::Stuck:
            return "stuck";
        case Harm::BrokenPromise:
            return "broken";
    }
    LOCKSTEP_ASSERT(false, "harm {}", static_cast<int>(*trial.cell.worst()));
}

std::string figure_of(const Trial& trial) {
    const Cell& cell = trial.cell;
    const auto worst = cell.worst();
    const Unit unit = trial.experiment.dial().unit;
    if (grade_of(trial) == Grade::Good)
        return (trial.experiment.searches() ? "up to " + strength_text(cell.strongest(), unit)
                                            : "") +
               (cell.exercise().idle > 0 ? "*" : "") + condition_of(trial);
    if (!worst || !is_bad(trial)) return "";
    if (const auto point = trial.points.find(*worst); point != trial.points.end())
        return "from " + strength_text(point->second.strength, unit);
    if (*worst == Harm::Stuck && cell.stuck().ns > 0) return "for " + stuck_text(cell.stuck());
    return fmt::format("{} of {}", text::grouped(cell.harm(*worst).runs),
                       text::grouped(cell.runs()));
}

std::string brief_of(const Trial& trial) {
    const std::string figure = figure_of(trial);
    return word_of(trial) + (figure.empty() ? "" : " " + figure);
}

std::string repaired_verdict_of(const Trial& trial) {
    if (!trial.repair || !trial.repaired) return "";
    if (trial.repaired->runs() == 0) return "the fault no longer happens";
    if (trial.repair->guards)
        return fmt::format(
            "no lost updates in the {} that had some",
            trial.repaired->runs() == 1 ? "run" : text::grouped(trial.repaired->runs()) + " runs");
    Trial after;
    after.experiment = trial.repair->experiment;
    after.cell = *trial.repaired;
    return (after.cell.worst() ? "one holder at a time, but " : "") + verdict_of(after);
}

Sample telling_sample(const Trial& trial) {
    if (!trial.points.empty()) return trial.points.begin()->second;
    const Cell& cell = trial.cell;
    const auto worst = cell.worst();
    const Sightings& seen = cell.failed().runs > 0 || !worst ? cell.failed() : cell.harm(*worst);
    for (const Sample& sample : seen.samples)
        if (sample.seed == seen.seed) return sample;
    return {1, trial.experiment.strongest()};
}

std::string command_of(const Comparison& comparison, std::size_t row, std::size_t column) {
    const Trial& trial = comparison.trial(row, column);
    const Sample sample = telling_sample(trial);
    return harness::repeat_command(
        {comparison.columns[column].scenario, trial.experiment.sets_at(sample.strength),
         comparison.without_config},
        sample.seed);
}

std::string settings_text(const std::vector<std::string>& settings) {
    constexpr std::string_view table = "service_settings.";
    std::vector<std::string> all;
    for (const std::string& setting : settings)
        all.push_back(setting.starts_with(table) ? setting.substr(table.size()) : setting);
    return joined(all);
}

}  // namespace lockstep::compare
