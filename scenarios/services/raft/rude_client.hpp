#pragma once

#include "core/base/flat_map.hpp"
#include "scenarios/services/raft/client_driver.hpp"

#include <cstdint>
#include <deque>
#include <set>

namespace lockstep::services {

/// A client process that does everything that the protocol allows, at any moment. It asks for
/// several locks without waiting for answers, cancels waits, closes its session while it holds
/// locks, opens another one, repeats old requests, and sends requests for sessions that are not its
/// own. None of this may disturb other clients.
///
/// core/client manages its session, so the properties also judge what this client learns. It writes
/// to no resource.
class RudeClient final : public sim::Program {
public:
    /// `stopping` is set when the run asks clients to finish. A client that `has_habits` leaves out
    /// some kinds of actions, so that its sessions, waits or holds can grow old.
    RudeClient(sim::Process& process, world::Recorder& recorder, client::Config config,
               std::uint32_t locks, const bool& stopping, bool has_habits = false,
               bool audited = false);

    /// Keeps to one group, which has these locks. See ClientDriver::join.
    void join(Route route, const wire::Roster& directory, std::vector<LockId> locks);
    /// Keeps the numbers of the sessions that it guesses in `named`. Pass the same set at each
    /// start of the process: requests and their answers may still arrive after a restart.
    void remember_in(std::set<SessionId>& named) { lasting_named_ = &named; }

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;
    void on_reset(sim::Process& process, sim::ProcessId peer) override;

private:
    void act();
    void ask_for_lock();
    void give_up_lock();
    void release_old_grant();
    void repeat_request();
    void name_strange_session();
    /// Other sessions for which it sent requests.
    std::set<SessionId>& named() {
        return lasting_named_ != nullptr ? *lasting_named_ : own_named_;
    }
    void pump();
    void send(NodeId to, const wire::Request& request);

    sim::Process& process_;
    std::vector<LockId> locks_;
    const bool& stopping_;
    ClientDriver driver_;
    Prng luck_;
    std::uint64_t left_out_;  ///< one bit for each case of act()
    FlatMap<LockId, FencingToken> held_;
    std::deque<wire::Request> sent_;  ///< the latest requests
    SessionId latest_;                ///< the latest session of this client
    std::set<SessionId> own_named_;
    std::set<SessionId>* lasting_named_ = nullptr;
    std::uint64_t strange_requests_ = 0;
    struct {
        SessionId session;
        LockId lock;
        FencingToken token;
    } ended_;  ///< the last grant whose release was answered
};

}  // namespace lockstep::services
