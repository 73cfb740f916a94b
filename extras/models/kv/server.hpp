#pragma once

#include "extras/models/kv/messages.hpp"
#include "extras/models/kv/watchers.hpp"
#include "scenarios/world/record_log.hpp"

#include <functional>
#include <optional>
#include <set>
#include <vector>

namespace lockstep::kv {

/// When a server writes its changes to the disk.
enum class Persistence : std::uint8_t {
    Never,        ///< after a restart, the table is empty
    EverySecond,  ///< a loss of power can lose the changes of the last second
    Always,       ///< no answer is sent before everything that it shows is durable
};

struct ServerOptions {
    Persistence persistence = Persistence::Always;
    /// Expire records by the wall clock, which can jump, and which goes on during a restart.
    /// Otherwise by the monotonic clock. After a restart, all records then get their whole TTL
    /// again.
    bool wall_clock = true;
};

/// The numbers of the changes that a server has written and not reported yet. Outlives crashes of
/// the server: if such a change is on the disk after a crash, it has happened, and is reported
/// then.
using Unreported = std::set<std::uint64_t>;

/// One server with a Table. It answers requests one after the other.
class Server : public sim::Program {
public:
    /// Called for each change as soon as clients can see it. With Persistence::Always, the change
    /// is then durable.
    using OnChange = std::function<void(const Change&)>;

    Server(ServerOptions options, OnChange on_change, Unreported& unreported)
        : options_(options), on_change_(std::move(on_change)), unreported_(unreported) {}

    // A group of servers (group.hpp) overrides these.
    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;

    /// True if the server has read its disk, and the key does not have this value.
    bool lacks(const std::string& key, const std::string& value) const {
        const auto found = table_.records().find(key);
        return ready_ && (found == table_.records().end() || found->second.value != value);
    }

protected:
    /// Sends the number of replicas that have the changes.
    using Answer = std::function<void(std::uint32_t replicas)>;
    /// Sends the changes to replicas. Calls `answer`, if there is one, when `wanted` replicas have
    /// them, or when it has waited long enough.
    virtual void replicate(sim::Process&, const std::vector<Change>&, std::uint32_t /*wanted*/,
                           Answer answer) {
        if (answer) answer(0);
    }
    /// A replica takes changes of another server. With `whole`, they replace the table.
    void take(sim::Process& process, const std::vector<Change>& changes, bool whole);
    const Table& table() const { return table_; }
    /// Requests that still wait for the disk will be neither replicated nor answered.
    void drop_requests() { ++drops_; }

    enum Timer : sim::TimerId { ExpireTimer, SyncTimer, own_timers };
    void set_timers(sim::Process& process);

private:
    void write(const sim::Process& process, const Change& change);
    /// The number of the change that was written last. No two lives use the same numbers.
    std::uint64_t number_of(const sim::Process& process) const {
        return std::uint64_t{process.life()} << 32 | written_;
    }
    void recover(const std::vector<world::RecordLog::Record>& records);
    ServerTime clock(const sim::Process& process) const;
    void settle(sim::Process& process, std::vector<Change> changes, std::uint32_t wanted,
                Answer answer);
    void publish(sim::Process& process, const std::vector<Change>& changes);

    const ServerOptions options_;
    const OnChange on_change_;
    Unreported& unreported_;
    Table table_;
    std::uint64_t drops_ = 0;              ///< calls of drop_requests()
    std::optional<world::RecordLog> log_;  ///< absent with Persistence::Never
    bool ready_ = false;
    std::uint32_t written_ = 0;  ///< number of changes in this life
    Watchers watchers_;
};

}  // namespace lockstep::kv
