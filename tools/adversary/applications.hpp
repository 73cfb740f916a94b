#pragma once

#include "core/holder/calls.hpp"
#include "scenarios/plan/moves.hpp"
#include "tools/adversary/client_checker.hpp"
#include "tools/adversary/futures/http_processes.hpp"
#include "tools/adversary/futures/users.hpp"
#include "tools/adversary/stage.hpp"

#include <cstddef>
#include <memory>
#include <vector>

namespace lockstep::adversary {

/// A process that drives one state machine of core/holder as serve/ does, with the same terms. It
/// tells the ClientChecker what the machine tells it.
class Application {
public:
    virtual ~Application() = default;
    Application(const Application&) = delete;
    Application& operator=(const Application&) = delete;

    virtual holder::Machine& machine() = 0;
    /// Plays the move, and ignores those that mean nothing to this application.
    virtual void act(scenario::Move::Kind kind, Choices& choices) = 0;
    /// Call this after each step of the machine, and at due().
    virtual void follow() = 0;
    /// Gives up everything in good order.
    virtual void leave() = 0;
    /// Gives up everything without a word.
    virtual void die() = 0;
    virtual bool has_left() const = 0;
    /// When the machine must tick, or the application wants to act.
    virtual LocalTime due() { return machine().wake_at(); }
    /// Returns a copy for a future, unless the application is an observer or has begun to leave.
    virtual std::optional<User> copy(const Connections& /*connections*/) const { return {}; }

    /// The clocks of every second process are almost as slow as the client allows.
    LocalTime now() const { return clock.at(stage.now.time); }
    sim::SimTime simulated(LocalTime time) const { return clock.when(time); }

    Process& process;
    holder::Effects effects;

protected:
    Application(Stage& run, ClientChecker& its_checker, std::size_t caller);

    NodeId id() const { return stage.caller_id(process.caller); }
    /// Draws the lock, the wait and the value.
    Claim draw_claim(Choices& choices);
    Claim& request(Claim drawn);

    Stage& stage;
    ClientChecker& checker;
    const SlowClock clock;
};

/// The servers that the user has named: the founders, each process in another order.
std::vector<NodeId> given_servers(const Stage& stage, const Process& process);

/// Returns a client without requests, for a future.
std::unique_ptr<ClientLibrary> make_further_client(const Stage& stage, Connections connections,
                                                   Duration lease);

/// lockstep::Client with any number of threads.
std::unique_ptr<Application> make_library_user(Stage& stage, ClientChecker& checker,
                                               std::size_t caller);
/// One run of `lockstepctl lock`.
std::unique_ptr<Application> make_job(Stage& stage, ClientChecker& checker, std::size_t caller,
                                      Choices& choices);
/// Calls of lockstep::Client::observe.
std::unique_ptr<Application> make_observer(Stage& stage, ClientChecker& checker,
                                           std::size_t caller);

}  // namespace lockstep::adversary
