#pragma once

#include "extras/real/verify/model/episode.hpp"
#include "extras/real/verify/search/case.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::real::verify {

/// What also fails the check in a control run.
enum class Excuse : std::uint8_t {
    LateCheck,  ///< and the programs themselves took that long
    LongWait,
    LongOutage,
    LateWorkers,
    WrongClock,
    ServerClock,
    OwnRestart,
};

/// Keeps Lockstep from blaming a program for what Lockstep did. Data may expire during a long wait,
/// and a server may keep nothing through a restart. So a control run does the same after the work
/// of a fault-free run. If that fails the check, the search does without it.
class Controls {
public:
    struct Blame {
        std::optional<Excuse> excuse{};  ///< absent: the program is to blame
        /// With the limits that hold from now on. Otherwise an excused case proves nothing.
        bool tries_again = false;

        bool operator==(const Blame&) const = default;
    };
    /// Plays a control run, and returns Observed::complaint if it fails the check or --fail-on.
    using FailsCheck = std::function<std::optional<std::string>(const Episode&)>;

    /// It may lower the limits of `application`, which must be that of the runs.
    Controls(const Setup& setup, Application& application, const Observed& first,
             FailsCheck fails_check);

    /// Call this before the cases are listed.
    void limit_pauses();
    /// Likewise. The server of --server-command may be a mock, which keeps its data in memory.
    void limit_restarts();
    /// Likewise. If the user demands a length, each case gets it, and is set aside if need be.
    void limit_outages();
    /// Likewise. Data may expire while a jump lasts, or when a server's clock jumps.
    void limit_clock_steps();
    /// For a case that has failed as `episode`. May lower its longest wait.
    Blame blame(Case& one, const Episode& episode, const RunResult& failure);
    /// Leaves out what has failed a control run.
    Episode within_limits(Episode episode, Duration longest_wait) const;
    /// Describes each limit that the search has lowered, as in "outages were cut to 50 s".
    std::vector<std::string> lowered() const;
    /// Returns warnings that tell the user which faults went untested, and how to test them.
    std::vector<std::string> warnings() const;
    /// Says what the control run has shown, and what to change so that it excuses nothing.
    std::string text_of(Excuse excuse) const;

private:
    /// What is known about a wait that is assumed to do more harm the longer it is.
    struct KnownLengths {
        Duration passed;
        Duration too_long = Duration::max();
    };

    bool passes_with(KnownLengths& known, Duration wait, const Episode& control);
    bool passes_with_check_at(Duration time);
    bool passes_with_late_workers(Duration wait);
    bool passes_with(const sim::Fault& fault);
    bool is_late_start(const Episode& episode, Duration start) const;
    bool passes_after_wait(Duration wait);
    bool passes_with_clock_step(Duration step);
    bool passes_with_idle_steps(Episode episode, std::optional<Duration> check_at);
    bool is_at_server(const sim::Fault& fault) const;
    std::string server_called(const std::string& party) const;
    bool is_own(std::size_t server) const;
    bool has_lost_data(const Episode& episode, const Observed& failure);
    std::optional<Blame> blame_clocks(const Episode& episode);
    std::optional<Blame> blame_late_workers(const Episode& episode);

    const Setup& setup_;
    Application& application_;
    const Observed& first_;
    const FailsCheck fails_check_;
    const Duration wanted_pause_;
    const Duration wanted_outage_ = application_.longest_outage;
    const Duration wanted_clock_error_ = application_.clock_error;
    std::optional<Duration> longest_step_;     ///< until a clock jumps back, if that was lowered
    std::optional<Duration> step_of_servers_;  ///< how far and how long their clocks jump, likewise
    KnownLengths check_;
    KnownLengths late_workers_;
    std::map<Excuse, Duration> shortest_waits_;  ///< to which single cases were shortened
    std::map<bool, KnownLengths> clock_steps_;   ///< by whether they go ahead
    std::map<std::string, bool> has_passed_;     ///< by the label of a fault at a server
    std::set<std::pair<sim::FaultKind, std::string>> left_out_;  ///< with the name of its server
};

}  // namespace lockstep::real::verify
