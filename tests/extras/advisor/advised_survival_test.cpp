// The model of each preset survives the pause and the outage that `lease` promises.
//
// The exceptions, and their reasons:
// * patroni has no model.
// * redisson needs `appendonly yes`. By default, Redis forgets its locks in any restart.
// * An outage lasts until the servers have a leader again, so they start a little earlier.
// * In these outages, connections are refused or time out. The advice does not cover a request that
//   hangs on an open connection, or a DynamoDB heartbeat that is stored but answered with an error.
#include "core/base/format.hpp"
#include "tests/extras/advisor/advised_model.hpp"
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tools/lease/settings/setting.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>

namespace lockstep::test::advised_survival {
namespace {

void check_preset(std::string_view preset, int seeds) {
    INFO(preset);
    const lease_program::Cases in;
    const nlohmann::json advice =
        in
            .lease(fmt::format(
                "--preset {} --pauses '1/day x 8s' --outages '1/week x 20s' --span 1d --points 2",
                preset))
            .advised();
    const auto explore = [&](const char* fault, double length_s) {
        in.write("s.toml",
                 advised_model::scenario_of(preset, advice.at("setting")) +
                     "workload.must_survive = true\n" +
                     fmt::format("fault = [{{ {}, at = '10s..50s', for = '{:.0f}ms' }}]\n", fault,
                                 length_s * 1'000));
        const program::Answer answer = in.lockstep_says(fmt::format(
            "explore s.toml --seeds {} -j1 --no-out --no-shrink --json runs.json", seeds));
        UNSCOPED_INFO(in.read("s.toml") << answer.out);
        REQUIRE(answer.code <= 1);
        return nlohmann::json::parse(in.read("runs.json"));
    };
    const auto keeps_lock = [&](const char* fault, double length_s) {
        const nlohmann::json runs = explore(fault, length_s);
        return runs.at("exit_code") == 0 && runs.at("counts").at("leases_lost") == 0;
    };
    const double pause_s = advice.at("pause_borne_s");
    const double outage_s = advice.at("outage_borne_s");
    constexpr double election_s = 2;
    const char* pause = "kind = 'pause', aim = 'holder'";
    CHECK(keeps_lock(pause, pause_s - 0.5));
    CHECK(keeps_lock("kind = 'cut', aim = 'holder', peers = ['servers']", outage_s - 1));
    CHECK(keeps_lock("kind = 'crash-kill', aim = 'servers'", outage_s - 1 - election_s));
    const double lease_s = advice.at("setting").at("lease_s");
    CHECK(explore(pause, lease_s * 3).at("counts").at("leases_lost") >= seeds);
}

}  // namespace

TEST_CASE("advised-survival: the model of Kubernetes survives what the advice promises") {
    check_preset("kubernetes", 3);
}

TEST_CASE("advised-survival: the model of each preset survives what the advice promises",
          "[long]") {
    for (const lease::Preset& preset : lease::presets())
        if (preset.name != "patroni") check_preset(preset.name, few_or_all(5, 20));
}

}  // namespace lockstep::test::advised_survival
