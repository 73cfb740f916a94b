#include "extras/advisor/command/lease_unrenewed.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/unrenewed_answer.hpp"
#include "extras/advisor/command/lease_input.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/model/rate.hpp"
#include "support/text/lengths.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <iterator>
#include <optional>
#include <string_view>
#include <unistd.h>
#include <utility>

namespace lockstep::advisor::command {
namespace {

constexpr const char* job_example = "--renew never --job 2m..10m";

bool means_never(const std::string& renew) {
    const auto length = text::read_length(renew);
    return renew == "never" || renew == "none" || renew == "off" || renew == "0" ||
           renew == "lease" || (length && length->ns == 0);
}

/// Returns "15m" for "15m/15m/15m": a renewal at the end of the lease is none.
std::string ttl_of_now(const std::string& now) {
    const std::string ttl = now.substr(0, now.find('/'));
    return now == fmt::format("{0}/{0}/{0}", ttl) ? ttl : now;
}

/// The options that this answer uses. It reads logs as any other does.
bool is_used_without_renewals(const lease::command::LeaseArguments& arguments,
                              const std::string& option) {
    constexpr std::array<std::string_view, 11> used{
        "--renew",  "--job", "--pauses",    "--crashes",           "--lease",
        "--points", "--now", "--loss-cost", "--without-allowance", "--verbose",
        "--jobs"};
    return std::ranges::contains(used, option) ||
           std::ranges::contains(arguments.given_for_reading, option);
}

/// Whoever gives these relies on a file, a target or an exit code that would not come.
Result<void> refuse_other_answers(const lease::command::LeaseArguments& arguments) {
    const std::array<std::pair<const char*, bool>, 9> others{
        {{"--csv", !arguments.csv.empty()},
         {"--json", !arguments.json.empty()},
         {"--html", !arguments.html.empty()},
         {"--plots", !arguments.plots.empty()},
         {"--emit", !arguments.emit.empty()},
         {"--want", !arguments.wants.empty()},
         {"--observed", !arguments.observed.empty()},
         {"--from", !arguments.from.empty()},
         {"--shard", !arguments.shard.empty()}}};
    for (const auto& [option, is_given] : others)
        if (is_given)
            return cli::error_of(
                fmt::format("{}: the answer for a lock that is never renewed is only a table; "
                            "leave this option out",
                            option));
    return {};
}

Result<void> read_jobs(const lease::command::LeaseArguments& arguments,
                       UnrenewedQuestion& question) {
    if (!arguments.renew.empty() && !means_never(arguments.renew))
        return cli::error_of(
            fmt::format("--job: a lock that is renewed does not depend on the length of its jobs; "
                        "leave out --job, or type {}",
                        job_example));
    if (arguments.job.empty())
        return cli::error_of(fmt::format(
            "a lock that is never renewed must outlast its jobs; add their lengths, as in {}",
            job_example));
    const auto jobs = parse_rate("--job", arguments.job, {});
    const bool has_rate = arguments.job.contains('/');
    if (!jobs || jobs.value().longest < milliseconds(1) || (has_rate && jobs.value().per_day <= 0))
        return cli::error_of(
            fmt::format("--job: found '{}'; expected lengths from 1 ms on, such as 10m, 2m..10m or "
                        "'24/day x 2m..10m'",
                        text::printable(arguments.job)));
    question.jobs = {jobs.value().shortest, jobs.value().longest};
    if (has_rate) question.jobs_a_day = jobs.value().per_day;
    return {};
}

Result<void> read_ttls(const lease::command::LeaseArguments& arguments,
                       UnrenewedQuestion& question) {
    using Kind = lease::Choice::Kind;
    const auto choice = lease::parse_choice("--lease", arguments.lease);
    if (!choice) return choice.error();
    question.listed = choice.value().round_values({}, arguments.points);
    const Kind kind = choice.value().kind;
    if ((kind != Kind::Unset && kind != Kind::Fixed && kind != Kind::Range) ||
        std::ranges::contains(question.listed, Duration()))
        return cli::error_of(
            fmt::format("--lease: found '{}'; expected TTLs such as 15m or 10m,15m,1h",
                        text::printable(arguments.lease)));
    if (arguments.now.empty()) return {};
    question.now = text::read_length(ttl_of_now(arguments.now));
    if (question.now && question.now->ns > 0) return {};
    return cli::error_of(fmt::format("--now: found '{}'; expected only the TTL, such as 15m",
                                     text::printable(arguments.now)));
}

Result<void> read_prices(const lease::command::LeaseArguments& arguments, const Sweep& read,
                         Prices& prices) {
    prices.crashes_a_month = read.crashes_a_month;
    prices.crashes_stated = arguments.crashes != lease::command::LeaseArguments().crashes;
    prices.allowance = !arguments.without_allowance;
    prices.loss_cost_stated = !arguments.loss_cost.empty();
    prices.loss_cost_s = lease::default_loss_cost_s;
    if (!prices.loss_cost_stated) return {};
    const auto cost = lease::parse_length("--loss-cost", arguments.loss_cost);
    if (!cost) return cost.error();
    prices.loss_cost_s = lease::in_seconds(cost.value());
    return {};
}

}  // namespace

bool is_unrenewed(const lease::command::LeaseArguments& arguments) {
    return means_never(arguments.renew) || !arguments.job.empty() ||
           ttl_of_now(arguments.now) != arguments.now;
}

ExitCode advise_unrenewed(const lease::command::LeaseArguments& arguments) {
    UnrenewedQuestion question;
    if (const auto done = read_jobs(arguments, question); !done)
        return cli::bad_input(done.error());
    if (const auto checked = refuse_other_answers(arguments); !checked)
        return cli::bad_input(checked.error());
    if (const auto done = read_ttls(arguments, question); !done)
        return cli::bad_input(done.error());
    Conditions world;
    if (const auto done = read_lease_sources(arguments, world); !done)
        return cli::bad_input(done.error());
    SweepPlan plan;
    plan.world.pauses = std::move(world.pauses);
    plan.world.crashes = std::move(world.crashes);
    plan.spreads_excerpts = true;
    auto inputs = sweep_without_results(plan);
    if (!inputs) return cli::bad_input(inputs.error());
    question.read = std::move(inputs).value();
    question.pauses = simulated_world(plan).pauses;
    Sweep& read = question.read;
    if (const auto done = read_prices(arguments, read, question.prices); !done)
        return cli::bad_input(done.error());
    read.skip_unreadable = arguments.skip_unreadable;
    // The line with the prices has the assumed crashes.
    std::erase_if(read.inputs, [](const Input& input) {
        return input.kind() == Input::Kind::Crashes && !input.measured;
    });
    const bool withholds = withholds_advice(read) || open_ended_input(read) != nullptr;
    std::vector<AnswerLine> lines = support_lines({.open_ended = open_ended_input(read)}, read);
    if (unreadable_lines(read) > 0) lines.push_back(warning_line(unreadable_text(read)));
    if (!withholds) {
        std::ranges::copy(
            support_lines({.short_log = read.observed.ns > 0 && read.observed < telling_log}, read),
            std::back_inserter(lines));
        std::ranges::copy(unrenewed_lines(question), std::back_inserter(lines));
    }
    std::ranges::copy(basis_lines(read, {}, false), std::back_inserter(lines));
    fmt::print("{}", lines_text(lines, text::paint_for(STDOUT_FILENO), screen_columns));
    std::fflush(stdout);
    for (const std::string& option : arguments.given)
        if (!option.empty() && !is_used_without_renewals(arguments, option))
            fmt::print(
                stderr,
                "lease: {} has no effect: without renewals, only jobs, pauses and crashes count\n",
                option);
    return withholds ? ExitCode::Undecided : ExitCode::AsExpected;
}

}  // namespace lockstep::advisor::command
