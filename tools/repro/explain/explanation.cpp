#include "tools/repro/explain/explanation.hpp"

#include "core/base/format.hpp"
#include "harness/verdict/tally.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/facts/property_traits.hpp"
#include "properties/facts/violation_kind.hpp"
#include "sim/fault_parts.hpp"
#include "tools/repro/explain/causality.hpp"
#include "tools/repro/explain/lost_grant.hpp"
#include "tools/repro/explain/one_group.hpp"
#include "tools/repro/explain/overload.hpp"
#include "tools/repro/explain/tell_background.hpp"
#include "tools/repro/explain/tell_versions.hpp"
#include "tools/repro/explain/traces/traces.hpp"
#include "tools/repro/explain/versions.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

namespace lockstep::repro {
namespace {

using properties::PropertyId;

constexpr std::size_t most_steps = 10;
constexpr std::size_t least_steps = 6;

void tell_family(Telling& t) {
    using properties::Topic;
    switch (properties::traits_of(t.violation.id).topic) {
        case Topic::Elections:
            return tell_elections(t);
        case Topic::Logs:
            return tell_logs(t);
        case Topic::Storage:
            return tell_storage(t);
        case Topic::Members:
            return tell_facts(t);
        case Topic::Quorum:
            return tell_quorum(t);
        case Topic::Grants:
            return tell_grants(t);
        case Topic::EarlyEnd:
            return tell_early_end(t);
        case Topic::LateAct:
            return tell_late_act(t);
        case Topic::Resource:
            return tell_stale_write(t);
        case Topic::Beliefs:
            return tell_belief(t);
        case Topic::Answers:
            return tell_evidence(t);
        case Topic::Progress:
            return tell_liveness(t);
        case Topic::Timers:
            return tell_timing(t);
        case Topic::Effort:
            return tell_effort(t);
        case Topic::OwnReport:
            return tell_objection(t);
    }
}

/// Decides whether a record of the log matters for the explanation. It matters if events of its
/// kind can be decisive, and if it concerns the processes, sessions or locks in focus.
class Relevance {
public:
    explicit Relevance(const Telling& t) : t_(t) {}

    bool operator()(Place place) const {
        const harness::LoggedEvent& logged = t_.log.at(place);
        process_ = logged.process;
        if (const auto* event = std::get_if<events::Event>(&logged.what))
            return std::visit([this](const auto& e) { return matters(e); }, *event);
        if (const auto* event = std::get_if<sim::WorldEvent>(&logged.what))
            return std::visit([this](const auto& e) { return matters(e); }, *event);
        return false;
    }

private:
    bool ours(SessionId session) const { return t_.focus.sessions.contains(session); }
    bool ours(LockId lock) const { return t_.focus.locks.contains(lock); }
    bool ours(LockId lock, FencingToken token) const {
        return ours(lock) && (t_.focus.tokens.empty() || t_.focus.tokens.contains(token));
    }
    bool ours(sim::ProcessId process) const {
        const auto& all = t_.focus.processes;
        return std::ranges::contains(all, process);
    }
    bool is_server(sim::ProcessId process) const {
        const auto& kinds = t_.log.outcome().process_kinds;
        return process && process.value <= kinds.size() &&
               kinds[process.value - 1] == sim::ProcessKind::Server;
    }

