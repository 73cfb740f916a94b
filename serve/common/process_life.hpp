#pragma once

#include <csignal>
#include <cstdint>
#include <shared_mutex>
#include <sys/types.h>

/// A library lives in somebody else's process, which forks and exits without asking.
namespace lockstep::serve {

/// Tells the process that has made this object from the children of its forks. A child has the
/// object's memory and descriptors, but none of the threads, and mutexes may be locked for ever.
class Owner {
public:
    Owner();
    bool is_this_process() const;

private:
    pid_t pid_;
    std::uint64_t forks_;  ///< a later process can get the pid of an earlier one
};

/// Hold one while you start a thread, so that the thread never takes a signal of the application.
/// A new thread inherits the mask. If it blocked signals itself, one could arrive before that.
class SignalsBlocked {
public:
    SignalsBlocked();
    ~SignalsBlocked();
    SignalsBlocked(const SignalsBlocked&) = delete;
    SignalsBlocked& operator=(const SignalsBlocked&) = delete;

private:
    sigset_t before_{};
};

/// Hold one around each use of libcurl that may reach OpenSSL, and not while waiting. A fork waits
/// for it, so that the child finds OpenSSL's own mutexes free. So does the end of OpenSSL.
class TlsUse {
public:
    /// Without `is_needed`, as for plain HTTP, it is always true.
    explicit TlsUse(bool is_needed);
    /// False once OpenSSL has cleaned up at the exit. Then nothing of it may be used, or even
    /// freed.
    explicit operator bool() const { return works_; }

private:
    std::shared_lock<std::shared_mutex> lock_;
    bool works_;
};

/// Call this before the first use of OpenSSL. Unless the application has started OpenSSL itself,
/// TLS then works until the process is gone, also in the destructors of global objects.
void prepare_tls_for_exit();

}  // namespace lockstep::serve
