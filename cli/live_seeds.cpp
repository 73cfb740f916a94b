#include "cli/live_seeds.hpp"

#include "cli/input.hpp"

namespace lockstep::cli {

bool draws_episodes(const LiveArguments& arguments) {
    const adapter::Arguments& library = arguments.library;
    return library.simulate && !arguments.names_fault && library.situations.empty() &&
           (library.seed || arguments.exploring.seeds);
}

ExitCode live_seeds(const LiveArguments&) {
    return bad_input(error_of("this build cannot explore real programs"));
}

}  // namespace lockstep::cli
