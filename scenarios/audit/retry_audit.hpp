#pragma once

#include "core/client/client.hpp"
#include "scenarios/audit/request_key.hpp"

#include <map>

namespace lockstep::audit {

/// Asserts when and where a client sends. It repeats each request until the answer, neither too
/// early nor too late. It follows a hint, waits for a busy server, and leaves only a silent one.
class RetryAudit {
public:
    RetryAudit(const client::Client& client, client::Config config)
        : client_(client), config_(std::move(config)) {}

    /// Call this before a step that has an input.
    void before(const client::Input& input, LocalTime now);
    /// Call this after each call of the client.
    void after(const client::Effects& effects, LocalTime now);

private:
    struct Unanswered {
        LocalTime earliest{};  ///< for the next sending
        LocalTime latest{};
        LocalTime give_up = LocalTime::never();
        bool sent = false;
    };

    void take(NodeId from, const wire::NotLeader& reply, LocalTime now);
    void take(NodeId from, const wire::Busy& reply, LocalTime now);
    void take(NodeId from, const wire::OpenReply& reply, LocalTime now);
    void take(NodeId from, const wire::KeepAliveReply& reply, LocalTime now);
    void take(NodeId from, const wire::RequestReply& reply, LocalTime now);
    void try_rare_replies(const client::SendRequest& send, LocalTime now) const;
    void try_old_renewal(const client::Effects& effects, LocalTime now) const;
    void take_reset(NodeId peer, LocalTime now);
    void try_missing_leader(const client::SendRequest& send, LocalTime now) const;
    void try_renewal(const client::SendRequest& send, LocalTime now) const;
    void check_name(const client::SendRequest& send, LocalTime now) const;
    void may_switch(LocalTime now);
    void follow_calls(const client::Effects& effects, LocalTime now);
    void check_target(const client::SendRequest& send, LocalTime now);
    void check_sending(const wire::Request& request, LocalTime now);

    const client::Client& client_;
    const client::Config config_;
    std::map<RequestKey, Unanswered> open_;
    std::map<LockId, FencingToken> granted_;  ///< before this step; the newest of each lock
    NodeId target_;           ///< zero if the client may have switched since its last request
    NodeId hint_;             ///< where the requests of this step must go, or zero
    bool redirected_ = true;  ///< since the last useful answer
    LocalTime silent_since_;  ///< the target is silent from this time at the latest
    LocalTime stay_until_;    ///< the target has answered, so it is not silent before this time
    SessionId session_;       ///< before this step
    SessionId offered_;       ///< by the reply of this step; the client closes it if it is too late
    SessionId over_;          ///< as the reply of this step says
    Nonce nonce_;             ///< of the newest Open
    std::uint64_t sent_ = 0;
    wire::OpenReply opened_{};  ///< the terms of the session
    LocalTime renewed_at_;      ///< when the newest renewal was sent, or else the first Open
    LocalTime nonce_since_;
    SendingNo sending_;                              ///< of the newest renewal
    LogIndex offered_servers_;                       ///< the newest roster that a NotLeader had
    LogIndex known_servers_;                         ///< the roster that the client uses
    bool one_server_ = config_.servers.size() == 1;  ///< it may have "switched" to the same server
};

}  // namespace lockstep::audit
