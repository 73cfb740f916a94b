// An old repro keeps the meaning of its keys, and runs on today's models.
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/versions.hpp"
#include "tests/cli/program.hpp"
#include "tools/repro/repro.hpp"

#include <string>
#include <vector>

namespace lockstep::test::migrations {
namespace {

scenario::Scenario repro_of(const std::string& version, const std::string& text,
                            const std::vector<std::string>& sets = {},
                            const std::string& note = "") {
    const program::Folder folder;
    folder.write("old.toml", fmt::format("{0}\n[repro]\nseed = 1\nplan_epoch = 3\nversion = '{1}'\n"
                                         "fingerprint = 'FENCE-2/lost-update'\n"
                                         "digest = '{2}'\ncontent = '{2}'\nbuild = '{2}'\n{3}",
                                         text, version, std::string(16, '0'), note));
    const auto scenario = harness::load_scenario(folder.path() + "/old.toml", sets);
    if (!scenario) FAIL(harness::error_text(scenario.error()));
    return scenario.value();
}

sim::Direction direction_of_drop(const std::string& version, const std::string& keys) {
    const std::string text = "fault = [{kind='drop-message', message='append', at='5s', " + keys;
    return harness::resolve(repro_of(version, text + "}]"), 1).plan.at(0).direction;
}

bool counts_as_edited(const std::string& path) {
    const auto repro = repro::load_repro(path);
    if (!repro) FAIL(harness::error_text(repro.error()));
    return repro.value().content != repro::repro_content(repro.value().scenario);
}

}  // namespace

TEST_CASE("migrations: versions are compared as numbers") {
    CHECK(scenario::version_numbers("0.10.2") < scenario::version_numbers("0.10.10"));
    for (const char* version : {"0.1.0", "0.9.0", "0.10.0"})
        CHECK(scenario::is_up_to(version, "0.10.0"));
    for (const char* version : {"0.10.1", "0.11.0", "1.0.0", "", "0", "mine"})
        CHECK_FALSE(scenario::is_up_to(version, "0.10.0"));
}

TEST_CASE("migrations: the version of a repro does not choose its model") {
    for (const std::string service : {"raft", "etcd", "zookeeper", "consul", "kubernetes"}) {
        INFO(service);
        const std::string text = "service = '" + service +
                                 "'\nrun.faults_for = '20s'\nswarm.kinds = ['pause', 'cut']\n"
                                 "workload.served_within = '90s'";
        CHECK((harness::run(repro_of("0.1.0", text), 1).digest ==
               harness::run(repro_of(repro::own_version(), text), 1).digest));
    }
}

TEST_CASE("migrations: a drop of 0.8.0 without peers spares incoming messages") {
    using enum sim::Direction;
    CHECK(direction_of_drop("0.8.0", "aim='n1'") == Out);
    CHECK(direction_of_drop("0.8.0", "aim='leader', direction='both'") == Out);
    CHECK(direction_of_drop("0.8.0", "aim='n1', direction='in'") == In);
    CHECK(direction_of_drop("0.8.0", "aim='n1', peers=['n2']") == Both);
    CHECK(direction_of_drop("0.8.0", "aim=['n1', 'n2']") == Both);
    CHECK(direction_of_drop("0.8.0", "aim='servers'") == Both);
    for (const char* later : {"0.9.0", "0.10.0"})
        CHECK(direction_of_drop(later, "aim='n1'") == Both);
}

TEST_CASE("migrations: a repro of 0.2.0 keeps the audit of lockstepd") {
    const std::string text = "service = 'lockstepd'\nrun.audits = false";
    CHECK(repro_of("0.2.0", text).run.audits);
    CHECK_FALSE(repro_of("0.2.0", text, {"run.audits=false"}).run.audits);
    CHECK_FALSE(repro_of("0.3.0", text).run.audits);
    CHECK_FALSE(repro_of("0.2.0", "run.audits = false").run.audits);
}

TEST_CASE("migrations: run.counted_nonces is accepted, and changes nothing") {
    const scenario::Scenario plain = repro_of("0.10.0", "");
    CHECK((repro_of("0.10.0", "run.counted_nonces = true") == plain));
    CHECK((repro_of("0.10.0", "", {"run.counted_nonces=true"}) == plain));
}

TEST_CASE("migrations: the original run of a repro draws crash-kill in place of failover") {
    const std::string note =
        "original = 'chaos'\noriginal_sets = \"name=failover\\nswarm.kinds=cut,failover\"\n";
    CHECK(repro_of("0.9.0", "", {}, note).repro.value_or(scenario::ReproNote()).original_sets ==
          "name=failover\nswarm.kinds=cut,crash-kill");
}

TEST_CASE("migrations: a stored repro counts as edited only if a value has changed") {
    const program::Folder folder;
    const std::string tests = std::string(places::source_dir) + "/tests/";
    for (const char* name : {"released/d62095c/repro.toml", "released/157646f/repro-model.toml",
                             "released/67e10b6/repro.toml", "released/d256bdf/repro-accepted.toml",
                             "repro/files/redis-deposed-leader-0.8.0.toml"}) {
        INFO(name);
        CHECK_FALSE(counts_as_edited(tests + name));
        folder.write("again.toml", repro::to_toml(repro::load_repro(tests + name).value()));
        CHECK_FALSE(counts_as_edited(folder.path() + "/again.toml"));
        folder.write("other.toml",
                     program::shell("sed 's/slack = \"1s/slack = \"2s/' " + tests + name).out);
        CHECK(counts_as_edited(folder.path() + "/other.toml"));
    }
}

}  // namespace lockstep::test::migrations
