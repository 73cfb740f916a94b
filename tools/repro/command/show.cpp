#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "tools/cli/input.hpp"
#include "tools/repro/command/commands.hpp"

namespace lockstep::repro::command {

ExitCode show(const ShowArguments& arguments) {
    const auto text = harness::text_of_built_in(arguments.scenario);
    if (!text) return cli::bad_input(text.error());
    fmt::print("{}", text.value());
    return ExitCode::AsExpected;
}

}  // namespace lockstep::repro::command
