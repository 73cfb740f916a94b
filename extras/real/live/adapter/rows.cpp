// Sums up the trials of each situation.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/live/adapter/advice.hpp"
#include "extras/real/live/adapter/report.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace lockstep::real::live {
namespace {

bool is_expected(const std::vector<Expectation>& expectations, const FinishedTrial& one) {
    return std::ranges::any_of(expectations, [&](const Expectation& expectation) {
        return expectation.situation == one.trial.play.situation &&
               (expectation.outcome ? one.verdict.outcome == expectation.outcome
                                    : is_failure(one.verdict.outcome));
    });
}

std::string remark_of(const FinishedTrial& worst) {
    const std::optional<bool> survived = worst.verdict.survived;
    if (!survived || !worst.trial.play.target)
        return worst.trial.play.situation->mishap == Mishap::None || worst.verdict.text.empty()
                   ? ""
                   : "; " + worst.verdict.text;
    return *survived
               ? "; the holder still held the lock"
               : fmt::format("; {} ({})", worst.verdict.text, name_of(*worst.trial.play.target));
}

/// Adds to the text of a situation with a trap which messages it is about.
void name_messages(Row& row, const FinishedTrial& worst) {
    std::set<std::string> hit;
    std::set<std::string> failed;
    for (const FinishedTrial& one : row.trials) {
        if (!one.trial.play.target || one.verdict.outcome == Outcome::NoSuchMessage) continue;
        hit.insert(name_of(*one.trial.play.target));
        if (is_failure(one.verdict.outcome)) failed.insert(name_of(*one.trial.play.target));
    }
    const std::string all =
        fmt::format("{} {}{}", hit.size(),
                    worst.trial.play.situation->mishap == Mishap::None ? "message" : "step",
                    hit.size() == 1 ? "" : "s");
    if (hit.empty())
        row.verdict = {Outcome::DidNotHit,
                       "the client took no such step, or none through its proxy"};
    else if (row.verdict.outcome == Outcome::Passed && !worst.repeats.has_value())
        row.verdict.text = all + remark_of(worst);
    else if (worst.trial.play.target)
        row.verdict.text =
            fmt::format("{}: {}", name_of(*worst.trial.play.target), row.verdict.text);
    if (!failed.empty() && hit.size() > 1)
        row.verdict.text += fmt::format(" ({} of {} failed)", failed.size(), all);
}

/// A row passes only with the caveats of all its trials. Of those that differ only in a number, one
/// is enough.
void gather_caveats(Row& row) {
    const auto wording = [](const std::string& text) {
        return text.substr(0, text.find_first_of("0123456789", 1));
    };
    std::vector<std::string>& caveats = row.verdict.caveats;
    caveats.clear();
    for (const FinishedTrial& one : row.trials)
        for (const std::string& caveat : one.verdict.caveats) {
            if (std::ranges::contains(caveats, wording(caveat), wording)) continue;
            caveats.push_back(caveat);
            const bool is_told = one.verdict.text.contains(caveat);
            if (is_told && !row.verdict.text.contains(wording(caveat)))
                row.verdict.text += "; " + caveat;
        }
}

/// Names the messages that came in no run.
std::vector<std::string> missed_messages(const Row& row, const Setup& setup) {
    std::vector<std::string> names;
    for (const FinishedTrial& one : row.trials) {
        const Play& play = one.trial.play;
        const auto hits = [&](const FinishedTrial& other) {
            return other.trial.play.target == play.target &&
                   other.trial.play.reader == play.reader &&
                   other.verdict.outcome != Outcome::NoSuchMessage;
        };
        if (!play.target || !misses_message(play, one.verdict, setup) ||
            std::ranges::any_of(row.trials, hits))
            continue;
        if (std::string name = name_of(*play.target); !std::ranges::contains(names, name))
            names.push_back(std::move(name));
    }
    return names;
}

void sum_up(Row& row, const Setup& setup, const std::vector<Expectation>& expectations,
            const std::string& command) {
    // An expected failure must hide neither another failure nor a fault that did not hit.
    const auto rank = [&](const FinishedTrial& one) {
        const Outcome outcome = one.verdict.outcome;
        return std::tuple(outcome >= Outcome::DidNotHit && !is_expected(expectations, one), outcome,
                          one.also_in == nullptr, one.verdict.cause != Cause::Unknown, one.repeats,
                          one.verdict.survived == false, one.verdict.survived.has_value(),
                          !one.verdict.text.empty());
    };
    const FinishedTrial& worst = *std::ranges::max_element(row.trials, {}, rank);
    const Situation& situation = *worst.trial.play.situation;
    row.name = situation.name;
    row.title = title_of(situation, setup.is_wrapper);
    row.verdict = worst.verdict;
    row.stem = worst.trial.stem;
    row.is_expected = is_expected(expectations, worst);
    if (situation.trap) name_messages(row, worst);
    if (row.verdict.outcome == Outcome::Passed) gather_caveats(row);
    if (const auto reader = worst.trial.play.reader;
        reader && worst.verdict.outcome > Outcome::Passed)
        row.verdict.text += fmt::format(" ({} reads)", client_name(*reader));
    if (const std::size_t first = worst.trial.play.first_command,
        count = setup.more_commands.size() + 1;
        count > 1 && worst.verdict.outcome > Outcome::Passed)
        row.verdict.text += fmt::format(" (client-a has adapter {}, client-b adapter {})",
                                        first + 1, (first + 1) % count + 1);
    row.repeats = worst.repeats;
    row.misses_expected = row.verdict.outcome < Outcome::DidNotHit &&
                          std::ranges::contains(expectations, &situation, &Expectation::situation);
    row.also_in = worst.also_in;
    if (row.also_in != nullptr) row.verdict.text += "; it also fails without a fault";
    row.advice = advice_for(row.verdict, setup, row.also_in == nullptr ? situation : *row.also_in);
    if (row.also_in == nullptr && worst.mend_first != nullptr)
        row.advice = fmt::format(
            "First fix `--situation {}`, which fails without any fault. If this failure stays: {}",
            worst.mend_first->name, row.advice);
    if (worst.verdict.outcome == Outcome::NoSuchMessage && setup.is_simulated)
        row.advice = "This is not a pass. Without a name after the colon, each step is tried.";
    const bool one_message = worst.trial.play.target && worst.verdict.outcome > Outcome::Passed;
    row.again = fmt::format("{} --situation {}{}", setup.secrets().without_variables(command),
                            row.name, one_message ? ":" + name_of(*worst.trial.play.target) : "");
    if (worst.trial.seed) row.again += fmt::format(" --seed {}", *worst.trial.seed);
    row.difference = worst.difference;
    std::set<std::size_t> runs;
    std::set<std::size_t> alike;
    for (const FinishedTrial& one : row.trials) {
        runs.insert(one.run);
        if (one.verdict.outcome == worst.verdict.outcome) alike.insert(one.run);
    }
    row.runs = runs.size();
    row.runs_alike = alike.size();
    // Without a seed, one run may miss a race.
    if (!worst.trial.seed && row.runs_alike < row.runs)
        row.again += fmt::format(" --runs {}", row.runs);
}

/// One row for each further cause that the trials of this row show.
std::vector<Row> other_causes_in(const Row& row, const Setup& setup,
                                 const std::vector<Expectation>& expectations,
                                 const std::string& command) {
    std::vector<Row> others;
    std::set<Cause> named{row.verdict.cause, Cause::Unknown};
    for (const FinishedTrial& one : row.trials) {
        if (!is_failure(one.verdict.outcome) || one.also_in != nullptr ||
            is_expected(expectations, one) || !named.insert(one.verdict.cause).second)
            continue;
        Row& other = others.emplace_back();
        other.trials = {one};
        sum_up(other, setup, expectations, command);
        if (!one.trial.seed && row.runs > 1) other.again += fmt::format(" --runs {}", row.runs);
    }
    return others;
}

}  // namespace

