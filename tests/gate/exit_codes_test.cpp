// The table of exit codes in docs/command-line.md, for each command that judges simulated runs.
#include "scenarios/format/resolve.hpp"
#include "tests/gate/verdict_cases.hpp"
#include "tools/repro/repro.hpp"

#include <array>
#include <cstddef>
#include <string>

namespace lockstep::test::true_verdicts {
namespace {

constexpr std::array judging_commands{
    "run s.toml --seed 2",
    "explore s.toml --seeds 4 --no-shrink --no-out",
    "explore s.toml --seeds 4 --no-shrink --shard 1/2 --out part",
    "merge part",
    "gate s.toml --corpus 2 --seeds 2 --base x --no-shrink",
    "replay r.toml",
    "confirm r.toml --seeds 4",
    "lease s.toml --lease 10s --seeds 4",
};

struct JudgedInput {
    const char* name;
    std::string scenario;
    std::array<int, judging_commands.size()> codes;
};

void write_input(const Cases& cases, const std::string& scenario) {
    cases.write("s.toml", scenario);
    cases.write("r.toml",
                scenario + "\n[repro]\nseed = 2\nfingerprint = 'BELIEF-1/two-clients-believe'\n" +
                    "digest = '0000000000000000'\ncontent = '0000000000000000'\nbuild = ''\n" +
                    "plan_epoch = " + std::to_string(scenario::plan_epoch) + "\nversion = '" +
                    repro::own_version() + "'\n");
}

std::string late_write_with(const std::string& keys) {
    return "[[fault]]\nkind = 'pause'\naim = 'holder'\nfor = '30s'\nwhen.point = 'before-write'\n" +
           keys;
}

}  // namespace

TEST_CASE("exit-codes: each command has its code for each kind of input") {
    const std::string in_doubt = Cases().read("slow-first-election.toml");
    // clang-format off
    for (const JudgedInput& input : {
             //                                                                 run  explore  part  merge  gate  replay  confirm  lease
             JudgedInput{"passes", late_write_with(""),                             {0, 0, 0, 0, 0, 0, 0, 0}},
             JudgedInput{"fails", "resource.fencing = 'none'\n" + late_write_with(""), {1, 1, 1, 1, 1, 1, 1, 1}},
             JudgedInput{"is excused", late_write_with("clock = 'frozen'"),         {0, 4, 0, 4, 4, 0, 4, 4}},
             JudgedInput{"is in doubt", in_doubt,                                   {4, 4, 4, 4, 4, 4, 4, 4}},
             JudgedInput{"tests nothing", late_write_with("when.nth = 500"),        {0, 4, 0, 4, 4, 3, 3, 4}}}) {
        // clang-format on
        INFO(input.name);
        const Cases cases;
        write_input(cases, input.scenario);
        cases.lockstep_says("explore s.toml --seeds 4 --no-shrink --shard 2/2 --out part");
        for (std::size_t i = 0; i < judging_commands.size(); ++i)
            cases.expect(judging_commands.at(i), input.codes.at(i), {});
    }
}

TEST_CASE("exit-codes: each command is undecided if it runs out of time") {
    const Cases cases;
    write_input(cases, "run = { faults_for = '7d', budget = 'unlimited' }\n");
    for (const std::string command : judging_commands) {
        if (command.starts_with("merge")) continue;
        INFO(command);
        CHECK(cases.interrupt(command).code == 3);
    }
    cases.expect("merge part --partial", 3, {});
    cases.expect("run s.toml --budget 50ms", 3, {"UNDECIDED"});
    cases.expect("explore s.toml --watchdog 50ms --seeds 1 --no-out", 3, {"GAVE UP"});
}

}  // namespace lockstep::test::true_verdicts
