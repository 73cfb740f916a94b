#pragma once

#include "core/node/routes.hpp"
#include "core/raft/members.hpp"
#include "scenarios/plan/moves.hpp"
#include "tools/adversary/http_checker.hpp"
#include "tools/adversary/stage.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::adversary {

/// Callers that make any call of node::routes at any time, with any of its members: with old
/// tokens, with those of others, in contradiction, and again. Two processes may share a clientId.
class HttpCallers {
public:
    /// The callers aim better with what the judge knows.
    HttpCallers(Stage& stage, const HttpChecker& checker);

    /// Returns std::nullopt for a move that is no call, or that has nothing to refer to yet.
    std::optional<HttpCall> draw(scenario::Move::Kind kind, Choices& choices);
    HttpCall draw(const raft::Change& change, Choices& choices);
    /// Asks for a lock or a session, with a lease that outlasts a restart of all servers.
    HttpCall draw_long_lease(Choices& choices) const;
    HttpCall draw_backup(Choices& choices);
    /// The call has got a grant or a session, to which later calls can refer.
    void learn(const HttpCall& call, FencingToken token, const std::string& session);

    static std::string address_of(NodeId server);

private:
    struct Known {
        std::size_t caller = 0;
        std::size_t lock = 0;
        FencingToken token{};
        std::string session{};
    };

    bool can_draw(Verb verb) const;
    const Known& pick(const std::vector<Known>& all, Choices& choices) const;
    void draw_subject(HttpCall& call, Choices& choices);
    void write(const node::Route& route, HttpCall& call, Choices& choices);
    /// Sets the member's meaning in `call`, and returns its JSON. Returns "" to leave it out.
    std::string draw_member(std::string_view name, HttpCall& call, Choices& choices);
    std::string draw_wait(HttpCall& call, Choices& choices) const;
    std::string draw_page(std::string_view name, HttpCall& call, Choices& choices) const;

    Stage& stage_;
    const HttpChecker& checker_;
    const HttpCalls& calls_;
    /// So many of four acquires use a session. The seed draws it, because some bugs need many
    /// locks in one session, and others need many sessions.
    const std::uint64_t in_sessions_;
    NodeId member_;                ///< whom the operator's current call concerns
    std::vector<Known> held_;      ///< each grant that a caller was told of, even if it is over
    std::vector<Known> sessions_;  ///< each session that a caller was told of, even if it is over
};

}  // namespace lockstep::adversary
