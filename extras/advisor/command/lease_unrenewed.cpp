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

namespace lockstep::cli {
namespace {

constexpr const char* job_example = "--renew never --job 2m..10m";

bool means_never(const std::string& renew) {
    const auto length = harness::read_length(renew);
    return renew == "never" || renew == "none" || renew == "off" || renew == "0" ||
           renew == "lease" || (length && length->ns == 0);
}

/// Returns "15m" for "15m/15m/15m": a renewal at the end of the lease is none.
std::string ttl_of_now(const std::string& now) {
    const std::string ttl = now.substr(0, now.find('/'));
    return now == fmt::format("{0}/{0}/{0}", ttl) ? ttl : now;
}

/// The options that this answer uses. It reads logs as any other does.
bool is_used_without_renewals(const LeaseArguments& arguments, const std::string& option) {
    constexpr std::array<std::string_view, 11> used{
        "--renew",  "--job", "--pauses",    "--crashes",           "--lease",
        "--points", "--now", "--loss-cost", "--without-allowance", "--verbose",
        "--jobs"};
    return std::ranges::count(used, option) > 0 ||
           std::ranges::count(arguments.given_for_reading, option) > 0;
}

/// Whoever gives these relies on a file, a target or an exit code that would not come.
std::optional<Error> refuse_other_answers(const LeaseArguments& arguments) {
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
            return error_of(
                fmt::format("{}: the answer for a lock that is never renewed is only a table; "
                            "leave this option out",
                            option));
    return std::nullopt;
}

std::optional<Error> read_jobs(const LeaseArguments& arguments,
                               lease::UnrenewedQuestion& question) {
    if (!arguments.renew.empty() && !means_never(arguments.renew))
        return error_of(
            fmt::format("--job: a lock that is renewed does not depend on the length of its jobs; "
                        "leave out --job, or type {}",
                        job_example));
    if (arguments.job.empty())
        return error_of(fmt::format(
            "a lock that is never renewed must outlast its jobs; add their lengths, as in {}",
            job_example));
    const auto jobs = lease::parse_rate("--job", arguments.job, {});
    const bool has_rate = arguments.job.contains('/');
    if (!jobs || jobs.value().longest < milliseconds(1) || (has_rate && jobs.value().per_day <= 0))
        return error_of(
            fmt::format("--job: found '{}'; expected lengths from 1 ms on, such as 10m, 2m..10m or "
                        "'24/day x 2m..10m'",
                        harness::printable(arguments.job)));
    question.jobs = {jobs.value().shortest, jobs.value().longest};
    if (has_rate) question.jobs_a_day = jobs.value().per_day;
    return std::nullopt;
}

std::optional<Error> read_ttls(const LeaseArguments& arguments,
                               lease::UnrenewedQuestion& question) {
    using Kind = lease::Choice::Kind;
    const auto choice = lease::parse_choice("--lease", arguments.lease);
    if (!choice) return choice.error();
    question.listed = choice.value().round_values({}, arguments.points);
    const Kind kind = choice.value().kind;
    if ((kind != Kind::Unset && kind != Kind::Fixed && kind != Kind::Range) ||
        std::ranges::count(question.listed, Duration()) > 0)
        return error_of(fmt::format("--lease: found '{}'; expected TTLs such as 15m or 10m,15m,1h",
                                    harness::printable(arguments.lease)));
    if (arguments.now.empty()) return std::nullopt;
    question.now = harness::read_length(ttl_of_now(arguments.now));
    if (question.now && question.now->ns > 0) return std::nullopt;
    return error_of(fmt::format("--now: found '{}'; expected only the TTL, such as 15m",
                                harness::printable(arguments.now)));
}

std::optional<Error> read_prices(const LeaseArguments& arguments, const lease::Sweep& read,
                                 lease::Prices& prices) {
    prices.crashes_a_month = read.crashes_a_month;
    prices.crashes_stated = arguments.crashes != LeaseArguments().crashes;
    prices.allowance = !arguments.without_allowance;
    prices.loss_cost_stated = !arguments.loss_cost.empty();
    prices.loss_cost_s = lease::default_loss_cost_s;
    if (!prices.loss_cost_stated) return std::nullopt;
    const auto cost = lease::parse_length("--loss-cost", arguments.loss_cost);
    if (!cost) return cost.error();
    prices.loss_cost_s = lease::in_seconds(cost.value());
    return std::nullopt;
}

}  // namespace

bool is_unrenewed(const LeaseArguments& arguments) {
    return means_never(arguments.renew) || !arguments.job.empty() ||
           ttl_of_now(arguments.now) != arguments.now;
}

ExitCode advise_unrenewed(const LeaseArguments& arguments) {
    lease::UnrenewedQuestion question;
    if (const auto error = read_jobs(arguments, question)) return bad_input(*error);
    if (const auto error = refuse_other_answers(arguments)) return bad_input(*error);
    if (const auto error = read_ttls(arguments, question)) return bad_input(*error);
    lease::Conditions world;
    if (const auto error = read_lease_sources(arguments, world)) return bad_input(*error);
    lease::SweepPlan plan;
    plan.world.pauses = std::move(world.pauses);
    plan.world.crashes = std::move(world.crashes);
    plan.spreads_excerpts = true;
    auto inputs = lease::sweep_without_results(plan);
    if (!inputs) return bad_input(inputs.error());
    question.read = std::move(inputs).value();
    question.pauses = lease::simulated_world(plan).pauses;
    lease::Sweep& read = question.read;
    if (const auto error = read_prices(arguments, read, question.prices)) return bad_input(*error);
    read.skip_unreadable = arguments.skip_unreadable;
    // The line with the prices has the assumed crashes.
    std::erase_if(read.inputs, [](const lease::Input& input) {
        return input.kind() == lease::Input::Kind::Crashes && !input.measured;
    });
    const bool withholds =
        lease::withholds_advice(read) || lease::open_ended_input(read) != nullptr;
    std::vector<lease::AnswerLine> lines =
        lease::support_lines({.open_ended = lease::open_ended_input(read)}, read);
    if (lease::unreadable_lines(read) > 0)
        lines.push_back(lease::warning_line(lease::unreadable_text(read)));
    if (!withholds) {
        std::ranges::copy(
            lease::support_lines(
                {.short_log = read.observed.ns > 0 && read.observed < lease::telling_log}, read),
            std::back_inserter(lines));
        std::ranges::copy(lease::unrenewed_lines(question), std::back_inserter(lines));
    }
    std::ranges::copy(lease::basis_lines(read, {}, false), std::back_inserter(lines));
    fmt::print("{}",
               lease::lines_text(lines, harness::paint_for(STDOUT_FILENO), lease::screen_columns));
    std::fflush(stdout);
    for (const std::string& option : arguments.given)
        if (!option.empty() && !is_used_without_renewals(arguments, option))
            fmt::print(
                stderr,
                "lease: {} has no effect: without renewals, only jobs, pauses and crashes count\n",
                option);
    return withholds ? ExitCode::Undecided : ExitCode::AsExpected;
}

}  // namespace lockstep::cli