    bool matters(const events::BecameLeader&) const { return true; }
    bool matters(const events::SteppedDown&) const { return true; }
    bool matters(const events::SessionOpened& e) const { return ours(e.session); }
    bool matters(const events::SessionEnded& e) const { return ours(e.session); }
    bool matters(const events::ExpiryProposed& e) const { return ours(e.session); }
    bool matters(const events::LeaseInherited& e) const { return ours(e.session); }
    bool matters(const events::RenewalSent& e) const { return ours(e.session); }
    bool matters(const events::RenewalReceived& e) const { return ours(e.session); }
    bool matters(const events::RenewalAnswered& e) const { return ours(e.session); }
    bool matters(const events::DeadlineMoved& e) const { return ours(e.session); }
    bool matters(const events::Granted& e) const { return ours(e.lock, e.token); }
    bool matters(const events::Released& e) const { return ours(e.lock, e.token); }
    bool matters(const events::HoldEnded& e) const { return ours(e.lock, e.token); }
    bool matters(const events::DelayStarted& e) const { return ours(e.lock); }
    bool matters(const events::DelayEnded& e) const { return ours(e.lock); }
    bool matters(const events::GrantTold& e) const { return ours(e.lock, e.token); }
    bool matters(const events::LossTold& e) const { return ours(e.lock, e.token); }
    bool matters(const events::ReleaseCalled& e) const { return ours(e.lock, e.token); }
    bool matters(const events::MayActAsked& e) const {
        return ours(e.lock) && t_.focus.tokens.contains(e.token);
    }
    bool matters(const events::WriteSent& e) const { return t_.focus.tokens.contains(e.token); }
    bool matters(const events::WriteAccepted& e) const { return t_.focus.tokens.contains(e.token); }
    bool matters(const events::WriteRejected& e) const { return t_.focus.tokens.contains(e.token); }
    bool matters(const events::ReadAccepted& e) const { return t_.focus.tokens.contains(e.token); }
    bool matters(const events::ReadRejected& e) const { return t_.focus.tokens.contains(e.token); }
    bool matters(const events::StorageRefused&) const { return true; }
    bool matters(const events::StorageFailed&) const { return true; }
    bool matters(const sim::Paused&) const { return ours(process_) || is_server(process_); }
    bool matters(const sim::Resumed&) const { return ours(process_) || is_server(process_); }
    bool matters(const sim::ProcessStarted& e) const {
        return e.life > 1 && (ours(process_) || is_server(process_));
    }
    bool matters(const sim::ProcessStopped&) const { return ours(process_) || is_server(process_); }
    bool matters(const sim::FaultStarted&) const { return ours(process_) || is_server(process_); }
    bool matters(const sim::AssumptionBroken&) const { return true; }
    bool matters(const sim::DeadlinePassed& e) const {
        return ours(process_) && (events::is_grant_deadline(e.key) || ours(SessionId(e.key)));
    }
    template <class E>
    bool matters(const E&) const {
        return false;
    }

