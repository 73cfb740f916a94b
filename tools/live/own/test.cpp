#include "tools/live/own/test.hpp"

#include "tools/live/common/clock.hpp"
#include "tools/live/common/system.hpp"
#include "tools/live/common/work_folder.hpp"
#include "tools/live/own/client_news.hpp"
#include "tools/live/own/merged_history.hpp"
#include "tools/live/own/strength.hpp"
#include "tools/live/own/worker.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stdexcept>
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
        store_ = Child::function([&] {
            return serve_store(listener.value().get(),
                               empty_store(options_.fencing, cluster_.gives_tokens()), store_log());
        });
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
        std::vector<std::filesystem::path> files;
        for (const Client& client : clients_) files.push_back(client.history);
        std::vector<FaultSpan> spans;
        for (const InjectedFault& fault : faults_)
            spans.push_back({fault.process, name_of(options_.fault), fault.from, fault.to});
        return merge_history(files, spans, path);
    }

    std::filesystem::path store_log() const { return folder_ / "store.log"; }

private:
    /// True if the history so far shows a broken promise.
    bool has_broken() const {
        const std::string path = folder_ / "so-far.jsonl";
        if (write_history(path)) return false;
        const auto report = judge_history(path);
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
                                        hits_client(options_.aim),
                                    options_.seed};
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

Result<TestResult> run(const Service& service, Cluster& cluster, const Network& network,
                       const TestOptions& options, const std::filesystem::path& folder,
                       const std::string& history, const std::function<bool()>& stop) {
    if (!std::ofstream(history)) return Error{std::strerror(errno), history};
    auto seen = observe(service, cluster, network, options, folder, stop);
    if (!seen) return seen.error();
    return conclude(service, std::move(seen).value(), folder, history);
}

}  // namespace

Result<Observation> observe(const Service& service, Cluster& cluster, const Network& network,
                            const TestOptions& options, const std::filesystem::path& folder,
                            const std::function<bool()>& stop) {
    Test test(cluster, network, options, folder, service.takeover);
    if (auto error = test.start(stop)) return *error;
    Observation seen;
    TestResult& result = seen.result;
    result.version = cluster.version();
    result.history = "history.jsonl";
    result.store_log = test.store_log().filename();
    for (const std::filesystem::path file : cluster.event_files())
        result.event_files.push_back(file.filename());
    seen.failure = test.disturb(stop);
    result.interrupted = stop();
    test.finish();
    if (cluster.servers().empty()) cluster.clean(options.lock.ttl);
    for (Server& server : cluster.servers()) server.process.kill();
    if (auto error = test.write_history(folder / result.history))
        return seen.failure.value_or(*error);
    test.describe(result);
    return seen;
}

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
    return run(service, *cluster, network, options, folder.value().path(), history, stop);
} catch (const std::system_error& error) {
    return Error{error.what(), {}};
}

Result<TestResult> run(const Service& service, const Access& access, const TestOptions& options,
                       const std::string& history, const std::function<bool()>& stop) try {
    auto folder = WorkFolder::make();
    if (!folder) return folder.error();
    const Network network(0);
    return run(service, *service.make.remote(access), network, options, folder.value().path(),
               history, stop);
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

}  // namespace lockstep::live
