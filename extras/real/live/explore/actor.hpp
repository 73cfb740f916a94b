#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/live/explore/agenda.hpp"
#include "extras/real/live/situations/client.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::real::live {

/// Leads one client through its agenda, and starts it again after it has ended.
class Actor {
public:
    /// What an actor does that others want to know.
    struct Hooks {
        std::function<void(std::string_view point)> reach;  ///< see FaultPlayer::reach()
        std::function<void(const std::string& text)> tell;  ///< a line for the story
        /// Asked before each release. True: the holder has to stay, because it is being watched.
        std::function<bool()> must_stay;
        /// Asked while a release is due. True: the release waits for a timer of the library. The
        /// argument is true at the first question of a hold.
        std::function<bool(bool is_first)> is_release_aimed;
        /// Asked before each acquire. True: another client's hand-over is being timed.
        std::function<bool()> must_stand_back;
    };

    /// Starts the client. `longest_wait` replaces the time limit that the seed draws for it.
    Actor(std::size_t number, std::uint64_t seed, const Setup& setup, Engine& engine, Trace& trace,
          Hooks hooks, std::optional<Duration> longest_wait);

    Client& client() { return *client_; }
    const Client& client() const { return *client_; }
    Time started() const { return started_; }
    /// False while the client is paused or shut down, or after its end.
    bool is_running() const { return !is_paused_ && !is_killed_ && !client_->is_gone(); }

    /// The agenda begins now.
    void begin() { began_ = engine_.now(); }
    /// From now on, the client only takes the lock once more. A disturbed one keeps it for
    /// over a lease then, and tries again if it loses it.
    void wind_up(bool is_disturbed);
    bool is_done() const;

    void hear(const Message& message);
    /// Sets the client's goal, and asks it the next question.
    void act();

    /// A client has fallen silent, for longer than a lease.
    void notice_silence();
    void set_paused(bool is_paused);
    /// The client stays down until restart().
    void kill();
    /// Sends SIGTERM. Until restart(), the client is only asked whether it still holds the lock.
    void terminate();
    void restart();

private:
    void follow_agenda();
    void end_hold();
    void release();

    const std::size_t number_;
    const Setup& setup_;
    Engine& engine_;
    Trace& trace_;
    const Hooks hooks_;
    Agenda agenda_;
    Role role_;
    std::unique_ptr<Client> client_;  ///< never null

    Time started_ = 0;
    Time began_ = never;
    Time wound_up_ = never;
    bool is_served_ = false;  ///< it has got the lock since wind_up()
    Duration last_hold_;
    std::size_t tries_left_ = 0;  ///< for that hold
    bool is_paused_ = false;
    bool is_killed_ = false;
    Time restart_at_ = never;  ///< of a client that has ended by itself
    Errand errand_;            ///< the latest one for which it has asked
    Time release_at_ = 0;
    bool is_releasing_ = false;
    bool was_due_ = false;  ///< the release of this hold
};

}  // namespace lockstep::real::live
