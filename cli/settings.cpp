#include "cli/parser.hpp"
#include "core/base/joined.hpp"
#include "scenarios/scenario_toml.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::cli {
namespace {

using scenario::Setting;
using scenario::Shape;

constexpr const char* not_for_files[] = {"help", "help-all", "version", "config", "no-config"};

std::vector<CLI::App*> commands_of(CLI::App& app) {
    return app.get_subcommands([](const CLI::App* c) { return has_settings(c->get_name()); });
}

/// Returns the command's option with this name, or null if a settings file may not set it.
CLI::Option* option_of(CLI::App& command, const std::string& name) {
    if (std::find(std::begin(not_for_files), std::end(not_for_files), name) !=
        std::end(not_for_files))
        return nullptr;
    CLI::Option* option = command.get_option_no_throw("--" + name);
    if (option == nullptr) option = command.get_option_no_throw(name);
    // A required option must always be on the command line, so the file cannot set it.
    return option != nullptr && option->get_required() ? nullptr : option;
}

/// Returns the option's key in a settings file.
std::string key_of(const CLI::Option& option) {
    const auto& longs = option.get_lnames();
    return longs.empty() ? option.get_name() : longs.front();
}

std::vector<std::string> keys_of(CLI::App& command) {
    std::vector<std::string> keys;
    for (const CLI::Option* option : command.get_options())
        if (option_of(command, key_of(*option)) != nullptr) keys.push_back(key_of(*option));
    return keys;
}

bool is_flag(const CLI::Option& option) {
    return option.get_items_expected_max() == 0;
}

/// Sets the option. Returns the reason if the option does not accept the value.
std::optional<std::string> set(CLI::Option& option, const Setting& setting) {
    const auto& [field, line, words] = setting;
    const bool flag = is_flag(option);
    if (flag != (field.shape == Shape::Boolean))
        return flag ? "expected true or false" : "true and false are not allowed";
    if (field.shape == Shape::List && option.get_items_expected_max() <= 1)
        return "a list is not allowed";
    try {
        if (field.shape != Shape::List) option.add_result(field.value);
        for (const auto& word : words) option.add_result(word);
        option.run_callback();
    } catch (const CLI::Error& error) {
        // The message starts with the option's name. Remove it, because the caller prints the key.
        const std::string why = error.what();
        const std::string name = "--" + key_of(option) + ": ";
        return why.starts_with(name) ? why.substr(name.size()) : why;
    }
    return std::nullopt;
}

std::string unknown(CLI::App& app, const std::string& name) {
    std::vector<std::string> keys;
    for (CLI::App* command : commands_of(app))
        for (const auto& key : keys_of(*command))
            if (std::find(keys.begin(), keys.end(), key) == keys.end()) keys.push_back(key);
    return fmt::format(
        "no option has this name{} Expected {}, or a table with the name of a command",
        scenario::did_you_mean(name, keys), joined(keys));
}

/// Returns the options that the key sets. The error says why there are none.
Result<std::vector<CLI::Option*>> options_for(CLI::App& app, const Setting& setting) {
    const std::string& key = setting.field.key;
    const bool is_boolean = setting.field.shape == Shape::Boolean;
    const auto refuse = [&key](const std::string& why) {
        return Error{fmt::format("{}: {}", key, why), {}};
    };
    std::vector<CLI::Option*> options;
    const auto dot = key.find('.');
    if (dot == std::string::npos) {
        for (CLI::App* command : commands_of(app)) {
            // For `probe`, `out` is the output file. For the other commands, it is the folder for
            // results.
            if (key == "out" && command->get_name() == "probe") continue;
            // Outside of [compare], `lease` is the range that the command `lease` tries.
            if (key == "lease" && command->get_name() == "compare") continue;
            // A repro already contains the settings with which it was found.
            const std::string& name = command->get_name();
            if (key == "set" && (name == "replay" || name == "confirm")) continue;
            // Seeds change what `live` does, so they count only in [live].
            if (name == "live" && (key == "seeds" || key == "seed")) continue;
            if (CLI::Option* option = option_of(*command, key)) options.push_back(option);
        }
        if (options.empty()) return refuse(unknown(app, key));
        // A name can be a flag for one command and take a file for another. Set only the options
        // that fit the value.
        std::vector<CLI::Option*> fitting;
        std::copy_if(options.begin(), options.end(), std::back_inserter(fitting),
                     [&](const CLI::Option* o) { return is_flag(*o) == is_boolean; });
        return fitting.empty() ? options : fitting;
    }
    const auto commands = commands_of(app);
    const auto found = std::find_if(commands.begin(), commands.end(), [&](const CLI::App* c) {
        return c->get_name() == key.substr(0, dot);
    });
    if (found == commands.end())
        return refuse(fmt::format("no command with settings is called '{}'", key.substr(0, dot)));
    CLI::App* command = *found;
    CLI::Option* option = option_of(*command, key.substr(dot + 1));
    if (option == nullptr)
        return refuse(fmt::format("{} has no such option; expected {}", command->get_name(),
                                  joined(keys_of(*command))));
    return std::vector<CLI::Option*>{option};
}

std::optional<std::string> apply(CLI::App& app, const Setting& setting) {
    const auto options = options_for(app, setting);
    if (!options) return options.error().message;
    for (CLI::Option* option : options.value()) {
        if (option->count() > 0) continue;
        const auto why = set(*option, setting);
        if (!why) continue;
        const bool says_what = why->starts_with("found ") || why->starts_with("'");
        return says_what
                   ? fmt::format("{}: {}", setting.field.key, *why)
                   : fmt::format("{}: found {}; {}", setting.field.key, setting.field.value, *why);
    }
    return std::nullopt;
}

/// Lists whose values are checked only when scenarios are loaded. Their errors must give the place
/// in the settings file.
struct Listed {
    const char* command;
    const char* option;
    Origin& (*origin)(Arguments&);
};
constexpr std::array<Listed, 9> listed{{
    {"run", "--set", [](Arguments& a) -> Origin& { return a.run.sets_from; }},
    {"explore", "--set", [](Arguments& a) -> Origin& { return a.explore.sets_from; }},
    {"digest", "--set", [](Arguments& a) -> Origin& { return a.digest.sets_from; }},
    {"pinpoint", "--set", [](Arguments& a) -> Origin& { return a.pinpoint.sets_from; }},
    {"shrink", "--set", [](Arguments& a) -> Origin& { return a.shrink.sets_from; }},
    {"gate", "--set", [](Arguments& a) -> Origin& { return a.gate.sets_from; }},
    {"explore", "scenarios", [](Arguments& a) -> Origin& { return a.explore.scenarios_from; }},
    {"gate", "scenarios", [](Arguments& a) -> Origin& { return a.gate.scenarios_from; }},
    {"digest", "scenarios", [](Arguments& a) -> Origin& { return a.digest.scenarios_from; }},
}};
using Given = std::array<bool, listed.size()>;

Given said(CLI::App& app) {
    Given all{};
    for (std::size_t i = 0; i < listed.size(); ++i)
        all.at(i) = app.get_subcommand(listed.at(i).command)->count(listed.at(i).option) > 0;
    return all;
}

/// Stores the place in the settings file for each list that the last setting filled.
void remember_origin(CLI::App& app, Arguments& arguments, const Given& before,
                     const Origin& origin) {
    const Given now = said(app);
    for (std::size_t i = 0; i < listed.size(); ++i)
        if (now.at(i) && !before.at(i)) listed.at(i).origin(arguments) = origin;
}

}  // namespace

