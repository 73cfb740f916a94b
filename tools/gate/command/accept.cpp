#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "support/posix/whole_file.hpp"
#include "tools/cli/input.hpp"
#include "tools/gate/checkout.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/repro/never_passes.hpp"
#include "tools/repro/repro.hpp"

#include <algorithm>
#include <filesystem>

namespace lockstep::gate::command {
namespace {

namespace fs = std::filesystem;
using repro::Replay;
using repro::Repro;

bool is_name(const std::string& name) {
    const auto good = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '-' || c == '_' || c == '.';
    };
    return !name.empty() && name.front() != '.' && std::ranges::all_of(name, good);
}

/// Accepts only a repro whose replay fails again or holds. Otherwise a passing regression could
/// mean that the bug is fixed, or that a fault misses its target.
Result<void> refuse(const Replay& replay, const std::string& file) {
    if (replay.untrustworthy)
        return Error{
            "this program wrote the repro, but now computes another digest; run `lockstep replay` "
            "first",
            file};
    if (replay.result == Replay::Result::FailsOtherwise)
        return Error{
            fmt::format(
                "the repro now fails in another way: {}; fix this failure first, or shrink it",
                repro::to_string(replay.found.front())),
            file};
    if (replay.result == Replay::Result::InDoubt)
        return Error{"the repro is inconclusive: " + repro::first_doubt_text(replay.outcome), file};
    if (replay.result == Replay::Result::NoLongerExercises)
        return Error{fmt::format("the repro no longer exercises its failure: {} missed its target; "
                                 "correct this fault",
                                 replay.missed.empty() ? "a fault" : replay.missed.front()),
                     file};
    return {};
}

/// Returns the nearest folder of regressions. A new one belongs at the top of the checkout, where
/// each gate finds it.
fs::path usual_folder() {
    const auto folders = paths_up_to_top(default_regressions);
    for (const fs::path& folder : folders)
        if (std::error_code code; fs::is_directory(folder, code)) return folder;
    return folders.back();
}

}  // namespace

ExitCode accept(const AcceptArguments& arguments) {
    auto loaded = repro::load_repro(arguments.file);
    if (!loaded) return cli::bad_input(loaded.error());
    Repro& repro = loaded.value();
    std::string name =
        arguments.name.empty() ? fs::path(arguments.file).filename().string() : arguments.name;
    if (!name.ends_with(".toml")) name += ".toml";
    if (!is_name(name))
        return cli::bad_input(Error{
            fmt::format("--name: found '{}'; expected letters, digits, dots, - and _", name), {}});
    const fs::path to = (arguments.to.empty() ? usual_folder() : fs::path(arguments.to)) / name;
    // Accepting a regression again writes it for this release.
    if (fs::exists(to) && !fs::equivalent(to, arguments.file))
        return cli::bad_input({"exists already; choose another --name", to.string()});
    const Replay replay = repro::replay_any_seed(repro);
    if (const auto checked = refuse(replay, arguments.file); !checked)
        return cli::bad_input(checked.error());
    if (replay.retimed) repro.scenario = *replay.retimed;
    if (replay.result == Replay::Result::FailsAgain)
        if (const std::string why = repro::why_it_never_passes(repro, replay.outcome); !why.empty())
            return cli::bad_input(
                {fmt::format("every gate would fail with this repro, because {}; change that "
                             "setting, or add [[expect]] with violated = \"{}\" to keep the "
                             "failure as an example",
                             why, properties::code_of(*repro.fingerprint.property)),
                 arguments.file});
    if (!arguments.story.empty()) repro.scenario.story = arguments.story;
    if (repro.scenario.story.empty())
        return cli::bad_input({"has no story; describe the failure with --story", arguments.file});
    repro.scenario.name = scenario::name_of_file(name);
    // The bug may have been fixed since the repro was written. Then the old digest belongs to the
    // failing run.
    const auto original = repro.original;
    repro = repro::make_repro(repro.scenario, replay.outcome, repro.fingerprint);
    repro.original = original;
    std::error_code ignored;  // writing the file reports it
    fs::create_directories(to.parent_path(), ignored);
    if (const auto done = posix::write_whole(to, repro::to_toml(repro)); !done)
        return cli::bad_input(done.error());
    fmt::print("{}: accepted\n", to.string());
    if (replay.result == Replay::Result::FailsAgain && !repro::is_intended(repro))
        fmt::print(
            "  the repro still fails ({}); tests and gates will fail until the bug is fixed\n",
            repro::to_string(repro.fingerprint));
    else
        fmt::print("  `{} gate{}` replays it from now on, and demands that it {}\n",
                   harness::program_name(),
                   arguments.to.empty() ? "" : " --regressions " + text::shell_word(arguments.to),
                   repro::is_intended(repro) ? "fails, as its scenario intends" : "holds");
    return ExitCode::AsExpected;
}

}  // namespace lockstep::gate::command
