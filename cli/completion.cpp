#include "cli/parser.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "properties/property.hpp"
#include "scenarios/scenario_fields.hpp"

#include "live/adapter/command.hpp"
#include "live/cluster.hpp"
#include "live/seeds/subject_options.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::cli {
namespace {

using Words = std::vector<std::string>;

/// Returns the keys that --set accepts in any scenario. Each ends with "=".
Words set_keys() {
    scenario::Scenario scenario;
    scenario.swarm.emplace();
    Words keys;
    for (const auto& field : scenario::fields(scenario)) keys.push_back(field.key + "=");
    for (const auto id : properties::all_properties())
        keys.push_back(fmt::format("properties.{}=", properties::code_of(id)));
    return keys;
}

Words scenario_names() {
    Words names;
    for (const auto& file : harness::catalogue_files()) names.emplace_back(file.name);
    for (const char* folder : {"adversaries", "incidents"})
        for (const auto& file : harness::embedded_files(folder)) names.emplace_back(file.name);
    return names;
}

Words property_codes() {
    Words codes;
    for (const auto id : properties::all_properties()) codes.emplace_back(properties::code_of(id));
    return codes;
}

Words service_names() {
    Words names;
    for (const auto& service : harness::services()) names.push_back(service.name);
    return names;
}

void add_names(const CLI::Option& option, Words& names) {
    if (option.get_group().empty()) return;  // the help does not show it either
    for (const auto& name : option.get_lnames()) names.push_back("--" + name);
    for (const auto& name : option.get_snames()) names.push_back("-" + name);
}

/// Adds the options that take a value. The completion cannot guess these values.
void add_valued(const CLI::App& command, Words& names) {
    for (const CLI::Option* option : command.get_options())
        if (option->get_items_expected_max() > 0) add_names(*option, names);
}

/// Returns one arm of the shell's `case` statement for each command.
std::string arms(const std::vector<const CLI::App*>& commands,
                 std::string (*words_of)(const CLI::App&)) {
    std::string out;
    for (const CLI::App* command : commands)
        if (const std::string words = words_of(*command); !words.empty())
            out += fmt::format("        {}) {} ;;\n", command->get_name(), words);
    return out;
}

std::string options_arm(const CLI::App& command) {
    Words names;
    for (const CLI::Option* option : command.get_options()) add_names(*option, names);
    return fmt::format("options='{}'", joined(names, " "));
}

Words live_services() {
    Words names;
    for (const live::Service& service : live::services()) names.emplace_back(service.name);
    for (const std::string& name : adapter::server_names())
        if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
    return names;
}

std::string arguments_arm(const CLI::App& command) {
    const std::string& name = command.get_name();
    if (name == "list") return fmt::format("words='{}'", joined(list_groups(), " "));
    if (name == "compare") return fmt::format("words='{}'", joined(service_names(), " "));
    if (name == "live") return fmt::format("words='{}'", joined(live_services(), " "));
    if (name == "completion") return "words='bash zsh'";
    if (name == "show") return "words=$scenarios";
    if (name == "explain") return fmt::format("words='{}'", joined(property_codes(), " "));
    if (name == "replay" || name == "accept") return "files='!*.toml'";
    if (name == "check" || name == "data") return "files='!*'";
    if (name == "confirm") return "files='!*.toml'";
    if (name == "merge") return "files='*'";
    for (const CLI::Option* option : command.get_options())
        if (option->get_positional() && option->get_name().starts_with("scenario"))
            return "words=$scenarios files='!*.toml'";
    return "";
}

// Placeholders: {0} the name of the shell function, {1} the program, {2} commands, {3} scenarios,
// {4} keys of --set, {5} options with values, {6} options of each command, {7} arguments of each
// command, {8} situations of `live`, {9} its kinds of failure.
constexpr const char* script = R"(# Completion of {1} for bash, written by `{1} completion bash`.
_{0}_paths() {{
    local path
    compopt -o filenames 2>/dev/null
    while IFS= read -r path; do COMPREPLY+=("$path"); done < <(compgen "$@")
}}
_{0}() {{
    local word=${{COMP_WORDS[COMP_CWORD]}} before=${{COMP_WORDS[COMP_CWORD - 1]}}
    local commands='{2}'
    local scenarios='{3}'
    local command= options='--help --version --config --no-config' words= files= i
    COMPREPLY=()
    for ((i = 1; i < COMP_CWORD; i++)); do
        [[ " $commands " == *" ${{COMP_WORDS[i]}} "* ]] && command=${{COMP_WORDS[i]}} && break
    done
    case $before in
        --set)
            compopt -o nospace 2>/dev/null
            COMPREPLY=($(compgen -W '{4}' -- "$word"))
            return ;;
        --wire-codec) COMPREPLY=($(compgen -W 'on off' -- "$word")); return ;;
        --aim) COMPREPLY=($(compgen -W 'leader server holder client' -- "$word")); return ;;
        --workload) COMPREPLY=($(compgen -W 'counter election cron' -- "$word")); return ;;
        --situation | --expect)
            words='{8}'
            [[ $before == --expect && " ${{COMP_WORDS[*]}} " == *" --seeds "* ]] && words='{9}'
            COMPREPLY=($(compgen -W "$words" -- "$word"))
            return ;;
        --out | --to | --regressions)
            _{0}_paths -d -- "$word"
            return ;;
        --config | --json | --junit | --summary | --known | --rates | --baseline | --events | --history | --html | --markdown | --perfetto | --csv | --from | --plots | --pauses | --rtt | --disk | --outages | --partitions | --observed | --server | --password-file | --cacert | --cert | --key)
            _{0}_paths -f -- "$word"
            return ;;
        = | {5}) return ;;
    esac
    case $command in
{6}    esac
    if [[ $word == -* ]]; then
        COMPREPLY=($(compgen -W "$options" -- "$word"))
        return
    fi
    case $command in
        '') words=$commands ;;
{7}    esac
    COMPREPLY=($(compgen -W "$words" -- "$word"))
    if [[ -n $files ]]; then
        _{0}_paths -f -X "$files" -- "$word"
        _{0}_paths -d -S / -- "$word"
    fi
}}
)";

