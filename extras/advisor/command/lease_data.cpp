#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "extras/advisor/command/lease_input.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "extras/advisor/model/rate.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/output.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <unistd.h>
#include <utility>
#include <vector>

/// Reads the events that the simulation of a lease needs. The user gives files, or rates with
/// lengths.
namespace lockstep::advisor::command {
namespace {

/// Files, with the details that the files do not contain: "stops.csv column pause unit ms in 7d".
struct Said {
    std::vector<std::string> files;
    logs::ReadOptions options;
    Duration observed{};
};

/// Adds one word of the command line to `said`.
Result<void> parse_said(const std::string& option, std::string text, Said& said) {
    // A pattern may contain any word, so it comes last.
    constexpr std::string_view pattern = " pattern ";
    if (const auto at = text.find(pattern); at < text.size() && ::access(text.c_str(), F_OK) != 0) {
        said.options.pattern = text.substr(at + pattern.size());
        text.resize(at);
    }
    // The name of a file may contain these words, too. So stop when the text is the name of an
    // existing file.
    while (::access(text.c_str(), F_OK) != 0) {
        std::size_t at = std::string::npos;
        std::string_view word;
        for (const std::string_view known : {" in ", " unit ", " column ", " format ", " decimal ",
                                             " dates ", " where ", " cumulative "}) {
            const std::size_t last = text.rfind(known);
            if (last != std::string::npos && (at == std::string::npos || last > at)) {
                at = last;
                word = known;
            }
        }
        if (at == std::string::npos) break;
        const std::string value = text.substr(at + word.size());
        text.resize(at);
        if (word == " column ") said.options.column = value;
        if (word == " format ") said.options.format = value;
        if (word == " decimal ") said.options.decimal = value;
        if (word == " dates ") said.options.dates = value;
        if (word == " where ") said.options.where.push_back(value);
        if (word == " cumulative ") said.options.cumulative = value;
        if (word == " cumulative " && value != "yes" && value != "no")
            return Error{fmt::format("{}: found '{}'; write cumulative yes or cumulative no",
                                     option, text::printable(value)),
                         "", 0, 0};
        if ((word == " decimal " && value != "point" && value != "comma") ||
            (word == " dates " && value != "dmy" && value != "mdy"))
            return Error{
                fmt::format(
                    "{}: found '{}'; write decimal point, decimal comma, dates dmy or dates mdy",
                    option, text::printable(value)),
                "", 0, 0};
        if (word == " unit ") {
            if (!logs::unit_named(value))
                return Error{
                    fmt::format("{}: '{}' is not a unit of time; write ns, us, ms, s, m or h",
                                option, text::printable(value)),
                    "", 0, 0};
            said.options.unit = value;
            said.options.unit_is_shared = false;
        }
        if (word == " in ") {
            const auto in = lease::parse_length(option, value);
            if (!in) return in.error();
            said.observed = in.value();
        }
    }
    if (::access(text.c_str(), F_OK) == 0)
        said.files.push_back(text);
    else
        std::ranges::move(words_in(text, ","), std::back_inserter(said.files));
    if (said.files.empty()) return Error{option + ": expected the name of a file", "", 0, 0};
    return {};
}

bool means_none(const std::string& word) {
    return (word == "0" || word == "none" || word == "never") && ::access(word.c_str(), F_OK) != 0;
}

bool is_assumption(const std::string& word) {
    return means_none(word) || looks_like_rate(word);
}

bool has_several_file_inputs(const lease::command::LeaseArguments& arguments) {
    const auto names_files = [&](std::string lease::command::LeaseArguments::* input) {
        return !std::ranges::all_of(words_of_list(arguments.*input), is_assumption);
    };
    const auto inputs = {
        &lease::command::LeaseArguments::pauses,     &lease::command::LeaseArguments::rtt,
        &lease::command::LeaseArguments::disk,       &lease::command::LeaseArguments::outages,
        &lease::command::LeaseArguments::partitions, &lease::command::LeaseArguments::failovers,
        &lease::command::LeaseArguments::crashes,    &lease::command::LeaseArguments::deploys};
    return std::ranges::count_if(inputs, names_files) > 1;
}

/// Names the files in reports. A shell may have expanded a pattern to hundreds of them.
std::string list_text(const std::vector<std::string>& words) {
    if (words.size() == 2) return words[0] + " " + words[1];
    return words.size() < 2 ? words.at(0)
                            : fmt::format("{} and {} more", words[0], words.size() - 1);
}

/// Adds to the error how to give the column and the unit of a table.
Error with_advice(Error error, const std::string& option) {
    if (error.message.contains("--unit") || error.message.contains("--column"))
        error.message +=
            fmt::format("; for this file alone, write {} {}", option,
                        text::shell_word(text::printable(error.file) + " column NAME unit ms"));
    return error;
}

/// Picks the series of this measure. Says so if that leaves out a whole file.
LeaseSource sources_in(std::vector<logs::Series> all, logs::Measure measure) {
    LeaseSource made;
    logs::Series& series = made.source.series;
    const auto wanted = std::ranges::find(all, measure, &logs::Series::measure);
    series = std::move(*wanted);
    all.erase(wanted);
    for (logs::Series& other : all) {
        for (const std::string& file : other.files)
            if (!std::ranges::contains(series.files, file))
                series.notes.push_back(fmt::format("{} is not used: it contains '{}', not '{}'",
                                                   file, logs::to_string(other.measure),
                                                   logs::to_string(measure)));
        if (other.measure != logs::Measure::LeadershipLost && other.format != "ping" &&
            other.format != "prometheus" && other.format != "lockstep-probe" &&
            std::ranges::contains(series.files, other.files.front()))
            series.notes.push_back(
                fmt::format("the log also has values of '{}', which are not used here",
                            logs::to_string(other.measure)));
        if (other.format != "ping" || other.measure != logs::Measure::Outage) continue;
        other.observed = std::max(other.observed, series.observed);
        other.skipped.clear();  // the round trips have the same account
        other.notes.clear();
        made.unanswered.series = std::move(other);
    }
    return made;
}

/// Returns the data of the given measure. If the format does not say what was measured, assumes
/// what the option needs.
Result<LeaseSource> read_files(const std::string& option, Said& said, logs::Measure measure) {
    for (std::size_t i = 0; i < said.files.size(); ++i)
        for (std::size_t j = 0; j < i; ++j)
            if (cli::same_file(said.files[i], said.files[j]))
                return Error{fmt::format("{}: this file is given twice; leave one out", option),
                             said.files[i], 0, 0};
    said.options.expected = measure;
    auto read = logs::read_series(said.files, said.options);
    if (!read) return with_advice(read.error(), option);
    const auto wanted = [&](const logs::Series& s) { return s.measure == measure; };
    if (std::ranges::none_of(read.value(), wanted)) {
        const std::string& format = read.value().front().format;
        if (format == "ping" && measure == logs::Measure::Outage)
            return Error{
                option +
                    ": every ping was answered, so there are no outages; give this file to --rtt",
                said.files.front(), 0, 0};
        return Error{fmt::format("{}: expected '{}'; this file ({}) contains '{}'", option,
                                 logs::to_string(measure), format,
                                 logs::to_string(read.value().front().measure)),
                     said.files.front(), 0, 0};
    }
    if (std::ranges::count_if(read.value(), wanted) != 1)
        return Error{
            fmt::format("{}: these files contain {} different measurements (`{} data` lists them); "
                        "give files of one kind, or choose one with --format",
                        option, std::ranges::count_if(read.value(), wanted),
                        harness::program_name()),
            said.files.front(), 0, 0};
    return sources_in(std::move(read).value(), measure);
}

Result<LeaseSource> logged_source(const std::string& option, const std::vector<std::string>& words,
                                  logs::Measure measure,
                                  const lease::command::LeaseArguments& arguments) {
    Said said;
    said.options = {arguments.format,  arguments.column, arguments.unit, {}, {},
                    arguments.decimal, arguments.dates};
    said.options.unit_is_shared = has_several_file_inputs(arguments);
    said.options.pattern = arguments.pattern;
    said.options.where = arguments.where;
    said.options.cumulative = arguments.cumulative;
    said.options.may_not_apply = said.options.unit_is_shared;
    for (const std::string& word : words)
        if (const auto done = parse_said(option, word, said); !done) return done.error();
    const Duration observed = said.observed;
    auto read = read_files(option, said, measure);
    if (!read) return read;
    Source& source = read.value().source;
    source.said = read.value().unanswered.said = list_text(words);
    if (!source.from_series()) source.series.timed = false;  // a quiet log has nothing to replay
    if (observed.ns == 0 && !source.logged())
        return Error{fmt::format("{}: this log has no event, and does not say how long it covers; "
                                 "write '{} in 90d'",
                                 option, text::printable(source.said)),
                     "", 0, 0};
    if (observed.ns == 0) return read;
    // Without times, the length of a ping log is only an estimate.
    const bool estimated = source.series.format == "ping" && !source.series.timed;
    if (source.series.observed.ns > 0 && !estimated)
        return Error{
            fmt::format("{}: the file itself says how long it covers, {}; leave out ' in {}'",
                        option, text::long_span_text(source.series.observed),
                        text::span_text(observed)),
            source.series.files.front(), 0, 0};
    source.series.observed = read.value().unanswered.series.observed = observed;
    return read;
}

}  // namespace

std::vector<std::string> words_of_list(const std::string& list) {
    return words_in(list, {&lease::command::LeaseArguments::list_separator, 1});
}

std::string shell_words(const std::string& list) {
    std::string text;
    for (const std::string& word : words_of_list(list)) text += " " + text::shell_word(word);
    return text;
}

Result<LeaseSource> lease_source(const std::string& option, const std::string& text,
                                 logs::Measure measure, Duration otherwise,
                                 const lease::command::LeaseArguments& arguments) {
    const bool has_rate = measure == logs::Measure::Pause || measure == logs::Measure::Outage;
    const auto words = words_of_list(text);
    std::vector<std::string> files;
    std::vector<Source> rates;
    for (std::string word : words) {
        if (!is_assumption(word)) {
            files.push_back(word);
            continue;
        }
        if (means_none(word)) word = has_rate ? "0/month" : "0s";
        if (words.size() > 1 && !has_rate)
            return cli::error_of(
                option +
                ": lengths apply to every request, so they do not add up; give either "
                "files, or one range such as 1ms..5ms");
        if (words.size() > 1 && !word.contains('/'))
            return cli::error_of(fmt::format(
                "{}: found '{}'; expected a file, or one rate in quotes: '2/month x 5s..90s'",
                option, text::printable(word)));
        auto rate = parse_rate(option, word, otherwise);
        if (!rate) return rate.error();
        rate.value().said = word;
        rates.push_back(std::move(rate).value());
    }
    auto made = files.empty() ? Result<LeaseSource>(LeaseSource{})
                              : logged_source(option, files, measure, arguments);
    if (!made) return made;
    Source& source = made.value().source;
    for (Source& rate : rates) {
        if (files.empty() && !source.happens())
            source = std::move(rate);
        else if (rate.happens())
            source.added.push_back(std::move(rate));
    }
    return made;
}

Result<void> add_unanswered(Conditions& world, Source unanswered) {
    std::string what = "unanswered pings";
    Source slow;
    world.slowest_answer = longest_of(world.round_trip);
    slow.series = take_slow_answers(world.round_trip.series);
    if (slow.from_series()) {
        what = unanswered.from_series() ? "unanswered pings and answers slower than 1 s"
                                        : "answers slower than 1 s";
        std::vector<logs::Point>& points = slow.series.points;
        std::ranges::copy(unanswered.series.points, std::back_inserter(points));
        std::ranges::stable_sort(points, {}, &logs::Point::at);
        slow.series.observed = std::max(slow.series.observed, unanswered.series.observed);
        unanswered.series = std::move(slow.series);
    }
    if (!unanswered.from_series()) return {};
    auto& notes = world.round_trip.series.notes;
    const Duration longest = longest_of(unanswered);
    const auto is_as_long = [longest](const Source* part) {
        return part->happens() && longest_of(*part) >= longest;
    };
    const std::pair<Source*, const char*> places[] = {{&world.outages, "outages"},
                                                      {&world.partitions, "partitions"}};
    for (const auto& [source, name] : places) {
        if (std::ranges::none_of(parts_of(*source), is_as_long)) continue;
        notes.push_back(fmt::format("the {1} are not added, because --{0} has {0} at least as long",
                                    name, what));
        return {};
    }
    for (const auto& [source, name] : places) {
        if (source->happens()) continue;
        notes.push_back(fmt::format("the {} count as {}", what, name));
        *source = std::move(unanswered);
        return {};
    }
    return Error{
        fmt::format(
            "--rtt: the log has no answer for {}, which is longer than all of --outages and "
            "--partitions; add this outage to one of them, or leave one of them out",
            text::span_text(longest)),
        unanswered.series.files.front(), 0, 0};
}

Result<Observed> lease_observed(const std::string& text, Input& log) {
    Said files{words_of_list(text), {}, {}};
    auto said = parse_observed(list_text(files.files));
    if (said || ::access(files.files.front().c_str(), R_OK) != 0) return said;
    const auto read = read_files("--observed", files, logs::Measure::LeadershipLost);
    if (!read) return read.error();
    const logs::Series& series = read.value().source.series;
    if (series.observed.ns <= 0)
        return Error{
            "--observed: this log does not say how long it covers; write the number "
            "instead: '3 losses in 90d'",
            files.files.front(), 0, 0};
    log.said = list_text(files.files);
    log.about =
        fmt::format("{} in {}", series.points.size(), text::long_span_text(series.observed));
    log.observed = series.observed;
    add_account(log, series);
    return Observed{series.points.size(), series.observed};
}

}  // namespace lockstep::advisor::command
