#pragma once

#include "core/server/server.hpp"
#include "scenarios/plan/moves.hpp"
#include "tools/adversary/futures/future.hpp"
#include "tools/adversary/log_disk.hpp"
#include "tools/adversary/raft_checker.hpp"
#include "tools/adversary/stage.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::adversary {

using scenario::Move;

inline constexpr world::Setting<std::uint64_t> joiners{
    "joiners", 0, "so many of the servers are no members at first", 0, 8};
inline constexpr world::Setting<bool> pre_vote{"pre_vote", true,
                                               "a server asks before it begins an election"};
inline constexpr world::Setting<bool> lowers_lease_max{
    "lowers_lease_max", false, "a server may restart with a limit below the leases that exist"};
inline constexpr world::Setting<bool> failing_syncs{
    "failing_syncs", false, "the move `stall` may let one later sync fail, and not hang"};
inline constexpr world::Setting<bool> one_address{
    "one_address", false,
    "clients are given one server and must learn the others, of which some become unreachable"};
inline constexpr world::Setting<bool> overloads{
    "overloads", false, "with the move `forget`, the servers finish no TLS handshake for a while"};

/// How many servers are members at first. They have the lowest ids.
std::uint32_t founders_of(const scenario::Resolved& settings);

/// A message on its way.
struct Packet {
    /// The kinds of Raft's messages come first, in their order.
    enum Kind : std::uint8_t { Request = std::variant_size_v<raft::Message>, Reply, Other, Kinds };

    NodeId from;
    NodeId to;
    std::uint32_t group = 0;
    std::size_t kind = Other;
    std::optional<raft::Message> message{};
    std::optional<wire::Request> request{};  ///< of a caller
    Blob frame{};                            ///< between nodes; it also contains `message`
    std::uint64_t sent = 0;                  ///< the step
    /// Unless zero, the packet belongs to this call of a client, and `to` is the call's server.
    std::size_t call = 0;
    enum class Part : std::uint8_t { Call, HangUp, Answer } part = Part::Call;

    NodeId sender() const { return part == Part::Answer ? to : from; }
    NodeId receiver() const { return part == Part::Answer ? from : to; }
};

/// Servers under a scheduler that owns each message, sync and clock. A derived class runs one
/// layer of the core on each server, and plays that layer's own moves.
///
/// A server's clock may be slow or stand still, but it never runs faster than the simulated time.
/// So no lease may end early, and the timers of Raft can fire in any order. If the core's design
/// relies on clocks, none is slower than the drift bound allows.
class Cluster {
public:
    virtual ~Cluster() = default;
    Cluster(const Cluster&) = delete;
    Cluster& operator=(const Cluster&) = delete;

    /// Plays the moves. Then it ends all faults, and the cluster must recover. Throws Broken.
    void play(const std::vector<Move>& moves, const Advance& advance);

protected:
    struct Host {
        NodeId id;
        LocalTime clock;
        std::uint64_t lives = 0;
        bool up = false;            ///< false while it reads its logs
        std::deque<LogDisk> disks;  ///< by group
        /// By group: the newest write of this life, until the server hears that it is durable.
        std::vector<PersistId> unsynced;
    };

    Cluster(Stage& run, std::uint32_t groups);

    /// What a founder's disk has at first.
    virtual raft::Stored first_log() const = 0;
    virtual void start(Host& host, std::vector<raft::Stored> logs) = 0;
    virtual const raft::Replica& replica(const Host& host, std::uint32_t group) const = 0;
    virtual LocalTime wake_at(const Host& host) const = 0;
    virtual void tick(Host& host) = 0;
    virtual void receive(Host& host, Packet packet) = 0;
    virtual void persisted(Host& host, std::uint32_t group, PersistId id) = 0;
    virtual void reset_link(Host& host, NodeId peer) = 0;
    virtual void change(const raft::Change& requested, Host& leader, Choices& choices) = 0;
    /// Plays a move of this layer at a server that is up. Ignores the moves of other layers.
    virtual void act(Move::Kind kind, Host& host, Choices& choices) = 0;
    virtual std::string describe(const Packet& packet) const;
    /// False if the layer's contract says that no message arrives twice.
    virtual bool repeats_messages() const { return true; }
    /// True if the process is about to end by itself.
    virtual bool is_stopping(const Host& /*host*/) const { return false; }
    /// False while time alone could still break a promise, as by the end of a lease.
    virtual bool is_idle() const { return true; }
    /// When on_time() must be called next, for what runs beside the servers.
    virtual sim::SimTime others_due() const { return sim::SimTime::never(); }
    virtual void on_time() {}
    /// Stage::fault_free_since and Stage::members have been set.
    virtual void on_fault_free() {}
    /// The moves are over.
    virtual void on_end() {}
    /// The run is over, and each lease has had time to end.
    virtual void check_leftovers() {}
    /// True while a call of the operator may still change the members or the leader.
    virtual bool is_changing() const { return false; }

