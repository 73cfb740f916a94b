#pragma once

#include "core/base/prng.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/node/config.hpp"
#include "core/node/effects.hpp"
#include "core/node/http.hpp"
#include "scenarios/format/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// HTTP calls as a client writes and reads them. Nothing here shares code with core/node.
namespace lockstep::node {
class Node;
}

namespace lockstep::services::lockstepd {

/// All calls that may get the same grant: one acquire, or all with one Idempotency-Key.
using AskId = Strong<struct AskIdTag, std::uint64_t>;

/// The first six have the order of events::Operation.
enum class Verb : std::uint8_t {
    Open,
    Renew,
    Close,
    Acquire,
    RenewSession,
    Release,
    Show,  ///< GET /locks/{key}
    List,  ///< GET /locks
    Health,
    Status,  ///< GET /cluster
    Backup,
    Change,  ///< of members or of the leader
    Bad,     ///< must be refused
    Revoke,  ///< an operator's forced release
    Crowd,   ///< one of many calls about a lock or session that the scenario does not have
    Watch,
};

/// What a caller means. Servers get only the Text.
struct Call {
    Verb verb = Verb::Health;
    LockId lock{};
    std::string client{};
    FencingToken token{};
    std::string session{};  ///< empty: the lock has a lease of its own
    Duration lease{};
    Duration wait{};
    AskId ask{};
    std::string key{};  ///< the Idempotency-Key, if any
    int refusal = 0;    ///< the status that a bad call must get
    // Which locks a list should have.
    std::string prefix{};
    std::string after{};
    std::size_t limit = 1'000;
    raft::Change change{};
    std::uint32_t group = 0;  ///< whose leader should change
    bool idle = false;        ///< the change is done already, or can never be done

    /// Whether the renewal of the session accepts a list without its revoked locks. Half do.
    bool partial() const { return of_library || (!session.empty() && session.back() % 2 == 1); }
    bool at_once = false;     ///< a forced release does not wait for the lease
    std::string crowd{};      ///< the lock or session that all calls of a crowd concern
    bool of_library = false;  ///< it comes from core/holder, and so has partial
    bool keeps_place = false;
    bool after_at_least = false;
    Duration at_least{};
    std::string value{};
    bool is_at_limits = false;  ///< of one version, so VersionAudit judges a refusal
};

struct Text {
    std::string method;
    std::string target;
    std::string body{};
    std::string key{};
    node::Role role = node::Role::Client;
};

/// A sessionId lists the table's session in each group.
std::vector<SessionId> sessions_in(std::string_view id);

/// Writes a call in one of the spellings that must mean the same.
Text text_of(const Call& call, std::string_view lock, Prng& prng);
/// Returns a request that must be refused, and the status of the refusal.
std::pair<Text, int> draw_bad_text(std::string_view lock, Prng& prng);

struct Answer {
    /// A held lock, as a read shows it.
    struct Shown {
        std::string name;
        FencingToken token;
        Duration held_for{};
        Duration left{};
    };

    int status = 0;  ///< zero: the caller has hung up, or its connection broke
    bool held = false;
    FencingToken token{};         ///< of the grant, of the holder, or the highest of a backup
    Duration valid_for{};         ///< validForMs; for Verb::Show, the holder's leaseDurationMs
    std::int64_t expires_ms = 0;  ///< since 1970
    std::string session{};
    std::string holder{};
    std::vector<std::pair<std::string, FencingToken>> locks{};  ///< that are held
    std::vector<std::string> waiters{};                         ///< the front of the queue
    std::size_t waiter_count = 0;
    std::vector<std::string> listed{};  ///< also locks that are blocked
    std::vector<Shown> shown{};
    bool more = false;
    NodeId member{};  ///< that has joined
    std::string error{};
    std::string flaw{};  ///< why the body is not as documented; empty if it is
    LocalTime sent{};    ///< the call, on the caller's clock
    bool changed = false;
    std::string value{};

    /// Until when the caller may rely on the lease.
    LocalTime deadline(const scenario::Resolved& settings) const {
        return sent + shrink(valid_for, settings.drift_bound) - settings.margin;
    }
    bool ok() const { return status == 200; }
    /// The call may have taken effect, now or later.
    bool unknown() const { return status == 0 || status == 504; }
    /// Another server may give a better answer.
    bool failed() const { return status == 0 || status >= 500; }
};

/// Reads answers, and remembers recent ones. The audit and the caller read the same body, and most
/// refusals and releases have a body that came before.
class AnswerCache {
public:
    AnswerCache();
    ~AnswerCache();

    /// The result is valid until the next call.
    const Answer& read(Verb verb, int status, std::string_view body);

private:
    struct Parser;
    struct Slot {
        Verb verb = Verb::Health;
        std::string body;
        std::optional<Answer> answer;
    };
    std::vector<Slot> slots_ = std::vector<Slot>(128);  ///< by the hash of the body
    std::unique_ptr<Parser> parser_;                    ///< keeps its buffers between bodies
};

/// True if `body`, an answer to GET /cluster, says what the node knows.
bool describes(std::string_view body, const node::Node& node);

}  // namespace lockstep::services::lockstepd
