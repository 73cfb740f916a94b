#pragma once

#include "tools/testing/common/experiments.hpp"
#include "tools/testing/common/update_judge.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::own {

/// Judges the calls of the outside service, which knows no tokens. Only an idempotency key protects
/// such a call, or a fenced write with which its worker has claimed the work.
class CallJudge {
public:
    using Requests = std::vector<std::unique_ptr<Request>>;

    /// `requests` has all that the workers have sent so far, also the lost ones. `experiments` may
    /// be null.
    CallJudge(Journal& journal, Evidence& evidence, Memory& memory, const Requests& requests,
              Experiments* experiments, bool has_common_keys)
        : journal_(journal),
          evidence_(evidence),
          memory_(memory),
          requests_(requests),
          experiments_(experiments),
          has_common_keys_(has_common_keys) {}

    /// Call this for each accepted request, of any kind. The request must stay alive.
    void on_accepted(const Request& request, bool took_effect);

private:
    /// The first write or call under the latest grant of a lock that has done any work.
    struct Act {
        Token grant = no_token;
        const Request* request = nullptr;
    };
    /// The calls of one grant that came after a later holder's work.
    struct Stale {
        std::uint32_t calls = 0;
        std::uint32_t rounds = 0;
        const Request* last = nullptr;
        const Hold* hold = nullptr;
        bool has_news = false;  ///< it has called again since last_beside() last looked
    };

    void judge_repeat(const Request& call, bool took_effect);
    const Request* guarded_call(const Request& outsider, const Likeness& likeness) const;
    void judge_outsider(const Request& call);
    void judge_caller(const Request& call, const Hold& hold);
    void judge_two_leaders(const Request& call, const Hold& hold);
    const Request* last_beside(const Hold& old) const;
    std::uint64_t use_of_line(const Request& call) const;
    void rely_on_claim(const Request& call, const Request& claim, std::size_t since);
    Act& act_under(const NamedLock& lock);

    Journal& journal_;
    Evidence& evidence_;
    Memory& memory_;
    const Requests& requests_;
    Experiments* const experiments_;
    const bool has_common_keys_;
    std::map<std::string_view, const Request*> effects_;
    std::map<std::string_view, const Request*> idempotency_keys_;
    std::vector<Act> acts_;                                   ///< index: NamedLock::number
    std::map<std::pair<std::uint32_t, Token>, Stale> stale_;  ///< by lock and grant
    /// The last call under a lock, by the lock's number and the call's site.
    std::map<std::pair<std::uint32_t, std::uint64_t>, const Request*> guarded_;
};

}  // namespace lockstep::own
