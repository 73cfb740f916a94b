// Each case of the guest must print the same in a world as on the real kernel.
#include "core/base/format.hpp"
#include "support/posix/child.hpp"
#include "support/posix/pipe.hpp"
#include "tests/extras/sandbox/stage.hpp"
#include "tests/support/catch.hpp"

#include <sstream>

namespace lockstep::test::worlds {
namespace {

std::vector<std::string> lines_of(const std::string& text) {
    std::vector<std::string> lines;
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) lines.push_back(line);
    return lines;
}

std::string run_on_kernel(sandbox::Launch launch) {
    return apart([&] {
        {
            const posix::Pipe input;
            ::dup2(input.reader.get(), STDIN_FILENO);
        }
        std::filesystem::current_path(launch.directory);
        ::clearenv();
        for (std::string& entry : launch.environment) ::putenv(entry.data());
        return fmt::format("cannot start: {}\n", posix::execute(launch.command));
    });
}

struct Observed {
    std::string output;
    std::string digest;
};

Observed run_in_world(const std::string& name, std::uint64_t seed) {
    const Folder folder;
    const std::string text = apart([&] {
        Stage stage({.seed = seed, .folder = folder.path});
        // With its own process IDs, the guest must not mistake this neighbour for itself.
        const bool has_own_pids = seed == 2;
        if (has_own_pids) stage.puppet(guest_case("part.ids")).answer();
        const sandbox::Started guest = stage.world->start(
            stage.world->add_node({"guest", "192.0.2.9", false, has_own_pids}), guest_case(name));
        while (!stage.world->status_of(guest.id) && stage.now() < seconds(10)) {
            stage.world->run_until(seconds(10).ns);
            fmt::print("{}", guest.output->receive());
        }
        const std::optional<int> status = stage.world->status_of(guest.id);
        if (status != 0) fmt::print("status {}\n", status ? std::to_string(*status) : "unknown");
        return fmt::format("\f{}", stage.world->digest());
    });
    const std::size_t end = std::min(text.find('\f'), text.size());
    return {text.substr(0, end), text.substr(end)};
}

/// The lines that differ, each with its number.
std::string differences(const std::string& real, const std::string& simulated) {
    std::vector<std::string> left = lines_of(real);
    std::vector<std::string> right = lines_of(simulated);
    left.resize(std::max(left.size(), right.size()), "(nothing)");
    right.resize(left.size(), "(nothing)");
    std::string text;
    for (std::size_t i = 0; i < left.size(); ++i)
        if (left[i] != right[i])
            text += fmt::format("{:3} kernel:  {}\n    sandbox: {}\n", i + 1, left[i], right[i]);
    return text;
}

void compare_case(const std::string& name) {
    INFO("sandbox-guest " << name);
    const Folder folder;
    const std::string real = run_on_kernel(guest_case(name, folder.path));
    INFO((real.contains(" has failed: ") ? real : ""));
    CHECK(!real.empty());
    CHECK(!real.contains(" has failed: "));
    std::vector<std::string> digests;
    for (const std::uint64_t seed : {1, 2, 1}) {
        const Observed observed = run_in_world(name, seed);
        if (observed.output != real) {
            FAIL_CHECK("seed " << seed << "\n" << differences(real, observed.output));
            return;
        }
        digests.push_back(observed.digest);
    }
    CHECK(digests.front() == digests.back());
}

void compare_family(const std::string& family) {
    if (must_skip()) return;
    int count = 0;
    for (const std::string& name : lines_of(run_on_kernel({{guest_program()}, {}, "/"}))) {
        if (!name.starts_with(family + ".")) continue;
        compare_case(name);
        ++count;
    }
    CHECK(count > 5);
}

}  // namespace

TEST_CASE("kernel: clocks, sleeps and timers behave as on the real kernel") {
    compare_family("time");
}

TEST_CASE("kernel: futexes and threads behave as on the real kernel") {
    compare_family("futexes");
}

TEST_CASE("kernel: poll, select and epoll behave as on the real kernel") {
    compare_family("polling");
}

TEST_CASE("kernel: reads and writes behave as on the real kernel") {
    compare_family("transfers");
}

TEST_CASE("kernel: descriptors behave as on the real kernel") {
    compare_family("descriptors");
}

TEST_CASE("kernel: TCP sockets behave as on the real kernel") {
    compare_family("tcp");
}

TEST_CASE("kernel: Unix and UDP sockets behave as on the real kernel") {
    compare_family("sockets");
}

TEST_CASE("kernel: processes behave as on the real kernel") {
    compare_family("processes");
}

TEST_CASE("kernel: signals behave as on the real kernel") {
    compare_family("signals");
}

TEST_CASE("kernel: files behave as on the real kernel") {
    compare_family("files");
}

}  // namespace lockstep::test::worlds
