#pragma once

#include "core/client/client.hpp"

#include <map>
#include <set>
#include <utility>

namespace lockstep::audit {

/// Checks two promises of a client to its application. Each call gets one result, as soon as the
/// service has answered. And the application is always told which session and locks it has.
class CallAudit {
public:
    explicit CallAudit(const client::Client& client) : client_(client) {}

    /// Call this after each call of the client. `reply` is its input, or null.
    void after(const client::Effects& effects, const wire::Reply* reply, LocalTime now);

private:
    void take(const events::Event& event);
    void take(const client::Notice& notice, const wire::RequestReply* answer);
    void check_heeded(const wire::RequestReply& answer) const;

    const client::Client& client_;
    SessionId session_;
    std::map<RequestSeq, LockId> acquires_;  ///< without a result, like the next
    std::multiset<std::pair<LockId, FencingToken>> releases_;
    std::set<RequestSeq> queued_;
    std::map<LockId, FencingToken> held_;
};

}  // namespace lockstep::audit
