#pragma once

#include "core/holder/calls.hpp"
#include "core/holder/terms.hpp"
#include "scenarios/world/guest_settings.hpp"
#include "tools/adversary/http_checker.hpp"
#include "tools/adversary/stage.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adversary::kinds {
inline const Promise wait_too_short{
    Time4, "wait-too-short", harms::as_evidence,
    "a wait that is ended before the time that its caller has asked for"};
inline const Promise free_lock_refused{
    Grant2, "free-lock-refused", harms::as_evidence,
    "a refusal that does not come from the state of this lock during the call"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

inline constexpr world::Setting<std::uint64_t> renewals_in_lease{
    "renewals_in_lease", 3, "in the layer client, a holder renews so often within one lease", 3,
    100};
inline constexpr world::Setting<bool> mixed_clients{
    "mixed_clients", false,
    "in the layer client, each process has up to three times the lease, and its own renewals"};
inline constexpr auto renewals_by_default = static_cast<std::int64_t>(renewals_in_lease.by_default);

/// A process that uses a state machine of core/holder.
struct Process {
    std::size_t number = 0;  ///< from one, as in HttpCall::process
    std::size_t caller = 0;  ///< its place in the scenario's clients
    Duration lease{};
    Duration renew_every{};  ///< zero: its user has left the default
    /// False once it has died, or has said that it could not reach the servers to give up its
    /// locks.
    bool answers_for_grants = true;
    /// Until then, a lost lock, a limit of the service or a slow answer may hold it up.
    sim::SimTime held_up_until{};
    /// The servers that it was given, and those that it has had the chance to learn of.
    Servers knows = 0;
    /// It has last used a connection that a firewall had forgotten.
    std::optional<sim::SimTime> met_dead_connection{};
    /// An acquire waits on at a server, which has not noticed that the connection is dead.
    bool has_left_call = false;
    /// Until then, a wait of `lockstepctl lock` sits on a dead connection. A repeat would lose its
    /// place in the queue, so it cannot ask again before TCP's keepalive has ended the connection.
    sim::SimTime dead_wait_until{};
    bool has_met_cluster = false;  ///< one of its calls was decided
    /// When its application last gave it work after a time with none. An idle client makes no
    /// calls.
    sim::SimTime busy_since{};
    Servers has_used = 0;  ///< the servers that it was given, or that have decided one of its calls
    /// Where another cluster has answered it since its last decision.
    Servers met_other_cluster = 0;
    sim::SimTime first_met_other_cluster{};  ///< valid while `met_other_cluster` is not zero
    /// Since when another cluster answers it, while none of the servers in `has_used` is just down.
    std::optional<sim::SimTime> only_other_cluster_since{};
    /// The last time at which it was allowed to give up its cluster. It need not release the grants
    /// of requests that it sent before.
    sim::SimTime gave_up_cluster{};

    void hold_up(sim::SimTime until) { held_up_until = std::max(held_up_until, until); }
};

/// An application's request for a lock, and then its grant. All times are simulated times.
struct Claim {
    Process* process = nullptr;
    std::size_t lock = 0;
    holder::Wish wish{};
    Moment requested{};
    sim::SimTime first_since{};  ///< no earlier claim of the process has wanted the lock since then

    FencingToken token{};
    sim::SimTime granted{};
    sim::SimTime stops{};  ///< the application stops working then, unless this is extended
    sim::SimTime ends{};   ///< by then, it has stopped
    Moment extended{};     ///< when the application was last given these two times
    bool lost = false;

    std::optional<sim::SimTime> over{};  ///< when the application gave it up
    Moment gave_up{};                    ///< the same, for clues
    bool keeps_minimum_time = false;     ///< after that

    bool waits() const { return !over && !token; }
};

/// Judges what docs/server/client.md promises an application, and what `lockstepctl lock` promises
/// a job. Safety is judged against the committed log and the servers' own promises. Progress is
/// demanded while the cluster is calm.
class ClientChecker {
public:
    ClientChecker(Stage& stage, const HttpChecker& http) : stage_(stage), http_(http) {}

    Process& add_process(std::size_t caller, Duration lease);
    /// One of its calls was decided by its own cluster.
    void on_decision(Process& process, NodeId server) const;
    /// One of its calls has not reached its own cluster, because of this server's address.
    void on_wrong_address(Process& process, NodeId server, bool is_of_other_cluster) const;
    /// The client tells its application that another cluster has replaced its own.
    void on_cluster_changed(const Process& process) const;
    /// Returns since when the process can get answers from a calm cluster, or never() if it cannot.
    sim::SimTime reaches_since(const Process& process) const;
    Claim& on_request(Process& process, std::size_t lock, holder::Wish wish);
    void on_grant(Claim& claim, FencingToken token, sim::SimTime stops, sim::SimTime ends);
    void on_extension(Claim& claim, sim::SimTime stops, sim::SimTime ends);
    void on_loss(Claim& claim, holder::Setback setback);
    /// Setback::None means that the application has waited long enough for any answer.
    void on_refusal(Claim& claim, holder::Setback setback);
    void on_end(Claim& claim);
    /// A watch for a holder other than `seen` has ended with this answer.
    void on_observed(const Claim& watch, const holder::Answer& answer);
    /// Call this while such a watch goes on. `watch.token` is the token that was seen last.
    void check_watch(const Claim& watch);
    /// Call this whenever time has passed, after the clients have run their timers.
    void check();

    void set_answer_time(Duration time);
    Duration answer_time{};  ///< how long each answer takes to reach its client

private:
    void check_belief(const Claim& claim);
    void check_wait(const Claim& claim);
    void check_leftover(std::size_t lock);
    void check_order(const Claim& claim);
    /// Returns the last revoked grant that the claim's process has had during the claim, or null.
    const Grant* last_revoked(const Claim& claim) const;
    /// True if some application has been given the grant.
    bool is_used(const Grant& grant) const;
    /// Since when neither the cluster nor a lost lock can have delayed the process.
    sim::SimTime free_since(const Process& process) const;
    /// How long slow answers and dead connections may delay the process in getting one thing done.
    Duration delay_of(const Process& process) const;
    Duration delay_of_wait(const Process& process) const;
    bool met_dead_connection(const Process& process) const;
    bool had_time_for(const Claim& claim) const;
    std::string text_of(const Claim& claim) const;
    /// Says when the grant was last extended, and which calls the client has made since.
    Clue clue_of_grant(const Claim& claim) const;
    /// Says what the log has made of the lock, and which calls the client has made for its request.
    Clue clue_of_request(const Claim& claim) const;
    std::string calls_text(const Process& process, Moment since) const;

    Stage& stage_;
    const HttpChecker& http_;
    std::deque<Process> processes_;
    std::deque<Claim> claims_;
    std::vector<Claim*> open_;  ///< those that are not over, oldest first
    std::vector<Claim*> kept_;  ///< those that are over, and whose minimum time may last
};

}  // namespace lockstep::adversary
