#include "scenarios/audit/resource_audit.hpp"

#include "core/base/assert.hpp"
#include "core/wire/codec.hpp"
#include "scenarios/audit/round_trip.hpp"

#include <algorithm>
#include <bit>

namespace lockstep::audit {

void ResourceAudit::step(resource::Machine& machine, const resource::Input& input,
                         resource::Effects& effects) {
    if (const auto* asked = std::get_if<resource::Request>(&input)) {
        check_round_trip(asked->request);
        ++unanswered_;
    } else {
        durable_ = std::get<resource::Persisted>(input).id;
    }
    resource::step(machine, resource::Input(input), effects);
    for (const resource::Persist& persist : effects.persist) {
        resource::encode(persist.entry, file_);
        written_ = persist.id;
    }
    for (const resource::Reply& reply : effects.replies) check_round_trip(reply.reply);
    unanswered_ -= std::ssize(effects.replies);
    LOCKSTEP_ASSERT(durable_ < written_ ? unanswered_ > 0 : unanswered_ == 0,
                    "the resource owes {} answers while {} writes are not durable", unanswered_,
                    written_ - durable_);
    if (effects.persist.empty()) return;
    if (std::has_single_bit(written_)) old_ = std::get<resource::Request>(input);
    if (written_ % 8 == 0) check_file(machine);
    if (written_ % 4 == 0) check_strays(machine);
}

/// A very late copy of a request, a write with a used number, or a request for another kind of
/// resource, only gets an answer.
void ResourceAudit::check_strays(resource::Machine copy) const {
    if (fencing_ == resource::Fencing::None) return;
    std::vector<wire::ResourceRequest> strays{old_.request, wire::Call{}};
    if (kind_ == resource::Kind::Endpoint) strays = {old_.request, wire::Read{}, wire::Write{}};
    if (const auto* store = std::get_if<resource::Store>(&copy)) {
        const resource::Record& last = store->record();
        strays.emplace_back(wire::Write{{}, last.token, last.n, last.op + 1, last.version, 0});
    }
    resource::Effects effects;
    // The resource answers differently while it waits for its disk.
    for (int turn = 0; turn < 2; ++turn) {
        for (const wire::ResourceRequest& stray : strays)
            resource::step(copy, resource::Request{old_.from, stray}, effects);
        resource::step(copy, resource::Persisted{written_}, effects);
    }
    LOCKSTEP_ASSERT(effects.persist.empty(), "a late copy would take effect again: {}",
                    wire::to_string(old_.request));
    LOCKSTEP_ASSERT(std::ssize(effects.replies) == unanswered_ + 2 * std::ssize(strays),
                    "after {} writes, a stray request would not get one answer", written_);
}

/// Afterwards the file is the short one that would replace it, so the next call checks that, too.
void ResourceAudit::check_file(const resource::Machine& machine) {
    const resource::Recovered recovered = resource::recover(kind_, fencing_, file_.bytes());
    const bool whole = recovered.valid_bytes == file_.size();
    Writer restored;
    resource::encode_file(recovered.machine, restored);
    file_.clear();
    resource::encode_file(machine, file_);
    LOCKSTEP_ASSERT(whole && std::ranges::equal(file_.bytes(), restored.bytes()),
                    "after {} writes, a restart would change the resource", written_);
}

}  // namespace lockstep::audit
