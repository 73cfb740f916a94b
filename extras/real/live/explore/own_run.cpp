#include "extras/real/live/explore/own_run.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/common/work_folder.hpp"
#include "extras/real/engine/drivers/child_run.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "extras/real/live/explore/own_clients.hpp"
#include "extras/real/live/explore/own_script.hpp"
#include "extras/real/live/real/network.hpp"
#include "extras/real/live/real/real_engine.hpp"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <utility>

namespace lockstep::real::live {
namespace {

/// One test, as often as it is asked for.
class ScriptedRuns {
public:
    ScriptedRuns(const OwnTarget& target, const TestOptions& options, bool is_simulated,
                 const std::filesystem::path& work, const std::function<bool()>& stop)
        : target_(target),
          options_(options),
          is_simulated_(is_simulated),
          folder_(work / "run"),
          stop_(stop) {
        // As for locks in files, an engine starts no server for a service that runs already.
        setup_.server = is_elsewhere() ? server_kind("file") : target.service->servers;
        if (!is_elsewhere()) setup_.server_program = std::filesystem::absolute(target.program);
    }

    /// Its files stay until the next run.
    Result<Observation> run(const std::filesystem::path& trace = {}) {
        ChildRun& child = child_.emplace(folder_, [&] {
            return lockstep::packed(is_simulated_ ? in_sandbox(trace) : in_real_time());
        });
        if (!child.wait(stop_) && (is_simulated_ || !std::ofstream(folder_ / "stop")))
            return Error{"interrupted", {}};
        return child.result<Observation>();
    }

    /// Runs the seed again, and says how that differs from the first run. Empty: not at all.
    std::string difference_from(std::uint64_t digest) {
        const auto repeats = [&](const std::filesystem::path& trace) {
            const auto seen = run(trace);
            throw_if_own_bug(seen ? seen.value().failure : seen.error().message);
            return seen && seen.value().result.sandbox.value_or(SandboxRun()).digest == digest;
        };
        if (repeats({})) return "";
        return where_runs_differ(folder_, Secrets(), [&](const std::filesystem::path& trace) {
            repeats(trace);
            return !stop_();
        });
    }

private:
    bool is_elsewhere() const { return target_.program.empty(); }

    Observation observe(HostedEngine& engine) const {
        const std::function<bool()> stop = [&] {
            return std::filesystem::exists(folder_ / "stop");
        };
        const Access access = is_elsewhere() ? target_.access : start_service(engine, setup_, stop);
        return follow_script(engine, *target_.service, access, options_, folder_, stop);
    }

    Observation in_real_time() const {
        Observation seen =
            observe(*make_real_engine(setup_, ChildRun::world_in(folder_), folder_ / "log",
                                      is_elsewhere() ? 0 : options_.clients));
        if (is_elsewhere()) target_.service->reach(target_.access)->clean(options_.lock.ttl);
        return seen;
    }

    Observation in_sandbox(const std::filesystem::path& trace) const {
        const auto engine = make_simulated_engine(
            setup_, {options_.seed, ChildRun::world_in(folder_), folder_ / "log", trace, true});
        const sandbox::World& world = engine->world();
        try {
            Observation seen = observe(*engine);
            if (!seen.failure.empty()) seen.failure += lacks_text(world);
            seen.result.sandbox = {world.digest(), world.lacks()};
            return seen;
        } catch (const Refusal& refusal) {
            throw Refusal(refusal.what() + lacks_text(world));
        }
    }

    const OwnTarget& target_;
    const TestOptions& options_;
    const bool is_simulated_;
    const std::filesystem::path folder_;
    const std::function<bool()>& stop_;
    Setup setup_;
    std::optional<ChildRun> child_;
};

}  // namespace

Result<TestResult> run_scripted(const OwnTarget& target, const TestOptions& options,
                                bool is_simulated, const std::string& history,
                                const std::function<bool()>& stop) try {
    if (!is_simulated && needs_networks(options.fault))
        if (const std::string why = why_no_networks(); !why.empty())
            return Error{fmt::format("the fault {} needs a network of its own, which this machine "
                                     "does not allow: {}",
                                     name_of(options.fault), why),
                         {}};
    const auto work = WorkFolder::make();
    if (!work) return work.error();
    ScriptedRuns runs(target, options, is_simulated, work.value().path(), stop);
    auto seen = runs.run();
    if (!seen) return seen.error();
    auto result = conclude(*target.service, std::move(seen).value(), options, history);
    if (!result || result.value().culprit == Culprit::Nobody) return result;
    if (std::optional<SandboxRun>& first = result.value().sandbox) {
        first->difference = runs.difference_from(first->digest);
        if (stop()) return Error{"interrupted", {}};
    }
    return result;
} catch (...) {
    return Error{caught_error(), {}};
}

}  // namespace lockstep::real::live
