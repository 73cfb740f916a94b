#include "serve/daemon/daemon.hpp"

#include "serve/common/time.hpp"
#include "serve/daemon/base/logging.hpp"
#include "serve/daemon/base/system.hpp"
#include "serve/daemon/connections/unchecked_trespass.hpp"
#include "serve/daemon/disk/identity_file.hpp"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <utility>

namespace lockstep::serve {
namespace {

constexpr Duration sweep_every = milliseconds(250);
constexpr Duration leave_within = seconds(4);
constexpr Duration close_within = seconds(4);
/// A wake-up that is so late shows that the process was paused.
constexpr Duration overslept = milliseconds(50);

Hello hello_of(const node::Config& config) {
    return {config.cluster, config.groups, config.self, config.address};
}

}  // namespace

/// Reads the clock after the input has arrived. A lease must not begin before its request.
template <class Call>
void Daemon::step(const Call& call) {
    const node::Now now{boot_time(), unix_microseconds() / 1'000};
    call(now);
    if (events_) events_->add(effects_.reports, now.local);
    effects_.reports.clear();
}

Daemon::Daemon(DataFolder& folder, DaemonSettings settings)
    : folder_(folder),
      settings_(std::move(settings)),
      terminate_(loop_, Watch::For::Signal, SIGTERM, [this] { on_signal(); }),
      interrupt_(loop_, Watch::For::Signal, SIGINT, [this] { on_signal(); }),
      certificates_(loop_, metrics_, settings_.tls, settings_.accepting.get(),
                    settings_.connecting.get()),
      handshakes_(settings_.accepting ? std::make_unique<Handshakes>(loop_, metrics_) : nullptr),
      callers_(*this, metrics_, settings_.callers, certificates_, settings_.node.cluster),
      peers_(*this, loop_, hello_of(settings_.node),
             {settings_.connecting.get(), handshakes_.get()}, settings_.peer_links,
             settings_.node.server.raft.election_max),
      crew_(loop_) {
    terminate_.enable(true);
    interrupt_.enable(true);
    const node::Config& config = settings_.node;
    std::vector<raft::Stored> stored = recover(folder);
    listener_ = std::make_unique<Listener>(
        loop_, settings_.listen, [this](posix::Descriptor socket, const SocketAddress& from) {
            callers_.add(Stream::accepted(loop_, std::move(socket), from,
                                          {settings_.accepting.get(), handshakes_.get()}));
        });
    if (!settings_.events.empty())
        events_.emplace(settings_.events,
                        events::Life{config.cluster, config.self, boot_time(), config.groups});
    step([&](node::Now now) {
        node_ = std::make_unique<node::Node>(config, std::move(stored), Prng(random_number()), now,
                                             effects_);
    });
}

// No log is changed before all of them have been accepted.
std::vector<raft::Stored> Daemon::recover(const DataFolder& folder) {
    for (std::uint32_t group = 0; group < settings_.node.groups; ++group)
        logs_.push_back(std::make_unique<GroupLog>(crew_, metrics_, folder.files(),
                                                   settings_.node.identity(group)));
    std::vector<raft::Stored> all;
    while (all.size() < logs_.size()) {
        GroupLog& log = *logs_[all.size()];
        log.submit();
        crew_.run_batches();
        log.collect();
        if (auto stored = log.take_stored()) all.push_back(*std::move(stored));
    }
    return all;
}

void Daemon::on_request(node::CallId call, const node::Request& request) {
    step([&](node::Now now) { node_->on_request(call, request, now, effects_); });
}

void Daemon::on_unchecked_end(const node::Request& request, const Stream& caller) {
    log_unchecked_trespass(*node_, request, caller);
}

void Daemon::on_hangup(node::CallId call) {
    step([&](node::Now now) { node_->on_hangup(call, now, effects_); });
}

void Daemon::on_peer(std::unique_ptr<Stream> stream) {
    peers_.adopt(std::move(stream));
}

std::string Daemon::metrics_text() {
    return metrics_.text(*node_, callers_.count(), peers_.connected(),
                         handshakes_ ? handshakes_->count() : 0);
}

std::string Daemon::on_frame(std::span<const std::byte> bytes) {
    std::string refusal;
    step([&](node::Now now) { refusal = node_->on_frame(bytes, now, effects_); });
    return refusal;
}

void Daemon::on_link_reset(NodeId member) {
    step([&](node::Now now) { node_->on_link_reset(member, now, effects_); });
}

void Daemon::on_signal() {
    stop_at_ = std::min(stop_at_, boot_time() + leave_within);
}

void Daemon::run() {
    folder_.set_version(open_folder_version);
    crew_.run([this](bool batch_done) { return turn(batch_done); }, logs_.size());
    if (!crew_.is_done(last_batch_) || last_batch_.thrown)
        log_warning(
            "the disk is too slow or too full for a clean stop. Nothing is lost, but before a "
            "rollback to an earlier release, start and stop this one once more");
}

bool Daemon::turn(bool batch_done) {
    if (!batch_done) {
        wait();
        run_timers();
    }
    if (stop_at_ != LocalTime::never() && !std::exchange(left_, true)) {
        log_info("stopping");
        callers_.stop_keeping_alive();
        step([this](node::Now now) { node_->leave(now, effects_); });
    }
    carry_out();
    news_.look_at(*node_, metrics_);
    if (left_ && !closing_ && (node_->has_left() || boot_time() >= stop_at_)) close_logs();
    if (!closing_) return true;
    if (last_batch_.jobs.empty() && std::ranges::all_of(logs_, &GroupLog::is_closed)) {
        last_batch_.jobs.emplace_back([this] { folder_.set_version(closed_folder_version); });
        crew_.add(last_batch_);
    }
    return !crew_.is_done(last_batch_) && boot_time() < stop_at_;
}

void Daemon::close_logs() {
    closing_ = true;
    stop_at_ = boot_time() + close_within;
    for (const auto& log : logs_) {
        log->close();
        log->submit();
    }
}

// After SIGCONT, the wait ends without a look at the sockets. But renewals and heartbeats that have
// arrived meanwhile must count before any timer does.
void Daemon::wait() {
    const LocalTime due = std::min({node_->wake_at(), peers_.wake_at(), sweep_at_});
    const LocalTime now = boot_time();
    const bool has_work =
        !effects_.frames.empty() || !effects_.answers.empty() || !effects_.writes.empty();
    loop_.poll(due <= now || has_work ? Duration{} : due - now);
    if (boot_time() > std::max(due, now) + overslept) loop_.poll({});
}

void Daemon::run_timers() {
    const LocalTime now = boot_time();
    if (now >= node_->wake_at()) step([this](node::Now at) { node_->tick(at, effects_); });
    peers_.sweep(now);
    if (now < sweep_at_) return;
    sweep_at_ = now + sweep_every;
    const node::Config& config = settings_.node;
    certificates_.sweep(config.address.empty() ? node_->address_of(config.self) : config.address);
    callers_.sweep(now);
    listener_->resume();
    folder_.check_exists();
}

/// Passes the writes to the logs. The disk sees nothing of them before GroupLog::submit.
void Daemon::write_logs() {
    if (effects_.writes.empty()) return;
    for (std::uint32_t group = 0; group < logs_.size(); ++group) {
        for (node::Effects::Write& write : effects_.writes)
            if (write.group == group) persists_.push_back(std::move(write.persist));
        if (!persists_.empty()) logs_[group]->write(persists_);
        persists_.clear();
    }
    effects_.writes.clear();
}

// Sending can cause new effects: a link resets, or a connection has its next request. They wait for
// the next turn, so that one caller cannot keep the loop here.
void Daemon::carry_out() {
    write_logs();  // before collect(), so that the next sync covers them
    for (std::uint32_t group = 0; group < logs_.size(); ++group)
        if (const PersistId id = logs_[group]->collect())
            step([&](node::Now now) { node_->on_persisted(group, id, now, effects_); });
    write_logs();
    if (events_) events_->flush();

    std::swap(effects_, leaving_);
    for (const auto& [to, bytes] : leaving_.frames) peers_.queue(to, bytes);
    peers_.flush(boot_time());
    for (const auto& log : logs_) log->submit();
    for (const auto& [call, response] : leaving_.answers) callers_.answer(call, response);
    leaving_.clear();
}

}  // namespace lockstep::serve
