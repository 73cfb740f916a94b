#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

/// Locks as an application sees them. Nothing here depends on the simulator.
namespace lockstep {

/// A fencing token. Each grant of a lock has a higher one than all grants before it.
using Token = std::uint64_t;
inline constexpr Token no_token = 0;

/// One grant of a lock. It is released at the end of its scope.
class Lock {
public:
    /// What an implementation of Locks provides for each grant.
    class Grant {
    public:
        virtual ~Grant() = default;  ///< releases the lock
        virtual bool held() = 0;
    };
    Lock(Token token, std::unique_ptr<Grant> grant) : token_(token), grant_(std::move(grant)) {}

    /// Returns no_token if the service has no fencing tokens.
    Token token() const { return token_; }
    /// False after a release, and once the lease may have expired. The process can be paused right
    /// after a true answer, so only the token protects a write.
    bool held() const { return grant_ && grant_->held(); }
    void release() { grant_.reset(); }

private:
    Token token_;
    std::unique_ptr<Grant> grant_;
};

/// A client of a lock service. It renews its leases in the background. Locks are not re-entrant.
class Locks {
public:
    virtual ~Locks() = default;
    /// Waits for the lock. Returns std::nullopt if `wait` has passed, if the session has ended
    /// meanwhile, or if the service refuses the request.
    [[nodiscard]] virtual std::optional<Lock> acquire(
        std::string_view name, std::chrono::nanoseconds wait = std::chrono::nanoseconds::max()) = 0;
};

}  // namespace lockstep
