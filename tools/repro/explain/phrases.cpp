#include "tools/repro/explain/phrases.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "harness/verdict/tally.hpp"
#include "scenarios/world/decision_words.hpp"
#include "sim/fault_parts.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/story/member_words.hpp"
#include "tools/repro/story/worker_turns.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::repro {
namespace {

/// One phrase for each kind of event that a story may tell.
class Speaker {
public:
    Speaker(const Phrases& words, const Chronicle& log, Place place)
        : words_(words), log_(log), place_(place) {}

    std::string operator()(const events::BecameLeader& e) const {
        const sim::ProcessId old =
            std::ranges::find(log_.leaders(), place_, &LeaderTale::from)->failover_from;
        return world::election_words(e.term, old ? words_.who(old) : "");
    }
    std::string operator()(const events::SteppedDown& e) const { return world::step_down_words(e); }
    std::string operator()(const events::MembersChanged& e) const {
        return sentence(words_.names(), e);
    }
    std::string operator()(const events::TransferBegan& e) const {
        return sentence(words_.names(), e);
    }
    std::string operator()(const events::TransferAborted& e) const {
        return sentence(words_.names(), e);
    }
    std::string operator()(const events::ChangeTold& e) const {
        return sentence(words_.names(), e);
    }
    std::string operator()(const events::LogMissing& e) const {
        return sentence(words_.names(), e);
    }
    std::string operator()(const events::VoteCast& e) const {
        return fmt::format("votes for {} in term {}", words_.who(e.candidate), e.term.value);
    }
    std::string operator()(const events::Recovered& e) const {
        return fmt::format(
            "recovers from its disk: term {}, {}log up to index {}", e.term.value,
            e.base_index ? fmt::format("snapshot up to index {}, ", e.base_index.value) : "",
            e.last_index.value);
    }
    std::string operator()(const events::StorageRefused&) const {
        return "refuses to start: recovery does not accept its log file";
    }
    std::string operator()(const events::WouldRecover& e) const {
        return e.refused
                   ? "would refuse to start if it lost power now"
                   : fmt::format(
                         "would recover this if it lost power now: term={} vote={}, log up to "
                         "index {}",
                         e.term.value, e.vote ? words_.who(e.vote) : "nobody", e.last_index.value);
    }
    std::string operator()(const events::TornTailCut& e) const {
        if (e.offset == 0) return "discards its whole log file as an incomplete write";
        return "removes an incomplete write from the end of its log";
    }
    std::string operator()(const events::Truncated& e) const {
        return fmt::format("removes its log entries from index {} on", e.from.value);
    }
    std::string operator()(const events::Appended& e) const {
        return fmt::format("appends entry {} of term {}", e.index.value, e.term.value);
    }
    std::string operator()(const events::Applied& e) const {
        return fmt::format("applies entry {} of term {}", e.index.value, e.term.value);
    }
    std::string operator()(const events::CommitAdvanced& e) const {
        return fmt::format("learns that its log is committed up to index {}", e.index.value);
    }
    std::string operator()(const events::SessionOpened& e) const {
        return fmt::format("opens a session for {}, lease {}", words_.client(e.session),
                           span_in_seconds(e.ttl));
    }
    std::string operator()(const events::Granted& e) const {
        return fmt::format("grants {} to {}{}", words_.lock(e.lock), words_.client(e.session),
                           words_.token(e.token));
    }
    std::string operator()(const events::Queued& e) const {
        return fmt::format("puts {} into the queue for {}", words_.client(e.session),
                           words_.lock(e.lock));
    }
    std::string operator()(const events::Refused& e) const {
        return fmt::format("refuses {}'s request for {}: {}", words_.client(e.session),
                           words_.lock(e.lock), events::to_string(e.reason));
    }
    std::string operator()(const events::Released& e) const {
        return fmt::format("frees {}, which {} released{}", words_.lock(e.lock),
                           words_.client(e.session), words_.token(e.token));
    }
    std::string operator()(const events::Cancelled& e) const {
        return fmt::format("cancels {}'s request for {} ({})", words_.client(e.session),
                           words_.lock(e.lock), events::to_string(e.effect));
    }
    std::string operator()(const events::SessionEnded& e) const {
        std::string why = log_.eviction(place_);
        if (why.empty())
            why = e.reason == events::EndReason::Expired ? "its lease expired" : "closed";
        std::vector<std::string> freed;
        for (const HoldTale& hold : log_.holds())
            if (hold.freed == place_) freed.push_back(words_.lock(hold.lock));
        return fmt::format("ends {}'s session ({}){}", words_.client(e.session), why,
                           freed.empty() ? "" : " and frees " + Phrases::listed(freed));
    }
    std::string operator()(const events::ExpiryProposed& e) const {
        return fmt::format(
            "finds that {}'s lease expired, and proposes in term {} to end its session",
            words_.client(e.session), e.term.value);
    }
    std::string operator()(const events::RenewalReceived& e) const {
        return fmt::format("receives {}'s renewal as leader of term {}", words_.client(e.session),
                           e.term.value);
    }
    std::string operator()(const events::RenewalAnswered& e) const {
        const SessionTale* session = log_.session(e.session);
        const auto was_sent = [&](const RenewalTale& r) {
            return r.sending == e.sending && r.sent != nowhere;
        };
        if (session->open_sent != nowhere && std::ranges::none_of(session->renewals, was_sent))
            return fmt::format("answers {}'s request for a session", words_.client(e.session));
        return fmt::format("answers {}'s renewal as leader of term {}", words_.client(e.session),
                           e.term.value);
    }
    std::string operator()(const events::RenewalSent&) const { return "sends a renewal"; }
    std::string operator()(const events::HoldEnded& e) const {
        return fmt::format("applies entry {}, which ends {}'s hold of {} because of hold_max",
                           e.index.value, words_.client(e.session), words_.lock(e.lock));
    }
    std::string operator()(const events::DelayStarted& e) const {
        return fmt::format("starts the lock delay of {}: nobody gets the lock until it ends",
                           words_.lock(e.lock));
    }
    std::string operator()(const events::DelayEnded& e) const {
        return fmt::format("ends the lock delay of {}", words_.lock(e.lock));
    }
    std::string operator()(const events::LeaseInherited& e) const {
        return fmt::format("continues {}'s lease with the remaining time from a checkpoint",
                           words_.client(e.session));
    }
    std::string operator()(const events::Answered& e) const {
        return fmt::format("answers {}'s {}: {}", asker(e), events::to_string(e.operation),
                           events::to_string(e.status));
    }
    std::string operator()(const events::SessionTold& e) const {
        return fmt::format("learns that its session {} is open", e.session.value);
    }
    std::string operator()(const events::DeadlineMoved&) const {
        return "learns that its lease is renewed";
    }
    std::string operator()(const events::AcquireCalled& e) const {
        return fmt::format("asks for {}", words_.lock(e.lock));
    }
    std::string operator()(const events::AcquireReturned& e) const {
        return fmt::format("gets an answer to its request for {}: {}", words_.lock(e.lock),
                           events::to_string(e.outcome));
    }
    std::string operator()(const events::GrantTold& e) const {
        return fmt::format("learns that it holds {}{}", words_.lock(e.lock), words_.token(e.token));
    }
    std::string operator()(const events::MayActAsked& e) const {
        return fmt::format("checks whether it still holds {}: {}", words_.lock(e.lock),
                           e.yes ? "yes" : "NO");
    }
    std::string operator()(const events::LossTold& e) const {
        return fmt::format("learns that it no longer holds {}", words_.lock(e.lock));
    }
    std::string operator()(const events::CancelSent& e) const {
        return fmt::format("stops waiting for {}", words_.lock(e.lock));
    }
    std::string operator()(const events::ReleaseCalled& e) const {
        return fmt::format("releases {}{}", words_.lock(e.lock), words_.token(e.token));
    }
    std::string operator()(const events::ReleaseReturned& e) const {
        return fmt::format("gets an answer to its release of {}: {}", words_.lock(e.lock),
                           events::to_string(e.status));
    }
    std::string operator()(const events::WriteTold& e) const {
        return fmt::format("gets an answer to its write to {}: {}", words_.who(e.resource),
                           events::to_string(e.outcome));
    }
    std::string operator()(const events::CallTold& e) const {
        return fmt::format("gets an answer to its call to {}: {}", words_.who(e.resource),
                           events::to_string(e.outcome));
    }
    std::string operator()(const events::LogDurable& e) const {
        return fmt::format("has its log on disk up to index {}", e.index.value);
    }
    std::string operator()(const events::Compacted& e) const {
        return fmt::format("replaces its log up to index {} by a snapshot", e.index.value);
    }
    std::string operator()(const events::LeasesCheckpointed&) const {
        return "applies a checkpoint, which says how much time each lease has left";
    }
    std::string operator()(const events::CheckpointCleared& e) const {
        return fmt::format("removes {}'s lease from the checkpoint, because it was renewed",
                           words_.client(e.session));
    }
    std::string operator()(const events::LimitMet& e) const {
        return fmt::format("refuses {}'s {}: the limit {} is reached", asker(e),
                           events::to_string(e.operation), events::to_string(e.limit));
    }
    std::string operator()(const events::OpenSent& e) const {
        return e.first ? "asks for a session" : "repeats its request for a session";
    }
    std::string operator()(const events::CallSent& e) const {
        return fmt::format("calls {}{}", words_.who(e.resource), words_.token(e.token));
    }
    std::string operator()(const events::MarkRecovered& e) const {
        return fmt::format("finds token {} on its disk", e.token.value);
    }
    std::string operator()(const events::StorageFailed& e) const {
        return e.full ? "stops because its disk is full" : "stops because its disk fails";
    }
    std::string operator()(const events::SnapshotSent& e) const {
        return fmt::format("sends {} its snapshot, up to index {}", words_.who(e.peer),
                           e.index.value);
    }
    std::string operator()(const events::SnapshotInstalled& e) const {
        return fmt::format("installs a snapshot, up to index {}", e.index.value);
    }
    std::string operator()(const events::CloseCalled&) const { return "closes its session"; }
    std::string operator()(const events::SessionOverTold&) const {
        return "learns that its session is over";
    }
    std::string operator()(const events::PointReached& e) const {
        return fmt::format("reaches {}", words_.names().point(e.point));
    }
    std::string operator()(const events::WriteSent& e) const {
        return fmt::format("sends a write{}, computed from version {}", words_.token(e.token),
                           e.read_version);
    }
    std::string operator()(const events::WriteAccepted& e) const {
        std::string text =
            fmt::format("ACCEPTS {}'s write{}: version {}", words_.holder(e.token, place_),
                        words_.token(e.token), e.version);
        if (e.read_version != e.prior_version)
            text += fmt::format(", computed from version {}", e.read_version);
        return text;
    }
    std::string operator()(const events::WriteRejected& e) const {
        if (log_.outcome().traits.resource == scenario::ResourceKind::Row)
            return fmt::format("refuses {}'s write: the version has changed",
                               words_.holder(e.token, place_));
        return fmt::format("REFUSES {}'s write: token {} is below {}",
                           words_.holder(e.token, place_), e.token.value, e.held_token.value);
    }
    std::string operator()(const events::WriteRepeated& e) const {
        return fmt::format("confirms {}'s write again{}", words_.holder(e.token, place_),
                           words_.token(e.token));
    }
    std::string operator()(const events::ReadAccepted& e) const {
        return fmt::format("answers {}'s read{}: version {}", words_.holder(e.token, place_),
                           words_.token(e.token), e.version);
    }
    std::string operator()(const events::ReadRejected& e) const {
        return fmt::format("REFUSES {}'s read: token {} is below {}",
                           words_.holder(e.token, place_), e.token.value, e.held_token.value);
    }
    std::string operator()(const events::CallAccepted& e) const {
        return fmt::format("accepts {}'s call{}", words_.holder(e.token, place_),
                           e.first ? "" : " as a repetition");
    }

