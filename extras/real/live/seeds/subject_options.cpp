#include "extras/real/live/seeds/subject_options.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/live/adapter/command.hpp"
#include "extras/real/live/explore/own_episode.hpp"
#include "extras/real/live/own/linkage.hpp"
#include "extras/real/live/situations/situations.hpp"
#include "harness/services.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::real::live {
namespace {

Request request_of(const SubjectOptions& options) {
    Request request;
    Arguments& arguments = request.arguments;
    arguments.adapter = options.adapter;
    arguments.more_adapters = options.more_adapters;
    arguments.wrapper = options.wrapper;
    arguments.server_command = options.server_command;
    arguments.server_ready = options.server_ready;
    arguments.no_lease = options.no_lease;
    arguments.permits = options.permits;
    arguments.read_write = options.read_write;
    arguments.no_renewal = options.no_renewal;
    arguments.durable = options.durable;
    arguments.must_survive = options.must_survive;
    arguments.simulate = true;
    request.service = options.service;
    request.server = options.server;
    request.ttl = options.ttl;
    request.patience = options.patience;
    if (options.max_idle != Duration{}) request.max_idle = options.max_idle;
    return request;
}

Result<Subject> subject_with_own_clients(const SubjectOptions& options) {
    constexpr std::array workloads{Workload::Counter, Workload::Election, Workload::Cron};
    const auto* const workload = std::ranges::find(workloads, options.workload,
                                                   [](Workload one) { return live::name_of(one); });
    if (workload == workloads.end())
        return Error{fmt::format("--workload: found '{}'; expected counter, election or cron",
                                 options.workload),
                     {}};
    if (!options.fencing.empty() && options.fencing != "none" && options.fencing != "fenced")
        return Error{fmt::format("--fencing: found '{}'; expected none or fenced", options.fencing),
                     {}};
    if (options.service.empty())
        return Error{"seeds need a service, as in: lockstep live etcd --simulate --seeds 100", {}};
    const Service* const service = service_named(options.service);
    if (service == nullptr)
        return Error{
            fmt::format("Lockstep has no client of its own for '{}'; expected etcd, redis, "
                        "redis-failover, zookeeper or lockstepd, or else --adapter COMMAND "
                        "or --wrapper COMMAND",
                        options.service),
            {}};
    if (service->reach == nullptr && !clients_are_elsewhere())
        return Error{
            fmt::format(
                "this program was built without a client for {}. Install {} and build it again",
                service->name, service->library),
            {}};
    TestOptions test;
    test.workload = *workload;
    test.lock = {options.ttl, true};  // careful, because the servers are under test
    test.fencing = options.fencing != "none";
    return own_subject_of(*service, options.server, test);
}

Result<Subject> subject_with_library(const Request& request) {
    auto setup = setup_of(request);
    if (!setup) return setup.error();
    return Subject{std::move(setup).value()};
}

}  // namespace

Result<Subject> subject_of(const SubjectOptions& options) {
    const auto known = known_kinds(options.expect);
    if (!known) return known.error();
    const Request request = request_of(options);
    const bool is_library = is_about_library(request.arguments) || options.patience != Duration{} ||
                            options.max_idle != Duration{};
    auto subject = is_library ? subject_with_library(request) : subject_with_own_clients(options);
    if (subject) subject.value().known = known.value();
    return subject;
}

std::vector<std::string> failure_names() {
    std::vector<std::string> results;
    for (auto i = static_cast<int>(Outcome::DidNotHit) + 1;
         i <= static_cast<int>(Outcome::ReleasedAnothers); ++i)
        results.emplace_back(real::name_of(static_cast<Outcome>(i)));
    return results;
}

Result<std::vector<std::string>> known_kinds(const std::vector<std::string>& words) {
    const std::vector<std::string> results = failure_names();
    std::vector<std::string> kinds;
    for (const std::string& word : words) {
        // SITUATION=RESULT lets one settings file serve situations and seeds.
        const std::size_t equals = word.find('=');
        const bool has_situation =
            equals != std::string::npos && situation_named(word.substr(0, equals)) != nullptr;
        std::string kind = has_situation ? word.substr(equals + 1) : word;
        if (const auto id = properties::property_of(kind))
            kind = properties::code_of(*id);
        else if (!std::ranges::contains(results, kind))
            return Error{fmt::format("--expect: found '{}'; with seeds, expected a property such "
                                     "as LOCK-1, or one of {}",
                                     word, joined(results)),
                         {}};
        if (!std::ranges::contains(kinds, kind)) kinds.push_back(kind);
    }
    return kinds;
}

std::string command_line_of(SubjectOptions options, const Secrets& secrets) {
    // Defaults are written out, because a settings file may have other ones.
    if (!options.adapter.empty() || !options.wrapper.empty()) options.workload.clear();
    const std::string service = std::exchange(options.service, "");
    return fmt::format("{} live{}{} --simulate", text::shell_word(harness::program_name()),
                       service.empty() ? "" : " " + text::shell_word(service),
                       options_text(options.keys(), [&](const std::string& value) {
                           return secrets.without_variables(value);
                       }));
}

std::string short_name_of(const SubjectOptions& options) {
    return options.service.empty() ? "server" : scenario::name_of_file(options.service + ".toml");
}

}  // namespace lockstep::real::live
