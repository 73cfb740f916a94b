// Explains how a lease ended, and whether the service or the client broke a rule.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "tools/repro/explain/telling.hpp"

namespace lockstep::repro {
namespace {

class Account {
public:
    Account(Telling& telling, const SessionTale& session)
        : t_(telling), log_(telling.log), session_(session) {
        find_proposal();
        find_renewals();
    }

    LeaseAccount make() {
        tell_steps();
        if (!unconfirmed() && !unbound() && !timers_kept() && !early() && !renewed_too_late())
            undisturbed();
        return account_;
    }

private:
    std::string client() const { return t_.name(session_.worker); }
    std::string when(Place place) const { return t_.words.when(place); }
    Duration promised() const { return shrink(session_.ttl, t_.settings.drift_bound); }

    /// Finds the proposal that ended the session. If the session has not ended, finds the last
    /// proposal.
    void find_proposal() {
        for (const ProposalTale& proposal : session_.proposals) {
            if (proposal.at > t_.at) continue;
            const bool effective =
                proposal.term == session_.end_term && proposal.index == session_.end_index;
            if (proposal_ == nullptr || effective) proposal_ = &proposal;
            if (effective) return;
            if (session_.ended == nowhere) proposal_ = &proposal;
        }
    }

    void find_renewals() {
        const Place until = proposal_ != nullptr ? proposal_->at : t_.at;
        for (const RenewalTale& renewal : session_.renewals) {
            if (renewal.sent == nowhere || renewal.sent > t_.at) continue;
            last_sent_ = &renewal;
            if (renewal.answered == nowhere) continue;
            if (renewal.answered <= until) anchor_ = &renewal;
            if (renewal.answered <= t_.at) last_answered_ = &renewal;
        }
    }

    const LeaderTale* leadership(sim::ProcessId server, Place place) const {
        for (const LeaderTale& leader : log_.leaders())
            if (leader.server == server && leader.from <= place && place <= leader.to)
                return &leader;
        return nullptr;
    }
    /// Returns the start of the lease that the proposal ended. A lease starts when the client sends
    /// its last answered renewal, or its request to open the session.
    Place promise_since() const {
        if (anchor_ != nullptr) return anchor_->sent;
        return session_.open_sent != nowhere ? session_.open_sent : session_.opened;
    }
    Place begins() const {
        const Place since = promise_since();
        return since != nowhere ? since : session_.told;
    }
    Place ends() const { return session_.ended != nowhere ? session_.ended : t_.at; }

    void blame(Place decisive, const char* bug) {
        account_.flawed = true;
        account_.looks_like = bug;
        t_.decide(decisive);
    }

    void show_answered(const RenewalTale& renewal, Rank rank) {
        t_.step(renewal.sent, rank,
                fmt::format("sends a renewal, which {} answers at {} as leader of term {}",
                            t_.name(renewal.server), when(renewal.answered), renewal.term.value));
    }

    void tell_steps() {
        if (session_.opened != nowhere) t_.step(session_.opened, Rank::Aside);
        if (anchor_ != nullptr) {
            show_answered(*anchor_, Rank::Linked);
            t_.step(anchor_->answered, Rank::Aside);
        }
        if (proposal_ != nullptr) t_.step(proposal_->at, Rank::Linked);
        t_.step(session_.ended, Rank::Needed);
        t_.step(session_.passed, Rank::Linked);
        if (begins() != nowhere) {
            t_.troubles({session_.client}, begins(), ends(), Rank::Linked);
            std::vector<sim::ProcessId> servers;
            for (const LeaderTale& leader : log_.leaders())
                if (leader.from <= ends() && begins() <= leader.to)
                    servers.push_back(leader.server);
            t_.troubles(servers, begins(), ends(), Rank::Linked);
            t_.elections(begins(), ends(), Rank::Linked);
        }
    }

    /// True if a server answered a renewal although a newer leader had been elected.
    bool unconfirmed() {
        for (const RenewalTale& renewal : session_.renewals) {
            if (renewal.answered == nowhere || renewal.answered > t_.at) continue;
            const Place received =
                renewal.received != nowhere ? renewal.received : renewal.answered;
            const LeaderTale* successor = nullptr;
            for (const LeaderTale& leader : log_.leaders())
                if (leader.term > renewal.term && leader.from < received &&
                    (successor == nullptr || leader.term < successor->term))
                    successor = &leader;
            if (successor == nullptr) continue;
            blame(renewal.answered, "a lease that was renewed without confirmation by a quorum");
            account_.pivot = fmt::format(
                "The renewal that {} sent at {} was answered at {} by {} as leader of term {}. But "
                "{} had been elected for term {} at {}.",
                client(), when(renewal.sent), when(renewal.answered), t_.name(renewal.server),
                renewal.term.value, t_.name(successor->server), successor->term.value,
                when(successor->from));
            t_.step(renewal.sent, Rank::Linked);
            t_.step(successor->from, Rank::Needed);
            for (const LeaderTale& leader : log_.leaders())
                if (leader.server == renewal.server && leader.term == renewal.term)
                    t_.step(leader.from, Rank::Helpful);
            t_.troubles({renewal.server}, begins(), ends(), Rank::Linked);
            t_.about(renewal.server);
            t_.about(successor->server);
            return true;
        }
        return false;
    }

