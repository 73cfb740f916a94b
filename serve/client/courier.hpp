#pragma once

#include "core/holder/calls.hpp"
#include "serve/client/destination.hpp"
#include "serve/client/etcd_link.hpp"
#include "serve/common/http_client.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::serve {

/// HOST:PID
std::string default_client_id();
/// For holder::Terms::key.
std::string random_key();

/// For holder::Terms::addresses. Returns none for etcd, if `fixed`, or if LOCKSTEP_FIXED_SERVERS
/// says so.
std::vector<std::string> addresses_to_follow(const Destination& destination, bool fixed);

/// The message for holder::Setback::ClusterChanged.
std::string cluster_changed_text();

/// The cluster that has made the first decision for any courier of a client.
struct OwnCluster {
    std::mutex mutex;
    std::string name;
};

/// Carries the calls of a holder::Machine to the servers, and their answers back. It decides
/// nothing.
class Courier {
public:
    struct Trouble {
        std::string server;  ///< empty if there was no trouble
        HttpAnswer answer;
        std::string reason;
        std::optional<etcd::Problem> of_etcd{};  ///< if it is set, `answer` says nothing

        std::string text() const { return server + ": " + reason; }
    };

    Courier(HttpClient client, const Destination& destination, std::string client_id,
            std::shared_ptr<OwnCluster> cluster = std::make_shared<OwnCluster>());

    /// After a fork(), takes over what the parent's courier knows of its session at etcd.
    void continue_from(Courier& inherited) { etcd_ = std::move(inherited.etcd_); }

    /// Takes the hang-ups and calls from `effects`. The notices stay.
    void send(holder::Effects& effects);
    /// Does not block.
    std::optional<std::pair<holder::CallId, holder::Answer>> next_answer();
    /// Sends, and gives the machine one answer or tick. Returns false if it has neither.
    bool step(holder::Machine& machine, holder::Effects& effects);
    /// Returns when there may be an answer, when `other` is readable, or at `until`.
    void wait(LocalTime until, int other = -1);
    /// Takes Effects::timed_out for `trouble`. Returns false if no call has timed out.
    bool note_timeout(holder::Effects& effects);
    /// Closes all connections. Open calls get no answer.
    void close();
    /// True while wait() has connections to look after.
    bool has_open_calls() const;
    /// Returns and clears the warnings for the user. They do not mean that a call has failed.
    std::vector<std::string> take_warnings();

    Trouble trouble;  ///< the last answer that was no success

private:
    std::string url_of(const holder::Call& call) const;
    std::optional<std::pair<holder::CallId, holder::Answer>> next_answer_of(EtcdLink& etcd);

    HttpClient client_;
    std::vector<std::string> servers_;
    std::string client_id_;
    std::shared_ptr<OwnCluster> cluster_;
    std::map<holder::CallId, holder::Call> open_;
    std::unique_ptr<EtcdLink> etcd_;  ///< null for lockstepd
};

}  // namespace lockstep::serve
