// The program with which script/run shows the three uses. It has only their commands and the
// service `raft`. For anything else, it lets script/run build the whole program, which takes its
// place.
#include "harness/built_in.hpp"
#include "scenarios/fault_file.hpp"
#include "tools/program/uses.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string>
#include <string_view>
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

/// Returns only in a worker process, or if script/run has not started this program.
void hand_over() {
    char* script = std::getenv("LOCKSTEP_BUILD_REST");
    if (script == nullptr || ::getpid() != start().process) return;
    std::string option = "--rest";
    std::vector<char*> words{script, option.data()};
    words.insert(words.end(), start().words.begin(), start().words.end());
    words.push_back(nullptr);
    ::execv(script, words.data());
    std::perror(script);
    std::_Exit(125);  // as script/run does if the build fails
}

bool is_repro_of_live(const std::string& word) {
    return word.ends_with(".toml") && lockstep::scenario::is_repro_of_programs(word);
}

bool is_for_this_program(std::span<char*> arguments) {
    constexpr std::array<std::string_view, 6> others{"compare", "live", "check",
                                                     "merge",   "list", "completion"};
    return std::ranges::find_first_of(arguments, others) == arguments.end() &&
           std::ranges::none_of(arguments, is_repro_of_live);
}

/// Lets the help be that of the whole program.
lockstep::cli::Heading other_locks() {
    using lockstep::cli::add_absent, lockstep::cli::CommandLine;
    return {"Test other locks",
            {[](CommandLine& line) {
                 add_absent(line, "compare", "Shows which trouble the known lock services survive");
             },
             [](CommandLine& line) {
                 add_absent(line, "live", "Tests a real lock service or library on this machine");
             },
             [](CommandLine& line) {
                 add_absent(line, "check", "Judges a recorded history of a real service");
             }}};
}

}  // namespace

int main(int argc, char** argv) {
    namespace cli = lockstep::cli;
    start() = {{argv, static_cast<std::size_t>(argc)}, ::getpid()};
    if (argc > 1 && !is_for_this_program(start().words.subspan(1))) hand_over();
    lockstep::harness::on_unknown_service(hand_over);
    return cli::run_program({cli::headings_with(other_locks())}, argc, argv);
}