    /// Returns the term of the log entry that ended the session. Returns zero if no event reports
    /// it.
    Term entry_term() const {
        if (session_.ended == nowhere) return {};
        const sim::SimTime at = log_.time(session_.ended);
        for (Place place = log_.last_by(at); place != nowhere && log_.time(place) == at; --place) {
            const auto* applied = log_.event<events::Applied>(place);
            if (applied != nullptr && applied->index == session_.end_index) return applied->term;
        }
        return {};
    }

    bool unbound() {
        if (session_.ended == nowhere || session_.reason != events::EndReason::Expired)
            return false;
        const Term entry = entry_term();
        std::string why;
        if (entry && !session_.end_term)
            why = fmt::format(
                "log entry {} of term {}, which ended it, does not say in which term this end was "
                "proposed",
                session_.end_index.value, entry.value);
        else if (entry && entry != session_.end_term)
            why = fmt::format(
                "its end was proposed in term {} and took effect as log entry {} of term {}",
                session_.end_term.value, session_.end_index.value, entry.value);
        if (why.empty() && proposal_ != nullptr) {
            const LeaderTale* leader = leadership(proposal_->server, proposal_->at);
            if (leader == nullptr || leader->term != proposal_->term)
                why = fmt::format("{} proposed its end in term {} without leading that term",
                                  t_.name(proposal_->server), proposal_->term.value);
        }
        for (const RenewalTale& renewal : session_.renewals) {
            if (!why.empty() || proposal_ == nullptr) break;
            if (renewal.answered == nowhere || renewal.answered > session_.ended) continue;
            if (renewal.term <= session_.end_term) continue;
            why = fmt::format(
                "the leader of term {} had renewed it at {}, and a proposal of the older term {} "
                "still ended it",
                renewal.term.value, when(renewal.answered), session_.end_term.value);
            t_.step(renewal.answered, Rank::Needed);
        }
        if (why.empty()) return false;
        blame(proposal_ != nullptr ? proposal_->at : session_.ended,
              "an expiry whose term was not checked");
        account_.pivot = fmt::format("The session of {} ended at {}, but {}.{}", client(),
                                     when(session_.ended), why, renewed_in_between());
        return true;
    }
    /// Describes the last renewal that a leader of a later term answered before the session ended.
    /// Returns an empty string if there is none.
    std::string renewed_in_between() {
        const RenewalTale* last = nullptr;
        for (const RenewalTale& renewal : session_.renewals)
            if (renewal.answered != nowhere && renewal.answered <= session_.ended &&
                renewal.sent != nowhere && renewal.term > session_.end_term)
                last = &renewal;
        if (last == nullptr) return "";
        show_answered(*last, Rank::Needed);
        return fmt::format(
            " A renewal sent at {} had been answered at {} by {}, the leader of term {}.",
            when(last->sent), when(last->answered), t_.name(last->server), last->term.value);
    }

    bool inherited(sim::ProcessId server, Place since) const {
        for (Place place = since; place < proposal_->at; ++place) {
            const auto* lease = log_.event<events::LeaseInherited>(place);
            if (lease != nullptr && lease->session == session_.id && log_.process(place) == server)
                return true;
        }
        return false;
    }

    /// True if a leader ended the lease before it had led for as long as a lease lasts.
    bool timers_kept() {
        if (proposal_ == nullptr) return false;
        const LeaderTale* leader = leadership(proposal_->server, proposal_->at);
        if (leader == nullptr || session_.opened == nowhere || session_.opened > leader->from)
            return false;
        if (anchor_ != nullptr && anchor_->sent > leader->from)
            return false;  // it was renewed since
        const Duration led = log_.time(proposal_->at) - log_.time(leader->from);
        if (led >= promised() || inherited(leader->server, leader->from)) return false;
        blame(proposal_->at, "a new leader that did not restart the lease timers");
        account_.pivot = fmt::format(
            "{} had led for only {} when it proposed at {} to end {}'s lease of {}. A new leader "
            "does not know when a lease was last renewed, so it must give each session the full "
            "time again.{}",
            t_.name(leader->server), Phrases::span(led), when(proposal_->at), client(),
            span_in_seconds(session_.ttl), renewed_before(*leader));
        t_.step(leader->from, Rank::Needed);
        t_.about(leader->server);
        return true;
    }
    std::string renewed_before(const LeaderTale& leader) const {
        if (anchor_ == nullptr) return "";
        return fmt::format(" The renewal sent at {} had been answered at {}{}.",
                           when(anchor_->sent), when(anchor_->answered),
                           anchor_->term < leader.term
                               ? fmt::format(" by the leader of term {}", anchor_->term.value)
                               : "");
    }

