#pragma once

#include "core/base/result.hpp"
#include "harness/verdict/run_text.hpp"
#include "tools/cli/commands.hpp"

#include <CLI/CLI.hpp>

#include <any>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

/// The command line, to which each tool adds its commands.
namespace lockstep::cli {

using Words = std::vector<std::string>;

/// What the shell offers for a command. It gets the options, and those that take a FILE or a DIR,
/// from the parser.
struct Completions {
    Words (*words)() = nullptr;  ///< that may be arguments
    bool scenarios = false;      ///< the names of all scenarios may be arguments
    std::string files{};         ///< a pattern for `compgen -X`; empty: no file is an argument
    Words file_options{};        ///< further options that take files
    /// Further arms of bash's `case` for the option before the word. Each sets `words`.
    std::vector<std::pair<std::string, std::string>> (*values)() = nullptr;
};

struct Command {
    CLI::App* options = nullptr;
    std::any arguments{};
    std::function<ExitCode()> run{};
    /// May replace this process by another program, before the settings file is read.
    Result<void> (*hand_over)(char** argv) = nullptr;
    /// Runs after all options and settings are known.
    std::function<void()> prepare{};
    /// False if it only prints information, so that it works even if the settings file has errors.
    bool has_settings = true;
    /// These keys mean something else for other commands, so they count only in its own table.
    Words own_keys{};
    /// Options whose values are checked later. Their errors must give the place in the file.
    std::vector<std::pair<std::string, Origin*>> origins{};
    Completions completions{};
};

class CommandLine {
public:
    CommandLine(const std::string& about, const std::string& footer);

    /// Adds a command, which is `last()` until the next one. Its options fill the returned value.
    template <class Arguments>
    Arguments& add(const char* name, const char* about, ExitCode (*run)(const Arguments&)) {
        Command& command = add(name, about);
        auto& arguments = command.arguments.emplace<Arguments>();
        command.run = [run, &arguments] { return run(arguments); };
        return arguments;
    }
    Command& add(const char* name, const char* about);
    Command& last() { return commands_.back(); }

    /// Lets `run` do the work of another tool's command, if that has been added, for the arguments
    /// to which it `applies`.
    template <class Arguments>
    void take_over(const char* name, bool (*applies)(const Arguments&),
                   ExitCode (*run)(const Arguments&)) {
        Command* command = find(name);
        if (command == nullptr) return;
        command->run = [applies, run, usual = std::move(command->run),
                        &arguments = std::any_cast<Arguments&>(command->arguments)] {
            return applies(arguments) ? run(arguments) : usual();
        };
    }

    /// Returns nullptr if there is no such command.
    Command* find(const std::string& name);
    std::deque<Command>& commands() { return commands_; }
    CLI::App& app() { return app_; }
    /// The path of the settings file, which need not exist. Empty with --no-config.
    std::string settings_path() const { return no_config_ ? "" : config_; }

    /// Reports print a `lockstep run` command that repeats a run. Returns true if that command
    /// needs
    /// --no-config, because lockstep.toml would change the run. Pass `sets` if the reporting
    /// command can have other values of --set than `run`.
    bool repeats_need_no_config(const Words* sets = nullptr);

    /// Reads the settings file, if the command has settings. Its values apply to options that the
    /// command line does not give. A key at the top of the file applies to every command with such
    /// an option. A key in a table applies only to the command of that name, and has priority. A
    /// missing file is an error only if --config names it.
    Result<void> apply_settings(const Command& command);

private:
    CLI::App app_;
    std::deque<Command> commands_;
    std::string config_ = harness::settings_file;
    bool no_config_ = false;
};

}  // namespace lockstep::cli
