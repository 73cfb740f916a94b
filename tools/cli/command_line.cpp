#include "tools/cli/command_line.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/engine/crash_trap.hpp"
#include "harness/explore/worker.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "support/text/text.hpp"
#include "tools/cli/help_layout.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/program.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <exception>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace {

using lockstep::harness::ExitCode;
namespace cli = lockstep::cli;
namespace harness = lockstep::harness;

constexpr const char* about =
    "Lockstep runs a distributed lock service in a simulated world, breaks that world\n"
    "on purpose, and checks whether the lock keeps its promises. Scenario and seed\n"
    "determine every bit of a run.";

constexpr const char* first_steps =
    "First steps:\n"
    "  lockstep gate                          may this change be merged?\n"
    "  lockstep run fencing-none --seed 7     why does this seed lose an update?\n"
    "  lockstep lease --pauses gc.log         which lease fits these pauses?\n"
    "  lockstep show pause-past-lease         a scenario to copy and change\n"
    "\n"
    "Exit codes: 0 as expected (also a violation that the scenario intends), 1 a\n"
    "property was violated, 2 bad input, 3 undecided (interrupted, out of time),\n"
    "4 inconclusive (the runs show neither a pass nor a failure).";

std::string about_unknown_command(const CLI::App& app, const std::string& word) {
    std::vector<std::string> names;
    for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; }))
        names.push_back(command->get_name());
    const std::string guess = lockstep::scenario::nearest(word, names);
    return fmt::format("no command is called '{}'; {} one of {}", word,
                       guess.empty() ? "expected" : "did you mean " + guess + "? Expected",
                       lockstep::joined(names));
}

/// Prints the reason and returns the exit code for bad input. `command` is the command whose help
/// is recommended; empty: the general help.
int refuse(const std::string& why, const std::string& command = "") {
    fmt::print(stderr, "{0}: {1} ({0} {2}--help says more)\n", harness::program_name(),
               lockstep::text::printable(why), command.empty() ? "" : command + " ");
    return static_cast<int>(ExitCode::BadInput);
}

/// Returns the command on the command line, or "" if none was recognised.
std::string command_in(const CLI::App& app) {
    const auto parsed = app.get_subcommands();
    return parsed.empty() ? "" : parsed.front()->get_name();
}

/// Recognises an option that belongs to `run`, or that is a key of scenarios. `known` has the
/// options of the command.
std::string advice_for(const std::string& option, const std::vector<std::string>& known) {
    const auto has = [&](const char* name) { return std::ranges::contains(known, name); };
    if (!has("--set") || (option == "--ttl" && has("--lease"))) return "";
    if (option == "--seed")
        return fmt::format("to run one seed, type: {} run SCENARIO --seed N{}",
                           harness::program_name(),
                           has("--seeds") ? ". Here, --seeds N says how many seeds to try" : "");
    std::string word = option.substr(std::min(option.find_first_not_of('-'), option.size()));
    std::ranges::replace(word, '-', '_');
    if (word == "lease") word = "ttl";
    if (word == "workers") word = "clients";
    for (const lockstep::scenario::Field& field : lockstep::scenario::fields({}))
        if (field.key == word || field.key.ends_with("." + word) || field.key == word + ".kind")
            return fmt::format("to change the scenario, type: --set {}=VALUE", field.key);
    return "";
}

/// Explains an unexpected argument. Suggests the option that the user may have meant.
std::string about_extras(const CLI::App& app) {
    const auto extras = app.remaining(true);
    const auto option =
        std::ranges::find_if(extras, [](const auto& word) { return word.starts_with('-'); });
    std::vector<std::string> names;
    std::vector<const CLI::App*> asked{&app};
    for (const CLI::App* command : app.get_subcommands()) asked.push_back(command);
    for (const CLI::App* at : asked)
        for (const CLI::Option* known : at->get_options())
            for (const auto& name : known->get_lnames()) names.push_back("--" + name);
    if (option == extras.end()) {
        const std::string extra = extras.empty() ? "" : extras.front();
        const bool is_number =
            !extra.empty() && extra.find_first_not_of("0123456789") == std::string::npos;
        for (const auto& [meant, fits] : {std::pair{"--seeds", is_number},
                                          {"--seed", is_number},
                                          {"--set", extra.contains('=')}})
            if (fits && std::ranges::contains(names, meant))
                return fmt::format("'{0}' was not expected; did you mean {1} {0}?", extra, meant);
        return fmt::format("'{}' was not expected", extra);
    }
    const std::string word = option->substr(0, option->find('='));
    // The user wrote an option of the command before the command.
    if (const auto command = command_in(app);
        !command.empty() && std::ranges::contains(names, word))
        return fmt::format("write {} after the command: {} {} ...", word, command, word);
    if (const std::string advice = advice_for(word, names); !advice.empty())
        return fmt::format("no option is called '{}'; {}", word, advice);
    return fmt::format("no option is called '{}'{}", word,
                       lockstep::scenario::did_you_mean(word, names));
}

/// Opens /dev/null for each standard stream that is closed. Otherwise the next opened file would
/// take its place. Standard output is opened for reading only. Writing to it then still fails, and
/// the program reports that its output is lost.
void open_standard_streams() {
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (::fcntl(fd, F_GETFD) >= 0 || errno != EBADF) continue;
        ::open("/dev/null", fd == STDERR_FILENO ? O_WRONLY : O_RDONLY);
    }
}

