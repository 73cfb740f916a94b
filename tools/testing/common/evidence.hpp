#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <typeindex>
#include <utility>

namespace lockstep::tools::testing {

/// What runs have put at risk. A promise passes only if they could have broken it.
struct Evidence {
    enum Fact : std::uint8_t {
        Granted,
        Contended,  ///< two workers have wanted one lock at the same time
        Wrote,      ///< or called
        WroteUnderLock,
        UsedToken,
        CheckedExclusion,
        CheckedUpdate,
        FaultMetWork,  ///< a request has failed, or a worker has crashed in its turn or lost a lock
        LossMetWork,   ///< a write or call has arrived after its lock was lost
        EndlessTurn,   ///< a run has ended while a turn was still in its loop
        Called,
    };
    void add(Fact fact) { facts |= 1U << fact; }
    bool has(Fact fact) const { return (facts & (1U << fact)) != 0; }

    std::uint32_t facts = 0;
    std::set<std::size_t> promises;             ///< positions in Plan::promises
    std::set<std::string, std::less<>> checks;  ///< the names of Worker::check
    /// What a judge could not decide, because only the user knows whether it does harm.
    enum class Unchecked : std::uint8_t {
        WritesWithoutLock,    ///< of a key that others write under a lock
        WritesUnderTwoLocks,  ///< of one key
        EqualValues,          ///< whether a late write has the value of its repetition
    };
    /// Each with the name of one key or effect.
    std::map<Unchecked, std::string> unchecked;
    void leave_unchecked(Unchecked what, const std::string& name) {
        unchecked.try_emplace(what, name);
    }

    /// Likewise, for calls of the outside service. All but the first kind are late calls.
    enum class UncheckedCalls : std::uint8_t {
        WithoutLock,  ///< after a failed acquire
        AfterUsedClaim,
        AfterPossibleClaim,
        OfTaskAfterRelease,
        OfTurnAfterRelease,
        WithOwnKeys,  ///< unless their site is in `sites_with_common_keys`
    };
    /// For each Request::site, the name of one effect.
    std::map<UncheckedCalls, std::map<std::uint64_t, std::string>> unchecked_calls;
    /// The lines that have sent an idempotency key which another worker has sent, too.
    std::set<std::uint64_t> sites_with_common_keys;
    /// The user's services, each with the name of one call, and those that a promise has read.
    std::map<std::type_index, std::string> called_services;
    std::set<std::type_index> checked_services;
    /// The names of checks that have followed a service's reply in the same turn.
    std::set<std::pair<std::type_index, std::string>> checks_of_replies;
    /// Keys whose write has preceded a late call, while nobody had read them. Each with one call.
    std::map<std::string, std::string> unread_claims;
    std::set<std::string> read_keys;  ///< see Key::was_read
    /// The first few claims for whose sake a late call was accepted.
    std::set<std::string> claims;
    static constexpr std::size_t most_named_claims = 3;

    void add(const Evidence& more) {
        facts |= more.facts;
        promises.insert(more.promises.begin(), more.promises.end());
        checks.insert(more.checks.begin(), more.checks.end());
        unchecked.insert(more.unchecked.begin(), more.unchecked.end());
        called_services.insert(more.called_services.begin(), more.called_services.end());
        claims.insert(more.claims.begin(), more.claims.end());
        for (const auto& [what, calls] : more.unchecked_calls)
            unchecked_calls[what].insert(calls.begin(), calls.end());
        sites_with_common_keys.insert(more.sites_with_common_keys.begin(),
                                      more.sites_with_common_keys.end());
        checks_of_replies.insert_range(more.checks_of_replies);
        unread_claims.insert_range(more.unread_claims);
        read_keys.insert_range(more.read_keys);
        checked_services.insert(more.checked_services.begin(), more.checked_services.end());
    }
};

}  // namespace lockstep::tools::testing