    std::string operator()(const sim::ProcessStarted& e) const {
        return fmt::format("starts (start number {})", e.life);
    }
    std::string operator()(const sim::ProcessStopped& e) const {
        const auto& downs = log_.downs();
        const auto down =
            std::ranges::find_if(downs, [&](const SpanTale& d) { return d.from == place_; });
        return fmt::format(
            "{}{}", e.how == sim::CrashKind::Power ? "loses power" : "is killed",
            down != downs.end() ? " and is down " + words_.lasting(down->from, down->to) : "");
    }
    std::string operator()(const sim::Paused& e) const {
        const auto& pauses = log_.pauses();
        const auto pause =
            std::ranges::find_if(pauses, [&](const PauseTale& p) { return p.from == place_; });
        std::string text = e.strand == 0 ? "is paused " : "is partly stalled ";
        if (pause != pauses.end()) text += words_.lasting(pause->from, pause->to);
        if (e.clock == sim::ClockMode::Frozen) text += ", and its clock stops";
        return text + words_.place_in_turn(place_);
    }
    std::string operator()(const sim::Resumed& e) const {
        return e.strand == 0 ? "runs again" : "is no longer partly stalled";
    }
    std::string operator()(const sim::DeadlinePassed& e) const {
        const sim::ProcessId process = log_.process(place_);
        std::string held;
        for (const HoldTale& hold : log_.holds())
            if (hold.belief_end == place_)
                held += (held.empty() ? "" : ", ") + words_.lock(hold.lock);
        if (held.empty() && !events::is_grant_deadline(e.key)) held = "its lease";
        return fmt::format("reaches its deadline for {}{}", held.empty() ? "a lock" : held,
                           log_.still_since(process, place_) != nowhere ? " without noticing" : "");
    }
    std::string operator()(const sim::LinkWasReset& e) const {
        return fmt::format("loses its connection with {}", words_.who(e.peer));
    }
    std::string operator()(const sim::LinkHiccup& e) const {
        return fmt::format("has a hiccup on its link to {}", words_.who(e.peer));
    }
    std::string operator()(const sim::LinkTroubled& e) const {
        return fmt::format("{} {}", e.on ? "can no longer reliably reach" : "can reach again",
                           words_.who(e.peer));
    }
    std::string operator()(const sim::FaultStarted&) const {
        return "FAULT: " + words_.strike(place_);
    }
    std::string operator()(const sim::FaultEnded& e) const {
        return fmt::format("fault over: {}", words_.fault(e.fault));
    }
    std::string operator()(const sim::FaultMissed& e) const {
        return fmt::format("fault missed its target: {}", words_.fault(e.fault));
    }
    std::string operator()(const sim::AssumptionBroken& e) const {
        return "breaks an assumption: " + harness::broken_text({e.assumption, e.kind});
    }
    std::string operator()(const sim::Healed&) const { return "all faults are over"; }
    std::string operator()(const sim::Stopping&) const { return "the workers are told to finish"; }
    std::string operator()(const sim::DiskStalled& e) const {
        return e.on ? "has a disk that stops answering" : "has a disk that answers again";
    }
    std::string operator()(const sim::Probing&) const { return "a new client asks for every lock"; }
    template <class E>
    std::string operator()(const E&) const {
        return in_plain_fields();
    }

private:
    /// A rude client may use the session of another.
    std::string asker(const auto& e) const {
        return log_.client_of(e.session) == e.client ? words_.client(e.session)
                                                     : words_.who(e.client);
    }
    std::string in_plain_fields() const {
        const auto& what = log_.at(place_).what;
        if (const auto* event = std::get_if<events::Event>(&what))
            return harness::describe(words_.names(), *event);
        return harness::describe(words_.names(), std::get<sim::WorldEvent>(what));
    }

