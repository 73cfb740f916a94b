#include "tools/adversary/grant_checker.hpp"

#include "core/base/in_seconds.hpp"
#include "core/base/joined.hpp"
#include "properties/audit/audit_violation.hpp"
#include "tools/adversary/call_model.hpp"
#include "tools/adversary/mixed_options.hpp"
#include "tools/adversary/queue_order.hpp"
#include "tools/adversary/scale.hpp"

#include <algorithm>
#include <iterator>

namespace lockstep::adversary::kinds {
const Promise states_differ{
    Raft5, "states-differ", harms::disagree,
    "a server that builds another lock table from its snapshot and log than the "
    "log alone gives"};
const Promise bytes_stay_counted{
    Audit1, "bytes-stay-counted", harms::refused,
    "a count of bytes that is not lowered when a name or value is removed"};
const Promise entry_unreadable{Raft5, "entry-unreadable", harms::disagree,
                               "a command that is not decoded as it was encoded"};
const Promise token_not_higher{Lock2, "token-not-higher", harms::as_evidence,
                               "a lock table that does not give each grant a higher token"};
const Promise granted_twice{Lock6, "granted-twice", harms::as_evidence,
                            "a repeated acquire that the service takes for a new one"};
const Promise time2_ended_early{Time2, "ended-early", harms::as_evidence,
                                "a lock delay that is skipped or cut short"};
const Promise time3_ended_early{Time3, "ended-early", harms::as_evidence,
                                "a limit on holds that is counted from too early or for the wrong "
                                "grant, or that is not the session's own"};
const Promise expired_early{
    Lock3, "expired-early", harms::as_evidence,
    "a leader that ends a lease without counting all the time that an answer has "
    "promised"};
const Promise session_not_committed{Grant1, "session-not-committed", harms::as_evidence,
                                    "an answer that names a session which is not committed"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

/// Returns the clientId at the beginning of a label of the table.
std::string_view name_in(std::string_view label) {
    const auto is_control = [](unsigned char letter) { return letter < ' '; };
    const auto* const end =
        std::find_if(label.begin() + (label.empty() ? 0 : 1), label.end(), is_control);
    return {label.begin(), end};
}

/// Returns false if the entry is no command.
bool apply_to(lock::Table& table, const raft::Entry& entry, lock::Outcome& outcome) {
    const auto bytes = entry.command.bytes();
    outcome.clear();
    lock::Command command;
    if (bytes.empty() || entry.kind != raft::EntryKind::Command)
        table.skip(entry.index);
    else if (const auto order = lock::decode_order(bytes))
        table.apply(*order, entry.index, outcome);
    else if (const auto settings = lock::decode_settings(bytes))
        table.configure(*settings, entry.index);
    else if (lock::decode(bytes, command))
        table.apply(command, entry.index, entry.term, outcome);
    else
        return false;
    return true;
}

/// For a Grant or a Lease.
template <class Promised>
std::string promise_text(const Promised& promised) {
    return fmt::format("The answer at {} promised it until {}.",
                       time_text(promised.promised_at.time), time_text(promised.promised));
}

}  // namespace

GrantChecker::GrantChecker(Stage& stage, std::uint32_t group, ConsentTo consent, bool modelled)
    : stage_(stage),
      group_(group),
      consent_(std::move(consent)),
      table_(lock::Table::after(first_index_of(stage.settings))),
      hashes_(table_.applied().value),
      grants_(stage.settings.locks.size()),
      queues_(stage.settings.locks.size()) {
    hashes_.push_back(lock::Table().state_hash());
    hashes_.push_back(table_.state_hash());
    if (modelled) audit_.emplace(table_.applied());
}

void GrantChecker::follow(const RaftChecker& log, NodeId server, const lock::Table& table) {
    while (hashes_.size() <= log.committed()) follow_entry(log.committed_entry(hashes_.size()));
    const std::uint64_t applied = table.applied().value;
    LOCKSTEP_PROMISE_WITH(stage_, kinds::states_differ,
                          applied < hashes_.size() && hashes_[applied] == table.state_hash(),
                          clue_of_state(log, server, table),
                          "after entry {}{}, the table of n{} is not what the committed log gives",
                          applied, stage_.in_shard(group_), server.value);
}

Clue GrantChecker::clue_of_state(const RaftChecker& log, NodeId server,
                                 const lock::Table& table) const {
    if (table.applied().value > log.committed()) return {"That entry is not committed."};
    lock::Table right = lock::Table::after(first_index_of(stage_.settings));
    for (lock::Outcome outcome; right.applied() < table.applied();)
        apply_to(right, log.committed_entry(right.applied().next().value), outcome);
    const std::string difference = difference_text(table, right);
    const auto loaded = log.last_snapshot_load(server);
    if (!loaded) return {difference + " It is built on no snapshot."};
    return {fmt::format("{} It is built on a snapshot up to entry {}, and is compared with a table "
                        "that has applied each entry.",
                        difference, loaded->second.value),
            loaded->first};
}

Clue GrantChecker::clue_of_predecessor(const Grant& grant) const {
    const std::vector<Grant>& all = grants_[grant.lock];
    const auto own = std::ranges::find(all, grant.token, &Grant::token);
    if (own == all.begin()) return {};
    const Grant& before = *(own - 1);
    return {fmt::format("The grant before it had token {}, and {}.", cite(before.token),
                        consent_(before) == Consent::AfterLease ? "was revoked"
                        : before.expired                        ? "expired"
                                                                : "has ended")};
}

Clue GrantChecker::clue_of_leftover() const {
    for (const auto& [id, lease] : leases_)
        if (!lease.ended)
            return {fmt::format("The log has session {} since {}, with a lease of {}. {}", cite(id),
                                time_text(lease.began.time), span_in_seconds(lease.ttl),
                                lease.promised_at.step > 0 ? promise_text(lease)
                                                           : "No answer has named it."),
                    lease.promised_at.step > 0 ? lease.promised_at : lease.began};
    for (const std::vector<Grant>& all : grants_)
        if (!all.empty() && all.back().ended &&
            table_.number_of(std::string_view(stage_.settings.locks[all.back().lock])))
            return {fmt::format("All sessions have ended, but the lock is still taken after {}.",
                                text_of(all.back())),
                    all.back().ended.value_or(Moment())};
    return {"All sessions have ended."};
}

void GrantChecker::follow_entry(const raft::Entry& entry) {
    if (stage_.tells())
        if (const std::string text = entry_text(entry, call_of_key); !text.empty())
            stage_.tell({}, "the log applies entry {}{}: {}", cite(entry.index),
                        stage_.in_shard(group_), text);
    const Moment applied = stage_.now;
    try {
        apply(entry);
        follow_sessions();
        for (std::size_t lock = 0; lock < grants_.size(); ++lock) follow_lock(lock);
        if (after_entry) after_entry(table_);
    } catch (Broken& broken) {
        Clue& clue = broken.clue;
        if (clue.decided.note == 0) clue.decided = applied;
        if (const std::string text = entry_text(entry, call_of_key); !text.empty())
            clue.facts += fmt::format("{}It happens when the log applies entry {}: {}.",
                                      clue.facts.empty() ? "" : " ", cite(entry.index), text);
        throw;
    }
    LOCKSTEP_PROMISE_WITH(stage_, kinds::bytes_stay_counted,
                          table_.size() > 0 || table_.text_bytes() == 0, Clue({"", applied}),
                          "after entry {}{}, the table is empty, but {} bytes of names and values "
                          "still count against its limit",
                          cite(entry.index), stage_.in_shard(group_), table_.text_bytes());
    hashes_.push_back(table_.state_hash());
}

void GrantChecker::apply(const raft::Entry& entry) {
    if (!apply_to(table_, entry, outcome_))
        throw Broken(kinds::entry_unreadable,
                     fmt::format("the committed entry {} is no command", cite(entry.index)));
    if (!audit_) return;
    auto& auditor = *audit_;
    follow_queues();
    stage_.page.checked(properties::PropertyId::Audit1);
    try {
        auditor.applied(entry, hashes_.back(), table_.state_hash());
    } catch (const audit::AuditViolation& violation) {
        cite(violation.about());
        throw Broken(violation.kind(), violation.what());
    }
}

/// The model would notice a queue out of order, too, but only later, and could name no waiter.
void GrantChecker::follow_queues() {
    const auto name_of = [this](SessionId session) {
        const Lease* lease = find(session);
        return fmt::format("{} (session {})",
                           lease == nullptr ? "nobody" : stage_.name(lease->client), cite(session));
    };
    std::vector<SessionId> queue;
    for (std::size_t lock = 0; lock < queues_.size(); ++lock) {
        const std::string& name = stage_.settings.locks[lock];
        const LockId id = table_.number_of(std::string_view(name));
        queue.clear();
        table_.for_each_waiter(id, [&](const lock::Waiter& one) { queue.push_back(one.session); });
        if (queue == queues_[lock]) continue;
        if (stage_.tells()) {
            std::vector<std::string> names;
            std::ranges::transform(queue, std::back_inserter(names), name_of);
            stage_.tell(NoteKind::Answer, {}, "the queue of {} is now {}", stage_.lock_text(lock),
                        names.empty() ? "empty" : joined(names));
        }
        const SessionId holder = table_.holder(id);
        const bool is_new = std::ranges::contains(outcome_.granted, id, &lock::Hold::lock);
        check_queue_order(name, queues_[lock], queue, is_new ? &holder : nullptr, name_of);
        queues_[lock] = queue;
    }
}

void GrantChecker::follow_sessions() {
    for (const events::Event& event : outcome_.events) {
        if (const auto* opened = std::get_if<events::SessionOpened>(&event)) {
            Lease& lease = leases_[opened->session] = {opened->client, opened->ttl, stage_.now};
            if (const auto* caller = table_.callers().find(opened->session))
                lease.label = name_in(caller->label.text());
        }
        const auto* ended = std::get_if<events::SessionEnded>(&event);
        if (ended == nullptr) continue;
        Lease& lease = leases_[ended->session];
        lease.ended = stage_.now;
        lease.expired = ended->reason == events::EndReason::Expired;
        if (lease.expired && stage_.tells())
            stage_.tell(NoteKind::Answer, {}, "session {} expires{}", cite(ended->session),
                        stage_.in_shard(group_));
        check_end(ended->session, lease);
    }
}

void GrantChecker::follow_lock(std::size_t lock) {
    const LockId id = table_.number_of(std::string_view(stage_.settings.locks[lock]));
    const FencingToken token = table_.token_of(id);
    const SessionId holder = table_.holder(id);
    std::vector<Grant>& all = grants_[lock];
    if (!all.empty() && !all.back().ended) {
        Grant& last = all.back();
        if (last.token == token && last.session == holder) return;
        last.ended = stage_.now;
        last.expired = leases_[last.session].expired;
        last.hold_ended = std::ranges::any_of(outcome_.events, [&](const events::Event& event) {
            const auto* ended = std::get_if<events::HoldEnded>(&event);
            return ended != nullptr && ended->token == last.token;
        });
        // The leader that ends a lease chooses the delay, but only from its own settings.
        for (const lock::Delay& delay : outcome_.delayed)
            if (delay.after.token == last.token) last.delay = delay.span;
        last.delay = std::clamp(last.delay, shortest_lock_delay(stage_.settings),
                                longest_lock_delay(stage_.settings));
        if (stage_.tells() && last.hold_ended)
            stage_.tell(NoteKind::Answer, {}, "the log ends {}, because of hold_max",
                        text_of(last));
        else if (stage_.tells())
            stage_.tell(NoteKind::Answer, {}, "the log ends {}", text_of(last));
        check_end(last);
    }
    if (!holder) return;
    Grant grant{lock, token, holder};
    grant.number = id;
    std::vector<wire::HeldGrant> held;
    table_.grants(holder, held);
    for (const wire::HeldGrant& one : held)
        if (one.lock == id) grant.seq = one.seq;
    if (const auto* caller = table_.callers().find(holder))
        grant.label = name_in(caller->label.text());
    if (stage_.tells()) stage_.tell(NoteKind::Answer, {}, "the log makes {}", text_of(grant));
    grant.began = stage_.now;
    check_new(grant);
    all.push_back(std::move(grant));
}

void GrantChecker::check_new(const Grant& grant) {
    const std::vector<Grant>& earlier = grants_[grant.lock];
    if (earlier.empty()) return;
    const Grant& last = earlier.back();
    LOCKSTEP_PROMISE(stage_, kinds::token_not_higher, grant.token > last.token, "{} follows {}",
                     text_of(grant), text_of(last));
    const auto same_request = [&](const Grant& other) {
        return other.session == grant.session && other.seq == grant.seq;
    };
    LOCKSTEP_PROMISE(stage_, kinds::granted_twice, std::ranges::none_of(earlier, same_request),
                     "{} is the second one for the same acquire", text_of(grant));
    const Duration delay = last.delay;
    if (!last.expired || !last.ended || delay.ns == 0) return;
    LOCKSTEP_PROMISE(stage_, kinds::time2_ended_early, grant.began.time - last.ended->time >= delay,
                     "{} comes {} after its holder's lease expired; the lock delay is {}",
                     text_of(grant), span_in_seconds(grant.began.time - last.ended->time),
                     span_in_seconds(delay));
}

/// Either may come first: the end of the grant, or the answer that names it.
void GrantChecker::check_end(const Grant& grant) {
    if (!grant.ended) return;
    if (grant.hold_ended) {
        const Duration limit = std::max(stage_.settings.hold_max, leases_[grant.session].hold_max);
        const Duration lasted = grant.ended->time - grant.began.time;
        LOCKSTEP_PROMISE(
            stage_, kinds::time3_ended_early, limit.ns > 0 && lasted >= limit,
            "{} is ended after {}, but the session's limit on holds is {}", text_of(grant),
            span_in_seconds(lasted),
            limit.ns == 0 || limit == Duration::max() ? "off" : span_in_seconds(limit));
    }
    if (!grant.named || grant.hold_ended) return;
    const Consent consent = consent_(grant);
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::ended_by_other_request, grant.expired || consent != Consent::None,
        clue_of_predecessor(grant),
        "an answer has named {}, and it ends although its lease has not expired and "
        "no request has meant this grant",
        text_of(grant));
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::expired_early,
        consent == Consent::AtOnce || grant.ended->time >= grant.promised,
        Clue({promise_text(grant) + (grant.expired ? "" : " A revocation must wait for that.")}),
        "{} ends {} before the time that an answer has promised", text_of(grant),
        span_in_seconds(grant.promised - grant.ended->time));
}

