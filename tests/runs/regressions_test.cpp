// Failures of earlier days: what was mended must hold, and what is there to be seen must be seen.
#include "harness/services.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"
#include "tools/gate/failure_files.hpp"
#include "tools/repro/repro.hpp"

#include <algorithm>
#include <string>

namespace lockstep::test {

TEST_CASE(
    "regressions: each holds, or fails as it is expected to, and exercises what it is about") {
    // The first gate of script/run replays scenarios/regressions, and has only the service `raft`.
    const bool is_for_gate = GENERATE(true, false);
    const std::string folder = std::string(places::source_dir) +
                               (is_for_gate ? "/scenarios/regressions" : "/tests/runs/regressions");
    const auto files = gate::load_regressions(folder);
    REQUIRE(files);
    REQUIRE(!files.value().empty());
    for (const auto& [path, repro] : files.value()) {
        INFO(path);
        CHECK(!repro.scenario.story.empty());
        CHECK((!is_for_gate || repro.scenario.service == "raft"));
        const auto replayed = repro::replay(repro);
        const bool is_expected = repro::is_intended(repro);
        CHECK(replayed.result ==
              (is_expected ? repro::Replay::Result::FailsAgain : repro::Replay::Result::Held));
        // Whoever built the program: a difference is one of behaviour, and is accepted anew.
        CHECK((repro::of_another_release(repro) || replayed.same_digest));
        CHECK_FALSE(replayed.edited);
    }
}

}  // namespace lockstep::test
