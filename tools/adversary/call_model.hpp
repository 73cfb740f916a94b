#pragma once

#include "core/lock/table.hpp"
#include "tools/adversary/grant_checker.hpp"
#include "tools/adversary/http_call.hpp"
#include "tools/adversary/stage.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace lockstep::adversary::kinds {
inline const Promise ended_by_other_request{
    Lock6, "ended-by-other-request", harms::as_evidence,
    "a request or timer that ends a grant for which it was not meant"};
inline const Promise grant_carries_its_value{
    Http1, "grant-carries-its-value", harms::misled,
    "a value, holder or lease that is lost or mixed up between an acquire and its "
    "grant"};
inline const Promise minimum_time_cut{
    Lock3, "minimum-time-cut", harms::as_evidence,
    "a minimum time that an entry, a request or the leader's timer cuts short"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

/// The reference model of one lock: the calls alone say who may join its queue, who may leave it,
/// who is next, and which value and minimum time a grant has. The committed log only chooses among
/// what they allow, and the model objects to anything else.
class CallModel {
public:
    /// A wait in the queue.
    struct Place {
        SessionId session;
        const HttpCall* call;  ///< the first with its key, so never null
        bool operator==(const Place&) const = default;
    };
    struct State {
        Moment began;
        FencingToken token{};  ///< zero: nobody holds the lock
        bool taken = false;    ///< somebody holds it, or the lock delay runs
        std::vector<Place> queue{};
    };

    CallModel(Stage& stage, const HttpCalls& calls, std::size_t lock, std::uint32_t group,
              const GrantChecker& grants)
        : stage_(stage), calls_(calls), lock_(lock), group_(group), grants_(grants) {}

    /// Call this after each committed entry of the lock's group, when the GrantChecker has seen it.
    void follow(const lock::Table& table);
    /// Call this when an acquire of this lock has been refused.
    void on_refusal(const HttpCall& call) const;
    /// Call this when an answer has promised the grant to its holder.
    void check_minimum_time(const Grant& grant) const;

    const State& now() const { return states_.back(); }
    /// The states that the lock has had since that step. There is at least one.
    std::span<const State> since(std::uint64_t step) const;
    /// Says what the log has made of the lock. Its last change is decisive, or else a later
    /// `asked`.
    Clue clue(Moment requested = {}) const;
    /// The first call with the key for which the grant was made.
    const HttpCall& call_for(const Grant& grant) const;
    /// True if a call has asked to close the session, in this way.
    bool is_closed(SessionId session, bool after_at_least) const;
    /// True if a call may have revoked the grant.
    bool is_revoked(const Grant& grant, bool immediately = false) const;
    bool is_released(const Grant& grant) const;

private:
    Place place_of(const lock::Table& table, SessionId session, bool waits) const;
    void check_queue(const State& before, const State& after, const Place* served) const;
    std::string queue_text(const State& state) const;
    void check_departure(const Place& place) const;
    void check_end(const Grant& grant) const;
    void check_extras(const lock::Table& table) const;
    /// Only for notes and evidence.
    const std::string& name() const { return stage_.lock_text(lock_); }

    Stage& stage_;
    const HttpCalls& calls_;
    const std::size_t lock_;
    const std::uint32_t group_;
    const GrantChecker& grants_;
    std::vector<State> states_{State{}};
    std::vector<const HttpCall*> granted_;  ///< in the order of the lock's grants
};

}  // namespace lockstep::adversary
