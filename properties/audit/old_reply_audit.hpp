#pragma once

#include "core/client/client.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <utility>
#include <vector>

namespace lockstep::audit {

/// Checks that a client ignores a duplicate of a reply that it has already handled. The network may
/// deliver such a duplicate at any time. The audit feeds old replies to a copy of the client, so
/// the run itself does not change.
class OldReplyAudit {
public:
    /// Call this before the client receives the reply.
    void before(const client::Client& client, const client::Receive& received, LocalTime now);
    /// Call this each time the client has handled an input or an API call.
    void after(const client::Client& client, const client::Effects& effects, LocalTime now);

private:
    /// The reply of this step, once for each event that it causes.
    std::vector<std::pair<std::size_t, client::Receive>> current_;
    /// The latest replies, grouped by the kind of event that each reply caused in the client.
    std::map<std::size_t, std::deque<client::Receive>> replies_;
    std::map<SessionId, Nonce> sessions_;  ///< the nonce of the request that opened each session
};

}  // namespace lockstep::audit
