#pragma once

#include "extras/advisor/model/fast_forward.hpp"
#include "extras/advisor/model/holder.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "extras/advisor/model/raw_result.hpp"
#include "extras/advisor/model/service.hpp"
#include "sim/fiber.hpp"
#include "sim/world.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

namespace lockstep::advisor {

/// Simulates one setting in the world that the logs describe, and counts what happens. There is one
/// holder and one Service. The holder runs the real client of the lock service, in a process that
/// pauses, crashes and is deployed again.
///
/// Stops shorter than a thousandth of the lease are not simulated, because most logs consist almost
/// only of them. They still count as time without a holder.
///
/// The pauses always hit the holder, so that all settings meet the same pauses. A stand-in has the
/// lock between a loss and the holder's return. The stand-in never pauses.
class Model final : private sim::Listener, private ServiceListener, private HolderListener {
public:
    Model(const lease::Setting& setting, const Conditions& conditions, std::uint64_t seed,
          Duration bin);
    ~Model() override;
    Model(const Model&) = delete;
    Model& operator=(const Model&) = delete;

    /// From now on, computes renewals that cannot fail instead of simulating them.
    void use_fast_forward();
    /// Call it after use_fast_forward(). Makes the time for a simulation of `span` independent of
    /// the number of renewals and polls, and pretends a fixed number of crashes. The figures change
    /// only by chance.
    void hurry(Duration span);
    /// Simulates one more bin.
    void run_bin();
    /// Returns the results so far, without takeovers that are still in progress, unless outages
    /// stall them.
    RawResult take();

    /// The mean time between pretended crashes, which measure the time to the next holder.
    static constexpr Duration probe_every = seconds(600);

private:
    /// A pretended crash of the holder. The holder goes on; only the service's reaction is
    /// computed.
    struct Shadow {
        sim::SimTime crash;
        SessionId session;
        sim::SimTime ends;   ///< when the session will expire, as far as is known now
        int extensions = 0;  ///< how often the end of an outage has restarted its lease
    };
    struct Stop {
        sim::SimTime from;
        sim::SimTime until;
        Harm::Kind kind;
        std::uint32_t index;
    };
    enum Chain : std::size_t {
        Pauses,
        Outages,
        Partitions,
        Failovers,
        Crashes,
        Deploys,
        DiskStalls,
        chains
    };

    // Events of the simulated world.
    void arm(Chain chain);
    void arm_pause();
    void draw_pause(sim::SimTime soon);
    void unsettle(Duration length);
    void happen(Chain chain, const Occurrence& what);
    void pause(const Occurrence& what);
    Duration too_short() const { return shortest_pause(setting_); }
    void pass_over(const Occurrence& what);
    void outage(const Occurrence& what, Harm::Kind kind);
    void crash(const Occurrence& what);
    void restart_holder(Duration after);
    void deploy(const Occurrence& what);
    void service_returns();
    void count(const Occurrence& what, Harm::Kind kind);
    void remember(const Occurrence& what, Harm::Kind kind);
    void probe();
    void resolve(std::uint64_t shadow);
    void extend_shadows();
    void resolve_stalled();
    void resolved(const Shadow& shadow);
    void later(Duration after, std::function<void()> call);

    // Notifications.
    void on_world_event(sim::SimTime, sim::ProcessId, const sim::WorldEvent& event) override;
    void on_point(sim::SimTime, sim::ProcessId, std::uint32_t) override {}
    void on_expired(SessionId session, bool held) override;
    void on_renewed(SessionId session, sim::SimTime sent) override;
    void on_next_granted() override;
    void on_next_told() override;
    void on_holds() override;
    void on_lost(events::LossReason reason) override;
    void on_released() override;
    void on_renewal_sent() override;
    void on_renewal_answered(LocalTime deadline) override;
    void on_idle(Duration wait) override;

    // Counting.
    void touch();
    bool holder_lives() const;
    Loss& losing();
    void count_late_writes(sim::SimTime told);
    void count_unaware_work(Duration span);
    Bin& now_counted() { return raw_.bins.back(); }

    const lease::Setting setting_;
    const Conditions& conditions_;
    const std::uint64_t seed_;
    sim::StackPool stacks_;
    sim::World world_;
    Links links_;
    std::vector<Occurrences> occurrences_;  ///< by Chain
    Service* service_ = nullptr;
    Holder* holder_ = nullptr;  ///< the current life of the holder; null while it is down
    sim::ProcessId service_id_{};
    sim::ProcessId holder_id_{};
    std::uint64_t order_ = 0;
    RawResult raw_;
    /// Total length of the stops that were not simulated, by bin.
    std::vector<Duration> passed_over_;
    std::deque<Stop> stops_;  ///< recent stops, by their start times
    std::vector<std::pair<std::uint64_t, Shadow>> shadows_;
    /// Shadows whose lease is restarted by outage after outage. They can pile up for months, so
    /// they share one end and one timer.
    std::vector<Shadow> stalled_;
    sim::SimTime stalled_until_{};
    bool stalled_timer_ = false;
    std::uint64_t shadow_count_ = 0;

    sim::SimTime touched_{};
    std::uint32_t pauses_ = 0;  ///< pauses of the holder that are in progress
    bool holds_ = false;        ///< the holder learned of a grant, and not yet of a loss
    bool in_time_ = false;      ///< the holder's deadline has not passed
    bool next_has_ = false;     ///< the service granted the lock to the stand-in
    bool next_lives_ = false;   ///< the stand-in knows of its grant, and has not released the lock
    SessionId held_by_;         ///< the session in which the holder last got the lock
    sim::SimTime renewed_{};    ///< when the holder sent the renewal from which its deadline counts
    sim::SimTime next_since_{};            ///< when the stand-in got the lock
    bool paused_then_ = false;             ///< the holder was paused when the stand-in got the lock
    sim::SimTime gave_up_{};               ///< when the holder last learned of a loss
    bool losing_ = false;                  ///< the last of RawResult::losses is still in progress
    std::optional<sim::SimTime> crashed_;  ///< time of a crash, if nobody has had the lock since
    std::optional<sim::SimTime> released_;  ///< time of a release, if nobody has had the lock since
    /// The lease is lost, but a known system's library lets the holder work until this time, or
    /// until the service answers.
    sim::SimTime unaware_until_{};

    std::optional<FastForward> fast_forward_;
    std::deque<Occurrence> coming_pauses_;        ///< drawn, but not begun; the first is armed
    std::uint64_t armed_pause_ = 0;               ///< order of its event; older events are obsolete
    std::array<sim::SimTime, chains> next_at_{};  ///< by Chain, except for Pauses
    Duration probe_gap_ = probe_every;
    sim::SimTime next_probe_ = sim::SimTime{} + probe_every;
    sim::SimTime settled_at_{};  ///< from then on, the holder sends nothing but renewals
    /// How long after an event the holder may send other requests.
    Duration aftermath_ = told_ttl(setting_) + setting_.believes_for();
};

/// Simulates one setting, for as many whole bins as fit into the span.
RawResult simulate(const lease::Setting& setting, const Conditions& conditions, std::uint64_t seed,
                   Duration span, Duration bin);

}  // namespace lockstep::advisor
