#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/advice/upper_bounds.hpp"
#include "extras/advisor/command/commands.hpp"
#include "extras/advisor/command/lease_emit.hpp"
#include "extras/advisor/command/lease_input.hpp"
#include "extras/advisor/command/lease_levers.hpp"
#include "extras/advisor/command/lease_notes.hpp"
#include "extras/advisor/command/lease_tables.hpp"
#include "extras/advisor/command/lease_unrenewed.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "extras/advisor/page/page.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "support/text/status_line.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/lease/command/lease_files.hpp"
#include "tools/lease/settings/own_clients.hpp"

#include <algorithm>
#include <cstdio>
#include <new>
#include <string>
#include <unistd.h>
#include <vector>

namespace lockstep::advisor::command {
namespace {

void show_share(text::StatusLine& line, double done) {
    if (!line.due()) return;
    constexpr int width = 24;
    const int filled = static_cast<int>(std::clamp(done, 0.0, 1.0) * width);
    if (line.on_terminal())
        line.show(fmt::format("[{}{}] {:.0f}%", std::string(filled, '#'),
                              std::string(width - filled, '.'), done * 100));
    else
        line.show(fmt::format("lease: {:.0f}%", done * 100));
}

/// The questions that the user asks about a sweep. They are read before the simulation starts.
struct Asked {
    Conclusions conclusions;
    std::optional<double> loss_cost_s;
    bool allowance = true;
    Input observed_log;  ///< what was read for --observed
};

/// Returns the options with these questions. The report prints them in the command that reproduces
/// it.
std::string asked_text(const lease::command::LeaseArguments& arguments) {
    std::string text;
    for (const std::string& want : arguments.wants) text += " --want " + text::shell_word(want);
    if (!arguments.loss_cost.empty())
        text += " --loss-cost " + text::shell_word(arguments.loss_cost);
    if (!arguments.observed.empty()) text += " --observed" + shell_words(arguments.observed);
    if (arguments.without_allowance) text += " --without-allowance";
    if (arguments.skip_unreadable) text += " --skip-unreadable";
    return text;
}

Result<Asked> asked_of(const lease::command::LeaseArguments& arguments) {
    Asked asked;
    asked.conclusions.asked = asked_text(arguments);
    asked.allowance = !arguments.without_allowance;
    for (const std::string& text : arguments.wants) {
        auto want = lease::parse_want(text);
        if (!want) return want.error();
        asked.conclusions.wants.push_back(std::move(want).value());
    }
    if (!arguments.loss_cost.empty()) {
        const auto cost = lease::parse_length("--loss-cost", arguments.loss_cost);
        if (!cost) return cost.error();
        asked.loss_cost_s = static_cast<double>(cost.value().ns) / 1e9;
    }
    if (!arguments.observed.empty()) {
        const auto observed = lease_observed(arguments.observed, asked.observed_log);
        if (!observed) return observed.error();
        // Many losses over hours are a rate, and no single incident.
        const bool is_steady =
            observed.value().losses >= 10 && asked.observed_log.observed >= seconds(3 * 3'600);
        if (!is_steady && covers_an_excerpt(asked.observed_log.observed))
            asked.observed_log.notes.push_back(
                fmt::format("the log covers only {}, which is too short to check the model; give a "
                            "longer one, or a count such as '3 losses in 90d'",
                            rough_span(asked.observed_log.observed)));
        else
            asked.conclusions.observed = observed.value();
    }
    return asked;
}

/// Simulates the sweep, or reads it from files.
Result<Sweep> swept(const lease::command::LeaseArguments& arguments, const SweepPlan& plan,
                    Conclusions& conclusions, bool& interrupted) {
    if (!arguments.from.empty()) return lease_from(arguments.from, conclusions.command);
    conclusions.command = lease_command(arguments);
    text::StatusLine line;
    SweepPlan shown = plan;
    // The first screen does not show the defaults of known systems.
    const std::string outputs = arguments.csv + arguments.json + arguments.html + arguments.plots;
    if (!arguments.verbose && outputs.empty() && plan.shards == 1) shown.marked.clear();
    shown.progress = [&line](double done) { show_share(line, done); };
    const harness::StopSignals signals;
    shown.stop = harness::StopSignals::caught;
    auto made = advisor::sweep(shown);
    line.finish();
    interrupted = harness::StopSignals::caught();
    if (made && plan.searched)
        for (const lease::Want& want : conclusions.wants)
            made.value().searched_for.push_back(want.text);
    return made;
}

ExitCode code_of(const Conclusions& conclusions) {
    if (conclusions.checked && !conclusions.checked->consistent) return ExitCode::Undecided;
    if (conclusions.answer.ended_too_early) return ExitCode::Undecided;
    return conclusions.wants.empty() || conclusions.answer.chosen || conclusions.answer.keep_now
               ? ExitCode::AsExpected
               : ExitCode::Undecided;
}

std::vector<std::string> files_read(const lease::command::LeaseArguments& arguments,
                                    const SweepPlan& plan) {
    std::vector<std::string> files = arguments.from;
    for (const std::string& file : words_of_list(arguments.observed)) files.push_back(file);
    const Conditions& world = plan.world;
    for (const Source* source :
         {&world.pauses, &world.round_trip, &world.disk, &world.outages, &world.partitions,
          &world.failovers, &world.crashes, &world.deploys})
        files.append_range(source->series.files);
    return files;
}

std::vector<advisor::AnswerLine> shard_lines(const Sweep& sweep, const Conclusions& conclusions) {
    using Kind = advisor::AnswerLine::Kind;
    std::vector<advisor::AnswerLine> lines{
        {Kind::Headline,
         fmt::format(
             "Part {}/{}: {} of {} settings. The recommendation needs all parts. Write each "
             "with --json, then:",
             sweep.shard + 1, sweep.shards,
             sweep.results.size() + sweep.marked.size() + (sweep.now ? 1 : 0), sweep.total)},
        {Kind::Verbatim, fmt::format("  {} lease --from PART.json...", harness::program_name())}};
    for (const auto& more : {basis_lines(sweep, conclusions, false), doubt_lines(sweep, {})})
        lines.append_range(more);
    return lines;
}

/// Returns the answer for a terminal. `rows_taken` is the room that other output needs.
std::string report_text(const Sweep& sweep, const Conclusions& conclusions,
                        const LeaseSettings& settings, const text::Printing& how,
                        std::size_t rows_taken) {
    using advisor::AnswerLine;
    auto lines =
        sweep.shards > 1 ? shard_lines(sweep, conclusions) : answer_lines(sweep, conclusions);
    const bool whole_text = how.verbose && !settings.text.empty();
    if (!whole_text && !settings.brief.empty()) {
        lines.push_back({AnswerLine::Kind::Verbatim, "", {}, false, AnswerLine::Rank::Spacing});
        lines.append_range(settings.brief);
    }
    if (!how.verbose)
        return screen_text(lines, how, screen_rows - std::min(rows_taken, screen_rows / 2));
    return lines_text(lines, how.paint, how.width) + (whole_text ? "\n" : "") + settings.text +
           "\n" + lease_tables(sweep, conclusions, how.paint);
}

std::string notes_text(const std::vector<std::string>& notes) {
    std::string text;
    for (const std::string& note : notes)
        text += "lease: " + text::wrapped(note, 7, screen_columns) + "\n";
    return text;
}

/// Prints the answer, and then the options that had no effect.
void print(const lease::command::LeaseArguments& arguments, const SweepPlan& plan,
           const Sweep& sweep, const Conclusions& conclusions, const LeaseSettings& settings) {
    const std::string notes = notes_text(unused_options(arguments, plan, sweep, conclusions));
    const auto rows = static_cast<std::size_t>(std::ranges::count(notes, '\n'));
    // CSV has no place for the answer, so a question about it is answered on standard error.
    const bool asked = !conclusions.asked.empty() || !arguments.emit.empty() || arguments.verbose;
    const bool on_error = arguments.csv == "-" && asked;
    if (!lease::command::to_standard_output(arguments) || on_error) {
        const auto how =
            text::printing_for(on_error ? STDERR_FILENO : STDOUT_FILENO, arguments.verbose);
        fmt::print(on_error ? stderr : stdout, "{}",
                   report_text(sweep, conclusions, settings, how, rows));
    }
    std::fflush(stdout);
    fmt::print(stderr, "{}", notes);
    if ((sweep.shards > 1 || (arguments.csv == "-" && !asked)) && withholds_advice(sweep))
        fmt::print(stderr, "lease: {}\n", unreadable_text(sweep));
}

/// Adds the parts of the account that come from the questions, not from the simulation.
void complete_account(Sweep& sweep, const lease::command::LeaseArguments& arguments, Asked& asked) {
    if (sweep.skip_unreadable && !arguments.skip_unreadable)
        asked.conclusions.asked += " --skip-unreadable";
    sweep.skip_unreadable = sweep.skip_unreadable || arguments.skip_unreadable;
    Input& log = asked.observed_log;
    log.name = name_of(Input::Kind::LostLeases);
    std::erase_if(sweep.inputs, [&](const Input& input) { return input.kind() == log.kind(); });
    if (!log.skipped.empty() || !log.notes.empty()) sweep.inputs.push_back(log);
}

/// Computes the answers to the user's questions from the sweep.
Result<void> answer(Sweep& sweep, Asked& asked) {
    Conclusions& conclusions = asked.conclusions;
    if (conclusions.observed && !sweep.now)
        return Error{
            "--observed: add --now with the setting under which you counted these expiries", "", 0,
            0};
    if (conclusions.observed) {
        Checked checked = check_observed(*conclusions.observed, sweep.now->figures);
        if (const auto seen = static_cast<double>(conclusions.observed->losses);
            seen < checked.least)
            checked.consistent = may_lose_only(sweep, seen, conclusions.observed->in);
        conclusions.checked = checked;
    }
    Prices prices = prices_for(sweep, asked.loss_cost_s);
    prices.allowance = asked.allowance;
    conclusions.answer = advisor::answer(sweep, conclusions.wants, prices);
    if (!has_trouble(sweep, conclusions.wants) || withholds_advice(sweep)) {
        conclusions.answer.chosen.reset();
        conclusions.answer.keep_now = false;
    }
    return {};
}

ExitCode advise(const lease::command::LeaseArguments& arguments) {
    auto read = asked_of(arguments);
    if (!read) return cli::bad_input(read.error());
    Asked& asked = read.value();
    Conclusions& conclusions = asked.conclusions;
    SweepPlan plan;
    if (arguments.from.empty()) {
        auto made = lease_plan(arguments, conclusions.wants);
        if (!made) return cli::bad_input(made.error());
        plan = std::move(made).value();
        if (conclusions.observed && !plan.now)
            return cli::bad_input(
                {"--observed: add --now with the setting under which you counted these expiries",
                 "", 0, 0});
    }
    if (const auto status =
            lease::command::check_lease_files(arguments, files_read(arguments, plan));
        !status)
        return cli::bad_input(status.error());
    bool interrupted = false;
    auto made = swept(arguments, plan, conclusions, interrupted);
    if (!made) return cli::bad_input(made.error());
    if (interrupted) {
        fmt::print(stderr, "lease: interrupted; nothing was written\n");
        return ExitCode::Undecided;
    }
    Sweep& sweep = made.value();
    complete_account(sweep, arguments, asked);
    const bool part = sweep.shards > 1;
    LeaseSettings settings{"", true};
    if (!part) {
        if (const auto status = answer(sweep, asked); !status)
            return cli::bad_input(status.error());
        conclusions.levers = levers_for(arguments, arguments.from.empty() ? &plan.world : nullptr,
                                        sweep, conclusions);
        settings.brief = plain_settings(sweep, conclusions);
    }
    if (!part && !arguments.emit.empty()) {
        auto emitted = lease_emit(arguments.emit, sweep, conclusions);
        if (!emitted) return cli::bad_input(emitted.error());
        settings = std::move(emitted).value();
        conclusions.emitted = settings.text;
    }
    const lease::command::LeaseContents contents{
        [&] { return sweep_csv(sweep); }, [&] { return sweep_json(sweep, conclusions); },
        [&] { return sweep_page(sweep, conclusions); }, [&] { return plots(sweep, conclusions); }};
    const bool whole = lease::command::write_lease_files(arguments, contents);
    print(arguments, plan, sweep, conclusions, settings);
    if (!whole) return ExitCode::Undecided;
    if (part) return ExitCode::AsExpected;
    const bool has_no_candidate =
        none_fits(sweep) ||
        std::ranges::none_of(sweep.results, lease::is_granted, &SettingResult::setting);
    if (withholds_advice(sweep) || (has_no_candidate && !conclusions.answer.keep_now))
        return ExitCode::Undecided;
    return settings.found ? code_of(conclusions) : ExitCode::Undecided;
}

}  // namespace

ExitCode advise_lease(const lease::command::LeaseArguments& arguments) {
    try {
        return is_unrenewed(arguments) ? advise_unrenewed(arguments) : advise(arguments);
    } catch (const std::bad_alloc&) {
        std::fputs(
            "lease: out of memory. It keeps each event of your logs, and each thread keeps the "
            "expiries of its simulation.\nGive shorter logs, a shorter --span, or --jobs 1.\n",
            stderr);
        return ExitCode::Undecided;
    }
}

}  // namespace lockstep::advisor::command
