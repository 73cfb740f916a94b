#pragma once

#include "tests/second_judge/event.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Counts the time without work and the interrupted holders again, from the lines that `lockstep
/// run --events` writes. Like the judge, it follows the manual, and uses no code of Lockstep.
namespace lockstep::second_judge {

/// The workload's own times.
struct OwnTimes {
    Nanoseconds hold = 0;  ///< before a write
    Nanoseconds rest = 0;  ///< between two turns
    bool has_one_lock = true;
    Nanoseconds lease = 0;
};

/// The events may leave a doubt. Otherwise both ends are equal.
struct Bounds {
    std::int64_t least = 0;
    std::int64_t most = 0;

    bool contains(std::int64_t value) const { return least <= value && value <= most; }
    bool operator==(const Bounds&) const = default;
};

class Recount {
public:
    void read(std::string_view line);

    /// Is exact for one lock.
    Bounds without_work(const OwnTimes& own) const;
    /// A grant that its worker never learned of may count or not.
    Bounds interrupted_holders() const;

private:
    /// From a worker's request until it is refused, or until the hold that follows has ended.
    struct Turn {
        std::string worker;
        std::string lock;
        SessionId session;
        std::uint64_t token = 0;
        bool is_held = false;
        bool is_overdue = false;  ///< its deadline has passed, but a renewal may still save it
        bool is_final = false;    ///< unless that was the deadline of the single grant
    };
    struct Span {
        Nanoseconds from = 0;
        Nanoseconds to = 0;
        bool is_held = false;  ///< otherwise nobody held a lock or asked for one
    };
    struct Grant {
        std::string worker;
        std::string lock;
        SessionId session;
        std::uint64_t token = 0;
    };

    /// Nobody wants a lock.
    struct Idle {
        Nanoseconds from = 0;
        Nanoseconds to = INT64_MAX;
        bool follows_refusal = false;
    };

    void follow_wishes(const Event& event, const std::set<int>& asked_before);
    Nanoseconds wanted_time(int lock, Span gap, Nanoseconds lease) const;
    Nanoseconds longest_standstill() const;
    Nanoseconds left_alone_from(int lock, Nanoseconds time) const;
    void follow_turns(const Event& event);
    void follow_grants(const Event& event);
    void interrupt(const SessionId& session);
    Nanoseconds end() const { return stopped_.value_or(now_); }

    Nanoseconds now_ = 0;
    std::optional<Nanoseconds> first_request_;
    std::optional<Nanoseconds> stopped_;
    std::vector<Turn> turns_;
    std::vector<Span> own_spans_;
    /// By the number at the end of the name of the lock and of its resource.
    std::map<int, std::vector<Nanoseconds>> requests_;
    /// By lock: the times at which its last turn ended.
    std::map<int, std::vector<Nanoseconds>> left_alone_;
    std::map<int, std::vector<Nanoseconds>> work_;
    std::map<int, std::vector<Idle>> idle_;
    /// Workers that wait for a session in the shard of a lock.
    std::multiset<std::pair<std::string, int>> awaiting_;
    std::vector<Nanoseconds> signs_of_life_;  ///< each request and write

    std::vector<Grant> grants_;  ///< that a worker knows of, and has not given up
    std::map<std::pair<std::string, std::uint64_t>, bool> is_told_;  ///< by lock and token
    std::vector<SessionId> expired_;
    std::int64_t interrupted_ = 0;
    std::int64_t told_too_late_ = 0;
};

}  // namespace lockstep::second_judge
