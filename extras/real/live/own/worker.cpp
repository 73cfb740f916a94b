#include "extras/real/live/own/worker.hpp"

#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/common/store.hpp"
#include "extras/real/live/own/client_news.hpp"
#include "support/text/json_writer.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <unistd.h>
#include <utility>

namespace lockstep::real::live {
namespace {

using text::JsonObject;

/// `cron`: from one job to the next.
constexpr Duration tick = milliseconds(500);
constexpr std::uint64_t clients_per_seed = 1'000'003;

std::atomic<bool> told_to_end = false;

/// Writes one line for each call and one for its end (docs/other-locks/history-format.md).
class Recorder {
public:
    Recorder(const std::filesystem::path& file, std::string name)
        : name_(std::move(name)), file_(std::fopen(file.c_str(), "we")) {
        if (file_ == nullptr) throw std::runtime_error(file.string() + ": " + std::strerror(errno));
    }
    ~Recorder() { std::fclose(file_); }
    Recorder(const Recorder&) = delete;
    Recorder& operator=(const Recorder&) = delete;

    /// Returns the number of the call.
    std::uint64_t call(const char* op, const JsonObject& fields = {}) {
        const std::lock_guard lock(mutex_);
        line(op, "call", ++calls_, fields);
        return calls_;
    }
    void end(std::uint64_t call, const char* op, Answer answer, const JsonObject& fields = {}) {
        const std::lock_guard lock(mutex_);
        const char* const type = answer == Answer::Ok   ? "ok"
                                 : answer == Answer::No ? "no"
                                                        : "unknown";
        line(op, type, call, fields);
    }

private:
    void line(const char* op, const char* type, std::uint64_t id, const JsonObject& fields) {
        JsonObject object;
        object.number("time", now_ns()).text("process", name_).number("id", id);
        object.text("op", op).text("type", type).members(fields);
        fmt::print(file_, "{}\n", object.str());
        // Somebody may kill this process. Without some of its lines, the history would be wrong.
        if (std::fflush(file_) == 0) return;
        std::perror("live: the history cannot be written");
        ::_exit(1);
    }

    std::mutex mutex_;
    std::string name_;
    std::FILE* file_;
    std::uint64_t calls_ = 0;
};

class Worker {
public:
    Worker(Remote& service, const WorkerOptions& options)
        : options_(options),
          recorder_(options.folder + "/" + history_file(options.client), options.name),
          lock_(service.connect(options.lock, options.client)),
          store_(options.folder + "/" + store_socket),
          gate_(options.folder),
          prng_(options.seed * clients_per_seed + options.client + 1) {
        if (!lock_->has_sessions()) session_ = Session{"", options.lock.ttl};
    }

    ~Worker() {
        {
            const std::lock_guard guard(mutex_);
            stopping_ = true;
            changed_.notify_all();
        }
        if (renewer_.joinable()) renewer_.join();
    }
    Worker(const Worker&) = delete;
    Worker& operator=(const Worker&) = delete;

    int run() {
        renewer_ = std::thread([this] { renew(); });
        const Duration poll = options_.lock.poll_every;
        tell_step(ClientNews::Kind::Asks);
        while (!told_to_end) {
            const auto session = current_session();
            if (!session && !open()) sleep_for(poll * 2);
            if (!session) continue;
            if (options_.workload == Workload::Cron) wait_for_tick();
            if (const auto grant = acquire(*session)) {
                work(*grant);
                release();
                tell_step(ClientNews::Kind::Asks);
            }
            tell_error();
            sleep_for(prng_.between(poll / 2, poll * 2));
        }
        return 0;
    }

private:
    std::optional<Session> current_session() {
        const std::lock_guard guard(mutex_);
        return session_;
    }

    bool open() {
        const auto call = recorder_.call("renew");
        const std::int64_t sent = now_ns();
        const auto session = lock_->open();
        JsonObject fields;
        if (session) fields.text("session", session->name).number("ttl", session->ttl.ns);
        recorder_.end(call, "renew", session ? Answer::Ok : Answer::Unknown, fields);
        if (!session) return false;
        const std::lock_guard guard(mutex_);
        session_ = session;
        deadline_ = sent + session->ttl.ns;
        changed_.notify_all();
        return true;
    }

