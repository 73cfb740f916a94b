#pragma once

#include <memory>
#include <string>

namespace lockstep::serve {

/// Looks up host names in other threads, and remembers their addresses. One dead name server makes
/// each lookup take 5 s, which is more than a renewal has. So known addresses stay in use until a
/// later lookup has succeeded.
class NameCache {
public:
    struct Known {
        bool ready = false;       ///< false while there are no addresses, and a lookup is running
        std::string addresses{};  ///< with commas, and IPv6 in brackets; empty if the lookup failed
        /// Unless this is empty, try these IPv4 addresses alone first. From 8.10 on, libcurl begins
        /// with IPv6 whatever the order, and would never get past such an address that hangs.
        std::string preferred{};
    };

    NameCache();

    /// False for addresses and for `localhost`.
    static bool needs_lookup(const std::string& host);
    /// Begins to look up `host` if it has no addresses, and all names whose addresses are old.
    void want(const std::string& host);
    /// Looks `host` up again, because it may have moved.
    void doubt(const std::string& host);
    /// Lets the next address of `host` come first, because the first may hang.
    void pass_over(const std::string& host);
    /// Lets `address` come last, because something else answers there. IPv6 has no brackets here.
    void avoid(const std::string& host, const std::string& address);
    Known find(const std::string& host) const;

    /// Readable from the end of a lookup until acknowledge().
    int descriptor() const;
    void acknowledge() const;

private:
    struct Shared;
    struct Entry;

    void look_up(const std::string& host, Entry& entry);

    std::shared_ptr<Shared> shared_;  ///< a lookup cannot be cancelled, and may outlive the cache
};

}  // namespace lockstep::serve
