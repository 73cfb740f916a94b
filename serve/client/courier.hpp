#pragma once

#include "core/holder/calls.hpp"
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

/// For holder::Terms::addresses. Returns none if `fixed`, or if LOCKSTEP_FIXED_SERVERS says so.
std::vector<std::string> addresses_to_follow(const std::vector<std::string>& servers, bool fixed);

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

        std::string text() const { return server + ": " + reason; }
    };

    /// `servers` come from parse_servers().
    Courier(HttpClient client, std::vector<std::string> servers, std::string client_id,
            std::shared_ptr<OwnCluster> cluster = std::make_shared<OwnCluster>())
        : client_(std::move(client)),
          servers_(std::move(servers)),
          client_id_(std::move(client_id)),
          cluster_(std::move(cluster)) {}

    /// Takes the hang-ups and calls from `effects`. The notices stay.
    void send(holder::Effects& effects);
    /// Does not block.
    std::optional<std::pair<holder::CallId, holder::Answer>> next_answer();
    /// Sends, and gives the machine one answer or tick. Returns false if it has neither.
    bool step(holder::Machine& machine, holder::Effects& effects);
    /// Returns when there may be an answer, when `other` is readable, or at `until`.
    void wait(LocalTime until, int other = -1) { client_.wait(until, other); }
    /// Takes Effects::timed_out for `trouble`. Returns false if no call has timed out.
    bool note_timeout(holder::Effects& effects);
    /// Closes all connections. Open calls get no answer.
    void close();
    bool has_open_calls() const { return !open_.empty(); }

    Trouble trouble;  ///< the last answer that was no success

private:
    std::string url_of(const holder::Call& call) const;

    HttpClient client_;
    std::vector<std::string> servers_;
    std::string client_id_;
    std::shared_ptr<OwnCluster> cluster_;
    std::map<holder::CallId, holder::Call> open_;
};

}  // namespace lockstep::serve
