// Sums up the trials of each situation, and says what to change.
#include "live/adapter/report.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace lockstep::adapter {
namespace {

const char* advice_for_late_holder(const Situation& situation, bool is_wrapper) {
    const std::string_view name = situation.name;
    if (is_wrapper && name == "holder-killed")
        return "Make the job die with its wrapper, for example with `setpriv --pdeathsig TERM "
               "{job}`.";
    if (is_wrapper)
        return "The wrapper must signal the job itself, not a shell around it, as soon as no "
               "renewal "
               "was answered for most of a TTL. Until it does, let the store check a fencing "
               "token.";
    if (name.starts_with("holder-paused") || name == "server-restarted")
        return "A renewal must fail if the lock is gone or belongs to another client, and the "
               "holder "
               "must hear of that. It must never take a free lock again.";
    return "Stop by your own clock: one TTL after the last successful renewal was sent. With "
           "ZooKeeper, stop at SUSPENDED, not only at LOST.";
}

const char* advice_for_two_holders(const Situation& situation) {
    if (situation.trap && situation.trap->loses)
        return "After a broken connection, nobody knows whether the request was carried out. Do "
               "not take that for a grant, and repeat only requests that may arrive twice.";
    if (std::string_view(situation.name) == "waiter-paused" || situation.trap)
        return "A grant may be over when it arrives. Count the lease from when the request was "
               "sent, "
               "and after a wait, ask the server whether the session still has the lock.";
    return "Take the lock in one atomic step, and renew it while you hold it. Clients must not "
           "share "
           "a session, as they do behind a pooler in transaction mode.";
}

const char* advice_for(const Situation& situation, Outcome outcome, bool is_wrapper) {
    switch (outcome) {
        case Outcome::NoSuchMessage:
        case Outcome::Passed:
        case Outcome::Blocks:
            break;
        case Outcome::DidNotHit:
            return "This is not a pass. Use LOCK_HOST, LOCK_PORT and LOCK_TTL_MS. Raise --patience "
                   "for a longer lease, and --ttl on a busy machine. If your own server has no "
                   "leases, add --no-lease.";
        case Outcome::LostWithoutNeed:
            return "Renew the lock while you hold it, about three times in each TTL, and do not "
                   "count "
                   "the time of waiting as part of the lease.";
        case Outcome::Stuck:
            return "Give the lock an expiry, and each request a timeout. After an unknown outcome, "
                   "look for your own entry before you make another. If the lease is only long, "
                   "raise --patience.";
        case Outcome::Crashed:
            return "Catch the library's errors, also those of its background tasks. Answer "
                   "`unknown`, "
                   "or print `lockstep: lost`.";
        case Outcome::BadToken:
            return "A fencing token must rise with each grant. If this number is only an ID, leave "
                   "it "
                   "out of `acquire ok`.";
        case Outcome::ToldLate:
        case Outcome::NeverTold:
            return advice_for_late_holder(situation, is_wrapper);
        case Outcome::TwoHolders:
            return advice_for_two_holders(situation);
        case Outcome::ReleasedAnothers:
            return "Store a value of your own with each grant. Compare it and delete the lock in "
                   "one "
                   "atomic step.";
    }
    return "";
}

bool is_expected(const std::vector<Expectation>& expectations, const FinishedTrial& one) {
    return std::ranges::any_of(expectations, [&](const Expectation& expectation) {
        return expectation.situation == one.trial.situation &&
               (expectation.outcome ? one.verdict.outcome == expectation.outcome
                                    : is_failure(one.verdict.outcome));
    });
}

/// Adds to the text of a situation with a trap which messages it is about.
void name_messages(Row& row, const FinishedTrial& worst) {
    std::set<std::string> hit;
    std::set<std::string> failed;
    for (const FinishedTrial& one : row.trials) {
        if (!one.trial.target || one.verdict.outcome == Outcome::NoSuchMessage) continue;
        hit.insert(name_of(*one.trial.target));
        if (is_failure(one.verdict.outcome)) failed.insert(name_of(*one.trial.target));
    }
    const std::string all = fmt::format("{} message{}", hit.size(), hit.size() == 1 ? "" : "s");
    if (hit.empty())
        row.verdict = {Outcome::DidNotHit, "no such message went through the proxy"};
    else if (row.verdict.outcome == Outcome::Passed)
        row.verdict.text = all;
    else if (worst.trial.target)
        row.verdict.text = fmt::format("{}: {}", name_of(*worst.trial.target), row.verdict.text);
    if (!failed.empty()) row.verdict.text += fmt::format(" ({} of {} failed)", failed.size(), all);
}

void sum_up(Row& row, const Setup& setup, const std::vector<Expectation>& expectations,
            const std::string& command) {
    // An expected failure must hide neither another failure nor a fault that did not hit.
    const auto rank = [&](const FinishedTrial& one) {
        const Outcome outcome = one.verdict.outcome;
        return std::pair(outcome >= Outcome::DidNotHit && !is_expected(expectations, one), outcome);
    };
    const FinishedTrial& worst = *std::ranges::max_element(row.trials, {}, rank);
    const Situation& situation = *worst.trial.situation;
    row.name = situation.name;
    row.title = title_of(situation, setup.is_wrapper);
    row.verdict = worst.verdict;
    row.stem = worst.trial.stem;
    row.is_expected = is_expected(expectations, worst);
    if (situation.trap) name_messages(row, worst);
    row.misses_expected =
        row.verdict.outcome < Outcome::DidNotHit &&
        std::ranges::find(expectations, &situation, &Expectation::situation) != expectations.end();
    row.advice = advice_for(situation, row.verdict.outcome, setup.is_wrapper);
    const bool one_message = worst.trial.target && worst.verdict.outcome > Outcome::Passed;
    row.again = fmt::format("{} --situation {}{}", command, row.name,
                            one_message ? ":" + name_of(*worst.trial.target) : "");
    std::set<std::size_t> runs;
    std::set<std::size_t> alike;
    for (const FinishedTrial& one : row.trials) {
        runs.insert(one.run);
        if (one.verdict.outcome == worst.verdict.outcome) alike.insert(one.run);
    }
    row.runs = runs.size();
    row.runs_alike = alike.size();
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
        // Half a situation can fail, but it cannot pass.
        if (results.is_complete[choice] || is_failure(row.verdict.outcome))
            rows.push_back(std::move(row));
    }
    return rows;
}

harness::ExitCode exit_code_of(const Report& report) {
    bool in_doubt = false;
    for (const Row& row : report.rows) {
        if (row.is_expected) continue;
        if (is_failure(row.verdict.outcome)) return harness::ExitCode::Violated;
        in_doubt = in_doubt || row.misses_expected || row.verdict.outcome == Outcome::DidNotHit;
    }
    if (report.interrupted) return harness::ExitCode::Undecided;
    return in_doubt ? harness::ExitCode::Inconclusive : harness::ExitCode::AsExpected;
}

}  // namespace lockstep::adapter
