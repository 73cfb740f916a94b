#pragma once

namespace lockstep::serve {

/// A call that waits takes a connection. All clients of the process may together take half of its
/// descriptors for that, so that renewals and the application have the rest.
class WaitPlace {
public:
    /// Throws a ClientError if no place is left.
    WaitPlace();
    ~WaitPlace();
    WaitPlace(const WaitPlace&) = delete;
    WaitPlace& operator=(const WaitPlace&) = delete;
};

}  // namespace lockstep::serve
