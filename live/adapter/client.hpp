#pragma once

#include "core/base/time.hpp"

#include "live/adapter/driver.hpp"
#include "live/adapter/proxy.hpp"
#include "live/adapter/setup.hpp"
#include "live/adapter/trace.hpp"
#include "live/adapter/transcript.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace lockstep::adapter {

/// Plays the application of one client. It repeats `acquire` until it has the lock, asks `check`
/// again and again while it holds the lock, and stops relying on the lock when it is told. At most
/// one question is open at any time, because most adapters handle one line after another.
class Client {
public:
    Client(std::size_t number, const Setup& setup, const std::uint16_t& server_port,
           const std::filesystem::path& folder, Trace& trace, Transcript& transcript);

    std::size_t number() const { return number_; }
    const std::string& name() const { return name_; }
    Proxy& proxy() { return proxy_; }

    void watch(Poller& poller) const;
    /// Moves bytes, and reads what the client has said. Throws Refusal if that is nonsense.
    void pump(const Poller& poller);
    /// Asks the next question, if one is due.
    void ask();

    /// Both only set the goal. A release is also due after the client was told of its loss.
    void acquire();
    void release();
    void stop_acquiring() { wants_ = false; }
    /// Asks no `check` before this time, so that other messages have the connection to themselves.
    void hush(Time until) { hushed_until_ = until; }

    void pause();
    void resume();
    void kill();
    bool kill_wrapper() { return driver_->kill_wrapper(); }

    bool is_ready() const { return ready_; }
    bool is_gone() const { return gone_; }
    /// How the process ended, if nobody had killed it or told it of a loss. Empty otherwise.
    const std::string& crash() const { return crash_; }
    bool wants() const { return wants_; }
    bool holds() const { return holding_; }
    /// True if the client holds the lock, and has confirmed that since this time.
    bool confirmed_since(Time time) const;
    /// True if the client was granted the lock, and is not done with its release.
    bool owes_release() const { return owes_release_; }
    /// The client's latest hold. There must be one.
    const Hold& hold() const { return trace_.holds[hold_]; }
    std::size_t grants() const { return grants_; }
    const std::optional<Call>& open_call() const { return open_; }
    /// How many acquires in a row were answered with anything but ok, and with `unknown`.
    std::size_t refusals() const { return refusals_; }
    std::size_t unknowns() const { return unknowns_; }

    /// True if the client got the lock without sending a byte through its proxy.
    bool went_around() const { return went_around_; }
    std::vector<pid_t> processes() const { return driver_->processes(); }
    std::string last_lines() const;

private:
    void send(Verb verb);
    void hear(const Message& message);
    void replied(const Message& message);
    void granted(const Call& call, const Message& message);
    void end_hold(Hold::Ending ending);
    [[noreturn]] void refuse(const Message& message, const std::string& why) const;

    const std::size_t number_;
    const std::string name_;
    const Duration check_every_;

    Trace& trace_;
    Transcript& transcript_;
    Proxy proxy_;
    std::unique_ptr<Driver> driver_;

    bool ready_ = false;
    bool paused_ = false;
    bool gone_ = false;
    std::string crash_;
    /// True from a loss until the next question. To exit is a common and safe way to react.
    bool may_exit_ = false;
    bool wants_ = false;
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
    Time next_attempt_ = 0;  ///< of an acquire or a release
    Time hushed_until_ = 0;
    std::uint64_t bytes_before_ = 0;  ///< that it had sent when it began to want the lock
    bool went_around_ = false;
};

}  // namespace lockstep::adapter
