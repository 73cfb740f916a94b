#include "live/test.hpp"

#include "history/json_writer.hpp"
#include "live/client_news.hpp"
#include "live/clock.hpp"
#include "live/strength.hpp"
#include "live/system.hpp"
#include "live/work_folder.hpp"
#include "live/worker.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::live {
namespace {

struct Client {
    std::filesystem::path history;
    std::size_t machine = 0;
    Child process;
    bool killed = false;
};

/// Whom a fault hits.
struct Victim {
    std::string name;
    std::size_t machine;
    Child& process;
};

Result<history::HistoryReport> judge(const std::string& path) {
    std::FILE* const file = std::fopen(path.c_str(), "re");
    if (file == nullptr) return Error{std::strerror(errno), path};
    auto report = history::judge_file(::fileno(file), path, {});
    std::fclose(file);
    return report;
}

/// The processes of one test.
class Test {
public:
    Test(Cluster& cluster, const Network& network, const TestOptions& options,
         const std::filesystem::path& folder, Duration takeover)
        : cluster_(cluster),
          network_(network),
          options_(options),
          folder_(folder),
          takeover_(takeover),
          gate_(folder) {}

    std::optional<Error> start(const std::function<bool()>& stop) {
        if (auto error = cluster_.start(stop)) return error;
        auto listener = listen_at(socket());
        if (!listener) return listener.error();
        store_ = Child::function(
            [&] { return serve_store(listener.value().get(), empty_store(), store_log()); });
        listener.value().close();
        for (std::size_t i = 0; i < options_.clients; ++i)
            start_client(cluster_.servers().size() + 1 + i);
        return std::nullopt;
    }

    /// Causes one fault after another until the time is over. With careless clients, ends when a
    /// promise has broken.
    std::optional<Error> disturb(const std::function<bool()>& stop) {
        idle_since_ = now_ns();
        const std::int64_t end = now_ns() + options_.run_for.ns;
        std::int64_t next =
            options_.fault == FaultKind::None ? end : now_ns() + time_between_faults.ns;
        // Faults may all miss the holder, or outlast its work. So the last one always meets a
        // holder.
        const auto owes_holder = [&] { return !faults_.empty() && !faults_.back().hit_holder; };
        while (listen_until(std::min(next, end), stop) && (now_ns() < end || owes_holder())) {
            const bool last = now_ns() + (used().fault_for + time_between_faults).ns >= end;
            if (!inject(options_.aim == Aim::Holder || last, stop)) {
                if (now_ns() >= end) break;
                next = now_ns() + milliseconds(100).ns;
                continue;
            }
            next = now_ns() + time_between_faults.ns;
            if (!await_recovery(stop)) break;
        }
        last_idle_ = end_idle(now_ns());
        return failure_;
    }

    /// Returns the options with the lease that the service granted, and a fault to fit it.
    TestOptions used() const {
        TestOptions options = options_;
        if (lease_ != Duration{}) options.lock.ttl = lease_;
        return with_strong_fault(options, takeover_);
    }
    void describe(TestResult& result) const {
        result.options = used();
        result.faults = faults_;
        result.longest_idle = longest_idle_;
        result.last_idle = last_idle_;
        result.server_error = server_error_;
    }

    /// Lets the clients finish, and kills those that do not.
    void finish() {
        constexpr Duration longest_end = seconds(2);
        const std::int64_t end = now_ns() + std::min(options_.lock.ttl, longest_end).ns;
        for (Client& client : clients_) client.process.ask_to_end();
        while (now_ns() < end && std::any_of(clients_.begin(), clients_.end(), [](Client& client) {
                   return client.process.is_running();
               }))
            sleep_for(milliseconds(10));
        for (Client& client : clients_) client.process.kill();
        store_.kill();
    }

