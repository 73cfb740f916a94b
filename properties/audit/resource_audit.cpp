#include "properties/audit/resource_audit.hpp"

#include "core/wire/codec.hpp"
#include "properties/audit/audit_violation.hpp"
#include "properties/audit/event_audit.hpp"

#include <algorithm>
#include <bit>

namespace lockstep::kinds {
const ViolationKind resource_stores_its_state{
    Audit1,
    "resource-stores-its-state",
    {.looks_like = "a state that is not stored, or not read back, as it is in memory",
     .harm = harms::lost_update}};
const ViolationKind resource_answers_early{
    Audit1,
    "resource-answers-early",
    {.looks_like = "a resource that accepts a request while a crash could still undo what its "
                   "answer rests on",
     .harm = harms::lost_update,
     .is_early_warning = true}};
}  // namespace lockstep::kinds

namespace lockstep::audit {
namespace {

/// Returns the state of a store or row. An endpoint has none of this kind.
resource::Record record_of(const resource::Machine& machine) {
    if (const auto* row = std::get_if<resource::Row>(&machine)) return row->record();
    const auto* store = std::get_if<resource::Store>(&machine);
    return store != nullptr ? store->record() : resource::Record();
}

bool is_accepted(const resource::Reply& reply) {
    return std::visit([](const auto& r) { return r.accepted; }, reply.reply);
}

}  // namespace

/// An endpoint refuses only calls that are older than all that it must remember.
ResourceAudit::Verdict ResourceAudit::decide(const wire::ResourceRequest& request,
                                             const resource::Endpoint& endpoint) {
    const auto* call = std::get_if<wire::Call>(&request);
    if (call == nullptr) return {};
    Verdict verdict{true, resource::TakenCall{call->key, call->op, call->value, call->token}};
    endpoint.for_each([&](const resource::TakenCall& taken) {
        verdict.accepted &=
            taken.key >> 32 != call->key >> 32 || taken.key < call->key + resource::Endpoint::kept;
        if (taken.key == call->key) verdict.effective = taken;
    });
    return verdict.accepted ? verdict : Verdict{};
}

/// Applies the request to `record` as a store or row should. Returns false for a refusal.
bool ResourceAudit::decide(const wire::ResourceRequest& request, resource::Record& record) const {
    using resource::Fencing;
    const bool row = kind_ == resource::Kind::Row;
    if (const auto* read = std::get_if<wire::Read>(&request)) {
        if (row || fencing_ != Fencing::Fenced) return true;
        if (read->token > record.token) record.n = 0;
        record.token = std::max(record.token, read->token);
        return read->token == record.token;
    }
    const auto* write = std::get_if<wire::Write>(&request);
    if (write == nullptr) return false;
    const std::pair place(write->token, write->n), last(record.token, record.n);
    if (record.version > 0 && write->op == record.op && (row || place == last)) return true;
    if (row ? write->read_version != record.version : fencing_ != Fencing::None && place <= last)
        return false;
    record = {write->value, record.version + 1, write->token,
              write->n,     write->op,          write->read_version};
    return true;
}

void ResourceAudit::step(resource::Machine& machine, const resource::Input& input,
                         resource::Effects& effects) {
    const auto* endpoint = std::get_if<resource::Endpoint>(&machine);
    resource::Record expected = record_of(machine);
    bool changes = false;
    if (const auto* requested = std::get_if<resource::Request>(&input)) {
        ++unanswered_;
        const auto* call = std::get_if<wire::Call>(&requested->request);
        const resource::Record before = expected;
        verdicts_.push_back(endpoint != nullptr ? decide(requested->request, *endpoint)
                                                : Verdict{decide(requested->request, expected)});
        changes = expected != before || (endpoint != nullptr && verdicts_.back().accepted &&
                                         call != nullptr && endpoint->find(call->key) == nullptr);
    } else {
        durable_ = std::get<resource::Persisted>(input).id;
    }
    resource::step(machine, resource::Input(input), effects);
    LOCKSTEP_DEMAND(kinds::resource_stores_its_state,
                    machine.index() == static_cast<std::size_t>(kind_),
                    "the resource was recovered as kind {}", machine.index());
    LOCKSTEP_DEMAND(kinds::resource_stores_its_state, !changes || !effects.persist.empty(),
                    "the resource does not store a change");
    for (const resource::Persist& persist : effects.persist) {
        resource::encode(persist.entry, file_);
        written_ = persist.id;
    }
    if (std::holds_alternative<resource::Request>(input)) verdicts_.back().needs = written_;
    LOCKSTEP_DEMAND(kinds::resource_follows_model, record_of(machine) == expected,
                    "the resource should have value {} in version {}, under token {}",
                    expected.value, expected.version, cite(expected.token));
    for (const resource::Reply& reply : effects.replies)
        if (!verdicts_.empty()) check_answer(reply);
    LOCKSTEP_DEMAND(
        kinds::events_tell_all,
        std::ssize(effects.events) >= std::ranges::count_if(effects.replies, is_accepted),
        "the resource reports only {} of its decisions", effects.events.size());
    unanswered_ -= std::ssize(effects.replies);
    LOCKSTEP_DEMAND(kinds::one_answer_for_each_request,
                    durable_ < written_ ? unanswered_ >= 0 : unanswered_ == 0,
                    "the resource owes {} answers while {} writes are not durable", unanswered_,
                    written_ - durable_);
    if (effects.persist.empty()) return;
    if (std::has_single_bit(written_)) old_ = std::get<resource::Request>(input);
    if (written_ % 8 == 0) check_file(machine);
    check_next_request(machine, std::get<resource::Request>(input));
}

void ResourceAudit::check_answer(const resource::Reply& reply) {
    const auto& [accepted, effective, needs] = verdicts_.front();
    const auto* called = std::get_if<wire::CallReply>(&reply.reply);
    const bool names_effect =
        !effective || (called != nullptr && called->first == (called->op == effective->op) &&
                       called->value == effective->value);
    LOCKSTEP_DEMAND(kinds::resource_follows_model, is_accepted(reply) == accepted && names_effect,
                    "the resource decides wrongly: {}", wire::to_string(reply.reply));
    LOCKSTEP_DEMAND(kinds::resource_answers_early, !accepted || needs <= durable_,
                    "the resource answers before write {} is durable: {}", needs,
                    wire::to_string(reply.reply));
    verdicts_.pop_front();
}

/// In a run, few requests come between a write and its sync. So a copy of the resource gets two:
/// the same request again, and a read.
void ResourceAudit::check_next_request(resource::Machine copy,
                                       const resource::Request& request) const {
    wire::Read read{};
    read.token = record_of(copy).token;
    resource::Effects effects;
    resource::step(copy, resource::Request(request), effects);
    resource::step(copy, resource::Request{request.from, read}, effects);
    for (const resource::Reply& reply : effects.replies)
        LOCKSTEP_DEMAND(kinds::resource_answers_early, !is_accepted(reply),
                        "if a request came now, the resource would answer before write {} is "
                        "durable: {}",
                        written_, wire::to_string(reply.reply));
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
    LOCKSTEP_DEMAND(kinds::resource_follows_model,
                    !effects.replies.empty() && !is_accepted(effects.replies.back()),
                    "the resource would accept: {}", wire::to_string(strays.back()));
    LOCKSTEP_DEMAND(kinds::resource_follows_model, effects.persist.empty(),
                    "a late copy would take effect again: {}", wire::to_string(old_.request));
    LOCKSTEP_DEMAND(kinds::one_answer_for_each_request,
                    std::ssize(effects.replies) == unanswered_ + 2 * std::ssize(strays),
                    "after {} writes, a stray request would not get one answer", written_);
}

/// Afterwards the file is the short one that would replace it, so the next call checks that, too.
void ResourceAudit::check_file(const resource::Machine& machine) {
    const resource::Recovered recovered = resource::recover(kind_, fencing_, file_.bytes());
    const bool whole = recovered.valid_bytes == file_.size();
    std::vector damaged(file_.bytes().begin(), file_.bytes().end());
    const std::size_t at = written_ * 13 % damaged.size();
    damaged[at] ^= std::byte{1};
    LOCKSTEP_DEMAND(kinds::resource_stores_its_state,
                    resource::recover(kind_, fencing_, damaged).valid_bytes <= at,
                    "recovery would overlook damage at byte {}", at);
    Writer restored;
    resource::encode_file(recovered.machine, restored);
    file_.clear();
    resource::encode_file(machine, file_);
    LOCKSTEP_DEMAND(kinds::resource_stores_its_state,
                    whole && std::ranges::equal(file_.bytes(), restored.bytes()),
                    "after {} writes, a restart would change the resource", written_);
}

}  // namespace lockstep::audit
