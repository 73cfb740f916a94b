// The real kernel does not free the robust mutexes of a dead thread: they hold the id that the
// guest knows, not the real one.
#include "extras/real/sandbox/kernel/kernel.hpp"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace lockstep::sandbox {

void Kernel::abandon_mutexes(const Thread& thread) try {
    Address head = 0;
    std::size_t size = 0;
    if (::syscall(SYS_get_robust_list, thread.tracee.id(), &head, &size) != 0 || head == 0) return;
    const Tracee& guest = thread.tracee;
    const auto [first, offset, pending] = guest.get<std::array<Address, 3>>(head);
    const auto abandon = [&](Address entry) {
        const auto word = guest.get<std::uint32_t>(entry + offset);
        if ((word & FUTEX_TID_MASK) != static_cast<std::uint32_t>(thread.seen_id)) return;
        guest.put<std::uint32_t>(entry + offset, (word & FUTEX_WAITERS) | FUTEX_OWNER_DIED);
        wake_futex(*thread.process, entry + offset, 1, UINT32_MAX, true);
    };
    Address entry = first;
    for (int count = 0; entry != head && count < ROBUST_LIST_LIMIT; ++count) {
        abandon(entry);
        entry = guest.get<Address>(entry);
    }
    if (pending != 0) abandon(pending);
} catch (const Errno&) {
    return;  // Linux stops at a broken list, too
}

void Kernel::abandon_mutexes(const Process& process) {
    for (const Thread* const thread : process.threads) abandon_mutexes(*thread);
}

}  // namespace lockstep::sandbox
