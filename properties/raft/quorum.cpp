#include "properties/raft/quorum.hpp"

#include "core/events/event.hpp"
#include "properties/facts/design.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind answer_without_quorum{
    Quorum1,
    "answer-without-quorum",
    {.fits_topic = true, .rule = properties::Rule::QuorumsAreMajorities}};
const ViolationKind renewed_by_deposed_leader{
    Quorum1, "renewed-by-deposed-leader", {.fits_topic = true}};
const ViolationKind answer_without_leading{
    Quorum1, "answer-without-leading", {.rule = properties::Rule::OnlyLeadersAnswer}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

Quorum::Quorum(Context& context) : context_(context) {
    for (const Setup::Process& process : context.setup.roster) {
        if (process.kind != sim::ProcessKind::Server) continue;
        members_.push_back(process.id);
        servers_[process.id].place = members_.size();
    }
}

// Durable entries

Quorum::TermRecord* Quorum::find(Term term) {
    for (auto it = terms_.rbegin(); it != terms_.rend() && it->term >= term; ++it)
        if (it->term == term) return &*it;
    return nullptr;
}

Quorum::TermRecord& Quorum::record(Term term) {
    if (TermRecord* known = find(term)) return *known;
    if (terms_.size() == terms_kept) terms_.erase(terms_.begin());
    const auto place =
        std::ranges::find_if(terms_, [&](const TermRecord& r) { return r.term > term; });
    return *terms_.insert(place, {term, std::vector<LogIndex>(members_.size())});
}

void Quorum::durable(sim::ProcessId server, LogIndex index, Term term) {
    told_durable_ = true;
    const std::size_t place = servers_[server].place;
    if (place == 0 || !term) return;
    LogIndex& last = record(term).durable[place - 1];
    last = std::max(last, index);
}

void Quorum::covered(sim::ProcessId server, LogIndex index) {
    LogIndex& covered = servers_[server].covered;
    covered = std::max(covered, index);
}

/// Entries that a server finds when it starts are durable, even if the server has not reported them
/// before.
void Quorum::on(const Stamp& stamp, const events::Recovered& e) {
    covered(stamp.process, e.base_index);
    if (told_durable_ && e.last_index > e.base_index)
        durable(stamp.process, e.last_index, e.last_term);
}

// Leaders

void Quorum::on(const Stamp& stamp, const events::BecameLeader& e) {
    Server& server = servers_[stamp.process];
    server.leads = e.term;
    server.receipts.clear();
    if (e.term <= highest_) return;
    highest_ = e.term;
    highest_since_ = stamp.at;
}

void Quorum::leads_no_more(const Stamp& stamp) {
    Server& server = servers_[stamp.process];
    server.leads = {};
    server.receipts.clear();
}

// Answers

void Quorum::on(const Stamp& stamp, const events::Answered& e) {
    const Server& server = servers_[stamp.process];
    if (!judged(server)) return;
    if (!server.leads) return answers_without_leading(stamp, events::to_string(e.operation));
    const TermRecord* known = find(server.leads);
    if (!known && terms_.size() == terms_kept) return;  // the term may have been forgotten
    std::size_t backing = 0;
    events::ServerSet backers;
    for (std::size_t i = 0; i < members_.size(); ++i) {
        const LogIndex durable = known ? known->durable[i] : LogIndex();
        if (std::max(durable, servers_[members_[i]].covered) < e.applied) continue;
        ++backing;
        backers.value |= events::only(members_[i]).value;
    }
    context_.ledger.checked(PropertyId::Quorum1);
    if (context_.members.can_change()
            ? context_.members.could_commit(backers, e.applied, server.leads)
            : backing >= members_.size() / 2 + 1)
        return;
    context_.ledger.violated(kinds::answer_without_quorum, stamp, [&] {
        return fmt::format(
            "server {}, leader of term {}, answered request {} of {} ({}) after applying index {}; "
            "only {} of {} servers had stored an entry of this term at that index or later",
            context_.name(stamp.process), server.leads.value, cite(e.seq),
            context_.whose(e.session), events::to_string(e.status), cite(e.applied), backing,
            members_.size());
    });
}

void Quorum::on(const Stamp& stamp, const events::RenewalReceived& e) {
    // A session that is over cannot be renewed. The server sends another answer, or none.
    if (!context_.sessions.open(e.session)) return;
    std::vector<Receipt>& receipts = servers_[stamp.process].receipts;
    if (receipts.size() == receipts_kept) receipts.erase(receipts.begin());
    const bool replaced = highest_ > e.term;
    receipts.push_back({e.session, e.sending, replaced ? highest_ : Term(), highest_since_});
}

/// If several copies of a renewal arrived, the earliest copy counts as the answered one.
void Quorum::on(const Stamp& stamp, const events::RenewalAnswered& e) {
    std::vector<Receipt>& receipts = servers_[stamp.process].receipts;
    const auto receipt = std::ranges::find_if(receipts, [&](const Receipt& r) {
        return r.sending == e.sending && r.session == e.session;
    });
    if (judged(servers_[stamp.process]) && !servers_[stamp.process].leads)
        answers_without_leading(stamp, "renewal");
    if (receipt == receipts.end()) return;
    const Receipt received = *receipt;
    receipts.erase(receipt);
    context_.ledger.checked(PropertyId::Quorum1);
    if (!received.replaced_by) return;
    context_.ledger.violated(kinds::renewed_by_deposed_leader, stamp, [&] {
        return fmt::format(
            "server {} renewed {} as leader of term {}, though a leader of term {} had been "
            "elected at {}, before it received that renewal",
            context_.name(stamp.process), context_.whose(e.session), e.term.value,
            received.replaced_by.value, say(received.elected));
    });
}

void Quorum::answers_without_leading(const Stamp& stamp, std::string_view what) {
    context_.ledger.checked(PropertyId::Quorum1);
    context_.ledger.violated(kinds::answer_without_leading, stamp, [&] {
        return fmt::format("server {} answered a request ({}) although it was not a leader",
                           context_.name(stamp.process), what);
    });
}

void Quorum::on(const Stamp&, const events::SessionEnded& e) {
    for (const sim::ProcessId member : members_)
        std::erase_if(servers_[member].receipts,
                      [&](const Receipt& r) { return r.session == e.session; });
}

}  // namespace lockstep::properties