bool has_settings(const std::string& command) {
    return !command.empty() && command != "list" && command != "show" && command != "explain" &&
           command != "merge" && command != "completion" && command != "version";
}

std::optional<Error> apply_settings(CLI::App& app, Arguments& arguments, bool demanded) {
    const std::string& path = arguments.config;
    std::error_code code;
    // A symbolic link without a target counts as a file: the user wanted it to be read.
    const auto there = std::filesystem::symlink_status(path, code).type();
    if (!demanded && there == std::filesystem::file_type::not_found) return std::nullopt;
    const bool out_is_said = app.get_subcommand("explore")->count("--out") > 0 &&
                             app.get_subcommand("explore")->count("--no-out") == 0;
    const auto loaded = scenario::load_settings(path);
    if (!loaded) return loaded.error();
    // Apply the tables first, because they have priority over the keys at the top.
    for (const bool in_table : {true, false})
        for (const Setting& setting : loaded.value()) {
            if ((setting.field.key.find('.') != std::string::npos) != in_table) continue;
            const Given before = said(app);
            if (const auto why = apply(app, setting)) return Error{*why, path, setting.line};
            remember_origin(app, arguments, before, {path, setting.line});
        }
    if (out_is_said) arguments.explore.no_out = false;
    return std::nullopt;
}

void prepare_repeats(const CLI::App& app, Arguments& arguments) {
    std::error_code code;
    const auto there = std::filesystem::symlink_status(harness::settings_file, code).type();
    if (there == std::filesystem::file_type::not_found) return;
    const bool read = !arguments.no_config && app.count("--config") == 0;
    // `run` reads the settings file, too. So the printed command needs --no-config if the file
    // would change the run.
    arguments.run.reproduce_without_config = !read;
    arguments.compare.reproduce_without_config = !read;
    arguments.explore.reproduce_without_config =
        !read || (arguments.explore.sets.empty() && !arguments.run.sets.empty());
    arguments.gate.reproduce_without_config =
        !read || (arguments.gate.sets.empty() && !arguments.run.sets.empty());
}

}  // namespace lockstep::cli
