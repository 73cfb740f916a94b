#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <typeindex>
#include <utility>

namespace lockstep::own {

/// What runs have put at risk. A promise passes only if they could have broken it.
struct Evidence {
    enum Fact : std::uint8_t {
        Granted,
        Contended,  ///< two workers have wanted one lock at the same time
        Wrote,      ///< or called
        WroteUnderLock,
        UsedToken,
        JudgedExclusion,
        JudgedUpdate,
        FaultMetWork,  ///< a request has failed, or a worker has crashed in its turn or lost a lock
        LossMetWork,   ///< a write or call has arrived after its lock was lost
        EndlessTurn,   ///< a run has ended while a turn was still in its loop
    };
    void add(Fact fact) { facts |= 1U << fact; }
    bool has(Fact fact) const { return (facts & (1U << fact)) != 0; }

    std::uint32_t facts = 0;
    std::set<std::size_t> promises;             ///< positions in Plan::promises
    std::set<std::string, std::less<>> checks;  ///< the names of Worker::check
    /// What a judge had to let pass, because only the user knows whether it does harm.
    enum class Unjudged : std::uint8_t {
        WritesWithoutLock,    ///< of a key that others write under a lock
        WritesUnderTwoLocks,  ///< of one key
        CallsWithoutLock,     ///< after a failed acquire, from a line that no holder runs
        EqualValues,          ///< whether a late write has the value of its repetition
    };
    /// Each with the name of one key or effect.
    std::map<Unjudged, std::string> unjudged;
    void leave_unjudged(Unjudged what, const std::string& name) {
        unjudged.try_emplace(what, name);
    }

    /// Hashes of names. If there are too many, the rest is missing.
    using Hashes = std::set<std::uint64_t>;
    static constexpr std::size_t most_hashes = 100'000;
    static void keep(Hashes& hashes, std::uint64_t hash) {
        if (hashes.size() < most_hashes) hashes.insert(hash);
    }
    /// The keys that are meant to protect some calls. A key protects only if workers share it.
    struct Reliance {
        std::string example;
        Hashes keys{};
        void add(const std::string& name, std::uint64_t key) {
            if (keys.empty()) example = name;
            keep(keys, key);
        }
        void add(const Reliance& more) {
            for (const std::uint64_t key : more.keys) add(more.example, key);
        }
        bool rests_on(const Hashes& used) const {
            return std::ranges::any_of(keys,
                                       [&used](std::uint64_t key) { return used.contains(key); });
        }
    };
    /// The user's services, each with the name of one call, and those that a promise has read.
    std::map<std::type_index, std::string> called_services;
    std::set<std::type_index> judged_services;
    /// The first few claims for whose sake a late call was accepted.
    std::set<std::string> claims;
    static constexpr std::size_t most_named_claims = 3;
    /// A remote function, with its answer if that is a bool. It may change its service with one
    /// answer, and refuse with the other.
    using Function = std::pair<std::type_index, std::optional<bool>>;
    /// The requests before a late call, if none of them is sure to be a claim. A write is one if
    /// another worker uses its key. A remote call is one if its function changes the service.
    struct Claims {
        Reliance writes{};
        std::map<Function, std::string> functions{};  ///< each with the name of one call
    };
    std::map<std::uint64_t, Claims> doubtful_claims;  ///< by the lines of the call and the claims
    Hashes shared_keys;                               ///< of the store; two workers have used them
    std::set<Function> changing_functions;
    bool bears_out(const Claims& doubtful) const {
        return doubtful.writes.rests_on(shared_keys) ||
               std::ranges::any_of(doubtful.functions, [this](const auto& one) {
                   return changing_functions.contains(one.first);
               });
    }
    /// For each line of code: the idempotency keys that a worker has sent without its lock. They do
    /// no harm if holders choose the same keys. `common_keys` has those that two workers have sent.
    std::map<std::uint64_t, Reliance> doubtful_keys;
    Hashes common_keys;
    /// Like `doubtful_keys`, but of an old holder that may only be finishing its last work.
    std::map<std::uint64_t, Reliance> late_keys;
    /// Like `doubtful_keys`, but sent while the worker finishes a job that it has claimed. Such
    /// keys also do no harm if the same job always gives the same keys.
    std::map<std::uint64_t, Reliance> claimed_keys;
    struct Choice {
        std::uint64_t site;
        std::uint64_t key;
    };
    std::map<std::uint64_t, Choice> keys_by_piece;
    Hashes sites_with_free_keys;  ///< lines that sent two keys for the same claimed work
    void add_choice(std::uint64_t piece, Choice choice) {
        const auto known = keys_by_piece.find(piece);
        if (known == keys_by_piece.end() && keys_by_piece.size() < most_hashes)
            keys_by_piece.emplace(piece, choice);
        if (known != keys_by_piece.end() && known->second.key != choice.key)
            sites_with_free_keys.insert(choice.site);
    }
    /// Unclaimed calls after a failed acquire, from lines that no holder runs. The map's key is the
    /// hash of the lock and the call's name.
    std::map<std::uint64_t, Reliance> calls_of_outsiders;
    Hashes calls_of_holders;  ///< the same kind of hash, for each call under a lock

    void add(const Evidence& more) {
        facts |= more.facts;
        promises.insert(more.promises.begin(), more.promises.end());
        checks.insert(more.checks.begin(), more.checks.end());
        unjudged.insert(more.unjudged.begin(), more.unjudged.end());
        called_services.insert(more.called_services.begin(), more.called_services.end());
        claims.insert(more.claims.begin(), more.claims.end());
        for (const auto& [lines, one] : more.doubtful_claims) {
            doubtful_claims[lines].writes.add(one.writes);
            doubtful_claims[lines].functions.insert(one.functions.begin(), one.functions.end());
        }
        changing_functions.insert(more.changing_functions.begin(), more.changing_functions.end());
        for (const auto member : {&Evidence::doubtful_keys, &Evidence::late_keys,
                                  &Evidence::claimed_keys, &Evidence::calls_of_outsiders})
            for (const auto& [site, one] : more.*member) (this->*member)[site].add(one);
        for (const std::uint64_t key : more.shared_keys) keep(shared_keys, key);
        for (const std::uint64_t key : more.common_keys) keep(common_keys, key);
        for (const std::uint64_t call : more.calls_of_holders) keep(calls_of_holders, call);
        for (const auto& [piece, choice] : more.keys_by_piece) add_choice(piece, choice);
        sites_with_free_keys.insert(more.sites_with_free_keys.begin(),
                                    more.sites_with_free_keys.end());
        judged_services.insert(more.judged_services.begin(), more.judged_services.end());
    }
};

}  // namespace lockstep::own
