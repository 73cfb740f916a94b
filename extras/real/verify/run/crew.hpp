#pragma once

#include "extras/real/verify/run/outages.hpp"
#include "extras/real/verify/run/output.hpp"
#include "extras/real/verify/run/server_faults.hpp"
#include "extras/real/verify/run/site.hpp"
#include "extras/real/verify/run/traffic.hpp"
#include "extras/real/verify/run/turnstile.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// Keeps workers and services running, as a supervisor would, and carries out the faults that
/// strike their requests.
class Crew {
public:
    struct Program {
        enum class State : std::uint8_t { Down, Running, Ended };

        Program(Site& site, Turnstile& turnstile, std::size_t number)
            : traffic(site, turnstile, number), output(site, number) {}

        Traffic traffic;
        Output output;
        State state = State::Down;
        /// While it is down. Duration::max(): it waits for the end of a kill, or for the service.
        Duration starts_at = Duration::max();
        bool has_started = false;
        sandbox::Started process{};
        std::size_t failures = 0;    ///< since a fault last began or ended
        std::string last_failure{};  ///< "exit code 1"; empty unless its last run has failed
        std::size_t pauses = 0;      ///< that are active
        bool is_touched = false;     ///< by any fault
        bool is_deployed = false;    ///< from the SIGTERM of a deploy until its new start
        std::optional<Duration> killed_at{};  ///< after SIGTERM, if it still runs then
        /// The commands that its shell ran at that SIGTERM. The shell does not pass it on.
        std::vector<sandbox::Pid> behind_shell{};
        std::size_t machines = 1;     ///< that it has had
        bool has_met_outage = false;  ///< since its last start
        bool has_lost_shell = false;
        std::optional<Duration> leftovers_end{};  ///< when its other processes are killed
    };

    explicit Crew(Site& site);
    Crew(const Crew&) = delete;
    Crew& operator=(const Crew&) = delete;

    /// Call this after the FaultPlayer was made, which has taps of its own.
    void listen();
    /// Call this after each wait. It also lets each machine run, or not, as its own faults demand.
    void act();
    /// When act() has something to do, at the latest.
    std::optional<Duration> next_time() const;
    /// Sends SIGTERM to the workers, and after their end to the service. Nothing starts again, and
    /// no further fault strikes.
    void stop();
    /// A fault has begun or ended, so what the programs do next counts as new.
    void forget();
    /// Something has happened that may make any program fail.
    void touch_all();
    void set_paused(std::size_t program, bool is_paused);
    void on_killed(std::size_t program);
    void start_again(std::size_t program);

    const std::deque<Program>& programs() const { return programs_; }
    const Outages& outages() const { return outages_; }
    const ServerFaults& server_faults() const { return server_faults_; }
    bool have_workers_ended() const;
    bool have_ended() const;
    bool is_any_busy() const;
    bool is_any_worker_busy() const;
    /// True if each copy of the service listens at its port.
    bool is_service_ready() const;
    /// True while a fault lasts, or a program waits for a start that is not due to its own failure.
    bool is_disturbed() const;
    bool was_struck() const { return was_struck_; }
    Duration last_fault() const { return last_fault_; }
    std::uint64_t requests() const;
    Duration last_news() const;
    /// Returns the requests in the order of their times. Call it once.
    std::vector<Request> finish();
    /// Call this after finish(). See Output::finish_forbidden_line().
    void finish_forbidden_lines();

private:
    struct Lasting {
        Traffic::Hit hit;
        Duration until;
        bool has_begun = true;  ///< false while a delayed fault waits for its start
    };

    sandbox::World& world() const { return site_.engine.world(); }
    bool listens(std::size_t program) const;
    void start_workers_when_due();
    void start(std::size_t number);
    void terminate(std::size_t number);
    std::optional<int> status_of(Program& program);
    void supervise(std::size_t number);
    void on_exit(std::size_t number, int status);
    bool is_touched(std::size_t number) const;
    void read_output(std::size_t number);
    void set_wrong_clocks();
    void replace_machine(std::size_t number);
    std::vector<Traffic::Hit> hit_for_each_program(const Traffic::Hit& outage) const;
    void begin_outage(const Traffic::Hit& hit);
    void end_outage(const Traffic::Hit& hit);
    void begin(const Traffic::Hit& hit);
    void end(const Traffic::Hit& hit);

    Site& site_;
    Turnstile turnstile_{site_};
    Outages outages_{site_};
    ServerFaults server_faults_{site_};
    std::deque<Program> programs_;
    std::vector<Lasting> lasting_;
    bool have_workers_begun_ = false;
    bool was_struck_ = false;
    bool has_told_of_death_ = false;
    Duration last_fault_;  ///< when one began or ended
    Duration last_change_;
    bool is_stopping_ = false;
};

/// The workers start without the service if it does not listen after this time.
inline constexpr Duration longest_start_of_service = seconds(120);

}  // namespace lockstep::real::verify