    /// Writes the lines of all clients and the faults into one file, in the order of time.
    std::optional<Error> write_history(const std::string& path) const {
        std::vector<std::pair<std::int64_t, std::string>> lines;
        for (const Client& client : clients_) {
            std::ifstream file(client.history);
            for (std::string line; std::getline(file, line);) {
                if (!line.ends_with('}')) continue;  // the client was killed while it wrote
                constexpr std::string_view begin = "{\"time\":";
                lines.emplace_back(std::stoll(line.substr(begin.size())), std::move(line));
            }
        }
        for (const InjectedFault& fault : faults_) {
            history::JsonObject line;
            line.text("process", fault.process).text("op", "fault");
            const auto add = [&](std::int64_t time, const char* type) {
                lines.emplace_back(time, history::JsonObject()
                                             .number("time", time)
                                             .members(line)
                                             .text("type", type)
                                             .text("fault", name_of(options_.fault))
                                             .str());
            };
            add(fault.from, "call");
            add(fault.to, "ok");
        }
        std::stable_sort(lines.begin(), lines.end(),
                         [](const auto& a, const auto& b) { return a.first < b.first; });
        std::ofstream file(path);
        for (const auto& [time, line] : lines) file << line << '\n';
        if (!file.flush()) return Error{std::strerror(errno), path};
        return std::nullopt;
    }

    std::filesystem::path store_log() const { return folder_ / "store.log"; }

private:
    /// True if the history so far shows a broken promise.
    bool has_broken() const {
        const std::string path = folder_ / "so-far.jsonl";
        if (write_history(path)) return false;
        const auto report = judge(path);
        return report && report.value().any(history::State::Violated);
    }
    std::filesystem::path socket() const { return folder_ / "store"; }
    void start_client(std::size_t machine) {
        const std::size_t client = clients_.size();
        const WorkerOptions options{client,
                                    socket(),
                                    folder_ / fmt::format("client-{}", client + 1),
                                    writers_.writer.get(),
                                    options_.lock,
                                    options_.workload,
                                    options_.lock.careful && options_.fault == FaultKind::Pause &&
                                        hits_client(options_.aim)};
        network_.enter(machine);
        clients_.push_back({options.history, machine,
                            Child::function([&] { return work(cluster_, options); }), false});
        network_.enter(0);
    }
    /// Returns an error if a process has ended that no fault has hit.
    std::optional<Error> check() {
        for (std::size_t i = 0; i < clients_.size(); ++i)
            if (!clients_[i].killed && !clients_[i].process.is_running())
                return Error{fmt::format("client-{} has ended by itself", i + 1), {}};
        return cluster_.check();
    }
    /// Returns a store that checks fencing tokens, or versions if the lock has no tokens.
    resource::Machine empty_store() const {
        if (options_.fencing && !cluster_.gives_tokens()) return resource::Row({});
        return resource::Store(
            options_.fencing ? resource::Fencing::Fenced : resource::Fencing::None, {});
    }
    Duration end_idle(std::int64_t time) {
        if (time <= idle_since_) return {};
        const Duration idle{time - std::exchange(idle_since_, time)};
        longest_idle_ = std::max(longest_idle_, idle);
        return idle;
    }

    /// Waits a moment for news from a client.
    void listen() {
        const auto news = ClientNews::receive(writers_.reader.get());
        if (!news) return;
        lease_ = std::max(lease_, news->lease);
        if (news->kind == ClientNews::Kind::Waits) holder_ = news->client;
        if (news->kind == ClientNews::Kind::ServerError) server_error_ = news->error.data();
        if (news->kind != ClientNews::Kind::Wrote) return;
        end_idle(news->time);
        if (faults_.empty()) return;
        InjectedFault& fault = faults_.back();
        if (news->granted > fault.to) fault.recovered = true;
        if (news->granted > fault.from && news->time < fault.to) fault.others_wrote = true;
    }

    /// Returns true if the time has come, and false if `done` or a failure came first.
    bool listen_until(std::int64_t time, const std::function<bool()>& done) {
        for (; !failure_ && !done(); failure_ = check()) {
            if (now_ns() >= time) return true;
            listen();
        }
        return false;
    }

    /// Returns true if the clients work again, and the test should go on.
    bool await_recovery(const std::function<bool()>& stop) {
        constexpr Duration aftermath = seconds(1);  // what a fault causes often comes later
        if (!listen_until(now_ns() + aftermath.ns, stop)) return false;
        if (!options_.lock.careful && has_broken()) return false;
        listen_until(now_ns() + longest_recovery(used().lock.ttl).ns,
                     [&] { return faults_.back().recovered || stop(); });
        return faults_.back().recovered;
    }

