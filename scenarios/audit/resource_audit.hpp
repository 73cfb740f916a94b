#pragma once

#include "core/resource/machine.hpp"

#include <deque>

namespace lockstep::audit {

/// Asserts that a resource answers each request once and rightly, and that its file restores its
/// state.
class ResourceAudit {
public:
    ResourceAudit(resource::Kind kind, resource::Fencing fencing,
                  const resource::Machine& recovered)
        : kind_(kind), fencing_(fencing) {
        resource::encode_file(recovered, file_);
    }

    /// Makes the step, and checks it. `effects` must be empty.
    void step(resource::Machine& machine, const resource::Input& input, resource::Effects& effects);

private:
    bool decide(const wire::ResourceRequest& request, resource::Record& record) const;
    void check_file(const resource::Machine& machine);
    void check_strays(resource::Machine copy) const;

    resource::Kind kind_;
    resource::Fencing fencing_;
    Writer file_;
    std::deque<bool> verdicts_;  ///< for each unanswered request, whether to accept
    resource::Request old_;      ///< a request that took effect
    std::int64_t unanswered_ = 0;
    std::uint64_t written_ = 0;
    std::uint64_t durable_ = 0;
};

}  // namespace lockstep::audit
