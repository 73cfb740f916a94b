#pragma once

#include "core/base/hash.hpp"
#include "tools/testing/common/journal.hpp"
#include "tools/testing/fingerprint.hpp"
#include "tools/testing/worker.hpp"

#include <any>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// What the judges know about grants and requests.
namespace lockstep::tools::testing {

class Life;
struct Request;
struct Strand;

/// The same on each platform, and without a library.
inline std::uint64_t hash_of(std::string_view text) {
    std::uint64_t hash = text.size();
    for (const char letter : text)
        hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100000001b3ULL;
    return spread(hash);
}

struct NamedLock {
    std::string name;
    std::uint32_t number = 0;  ///< from 1, in the order in which workers name the locks
    std::uint64_t hash = 0;
};

/// What the worker has claimed under one grant, so far.
struct Claim {
    /// The last confirmed writes with the grant's token, or remote calls that changed their
    /// service. No call lies between them.
    std::vector<const Request*> requests{};
    bool is_used = false;  ///< a call has followed them
    /// Some request may have been a claim: a write with the token of another lock, or a remote
    /// call whose changes cannot be seen.
    bool is_possible = false;
};

/// One grant, as its worker knows it.
struct Hold {
    const NamedLock* lock = nullptr;
    Token order = no_token;  ///< the token, or the grant's number if the service has no tokens
    std::string value{};
    Life* life = nullptr;  ///< null once that has ended
    const Strand* taker = nullptr;
    Actor worker = 0;
    Duration granted_at{};
    Duration lost_at{};
    bool released = false;  ///< by the user's code
    bool lost = false;      ///< or released
    bool given_up = false;  ///< it was released before it was lost
    Note grant{};
    Note loss{};
    std::stop_source stop{std::nostopstate};  ///< is made when the worker asks for its token
    mutable Claim claim{};  ///< requests change this, and nothing else of their grants
};

/// One key of the store.
struct Key {
    std::string name;
    std::size_t number = 0;  ///< from 0
    std::uint64_t hash = 0;
    std::any value{};
    std::size_t version = 0;    ///< the number of its writes
    std::uint64_t history = 0;  ///< a hash of these writes
    Token fence = no_token;
    bool was_read = false;  ///< and not only by a holder that reads its own write
};

/// The last acquire of a turn that returned nothing, unless the turn has got that lock since.
struct FailedAcquire {
    const NamedLock* lock = nullptr;  ///< null: there is none
    Note note{};
    const Strand* asker = nullptr;  ///< a task inherits the failed acquire of its parent
};

/// One request to the store or to a service.
struct Request {
    enum class Kind : std::uint8_t { Read, Write, Call, Remote };
    Kind kind = Kind::Read;
    std::uint32_t number = 0;  ///< from 1, in the order in which the workers made them
    Actor worker = 0;
    std::uint32_t sender = 0;  ///< one strand of one life
    std::string name;          ///< the key, the effect, or the name of a remote call
    Key* key = nullptr;
    std::string idempotency_key;
    std::any value;  ///< what is to be written, or the result
    Token token = no_token;
    const std::type_info* service = nullptr;
    std::function<std::any(std::any&)> function;
    const std::type_info* function_type = nullptr;
    Fingerprint (*fingerprint)(std::any& service) = nullptr;
    /// Of a remote call: whether its function has changed the service, now or earlier in this
    /// grant. A retry changes nothing.
    enum class Change : std::uint8_t { Some, None, Unknown } change = Change::Some;

    std::optional<bool> accepted;  ///< absent until the first copy arrives
    bool turned_away = false;      ///< refused by a fault
    bool timed_out = false;
    std::size_t version = 0;  ///< of the key after this request
    /// For a search that recognises states: equal for requests that are alike in all respects.
    std::uint64_t identity = 0;
    std::uint64_t saw = 0;  ///< likewise for the key or the service after this request

    // Only for the judges.
    std::vector<const Hold*> holds;  ///< the grant of its token, or else all that the worker has
    /// Those that the worker has besides, or has released in this turn.
    std::vector<const Hold*> other_holds;
    Fingerprint print{};             ///< of what is to be written
    const Request* basis = nullptr;  ///< of a write: where its worker last learned the value
    bool overwrites = false;
    bool after_failed_read = false;
    const Hold* former_hold = nullptr;  ///< without `holds`: the last one of this turn
    FailedAcquire failed_acquire{};
    bool released_early = false;  ///< its worker released the lock without awaiting the answer
    bool has_old_token = false;   ///< its worker holds a later grant of that token's lock
    bool of_task = false;
    bool follows_check = false;  ///< the user has checked held() right before this call
    /// Its turn has sent a write of this key before, so it cannot learn there what to skip.
    bool follows_own_write = false;
    /// Of a call: each grant under which it is judged, with what was claimed when it was sent.
    std::vector<std::pair<const Hold*, Claim>> claims;
    std::uint64_t site = 0;  ///< stands for its line in the user's code; zero: unknown
    Note at_worker{};
    Note at_store{};
    Note unanswered{};  ///< how the worker went on without the answer, if it did
};

/// Returns "" for a value that is neither a number nor a text.
std::string text_of(const std::any& value);
/// Returns "balance = 3", or the key alone for a value that is neither a number nor a text.
std::string key_and_value(const std::string& key, const std::any& value);

}  // namespace lockstep::tools::testing