    const Telling& t_;
    mutable sim::ProcessId process_;
};

/// Selects the steps to show. A higher rank wins; of equal ranks, the later step wins.
std::vector<Place> shown_steps(const Telling& t) {
    std::vector<std::pair<Rank, Place>> ranked;
    for (const auto& [place, step] : t.steps)
        if (place != t.at) ranked.emplace_back(step.rank, place);
    std::sort(ranked.rbegin(), ranked.rend());
    std::size_t wanted = 0;
    for (const auto& [rank, place] : ranked)
        if (rank >= Rank::Linked) ++wanted;
    wanted = std::clamp(wanted, least_steps - 1, most_steps - 1);
    if (ranked.size() > wanted) ranked.resize(wanted);
    std::vector<Place> shown;
    for (const auto& [rank, place] : ranked) shown.push_back(place);
    std::sort(shown.begin(), shown.end());
    return shown;
}

/// Joins steps of one process at the same instant into one step. Faults, messages and the
/// decisive step stay alone.
void merge_twins(Telling& t, std::vector<Place>& shown) {
    for (std::size_t i = 1; i < shown.size();) {
        const Place a = shown[i - 1];
        const Place b = shown[i];
        const bool twins = t.log.time(a) == t.log.time(b) && t.log.actor(a) == t.log.actor(b);
        const bool marked = t.decisive == a || t.decisive == b;
        const auto stands_alone = [&](Place place) {
            const auto* line = std::get_if<harness::MessageLine>(&t.log.at(place).what);
            return (line != nullptr && !line->is_note) ||
                   t.log.world_event<sim::FaultStarted>(place) ||
                   t.log.world_event<sim::LinkHiccup>(place);
        };
        if (!twins || marked || stands_alone(a) || stands_alone(b)) {
            ++i;
            continue;
        }
        std::string& text = t.steps[b].text;
        text = t.steps[a].text + ", and " + text;
        shown.erase(shown.begin() + static_cast<std::ptrdiff_t>(i) - 1);
    }
}

/// Removes duplicate start events of a network partition from `shown`. A partition can consist of
/// several faults, and each would print the same line.
void merge_parts_of_partitions(Telling& t, std::vector<Place>& shown) {
    std::set<std::size_t> told;
    for (const Place place : shown)
        if (const auto* started = t.log.world_event<sim::FaultStarted>(place);
            started != nullptr && place == t.decisive)
            told.insert(t.words.names().parts_of(started->fault).begin);
    std::erase_if(shown, [&](Place place) {
        const auto* started = t.log.world_event<sim::FaultStarted>(place);
        if (started == nullptr || place == t.decisive) return false;
        const sim::FaultParts parts = t.words.names().parts_of(started->fault);
        return parts.size() > 1 && !told.insert(parts.begin).second;
    });
}

/// If the violation is a lease that ended early, appends its consequence to the explanation: a
/// second client got the lock.
void add_second_holder(const Telling& t, Explanation& told) {
    if (properties::traits_of(t.violation.id).topic != properties::Topic::EarlyEnd) return;
    const auto& reports = t.log.outcome().reports;
    const auto overlap =
        std::ranges::find(reports, properties::PropertyId::Belief1, &properties::Report::id);
    if (overlap == reports.end() || !overlap->first) return;
    for (Place place = t.at + 1; place < t.log.size() && t.log.time(place) <= overlap->first->at;
         ++place) {
        const auto* grant = t.log.event<events::GrantTold>(place);
        if (grant == nullptr || t.log.time(place) != overlap->first->at) continue;
        told.story.push_back({t.log.time(place), t.log.process(place),
                              t.words.text(place) + ": two holders at once", false, place, false,
                              t.log.actor(place)});
        return;
    }
}

/// A client's timer can report a loss just before the simulator reports the deadline that caused
/// it. Tells both in one step, with the cause first.
void put_deadlines_first(Telling& t, std::vector<Place>& shown) {
    for (const Place told : std::vector(shown)) {
        const auto* loss = t.log.event<events::LossTold>(told);
        if (loss == nullptr || loss->reason != events::LossReason::DeadlinePassed) continue;
        const auto passed = std::ranges::find_if(shown, [&](Place place) {
            const auto* deadline = t.log.world_event<sim::DeadlinePassed>(place);
            return place > told && deadline != nullptr &&
                   t.log.process(place) == t.log.process(told) &&
                   (deadline->key == loss->session.value ||
                    deadline->key == events::grant_deadline_key(loss->lock, loss->token));
        });
        if (passed == shown.end()) continue;
        t.steps[told].text.insert(0, "reaches its deadline, and ");
        if (t.decisive == *passed) t.decisive = told;
        shown.erase(passed);
    }
}

/// If a step frees a lock and the story skips the next grant, the lock seems to stay free. So that
/// step names the next holder.
void name_next_holders(Telling& t, const std::vector<Place>& shown) {
    const auto is_shown = [&](Place place) {
        return place == t.at || std::ranges::contains(shown, place);
    };
    const auto& holds = t.log.holds();
    for (auto hold = holds.begin(); hold != holds.end(); ++hold) {
        if (!t.focus.locks.contains(hold->lock) || !is_shown(hold->freed)) continue;
        const auto next = std::find_if(hold + 1, holds.end(), [&](const HoldTale& later) {
            return later.lock == hold->lock && hold->freed < later.granted && later.granted <= t.at;
        });
        if (next == holds.end() || is_shown(next->granted) || is_shown(next->told)) continue;
        const bool at_once = t.log.time(next->granted) == t.log.time(hold->freed);
        t.steps[hold->freed].text += fmt::format(
            "; {} gets {}{}{}", t.words.client(next->session), t.words.lock(next->lock),
            at_once ? "" : " at " + t.words.when(next->granted), t.words.token(next->token));
    }
}

bool is_renewal(const Chronicle& log, Place place) {
    return log.event<events::RenewalSent>(place) != nullptr ||
           log.event<events::RenewalReceived>(place) != nullptr ||
           log.event<events::RenewalAnswered>(place) != nullptr ||
           log.event<events::DeadlineMoved>(place) != nullptr;
}

/// True for routine records: messages, checks of a hold, reads and writes.
bool is_routine(const Chronicle& log, Place place) {
    if (const auto* message = std::get_if<harness::MessageLine>(&log.at(place).what))
        return !message->is_note;
    return log.event<events::MayActAsked>(place) != nullptr ||
           log.event<events::WriteSent>(place) != nullptr ||
           log.event<events::WriteAccepted>(place) != nullptr ||
           log.event<events::ReadAccepted>(place) != nullptr;
}

/// Keeps only the last 60 routine records of the chain. Steps of the story always stay.
void thin_out(const Telling& t, std::vector<std::size_t>& chain) {
    constexpr std::size_t kept = 60;
    std::size_t routine = 0;
    for (std::size_t i = chain.size(); i-- > 0;) {
        if (t.steps.contains(chain[i]) || !is_routine(t.log, chain[i])) continue;
        if (++routine > kept) chain.erase(chain.begin() + static_cast<std::ptrdiff_t>(i));
    }
}

/// Returns what led to the violation: the steps of the story, the relevant records in the causal
/// past, and the messages behind them. A renewal that is no step of the story was harmless.
std::vector<std::size_t> chain_of(const Telling& t, const Causality& causes, Place begins) {
    std::vector<std::size_t> chain;
    const std::vector<bool> past = causes.past_of(t.at);
    const Relevance relevant(t);
    for (Place place = begins; place <= t.at && place < t.log.size(); ++place) {
        const bool told = t.steps.contains(place);
        if (!told && (!past[place] || !relevant(place) || is_renewal(t.log, place))) continue;
        chain.push_back(place);
        const Place message = causes.message_behind(place);
        if (message != nowhere && message >= begins) chain.push_back(message);
    }
    thin_out(t, chain);
    std::sort(chain.begin(), chain.end());
    chain.erase(std::unique(chain.begin(), chain.end()), chain.end());
    // The violation must come last.
    std::erase(chain, t.at);
    if (t.at < t.log.size()) chain.push_back(t.at);
    return chain;
}

std::string capital(std::string text) {
    if (!text.empty())
        text[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(text[0])));
    return text;
}

std::string sentence(std::string text) {
    if (text.empty()) return text;
    // Does not capitalise the text: it may begin with a name.
    const char last = text.back();
    return last == '.' ? text : text + ".";
}

/// Returns where the assumption that excuses the violation was first broken, or `nowhere`.
Place excusing_break(const Telling& t) {
    const auto& need = t.violation.excused_by;
    if (!need) return nowhere;
    for (const Place place : t.log.broken()) {
        const auto* broken = t.log.world_event<sim::AssumptionBroken>(place);
        if (broken->assumption == need->assumption && broken->kind == need->kind) return place;
    }
    return nowhere;
}

/// Says what excuses the violation, and for an assumption what broke it, and when. Returns an empty
/// string if nothing excuses the violation.
std::string excuse(const Telling& t) {
    const auto& need = t.violation.excused_by;
    if (!need) return harness::excuse_text(t.violation);
    std::string text =
        fmt::format("the assumption {} for {}s, which {} needs, was broken",
                    properties::to_string(need->assumption), properties::to_string(need->kind),
                    properties::code_of(t.violation.id));
    const Place place = excusing_break(t);
    if (place == nowhere) return text;
    text += " at " + t.words.when(place);
    for (const SpanTale& fault : t.log.faults())
        if (fault.from <= place && t.log.time(fault.from) == t.log.time(place))
            return text +
                   fmt::format(" by the fault \"{}\"", t.words.fault(fault.fault, fault.process));
    return t.log.process(place) ? text + " by " + t.words.who(place) : text;
}

/// A server that reads its messages late may be the reason why a time limit has passed.
void tell_lagging_inbox(Telling& t) {
    for (Place place = std::min(t.at + 1, t.log.size()); place-- > 0;) {
        if (t.violation.at - t.log.time(place) > t.settings.live1_bound()) return;
        const harness::MessageLine* note = t.log.note(place, world::NoteKind::Lag);
        if (note == nullptr) continue;
        t.step(place, Rank::Needed);
        add_fact(t,
                 fmt::format("At {}, {} {}.", t.words.when(place), t.words.who(place), note->text));
        return;
    }
}

std::string facts_of_cause(const Telling& t) {
    // If `harm` is a general sentence, the reader does not know the evidence yet. So it comes
    // first.
    const bool evidence_first =
        t.broke != t.harm && (t.pivot.empty() || t.broke == t.violation.evidence);
    std::string text = evidence_first
                           ? sentence(t.broke == t.violation.evidence ? capital(t.broke) : t.broke)
                           : "";
    add_sentence(text, sentence(t.pivot));
    return text;
}

/// Says what went wrong, and which kind of bug it looks like. The story has the details.
std::string cause_of(const Telling& t) {
    const std::string text = facts_of_cause(t);
    std::string next;
    if (t.violation.excuse &&
        row_of(*t.violation.excuse).kind == properties::ExcuseKind::TightSettings)
        next = "The settings may be too tight: " + sentence(excuse(t));
    else if (t.violation.is_excused())
        next = "The violation is excused: " + sentence(excuse(t));
    else if (t.delay_explains)
        next = "That delay can explain the failure.";
    else if (!t.looks_like.empty())
        next = fmt::format("It looks like {}.", t.looks_like);
    else
        next = "Lockstep does not know the cause.";
    return text + (text.empty() ? "" : " ") + next;
}

/// If the story is too short, adds relevant records from the causal past, the latest first.
void fill_up(Telling& t, const Causality& causes) {
    std::size_t told = 0;
    for (const auto& [place, step] : t.steps)
        if (step.rank >= Rank::Linked) ++told;
    if (told >= least_steps || t.log.size() == 0) return;
    const std::vector<bool> past = causes.past_of(t.at);
    const Relevance relevant(t);
    std::size_t room = least_steps - std::min(told, least_steps);
    for (Place place = t.at; place-- > 0 && room > 0;) {
        if (!past[place] || !relevant(place) || t.steps.contains(place)) continue;
        t.step(place, Rank::Helpful);
        --room;
    }
}

/// Returns true if the story is complete, and needs no background.
bool tell_service(Telling& t, const Causality& causes) {
    const properties::Violation& violation = t.violation;
    const properties::ViolationKind* kind = find_kind(violation);
    // Checkers of version 0.1.0 name no kinds. All kinds of LIN-1 get the same explanation.
    if ((kind != nullptr && kind->fits_topic) || violation.kind.empty() ||
        violation.id == PropertyId::Lin1 || !judged_by_events(violation.id)) {
        tell_family(t);
        if (t.by_event) blame_false_grant(t);
    } else if (!tell_own_kind(t) && !tell_replica_kind(t)) {
        tell_facts(t);
    }
    if (tell_lost_grant(t)) {
        t.step(excusing_break(t), Rank::Needed);
        return true;
    }
    tell_missing_renewal(t);
    tell_requests(t);
    const properties::Concern concern = properties::traits_of(violation.id).concern;
    if (concern == properties::Concern::Availability || concern == properties::Concern::Liveness)
        tell_lagging_inbox(t);
    if (concern != properties::Concern::Safety) tell_overload(t);
    show_relied_on(t);
    tell_successor(t, causes);
    t.step(excusing_break(t), Rank::Needed);
    fill_up(t, causes);
    return false;
}

std::string due_text(const Telling& t) {
    if (!t.ending.empty()) return t.ending;
    return fmt::format("{}: the time limit has passed, and the promise was not kept",
                       properties::code_of(t.violation.id));
}

}  // namespace

