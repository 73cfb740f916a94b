// Runs one scenario of the catalogue and tells what happened, like `lockstep run`. script/run
// builds this program first, because it needs only a part of the code.
#include "tools/repro/story/story.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "harness/verdict/result_lines.hpp"
#include "harness/verdict/run_text.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "support/text/text.hpp"

#include <string>
#include <unistd.h>

int main(int argc, char** argv) {
    using namespace lockstep;
    const auto scenario = harness::load_scenario(argc > 1 ? argv[1] : "pause-past-lease", {});
    if (!scenario) {
        fmt::print(stderr, "story: {}\n", scenario.error().message);
        return 2;
    }
    constexpr std::uint64_t seed = 1;
    harness::RunOptions options;
    options.keep_log = true;
    const harness::Outcome outcome = harness::run(scenario.value(), seed, options);
    const auto demands = harness::demands_of(scenario.value(), seed);
    const auto printing = text::printing_for(STDOUT_FILENO, false);
    repro::StoryOptions story;
    story.is_short = true;
    story.paint = printing.paint;
    story.width = printing.width;
    const std::string& about = scenario.value().story;
    fmt::print("{}\n  {}\n\n{}\n{}", scenario.value().name, about.substr(0, about.find('\n')),
               repro::tell_story(outcome, harness::resolve(scenario.value(), seed).plan, story),
               harness::verdict_text(outcome, demands.value(), printing,
                                     harness::subject_and_client({&scenario.value(), 1})));
    return static_cast<int>(exit_code(harness::verdict_of(outcome, demands.value())));
}
