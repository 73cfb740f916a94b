#pragma once

#include "extras/models/kv/group_messages.hpp"
#include "extras/models/kv/server.hpp"

#include <deque>
#include <map>
#include <set>
#include <vector>

namespace lockstep::kv {

/// Which replica becomes the new primary.
enum class Promote : std::uint8_t {
    Newest,  ///< the one that has most changes
    First,   ///< the first one that is alive, however old its data is
};

struct GroupOptions {
    std::vector<sim::ProcessId> members;  ///< the first one begins as the primary
    Duration beat = seconds(1);           ///< how often members talk to each other
    Duration down_after = seconds(30);    ///< a primary that is silent for so long is replaced
    Promote promote = Promote::Newest;
    /// The primary refuses requests unless this number of replicas were in touch lately.
    std::uint32_t least_replicas = 0;
    Duration lately = seconds(10);
    std::function<void(sim::ProcessId, std::uint64_t epoch)> on_primary = {};
};

/// What a member keeps in its configuration file. Outlives crashes.
struct GroupMemory {
    std::uint64_t epoch = 1;  ///< grows with each new primary
    sim::ProcessId primary;   ///< zero: the first member
    std::uint64_t voted = 0;  ///< the latest epoch for which this member has voted
};

/// A server of a group with one primary and asynchronous replicas. The primary answers before its
/// changes are on a replica, unless the client asks to wait. If the primary is silent, a majority
/// of the members agrees on a new one. Changes that only the old primary had are then lost.
///
/// The old primary does not notice this before it hears from the others. Until then, it goes on
/// answering its clients.
class GroupMember final : public Server {
public:
    GroupMember(ServerOptions options, GroupOptions group, OnChange on_change,
                Unreported& unreported, GroupMemory& memory)
        : Server(options, std::move(on_change), unreported),
          group_(std::move(group)),
          memory_(memory) {}

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;

private:
    struct Peer {
        LocalTime heard;
        std::optional<std::uint64_t> has;  ///< number of changes of `stream_`, if it follows that
    };
    /// An answer that waits until replicas have its changes.
    struct Waiting {
        std::uint64_t change;
        std::uint32_t wanted;
        LocalTime until;
        Answer answer;
    };

    void replicate(sim::Process& process, const std::vector<Change>& changes, std::uint32_t wanted,
                   Answer answer) override;

    bool is_primary(const sim::Process& process) const { return memory_.primary == process.id(); }
    bool accepts(const sim::Process& process) const;
    bool misses_primary(const sim::Process& process) const;
    std::uint32_t replicas_with(std::uint64_t change) const;
    void answer_waiting(sim::Process& process);
    template <class Message>
    void tell_others(sim::Process& process, const Message& message) const;
    Beat own_beat(const sim::Process& process) const;
    void hear(sim::Process& process, sim::ProcessId from, const Beat& beat);
    void take_changes(sim::Process& process, sim::ProcessId from, const Replicate& news);
    void send_table(sim::Process& process, sim::ProcessId to);
    void ask_for_votes(sim::Process& process);
    void vote(sim::Process& process, sim::ProcessId from, const Vote& vote);
    void replace_primary(sim::Process& process);
    void follow(sim::Process& process, std::uint64_t epoch, sim::ProcessId primary);
    void begin_stream(sim::Process& process);

    const GroupOptions group_;
    GroupMemory& memory_;
    std::uint64_t stream_ = 0;   ///< of the primary that this member follows, or its own
    std::uint64_t changes_ = 0;  ///< number of changes of the stream that this member has
    bool whole_ = false;         ///< a replica has everything up to `changes_`
    std::map<sim::ProcessId, Peer> peers_;
    std::deque<Waiting> waiting_;
    std::set<sim::ProcessId> agreed_;  ///< members that voted for this one
};

}  // namespace lockstep::kv
