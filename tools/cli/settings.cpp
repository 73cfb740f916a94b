#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tools/cli/command_line.hpp"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <string>
#include <vector>

namespace lockstep::cli {
namespace {

using scenario::Setting;
using scenario::Shape;

constexpr const char* not_for_files[] = {"help",   "help-all",  "version",
                                         "config", "no-config", "scenario"};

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

std::string unknown(CommandLine& line, const std::string& name) {
    std::vector<std::string> keys;
    for (const Command& command : line.commands())
        for (const auto& key : command.has_settings ? keys_of(*command.options) : Words())
            if (!std::ranges::contains(keys, key)) keys.push_back(key);
    return fmt::format(
        "no option has this name{} Expected {}, or a table with the name of a command",
        scenario::did_you_mean(name, keys), joined(keys));
}

/// Returns the options that the key sets. The error says why there are none.
Result<std::vector<CLI::Option*>> options_for(CommandLine& line, const Setting& setting) {
    const std::string& key = setting.field.key;
    const bool is_boolean = setting.field.shape == Shape::Boolean;
    const auto refuse = [&key](const std::string& why) {
        return Error{fmt::format("{}: {}", key, why), {}};
    };
    std::vector<CLI::Option*> options;
    const auto dot = key.find('.');
    if (dot == std::string::npos) {
        for (const Command& command : line.commands()) {
            if (!command.has_settings || std::ranges::contains(command.own_keys, key)) continue;
            if (CLI::Option* option = option_of(*command.options, key)) options.push_back(option);
        }
        if (options.empty()) return refuse(unknown(line, key));
        // A name can be a flag for one command and take a file for another. Set only the options
        // that fit the value.
        std::vector<CLI::Option*> fitting;
        std::copy_if(options.begin(), options.end(), std::back_inserter(fitting),
                     [&](const CLI::Option* o) { return is_flag(*o) == is_boolean; });
        return fitting.empty() ? options : fitting;
    }
    const Command* found = line.find(key.substr(0, dot));
    if (found == nullptr || !found->has_settings)
        return refuse(fmt::format("no command with settings is called '{}'", key.substr(0, dot)));
    CLI::App* command = found->options;
    CLI::Option* option = option_of(*command, key.substr(dot + 1));
    if (option == nullptr)
        return refuse(fmt::format("{} has no such option; expected {}", command->get_name(),
                                  joined(keys_of(*command))));
    return std::vector<CLI::Option*>{option};
}

std::optional<std::string> apply(CommandLine& line, const Setting& setting) {
    const auto options = options_for(line, setting);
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

/// The origins of the options that have no value yet.
std::vector<Origin*> open_origins(CommandLine& line) {
    std::vector<Origin*> open;
    for (const Command& command : line.commands())
        for (const auto& [option, origin] : command.origins)
            if (command.options->count(option) == 0) open.push_back(origin);
    return open;
}

}  // namespace

Result<void> CommandLine::apply_settings(const Command& command) {
    if (no_config_ || !command.has_settings) return {};
    const std::string& path = config_;
    std::error_code code;
    // A symbolic link without a target counts as a file: the user wanted it to be read.
    const auto there = std::filesystem::symlink_status(path, code).type();
    if (app_.count("--config") == 0 && there == std::filesystem::file_type::not_found) return {};
    const auto loaded = scenario::load_settings(path);
    if (!loaded) return loaded.error();
    // Apply the tables first, because they have priority over the keys at the top.
    for (const bool in_table : {true, false})
        for (const Setting& setting : loaded.value()) {
            if ((setting.field.key.contains('.')) != in_table) continue;
            const std::vector<Origin*> before = open_origins(*this);
            if (const auto why = apply(*this, setting)) return Error{*why, path, setting.line};
            const std::vector<Origin*> after = open_origins(*this);
            for (Origin* origin : before)
                if (!std::ranges::contains(after, origin)) *origin = {path, setting.line};
        }
    return {};
}

}  // namespace lockstep::cli
