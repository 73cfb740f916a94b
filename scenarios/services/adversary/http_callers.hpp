#pragma once

#include "core/node/http.hpp"
#include "core/raft/members.hpp"
#include "scenarios/moves.hpp"
#include "scenarios/services/adversary/grant_judge.hpp"
#include "scenarios/services/adversary/stage.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::services::adversary {

/// One call of docs/http.md.
struct HttpCall {
    enum class Kind : std::uint8_t {
        Acquire,
        Renew,
        Release,
        Show,
        List,
        Open,
        RenewSession,
        Close,
        Revoke,
        Backup,
        Change,
    };

    Kind kind = Kind::Acquire;
    std::size_t caller = 0;
    std::size_t lock = 0;
    FencingToken token{};
    std::string session{};
    bool immediately = false;
    const char* method = "POST";
    std::string target{};
    std::string body{};
    std::string key{};  ///< the Idempotency-Key

    NodeId server{};
    Moment sent{};
    std::optional<Moment> answered{};
};

/// Callers that make any call at any time: with old tokens, with those of others, and again. Two
/// processes may share a clientId. Each answer is judged by its status and documented members.
class HttpCallers {
public:
    /// `logs` has the judge of each group.
    HttpCallers(Stage& stage, std::vector<const RaftJudge*> logs);

    /// Returns the number of a new call. There is none for a move that is no call.
    std::optional<std::size_t> begin(scenario::Move::Kind kind, NodeId server, Choices& choices);
    std::size_t begin(const raft::Change& change, NodeId server);
    const std::deque<HttpCall>& calls() const { return calls_; }
    void on_answer(std::size_t number, const node::Response& response);

    GrantJudge& grants(std::uint32_t group) { return grants_[group]; }
    sim::SimTime promised_until() const;
    static std::string address_of(NodeId server);

private:
    struct Answer;
    struct Known {
        std::size_t caller;
        std::size_t lock = 0;
        FencingToken token{};
        std::string session{};
    };

    // http_callers.cpp
    std::size_t add(HttpCall call, NodeId server);
    HttpCall acquire(Choices& choices);
    HttpCall open(Choices& choices);
    HttpCall about_grant(HttpCall::Kind kind, Choices& choices);
    HttpCall about_session(HttpCall::Kind kind, Choices& choices);
    HttpCall read(Choices& choices);
    std::string lease_member(Choices& choices) const;
    const std::string& label_of(const HttpCall& call) const {
        return stage_.settings.clients[call.caller];
    }

    // http_answers.cpp
    Consent consent_to(const Grant& grant) const;
    std::uint32_t group_of(std::size_t lock) const { return groups_of_locks_[lock]; }
    void on_success(std::size_t number, const Answer& answer);
    void on_conflict(const HttpCall& call);
    Grant& on_own_grant(const HttpCall& call, std::size_t lock, FencingToken token,
                        sim::SimTime until);
    void on_acquired(std::size_t number, const Answer& answer);
    void on_session(const HttpCall& call, const Answer& answer);
    void on_listed(const HttpCall& call, const Answer& answer);
    void check_confirmed(const HttpCall& call, std::uint32_t group);
    bool is_revoked(const Grant& grant) const;

    Stage& stage_;
    const std::vector<const RaftJudge*> logs_;
    std::vector<std::uint32_t> groups_of_locks_;
    std::deque<GrantJudge> grants_;  ///< by group
    std::deque<HttpCall> calls_;
    std::vector<Known> held_;  ///< all that callers were ever told, like the next
    std::vector<Known> sessions_;
};

}  // namespace lockstep::services::adversary
