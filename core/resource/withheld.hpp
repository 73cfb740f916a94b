#pragma once

#include "core/base/state_reader.hpp"
#include "core/resource/types.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace lockstep::resource {

/// Holds back the answers of a resource. Each answer waits until everything is durable that was
/// written before it.
class Withheld {
public:
    void persist(const Entry& entry, Effects& effects);
    /// Sends the reply at once if everything is durable, and otherwise later. Refusals wait, too,
    /// because they also depend on the current state. If `event` is given, it is reported together
    /// with the reply.
    void say(NodeId to, wire::ResourceReply reply, const std::optional<events::Event>& event,
             Effects& effects);
    /// Sends the answers that waited for the Persist `durable` or an earlier one. Asserts that the
    /// disk confirms only what was requested, in order.
    void release(std::uint64_t durable, Effects& effects);

private:
    friend StateReader;

    struct Answer {
        std::uint64_t needs;
        Reply reply;
        std::optional<events::Event> event;
    };

    std::uint64_t persisted_ = 0;  ///< id of the last requested Persist
    std::uint64_t durable_ = 0;
    std::deque<Answer> answers_;  ///< in the order of the decisions
};

}  // namespace lockstep::resource
