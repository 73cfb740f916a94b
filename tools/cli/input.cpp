#include "tools/cli/input.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "harness/verdict/set_options.hpp"
#include "harness/workers/own_worker.hpp"
#include "scenarios/format/fault_file.hpp"
#include "scenarios/format/key_tables.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/input/document.hpp"
#include "support/input/file.hpp"
#include "support/text/lengths.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <limits>
#include <ranges>
#include <string_view>
#include <thread>
#include <utility>

namespace lockstep::cli {

Error error_of(std::string message) {
    Error error;
    error.message = std::move(message);
    return error;
}

Result<Ppm> parse_drift(const char* option, const std::string& text) {
    Ppm drift;
    const scenario::Parsed parsed = scenario::parse(text, drift);
    if (parsed && drift.value >= 0 && drift.value < million) return drift;
    return error_of(fmt::format("{}: '{}' is not a clock drift; expected {}", option,
                                text::printable(text),
                                parsed.error_or("at least 0% and less than 100%")));
}

ExitCode bad_input(const Error& error) {
    std::fflush(stdout);
    fmt::print(stderr, "{}: {}\n", harness::program_name(),
               text::printable(harness::error_text(error)));
    return ExitCode::BadInput;
}

namespace {

/// Returns why a TOML file in a subfolder is not run, or "". Subfolders may also hold regressions,
/// the results of an earlier gate, and the settings of other programs.
std::string_view why_left_out(const std::string& path) {
    const auto keys = scenario::load_settings(path);
    if (!keys || keys.value().empty()) return "";
    const auto has = [&](const auto& is_wanted) {
        return std::ranges::any_of(keys.value(),
                                   [&](const auto& one) { return is_wanted(one.field.key); });
    };
    if (has([](const std::string& key) { return key.starts_with("repro."); }) ||
        scenario::is_repro_of_programs(path))
        return "it is a repro";
    return has(scenario::is_in_known_table) ? "" : "it has no key of a scenario";
}

/// What one argument stands for.
struct Selected {
    std::vector<std::string> scenarios;
    std::vector<std::string> left_out = {};  ///< each is a path with the reason
};

/// A folder stands for the scenario files in it and its subfolders. Anything else, and a folder
/// without scenarios, stands for itself. A built-in scenario takes precedence over a folder.
Result<Selected> selected_by(const std::string& name) {
    namespace fs = std::filesystem;
    if (std::error_code error;
        !fs::is_directory(name, error) ||
        std::ranges::contains(harness::embedded_files(), name, &harness::CatalogueFile::name))
        return Selected{{name}};
    const auto paths = input::files_below(name, ".toml");
    if (!paths) return paths.error();
    Selected selected;
    for (const std::string& path : paths.value()) {
        const std::string file = fs::path(path).filename().string();
        if (file.starts_with('.') || file == "lockstep.toml" || file == "known.toml") continue;
        if (const auto why = fs::path(name) / file == path ? "" : why_left_out(path); why.empty())
            selected.scenarios.push_back(path);
        else
            selected.left_out.push_back(fmt::format("{} is left out, because {}", path, why));
    }
    if (selected.scenarios.empty()) selected.scenarios = {name};
    return selected;
}

}  // namespace

std::vector<std::string> or_catalogue(const std::vector<std::string>& names) {
    std::vector<std::string> all;
    for (const auto& given : names) {
        const auto selected = selected_by(given);
        for (const std::string& name : selected ? selected.value().scenarios : std::vector{given})
            if (!std::ranges::contains(all, name)) all.push_back(name);
    }
    if (!names.empty()) return all;
    for (const auto& file : harness::catalogue_files()) all.emplace_back(file.name);
    return all;
}

namespace {

/// Whoever sets a list of leases wants to compare them.
std::string about_several_leases(const std::string& scenario,
                                 const std::vector<std::string>& sets) {
    constexpr std::string_view key = "lease.ttl=";
    for (const std::string& set : sets)
        if (set.starts_with(key) && set.contains(','))
            return fmt::format(". To compare leases, type: {} lease {} --lease {}",
                               harness::program_name(), text::shell_word(scenario),
                               text::shell_word(set.substr(key.size())));
    return "";
}

}  // namespace

Result<scenario::Scenario> load_scenario(const std::string& name, const Selection& selection) {
    auto scenario = harness::load_scenario(name, selection.sets);
    if (scenario || !scenario.error().file.empty()) return scenario;
    const bool about_sets = scenario.error().message.starts_with("--set");
    const Origin& from = about_sets ? selection.sets_from : selection.names_from;
    if (from.file.empty())
        return Error{scenario.error().message + about_several_leases(name, selection.sets), {}};
    // In a settings file, the key is `set` without dashes.
    std::string message = scenario.error().message;
    if (about_sets) message.erase(0, std::string_view("--set").size());
    if (message.starts_with(": ") || message.starts_with(' '))
        message.erase(0, message.find(' ') + 1);
    return Error{fmt::format("{}: {}", about_sets ? "set" : "scenarios", message), from.file,
                 from.line};
}

Result<std::vector<scenario::Scenario>> load_scenarios(const Selection& selection) {
    for (const std::string& given : selection.names) {
        const auto selected = selected_by(given);
        if (!selected) return selected.error();
        for (const std::string& note : selected.value().left_out)
            fmt::print(stderr, "{}: {}\n", harness::program_name(), text::printable(note));
    }
    std::vector<scenario::Scenario> scenarios;
    std::vector<std::pair<std::string, Error>> unfit;
    for (const auto& name : or_catalogue(selection.names)) {
        auto scenario = load_scenario(name, selection);
        // One --set cannot suit each scenario of the catalogue.
        if (!scenario && selection.names.empty() && !selection.sets.empty() &&
            harness::own_workers().empty()) {
            unfit.emplace_back(name, scenario.error());
            continue;
        }
        if (std::error_code error; !scenario && std::filesystem::is_directory(name, error) &&
                                   harness::is_scenario_path(name))
            return Error{"found a directory without a scenario; expected files that end in .toml",
                         name};
        if (!scenario) return scenario.error();
        scenarios.push_back(std::move(scenario).value());
    }
    if (unfit.size() * 10 > scenarios.size()) return unfit.front().second;
    for (const auto& [name, error] : unfit)
        fmt::print(stderr, "{}: {} is left out: {}\n", harness::program_name(), name,
                   text::printable(harness::error_text(error)));
    return scenarios;
}

std::vector<std::string> names_of(const std::vector<std::string>& given,
                                  const std::vector<scenario::Scenario>& loaded) {
    if (!given.empty()) return or_catalogue(given);
    return loaded | std::views::transform(&scenario::Scenario::name) |
           std::ranges::to<std::vector>();
}

void warn_of_unused(std::span<const scenario::Scenario> scenarios,
                    const std::vector<std::string>& sets, std::FILE* to) {
    const text::Paint paint = text::paint_for(fileno(to));
    std::vector<std::string> warnings = harness::unused_warnings(scenarios, sets);
    for (const scenario::Scenario& scenario : scenarios)
        for (const std::string& warning : scenario.warnings)
            warnings.push_back(fmt::format("{}: {}", scenario.name, warning));
    for (const std::string& warning : warnings)
        fmt::print(to, "{}{}\n", paint(text::Tone::Warn, "warning  "),
                   text::wrapped(warning, 9, text::width_for(fileno(to))));
    std::fflush(to);  // child processes would print it again
}

std::uint64_t seed_for(const scenario::Scenario& scenario, std::uint64_t seed, bool given) {
    return scenario.repro && !given ? scenario.repro->seed : seed;
}

std::string sets_text(const std::vector<std::string>& sets) {
    return harness::set_options(sets).erase(0, 1);
}

std::string path_of(const std::string& scenario) {
    return harness::is_scenario_path(scenario) ? scenario : "";
}

Result<std::chrono::milliseconds> parse_wall_time(const std::string& option,
                                                  const std::string& text) {
    const std::optional<Duration> length = text::read_length(text);
    if (!length || *length < milliseconds(1) || *length > seconds(std::int64_t{720} * 3'600))
        return error_of(
            fmt::format("{}'{}' is not a duration; expected a number and ms, s, m or h, such as "
                        "5m, at most 720h",
                        option.empty() ? "" : option + ": ", text));
    return std::chrono::milliseconds(length->ns / million);
}

Result<std::optional<std::int64_t>> parse_span(const char* flag, const std::string& text) {
    if (text.empty()) return std::optional<std::int64_t>();
    Duration span;
    constexpr Duration longest = seconds(1'000'000);
    if (!scenario::parse(text, span) || span < Duration{} || span > longest)
        return error_of(fmt::format(
            "{}: '{}' is not a duration; expected a number and ns, us, ms, s, m or h, such as 5ms, "
            "at most 1000000s",
            flag, text));
    return std::optional(span.ns);
}

Result<std::optional<harness::Shard>> shard_of(const char* command, const std::string& said,
                                               std::uint64_t seeds) {
    const auto found = harness::find_shard(
        said, [](const char* name) -> const char* { return std::getenv(name); });
    if (!found) return found.error();
    const auto& [shard, source] = found.value();
    if (!shard) return shard;
    if (seeds < shard->count)
        return error_of(
            fmt::format("part {}: {} seeds are too few; give at least one seed for each part",
                        to_string(*shard), seeds));
    if (!source.empty())
        fmt::print(stderr, "{}: running part {}, from {}\n", command, to_string(*shard), source);
    return shard;
}

Result<bool> check_seeds(std::uint64_t first, std::uint64_t count) {
    if (count == 0) return error_of("--seeds: found 0; expected at least 1");
    constexpr std::uint64_t most = 1'000'000'000;
    if (count > most)
        return error_of(fmt::format("--seeds: found {}; expected at most {}", count, most));
    if (first > std::numeric_limits<std::uint64_t>::max() - (count - 1))
        return error_of(fmt::format(
            "--first-seed: {} seeds from {} on exceed 64 bits; give a smaller first seed", count,
            first));
    return true;
}

Result<std::string> read_file(const std::string& option, const std::string& path) {
    auto text = input::read_document(path);
    if (!text) return Error{option + ": " + text.error().message, path, text.error().line};
    return text;
}

unsigned jobs_of(std::uint64_t asked) {
    if (asked > 0) return static_cast<unsigned>(asked);
    return std::max(1U, std::thread::hardware_concurrency());
}

}  // namespace lockstep::cli
