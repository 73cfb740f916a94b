// Where the gate finds its regressions, known failures and scenarios.
#include "tests/gate/verdict_cases.hpp"

#include <filesystem>
#include <string>

namespace lockstep::test::true_verdicts {

namespace {

/// A checkout with the folder build/deep, and a scenario that loses an update.
class Checkout : public Cases {
public:
    Checkout() {
        for (const char* folder : {"/top/.git", "/top/build/deep"})
            std::filesystem::create_directories(path() + folder);
        write("top/.git/HEAD", "ref: refs/heads/main\n");
        write("lost.toml", R"(resource.fencing = "none"
            [[fault]]
            kind = "pause"
            aim = "trigger"
            when.point = "before-write"
            for = "30s")");
    }
    Answer in(const std::string& folder, const std::string& arguments) const {
        return program::shell("cd " + path() + "/" + folder + " && " +
                              program::on_path(places::program) + " " + arguments);
    }
    Answer gate_in(const std::string& folder, const std::string& scenario) const {
        return in(folder,
                  "gate " + scenario + " --base x --jobs 1 --no-shrink --corpus 1 --seeds 1");
    }
    /// Puts a regression that fails into the folder.
    void plant(const std::string& folder, const std::string& name) const {
        std::filesystem::create_directories(path() + "/" + folder);
        REQUIRE(in(".", "shrink lost.toml --seed 1 --out " + folder + "/" + name).code < 2);
    }
};

}  // namespace

TEST_CASE("found-files: the gate replays the regressions from any folder of the checkout") {
    const Checkout checkout;
    checkout.plant("scenarios/regressions", "outside.toml");
    const Answer none = checkout.gate_in("top/build", "calm");
    CHECK(none.code == 0);
    CHECK(says(none, "none: there is no scenarios/regressions"));
    checkout.plant("top/scenarios/regressions", "B.TOML");
    std::filesystem::create_directories(checkout.path() + "/top/build/scenarios/regressions");
    for (const char* folder : {"top", "top/build", "top/build/deep"}) {
        const Answer answer = checkout.gate_in(folder, "calm");
        INFO(folder << "\n" << answer.out);
        CHECK(answer.code == 1);
        CHECK(says(answer, "scenarios/regressions/B.TOML"));
        CHECK(says(answer, "0 of 1 passed"));
    }
}

TEST_CASE("found-files: the gate reads known.toml from any folder of the checkout") {
    const Checkout checkout;
    const std::string entry =
        "['FENCE-2/lost-update']\nlink = 'x'\nowner = 'y'\nexpires = 2999-01-01";
    checkout.write("known.toml", entry);
    CHECK(checkout.gate_in("top/build/deep", "../../../lost.toml").code == 1);
    checkout.write("top/known.toml", entry);
    CHECK(checkout.gate_in("top/build/deep", "../../../lost.toml").code == 0);
}

TEST_CASE("found-files: accept saves a repro where each gate finds it") {
    const Checkout checkout;
    const std::string repro =
        std::string(places::source_dir) + "/scenarios/regressions/unfenced-pause.toml";
    CHECK(checkout.in("top/build/deep", "accept " + repro).code == 0);
    CHECK(says(checkout.gate_in("top", "calm"), "1 of 1 passed"));
}

TEST_CASE("found-files: a folder's scenario may have an ending in capitals") {
    const Checkout checkout;
    checkout.write("top/build/a.toml", "run.faults_for = '10s'");
    checkout.write("top/build/B.TOML", checkout.read("lost.toml"));
    CHECK(checkout.gate_in("top", "./build").code == 1);
    checkout.expect("explore top/build --seeds 1 --no-shrink", 1, {"top/build/B.TOML"});
}

}  // namespace lockstep::test::true_verdicts
