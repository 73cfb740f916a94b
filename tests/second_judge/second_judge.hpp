#pragma once

#include "tests/second_judge/event.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

/// Finds harm in the lines that `lockstep run --events` writes. The judge follows the promises of
/// the manual, and uses no code of Lockstep, so that it does not share the checkers' mistakes. It
/// knows no excuse. Where the events leave a doubt, it assumes that no harm was done.
namespace lockstep::second_judge {

/// What the scenario promises to its holders.
struct Terms {
    Nanoseconds ttl = 0;
    std::int64_t drift_bound_ppm = 0;
    Nanoseconds hold_max = 0;  ///< zero: no limit
    bool one_worker_in_each_client = true;
    /// False if a lock lives in a session that is older than the acquire. Unless the events show
    /// how the session was opened, its lease is then unknown until a renewal is answered.
    bool acquire_begins_lease = true;
};

/// Each text describes the first harm of its kind, and is empty if there was none.
struct Findings {
    std::string two_holders;    ///< two clients believed at once that they held one lock
    std::string granted_twice;  ///< the service granted a lock, and had not ended its last grant
    std::string ended_early;    ///< a holder lost its grant within its lease, against its will
    std::string late_write;     ///< a resource took a write after it had seen a higher token
    Nanoseconds longest_wait = 0;
    std::string longest_waiter;
    bool has_workers = false;
    bool anybody_got_a_lock = false;  ///< only workers count
};

class Judge {
public:
    explicit Judge(Terms terms) : terms_(terms) {}

    void read(std::string_view line);
    /// Call this after the last line. A wait that is still open counts until that line.
    Findings finish();

private:
    struct Lease {
        std::optional<Nanoseconds> since;   ///< the lease runs from this time, or from a later one
        bool has_numbered_answers = false;  ///< the client opened the session with `open-sent`
        std::map<std::uint64_t, Nanoseconds> renewals;  ///< when each number was first sent
    };
    /// A grant that its holder has learned of, and has not given up.
    struct Hold {
        std::string client;
        std::string lock;
        SessionId session;
        std::uint64_t token = 0;
        Nanoseconds asked = 0;
        bool is_believed = true;  ///< false once the holder's deadline has passed
        bool is_ended = false;  ///< the service has ended it, or an operator has restored a backup
    };
    struct Wait {
        Nanoseconds since = 0;
        Nanoseconds asked = 0;  ///< unlike `since`, this never starts again
    };
    struct Client {
        int pauses = 0;
        std::map<std::tuple<SessionId, std::uint64_t>, Wait> acquires;  ///< by session and `seq`
        std::map<SessionId, Wait> openings;                             ///< by shard and nonce
        /// A wait that has ended in a new session, and goes on if an acquire follows at once.
        std::optional<std::pair<Wait, Nanoseconds>> opened;
        Nanoseconds waited_in_lost_session = 0;
    };

    void follow_waits(const Event& event);
    void follow_leases(const Event& event);
    void follow_holders(const Event& event);
    void follow_service(const Event& event);
    void follow_resource(const Event& event);
    void measure(const std::string& client, const Wait& wait);
    void end_grant(Hold& hold, const Event& event);
    bool lease_runs(const Hold& hold) const;
    Nanoseconds surely(Nanoseconds span) const;
    void note(std::string& finding, const std::string& text) const;

    Terms terms_;
    Findings findings_;
    Nanoseconds now_ = 0;
    std::map<std::string, Client> clients_;
    std::map<std::pair<std::string, SessionId>, Lease> leases_;
    std::vector<Hold> holds_;
    std::set<std::pair<std::string, std::uint64_t>> granted_;  ///< locks and tokens, from servers
    std::set<std::tuple<std::string, SessionId, std::uint64_t>> live_;  ///< those not yet ended
    std::map<std::string, std::uint64_t> highest_token_;                ///< of each resource
};

}  // namespace lockstep::second_judge