    /// True if the layer has applications, and a future can tell what they may expect.
    virtual bool has_users() const { return false; }
    virtual UserCopies copy_users() { return {}; }
    virtual std::unique_ptr<ServerProcess> copy_server(const Host& /*host*/) { return nullptr; }
    /// If this is true, call before_answer() before a client gets an answer.
    bool awaits_answer() const { return !armed_.empty(); }
    /// Plays the what-ifs that wait for such an answer. `is_slow`: time has passed since its
    /// request. `text` names it in the story.
    void before_answer(const Message& answer, Gain gain, bool is_slow, const std::string& text);
    /// The committed voters of the first group.
    wire::Roster roster() const;

    /// Call this after each step of a server, for each group, before its messages are sent.
    void stepped(Host& host, std::uint32_t group, std::span<const raft::Persist> writes);
    /// Call this before stepped(), for each event of the step, if the stage tells.
    void tell_event(const Host& host, std::uint32_t group, const events::Event& event);
    void send(Packet packet);
    /// A new leader holds requests back. If it relies on clocks, it may then confirm them without
    /// asking the others, although they have waited.
    bool may_confirm_later(const server::Server& server) const {
        return !server.serves() && stage.relies_on_clocks();
    }
    /// Each life of a server gets slightly other settings.
    server::Config settings_of(const Host& host) const;
    Prng prng_of(const Host& host) const;
    std::vector<NodeId> founders() const;
    bool is_founder(const Host& host) const { return host.id.value <= founders_; }
    RaftChecker& checker(std::uint32_t group) { return checkers_[group]; }
    std::uint32_t groups() const { return groups_; }
    Host& host_of(NodeId id) { return hosts_.at(id.value - 1); }
    /// The members of all groups, as the servers with the most committed entries know them.
    Servers members() const;
    /// Delivers so many messages or finishes so many syncs, while no time passes.
    void flow(std::uint32_t steps, Choices& choices);
    /// Time passes as in real life: each timer fires when it is due, and messages take no time.
    /// The servers in `asleep` run no timers.
    void run_for(Duration span, const std::function<bool()>& done, Servers asleep = 0);
    /// The same, while the answers to appends are held up.
    void run_with_slow_links(Duration span);
    /// Something has happened from which the cluster must recover.
    void end_calm();
    /// Restarts servers until all or none have a lowered limit on leases, and lets the cluster
    /// recover. Needs `lowers_lease_max`.
    void restart_with_limit(bool lowered);

    Stage& stage;

private:
    /// A leader that the move `strand` has cut off.
    struct Coup {
        NodeId leader;
        std::uint32_t group = 0;
        Term term;
        sim::SimTime began;  ///< when it last sent to its followers
    };

    /// A takeover or a healing that waits for an answer which begins or prolongs a belief.
    struct Armed {
        /// Most answers are routine renewals, so some what-ifs wait for the rarer ones.
        enum class Awaits : std::uint8_t { Any, Grant, SlowAnswer, TwoLeaders };

        Move::Kind kind;
        Choices choices;
        Awaits awaits = Awaits::Any;
        std::uint64_t skips = 0;  ///< it lets this many such answers pass
    };

    bool runs(const Host& host) const { return host.up && (paused_ & only(host.id)) == 0; }

