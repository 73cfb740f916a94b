#include "properties/facts/named_promises.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>

namespace lockstep::properties {
namespace promise_table {
namespace {

using enum PropertyId;

template <PropertyId... ids>
constexpr std::array<PropertyId, sizeof...(ids)> all_of{ids...};

constexpr std::array rows{
    NamedPromise{PromiseId::ExclusionUnderFencing,
                 "mutual exclusion under fencing",
                 "Only one holder changes the store. A paused client may still believe that it "
                 "holds the lock, but the store refuses its writes.",
                 all_of<Lock1, Lock2, Act1, Fence1>,
                 Fence1,
                 {},
                 all_of<Lin1>},
    NamedPromise{PromiseId::Exclusion, "mutual exclusion",
                 "Two clients never believe at the same time that they hold the lock. Without "
                 "fencing, a write that is paused or delayed after its check can still do harm.",
                 all_of<Belief1, Lock1, Lock2, Act1, Fence1>, Belief1, all_of<Lin1, Fence2>},
    NamedPromise{PromiseId::NoLostGrant, "no lost grant",
                 "The service never forgets a holder, and takes no lock away before its lease has "
                 "expired.",
                 all_of<Grant1, Lock3>, Grant1, all_of<Lin1>},
    NamedPromise{PromiseId::NoLostUpdate, "no lost update",
                 "No write overwrites an update that it has not seen, and no call takes effect "
                 "twice.",
                 all_of<Fence2>, Fence2},
    NamedPromise{PromiseId::LateWritesRefused, "late writes are refused",
                 "The store refuses a token that is lower than one it has seen.", all_of<Fence1>,
                 Fence1},
    NamedPromise{PromiseId::NoEarlyExpiry, "no lease expires early",
                 "A lease lasts for its whole time after each renewal, also under a new leader.",
                 all_of<Lock3>, Lock3},
    NamedPromise{PromiseId::NoHerd, "no herd", "A release wakes only the next waiter.",
                 all_of<Wake1>, Wake1},
    NamedPromise{PromiseId::MinorityGrantsNothing, "a minority grants nothing",
                 "A leader without a majority neither grants a lock nor renews a lease.",
                 all_of<Quorum1>, Quorum1},
    NamedPromise{PromiseId::MajorityServes, "a majority serves",
                 "While a majority of the servers works, clients get their answers.",
                 all_of<Avail1>, Avail1},
};
static_assert(rows.size() == static_cast<std::size_t>(PromiseId::MajorityServes) + 1);
static_assert(std::ranges::is_sorted(rows, std::less(), &NamedPromise::id));

}  // namespace
}  // namespace promise_table

std::span<const NamedPromise> named_promises() {
    return promise_table::rows;
}

const NamedPromise& named_promise(PromiseId id) {
    return promise_table::rows.at(static_cast<std::size_t>(id));
}

}  // namespace lockstep::properties
