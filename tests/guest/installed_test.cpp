// The installed package, used as somebody else would: the examples are built against it, and what
// is wrong with their services is found.
#include "tests/cli/documented.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <sys/wait.h>

namespace lockstep::test::installed {
namespace {

namespace fs = std::filesystem;

struct Said {
    int code;
    std::string out;  ///< standard output and error together
};

Said shell(const std::string& command) {
    FILE* pipe = ::popen((command + " 2>&1").c_str(), "r");
    REQUIRE(pipe != nullptr);
    Said said{-1, ""};
    std::array<char, 4'096> block{};
    for (std::size_t n; (n = std::fread(block.data(), 1, block.size(), pipe)) > 0;)
        said.out.append(block.data(), n);
    const int status = ::pclose(pipe);
    if (WIFEXITED(status)) said.code = WEXITSTATUS(status);
    return said;
}

std::string text_of(const fs::path& file) {
    std::ifstream in(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
}

/// What this build was configured with; the example needs the same compiler and flags.
std::string cached(const std::string& name) {
    std::ifstream cache(fs::path(places::build_dir) / "CMakeCache.txt");
    for (std::string line; std::getline(cache, line);)
        if (line.starts_with(name + ":")) return line.substr(line.find('=') + 1);
    return "";
}

/// Where the package is installed and the example built: always the same place, so that a compiler
/// cache can help.
const fs::path& room() {
    static const fs::path path = fs::path(places::build_dir) / "installed-package";
    return path;
}
fs::path example(const std::string& name = "lease-file") {
    return fs::path(places::source_dir) / "examples" / name;
}

/// Installs once, for all tests of this file.
const std::string& prefix() {
    static const std::string installed_to = [] {
        fs::remove_all(room());
        std::string to = (room() / "prefix").string();
        const Said installed = shell(std::string(places::cmake) + " --install " +
                                     places::build_dir + " --prefix " + to);
        INFO(installed.out);
        REQUIRE(installed.code == 0);
        return to;
    }();
    return installed_to;
}

/// Builds an example once.
const fs::path& program(const std::string& example_name = "lease-file") {
    static std::map<std::string, fs::path> programs;
    const auto build = [&] {
        const fs::path to = room() / "build" / example_name;
        std::string configure = std::string(places::cmake) + " -G Ninja -S " +
                                example(example_name).string() + " -B " + to.string() +
                                " -DCMAKE_PREFIX_PATH=" + prefix();
        for (const char* name : {"CMAKE_BUILD_TYPE", "CMAKE_CXX_COMPILER", "CMAKE_CXX_FLAGS",
                                 "CMAKE_EXE_LINKER_FLAGS"})
            configure += std::string(" '-D") + name + "=" + cached(name) + "'";
        if (!cached("LOCKSTEP_CCACHE").ends_with("NOTFOUND"))
            configure += " '-DCMAKE_CXX_COMPILER_LAUNCHER=" + cached("LOCKSTEP_CCACHE") + "'";
        const Said configured = shell(configure);
        INFO(configured.out);
        REQUIRE(configured.code == 0);
        const Said made = shell(std::string(places::cmake) + " --build " + to.string());
        INFO(made.out);
        REQUIRE(made.code == 0);
        return to / example_name;
    };
    if (!programs.contains(example_name)) programs[example_name] = build();
    return programs[example_name];
}

/// What the example's program says, from within its folder.
Said lease_file(const std::string& arguments) {
    std::string command =
        "cd " + example().string() + " && " + program().string() + " " + arguments;
    // Its results beside the build, not among the sources.
    if (arguments.starts_with("explore")) command += " --out " + (room() / "results").string();
    return shell(command);
}

bool says(const Said& said, const std::string& text) {
    INFO(said.out);
    const bool found = said.out.contains(text);
    CHECK(found);
    return found;
}

}  // namespace

TEST_CASE("installed: the bug of the example is found, and its fix holds", "[long]") {
    const Said found = lease_file("explore scenarios/trouble.toml --seeds 200 --jobs 1");
    CHECK(found.code == 1);
    says(found, "BELIEF-1 TruthfulDeadline");
    says(found, "lease-file run scenarios/trouble.toml --seed ");

    const Said fixed = lease_file(
        "explore scenarios/calm.toml scenarios/late-writer.toml scenarios/trouble.toml "
        "--seeds 200 --jobs 1 --set service_settings.atomic=true");
    INFO(fixed.out);
    CHECK(fixed.code == 0);
    says(fixed, "600 runs: all as expected");

    const Said expected =
        lease_file("explore scenarios/calm.toml scenarios/late-writer.toml --seeds 50 --jobs 1");
    INFO(expected.out);
    CHECK(expected.code == 0);
}

TEST_CASE("installed: the violated run of the example is told as clearly as our own", "[long]") {
    const Said run = lease_file("run scenarios/late-writer.toml --story");
    CHECK(run.code == 0);  // it is there to see it
    for (const char* line : {
             "A write to the lease file arrives late, so two workers hold the lock.",
             "FAULT       1 s more delay of write-file from worker-a to n1 for 10 s",
             "worker-b    writes its name into the lease file of job",
             "worker-b    learns that it holds job, token ",
             "worker-a    reads its own name in the lease file of job",
             "worker-a    learns that it holds job, token ",
             "VIOLATED    BELIEF-1 TruthfulDeadline: client worker-a was told at ",
             "store       REFUSES worker-b's late write: token ",
             "worker-b    learns that its write was refused",
             "violated   BELIEF-1 TruthfulDeadline, as this scenario intends",
             "lease-file run scenarios/late-writer.toml --seed 1",
         })
        says(run, line);
    const Said verbose = lease_file("run scenarios/late-writer.toml --verbose");
    // What nobody reported was not checked.
    says(verbose, "note       RAFT-1, RAFT-2,");
    says(verbose, "do not apply: the service does not report what the check needs");
    says(verbose, "worker-a -> n1 read-file id=");
}

TEST_CASE("installed: pages show what the example's program prints", "[long]") {
    documented::check_pages("lease-file", program().parent_path().string());
}

TEST_CASE("installed: a Redis lock loses its lock in a failover, unless it waits", "[long]") {
    const std::string explore = "cd " + example("redis-lock").string() + " && " +
                                program("redis-lock").string() +
                                " explore scenarios/failover.toml --seeds 100 --no-out --no-shrink";
    const Said lost = shell(explore);
    CHECK(lost.code == 1);
    says(lost, "BELIEF-1 TruthfulDeadline");
    const Said kept = shell(explore + " --set service_settings.replicas=1");
    CHECK(kept.code == 0);
    says(kept, "100 runs: all as expected");
}

TEST_CASE("installed: every command works over the example's service", "[long]") {
    const Said list = lease_file("list services");
    CHECK(list.code == 0);
    says(list, "a lease file on shared storage");
    says(list, "service_settings.atomic = false: write only if nobody has written");
    says(list, "Lockstep's own: a replicated lock table");
    const Said catalogue = lease_file("list scenarios");
    says(catalogue, "pause-past-lease");
    CHECK(!catalogue.out.contains("leaders-before-commit"));  // it waits for appends

    const Said calm = lease_file("run calm --seed 3");
    CHECK(calm.code == 0);
    says(calm, "lease-file run calm --seed 3");
    const Said raft = lease_file("run calm --seed 3 --set service=raft");
    CHECK(raft.code == 0);
    says(raft, "Lockstep's own lock service");
    const Said digest = lease_file("digest scenarios/trouble.toml --seeds 5 --twice");
    INFO(digest.out);
    CHECK(digest.code == 0);
    CHECK(lease_file("digest scenarios/trouble.toml --seeds 5 --wire-codec on").out == digest.out);

    const Said other = lease_file("run leaders-before-commit");
    CHECK(other.code == 2);
    says(other, "scenarios/catalogue/leaders-before-commit.toml:");
    says(other, "service lease-file");
    const Said setting = lease_file("run calm --set service_settings.atomc=true");
    CHECK(setting.code == 2);
    says(setting, "no such setting; expected one of atomic, settle, poll");
}

TEST_CASE("installed: what is installed is whole, and knows no path of the machine that built it",
          "[long]") {
    (void)program();
    const fs::path prefix = room() / "prefix";
    const fs::path headers = prefix / "include/lockstep";
    std::size_t seen = 0;
    std::size_t packages = 0;
    for (const auto& entry : fs::recursive_directory_iterator(prefix)) {
        const fs::path& path = entry.path();
        INFO(path.string());
        if (path.extension() == ".cmake") {
            ++packages;
            const std::string text = text_of(path);
            CHECK(!text.contains(places::source_dir));
            CHECK(!text.contains(places::build_dir));
            CHECK(!text.contains(prefix.string()));
            CHECK(!text.contains("/usr/lib"));
        }
        if (path.extension() != ".hpp" || !path.string().starts_with(headers.string())) continue;
        std::ifstream in(path);
        for (std::string line; std::getline(in, line);) {
            if (!line.starts_with("#include \"")) continue;
            const std::string name = line.substr(10, line.rfind('"') - 10);
            ++seen;
            if (!fs::exists(headers / name)) FAIL_CHECK("no such header installed: " << name);
        }
    }
    CHECK(packages >= 4);
    CHECK(seen > 100);
}

}  // namespace lockstep::test::installed
