#pragma once

#include "core/client/client.hpp"
#include "scenarios/services/raft/route.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace lockstep::services {

/// Connects core/client with its simulated process. Sends the client's messages, sets its timer,
/// reports its events, and lets the world watch its deadlines. The owner must pass notices on to
/// the application.
class ClientDriver {
public:
    ClientDriver(sim::Process& process, world::Recorder& recorder, sim::TimerId timer,
                 const client::Config& config, bool audited = false);
    ClientDriver(const ClientDriver& other);  ///< the copy has no audits
    ClientDriver(ClientDriver&&);
    ~ClientDriver();

    LocalTime now() const { return process_.now(); }
    sim::TimerId timer() const { return timer_; }
    const Route& route() const { return route_; }
    /// Attaches the client to one Raft group. If the client gets no answer for a second, the driver
    /// looks up the group's servers in `directory`, like a DNS query.
    ///
    /// The client gets that server list only if it is newer than every list that the client has
    /// seen. Giving the client the same list twice would hide a bug in which it forgets the list.
    void join(Route route, const wire::Roster& directory);
    /// Passes the input to `client`.
    void step(client::Input&& input);
    /// Carries out everything that the last call of `client` put into `effects`, except the
    /// notices.
    void carry_out();

    client::Client client;
    /// Pass this to each call of `client`; the owner clears it afterwards.
    client::Effects effects;

private:
    struct Audits;

    void watch(const events::Event& event);
    void look_up_servers();
    void forget_hold(std::uint64_t key);

    sim::Process& process_;
    world::Recorder& recorder_;
    const sim::TimerId timer_;
    std::vector<std::uint64_t> holds_;  ///< keys of the grants whose deadlines the world watches
    std::unique_ptr<Audits> audits_;    ///< null in a copy
    Route route_;
    const wire::Roster* directory_ = nullptr;
    LogIndex newest_roster_;  ///< log index of the newest server list that the client has seen
    LocalTime unanswered_since_ = LocalTime::never();
};

}  // namespace lockstep::services
