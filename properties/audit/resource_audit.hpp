#pragma once

#include "core/base/prng.hpp"
#include "core/resource/machine.hpp"
#include "properties/facts/violation_kind.hpp"

#include <deque>
#include <optional>

namespace lockstep::kinds {
inline const ViolationKind resource_follows_model{
    Audit1,
    "resource-follows-model",
    {.looks_like = "a resource that checks or remembers tokens and calls wrongly",
     .harm = harms::lost_update}};
inline const ViolationKind one_answer_for_each_request{
    Audit1,
    "one-answer-for-each-request",
    {.looks_like = "a request that is dropped or answered twice", .harm = harms::lost_update}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

/// Checks that a resource answers each request once and rightly, and that its file restores its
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
    /// Gives requests that must change nothing to a copy. Call this after a step that wrote.
    void check_strays(resource::Machine copy) const;

private:
    struct Verdict {
        bool accepted = false;
        std::optional<resource::TakenCall> effective{};  ///< the call with this key that counts
        std::uint64_t needs = 0;  ///< the answer rests on the writes up to this one
    };

    static Verdict decide(const wire::ResourceRequest& request, const resource::Endpoint& endpoint);
    bool decide(const wire::ResourceRequest& request, resource::Record& record) const;
    void check_answer(const resource::Reply& reply);
    void check_next_request(resource::Machine copy, const resource::Request& request) const;
    void check_file(const resource::Machine& machine);

    resource::Kind kind_;
    resource::Fencing fencing_;
    Writer file_;
    std::deque<Verdict> verdicts_;  ///< for each unanswered request
    resource::Request old_;         ///< a request that took effect
    std::int64_t unanswered_ = 0;
    std::uint64_t written_ = 0;
    std::uint64_t durable_ = 0;
};

}  // namespace lockstep::audit
