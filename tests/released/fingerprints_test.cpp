// Users store fingerprints in known.toml, so those of each release must keep their meaning.
#include "tools/repro/migrations/fingerprints.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "tests/released/release.hpp"
#include "tools/repro/fingerprint.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <string>
#include <vector>

namespace lockstep::test::released {
namespace {

std::vector<std::string> words_in(const std::string& line) {
    std::istringstream in(line);
    return {std::istream_iterator<std::string>(in), {}};
}

std::string read_as(const std::string& fingerprint) {
    const auto parsed = repro::parse_fingerprint(fingerprint);
    return parsed ? to_string(*parsed) : "";
}

}  // namespace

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
    std::istringstream table{std::string(repro::former_fingerprints())};
    for (std::string line; std::getline(table, line);) {
        if (line.starts_with('#')) continue;
        INFO(line);
        std::ranges::replace(line, '*', 'x');
        const auto words = words_in(line);
        CHECK((code.contains('"' + words.at(1) + '"')));
        CHECK(read_as(words.at(0) + "/" + words.at(2)) == words.at(0) + "/" + words.at(1));
    }
    // The other checkers name their kinds themselves.
    const std::string others =
        program::shell(
            fmt::format("cd '{}' && cat scenarios/services/*/*pp scenarios/services/*/*/*pp "
                        "tools/adversary/*pp extras/models/*/*pp extras/raft_kit/*pp",
                        places::source_dir))
            .out;
    for (const std::string& line : Stored(releases.back()).lines_of("fingerprints.txt")) {
        INFO(line);
        const std::string kind = line.substr(line.rfind('/') + 1);
        const std::string quoted = '"' + kind + '"';
        CHECK((code.contains(quoted) || others.contains(quoted)));
    }
}

TEST_CASE("released: rewording a message changes no fingerprint") {
    harness::Outcome outcome = harness::run(harness::load_scenario("fencing-none", {}).value(), 1);
    for (auto& report : outcome.reports)
        if (report.first) report.first->evidence = "quite other words";
    CHECK(to_string(repro::fingerprints(outcome).at(0)) == "FENCE-2/lost-update");
}

}  // namespace lockstep::test::released
