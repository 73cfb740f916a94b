#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace lockstep::real::live {

/// A client that exits when it is told needs this time. Lockstep must not ask it meanwhile.
inline constexpr Duration time_to_exit = milliseconds(300);
/// After so many answers `unknown` in a row, an application would report the error and give up.
inline constexpr std::size_t most_unknowns = 10;

/// Plays the application of one client. It repeats `acquire` until it has the lock, asks `check`
/// again and again while it holds the lock, and stops relying on the lock when it is told. At most
/// one question is open at any time, because most adapters handle one line after another.
class Client {
public:
    /// Starts the client's processes.
    Client(std::size_t number, const Role& role, const Setup& setup, Engine& engine, Trace& trace);

    std::size_t number() const { return number_; }
    const std::string& name() const { return name_; }
    const Role& role() const { return role_; }
    Line& line() { return machine_.line; }
    /// To all servers, since the start.
    std::uint64_t bytes_sent() const;

    /// Throws Refusal if the message is nonsense.
    void hear(const Message& message);
    /// Asks the next question, if one is due.
    void ask();

    /// Both only set the goal. A release is also due after the client was told of its loss.
    void acquire();
    void release();
    void stop_acquiring();
    /// While this is on, the client releases and acquires again after each loss.
    void insist(bool is_on) { insists_ = is_on; }
    /// Asks no `check` before this time, so that other messages have the connection to themselves.
    void hush(Time until) { hushed_until_ = until; }

    void pause();
    void resume();
    void kill();
    /// Sends SIGTERM. Of a wrapper with a job, only the wrapper itself gets it.
    void terminate();
    bool kill_wrapper() { return machine_.driver.signal_wrapper(Signal::Kill); }

    bool is_ready() const { return ready_; }
    bool is_gone() const { return gone_; }
    /// How the process ended, if nobody had killed it or told it of a loss. Empty otherwise.
    const std::string& crash() const { return crash_; }
    bool wants() const { return wants_; }
    Time wanted_since() const { return wanted_since_; }
    bool holds() const { return holding_; }
    /// True if the client holds the lock, and has confirmed that since this time.
    bool confirmed_since(Time time) const;
    /// True if the client was granted the lock, and is not done with its release.
    bool owes_release() const { return owes_release_; }
    /// The client's latest hold. There must be one.
    const Hold& hold() const { return trace_.holds[hold_]; }
    std::size_t grants() const { return grants_; }
    /// True if a holder has to be asked now, unless it is hushed.
    bool is_check_due(Time now) const;
    /// When `acquire` was last sent, and for how long the last one that failed has waited.
    Time last_acquire() const { return last_acquire_; }
    Duration last_vain_wait() const { return last_vain_wait_; }
    const std::optional<Call>& open_call() const { return open_; }
    /// How many acquires in a row were answered with anything but ok, and with `unknown`.
    std::size_t refusals() const { return refusals_; }
    std::size_t unknowns() const { return unknowns_; }

    /// Its last answer to `acquire`, if that was `unknown`.
    const std::string& error() const { return error_; }

    std::string why_clock_is_right() const { return machine_.driver.why_clock_is_right(); }
    std::string last_lines() const;

private:
    void send(Verb verb);
    void replied(const Message& message);
    void granted(const Call& call, const Message& message);
    void end_hold(Hold::Ending ending);
    /// A line of the program, without its secrets.
    std::string shown(const std::string& line) const;
    [[noreturn]] void refuse(const Message& message, const std::string& why) const;

    const std::size_t number_;
    const std::string name_;
    const Duration check_every_;
    const Role role_;
    const bool has_line_;

    Trace& trace_;
    Engine& engine_;
    Engine::Machine machine_;

    bool ready_ = false;
    bool paused_ = false;
    bool gone_ = false;
    std::string crash_;
    /// True from a loss until the next question. To exit is a common and safe way to react.
    bool may_exit_ = false;
    bool is_terminated_ = false;
    bool wants_ = false;
    bool insists_ = false;
    Time wanted_since_ = 0;
    bool holding_ = false;  ///< implies `owes_release_`
    bool suspended_ = false;
    bool owes_release_ = false;
    std::size_t releases_left_ = 0;  ///< attempts; zero: the goal is not to release
    std::size_t hold_ = 0;           ///< position in the trace
    std::size_t grants_ = 0;
    std::size_t refusals_ = 0;
    std::size_t unknowns_ = 0;
    std::optional<Call> open_;
    Time last_check_ = 0;
    Time last_acquire_ = 0;
    Duration last_vain_wait_;
    Time next_attempt_ = 0;  ///< of an acquire or a release
    Time hushed_until_ = 0;
    std::uint64_t bytes_before_ = 0;  ///< that it had sent when it began to want the lock
    std::string error_;
};

}  // namespace lockstep::real::live