    const Phrases& words_;
    const Chronicle& log_;
    Place place_;
};

}  // namespace

std::string Phrases::text(Place place) const {
    const harness::LoggedEvent& logged = log_.at(place);
    const Speaker speaker(*this, log_, place);
    if (const auto* event = std::get_if<events::Event>(&logged.what))
        return std::visit(speaker, *event);
    if (const auto* event = std::get_if<sim::WorldEvent>(&logged.what))
        return std::visit(speaker, *event);
    if (const auto* message = std::get_if<harness::MessageLine>(&logged.what))
        return message->is_note ? message->text
                                : fmt::format("sends to {}: {}", who(message->to), message->brief);
    const auto& taken = std::get<harness::MessageTaken>(logged.what);
    if (const Place sent = log_.sending_of(taken.number); sent != nowhere)
        return fmt::format("receives from {}: {}", who(taken.from),
                           std::get<harness::MessageLine>(log_.at(sent).what).brief);
    return fmt::format("handles a message from {}", who(taken.from));
}

std::string Phrases::place_in_turn(Place place) const {
    WorkerTurns turns(log_.outcome());
    for (Place earlier = 0; earlier < place; ++earlier)
        if (log_.process(earlier) == log_.process(place)) turns.hear(log_.at(earlier));
    return turns.where(log_.process(place), log_.time(place));
}

