// The part of Leases for reentrant locks.
#include "core/base/format.hpp"
#include "extras/history/check/leases.hpp"
#include "extras/history/read/terms.hpp"

namespace lockstep::history {

bool Leases::is_nested(const OpenCall& call, const End& end) {
    if (!terms_.reentrant) return false;
    const Grant* outer = find(call, {}, {call.mode.value, true});
    if (outer == nullptr) return false;
    // After the lease has expired, the service begins to count again.
    return terms_.self_renewing ||
           deadline_of(*outer) > (outer->overtaken < 0 ? call.time : end.time);
}

/// A nested acquire may bring a new token. It renews a lease that belongs to no session.
void Leases::nest(const OpenCall& call, const End& end) {
    Lock& lock = at(call.lock);
    Grant& outer = *find(call, {}, {call.mode.value, true});
    ++outer.depth;
    if (call.token && !call.shared() && call.token.value != outer.token.value) {
        token_rises(call, end, lock);
        remember(outer, call, end);
    } else {
        lock.tokens.maybe_before(call.tokens);
    }
    if (outer.session == no_number && call.session.empty()) renewed(call, end);
}

void Leases::hint_at_nesting(const OpenCall& call, const End& end) {
    if (terms_.reentrant || !may_hold(call)) return;
    const Grant* outer = find(call, {}, {call.mode.value, true});
    if (outer == nullptr || (outer->over && !terms_.self_renewing)) return;
    if (terms_.permits > 1 || (!outer->shared && at(call.lock).last_holder != call.process)) return;
    findings_.warn("looks-reentrant", 0, [&] {
        return Evidence{
            end.time,
            fmt::format("process {} was granted {} while it held it. If the lock counts nested "
                        "holds, these verdicts may be wrong; add --reentrant",
                        process_name(call.process), lock_name(call.lock)),
            {outer->line, end.line}};
    });
}

}  // namespace lockstep::history