    // cluster.cpp
    void begin();
    bool has_lowered_limit(const Host& host) const;
    void open_disks(Host& host);
    void follow_disks(Host& host);
    bool is_held(const Packet& packet) const;
    void shelve(Packet packet);
    void deliver(Packet packet);
    bool take_step(bool in_order, Choices& choices);
    void finish_sync(Host& host, std::uint32_t group, std::size_t which);
    /// How many entries the running servers lack, compared with the longest log.
    std::uint64_t entries_missing() const;
    void pass(Duration span, Servers frozen = 0);
    /// The simulated time that passes until the server's clock reads `due`.
    Duration time_until(const Host& host, LocalTime due) const;

    // cluster_coup.cpp
    void plot(Move::Kind kind, Host& host, Choices& choices);
    bool leads_any(const Host& host) const;
    void split(const Host& rival, Choices& choices);
    void strand(Host& leader, Choices& choices);
    void echo(Choices& choices);
    void usurp(const Coup& coup, Choices& choices);
    void question(Host& old, std::uint32_t group, Choices& choices);
    void win(Host& host, std::uint32_t group);

    // cluster_recovery.cpp
    void notice_changes(const Host& host, std::uint32_t group);
    void notice_fault_free();
    std::string unsettled(std::uint32_t group, std::uint64_t since, Servers down);
    std::string states_text(std::uint32_t group) const;
    bool can_spare(Servers down) const;
    void recover(Choices& choices);
    Servers hang_minority(Servers stalled, Choices& choices);
    void hand_over_in_vain(Servers down);
    bool draws_once_in(std::uint64_t n) const;
    void demand_progress(Servers down);
    void work(Choices& choices);
    void call_for_each_lock(Move::Kind kind, Choices& choices);
    void lag(Host& host, Choices& choices);

    // cluster_what_if.cpp
    void what_if(const Move& move);
    void play_last_what_ifs();
    void play_twins(const Choices& choices);
    bool has_two_leaders() const;
    const raft::Replica& newest_replica(std::uint32_t group) const;
    bool can_copy_world();
    WorldCopy copy_world();
    void imagine(const Choices& choices, const std::function<void(Future&)>& play);

    // cluster_moves.cpp
    void play(const Move& move);
    Host* a_leader(Choices& choices);
    void disturb(Move::Kind kind, Host& host, Choices& choices);
    void wake(Host& host, Duration least, Servers frozen);
    void elect(Host& host, Choices& choices);
    void restart(Host& host);
    void deliver_late(Choices& choices);
    void deliver_old(Packet packet);
    void drop(const Host& host, Choices& choices);
    void cut(const Host& host, Choices& choices);
    void mute(const Host& host, Choices& choices);
    void heal();
    void operate(Move::Kind kind, const Host& server, Choices& choices);

    const std::uint32_t groups_;
    const std::uint32_t founders_;
    const Advance* advance_ = nullptr;
    std::deque<Host> hosts_;
    std::deque<RaftChecker> checkers_;
    std::vector<Packet> flying_;
    std::deque<Packet> past_;  ///< these may still come late

    // The faults that last until `heal`.
    std::vector<Servers> deaf_;   ///< by receiver: whose messages do not arrive
    std::vector<Servers> muted_;  ///< by Packet::Kind: the servers that get none
    bool loses_ = false;          ///< such messages are lost, and not only held up
    Servers stalled_ = 0;         ///< their disks finish no sync
    Servers failing_ = 0;         ///< one of their next syncs fails
    Servers paused_ = 0;
    Servers slow_ = 0;  ///< their clocks are as slow as the drift bound allows

    std::optional<Coup> coup_;  ///< the latest one
    std::vector<Armed> armed_;

    std::uint64_t disturbed_ = 0;  ///< the step that last ended the calm
    std::uint64_t pieces_ = 0;     ///< how many pieces of unfinished snapshots were acknowledged
    /// By group, the newest term and change of members that any server has seen.
    std::vector<std::pair<Term, LogIndex>> newest_;
};

std::unique_ptr<Cluster> make_replicas(Stage& stage);
std::unique_ptr<Cluster> make_servers(Stage& stage);
std::unique_ptr<Cluster> make_embedded(Stage& stage);
std::unique_ptr<Cluster> make_nodes(Stage& stage);
std::unique_ptr<Cluster> make_clients(Stage& stage);

}  // namespace lockstep::adversary
