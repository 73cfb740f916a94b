// The program `lockstep`: all tools and all services.
#include "extras/advisor/command/commands.hpp"
#include "extras/compare/command/commands.hpp"
#include "extras/history/command/commands.hpp"
#include "extras/real/live/command/commands.hpp"
#include "extras/real/verify/command/commands.hpp"
#include "harness/services/built_in.hpp"
#include "tools/program/lockstep.hpp"
#include "tools/program/services/all_services.hpp"
#include "tools/program/uses.hpp"

#include <optional>

namespace lockstep::program {
namespace {

std::optional<int> begin_lockstep(int argc, char** argv) {
    if (const auto code = real::live::command::run_child_of_live(argc, argv)) return code;
    add_all_services();
    return std::nullopt;
}

}  // namespace
}  // namespace lockstep::program

int lockstep::cli_main(int argc, char** argv) {
    const cli::Heading leases{
        "Choose a lease",
        {lockstep::lease::command::add_lease, lockstep::advisor::command::add_advice,
         lockstep::advisor::command::add_data, lockstep::advisor::command::add_probe}};
    const cli::Heading other_locks{
        "Test your program, or other locks",
        {lockstep::real::verify::command::add_verify, lockstep::compare::command::add_compare,
         lockstep::real::live::command::add_live,
         lockstep::real::verify::command::add_files_of_verify,
         lockstep::history::command::add_check}};
    return cli::run_program(
        {lockstep::program::headings_with(leases, other_locks), program::begin_lockstep}, argc,
        argv);
}
