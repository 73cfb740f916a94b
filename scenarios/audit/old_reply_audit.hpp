#pragma once

#include "core/client/client.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <optional>

namespace lockstep::audit {

/// The network may deliver any reply again, at any later time. A reply that has had its effect must
/// have no second one. This audit tries that on a copy of the client, so the run does not change,
/// and need not wait for such a copy to do harm.
class OldReplyAudit {
public:
    /// Call this before the client receives the reply.
    void before(const client::Receive& received) { current_ = received; }
    /// Call this after each call of the client.
    void after(const client::Client& client, const client::Effects& effects, LocalTime now);

private:
    std::optional<client::Receive> current_;
    /// By the kind of event: the latest replies that have caused one.
    std::map<std::size_t, std::deque<client::Receive>> replies_;
};

}  // namespace lockstep::audit
