#pragma once

#include "core/node/http.hpp"
#include "core/node/node.hpp"
#include "tools/adversary/call_model.hpp"
#include "tools/adversary/grant_checker.hpp"
#include "tools/adversary/http_answer.hpp"
#include "tools/adversary/http_call.hpp"
#include "tools/adversary/stage.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adversary::kinds {
inline const Promise one_answer{
    Http1, "one-answer", harms::misled,
    "a server that answers a call twice, or mixes up the numbers of its calls"};
inline const Promise names_ended_grant{
    Lin1, "names-ended-grant", harms::misled,
    "an answer from a state that was out of date when the call began, or that "
    "never existed"};
inline const Promise answer_for_other_caller{
    Grant1, "answer-for-other-caller", harms::as_evidence,
    "a server that takes one caller or request for another"};
inline const Promise live_grant_denied{
    Keep1, "live-grant-denied", harms::as_evidence,
    "an answer from a state or a lookup that misses a committed grant"};
inline const Promise live_session_denied{
    Keep1, "live-session-denied", harms::as_evidence,
    "an answer from a state or a lookup that misses a live session"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

/// Keeps all HTTP calls of a run, and judges each answer by its status and documented members. It
/// also objects if an answer, or the end of a grant, does not come.
class HttpChecker {
public:
    /// `logs` has the judge of each group.
    HttpChecker(Stage& stage, std::vector<const RaftChecker*> logs);
    HttpChecker(const HttpChecker&) = delete;
    HttpChecker& operator=(const HttpChecker&) = delete;

    /// Returns the call's number.
    std::size_t on_sent(HttpCall call, NodeId server);
    void on_arrival(std::size_t number, LocalTime clock, std::uint64_t log_key);
    void on_hangup(std::size_t number);
    void on_sigterm(NodeId server);
    void on_start(NodeId server);
    /// Call this after each step of a server, before on_answer().
    void follow(NodeId server, std::uint32_t group, const lock::Table& table, LocalTime clock);
    /// Returns what a success says.
    std::optional<HttpAnswer> on_answer(std::size_t number, const node::Response& response);
    /// Call this after the answers of each step.
    void check_times(NodeId server, const node::Node& node, LocalTime clock);

    const HttpCalls& calls() const { return calls_; }
    /// The numbers of the calls that this life of the server has got, and has not answered.
    const std::vector<std::size_t>& open_at(NodeId server) const {
        return hosts_[server.value].open;
    }
    std::uint32_t group_of(std::size_t lock) const { return groups_of_locks_[lock]; }
    const GrantChecker& grants(std::uint32_t group) const { return grants_[group]; }
    const Grant* find(std::size_t lock, FencingToken token) const {
        return grants_[group_of(lock)].find(lock, token);
    }
    const CallModel& model(std::size_t lock) const { return models_[lock]; }
    /// True if the call's session has ended in some group, or with `expired` only in this way.
    bool has_ended(const HttpCall& call, bool expired = false) const;
    /// True if the call's session has ended in some group, or a call has asked to close it.
    bool is_over(const HttpCall& call) const;
    /// True if no lock is taken, no promised lease lasts, and no answer is due.
    bool is_idle() const;

private:
    /// What a server's own table shows of a lock, and since when on its clock.
    struct Shown {
        FencingToken token{};
        LocalTime since{};
        Moment seen{};
    };
    struct Host {
        std::vector<std::size_t> open{};
        std::vector<Shown> locks{};
        std::array<LogIndex, 4> applied{};  ///< by group
        sim::SimTime next_look{};  ///< the checks that read all calls are not made in each step
    };

    // http_checker.cpp
    Consent consent_to(const Grant& grant) const;
    void on_success(std::size_t number, const HttpAnswer& answer);
    Grant& on_own_grant(const HttpCall& call, std::size_t lock, FencingToken token,
                        sim::SimTime until);
    void on_acquired(std::size_t number, const HttpAnswer& answer);
    void on_session(const HttpCall& call, const HttpAnswer& answer);
    void on_closed(const HttpCall& call);
    void on_revoked(HttpCall& call, const HttpAnswer& answer);
    void check_confirmed(const HttpCall& call, std::uint32_t group);
    void check_not_ended(const HttpCall& call, const Grant& grant);

    // http_refusals.cpp
    void on_conflict(const HttpCall& call);
    void on_taken(const HttpCall& call);
    void on_trespass(const HttpCall& call, const node::Response& response);
    void on_failure(const HttpCall& call);

    // http_reads.cpp
    void on_shown(const HttpCall& call, const HttpAnswer::Lock& shown);
    void on_list(const HttpCall& call, const HttpAnswer& answer);
    void on_watch(const HttpCall& call, const HttpAnswer& answer);
    void on_backup(const HttpCall& call, const HttpAnswer& answer);

    // http_times.cpp
    void check_open(std::size_t number, Duration timeout, LocalTime clock);
    void check_told(std::size_t number);
    Clue clue_of_overdue(const Grant& grant, const HttpCall* revocation, bool has_minimum_time,
                         sim::SimTime due) const;
    void check_overdue(std::size_t lock, NodeId leader, LocalTime clock);
    void tell_answer(const HttpCall& call, const node::Response& response);
    bool may_renew(const HttpCall& call, const Grant& grant) const;

    const std::string& label_of(const HttpCall& call) const {
        return stage_.settings.clients[call.caller];
    }
    const std::string& name_of(std::size_t lock) const { return stage_.settings.locks[lock]; }

    Stage& stage_;
    const std::vector<const RaftChecker*> logs_;
    std::vector<std::uint32_t> groups_of_locks_;
    HttpCalls calls_;
    std::deque<GrantChecker> grants_;  ///< by group
    std::deque<CallModel> models_;     ///< by lock
    /// By group: the step since which its committed table has been empty.
    std::vector<std::optional<std::uint64_t>> empty_since_;
    std::vector<Host> hosts_;  ///< by id
};

}  // namespace lockstep::adversary
