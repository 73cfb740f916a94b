#pragma once

#include <cstdint>
#include <string_view>

namespace lockstep::logs {

/// What a line in the log of a Kubernetes controller says about its lease.
enum class ElectionEvent : std::uint8_t {
    None,
    Waiting,  ///< the process has started, and does not have the lease yet
    Acquired,
    Retry,     ///< one attempt to renew has failed
    Signal,    ///< the process was told to stop
    Stopping,  ///< parts of the process stop, which they also do after a loss
    Canceled,  ///< the renewals ended, because the process stops
    GaveUp,    ///< client-go stopped renewing. Older versions say the same at a shutdown
    Expired,   ///< client-go stopped renewing, because its deadline had passed
    Lost,      ///< the controller no longer leads. Many controllers say so at every shutdown
    Failed,    ///< like Lost, but as the error that ends controller-runtime's manager
};

ElectionEvent election_event(std::string_view line);

}  // namespace lockstep::logs
