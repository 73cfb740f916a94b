#pragma once

#include "core/base/time.hpp"
#include "core/node/http.hpp"
#include "core/node/node.hpp"

#include <cstddef>
#include <memory>
#include <string>

namespace lockstep::serve {

/// The content of /metrics.
class Metrics {
public:
    Metrics();
    ~Metrics();
    Metrics(const Metrics&) = delete;
    Metrics& operator=(const Metrics&) = delete;

    void count_call(const node::Response& response, Duration took);
    /// For a request that never reached the node.
    void count_refusal(int status);
    void count_failed_handshake();
    void count_sync(Duration took);
    void count_leader_change();

    /// In Prometheus's text format.
    std::string text(const node::Node& node, std::size_t connections, std::size_t peers);

private:
    struct Families;
    std::unique_ptr<Families> families_;
};

}  // namespace lockstep::serve
