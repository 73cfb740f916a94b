#pragma once

#include "core/events/resource_events.hpp"
#include "properties/facts/context.hpp"

namespace lockstep::kinds {
inline const ViolationKind token_forgotten{Fence1, "token-forgotten"};
inline const ViolationKind token_not_durable{Fence1, "token-not-durable"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// FENCE-1 NoStaleWrite: no resource accepts a request that is older than one that it accepted
/// before. Writes are compared by (token, n), reads by token. Only the comparisons that the fencing
/// mode promises are checked. Resources with rows or endpoints compare no tokens, so nothing is
/// checked for them here. A resource reports an accepted request when the request is durable, which
/// is also when it answers.
class Fencing {
public:
    explicit Fencing(Context& context) : context_(context) {}

    void on(const Stamp&, const events::WriteAccepted&);
    void on(const Stamp&, const events::WriteRepeated&);
    void on(const Stamp&, const events::ReadAccepted&);
    void on(const Stamp& stamp, const events::MarkRecovered& e) {
        remembers(stamp, kinds::token_forgotten, "restarted", e.token, e.n);
    }
    void on(const Stamp& stamp, const events::WouldRemember& e) {
        remembers(stamp, kinds::token_not_durable, "would restart, if it lost power now,", e.token,
                  e.n);
    }

private:
    struct Mark {
        FencingToken token;
        std::uint64_t n = 0;
        bool set = false;
        constexpr bool above(FencingToken t, std::uint64_t other_n) const {
            return token > t || (token == t && n > other_n);
        }
    };

    bool fences_writes() const {
        return context_.setup.fencing == FencingMode::Fenced ||
               context_.setup.fencing == FencingMode::WriteOnly;
    }
    void remembers(const Stamp&, const ViolationKind& kind, const char* what, FencingToken token,
                   std::uint64_t n);
    void stale(const Stamp&, const ViolationKind& kind, const char* what, FencingToken token,
               std::uint64_t n, const Mark&);

    Context& context_;
    NodeMap<sim::ProcessId, Mark> marks_;  ///< the highest (token, n) that each resource accepted
};

}  // namespace lockstep::properties
