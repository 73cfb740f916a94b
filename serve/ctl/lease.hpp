#pragma once

#include "core/holder/holder.hpp"
#include "serve/common/http_client.hpp"
#include "serve/ctl/service.hpp"
#include "serve/ctl/waker.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::ctl {

struct LockNames {
    std::string lock;
    std::string client_id;
};

struct LeaseLimits {
    Duration shortest;
    Duration longest;
};

/// The limits that a server names when it refuses the length of a lease; none for other reasons.
std::optional<LeaseLimits> lease_limits_in(std::string_view reason);

/// Carries the calls of a holder::Holder to the servers, and their answers back. It decides
/// nothing.
class Lease {
public:
    /// May start threads.
    Lease(Access access, LockNames names);

    /// Makes the calls in `effects`, and gives the holder one answer or tick. If it has neither, it
    /// waits instead, at most until `waker` has a signal. The notices stay in `effects`.
    void advance(holder::Holder& holder, holder::Effects& effects, const Waker& waker);

    /// The last answer that was no success. Its server is empty if there was none.
    Reply trouble;

private:
    serve::HttpCall text_of(const holder::Call& call) const;

    Access access_;
    LockNames names_;
    serve::HttpClient client_;
    std::map<std::uint64_t, holder::Call> open_;
};

}  // namespace lockstep::ctl
