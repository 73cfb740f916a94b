#pragma once

#include "extras/real/verify/run/site.hpp"
#include "extras/real/verify/run/traffic.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// Injects faults into servers: restarts (with or without data loss), failovers, and silently
/// dropped connections.
class ServerFaults {
public:
    explicit ServerFaults(Site& site) : site_(site) {}

    /// A fault that cannot hit this peer, or that would overlap with a failover, counts as missed.
    void begin(const Traffic::Hit& hit);
    /// Call this after each wait. Returns true if a fault has gone a step further.
    bool act();
    std::optional<Duration> next_time() const;

    bool has_struck() const { return has_struck_; }
    bool is_active() const { return !active_.empty(); }
    /// False while a server that was killed is neither ready nor replaced by another leader.
    bool do_servers_work() const;
    /// How often another server has taken the lead.
    std::uint64_t failovers() const { return failovers_; }

private:
    /// The steps of a server fault. A restart begins at Down.
    /// A planned failover goes through Asking, HandingOver, Electing, Publishing, Announcing,
    /// Demoted. Other failovers go through Asking, CutOff, Electing, Down.
    enum class Step : std::uint8_t {
        Asking,
        CutOff,
        HandingOver,
        Electing,
        Publishing,
        Announcing,
        Demoted,
        Down,
        Starting,
        Over
    };
    struct Active {
        Traffic::Hit hit;
        std::size_t server = 0;
        std::size_t part = 0;
        std::size_t first = 0;  ///< of the servers of that part
        Step step = Step::Asking;
        Duration since{};  ///< when the step began
        std::size_t sentinels_told = 0;
    };

    Step next_step(Active& one);
    Step cut_off_leader(Active& one);
    Step hand_over(const Active& one);
    Step tell_sentinels(Active& one);
    Step close_connections(const Active& one);
    void vanish(const Traffic::Hit& hit, std::size_t server);
    Step await_leader(const Active& one);
    void set_cut(const Active& one, bool is_cut);
    void tell(Happening::Kind kind, std::size_t server, const std::string& text);

    Site& site_;
    std::vector<Active> active_;
    bool has_struck_ = false;
    std::uint64_t failovers_ = 0;
};

}  // namespace lockstep::real::verify
