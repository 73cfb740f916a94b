#pragma once

#include "tools/testing/common/update_checker.hpp"

#include <map>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// Judges the calls of the outside service, which knows no tokens. A call is late if it takes
/// effect after a later holder has begun its work. Only an idempotency key or a claim excuses that.
/// Where a harmless call and a harmful one look the same, the evidence lists it as not judged.
class CallChecker {
public:
    CallChecker(const Plan& plan, Journal& journal, Evidence& evidence, Memory& memory)
        : plan_(plan), journal_(journal), evidence_(evidence), memory_(memory) {}

    /// Call this for each accepted request, of any kind. The request must stay alive.
    void on_accepted(const Request& request, bool took_effect);

private:
    /// The first write or call under the latest grant of a lock that has done any work.
    struct Act {
        Token grant = no_token;
        const Request* request = nullptr;
    };

    void check_claim(const Request& call, const Claim& claim);
    void check_repeat(const Request& call, bool took_effect);
    void check_caller(const Request& call, const Hold& hold, const Claim& claim);
    void leave_unchecked(Evidence::UncheckedCalls what, const Request& call);
    Act& act_under(const NamedLock& lock);

    const Plan& plan_;
    Journal& journal_;
    Evidence& evidence_;
    Memory& memory_;
    std::map<std::string_view, const Request*> effects_;
    std::map<std::string_view, const Request*> idempotency_keys_;
    std::vector<Act> acts_;                                ///< index: NamedLock::number
    std::map<const Hold*, const Request*> after_release_;  ///< the first late call of its tasks
};

}  // namespace lockstep::tools::testing
