#include "tools/live/explore/own_scripted.hpp"

#include "support/posix/child.hpp"
#include "support/text/text.hpp"
#include "tools/live/common/clock.hpp"
#include "tools/live/common/work_folder.hpp"
#include "tools/live/own/guest.hpp"
#include "tools/live/own/network.hpp"
#include "tools/live/own/strength.hpp"
#include "tools/live/simulated/guest_environment.hpp"
#include "tools/sandbox/world.hpp"

#include <fmt/core.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>
#include <vector>

namespace lockstep::adapter {
namespace {

/// Carries out the orders of a live::Network.
class Switchboard {
public:
    Switchboard(sandbox::World& world, std::size_t machines) : world_(world), links_(machines) {
        for (std::size_t i = 0; i < machines; ++i)
            world.add_node({fmt::format("machine-{}", i), live::machine_address(i)});
    }

    std::int64_t answer(sandbox::Pid process, const sandbox::Request& words) {
        const auto machine = static_cast<std::size_t>(words[1]);
        if (machine >= links_.size()) return -1;
        if (words[0] == static_cast<std::int64_t>(live::NetworkOrder::Enter)) {
            world_.move(process, machine);
            return 0;
        }
        links_[machine] = {.is_cut = words[2] != 0, .delay = {words[3]}};
        for (std::size_t other = 0; other < links_.size(); ++other) {
            if (other == machine) continue;
            const sandbox::Link both{.is_cut = links_[machine].is_cut || links_[other].is_cut,
                                     .delay = links_[machine].delay + links_[other].delay};
            world_.set_link(machine, other, both);
            world_.set_link(other, machine, both);
        }
        return 0;
    }

private:
    sandbox::World& world_;
    std::vector<sandbox::Link> links_;  ///< of each machine with all others
};

/// Returns when the test has ended. Throws.
live::SandboxRun supervise_test(const live::Service& service, const live::GuestJob& job,
                                const sandbox::Options& options) {
    const auto world = sandbox::make_world(options);
    std::filesystem::create_directory(options.folder / "tmp");
    Switchboard board(*world, 1 + service.servers + job.options.clients);
    world->on_request([&](sandbox::Pid process, const sandbox::Request& words) {
        return board.answer(process, words);
    });
    const sandbox::Started test =
        world->start(0, {.command = live::guest_command(job),
                         .environment = servers_environment(job.program, sandbox::guest_folder),
                         .directory = sandbox::guest_folder,
                         .joins_errors = true});
    // The test has limits of its own, all far below this one.
    const live::TestOptions strong = live::with_strong_fault(job.options, service.takeover);
    const Duration limit =
        strong.run_for + (strong.fault_for + strong.lock.ttl) * 50 + seconds(600);
    std::string printed;
    while (!world->status_of(test.id) && world->now() < limit.ns) {
        world->run_until(limit.ns);
        printed += test.output->receive();
    }
    if (world->status_of(test.id) == 0) {
        fmt::print(stderr, "{}", printed);
        return {world->digest(), world->lacks()};
    }
    std::string text = world->status_of(test.id)
                           ? "the test has failed in the sandbox"
                           : "the test has not ended after " + harness::span_text(limit);
    for (const std::string& lack : world->lacks()) text += "\n" + lack;
    throw sandbox::Failure(text + "\n" + printed);
}

/// Runs one seed as often as it is asked to.
class ScriptedRuns {
public:
    ScriptedRuns(const live::Service& service, live::GuestJob job, std::filesystem::path folder,
                 const std::function<bool()>& stop)
        : service_(service), job_(std::move(job)), folder_(std::move(folder)), stop_(stop) {}

    std::filesystem::path folder_of(int run) const { return folder_ / std::to_string(run); }

    /// A world needs a process of its own. That process reports through a file.
    Result<live::SandboxRun> run(int number, bool has_trace) const {
        std::filesystem::create_directory(folder_of(number));
        const std::filesystem::path report = folder_of(number).concat(".report");
        posix::Child child = posix::Child::function([&] {
            return report_run({.seed = job_.options.seed,
                               .folder = folder_of(number),
                               .trace = has_trace ? trace_of(number) : "",
                               .has_equal_clocks = true},
                              report);
        });
        if (child.id() == 0) return Error{std::strerror(errno), "fork"};
        while (child.is_running()) {
            if (stop_()) return Error{"interrupted", {}};
            live::sleep_for(milliseconds(10));
        }
        std::ifstream file(report);
        live::SandboxRun run;
        if (child.status() != 0 || !(file >> run.digest >> std::ws)) {
            const std::string text(std::istreambuf_iterator<char>(file), {});
            return Error{text.empty() ? "the sandbox has ended without a result" : text, {}};
        }
        for (std::string lack; std::getline(file, lack);) run.lacks.push_back(lack);
        return run;
    }

    /// Runs the seed again, and says how that differs from the first run. Empty: not at all.
    Result<std::string> difference_from(const live::SandboxRun& first) const {
        const auto second = run(2, true);
        if (!second) return stop_() ? Result<std::string>(second.error()) : second.error().message;
        if (second.value().digest == first.digest) return std::string();
        // Most first runs pass, so they write no trace.
        constexpr int last_run = 4;
        for (int number = 3; number <= last_run; ++number) {
            const auto next = run(number, true);
            if (next && next.value().digest != second.value().digest)
                return sandbox::first_difference(trace_of(2), trace_of(number));
        }
        return std::string(
            "Only the first run differs from the others. It has probably changed a file outside "
            "its folder.");
    }

private:
    std::filesystem::path trace_of(int run) const { return folder_of(run).concat(".trace"); }

    int report_run(const sandbox::Options& options, const std::filesystem::path& report) const try {
        const live::SandboxRun run = supervise_test(service_, job_, options);
        std::ofstream file(report);
        file << run.digest << '\n';
        for (const std::string& lack : run.lacks) file << lack << '\n';
        return file.flush() ? 0 : 1;
    } catch (const sandbox::Failure& failure) {
        std::ofstream(report) << failure.what();
        return 1;
    }

    const live::Service& service_;
    const live::GuestJob job_;
    const std::filesystem::path folder_;
    const std::function<bool()>& stop_;
};

}  // namespace

Result<live::TestResult> run_scripted(const live::Service& service, const std::string& program,
                                      const live::TestOptions& options, const std::string& history,
                                      const std::function<bool()>& stop) try {
    if (!std::ofstream(history)) return Error{std::strerror(errno), history};
    const auto folder = live::WorkFolder::make();
    if (!folder) return folder.error();
    const ScriptedRuns runs(
        service,
        {live::GuestJob::Role::Test, service.name, options, std::filesystem::absolute(program)},
        folder.value().path(), stop);
    auto first = runs.run(1, false);
    if (!first) return first.error();
    auto seen = live::observation_in(runs.folder_of(1));
    auto result = seen
                      ? live::conclude(service, std::move(seen).value(), runs.folder_of(1), history)
                      : seen.error();
    if (!result) {
        Error error = result.error();
        for (const std::string& lack : first.value().lacks) error.message += "\n" + lack;
        return error;
    }
    if (result.value().culprit != live::Culprit::Nobody) {
        auto difference = runs.difference_from(first.value());
        if (!difference) return difference.error();
        first.value().difference = std::move(difference).value();
    }
    result.value().sandbox = std::move(first).value();
    return result;
} catch (const std::system_error& error) {
    return Error{error.what(), {}};
}

}  // namespace lockstep::adapter
