#include "core/base/format.hpp"
#include "extras/real/engine/servers/versions.hpp"
#include "extras/real/live/own/merged_history.hpp"
#include "extras/real/live/own/strength.hpp"
#include "extras/real/live/own/test.hpp"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

bool violated(const history::HistoryReport& report, properties::PropertyId id) {
    return report.of(id).state == history::State::Violated;
}

/// True if the property broke right after a fault was over.
bool began_after_fault(const TestResult& result, properties::PropertyId id) {
    const std::int64_t at = result.report.of(id).violation.time;
    return std::ranges::any_of(result.faults, [&](const InjectedFault& fault) {
        return at >= fault.to && at < fault.to + seconds(1).ns;
    });
}

std::string known_bug_of(const TestResult& result, const EtcdVersion& etcd) {
    using properties::PropertyId;
    const TestOptions& options = result.options;
    const bool leader_returns = options.aim == Aim::Leader && !result.faults.empty() &&
                                options.fault != FaultKind::CrashKill;
    if (leader_returns && violated(result.report, PropertyId::Lock3) &&
        began_after_fault(result, PropertyId::Lock3) && result.old_leader_revokes)
        return etcd.known_bug(true);
    if (!violated(result.report, PropertyId::Lock1)) return "";
    if (!options.lock.careful)
        return etcd.known_bug(leader_returns && began_after_fault(result, PropertyId::Lock1));
    // Careful clients have only the bugs of the servers.
    return leader_returns && result.old_leader_revokes ? etcd.known_bug(true) : "";
}

/// Copies the files with the servers' own events next to the history. Returns their paths.
Result<std::vector<std::string>> keep_events(const std::vector<std::string>& files,
                                             const std::string& history) {
    if (!std::filesystem::is_regular_file(history)) return files;
    std::vector<std::string> paths;
    for (const std::filesystem::path file : files) {
        const std::string server = file.parent_path().filename();
        paths.push_back(std::filesystem::path(history).replace_extension(server + ".events"));
        if (const auto done = copy_bytes(file, paths.back()); !done) return done.error();
    }
    return paths;
}

}  // namespace

Culprit culprit_of(const history::HistoryReport& report, bool careful) {
    using properties::PropertyId;
    if (violated(report, PropertyId::Lock1) || violated(report, PropertyId::Lock3))
        return Culprit::Service;
    if (violated(report, PropertyId::Fence1) || violated(report, PropertyId::Fence2))
        return careful ? Culprit::Store : Culprit::Client;
    return report.any(history::State::Violated) ? Culprit::Service : Culprit::Nobody;
}

Result<TestResult> conclude(const Service& service, Observation observation, TestOptions options,
                            const std::string& history) {
    TestResult result = std::move(observation.result);
    options.lock.ttl = result.options.lock.ttl;
    result.options = with_strong_fault(options, service.takeover);
    const auto copied = copy_bytes(result.history, history);
    const auto event_files = keep_events(std::exchange(result.event_files, {}), history);
    if (!observation.failure.empty())
        return Error{observation.failure +
                         (!copied ? "" : "\nwhat the clients had seen by then: " + history),
                     {}};
    if (!copied) return copied.error();
    result.history = history;
    result.fault = result.options.fault;
    auto report = judge_history(history);
    if (!report) return report.error();
    result.report = std::move(report).value();
    const std::filesystem::path store_log = result.store_log;
    result.store = read_store_log(store_log);
    result.store_log = std::filesystem::path(history).replace_extension("store.log");
    std::ignore =
        copy_bytes(store_log, result.store_log);  // without this copy, the verdict is still right
    result.culprit = culprit_of(result.report, result.options.lock.careful);
    if (!event_files) return event_files.error();
    if (!event_files.value().empty()) {
        auto verdict = history::judge_events(event_files.value());
        if (!verdict) return verdict.error();
        if (verdict.value().is_violated()) result.culprit = Culprit::Service;
        result.event_files = event_files.value();
        result.events = std::move(verdict).value();
    }
    if (result.culprit == Culprit::Nobody)
        result.inconclusive = why_inconclusive(result, service.takeover);
    const EtcdVersion etcd(result.version);
    result.old_leader_revokes = etcd.old_leader_revokes;
    if (result.version.starts_with("etcd")) result.known_bug = known_bug_of(result, etcd);
    return result;
}

std::string headline(const TestResult& result) {
    using properties::PropertyId;
    if (!result.inconclusive.empty()) return fmt::format("Inconclusive: {}.", result.inconclusive);
    switch (result.culprit) {
        case Culprit::Nobody:
            return "Nothing went wrong: mutual exclusion held, and no update was lost.";
        case Culprit::Service:
            if (violated(result.report, PropertyId::Lock1))
                return fmt::format("{} gave the lock to two clients at the same time.",
                                   result.version);
            if (violated(result.report, PropertyId::Lock3))
                return fmt::format("{} ended a lease before it could expire.", result.version);
            return fmt::format("{} violated a promise.", result.version);
        case Culprit::Client:
            return fmt::format(
                "The promises of {} held. A client of this test wrote after its lease was over, "
                "because "
                "it does not look at its deadline. With --careful, it does.",
                result.version);
        case Culprit::Store:
            return "The store accepted a late write. The client had looked at its deadline, and "
                   "was "
                   "paused before it wrote. Only the store can refuse such writes.";
    }
    return "";
}

}  // namespace lockstep::real::live
