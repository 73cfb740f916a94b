#pragma once

#include "tools/adversary/futures/processes.hpp"
#include "tools/adversary/futures/users.hpp"
#include "tools/adversary/stage.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::adversary {

/// Copies of the applications of a run, with their clients.
struct UserCopies {
    std::deque<User> users;
    std::map<std::size_t, FencingToken> highest;  ///< see Users
    /// Makes a further client, which knows all members.
    std::function<std::unique_ptr<ClientLibrary>(NodeId, Duration lease)> new_client;
};

/// A copy of a run at one moment. The messages that were on their way are lost.
struct WorldCopy {
    struct Host {
        NodeId id;
        std::unique_ptr<ServerProcess> process;
        LocalTime clock;
        std::vector<PersistId> unsynced;  ///< by group: the newest write that awaits its disk
        bool is_member = true;
        bool is_stopping = false;
        bool is_spare = false;  ///< the others can serve without it
    };
    std::vector<Host> hosts;
    std::uint32_t groups = 1;
    wire::Roster roster;
    UserCopies applications;
};

/// Plays one bad but legal future on a copy of a run. All faults of the run end, and each message
/// and sync takes next to no time. Only Users judges it, besides a wide limit on each wait.
class Future {
public:
    /// `choices` decide what the methods below leave open.
    Future(Stage& stage, Advance advance, WorldCopy world, Choices choices);

    /// The client gets the answer, at once or late, and is cut off. A rival asks for all locks.
    void play_takeover(const Message& answer, const std::string& answer_text);
    /// The applications go on, and each wait must end. `lost` names an answer that never arrives.
    void play_healing(const std::string& lost);
    struct Restart {
        Duration time_to_settle;
        bool has_minimum_time;             ///< some grant had one by then
        std::vector<sim::SimTime> grants;  ///< to a rival, by lock
    };
    /// All servers start from these logs, and all clients are cut off. `what` describes the logs.
    Restart play_restart(const std::vector<raft::Stored>& logs, std::string_view what);
    /// Demands that the rival has got each lock at nearly the same time.
    void compare(const Restart& from_snapshot, const Restart& from_log);

private:
    enum class Fate : std::uint8_t { Stays, AllRestart, Dies, HandsOver, IsCutOff };

    Fate draw_fate(const WorldCopy::Host& teller);
    Duration draw_delay(const User& holder);
    void restart(WorldCopy::Host& host, const std::vector<raft::Stored>* logs) const;
    void restart_others(const WorldCopy::Host& teller);
    void begin(bool all_restart, const std::vector<raft::Stored>* logs = nullptr);
    User& add_user(std::string name, Duration lease);
    User& add_rival();
    void give_spare_lock(User& holder);
    /// Returns when it got each lock.
    std::vector<sim::SimTime> take_all(User& rival);
    void play_rush();
    void tell_leases(const User& holder);

    LocalTime clock_of(const WorldCopy::Host& host) const {
        return host.clock + (stage_.now.time - began_);
    }
    bool is_settled() const;
    /// Returns false if `done` is still false after this span.
    bool run_for(Duration span, const std::function<bool()>& done);
    void run_timers();
    void pass_until(sim::SimTime time);
    void deliver(Message message);
    void collect(WorldCopy::Host& host);
    std::string name_of(NodeId id);
    bool passes(const Message& message, NodeId end) const;
    void post(std::vector<Message>& messages);

    Stage& stage_;
    const Advance advance_;
    WorldCopy world_;
    Choices choices_;
    Users users_;
    const sim::SimTime began_;
    /// No correct design makes a request wait this long.
    const Duration patience_;
    std::deque<std::pair<sim::SimTime, Message>> flying_;  ///< each with its time of arrival
    std::vector<NodeId> cut_off_;                          ///< these get no message, and send none
    std::vector<NodeId> island_;                           ///< except among these
};

}  // namespace lockstep::adversary