    /// Causes one fault. Returns false if there was nobody to hit.
    bool inject(bool at_holder, const std::function<bool()>& stop) {
        const bool kills = options_.fault == FaultKind::CrashKill;
        const bool at_client = hits_client(options_.aim);
        const std::size_t before = faults_.size();
        // A server that forgets the lock does harm only while somebody holds it.
        const bool needs_holder = at_holder || (kills && !at_client);
        holder_.reset();
        if (!network_.is_shared()) network_.heal(0);  // throws if the router has ended
        if (needs_holder) {
            gate_.close();
            listen_until(now_ns() + longest_recovery(used().lock.ttl).ns,
                         [&] { return holder_ || stop(); });
        }
        if (!needs_holder || holder_) at_client ? hit_client(stop) : hit_server(stop);
        gate_.open();
        return faults_.size() > before;
    }

    void hit_client(const std::function<bool()>& stop) {
        const std::size_t client = holder_ ? *holder_ : any_client();
        Client& one = clients_[client];
        one.killed = options_.fault == FaultKind::CrashKill;
        hit({fmt::format("client-{}", client + 1), one.machine, one.process}, holder_.has_value(),
            stop);
        // A process that starts again is another one for a history.
        if (one.killed) start_client(one.machine);
    }

    void hit_server(const std::function<bool()>& stop) {
        const auto server = aimed_server();
        if (!server) return;
        Server& one = cluster_.servers()[*server];
        hit({one.name, one.machine, one.process}, holder_.has_value(), stop);
        if (options_.fault == FaultKind::CrashKill) failure_ = cluster_.restart(*server);
        if (!holder_) return;
        // The holder works on until the service has had the chance to grant the lock to another.
        // An acquire that timed out during the fault may block the lock for one more lease.
        listen_until(now_ns() + (used().lock.ttl * 5 / 4 + seconds(1)).ns,
                     [&] { return faults_.back().recovered || stop(); });
    }

    std::size_t any_client() {
        std::vector<std::size_t> running;
        for (std::size_t i = 0; i < clients_.size(); ++i)
            if (!clients_[i].killed) running.push_back(i);
        return running[faults_.size() % running.size()];
    }

    std::optional<std::size_t> aimed_server() {
        const auto leader = cluster_.leader();
        if (options_.aim == Aim::Leader || !leader) return leader;
        const std::vector<Server>& servers = cluster_.servers();
        for (std::size_t i = 0; i < servers.size(); ++i)
            if (i != *leader && servers[i].serves_clients) return i;
        return leader;
    }

    void hit(const Victim& victim, bool is_holder, const std::function<bool()>& stop) {
        const TestOptions strength = used();
        const std::int64_t from = now_ns();
        switch (options_.fault) {
            case FaultKind::None:
                return;
            case FaultKind::Pause:
                victim.process.pause();
                break;
            case FaultKind::CrashKill:
                victim.process.kill();
                break;
            case FaultKind::Cut:
                network_.cut(victim.machine);
                break;
            case FaultKind::Delay:
                network_.delay(victim.machine, strength.extra);
                break;
        }
        end_idle(from);
        idle_since_ = INT64_MAX;
        faults_.push_back({victim.name, from, INT64_MAX, is_holder});
        // A distant or busy service needs longer to pass the lock on.
        const bool may_extend = is_holder && hits_client(options_.aim) &&
                                options_.fault_for == Duration{} &&
                                options_.fault != FaultKind::CrashKill;
        const auto length = [&] {
            return strength.fault_for * (may_extend && !faults_.back().others_wrote ? 3 : 1);
        };
        while (now_ns() < from + length().ns && !stop()) listen();
        if (options_.fault == FaultKind::Pause) victim.process.resume();
        if (needs_networks(options_.fault)) network_.heal(victim.machine);
        idle_since_ = faults_.back().to = now_ns();
    }

