#pragma once

#include "core/base/time.hpp"

#include "serve/common/http_client.hpp"
#include "serve/ctl/schedule.hpp"
#include "serve/ctl/service.hpp"
#include "serve/ctl/waker.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace lockstep::ctl {

struct LeaseTerms {
    std::string lock;
    std::string client_id;
    Duration lease;
    Duration grace;
    std::optional<Duration> wait;  ///< empty: no limit
};

/// One grant of a lock: the calls to get, keep and release it, with their retries.
class Lease {
public:
    /// `interrupted` is called whenever `waker` has a signal. Once it returns true, acquire() and
    /// renew() return early.
    Lease(const Access& access, LeaseTerms terms, const Waker& waker,
          std::function<bool()> interrupted);

    /// Returns true with most of a lease left, and false if interrupted. Throws Failure.
    bool acquire();

    enum class Renewal : std::uint8_t { Renewed, Refused, TimedOut, Interrupted };
    /// Waits until the renewal is due. Tries until the job must get SIGTERM.
    Renewal renew();

    /// Does nothing without a grant. Returns false if no server answered.
    bool release();

    std::uint64_t token() const { return token_; }
    const Schedule& schedule() const { return schedule_; }
    /// Why the last call failed.
    const std::string& trouble() const { return trouble_; }

private:
    struct Tries;

    Reply ask_for_lock(Duration wait, Tries& tries);
    bool accept_grant(const Reply& reply, LocalTime sent);
    void give_up_if_hopeless(const Reply& reply, Tries& tries);
    std::optional<Schedule> schedule_in(const Reply& reply, LocalTime sent) const;
    serve::HttpCall holder_call(const char* method, const char* action, Duration timeout) const;
    /// Returns false if interrupted.
    bool pause_until(LocalTime time) const;

    Service service_;
    Service prober_;  ///< asks for /health while service_ waits in the queue
    LeaseTerms terms_;
    const Waker& waker_;
    std::function<bool()> interrupted_;
    std::string idempotency_key_;
    std::uint64_t token_ = 0;  ///< 0: no grant
    Schedule schedule_{};
    std::string trouble_ = "this process did not run in time";
};

}  // namespace lockstep::ctl
