// The program with which script/run shows the three uses. It has only their commands and the
// service `raft`. For anything else, it lets script/run build the whole program, which takes its
// place.
#include "harness/services/built_in.hpp"
#include "scenarios/format/fault_file.hpp"
#include "tools/cli/input.hpp"
#include "tools/program/uses.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace {

struct Start {
    std::span<char*> words;
    pid_t process = 0;
};
Start& start() {
    static Start only;
    return only;
}

/// Returns the script of the checkout in whose build folder this program lies, or "".
std::string script_of_checkout() {
    namespace fs = std::filesystem;
    std::error_code code;
    fs::path folder = fs::read_symlink("/proc/self/exe", code).parent_path();
    if (folder.filename() == "first") folder = folder.parent_path();
    const fs::path script = folder.parent_path().parent_path() / "script" / "run";
    const bool is_checkout = fs::exists(folder / "build.ninja", code) && fs::exists(script, code);
    return is_checkout ? script.string() : "";
}

/// Returns only in a worker process, or if this program was copied out of its checkout.
void hand_over() {
    std::string script = script_of_checkout();
    if (script.empty() || ::getpid() != start().process) return;
    std::string option = "--rest";
    std::vector<char*> words{script.data(), option.data()};
    words.append_range(start().words);
    words.push_back(nullptr);
    ::execv(script.c_str(), words.data());
    std::perror(script.c_str());
    std::_Exit(125);  // as script/run does if the build fails
}

bool is_repro_of_live(const std::string& word) {
    return word.ends_with(".toml") && lockstep::scenario::is_repro_of_programs(word);
}

bool is_for_this_program(std::span<char*> arguments) {
    constexpr std::array<std::string_view, 8> others{"data", "probe", "verify", "compare",
                                                     "live", "check", "merge",  "completion"};
    constexpr std::array<std::string_view, 2> all_services{"list", "services"};
    return std::ranges::find_first_of(arguments, others) == arguments.end() &&
           std::ranges::search(arguments, all_services).empty() &&
           std::ranges::none_of(arguments, is_repro_of_live);
}

lockstep::cli::ExitCode hand_advice_over(
    const lockstep::lease::command::LeaseArguments& /*arguments*/) {
    hand_over();
    return lockstep::cli::bad_input(
        {"this program gives no advice from logs; type: script/run lease", {}});
}

// These two let the help be that of the whole program.
lockstep::cli::Heading leases() {
    using lockstep::cli::add_absent, lockstep::cli::CommandLine;
    return {"Choose a lease",
            {lockstep::lease::command::add_lease,
             [](CommandLine& line) { give_advice_with(line, hand_advice_over); },
             [](CommandLine& line) {
                 add_absent(line, "data", "Summarises logs of pauses, latencies and disks");
             },
             [](CommandLine& line) {
                 add_absent(line, "probe", "Measures this machine's pauses and network latency");
             }}};
}

lockstep::cli::Heading other_locks() {
    using lockstep::cli::add_absent, lockstep::cli::CommandLine;
    return {"Test your program, or other locks",
            {[](CommandLine& line) {
                 add_absent(line, "verify", "Tries faults at each request of your own program");
             },
             [](CommandLine& line) {
                 add_absent(line, "compare", "Shows which faults the known lock services survive");
             },
             [](CommandLine& line) {
                 add_absent(line, "live", "Tests a real lock service or library on this machine");
             },
             [](CommandLine& line) {
                 add_absent(line, "check", "Checks a recorded history of a real service");
             }}};
}

}  // namespace

int main(int argc, char** argv) {
    namespace cli = lockstep::cli;
    start() = {{argv, static_cast<std::size_t>(argc)}, ::getpid()};
    if (argc > 1 && !is_for_this_program(start().words.subspan(1))) hand_over();
    // These only look at the scenarios of other services, and need none of their code.
    constexpr std::array<std::string_view, 2> look_ups{"list", "explain"};
    if (std::ranges::find_first_of(start().words, look_ups) == start().words.end())
        lockstep::harness::on_unknown_service(hand_over);
    return cli::run_program({lockstep::program::headings_with(leases(), other_locks())}, argc,
                            argv);
}