    bool early() {
        const Place since = promise_since();
        if (proposal_ == nullptr || since == nowhere) return false;
        const Duration passed = log_.time(proposal_->at) - log_.time(since);
        if (passed >= promised()) return false;
        blame(proposal_->at, "a lease that the leader ended too early");
        account_.pivot = fmt::format(
            "{} proposed the end of {}'s session at {}, only {} after {} had sent {} at {}{}. This "
            "is {} too early for a lease of {}.",
            t_.name(proposal_->server), client(), when(proposal_->at), Phrases::span(passed),
            client(), anchor_ != nullptr ? "a renewal" : "the request to open it", when(since),
            anchor_ != nullptr ? fmt::format(", which {} had answered at {}",
                                             t_.name(anchor_->server), when(anchor_->answered))
                               : "",
            Phrases::span(promised() - passed), span_in_seconds(session_.ttl));
        if (show_checkpoint(t_, session_.id) != nowhere)
            account_.pivot += " The leader had taken the remaining time from a checkpoint.";
        return true;
    }

    /// True if a renewal was answered between the proposal and the end, and its time was not over.
    bool renewed_too_late() {
        if (proposal_ == nullptr || last_answered_ == anchor_ || session_.ended > t_.at)
            return false;
        if (log_.time(session_.ended) - log_.time(last_answered_->sent) >= promised()) return false;
        blame(last_answered_->answered,
              "a renewal that was answered after the expiry had been proposed");
        account_.pivot = fmt::format(
            "{} proposed the end of {}'s session at {}. {} still answered a renewal at {}.",
            t_.name(proposal_->server), client(), when(proposal_->at),
            t_.name(last_answered_->server), when(last_answered_->answered));
        return true;
    }

    /// Says why no renewal arrived. Returns an empty string if no reason is known.
    std::string hindrance() const {
        const Place from = begins();
        if (from == nowhere) return "";
        for (const PauseTale& pause : log_.pauses())
            if (pause.process == session_.client && pause.from <= ends() && from <= pause.to)
                return fmt::format("{} was {} from {} to {}", client(),
                                   pause.strand == 0 ? "paused" : "partly stalled",
                                   when(pause.from), when(pause.to));
        for (const SpanTale& down : log_.downs())
            if (down.process == session_.client && down.from <= ends() && from <= down.to)
                return fmt::format("{} was down from {} on", client(), when(down.from));
        // Services that do not report openings do not report which renewals they answered, either.
        if (session_.opened != nowhere && last_sent_ != nullptr && last_sent_ != last_answered_)
            return fmt::format("No renewal that {} sent after {} was answered", client(),
                               when(from));
        return "";
    }

    /// Nobody broke a rule: the lease expired as it should. If the service does not report when it
    /// renewed a lease, only the service knows why it expired.
    void undisturbed() {
        if (session_.ended == nowhere || session_.reason != events::EndReason::Expired) return;
        const std::string why = hindrance();
        if (const std::string reason = log_.eviction(session_.ended); !reason.empty()) {
            account_.pivot = fmt::format("The service ended {}'s session at {}, because {}.",
                                         client(), when(session_.ended), reason);
            return;
        }
        if (session_.opened == nowhere) {
            account_.pivot =
                fmt::format("{}The service ended {}'s session at {} as expired.",
                            why.empty() ? "" : why + ". ", client(), when(session_.ended));
            return;
        }
        const Place since = begins();
        const std::string expired = fmt::format(
            "{}'s lease, last renewed {}, expired as it should, and its session ended at {}.",
            client(), since == nowhere ? "at an unknown time" : "at " + when(since),
            when(session_.ended));
        account_.pivot = why.empty() ? expired : why + ". " + expired;
    }

    Telling& t_;
    const Chronicle& log_;
    const SessionTale& session_;
    const ProposalTale* proposal_ = nullptr;
    const RenewalTale* anchor_ = nullptr;         ///< the last one answered before the proposal
    const RenewalTale* last_answered_ = nullptr;  ///< the last one answered before the violation
    const RenewalTale* last_sent_ = nullptr;
    LeaseAccount account_;
};

}  // namespace

LeaseAccount account_for(Telling& telling, const SessionTale& session) {
    telling.about(session.client);
    telling.focus.sessions.insert(session.id);
    return Account(telling, session).make();
}

}  // namespace lockstep::repro