void GrantChecker::check_end(SessionId id, const Lease& lease) {
    if (!lease.expired || !lease.ended) return;
    LOCKSTEP_PROMISE_WITH(stage_, kinds::expired_early, lease.ended->time >= lease.promised,
                          Clue({promise_text(lease)}),
                          "session {}{} expires {} before the time that an answer has promised",
                          cite(id), stage_.in_shard(group_),
                          span_in_seconds(lease.promised - lease.ended->time));
}

Grant& GrantChecker::name(NodeId caller, std::size_t lock, FencingToken token, sim::SimTime until) {
    std::vector<Grant>& all = grants_.at(lock);
    const auto grant = std::ranges::find(all, token, &Grant::token);
    LOCKSTEP_PROMISE(stage_, kinds::grant_never_applied, grant != all.end(),
                     "{} is told of a grant of {} with token {}, which the committed log lacks",
                     stage_.name(caller), stage_.lock_text(lock), cite(token));
    grant->named = true;
    if (until > grant->promised) grant->promised_at = stage_.now;
    grant->promised = std::max(grant->promised, until);
    promised_until_ = std::max(promised_until_, until);
    check_end(*grant);
    return *grant;
}

Lease& GrantChecker::promise(NodeId caller, SessionId session, sim::SimTime until) {
    const auto lease = leases_.find(session);
    LOCKSTEP_PROMISE(stage_, kinds::session_not_committed, lease != leases_.end(),
                     "{} is told of a session {}{}, which the committed log lacks",
                     stage_.name(caller), cite(session), stage_.in_shard(group_));
    if (until > lease->second.promised) lease->second.promised_at = stage_.now;
    lease->second.promised = std::max(lease->second.promised, until);
    promised_until_ = std::max(promised_until_, until);
    check_end(session, lease->second);
    return lease->second;
}

const Grant* GrantChecker::find(std::size_t lock, FencingToken token) const {
    const std::vector<Grant>& all = grants_.at(lock);
    const auto grant = std::ranges::find(all, token, &Grant::token);
    return grant == all.end() ? nullptr : &*grant;
}

const Lease* GrantChecker::find(SessionId session) const {
    const auto lease = leases_.find(session);
    return lease == leases_.end() ? nullptr : &lease->second;
}

Duration GrantChecker::longest_lease_since(std::uint64_t step) const {
    Duration longest;
    for (const auto& [id, lease] : leases_)
        if (lease.began.step < step && !lease.ended) longest = std::max(longest, lease.ttl);
    return longest;
}

std::string GrantChecker::text_of(const Grant& grant) const {
    cite(grant.number);
    const Lease* lease = find(grant.session);
    const std::string client = lease == nullptr ? "nobody" : stage_.name(lease->client);
    return fmt::format("the grant of {} to {} (token {}, session {})", stage_.lock_text(grant.lock),
                       grant.label.empty() ? client : grant.label, cite(grant.token),
                       cite(grant.session));
}

}  // namespace lockstep::adversary
