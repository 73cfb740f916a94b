// What run, shrink and replay tell a reader.
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"

#include <filesystem>
#include <initializer_list>
#include <string>

namespace lockstep::test::program::reports {
namespace {

struct Examples : Folder {
    Examples() {
        std::filesystem::copy(std::string(places::test_dir) + "/repro/files", path());
        std::filesystem::copy(std::string(places::source_dir) + "/examples/cut-off-holder.toml",
                              path());
    }

    /// The output must have each text, or lack it if it begins with '!'.
    void expect(const std::string& command, int code,
                std::initializer_list<const char*> texts) const {
        const Answer answer = lockstep_says(command);
        INFO(command << "\n" << answer.out);
        CHECK(answer.code == code);
        for (const char* text : texts) {
            INFO(text);
            CHECK(says(answer, *text == '!' ? text + 1 : text) == (*text != '!'));
        }
    }
};

TEST_CASE("reports: a short story keeps its failovers") {
    for (const std::string seed : {"1", "2", "3"})
        Examples().expect("run four.toml --seed " + seed, 0,
                          {"term 2: a failover from n", "kill of n", "term 3: a failover from n"});
}

TEST_CASE("reports: a freed lock names its next holder, and no further check is suggested") {
    Examples().expect("run fencing-none --seed 2", 0,
                      {"frees job; worker-b gets job, token 6\n", "!check again"});
}

TEST_CASE("reports: a client that was cut off kept its lock, lost it, or got none") {
    const Examples in;
    const std::string run = "run cut-off-holder.toml --story";
    in.expect(run + " --set 'fault[1].for=2s'", 0,
              {"kept its lock while cut off", "!no grant while"});
    in.expect(run, 0, {"had to give up its lock", "!kept its lock"});
    in.expect(run + " --set 'fault[1].aim=next-waiter' --set 'fault[1].for=4s'", 0,
              {"got no grant while cut off", "!its lock while"});
}

TEST_CASE("reports: the lost update of a cut-off holder, from its repro to its repair") {
    const Examples in;
    in.expect("shrink cut-off-holder.toml --set resource.fencing=none --out r.toml --verbose", 0,
              {"reaches its deadline, and learns that it no longer holds job",
               "!deadline for its lease", "renewal was due, it was cut off from n1",
               "!workload.writes", "!workload.drain", "!\nkeep ", "smaller variants"});
    in.expect("replay r.toml --set resource.fencing=fenced", 0,
              {"explore cut-off-holder.toml --set resource.fencing=fenced\n"});
    in.expect("replay r.toml --set run.slack=2s", 1, {"the original scenario fails with it, too"});
}

TEST_CASE("reports: a shrunk failure names the settings that it needs, and no others") {
    const Examples in;
    in.write("s.toml", R"(lease.drift_bound = "2%"
lease.ttl = "4s"
fault = [{ kind = "pause", aim = "trigger", for = "20s", when = { point = "before-write" } }]
[draw]
resource.fencing = ["none"]
limits.waiters = ["50..60"]
)");
    in.expect("shrink s.toml", 0,
              {"\nneeds      resource.fencing = none\n", "!drift_bound", "!\nchanged "});
    in.expect("shrink s.toml --verbose", 0, {"limits.waiters"});
}

TEST_CASE("reports: a setting that does not mend the repro may mend the original", "[long]") {
    const Examples in;
    // This repro has only two of the original's three servers.
    in.expect("replay two-servers-0.9.0.toml --set service_settings.leaves_silent_server=true", 1,
              {"but the original scenario passes"});
}

TEST_CASE("reports: the cause says why a lease was not renewed") {
    const Examples in;
    in.expect(
        "run never-renewed.toml", 1,
        {"never renewed its lease of 30 s, and its job takes 40 s", "!does not learn in time"});
    in.expect("run shrink-loses-quorum.toml --seed 14", 1,
              {"renewal was due, it asked n2, which was cut off from", "!never renewed"});
}

TEST_CASE("reports: pinpoint writes only the page to standard output") {
    CHECK(lockstep_says("pinpoint fencing-none --seed 2 --points 2 --runs 2 --html -")
              .out.starts_with("<!doctype html>"));
}

}  // namespace
}  // namespace lockstep::test::program::reports
