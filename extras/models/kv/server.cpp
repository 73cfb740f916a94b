#include "extras/models/kv/server.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kv {
namespace {

/// The wall clock can jump, so a server looks at it at least this often while a record can expire.
constexpr Duration look_every = milliseconds(100);
constexpr Duration sync_every = seconds(1);

}  // namespace

void Server::start(sim::Process& process) {
    if (options_.persistence == Persistence::Never) {
        ready_ = true;
        return;
    }
    log_.emplace(process, "changes");
    log_->open([this, &process](const std::vector<world::RecordLog::Record>& records) {
        recover(records);
        if (!options_.wall_clock) table_.restart_clock(clock(process));
        ready_ = true;
        set_timers(process);
        if (options_.persistence == Persistence::EverySecond)
            process.set_timer(SyncTimer, process.now() + sync_every);
    });
}

void Server::recover(const std::vector<world::RecordLog::Record>& records) {
    for (const auto& record : records) {
        Reader in(record);
        const std::uint64_t number = in.u64();
        Change change;
        world::read_field(in, change);
        LOCKSTEP_ASSERT(in.done(), "a record of {} bytes has a valid checksum but no change",
                        record.size());
        table_.take(change);
        if (on_change_ && unreported_.contains(number)) on_change_(change);
    }
    unreported_.clear();
}

ServerTime Server::clock(const sim::Process& process) const {
    return {options_.wall_clock ? process.wall().ns : process.now().ns};
}

void Server::on_message(sim::Process& process, sim::Envelope& message) {
    if (!ready_) return;
    if (message.payload.holds<Request>()) {
        const auto& request = message.payload.get<Request>();
        std::vector<Change> changes;
        Reply reply;
        reply.id = request.id;
        reply.result = table_.apply(request.transaction, clock(process), changes);
        const auto answer = [&process, to = message.from, reply](std::uint32_t replicas) mutable {
            reply.replicas = replicas;
            process.send(to, sim::Payload::make(Reply(reply)));
        };
        settle(process, std::move(changes), request.wait_for_replicas, answer);
    } else if (message.payload.holds<Watch>()) {
        watchers_.add(process, message.from, message.payload.get<Watch>(), table_);
    }
}

void Server::on_timer(sim::Process& process, sim::TimerId timer) {
    if (timer == SyncTimer) {
        if (log_->dirty()) log_->sync([] {});
        process.set_timer(SyncTimer, process.now() + sync_every);
        return;
    }
    std::vector<Change> changes;
    table_.expire(clock(process), changes);
    settle(process, std::move(changes), 0, {});
}

/// Stores the changes. Then reports them, notifies those who wait for them, and answers. With
/// Persistence::Always, this happens only when everything that an answer can show is durable.
void Server::settle(sim::Process& process, std::vector<Change> changes, std::uint32_t wanted,
                    Answer answer) {
    set_timers(process);
    std::vector<std::uint64_t> numbers;
    for (const Change& change : changes) {
        write(process, change);
        numbers.push_back(number_of(process));
    }
    unreported_.insert(numbers.begin(), numbers.end());
    auto finish = [this, &process, numbers = std::move(numbers), changes = std::move(changes),
                   wanted, answer = std::move(answer), drops = drops_] {
        for (const std::uint64_t number : numbers) unreported_.erase(number);
        publish(process, changes);
        if (drops == drops_) replicate(process, changes, wanted, answer);
    };
    if (options_.persistence == Persistence::Always && log_->dirty())
        log_->sync(std::move(finish));
    else
        finish();
}

void Server::write(const sim::Process& process, const Change& change) {
    ++written_;
    if (!log_) return;
    Writer record;
    record.u64(number_of(process));
    world::write_field(record, change);
    log_->append(record.bytes());
}

void Server::take(sim::Process& process, const std::vector<Change>& changes, bool whole) {
    if (whole) {
        table_ = {};
        if (log_) log_->clear();
    }
    for (const Change& change : changes) {
        table_.take(change);
        write(process, change);
    }
    set_timers(process);
}

void Server::publish(sim::Process& process, const std::vector<Change>& changes) {
    for (const Change& change : changes) {
        if (on_change_) on_change_(change);
        watchers_.tell(process, change);
    }
}

void Server::set_timers(sim::Process& process) {
    const ServerTime next = table_.next_expiry();
    if (next == ServerTime::never()) return process.cancel_timer(ExpireTimer);
    Duration left = std::max(next - clock(process), Duration{});
    if (options_.wall_clock) left = std::min(left, look_every);
    process.set_timer(ExpireTimer, process.now() + left);
}

}  // namespace lockstep::kv
