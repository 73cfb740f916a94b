#pragma once

#include "tools/testing/key_store.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace lockstep::own {

/// FENCE-1 and FENCE-2 for users' workers. Unlike the store, it knows under which grant each
/// request was made, also if the request has no token.
class UpdateJudge {
public:
    UpdateJudge(const scenario::Resolved& settings, Journal& journal)
        : settings_(settings), journal_(journal) {}

    /// Call this once for each request, when the store has decided it. The request must stay alive.
    void on_decided(const Request& request, bool took_effect);

private:
    struct Use {
        FencingToken grant;
        const Request* request = nullptr;
    };
    struct History {
        std::vector<const Request*> writes;
        std::set<sim::ProcessId> users;
        std::set<sim::ProcessId> writers;
        const Request* last_update = nullptr;  ///< the last write that had a basis
        std::map<LockId, Use> latest;          ///< the use under the latest grant of each lock
    };

    void judge_call(const Request& call, bool took_effect);
    void judge_refusal(const Request& write, const History& history);
    void judge_holder(const Request& request, History& history);
    void judge_basis(const Request& write, const History& history);
    std::string why_lost(const Request& write, const Request& lost) const;
    std::string why_not_refused(const Request& late, const Request& newer) const;
    const std::string& who(const Request& request) const {
        return journal_.name(request.at_worker.process);
    }

    const scenario::Resolved& settings_;
    Journal& journal_;
    std::map<std::string, History> keys_;
    std::map<std::string, const Request*> effects_;
    std::map<std::string, const Request*> idempotency_keys_;
};

}  // namespace lockstep::own