std::vector<Row> rows_of(const Plan& plan, const Setup& setup, const Results& results,
                         const std::vector<Expectation>& expectations, const std::string& command) {
    std::vector<Row> rows;
    for (std::size_t choice = 0; choice < plan.choices.size(); ++choice) {
        Row row;
        for (const FinishedTrial& one : results.trials)
            if (one.choice == choice) row.trials.push_back(one);
        if (row.trials.empty()) continue;
        sum_up(row, setup, expectations, command);
        row.other_causes = other_causes_in(row, setup, expectations, command);
        row.missed = missed_messages(row, setup);
        if (std::ranges::contains(results.cut_short, choice))
            row.missed.push_back(
                fmt::format("those after the first {} of a call", most_steps(setup)));
        // Half a situation can fail, but it cannot pass.
        if (results.is_complete[choice] || is_failure(row.verdict.outcome))
            rows.push_back(std::move(row));
    }
    return rows;
}

std::vector<std::string> not_tested(const Report& report, bool is_brief) {
    std::vector<std::string> gaps;
    const auto add = [&](const std::string& gap) {
        if (!std::ranges::contains(gaps, gap)) gaps.push_back(gap);
    };
    std::vector<std::string> left_out;
    std::vector<std::string> missed;
    std::vector<std::string> incomplete;
    for (const Situation& situation : situations()) {
        const auto row = std::ranges::find(report.rows, situation.name, &Row::name);
        if (const std::string missing = what_is_missing(situation, report.setup); !missing.empty())
            add(is_brief && missing.starts_with("several servers") ? "several servers" : missing);
        else if (row == report.rows.end())
            left_out.emplace_back(situation.name);
        else if (row->verdict.outcome == Outcome::NotTested)
            add(fmt::format("{} ({})",
                            situation.topic == Topic::Clock ? "wrong clocks" : situation.name,
                            row->verdict.text));
        else if (row->verdict.outcome == Outcome::DidNotHit)
            missed.push_back(row->name);
    }
    if (is_brief && !missed.empty()) missed = {joined(missed, ", ")};
    for (const std::string& names : missed) add(names + " (the fault did not hit)");
    for (const Row& row : report.rows)
        if (!row.missed.empty() && row.verdict.outcome != Outcome::DidNotHit)
            incomplete.push_back(
                fmt::format("messages of {} ({})", row.name, joined(row.missed, ", ")));
    if (is_brief && incomplete.size() > 1)
        incomplete = {fmt::format("some messages of {} situations", incomplete.size())};
    for (const std::string& messages : incomplete) add(messages);
    constexpr std::size_t most_named = 5;
    if (left_out.size() > most_named)
        gaps.insert(gaps.begin(), fmt::format("{} other situations", left_out.size()));
    else
        gaps.insert(gaps.begin(), left_out.begin(), left_out.end());
    if (!report.has_tokens) add("fencing tokens (no grant had one)");
    if (report.setup.teamwork() == Teamwork::Failover) add("a failover that loses writes");
    if (report.setup.servers() > 0 && !report.setup.has_equal_pids)
        add("equal process IDs (--simulate)");
    if (report.setup.servers() > 1) add("cuts between servers");
    if (!report.setup.is_wrapper && report.setup.more_commands.empty())
        add("mixed versions (repeat --adapter)");
    add("clocks that jump or drift");
    add("two faults at once");
    return gaps;
}

harness::ExitCode exit_code_of(const Report& report) {
    if (is_own_bug(report.error)) return harness::ExitCode::Inconclusive;
    if (!report.error.empty()) return harness::ExitCode::BadInput;
    bool in_doubt = false;
    for (const Row& row : report.rows) {
        if (row.is_expected) continue;
        if (is_failure(row.verdict.outcome)) return harness::ExitCode::Violated;
        in_doubt = in_doubt || row.misses_expected || row.verdict.outcome == Outcome::DidNotHit;
    }
    if (report.interrupted) return harness::ExitCode::Undecided;
    return in_doubt ? harness::ExitCode::Inconclusive : harness::ExitCode::AsExpected;
}

}  // namespace lockstep::real::live
