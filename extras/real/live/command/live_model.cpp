#include "core/base/format.hpp"
#include "extras/history/judge_file.hpp"
#include "extras/real/engine/servers/versions.hpp"
#include "extras/real/live/command/live_common.hpp"
#include "harness/catalogue.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/history/writer.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "support/text/json_writer.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <string>

namespace lockstep::real::live::command {
namespace {

constexpr std::uint64_t seeds = 100;

std::string span(Duration value) {
    return text::quoted(scenario::text_of(value));
}
std::string range(Duration low, Duration high) {
    return text::quoted(scenario::text_of(scenario::DurationRange{low, high}));
}

/// Returns what the model needs to be like the real service with the libraries of live::.
std::string settings_of(const std::string& service, const TestOptions& options,
                        const std::string& version) {
    if (const EtcdVersion etcd(version); service == "etcd")
        return fmt::format("checks_own_key = \"{}\"\nold_leader_revokes = \"{}\"\n",
                           options.lock.careful || etcd.checks_own_key, etcd.old_leader_revokes);
    // Real clients notice at once that a server is gone, because the connection breaks.
    const std::string redis = "appendfsync = \"no\"\ntimeout = \"50ms\"\n";
    if (service == "redis") return redis;
    if (service == "redis-failover") return redis + "down_after = \"2s\"\n";
    return "";
}

/// For all aims except Aim::Server, which the command refuses.
std::string aim_of(const std::string& service, Aim aim) {
    if (aim == Aim::Client) return "any-client";
    return service == "redis" && aim == Aim::Leader ? "n1" : name_of(aim);
}

/// Returns the test as a scenario.
std::string scenario_of(const std::string& service, const TestOptions& options,
                        const TestResult& real) {
    const Duration ttl = options.lock.ttl;
    const bool redis = service.starts_with("redis");
    const bool ours = service == "lockstepd";
    const bool election = options.workload == Workload::Election;
    std::string faults;
    Duration end = options.run_for;
    for (Duration at = time_between_faults;
         options.fault != FaultKind::None && at < options.run_for; at = end + time_between_faults) {
        end = at + options.fault_for;
        // As in the real test, this pause comes between the holder's check and its write.
        const bool before_write =
            options.fault == FaultKind::Pause && options.lock.careful && hits_client(options.aim) &&
            (options.aim == Aim::Holder || end + time_between_faults >= options.run_for);
        faults += fmt::format("[[fault]]\nkind = \"{}\"\naim = \"{}\"\nat = {}\nfor = {}\n",
                              name_of(options.fault),
                              before_write ? "trigger" : aim_of(service, options.aim), span(at),
                              span(options.fault_for));
        if (before_write) faults += "when = { point = \"before-write\" }\n";
        if (options.fault == FaultKind::Delay)
            faults += fmt::format("extra = {}\n", span(options.extra));
        // Clients reach the store without the network that the faults disturb.
        if (needs_networks(options.fault) && hits_client(options.aim))
            faults += "peers = [\"servers\"]\n";
    }
    std::string text =
        fmt::format("# What `lockstep live {0}` did with real servers.\nservice = \"{1}\"\n",
                    service, ours ? "raft" : harness::name_of_built_in(service));
    text += fmt::format("[cluster]\nservers = {}\nclients = {}\n", service == "redis" ? 1 : 3,
                        options.clients);
    text += fmt::format("[lease]\nttl = {}\n", span(ttl));
    text += fmt::format("[workload]\nkind = \"{}\"\nthink = \"5ms..20ms\"\nmistake = \"{}\"\n",
                        name_of(options.workload), options.lock.careful ? "none" : "never-checks");
    // As in the real test, the work outlasts the fault. A pause or kill of the holder needs no
    // help.
    const bool long_work = std::ranges::any_of(real.faults, &InjectedFault::hit_holder) &&
                           (!hits_client(options.aim) || needs_networks(options.fault));
    text += election ? fmt::format("period = {}\nhold = {}\n", span(ttl / 10), range(ttl, ttl * 3))
                     : fmt::format("hold = {}\n",
                                   long_work ? span(time_between_faults + options.fault_for + ttl)
                                             : range(milliseconds(5), ttl / 4));
    // These clients try once, and come back later.
    if (redis) text += "wait_max = \"1ms\"\n";
    text += fmt::format("[resource]\n{}\n", !options.fencing ? "fencing = \"none\""
                                            : redis          ? "kind = \"row\""
                                                             : "fencing = \"fenced\"");
    text += fmt::format("[run]\nexact_times = true\nfaults_for = {}\n",
                        span(std::max(end, options.run_for)));
    const std::string settings = settings_of(service, options, real.version);
    // The clients of `live` keep a deadline of their own.
    if (!ours) text += "[service_settings]\ncareful_client = true\n" + settings;
    return text + faults;
}

Result<history::HistoryReport> judge(const scenario::Scenario& scenario, std::uint64_t seed) {
    harness::RunOptions options;
    options.keep_log = true;
    const harness::Outcome outcome = harness::run(scenario, seed, options);
    const std::string text = history::history_of(outcome, harness::resolve(scenario, seed));
    std::FILE* const file = std::tmpfile();
    if (file == nullptr) return Error{std::strerror(errno), "temporary file"};
    std::fwrite(text.data(), 1, text.size(), file);
    std::rewind(file);
    auto report = history::judge_file(::fileno(file), scenario.name, {});
    std::fclose(file);
    return report;
}

}  // namespace

Result<LiveModel> run_live_model(const std::string& service, const TestOptions& options,
                                 const TestResult& real) {
    LiveModel model;
    const auto folder = live_folder();
    if (!folder) return folder.error();
    model.scenario = fmt::format("{}/{}-{}-{}-model.toml", folder.value(), service,
                                 name_of(options.fault), name_of(options.aim));
    if (!(std::ofstream(model.scenario) << scenario_of(service, options, real)).flush())
        return Error{std::strerror(errno), model.scenario};
    const auto scenario = harness::load_scenario(model.scenario, {});
    if (!scenario) return scenario.error();
    for (std::uint64_t seed = 1; seed <= seeds && !harness::StopSignals::caught(); ++seed) {
        const auto report = judge(scenario.value(), seed);
        if (!report) return report.error();
        model.score.add(report.value());
    }
    return model;
}

}  // namespace lockstep::real::live::command
