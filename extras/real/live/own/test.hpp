#pragma once

#include "core/base/result.hpp"
#include "extras/history/judge_file.hpp"
#include "extras/history/server_events/event_judge.hpp"
#include "extras/real/engine/common/store.hpp"
#include "extras/real/live/own/service.hpp"
#include "extras/real/live/own/worker.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace lockstep::real::live {

enum class FaultKind : std::uint8_t {
    None,
    Pause,      ///< the process is stopped, and then goes on
    CrashKill,  ///< the process is killed, and starts again
    Cut,        ///< no packet reaches or leaves the process
    Delay,      ///< all packets of the process take longer
};
enum class Aim : std::uint8_t {
    Leader,  ///< the leading server
    Server,  ///< another server than the leader, if there is one
    Holder,  ///< the client that has the lock, before it writes to the store
    Client,  ///< any client
};

/// True if the fault hits a client, and not a server.
bool hits_client(Aim aim);

/// How long everything runs undisturbed before the first fault, and between two faults.
inline constexpr Duration time_between_faults = seconds(2);

struct TestOptions {
    FaultKind fault = FaultKind::Pause;
    Aim aim = Aim::Leader;
    Duration fault_for{};  ///< zero: chosen to fit the lease (strength.hpp)
    Duration extra{};      ///< of a delay; zero: chosen likewise
    Duration run_for = seconds(20);
    std::size_t clients = 4;
    Workload workload = Workload::Counter;
    LockOptions lock;
    bool fencing = false;    ///< the store refuses late writes
    std::uint64_t seed = 0;  ///< of the clients, and of a sandbox
};

/// A fault that has happened. Times are those of the history.
struct InjectedFault {
    std::string process;
    std::int64_t from = 0;
    std::int64_t to = 0;
    /// A holder had read, and wrote only after the fault. A fault on a client hit this holder.
    bool hit_holder = false;
    bool others_wrote = false;  ///< during the fault, under a grant that came after its start
    bool recovered = false;     ///< a client got the lock after the fault, and wrote
};

/// Who has to change something so that this does not happen again.
enum class Culprit : std::uint8_t {
    Nobody,
    Service,  ///< it gave the lock to two clients at the same time
    Client,   ///< it wrote after its lease was over, and did not look
    Store,    ///< it accepted a late write, although the client had looked
};

/// What only a test in a sandbox has.
struct SandboxRun {
    std::uint64_t digest = 0;
    std::vector<std::string> lacks = {};  ///< see sandbox::World
    /// A failure runs twice. Not empty: the second run was another, and this text says where.
    std::string difference = {};
};

struct TestResult {
    std::string version;
    bool old_leader_revokes = false;  ///< EtcdVersion::old_leader_revokes
    std::string known_bug;  ///< that explains two holders (EtcdVersion::known_bug); empty: none
    std::string history;    ///< file
    std::string store_log;  ///< file, beside the history
    history::HistoryReport report;
    StoreLog store;
    std::vector<InjectedFault> faults;
    Culprit culprit = Culprit::Nobody;
    FaultKind fault = FaultKind::None;
    bool interrupted = false;
    /// Why the test shows nothing, although no promise broke. Empty: it does show something.
    std::string inconclusive;
    /// As they were used: with the chosen strength of the fault, and the lease that was granted.
    TestOptions options = {};
    /// The longest time with neither a write nor a fault, and that time at the end of the test.
    Duration longest_idle{};
    Duration last_idle{};
    std::string server_error = {};  ///< the last error text that a server sent to a client
    std::vector<std::string> event_files = {};  ///< the servers' own events, beside the history
    std::optional<history::EventVerdict> events = {};  ///< if there are such files
    std::optional<SandboxRun> sandbox = {};
};

/// What a test has seen, before anything is judged.
struct Observation {
    TestResult result;    ///< has only what members_of() names
    std::string failure;  ///< ended the test early; empty: nothing
};

/// What comes back from the process of a test (packed.hpp).
inline auto members_of(InjectedFault& one) {
    auto& [process, from, to, hit_holder, others_wrote, recovered] = one;
    return std::tie(process, from, to, hit_holder, others_wrote, recovered);
}
inline auto members_of(SandboxRun& one) {
    auto& [digest, lacks, difference] = one;
    return std::tie(digest, lacks, difference);
}
inline auto members_of(Observation& seen) {
    TestResult& one = seen.result;
    return std::tie(seen.failure, one.version, one.history, one.store_log, one.faults,
                    one.interrupted, one.options.lock.ttl, one.longest_idle, one.last_idle,
                    one.server_error, one.event_files, one.sandbox);
}

/// Copies the history and the other files out of the test's folder, and judges them.
Result<TestResult> conclude(const Service& service, Observation observation, TestOptions options,
                            const std::string& history);

Culprit culprit_of(const history::HistoryReport& report, bool careful);

/// True for faults that need a network of our own (real/network.hpp).
bool needs_networks(FaultKind fault);
/// The name of the fault in the simulator, such as "crash-kill".
std::string name_of(FaultKind fault);
std::string name_of(Aim aim);

/// One sentence: what happened, and who is responsible.
std::string headline(const TestResult& result);

}  // namespace lockstep::real::live