    std::optional<Grant> acquire(const Session& session) {
        if (!lock_->has_sessions()) {
            // The answer to the last renewal must not be taken for one about the new grant.
            std::unique_lock guard(mutex_);
            changed_.wait(guard, [this] { return !renewing_; });
        }
        JsonObject fields = lease_fields(session);
        fields.text("lock", "job");
        const auto call = recorder_.call("acquire", fields);
        const std::int64_t sent = now_ns();
        const Grant grant = lock_->acquire();
        JsonObject token;
        if (grant.token) token.number("token", *grant.token);
        recorder_.end(call, "acquire", grant.answer, token);
        if (grant.answer == Answer::Unknown) forget_session();
        if (grant.answer != Answer::Ok) return std::nullopt;
        news_.granted = now_ns();
        news_.lease = session.ttl;
        tell_step(ClientNews::Kind::Granted, grant.token.value_or(0));
        const std::lock_guard guard(mutex_);
        holds_ = true;
        // The other thread may have given the session up while this one waited.
        if (!session_) tell_step(ClientNews::Kind::Lost);
        if (!lock_->has_sessions()) deadline_ = sent + session.ttl.ns;
        changed_.notify_all();
        return grant;
    }

    void work(const Grant& grant) {
        wire::ReadReply data = read(grant);
        if (!data.accepted) return;
        switch (options_.workload) {
            case Workload::Counter:
                think(options_.lock.ttl / 4);
                (void)write(grant, data, data.value + 1);
                return;
            case Workload::Election: {
                const std::int64_t leave =
                    now_ns() + prng_.between(options_.lock.ttl, options_.lock.ttl * 3).ns;
                do think(options_.lock.ttl / 10);
                while (!told_to_end && write(grant, data, data.value + 1) && now_ns() < leave);
                return;
            }
            case Workload::Cron: {
                const std::uint64_t job = this_tick();
                if (data.value >= job) return;  // another client has done it
                think(options_.lock.ttl / 4);
                (void)write(grant, data, job);
                return;
            }
        }
    }

    wire::ReadReply read(const Grant& grant) {
        const auto call = recorder_.call("read", resource_fields(grant));
        const wire::ReadReply reply = store_.read(FencingToken(grant.token.value_or(0)));
        recorder_.end(call, "read", reply.accepted ? Answer::Ok : Answer::No,
                      JsonObject().number("version", reply.version));
        return reply;
    }

    /// Replaces `data`, on which the value is based. Returns false if that was not possible.
    bool write(const Grant& grant, wire::ReadReply& data, std::uint64_t value) {
        if (options_.lock.careful) {
            // Look at the clock last: the service's answer may take long.
            if (!lock_->still_holds() || now_ns() >= deadline()) {
                tell_step(ClientNews::Kind::Lost);
                return false;
            }
            if (options_.gate_after_check) pass_gate();
        }
        const auto call =
            recorder_.call("write", resource_fields(grant).number("read_version", data.version));
        const wire::WriteReply reply =
            store_.write({LockId(1), FencingToken(grant.token.value_or(0)), ++writes_,
                          writes_ << 8 | options_.client, data.version, value});
        recorder_.end(call, "write", reply.accepted ? Answer::Ok : Answer::No,
                      JsonObject().number("version", reply.version));
        data.version = reply.version;
        data.value = value;
        if (reply.accepted) tell(ClientNews::Kind::Wrote);
        return reply.accepted;
    }

    static JsonObject resource_fields(const Grant& grant) {
        JsonObject fields;
        fields.text("lock", "job").text("resource", "counter");
        if (grant.token) fields.number("token", *grant.token);
        return fields;
    }

    /// Most computations are short. Some take a good part of the lease, so that faults hit them.
    void think(Duration longest) {
        if (!options_.gate_after_check && pass_gate()) return;
        if (options_.longest_work != Duration{}) {
            // An elected leader writes several times.
            const Duration most =
                options_.workload == Workload::Election ? options_.lock.ttl : options_.longest_work;
            sleep_for(prng_.between(milliseconds(5), std::min(most, options_.longest_work)));
            return;
        }
        const bool long_one = prng_.between(1, 5) == 1;
        sleep_for(prng_.between(milliseconds(5), long_one ? longest : milliseconds(20)));
    }

    static std::uint64_t this_tick() { return static_cast<std::uint64_t>(now_ns() / tick.ns); }
    static void wait_for_tick() { sleep_for(nanoseconds(tick.ns - now_ns() % tick.ns)); }

    void release() {
        tell_step(ClientNews::Kind::Releases);
        {
            const std::lock_guard guard(mutex_);
            holds_ = false;
        }
        const auto call = recorder_.call("release", JsonObject().text("lock", "job"));
        const Answer answer = lock_->release();
        recorder_.end(call, "release", answer);
        if (answer == Answer::Unknown) forget_session();
    }