    Cluster& cluster_;
    const Network& network_;
    const TestOptions& options_;
    const std::filesystem::path& folder_;
    const Duration takeover_;
    const WorkGate gate_;
    const Pipe writers_;
    Child store_;
    std::vector<Client> clients_;
    std::vector<InjectedFault> faults_;
    std::optional<Error> failure_;       ///< once set, nothing more is disturbed
    std::optional<std::size_t> holder_;  ///< the client that waits at the gate
    Duration lease_{};             ///< the longest that was granted; zero before the first grant
    std::int64_t idle_since_ = 0;  ///< the last write or end of a fault; INT64_MAX during a fault
    Duration longest_idle_{};
    Duration last_idle_{};
    std::string server_error_;
};

bool violated(const history::HistoryReport& report, properties::PropertyId id) {
    return report.of(id).state == history::State::Violated;
}

Culprit culprit_of(const history::HistoryReport& report, bool careful) {
    using properties::PropertyId;
    if (violated(report, PropertyId::Lock1) || violated(report, PropertyId::Lock3))
        return Culprit::Service;
    if (violated(report, PropertyId::Fence1) || violated(report, PropertyId::Fence2))
        return careful ? Culprit::Store : Culprit::Client;
    return report.any(history::State::Violated) ? Culprit::Service : Culprit::Nobody;
}

/// True if the property broke right after a fault was over.
bool began_after_fault(const TestResult& result, properties::PropertyId id) {
    const std::int64_t at = result.report.of(id).violation.time;
    return std::any_of(result.faults.begin(), result.faults.end(), [&](const InjectedFault& fault) {
        return at >= fault.to && at < fault.to + seconds(1).ns;
    });
}

std::string known_bug_of(const TestResult& result, const Cluster& cluster) {
    using properties::PropertyId;
    const TestOptions& options = result.options;
    const bool leader_returns = options.aim == Aim::Leader && !result.faults.empty() &&
                                options.fault != FaultKind::CrashKill;
    if (leader_returns && violated(result.report, PropertyId::Lock3) &&
        began_after_fault(result, PropertyId::Lock3) && result.old_leader_revokes)
        return cluster.known_bug(true);
    if (!violated(result.report, PropertyId::Lock1)) return "";
    if (!options.lock.careful)
        return cluster.known_bug(leader_returns && began_after_fault(result, PropertyId::Lock1));
    // Careful clients have only the bugs of the servers.
    return leader_returns && result.old_leader_revokes ? cluster.known_bug(true) : "";
}

/// Ends the servers, and copies the files with their own events next to the history.
Result<std::vector<std::string>> keep_events(Cluster& cluster, const std::string& history) {
    for (Server& server : cluster.servers()) server.process.kill();
    if (!std::filesystem::is_regular_file(history)) return cluster.event_files();
    std::vector<std::string> copies;
    for (const std::filesystem::path file : cluster.event_files()) {
        copies.push_back(std::filesystem::path(history).replace_extension(file.filename()));
        std::error_code error;
        std::filesystem::copy_file(file, copies.back(),
                                   std::filesystem::copy_options::overwrite_existing, error);
        if (error) return Error{error.message(), copies.back()};
    }
    return copies;
}

Result<TestResult> run(Cluster& cluster, Duration takeover, const Network& network,
                       const TestOptions& options, const std::filesystem::path& folder,
                       const std::string& history, const std::function<bool()>& stop) {
    if (!std::ofstream(history)) return Error{std::strerror(errno), history};
    Test test(cluster, network, options, folder, takeover);
    if (auto error = test.start(stop)) return *error;
    TestResult result;
    result.version = cluster.version();
    result.old_leader_revokes = cluster.old_leader_revokes();
    result.history = history;
    result.fault = options.fault;
    auto failure = test.disturb(stop);
    result.interrupted = stop();
    test.finish();
    if (cluster.servers().empty()) cluster.clean(options.lock.ttl);
    const auto unwritten = test.write_history(history);
    const auto event_files = keep_events(cluster, history);
    if (failure && !unwritten)
        failure->message += "\nwhat the clients had seen by then: " + history;
    if (failure) return *failure;
    if (unwritten) return *unwritten;
    auto report = judge(history);
    if (!report) return report.error();
    result.report = std::move(report).value();
    result.store = read_store_log(test.store_log());
    result.store_log = std::filesystem::path(history).replace_extension("store.log");
    std::error_code ignored;  // without this copy, the verdict is still right
    std::filesystem::copy_file(test.store_log(), result.store_log,
                               std::filesystem::copy_options::overwrite_existing, ignored);
    test.describe(result);
    result.culprit = culprit_of(result.report, options.lock.careful);
    if (!cluster.event_files().empty() && !result.version.empty()) {
        if (!event_files) return event_files.error();
        auto verdict = judge_events(event_files.value());
        if (!verdict) return verdict.error();
        if (verdict.value().is_violated()) result.culprit = Culprit::Service;
        result.event_files = event_files.value();
        result.events = std::move(verdict).value();
    }
    if (result.culprit == Culprit::Nobody) result.inconclusive = why_inconclusive(result, takeover);
    result.known_bug = known_bug_of(result, cluster);
    return result;
}

}  // namespace

