#pragma once

#include "tools/live/explore/episode.hpp"
#include "tools/live/simulated/simulated_engine.hpp"
#include "tools/live/situations/protocol.hpp"
#include "tools/verify/model/application.hpp"
#include "tools/verify/run/happenings.hpp"
#include "tools/verify/run/traffic.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// The machines of one run of an application, and its record.
struct Site {
    const Subject& subject;
    const Application& application;
    SimulatedEngine& engine;
    Secrets secrets{};
    std::deque<Happening> happenings{};
    Time began = 0;  ///< when the setup had ended

    Duration now() const { return {engine.world().now() - began}; }
    sandbox::Started start(const std::string& command, const std::string& machine,
                           sandbox::NodeId node) const;
    /// Gives the happening its time, and adds it to the log.
    void tell(Happening happening);
};

/// Keeps the workers running, as a supervisor would, and carries out the strikes at their requests.
class Crew {
public:
    struct Worker {
        enum class State : std::uint8_t { Down, Running, Ended };
        State state = State::Down;
        Duration starts_at{};  ///< while it is down
        bool has_started = false;
        sandbox::Started process{};
        LineBuffer output{};
        std::size_t lines = 0;       ///< that it has printed since a fault last began or ended
        std::size_t failures = 0;    ///< likewise
        std::string last_failure{};  ///< "exit code 1"; empty unless its last run has failed
        std::string first_failure{};
        std::size_t pauses = 0;                   ///< that are active
        std::optional<Duration> leftovers_end{};  ///< when its other processes are killed
    };

    Crew(Site& site, const Episode& episode);
    Crew(const Crew&) = delete;
    Crew& operator=(const Crew&) = delete;

    /// Call this after the FaultPlayer was made, which has taps of its own.
    void listen();
    /// Call this after each wait.
    void act();
    /// When act() has something to do, at the latest.
    std::optional<Duration> next_time() const;
    /// Sends SIGTERM. No worker starts again, and no further strike comes.
    void stop();
    /// A fault has begun or ended, so what the workers do next counts as new.
    void forget();
    void set_paused(std::size_t worker, bool is_paused);
    void on_killed(std::size_t worker);
    void start_again(std::size_t worker);
    /// Lets each worker's machine run, or not, as its own pauses demand.
    void restore_pauses();

    const std::deque<Worker>& workers() const { return workers_; }
    bool have_ended() const;
    bool is_any_busy() const;
    /// True while a strike lasts, or a worker waits for its first start or for one after a kill.
    bool is_disturbed() const;
    const std::vector<Strike>& struck() const { return struck_; }
    std::optional<Duration> first_strike() const { return first_strike_; }
    Duration last_fault() const { return last_fault_; }
    std::uint64_t requests() const;
    Duration last_news() const;
    /// In the order of their times. Call it once.
    std::vector<Asked> finish();

private:
    struct Lasting {
        Traffic::Hit hit;
        Duration until;
    };

    sandbox::NodeId node_of(std::size_t worker) const { return site_.engine.client_node(worker); }
    void supervise(std::size_t number);
    void on_exit(std::size_t number, int status);
    void read_output(std::size_t number);
    void begin(const Traffic::Hit& hit);
    void end(const Traffic::Hit& hit);

    Site& site_;
    const Traffic::Surroundings around_;
    std::deque<Worker> workers_;
    std::deque<Traffic> traffic_;
    std::vector<Lasting> lasting_;
    std::vector<Strike> struck_;
    std::optional<Duration> first_strike_;
    Duration last_fault_;  ///< when one began or ended
    Duration last_change_;
    bool is_stopping_ = false;
};

}  // namespace lockstep::adapter
