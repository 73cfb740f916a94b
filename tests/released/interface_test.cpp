// The options, JSON keys, defaults, fingerprints and headers of each release are still there.
#include "core/base/format.hpp"
#include "harness/built_in.hpp"
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"
#include "tests/released/release.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/former_fingerprints.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <vector>

namespace lockstep::test::released {
namespace {

constexpr auto with_lists = std::span(releases).first(10);

std::vector<std::string> words_in(const std::string& line) {
    std::istringstream in(line);
    return {std::istream_iterator<std::string>(in), {}};
}

/// Adds paths such as ".properties.held". The elements of an array have the path of the array.
/// A space in a key becomes a plus.
void add_keys(const nlohmann::json& json, std::string path, std::set<std::string>& keys) {
    std::ranges::replace(path, ' ', '+');
    keys.insert(path);
    if (!json.is_structured()) return;
    for (const auto& item : json.items())
        add_keys(item.value(), json.is_array() ? path : path + "." + item.key(), keys);
}

std::string read_as(const std::string& fingerprint) {
    const auto parsed = harness::parse_fingerprint(fingerprint);
    return parsed ? to_string(*parsed) : "";
}

/// Returns the value that a repro gets for a setting that it does not name.
std::string value_in(const scenario::Scenario& repro, const std::string& key) {
    if (const auto value = scenario::value_of(repro, key)) return *value;
    for (const auto& setting : harness::find_service(repro.service)->face.settings)
        if ("service_settings." + setting.name == key) return setting.by_default;
    return "no such setting";
}

}  // namespace

TEST_CASE("released: each command still has its options") {
    for (const char* release : with_lists)
        for (const std::string& line : Stored(release).lines_of("options.txt")) {
            const auto words = words_in(line);
            const std::string help = program::lockstep_says(words.front() + " --help").out;
            for (const std::string& word : words) {
                INFO(release << ": " << words.front() << " " << word);
                const bool hidden = word == "--compare" || word == "--fidelity";
                const bool shown =
                    help.find(word + " ") != help.npos || help.find(word + ",") != help.npos;
                CHECK(shown != hidden);
            }
        }
}

TEST_CASE("released: the hidden options of lease work") {
    const Stored files("d62095c");
    const std::string full = "lease --fidelity full --lease 10s --span 1h --pauses '48/day x 20s' ";
    files.expect(full + "--json -", 0, "\"fidelity\": \"full\"");
    files.expect(full + "--outages '1/day x 5s'", 2, "the whole cluster");
    files.expect("lease --compare --json -", 2, "--compare excludes");  // the stage leases runs it
    CHECK_FALSE(program::says(files.lockstep_says("completion bash"), "--fidelity"));
}

TEST_CASE("released: each command still writes its JSON keys") {
    for (const char* release : with_lists) {
        const Stored files(release);
        std::string command;
        std::set<std::string> keys;
        for (const std::string& line : files.lines_of("json-keys.txt")) {
            if (line.starts_with("$ ")) {
                command = line.substr(2);
                keys.clear();
                add_keys(nlohmann::json::parse(files.lockstep_says(command + " 2>/dev/null").out),
                         "", keys);
                continue;
            }
            for (const std::string& key : words_in(line)) {
                INFO(release << ": " << command << ": " << key);
                CHECK(keys.contains(key));
            }
        }
    }
}

TEST_CASE("released: a setting that a repro does not name has the value of the repro's release") {
    harness::add_built_in("lockstepd", services::make_lockstepd, services::lockstepd_face());
    for (const char* release : with_lists) {
        const Stored files(release);
        const std::string whole = files.read("repro.toml");
        const std::string note = whole.substr(whole.find("[repro]"));
        for (const std::string& line : files.lines_of("defaults.txt")) {
            INFO(release << ": " << line);
            const auto words = words_in(line);  // service, key, value
            const harness::ServiceEntry* service = harness::find_service(words.at(0));
            REQUIRE(service != nullptr);
            const std::string text =
                fmt::format("service = \"{}\"\n{}\n{}", service->name,
                            service->face.most_servers == 1 ? "cluster.servers = 1" : "", note);
            const auto repro = harness::load_scenario(files.write("bare.toml", text), {});
            REQUIRE(repro);
            CHECK(value_in(repro.value(), words.at(1)) == words.at(2));
        }
    }
}

TEST_CASE("released: the fingerprints of each release stand for the same kinds of violations") {
    for (const char* release : releases)
        for (const std::string& line : Stored(release).lines_of("fingerprints.txt")) {
            const auto words = words_in(line);  // today's, then the release's
            CHECK(read_as(words.at(1)) == words.at(0));
            CHECK(read_as(words.at(1) + "/delay") == words.at(0) + "/delay");
            CHECK(read_as(words.at(0)) == words.at(0));
        }
    CHECK(read_as("FENCE-2/update-of-client") == "FENCE-2/update-of-client");
}

TEST_CASE("released: no kind of violation has been renamed, and none shadows another") {
    const std::string code =
        program::shell(fmt::format("cat '{}'/properties/*/*pp", places::source_dir)).out;
    std::istringstream table{std::string(harness::former_fingerprints())};
    for (std::string line; std::getline(table, line);) {
        if (line.starts_with('#')) continue;
        INFO(line);
        std::ranges::replace(line, '*', 'x');
        const auto words = words_in(line);
        CHECK((code.find('"' + words.at(1) + '"') != code.npos));
        CHECK(read_as(words.at(0) + "/" + words.at(2)) == words.at(0) + "/" + words.at(1));
    }
    // Audits and the Raft kit name their kinds themselves.
    const std::string others =
        program::shell(
            fmt::format(
                "cd '{}' && cat scenarios/audit/*pp scenarios/services/*/*pp extras/raft_kit/*pp",
                places::source_dir))
            .out;
    for (const std::string& line : Stored(releases.back()).lines_of("fingerprints.txt")) {
        INFO(line);
        const std::string kind = line.substr(line.rfind('/') + 1);
        const std::string quoted = '"' + kind + '"';
        CHECK((code.find(quoted) != code.npos || others.find(quoted) != others.npos));
    }
}

TEST_CASE("released: each header of a release has its line in cmake/headers.txt") {
    std::set<std::string> installed{"lockstep/lockstep.hpp"};  // its line lacks the folder
    std::ifstream list(std::string(places::source_dir) + "/cmake/headers.txt");
    for (std::string line; std::getline(list, line);)
        installed.insert(line.substr(0, line.find(' ')));
    for (const char* release : with_lists)
        for (const std::string& header : Stored(release).lines_of("headers.txt")) {
            INFO(release << ": " << header);
            CHECK(installed.contains(header));
        }
}

TEST_CASE("released: an installed header includes only headers that cmake/headers.txt names") {
    const std::string root = std::string(places::source_dir) + "/";
    std::set<std::string> named;
    std::ifstream list(root + "cmake/headers.txt");
    for (std::string word; list >> word;)
        if (word.ends_with(".hpp")) named.insert(word);
    constexpr std::string_view directive = "#include \"";
    std::size_t includes = 0;
    for (const std::string& header : named) {
        // If a header has moved, its old path exists only in the installation. Opening it fails
        // here, so the loop skips it.
        std::ifstream source(root + header);
        for (std::string line; std::getline(source, line);) {
            if (!line.starts_with(directive)) continue;
            INFO(header << ": " << line);
            line.erase(0, directive.size());
            CHECK(named.contains(line.substr(0, line.find('"'))));
            ++includes;
        }
    }
    CHECK(includes > 100);
}

TEST_CASE("released: rewording a message changes no fingerprint") {
    harness::Outcome outcome = harness::run(harness::load_scenario("fencing-none", {}).value(), 1);
    for (auto& report : outcome.reports)
        if (report.first) report.first->evidence = "quite other words";
    CHECK(to_string(harness::fingerprints(outcome).at(0)) == "FENCE-2/lost-update");
}

}  // namespace lockstep::test::released
