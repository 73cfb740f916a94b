#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// What passes between a Holder and the code that drives it.
namespace lockstep::holder {

using CallId = Strong<struct HolderCallTag, std::uint64_t>;

/// One call of docs/http.md. The driver adds the names of the lock and of the client.
struct Call {
    enum class Verb : std::uint8_t { OpenSession, RenewSession, CloseSession, Acquire, Renew };

    CallId id;
    Verb verb = Verb::OpenSession;
    std::size_t server = 0;  ///< below Terms::servers
    Duration patience{};     ///< then the driver hangs up, and reports that no answer came
    std::string session{};
    Duration lease{};      ///< OpenSession
    Duration wait{};       ///< Acquire
    std::string key{};     ///< Acquire: the Idempotency-Key
    FencingToken token{};  ///< Renew
};

struct Answer {
    enum class Kind : std::uint8_t {
        Yes,             ///< 200
        No,              ///< 409
        NotNow,          ///< 408, 429 or 503: nothing was done
        Unknown,         ///< 504 or another failure of the server: the call may still take effect
        Silence,         ///< no answer: the call may still take effect
        NotSent,         ///< no connection
        BadCertificate,  ///< of either side
        WaitTooLong,     ///< 400 because of the server's --wait-max
        Rejected,        ///< any other answer; a repeat would get it, too
    };

    Kind kind = Kind::Silence;
    // Only with Yes:
    std::string session{};  ///< OpenSession
    FencingToken token{};   ///< Acquire; for RenewSession, the grant that the session has, if any
    Duration valid_for{};   ///< Acquire and the renewals
};

enum class Notice : std::uint8_t {
    StartJob,     ///< with token() and schedule()
    Extended,     ///< schedule() has moved
    KillJob,      ///< at once; then call on_job_end()
    Queued,       ///< the lock is taken, and the wait goes on
    ServerHangs,  ///< the answer just given was the last chance of its server
    StillTrying,  ///< no server has served us for Terms::timeout; comes once for each outage
};

struct Effects {
    std::vector<Call> calls;
    std::vector<CallId> hang_ups;  ///< carry them out after `calls`
    std::vector<Notice> notices;
};

}  // namespace lockstep::holder
