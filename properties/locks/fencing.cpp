#include "properties/locks/fencing.hpp"

namespace lockstep::properties {

void Fencing::on(const Stamp& stamp, const events::WriteAccepted& e) {
    if (!fences_writes()) return;
    Mark& mark = marks_[stamp.process];
    if (mark.set) {
        context_.ledger.checked(PropertyId::Fence1);
        const bool equal = mark.token == e.token && mark.n == e.n;
        if (equal || mark.above(e.token, e.n))
            return stale(stamp, equal ? "second-write" : "stale-write",
                         equal ? "accepted a second write" : "accepted a write", e.token, e.n,
                         mark);
    }
    mark = {e.token, e.n, true};
}

void Fencing::on(const Stamp& stamp, const events::WriteRepeated& e) {
    if (!fences_writes()) return;
    const Mark& mark = marks_[stamp.process];
    if (!mark.set) return;
    context_.ledger.checked(PropertyId::Fence1);
    if (mark.above(e.token, e.n))
        stale(stamp, "stale-write-confirmed", "confirmed a write", e.token, e.n, mark);
}

void Fencing::on(const Stamp& stamp, const events::ReadAccepted& e) {
    if (context_.setup.fencing != FencingMode::Fenced) return;
    Mark& mark = marks_[stamp.process];
    if (mark.set) {
        context_.ledger.checked(PropertyId::Fence1);
        if (mark.token > e.token)
            return stale(stamp, "stale-read", "answered a read", e.token, 0, mark);
        if (mark.token == e.token) return;
    }
    mark = {e.token, 0, true};
}

/// A resource that has forgotten what it accepted would also accept the next stale write.
void Fencing::remembers(const Stamp& stamp, const char* kind, const char* what, FencingToken token,
                        std::uint64_t n) {
    if (!fences_writes()) return;
    const Mark& mark = marks_[stamp.process];
    if (!mark.set) return;
    context_.ledger.checked(PropertyId::Fence1);
    if (mark.above(token, n)) stale(stamp, kind, what, token, n, mark);
}

void Fencing::stale(const Stamp& stamp, const char* kind, const char* what, FencingToken token,
                    std::uint64_t n, const Mark& mark) {
    context_.ledger.object(PropertyId::Fence1, kind, stamp, [&] {
        return fmt::format(
            "resource {} {} with (token {}, n {}) after it had accepted (token {}, n {})",
            context_.name(stamp.process), what, token.value, n, mark.token.value, mark.n);
    });
}

}  // namespace lockstep::properties
