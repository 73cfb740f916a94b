#pragma once

#include "extras/models/kv/messages.hpp"
#include "scenarios/world/service.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::kv {

/// Sends a session's renewals to one server, without a timeout. A renewal is sent again and again,
/// and the answer to any copy counts, however late it comes. The stream moves to the next server
/// if its connection breaks, or if its server has no leader.
class RenewalStream {
public:
    struct Rules {
        Duration repeat_every;
        /// How long a server without a leader keeps an open stream. It refuses a new one at once.
        Duration without_leader = {};
        /// The stream also leaves a server that is silent for so long.
        Duration longest_silence = Duration::max();
        /// Selects when the timeout `without_leader` starts after a server refuses a renewal. If
        /// true, it starts when the renewal was sent. If false, it starts when the refusal arrives.
        bool counts_from_sending = false;
    };
    struct Answer {
        Result result;
        LocalTime sent;  ///< when the copy that was answered was sent
    };

    RenewalStream(sim::Process& process, world::ClientSlot slot,
                  std::vector<sim::ProcessId> servers, Rules rules);

    /// Starts a new stream at a server that has just answered.
    void open(sim::ProcessId server);
    /// Blocks until there is an answer. Asks `goes_on` before each further copy, and returns
    /// std::nullopt if that says no.
    std::optional<Answer> renew(const Transaction& renewal, const std::function<bool()>& goes_on);

    bool on_message(sim::Envelope& message);
    void on_reset(sim::ProcessId peer);

private:
    void send(const Transaction& renewal);
    void move_on();

    sim::Process& process_;
    const std::vector<sim::ProcessId> servers_;
    const Rules rules_;
    std::size_t current_ = 0;
    bool is_new_ = false;                       ///< the current server has not answered yet
    bool cannot_connect_ = false;               ///< a new stream broke since the last copy was sent
    LocalTime leaves_at_ = LocalTime::never();  ///< unless an answer comes first
    std::uint64_t last_id_;
    std::map<std::uint64_t, LocalTime> copies_;  ///< when each copy of this renewal was sent
    std::optional<Answer> answer_;
    sim::Condition changed_;
};

}  // namespace lockstep::kv
