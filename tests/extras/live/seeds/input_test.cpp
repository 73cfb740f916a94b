// Options and repro files of `lockstep live --simulate --seeds`. Nothing here needs the sandbox.
#include "extras/real/live/seeds/episode_repro.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::program {
namespace {

real::live::EpisodeRepro sample_repro() {
    real::live::EpisodeRepro repro;
    repro.story = "two-holders: \x1b[31m\n\nsecond paragraph";
    repro.options.adapter = "touch ran; echo \"a,b\" 'c\\d'\n# \xc3\xa4";
    repro.options.server_command = "touch ran {port}";
    repro.options.ttl = milliseconds(1'500);
    repro.options.no_renewal = true;
    repro.options.expect = {"told-late", "stuck"};
    repro.folder = "/no/such folder";
    repro.subject.setup.lease = nanoseconds(1'500'000'123);
    sim::Fault fault;
    fault.aim = {sim::Aim::By::Role, "holder"};
    fault.start = seconds(1);
    fault.duration = seconds(3);
    repro.episode = {UINT64_MAX, 3, seconds(9), {fault}};
    repro.programs = {{{"./a", "1"}, {"./a.py", "2"}, {"/usr/bin/my python", "3"}}, 7, "4", "5"};
    repro.kind = "two-holders";
    repro.digest = "0123456789abcdef";
    repro.version = "0.3.0";
    return repro;
}

Result<real::live::EpisodeRepro> loaded(const std::string& path) {
    real::live::EpisodeRepro repro;
    if (const auto done = repro.read(path); !done) return done.error();
    return repro;
}

std::string sample_with(const std::string& from, const std::string& to) {
    std::string text = sample_repro().text();
    const std::size_t at = text.find(from);
    REQUIRE(at != std::string::npos);
    return text.replace(at, from.size(), to);
}

}  // namespace

TEST_CASE("seeds: options that make no sense together are refused") {
    const std::string live = "live redis --adapter true ";
    refuses(live + "--seeds 5", "--seeds needs --simulate");
    refuses(live + "--seed 5", "--seed needs --simulate");
    refuses(live + "--simulate --seeds 5 --seed 1", "found --seeds and --seed");
    refuses(live + "--simulate --seeds 5 --situation calm", "found --seeds and --situation");
    refuses(live + "--simulate --seeds 5 --runs 2", "found --seeds and --runs");
    refuses(live + "--simulate --shard 1/2", "--shard needs --simulate --seeds N");
    refuses(live + "--simulate --seed 1 --jobs 2", "--jobs needs --simulate --seeds N");
    refuses(live + "--simulate --seeds -1", "--seeds");
    refuses("live etcd --simulate --seeds 5 --faults cut", "found --seeds and --faults");
    refuses("live etcd --simulate --seed 5 --run-for 5s", "found --seed and --run-for");
    refuses("live etcd --simulate --endpoints localhost:1", "found --simulate and --endpoints");
    refuses("live --simulate --seeds 5", "seeds need a service");
    refuses("live consul --simulate --seeds 5", "no client of its own");

    const std::string any = "live --server-command 'true {port}' --adapter true --simulate ";
    refuses(any + "--seeds 0", "--seeds");
    refuses(any + "--seeds 2 --first-seed 18446744073709551615", "seed");
    refuses(any + "--seeds 2 --shard 1/3", "2 seeds are too few");
    refuses(any + "--seeds 2 --expect passed", "--expect: found 'passed'");
    refuses(any + "--seeds 2 --expect holder-cut-off", "told-late");
    refuses(any + "--seeds 2 --json a --junit a", "--junit: this file is also used for --json");
    refuses(any + "--seeds 2 --json /no/such/a", "/no/such/a");
}

TEST_CASE("seeds: the seeds of a settings file do not make live explore") {
    const Folder folder;
    folder.write("lockstep.toml", "seeds = 0\nseed = 4\njobs = 1\nbudget = \"1m\"\n");
    const Answer answer = folder.lockstep_says("live redis --adapter true --expect no-such");
    CHECK(answer.code == 2);
    CHECK(says(answer, "expected one of calm"));
    CHECK(says(folder.lockstep_says("live redis --adapter true --simulate --expect no-such"),
               "expected one of calm"));
}

TEST_CASE("seeds: a repro is read as it was written, and tells an edit") {
    const Folder folder;
    real::live::EpisodeRepro written = sample_repro();
    const auto read = loaded(folder.write("a.toml", written.text()));
    REQUIRE(read);
    CHECK_FALSE(read.value().edited);
    CHECK(read.value().options.adapter == written.options.adapter);
    CHECK(read.value().episode.seed == UINT64_MAX);
    CHECK(read.value().episode.faults == written.episode.faults);
    CHECK(read.value().programs.hashes == written.programs.hashes);
    written.story.clear();
    CHECK(read.value().text() == written.text());

    const auto is_edit = [&](const std::string& from, const std::string& to) {
        const auto changed = loaded(folder.write("b.toml", sample_with(from, to)));
        REQUIRE(changed);
        return changed.value().edited;
    };
    CHECK(is_edit("for = \"3s\"", "for = \"4s\""));
    CHECK(is_edit("clients = 3", "clients = 2"));
    CHECK(is_edit("no_renewal = true", ""));
    CHECK_FALSE(is_edit("for = \"3s\"", "for = '3000ms'  # the same"));
}

TEST_CASE("seeds: a bad repro gets what, where and what is expected") {
    struct Flaw {
        std::string from, to, error;
    };
    const Folder folder;
    for (const auto& [from, to, error] : std::vector<Flaw>{
             {"format = 4", "format = 99\nnew = 1", "a.toml:6: live.format: found 99"},
             {"format = 4", "", "live.format: this key is missing"},
             {"ttl =", "tll =", "live.tll: unknown key; did you mean live.ttl?"},
             {"\"1500ms\"", "\"1ms\"", "live.ttl: found \"1ms\"; expected 100ms or more"},
             {"\"1500ms\"", "1500", "live.ttl: found \"1500\""},
             {"no_renewal = true", "no_renewal = \"no\"", "expected true or false"},
             {"{port}", "", "found no {port}"},
             {"\"stuck\"", "\"stick\"", "found 'stick'"},
             {"clients = 3", "clients = 1", "episode.clients: found \"1\""},
             {"clients = 3", "clients = -3", "episode.clients: found \"-3\""},
             {"18446744073709551615", "18446744073709551616", "episode.seed"},
             {"for = \"3s\"", "for = \"30s\"", "raise episode.length"},
             {"for = \"3s\"", "", "\"for\" is missing"},
             {"clock = \"runs\"", "when = { point = \"after-grant\", nth = 0 }", "nth = 0"},
             {"kind = \"pause\"", "kind = \"paws\"", "fault[1].kind"},
             {"aim = \"holder\"", "aim = \"n2\"", "a.toml:20: fault 1"},
             {"[repro]", "[[expect]]\n[repro]", "[[expect]] has no effect"},
             {"version = \"0.3.0\"", "", "repro.version: this key is missing"},
             {"[repro]", "[repro", "invalid TOML"}}) {
        folder.write("a.toml", sample_with(from, to));
        const Answer answer = folder.lockstep_says("replay a.toml");
        INFO(to << ": " << answer.out);
        CHECK(answer.code == 2);
        CHECK(lines_in(answer.out) == 1);
        CHECK(answer.out.starts_with("lockstep: a.toml:"));
        CHECK(says(answer, error));
    }
    CHECK_FALSE(std::filesystem::exists(folder.path() + "/ran"));
}

TEST_CASE("seeds: other commands refuse a repro of real programs, and run nothing") {
    const Folder folder;
    folder.write("a.toml", sample_repro().text());
    for (const char* command : {"run a.toml", "explore a.toml", "digest a.toml", "pinpoint a.toml",
                                "show a.toml", "confirm a.toml", "accept a.toml", "gate a.toml",
                                "gate calm --regressions .", "compare --faults a.toml"}) {
        const Answer answer = folder.lockstep_says(command);
        INFO(command << ": " << answer.out);
        CHECK(answer.code == 2);
        CHECK(says(answer, "a.toml: found a repro of real programs"));
    }
    for (const char* command : {"replay a.toml --set lease.ttl=1s", "shrink a.toml --seed 2",
                                "--config a.toml live", "check a.toml", "merge a.toml"})
        CHECK(folder.lockstep_says(command).code == 2);
    CHECK_FALSE(std::filesystem::exists(folder.path() + "/ran"));
}

}  // namespace lockstep::test::program
