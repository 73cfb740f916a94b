#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "extras/real/episodes/story.hpp"
#include "harness/run.hpp"
#include "sim/fault.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real {

std::string name_of(const Party& party);
/// Also knows the scenarios' names of clients, worker-a and so on.
std::optional<Party> party_called(std::string_view name, const Setup& setup, std::size_t clients);
bool aims_at_server(const sim::Fault& fault, const Setup& setup);

/// A fault that has started, with the processes that it has hit. Times are those of the engine.
struct PlayedFault {
    sim::Fault fault;
    Party target;
    std::vector<Party> peers;  ///< empty unless it is a fault of the network
    Time from = 0;
    Time to = never;
    /// For the kill of a server: the time at which it had restarted and was ready for clients.
    Time ready = never;
    /// False if the target is known not to have led the servers when it was paused.
    bool may_have_led = true;
    bool is_shut_down = false;  ///< see Episode::shuts_down
};

/// What the player needs from those who run the clients.
class Cast {
public:
    virtual ~Cast() = default;

    virtual std::optional<std::size_t> holder() const = 0;
    /// The client that has waited longest.
    virtual std::optional<std::size_t> next_waiter() const = 0;
    /// "acquire" while the client asks for a lock that has room for it, "release" while it releases
    /// the lock. Empty otherwise.
    virtual std::string_view call_of(std::size_t /*client*/) const { return {}; }
    /// Overlapping faults make one call. The player itself pauses and kills the client's node:
    /// after the call for a pause or a kill, and before the call for its end.
    virtual void set_paused(std::size_t client, bool is_paused) = 0;
    virtual void kill(std::size_t client) = 0;
    virtual void restart(std::size_t client) = 0;
    /// True if a client's `crash-kill` calls terminate() at its start, and kill() at its end.
    virtual bool shuts_down() const { return false; }
    virtual void terminate(std::size_t /*client*/) {}
    /// A fault starts or ends now. The cast gives the line its time.
    virtual void tell(StoryLine line) = 0;
};

/// Says why the player cannot play this plan. Empty if it can.
std::string why_unplayable(const sim::FaultPlan& plan, const Setup& setup, std::size_t clients);

/// Plays a plan on the world of an engine, as sim::FaultInjector does in the simulator.
///
/// The roles are `leader`, `follower`, `holder` and `next-waiter`. A trigger is a point (see
/// reach()), or the message `call` or `call-reply`: bytes that a client sends to a server, or gets
/// from it. `acquire` and `release`, also with `-reply`, are such bytes during Cast::call_of().
/// That client meets the trigger, and the fault also hits these bytes. Without servers, a call on a
/// shared file takes the place of a request, and the fault comes right after it.
class FaultPlayer {
public:
    /// The times of the plan count from now. The plan must be playable.
    FaultPlayer(SimulatedEngine& engine, const Setup& setup, sim::FaultPlan plan,
                std::size_t clients, Cast& cast);
    FaultPlayer(const FaultPlayer&) = delete;
    FaultPlayer& operator=(const FaultPlayer&) = delete;
    ~FaultPlayer();

    /// Starts and ends the faults that are due. Call it after each wait.
    void act();
    /// Wait at most until then.
    Time next_time() const;
    /// The client is at `before-acquire`, `after-grant` or `before-release`. May start faults.
    void reach(std::size_t client, std::string_view point);
    /// Ends all faults. Those that have not started are missed. Go on calling act().
    void heal();

    /// In the order of their starts.
    const std::vector<PlayedFault>& played() const { return played_; }
    /// By kind. A fault whose time has not come is neither started nor missed.
    std::vector<harness::FaultCount> counts() const;

private:
    enum class Step : std::uint8_t { Coming, Armed, Seeking, Active, Over, Missed };
    struct State {
        Step step = Step::Coming;
        std::uint32_t seen = 0;  ///< how often its trigger was met
        std::optional<Party> met_at = {};
        Time due = 0;  ///< when its time or its trigger came
        bool has_timed_out = false;
        std::size_t played = 0;  ///< position in `played_`
    };
    /// Holds the message that completes a trigger, until act() has started the fault.
    class Ear final : public sandbox::Tap {
    public:
        Ear(FaultPlayer& player, std::size_t client)
            : player_(player), client_(client), line_(player.engine_.line_tap(client)) {}
        Fate see(const Bytes& bytes) override;
        bool stops_after(const FileCall& call) override;
        bool is_holding = false;
        bool has_stopped = false;

    private:
        FaultPlayer& player_;
        std::size_t client_;
        sandbox::Tap& line_;
    };

    bool meet(sim::Trigger::On on, std::string_view what, std::size_t client);
    void advance(std::size_t fault);
    void seek(std::size_t fault);
    void end(std::size_t fault);
    void time_out(std::size_t fault);
    void apply(const PlayedFault& played, bool begins);
    void set_links(const PlayedFault& played);
    void set_running(const PlayedFault& played, bool begins);
    void kill(const Party& party);
    void set_paused(const Party& party, bool is_paused);
    std::optional<std::size_t> leader();
    std::size_t active(sim::FaultKind kind, const Party& party) const;

    std::optional<Party> party_named(std::string_view name);
    std::optional<std::vector<Party>> peers_of(const sim::Fault& fault, const Party& target);
    sandbox::NodeId node_of(const Party& party);

    SimulatedEngine& engine_;
    const Setup& setup_;
    const sim::FaultPlan plan_;
    const std::size_t clients_;
    Cast& cast_;
    const Time began_;
    std::vector<State> states_;
    std::vector<PlayedFault> played_;
    std::deque<Ear> ears_;
    std::optional<std::size_t> leader_;  ///< known only during one act()
    Time leader_asked_ = never;          ///< when a question was asked that has no answer yet
};

}  // namespace lockstep::real