std::string Phrases::strike(Place started) const {
    const std::uint32_t position = log_.world_event<sim::FaultStarted>(started)->fault;
    if (names_.parts_of(position).size() > 1) return fault(position);
    return fault(position, log_.process(started)) +
           (position < plan_.size() && has_place_in_turn(plan_[position]) ? place_in_turn(started)
                                                                          : "");
}

std::string Phrases::client(SessionId session) const {
    const sim::ProcessId client = log_.worker_of(session);
    return client ? who(client) : fmt::format("session {}", session.value);
}

std::string Phrases::holder(FencingToken token, Place by) const {
    const HoldTale* hold = log_.hold(token, by);
    return hold != nullptr && hold->client ? who(hold->worker) : "an unknown client";
}

std::string Phrases::when(Place place) const {
    return place == nowhere ? "the end" : text::seconds_text(log_.time(place).ns);
}

std::string Phrases::span(Duration d) {
    if (d.ns >= 0 && d.ns < 1'000'000) return span_in_seconds(d);
    return text::seconds_text(d.ns) + " s";
}

std::string Phrases::between(Place from, Place to) const {
    return span(log_.time(to) - log_.time(from));
}

std::string Phrases::lasting(Place from, Place to) const {
    if (to == nowhere) return "until the end of the run";
    return fmt::format("for {}, until {}", between(from, to), when(to));
}

std::string Phrases::listed(const std::vector<std::string>& words) {
    return in_a_sentence(words);
}

}  // namespace lockstep::repro
