// Tells the files of `live` from those of other tools, and its child processes from commands.
#include "extras/real/engine/drivers/job.hpp"
#include "extras/real/live/command/hand_over.hpp"
#include "extras/real/live/command/live_seeds.hpp"
#include "extras/real/live/own/guest.hpp"
#include "scenarios/format/fault_file.hpp"
#include "tools/cli/input.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <system_error>

namespace lockstep::real::live::command {

bool merges_seeds(const gate::command::MergeArguments& arguments) {
    const auto is_json = [](const std::string& path) {
        std::error_code unknown;
        if (std::filesystem::is_directory(path, unknown)) return false;
        return path.ends_with(".json") || (std::filesystem::is_regular_file(path, unknown) &&
                                           std::ifstream(path).peek() == '{');
    };
    return std::ranges::any_of(arguments.directories, is_json);
}

bool replays_programs(const repro::command::ReplayArguments& arguments) {
    return scenario::is_repro_of_programs(arguments.file);
}

bool shrinks_programs(const repro::command::ShrinkArguments& arguments) {
    return scenario::is_repro_of_programs(cli::path_of(arguments.scenario));
}

std::optional<int> run_child_of_live(int argc, char** argv) {
    const std::string_view path = argc > 0 ? argv[0] : "";
    if (is_job(path)) return run_job(path);
    if (argc != 3 || argv[1] != guest_option) return std::nullopt;
    if (const auto done = hand_over_live(argv); !done)
        return static_cast<int>(cli::bad_input(done.error()));
    return run_guest();
}

}  // namespace lockstep::real::live::command
