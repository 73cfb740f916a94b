#pragma once

#include "scenarios/resolve.hpp"
#include "tools/testing/journal.hpp"
#include "tools/testing/worker.hpp"

#include <any>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

namespace lockstep::own {

/// One grant, as its worker knows it.
struct Hold {
    std::string lock;
    LockId id;
    FencingToken order;     ///< the token, or the grant's number if the service has no tokens
    bool released = false;  ///< by the user's code
    bool lost = false;
    bool given_up = false;  ///< it was released before it was lost
    std::stop_source stop{};

    void lose() {
        lost = true;
        stop.request_stop();
    }
};

/// One request to the store or the outside service. Its messages carry only its number.
struct Request {
    enum class Kind : std::uint8_t { Read, Write, Call };
    Kind kind = Kind::Read;
    std::uint32_t number = 0;  ///< from 1, in the order in which the workers made them
    std::uint32_t sender = 0;  ///< one life of one worker
    std::string key;           ///< of a call: its effect
    std::string idempotency_key;
    std::any value;  ///< what is to be written, or what was read
    Token token = no_token;

    std::optional<bool> accepted;  ///< absent until the first copy arrives
    std::size_t version = 0;       ///< the number of the key's writes after this request

    // Only for the judge.
    std::vector<const Hold*> holds;  ///< the grant of its token, or else all that the worker has
    const Request* basis = nullptr;  ///< of a write: where its worker last learned the value
    bool overwrites = false;
    bool after_failed_read = false;
    const Hold* former_hold = nullptr;  ///< without `holds`: the last one of this turn
    bool released_early = false;  ///< its worker released the lock without awaiting the answer
    Note at_worker;
    Note at_store;
    Note unanswered;  ///< how the worker went on without the answer, if it did
};

/// Returns "balance = 3", or the key alone for a value that is neither a number nor a text.
std::string key_and_value(const std::string& key, const std::any& value);

/// The store and the outside service of users' workers. What they accept is durable at once.
class KeyStore {
public:
    struct Key {
        std::any value;
        std::size_t version = 0;
        Token fence = no_token;
        std::map<std::uint32_t, std::uint32_t> last_write;  ///< its number, by sender
    };

    explicit KeyStore(scenario::Fencing fencing) : fencing_(fencing) {}

    /// Decides a request. Returns true if that has changed a value or caused an effect.
    bool decide(Request& request);
    /// Has each key that a worker has read or written.
    const std::map<std::string, Key, std::less<>>& keys() const { return keys_; }
    const std::vector<std::string>& effects() const { return effects_; }

private:
    scenario::Fencing fencing_;
    std::map<std::string, Key, std::less<>> keys_;
    std::set<std::string> idempotency_keys_;
    std::vector<std::string> effects_;
};

}  // namespace lockstep::own