Explanation tell_events(const harness::Outcome& outcome, const scenario::Resolved& settings,
                        const properties::Violation& violation) {
    std::optional<harness::Outcome> of_group;
    if (violation.group) of_group = seen_by_group(outcome, *violation.group);
    const Chronicle log(of_group ? *of_group : outcome);
    const Phrases words(log, settings);
    Telling t(log, settings, words, violation);
    Explanation out;
    out.property = violation.id;
    out.at = violation.at;
    out.begins = violation.at;
    out.harm = violation.evidence;
    out.cause = violation.evidence;
    out.versions = versions_text(outcome, settings);
    if (log.size() == 0) return out;
    const Causality causes(log);
    const harness::WorkerFailure* of_worker = tell_worker(t);
    const bool is_complete = of_worker != nullptr || tell_service(t, causes);
    auto shown = shown_steps(t);
    if (!is_complete)
        for (const std::vector<Place>& more : {tell_delays(t), tell_decisions(t)})
            shown.append_range(more);
    std::sort(shown.begin(), shown.end());
    shown.erase(std::unique(shown.begin(), shown.end()), shown.end());
    for (auto& [place, step] : t.steps)
        if (step.text.empty()) step.text = words.text(place);
    t.step(t.at, Rank::Needed);
    if (!t.by_event) t.steps[t.at].text = due_text(t);
    if (t.steps[t.at].text.empty()) t.steps[t.at].text = words.text(t.at);
    if (t.decisive == nowhere && t.by_event) t.decide(t.at);
    put_deadlines_first(t, shown);
    name_next_holders(t, shown);
    merge_parts_of_partitions(t, shown);
    merge_twins(t, shown);
    shown.push_back(t.at);
    for (const Place place : shown)
        out.story.push_back(
            {log.time(place), log.process(place), t.steps[place].text, place == t.decisive, place,
             t.steps[place].tells_delay || log.world_event<sim::FaultStarted>(place) != nullptr,
             log.actor(place)});
    // If the violation was found because a time limit had passed, no process caused it.
    if (!t.by_event) {
        out.story.back().process = sim::ProcessId();
        out.story.back().at = violation.at;
    }
    add_second_holder(t, out);
    out.begins = out.story.front().at;
    if (const std::string_view harm = harm_of(violation);
        t.harm == violation.evidence && !harm.empty() && of_worker == nullptr) {
        t.broke = violation.evidence;
        t.harm = harm;
    }
    out.harm = t.harm.empty() ? violation.evidence : t.harm;
    out.cause = of_worker != nullptr ? of_worker->cause : cause_of(t);
    out.looks_like = violation.is_excused() ? excuse(t) : t.looks_like;
    if (of_worker == nullptr && !violation.is_excused())
        tell_versions(log, words, settings, facts_of_cause(t), out);
    // No event tells what the store of a user's worker did.
    if (settings.workload.worker.empty()) out.fencing = t.fencing;
    out.processes = t.focus.processes;
    out.locks = std::vector(t.focus.locks.begin(), t.focus.locks.end());
    out.chain = chain_of(t, causes, shown.front());
    return out;
}

}  // namespace lockstep::repro
