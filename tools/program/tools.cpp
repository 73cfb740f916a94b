// The program `lockstep`: all tools and all services.
#include "extras/advisor/command/commands.hpp"
#include "extras/compare/command/commands.hpp"
#include "extras/history/command/commands.hpp"
#include "extras/real/live/command/commands.hpp"
#include "extras/real/verify/command/commands.hpp"
#include "harness/built_in.hpp"
#include "tools/program/lockstep.hpp"
#include "tools/program/services/all_services.hpp"
#include "tools/program/uses.hpp"

#include <optional>

namespace lockstep::cli {
namespace {

std::optional<int> begin_lockstep(int argc, char** argv) {
    if (const auto code = run_child_of_live(argc, argv)) return code;
    services::add_all_services();
    return std::nullopt;
}

}  // namespace
}  // namespace lockstep::cli

int lockstep::cli_main(int argc, char** argv) {
    const cli::Heading leases{"Choose a lease",
                              {cli::add_lease, cli::add_advice, cli::add_data, cli::add_probe}};
    const cli::Heading other_locks{"Test your program, or other locks",
                                   {cli::add_verify, cli::add_compare, cli::add_live,
                                    cli::add_files_of_verify, cli::add_check}};
    return cli::run_program({cli::headings_with(leases, other_locks), cli::begin_lockstep}, argc,
                            argv);
}