int dispatch(const cli::Program& program, int argc, char** argv) {
    cli::CommandLine line(about, first_steps);
    for (const cli::Heading& heading : program.headings)
        for (const auto add : heading.commands) {
            add(line);
            line.last().options->group(heading.title);
        }
    CLI::App& app = line.app();
    if (argc == 1) {
        fmt::print("{}", app.help());
        return static_cast<int>(ExitCode::BadInput);
    }
    // `help run` means `run --help`, and `help` alone means `--help`.
    std::string help = "--help";
    std::array<char*, 3> about_command{argv[0], argc > 2 ? argv[2] : help.data(), help.data()};
    if (std::string_view(argv[1]) == "help") {
        argc = std::min(argc, 3);
        argv = about_command.data();
    }
    if (argv[1][0] != '-' && line.find(argv[1]) == nullptr)
        return refuse(about_unknown_command(app, argv[1]));
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& e) {
        if (e.get_exit_code() == 0) return app.exit(e);
        // A required option may be missing because the user wrote it in a settings file, where it
        // has no effect. Check the file first, because its error explains this better.
        const bool lacks = dynamic_cast<const CLI::RequiredError*>(&e) != nullptr;
        if (const cli::Command* command = line.find(command_in(app)); lacks && command != nullptr)
            if (const auto done = line.apply_settings(*command); !done)
                return static_cast<int>(cli::bad_input(done.error()));
        const bool extras = dynamic_cast<const CLI::ExtrasError*>(&e) != nullptr;
        return refuse(extras ? about_extras(app) : e.what(), command_in(app));
    }
    const cli::Command& command = *line.find(command_in(app));
    if (command.hand_over != nullptr)
        if (const auto done = command.hand_over(argv); !done)
            return static_cast<int>(cli::bad_input(done.error()));
    if (const auto done = line.apply_settings(command); !done)
        return static_cast<int>(cli::bad_input(done.error()));
    if (command.prepare) command.prepare();
    return static_cast<int>(command.run());
}

}  // namespace

namespace lockstep::cli {

CommandLine::CommandLine(const std::string& about, const std::string& footer)
    : app_(about, harness::program_name()) {
    app_.footer(footer);
    app_.require_subcommand(1);
    app_.fallthrough();
    app_.set_version_flag("--version", version_text());
    app_.add_option("--config", config_, "File with default options (default lockstep.toml)");
    app_.add_flag("--no-config", no_config_, "Ignores lockstep.toml");
    app_.formatter(std::make_shared<HelpLayout>());
    app_.get_formatter()->column_width(26);
}

Command& CommandLine::add(const char* name, const char* about) {
    return commands_.emplace_back(Command{app_.add_subcommand(name, about)});
}

Command* CommandLine::find(const std::string& name) {
    for (Command& command : commands_)
        if (command.options->get_name() == name) return &command;
    return nullptr;
}

bool CommandLine::repeats_need_no_config(const Words* sets) {
    std::error_code code;
    const auto there = std::filesystem::symlink_status(harness::settings_file, code).type();
    if (there == std::filesystem::file_type::not_found) return false;
    if (no_config_ || app_.count("--config") > 0) return true;
    const Command* run = find("run");
    return sets != nullptr && sets->empty() && run != nullptr && run->options->count("--set") > 0;
}

void add_version(CommandLine& line) {
    Command& command = line.add("version", "Prints the version and details of the build");
    command.options->footer("Two programs with the same build hash print the same digests.");
    command.run = version;
    command.has_settings = false;
}

void add_absent(CommandLine& line, const char* name, const char* about) {
    Command& command = line.add(name, about);
    command.run = [name] {
        return bad_input(
            {fmt::format("this program has no `{0}`; type: script/run {0}", name), {}});
    };
}

}  // namespace lockstep::cli

int lockstep::cli::run_program(const Program& program, int argc, char** argv) {
    open_standard_streams();
    // With this signal ignored, a file that exceeds the size limit causes a write error, like a
    // full disk.
    ::signal(SIGXFSZ, SIG_IGN);
    try {
        const std::string_view path = argc > 0 ? argv[0] : "";
        if (program.begin != nullptr)
            if (const auto code = program.begin(argc, argv)) return *code;
        harness::begin_program(std::string(path.substr(path.rfind('/') + 1)));
        const int code = dispatch(program, argc, argv);
        // If a full disk cuts off a table, report an error. Otherwise the table would look
        // complete.
        if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
        fmt::print(stderr, "lockstep: the output could not be written: {}\n", std::strerror(errno));
        const bool outranks_undecided = code == static_cast<int>(ExitCode::Violated) ||
                                        code == static_cast<int>(ExitCode::BadInput);
        return outranks_undecided ? code : static_cast<int>(ExitCode::Undecided);
    } catch (const harness::NoWorker& e) {
        fmt::print(stderr, "{}: {}\n", harness::program_name(), e.what());
        return static_cast<int>(ExitCode::Undecided);
    } catch (const std::bad_alloc& e) {
        const bool is_named = dynamic_cast<const harness::OutOfMemory*>(&e) != nullptr;
        std::fprintf(
            stderr,
            "lockstep: %s, so there is no verdict.\n"
            "Use fewer --jobs, or a shorter run (--until, or a lower run.faults_for). With "
            "--html,\n--perfetto, --events, --history or --verbose, a run keeps all its events.\n",
            is_named ? e.what() : "out of memory");
        return static_cast<int>(ExitCode::Undecided);
    } catch (const std::system_error& e) {  // fmt reports a full disk this way
        fmt::print(stderr, "lockstep: the output could not be written: {}\n", e.what());
        return static_cast<int>(ExitCode::Undecided);
    } catch (const std::exception& e) {
        fmt::print(stderr, "lockstep: internal error: {}\n", e.what());
        return static_cast<int>(ExitCode::Inconclusive);
    }
}
