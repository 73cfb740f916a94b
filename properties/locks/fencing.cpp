#include "properties/locks/fencing.hpp"

namespace lockstep::kinds {
const ViolationKind second_write{Fence1, "second-write"};
const ViolationKind stale_write{Fence1, "stale-write", {.fits_topic = true}};
const ViolationKind stale_write_confirmed{Fence1, "stale-write-confirmed"};
const ViolationKind stale_read{Fence1, "stale-read"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void Fencing::on(const Stamp& stamp, const events::WriteAccepted& e) {
    if (!fences_writes()) return;
    Mark& mark = marks_[stamp.process];
    if (mark.set) {
        context_.ledger.checked(PropertyId::Fence1);
        const bool equal = mark.token == e.token && mark.n == e.n;
        if (equal || mark.above(e.token, e.n))
            return stale(stamp, equal ? kinds::second_write : kinds::stale_write,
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
        stale(stamp, kinds::stale_write_confirmed, "confirmed a write", e.token, e.n, mark);
}

void Fencing::on(const Stamp& stamp, const events::ReadAccepted& e) {
    if (context_.setup.fencing != FencingMode::Fenced) return;
    Mark& mark = marks_[stamp.process];
    if (mark.set) {
        context_.ledger.checked(PropertyId::Fence1);
        if (mark.token > e.token)
            return stale(stamp, kinds::stale_read, "answered a read", e.token, 0, mark);
        if (mark.token == e.token) return;
    }
    mark = {e.token, 0, true};
}

/// A resource that has forgotten what it accepted would also accept the next stale write.
void Fencing::remembers(const Stamp& stamp, const ViolationKind& kind, const char* what,
                        FencingToken token, std::uint64_t n) {
    if (!fences_writes()) return;
    const Mark& mark = marks_[stamp.process];
    if (!mark.set) return;
    context_.ledger.checked(PropertyId::Fence1);
    if (mark.above(token, n)) stale(stamp, kind, what, token, n, mark);
}

void Fencing::stale(const Stamp& stamp, const ViolationKind& kind, const char* what,
                    FencingToken token, std::uint64_t n, const Mark& mark) {
    context_.ledger.violated(kind, stamp, [&] {
        return fmt::format(
            "resource {} {} with (token {}, n {}) after it had accepted (token {}, n {})",
            context_.name(stamp.process), what, token.value, n, mark.token.value, mark.n);
    });
}

}  // namespace lockstep::properties
