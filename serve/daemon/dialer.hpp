#pragma once

#include "core/base/result.hpp"
#include "serve/daemon/address.hpp"
#include "serve/daemon/stream.hpp"

#include <cstddef>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::serve {

/// Opens connections to one address. A name is resolved for each attempt, on a thread of its own.
class Dialer {
public:
    /// Returns null while it waits for the name server: call it again a little later. Each attempt
    /// takes the next of the host's addresses.
    Result<std::unique_ptr<Stream>> dial(Loop& loop, const std::string& address,
                                         const TlsContext* tls);

private:
    struct Found {
        std::vector<SocketAddress> addresses;
        std::string problem;  ///< if there are none
    };

    std::optional<Found> look_up(const HostPort& where);

    std::future<Found> lookup_;
    std::string looked_up_;  ///< the address of `lookup_`
    std::size_t attempts_ = 0;
};

}  // namespace lockstep::serve
