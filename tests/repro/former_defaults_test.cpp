// Repros of earlier versions keep the defaults that the models had then.
#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <array>
#include <fstream>
#include <string>

namespace lockstep::test::former_defaults {
namespace {

constexpr const char* trouble = R"(
[lease]
ttl = "3s"
[workload]
hold = "1s..6s"
[run]
faults_for = "40s"
budget = "unlimited"
[[fault]]
kind = "stall-fiber"
strand = 0
aim = "holder"
at = "4s"
for = "5s"
[[fault]]
kind = "cut"
aim = "holder"
at = "10s"
for = "9s"
[[fault]]
kind = "crash-kill"
aim = "n1"
at = "25s"
for = "100ms"
[repro]
seed = 1
plan_epoch = 3
fingerprint = "FENCE-2/lost-update"
digest = "0000000000000000"
content = "0000000000000000"
build = "0000000000000000"
)";

struct Recorded {
    const char* service;
    const char* setting;
    std::uint64_t digest;  ///< printed before the default changed
};
constexpr std::array recorded{
    Recorded{"redis", "cluster.servers=1", 0xb5ad908f97692b16},
    Recorded{"redis-failover", "", 0x1137bd5cc9cfa196},
    Recorded{"redlock", "", 0x607749aba378dba8},
    Recorded{"etcd", "", 0xeb7f99c264225db0},
    Recorded{"zookeeper", "", 0x2f9e387470fd5d39},
    Recorded{"consul", "", 0x4acefcaf43844265},
    Recorded{"chubby", "", 0x3f566b4c9549ec1c},
    Recorded{"consumers", "", 0x1a028bad538c6996},
    Recorded{"kubernetes", "", 0x515fc2827ae5360d},
    Recorded{"dynamodb", "service_settings.hold_on_unavailable=true", 0x64575d9d8d838e93},
};

std::uint64_t digest_of(const Recorded& one, const char* version, const char* more_faults = "") {
    const std::string path = std::string(places::build_dir) + "/former-defaults.toml";
    std::ofstream(path) << "service = '" << one.service << "'\n"
                        << one.setting << trouble << "version = '" << version << "'\n"
                        << more_faults;
    const auto scenario = harness::load_scenario(path, {});
    if (!scenario) FAIL(harness::error_text(scenario.error()));
    return harness::run(scenario.value(), 1).digest;
}

}  // namespace

TEST_CASE("repro: a model runs a repro of version 0.1.0 exactly as that version did") {
    for (const Recorded& one : recorded) {
        INFO(one.service);
        CHECK((digest_of(one, "0.1.0") == one.digest));
        CHECK((digest_of(one, "0.2.0") != one.digest));
    }
}

TEST_CASE("repro: models handle errors as before in a repro of version 0.7.0") {
    for (const Recorded& one :
         {Recorded{"etcd", "", 0x256aa35f73f1f0e0}, Recorded{"chubby", "", 0xd1c006f6e204457a},
          Recorded{"kubernetes", "", 0x90d44dc185acd925},
          Recorded{"dynamodb", "", 0x1bbaa42f1cfe2226}}) {
        INFO(one.service);
        CHECK((digest_of(one, "0.7.0") == one.digest));
        CHECK((digest_of(one, "0.8.0") != one.digest));
        CHECK((digest_of(one, "0.10.0") != one.digest));
    }
}

TEST_CASE("repro: models keep their connections as before in a repro of version 0.8.0") {
    const char* leader_hangs = "[[fault]]\nkind='pause'\naim='leader'\nat='30s'\nfor='9s'\n";
    for (const Recorded& one :
         {Recorded{"etcd", "", 0x4254e5d1a6a4ddc6}, Recorded{"kubernetes", "", 0xf736ceec36e1aac6},
          Recorded{"zookeeper", "service_settings.careful_client=true", 0x1450a71b068f84be}}) {
        INFO(one.service);
        CHECK((digest_of(one, "0.8.0", leader_hangs) == one.digest));
        CHECK((digest_of(one, "0.9.0", leader_hangs) != one.digest));
    }
}

TEST_CASE("repro: ZooKeeper's client keeps its former timeouts in a repro of version 0.9.0") {
    for (const Recorded& one : {Recorded{"zookeeper", "", 0x06cf732ef0aec467},
                                Recorded{"zookeeper", "service_settings.stops_when='disconnected'",
                                         0x99dd5cdc7d074b77}}) {
        INFO(one.setting);
        CHECK((digest_of(one, "0.9.0") == one.digest));
        CHECK((digest_of(one, "0.10.0") != one.digest));
    }
}

TEST_CASE("repro: Consul's drawn faults keep their length in a repro of version 0.1.0") {
    const Recorded drawn{"consul", "swarm.kinds=['pause', 'cut']", 0xb1cd77610e775e5e};
    CHECK((digest_of(drawn, "0.1.0") == drawn.digest));
}

}  // namespace lockstep::test::former_defaults