    /// A request of this session may still take effect, or may have left something behind. Only the
    /// end of the session surely frees the lock.
    void forget_session() {
        const std::lock_guard guard(mutex_);
        if (lock_->has_sessions()) session_.reset();
    }

    /// The thread that keeps the session or the lock alive, as the libraries do.
    void renew() {
        std::unique_lock guard(mutex_);
        const auto due = [this] {
            return stopping_ || (lock_->has_sessions() ? session_.has_value() : holds_);
        };
        while (!stopping_) {
            changed_.wait(guard, due);
            changed_.wait_for(guard, std::chrono::nanoseconds(options_.lock.ttl.ns / 3),
                              [this] { return stopping_; });
            if (stopping_ || !due()) continue;
            const Session session = *session_;
            renewing_ = true;
            guard.unlock();
            const std::int64_t sent = now_ns();
            JsonObject fields = lease_fields(session);
            if (lock_->has_sessions())
                fields.number("ttl", session.ttl.ns);
            else
                fields.text("lock", "job");
            const auto call = recorder_.call("renew", fields);
            const Answer answer = lock_->renew(session.name);
            recorder_.end(call, "renew", answer);
            guard.lock();
            renewing_ = false;
            changed_.notify_all();
            if (!session_ || session_->name != session.name) continue;  // it was given up meanwhile
            if (answer == Answer::Ok) deadline_ = sent + session.ttl.ns;
            const bool given_up =
                answer == Answer::Unknown && lock_->gives_up_sessions() && now_ns() >= deadline_;
            if (answer != Answer::No && !given_up) continue;
            if (holds_) tell_step(ClientNews::Kind::Lost);
            holds_ = false;
            if (lock_->has_sessions()) session_.reset();
        }
    }

    /// Says to which lease a call belongs.
    JsonObject lease_fields(const Session& session) const {
        JsonObject fields;
        return lock_->has_sessions() ? fields.text("session", session.name)
                                     : fields.number("ttl", session.ttl.ns);
    }

    std::int64_t deadline() {
        const std::lock_guard guard(mutex_);
        return deadline_;
    }
    void tell(ClientNews::Kind kind) {
        news_.kind = kind;
        news_.client = static_cast<std::uint32_t>(options_.client);
        news_.time = now_ns();
        news_.send(STDOUT_FILENO);
    }
    /// For both threads.
    void tell_step(ClientNews::Kind kind, std::uint64_t token = 0) const {
        if (!options_.tells_steps) return;
        const ClientNews news{.kind = kind,
                              .client = static_cast<std::uint32_t>(options_.client),
                              .time = now_ns(),
                              .token = token};
        news.send(STDOUT_FILENO);
    }
    void tell_error() {
        const std::string error = lock_->take_error().substr(0, news_.error.size() - 1);
        if (error.empty() || error == news_.error.data()) return;
        news_.error[error.copy(news_.error.data(), error.size())] = 0;
        tell(ClientNews::Kind::ServerError);
    }
    /// Returns true if the client had to wait.
    bool pass_gate() {
        if (!gate_.stops_me()) return false;
        tell(ClientNews::Kind::Waits);
        gate_.wait_until_open();
        return true;
    }

    const WorkerOptions& options_;
    Recorder recorder_;
    std::unique_ptr<LockClient> lock_;
    StoreClient store_;
    WorkGate gate_;
    ClientNews news_;
    Prng prng_;
    std::uint64_t writes_ = 0;

    std::mutex mutex_;  ///< for everything below
    std::condition_variable changed_;
    /// Absent: a session must be opened. Without a name: the service has none.
    std::optional<Session> session_;
    std::int64_t deadline_ = 0;
    bool holds_ = false;
    bool renewing_ = false;  ///< a renewal was sent, and its answer has not come
    bool stopping_ = false;
    std::thread renewer_;
};

}  // namespace

std::string name_of(Workload workload) {
    switch (workload) {
        case Workload::Counter:
            return "counter";
        case Workload::Election:
            return "election";
        case Workload::Cron:
            return "cron";
    }
    return "";
}

std::string history_file(std::size_t client) {
    return fmt::format("client-{}.jsonl", client + 1);
}

int work(Remote& service, const WorkerOptions& options) {
    std::signal(SIGTERM, [](int) { told_to_end = true; });
    std::signal(SIGPIPE, SIG_IGN);  // the libraries may write to a server that is gone
    return Worker(service, options).run();
}

}  // namespace lockstep::real::live
