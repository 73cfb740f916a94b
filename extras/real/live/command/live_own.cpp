#include "extras/real/live/command/live_own.hpp"

#include "core/base/format.hpp"
#include "extras/real/live/adapter/command.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "support/text/program_word.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>
#include <vector>

namespace lockstep::real::live::command {
namespace {

/// Returns the value with this name. The parser has checked that there is one.
template <class Value, std::size_t count>
Value named(const std::string& name, const std::array<Value, count>& values) {
    return *std::ranges::find_if(values, [&](Value value) { return name_of(value) == name; });
}

constexpr std::array fault_kinds{FaultKind::None, FaultKind::Pause, FaultKind::CrashKill,
                                 FaultKind::Cut, FaultKind::Delay};
constexpr std::array aims{Aim::Leader, Aim::Server, Aim::Holder, Aim::Client};
constexpr std::array workloads{Workload::Counter, Workload::Election, Workload::Cron};

}  // namespace

Duration live_span(const std::string& text) {
    return milliseconds(
        cli::parse_wall_time("", text).value().count());  // the parser has checked it
}

Result<const Service*> own_service(const std::string& name) {
    const Service* const service = service_named(name);
    if (service == nullptr && knows_server(name))
        return cli::error_of(fmt::format(
            "Lockstep has no client of its own for {}; add --adapter COMMAND or --wrapper COMMAND",
            name));
    if (service == nullptr)
        return cli::error_of(
            fmt::format("found {}; expected etcd, redis, redis-failover or zookeeper, or lockstepd",
                        name.empty() ? "no service" : "service '" + name + "'"));
    if (service->reach == nullptr)
        return cli::error_of(fmt::format(
            "this program was built without a client for {}. Install {} and build it again",
            service->name, service->library));
    return service;
}

TestOptions test_options_of(const LiveArguments& arguments) {
    TestOptions options;
    options.fault = named(arguments.faults, fault_kinds);
    const bool elsewhere = !arguments.endpoints.empty();
    options.aim = named(!arguments.aim.empty() ? arguments.aim
                        : elsewhere            ? "holder"
                                               : "leader",
                        aims);
    if (!arguments.fault_for.empty()) options.fault_for = live_span(arguments.fault_for);
    if (!arguments.extra.empty()) options.extra = live_span(arguments.extra);
    const bool calm = options.fault == FaultKind::None;
    options.run_for = live_span(!arguments.run_for.empty()  ? arguments.run_for
                                : arguments.service.empty() ? table_run_for
                                : calm                      ? "20s"
                                                            : "50s");
    options.clients = arguments.clients;
    options.workload = named(arguments.workload, workloads);
    // A staging cluster is tested, and not what careless clients do.
    const bool careful = arguments.careful || elsewhere;
    options.lock = {live_span(arguments.ttl), careful};
    options.fencing = arguments.fencing.empty() ? careful : arguments.fencing == "fenced";
    return options;
}

Result<TestResult> run_own_test(const LiveArguments& arguments, const OwnTarget& target,
                                TestOptions options, std::uint64_t run,
                                const std::string& history) {
    const bool is_simulated = arguments.library.simulate && !target.program.empty();
    if (is_simulated) options.seed = arguments.library.seed.value_or(1) + run - 1;
    return run_scripted(target, options, is_simulated, history, harness::StopSignals::caught);
}

std::string scripted_command(const LiveArguments& arguments, std::uint64_t seed) {
    std::string line = fmt::format("{} live {} --simulate --seed {} --faults {}",
                                   text::program_word(harness::program_name()), arguments.service,
                                   seed, arguments.faults);
    for (const auto& [option, value] : std::vector<std::pair<const char*, std::string>>{
             {"--aim", arguments.aim},
             {"--fault-for", arguments.fault_for},
             {"--extra", arguments.extra},
             {"--run-for", arguments.run_for},
             {"--ttl", arguments.ttl},
             {"--workload", arguments.workload},
             {"--clients", std::to_string(arguments.clients)},
             {"--fencing", arguments.fencing},
             {"--server", arguments.server}})
        if (!value.empty()) line += fmt::format(" {} {}", option, text::shell_word(value));
    return line + (arguments.careful ? " --careful" : "");
}

std::string sandbox_warnings(const TestResult& result) {
    if (!result.sandbox) return "";
    std::string text;
    for (const std::string& lack : result.sandbox->lacks) text += lack + "\n";
    if (!result.sandbox->difference.empty())
        text += fmt::format("Seed {} does not repeat: its second run was another.\n{}\n",
                            result.options.seed, result.sandbox->difference);
    return text;
}

std::string sandbox_lines(const LiveArguments& arguments, const TestResult& result) {
    if (!result.sandbox) return "";
    std::string text = fmt::format("  seed                 {}, digest {:016x}\n",
                                   result.options.seed, result.sandbox->digest);
    if (result.sandbox->difference.empty())
        text += fmt::format("  reproduce            {}\n",
                            scripted_command(arguments, result.options.seed));
    const std::string warnings = sandbox_warnings(result);
    return warnings.empty() ? text : text + "\n" + warnings;
}

}  // namespace lockstep::real::live::command