Result<TestResult> run(const Service& service, const std::string& program,
                       const TestOptions& options, const std::string& history,
                       const std::function<bool()>& stop) try {
    auto folder = WorkFolder::make();
    if (!folder) return folder.error();
    const Network network(1 + service.servers + options.clients);
    if (needs_networks(options.fault) && network.is_shared())
        return Error{
            fmt::format(
                "the fault {} needs a network of its own, which this machine does not allow: {}",
                name_of(options.fault), why_no_networks()),
            {}};
    const auto cluster = service.make.local(program, folder.value().path(), network);
    return run(*cluster, service.takeover, network, options, folder.value().path(), history, stop);
} catch (const std::system_error& error) {
    return Error{error.what(), {}};
}

Result<TestResult> run(const Service& service, const Access& access, const TestOptions& options,
                       const std::string& history, const std::function<bool()>& stop) try {
    auto folder = WorkFolder::make();
    if (!folder) return folder.error();
    const Network network(0);
    return run(*service.make.remote(access), service.takeover, network, options,
               folder.value().path(), history, stop);
} catch (const std::system_error& error) {
    return Error{error.what(), {}};
}

bool hits_client(Aim aim) {
    return aim == Aim::Holder || aim == Aim::Client;
}

bool needs_networks(FaultKind fault) {
    return fault == FaultKind::Cut || fault == FaultKind::Delay;
}

std::string name_of(Aim aim) {
    switch (aim) {
        case Aim::Leader:
            return "leader";
        case Aim::Server:
            return "server";
        case Aim::Holder:
            return "holder";
        case Aim::Client:
            return "client";
    }
    return "";
}

std::string name_of(FaultKind fault) {
    switch (fault) {
        case FaultKind::None:
            return "none";
        case FaultKind::Pause:
            return "pause";
        case FaultKind::CrashKill:
            return "crash-kill";
        case FaultKind::Cut:
            return "cut";
        case FaultKind::Delay:
            return "delay";
    }
    return "";
}

std::string headline(const TestResult& result) {
    using properties::PropertyId;
    if (!result.inconclusive.empty()) return fmt::format("Inconclusive: {}.", result.inconclusive);
    switch (result.culprit) {
        case Culprit::Nobody:
            return "Nothing went wrong: no two clients had the lock at once, and no update was "
                   "lost.";
        case Culprit::Service:
            if (violated(result.report, PropertyId::Lock1))
                return fmt::format("{} gave the lock to two clients at the same time.",
                                   result.version);
            if (violated(result.report, PropertyId::Lock3))
                return fmt::format("{} ended a lease before it could expire.", result.version);
            return fmt::format("{} broke a promise.", result.version);
        case Culprit::Client:
            return fmt::format(
                "{} kept its promises. A client of this test wrote after its lease was over, "
                "because "
                "it does not look at its deadline. With --careful, it does.",
                result.version);
        case Culprit::Store:
            return "The store accepted a late write. The client had checked its deadline, and was "
                   "paused before it wrote. Only the store can refuse such writes.";
    }
    return "";
}

}  // namespace lockstep::live