/// zsh ignores `compopt`. With `-o nospace`, it adds no space after a word, so this function adds
/// one.
constexpr const char* zsh_words = R"(_{0}_zsh() {{
    local word words=()
    _{0} "$@"
    for word in "${{COMPREPLY[@]}}"; do
        if [[ $word == *[=/] ]]; then words+=("$word"); else words+=("$word "); fi
    done
    COMPREPLY=("${{words[@]}}")
}}
complete -o nospace -F _{0}_zsh {1}
)";

}  // namespace

std::string completion(const CLI::App& app, const std::string& shell) {
    const auto commands = app.get_subcommands([](const CLI::App*) { return true; });
    Words names;
    Words valued;
    for (const CLI::App* command : commands) {
        names.push_back(command->get_name());
        add_valued(*command, valued);
    }
    std::sort(valued.begin(), valued.end());
    valued.erase(std::unique(valued.begin(), valued.end()), valued.end());
    std::erase_if(valued, [](const std::string& name) { return name == "--set"; });
    const std::string& program = harness::program_name();
    std::string function = program;
    std::replace_if(
        function.begin(), function.end(),
        [](char c) { return !(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9'); }, '_');
    // zsh can run the bash script with bashcompinit.
    const bool zsh = shell == "zsh";
    const std::string before =
        zsh ? "autoload -Uz +X compinit bashcompinit && compinit && bashcompinit\n" : "";
    const std::string after = zsh ? fmt::format(fmt::runtime(zsh_words), function, program)
                                  : fmt::format("complete -F _{} {}\n", function, program);
    return before +
           fmt::format(fmt::runtime(script), function, program, joined(names, " "),
                       joined(scenario_names(), " "), joined(set_keys(), " "),
                       joined(valued, " | "), arms(commands, options_arm),
                       arms(commands, arguments_arm), joined(adapter::situation_names(), " "),
                       joined(adapter::failure_names(), " ")) +
           after;
}

}  // namespace lockstep::cli
