#include "tools/repro/explain/chronicle.hpp"

#include <algorithm>
#include <type_traits>
#include <variant>

namespace lockstep::repro {

Chronicle::Chronicle(const harness::Outcome& outcome) : outcome_(outcome) {
    properties::RunState state(properties::RunState::EndedHolds::Kept);
    for (Place place = 0; place < outcome.log.size(); ++place) {
        const auto& [time, who, what, group, worker] = outcome.log[place];
        const auto hear = [&](const auto& event) {
            ordinals_.push_back(place);
            state.on({{time, who, place}, group}, event);
            std::visit([&](const auto& e) { on(place, e); }, event);
        };
        if (const auto* elected = event<events::BecameLeader>(place))
            leaders_.push_back({who, elected->term, place, nowhere,
                                state.failover_from(group, who, elected->term)});
        if (const auto* event = std::get_if<events::Event>(&what)) {
            workers_.hear(worker, group, *event);
            hear(*event);
        } else if (const auto* world = std::get_if<sim::WorldEvent>(&what)) {
            hear(*world);
        } else if (const auto* message = std::get_if<harness::MessageLine>(&what)) {
            if (!message->is_note) sendings_.emplace_back(message->number, place);
        }
    }
    // A duplicate has the number of its original. Sorting puts the first sending first, and
    // `sending_of` returns that one.
    std::sort(sendings_.begin(), sendings_.end());
    for (auto& [id, session] : sessions_) {
        const Place first = std::min(session.opened, session.told);
        session.worker = workers_.of(session.client, id, first < size() ? at(first).group : 0);
    }
    add_holds(state);
}

/// The ordinals in the state's stamps are places.
void Chronicle::add_holds(const properties::RunState& state) {
    const auto place_of = [](const auto& stamp) { return stamp ? stamp->ordinal : nowhere; };
    for (const auto& [key, hold] : state.holds()) {
        const Place noticed = hold.told && hold.at_client ? hold.at_client.stamp.ordinal : nowhere;
        const sim::ProcessId client = hold.client ? hold.client : client_of(hold.session);
        holds_.push_back({hold.lock, hold.session, hold.token, client, place_of(hold.granted),
                          place_of(hold.told),
                          hold.at_service ? hold.at_service.stamp.ordinal : nowhere,
                          std::min(place_of(hold.suspended), noticed), noticed,
                          workers_.of(client, hold.session, hold.group)});
    }
    std::ranges::sort(holds_, {}, &HoldTale::began);
    for (std::size_t i = 0; i < holds_.size(); ++i) holds_of_[holds_[i].session].push_back(i);
}

sim::SimTime Chronicle::time(Place place) const {
    if (place < size()) return at(place).at;
    return size() == 0 ? sim::SimTime{} : outcome_.log.back().at;
}

Place Chronicle::of_ordinal(std::uint64_t ordinal) const {
    return ordinal == 0 || ordinal > ordinals_.size() ? nowhere : ordinals_[ordinal - 1];
}

Place Chronicle::last_by(sim::SimTime time) const {
    const auto after = std::ranges::upper_bound(outcome_.log, time, {}, &harness::LoggedEvent::at);
    if (after == outcome_.log.begin()) return nowhere;
    return static_cast<Place>(after - outcome_.log.begin()) - 1;
}

const SessionTale* Chronicle::session(SessionId id) const {
    const auto found = sessions_.find(id);
    return found != sessions_.end() ? &found->second : nullptr;
}

const std::vector<std::size_t>& Chronicle::holds_of(SessionId id) const {
    static const std::vector<std::size_t> none;
    const auto found = holds_of_.find(id);
    return found != holds_of_.end() ? found->second : none;
}

Place Chronicle::sending_of(std::uint64_t message) const {
    const auto found =
        std::lower_bound(sendings_.begin(), sendings_.end(), message,
                         [](const auto& sending, std::uint64_t n) { return sending.first < n; });
    return found != sendings_.end() && found->first == message ? found->second : nowhere;
}

const HoldTale* Chronicle::hold(FencingToken token, Place before, LockId lock) const {
    const HoldTale* last = nullptr;
    for (const HoldTale& hold : holds_) {
        if (hold.token != token || (lock && hold.lock != lock)) continue;
        if (hold.began() <= before) last = &hold;
    }
    return last;
}

std::string Chronicle::eviction(Place ended) const {
    const harness::MessageLine* why = note(ended - 1, world::NoteKind::Eviction);
    return why != nullptr && event<events::SessionEnded>(ended) != nullptr ? why->text : "";
}

sim::ProcessId Chronicle::client_of(SessionId id) const {
    const SessionTale* tale = session(id);
    return tale != nullptr ? tale->client : sim::ProcessId();
}

sim::ProcessId Chronicle::worker_of(SessionId id) const {
    const SessionTale* tale = session(id);
    return tale != nullptr ? tale->worker : sim::ProcessId();
}

sim::ProcessId Chronicle::actor(Place place) const {
    const auto* deadline = world_event<sim::DeadlinePassed>(place);
    return deadline != nullptr ? workers_.of(process(place), SessionId(deadline->key), 0)
                               : at(place).actor();
}

const LeaderTale* Chronicle::leader_at(Place place) const {
    const LeaderTale* best = nullptr;
    for (const LeaderTale& leader : leaders_) {
        if (leader.from > place || leader.to <= place) continue;
        if (best == nullptr || best->term < leader.term) best = &leader;
    }
    return best;
}

bool Chronicle::elected_between(Place from, Place to) const {
    return std::ranges::any_of(
        leaders_, [&](const LeaderTale& leader) { return from < leader.from && leader.from < to; });
}

Place Chronicle::still_since(sim::ProcessId process, Place place) const {
    for (const SpanTale& down : downs_)
        if (down.process == process && down.from <= place && place < down.to) return down.from;
    for (const PauseTale& pause : pauses_)
        if (pause.process == process && pause.strand == 0 && pause.from <= place &&
            place < pause.to)
            return pause.from;
    return nowhere;
}

RenewalTale& Chronicle::renewal(SessionTale& session, SendingNo sending) {
    for (auto r = session.renewals.rbegin(); r != session.renewals.rend(); ++r)
        if (r->sending == sending) return *r;
    RenewalTale renewal;
    renewal.sending = sending;
    return session.renewals.emplace_back(renewal);
}

// Servers

void Chronicle::on(Place place, const events::SteppedDown&) {
    for (LeaderTale& leader : leaders_)
        if (leader.server == process(place) && leader.to == nowhere) leader.to = place;
}
void Chronicle::on(Place place, const events::SessionOpened& e) {
    SessionTale& session = sessions_[e.session];
    session.id = e.session;
    session.client = e.client;
    session.ttl = e.ttl;
    session.opened = place;
    const auto sent = openings_.find({e.client, e.nonce});
    if (sent != openings_.end()) session.open_sent = sent->second;
}
void Chronicle::on(Place place, const events::RenewalReceived& e) {
    RenewalTale& tale = renewal(sessions_[e.session], e.sending);
    if (tale.answered != nowhere) return;
    tale.received = place;
    tale.server = process(place);
}
void Chronicle::on(Place place, const events::RenewalAnswered& e) {
    SessionTale& session = sessions_[e.session];
    RenewalTale& tale = renewal(session, e.sending);
    if (tale.answered != nowhere) return;
    if (tale.server != process(place)) tale.received = nowhere;
    tale.answered = place;
    tale.server = process(place);
    tale.term = e.term;
}
void Chronicle::on(Place place, const events::ExpiryProposed& e) {
    sessions_[e.session].proposals.push_back({place, process(place), e.term, e.index});
}
void Chronicle::on(Place place, const events::SessionEnded& e) {
    SessionTale& session = sessions_[e.session];
    session.ended = place;
    session.reason = e.reason;
    session.end_term = e.term;
    session.end_index = e.index;
}

// Clients

void Chronicle::on(Place place, const events::OpenSent& e) {
    openings_.emplace(std::pair(process(place), e.nonce), place);
}
void Chronicle::on(Place place, const events::SessionTold& e) {
    SessionTale& session = sessions_[e.session];
    session.id = e.session;
    session.client = process(place);
    if (session.told == nowhere) session.told = place;
    const auto sent = openings_.find({process(place), e.nonce});
    if (sent != openings_.end() && session.open_sent == nowhere) session.open_sent = sent->second;
}
void Chronicle::on(Place place, const events::RenewalSent& e) {
    SessionTale& session = sessions_[e.session];
    if (!session.client) session.client = process(place);
    RenewalTale& tale = renewal(session, e.sending);
    if (tale.sent == nowhere) tale.sent = place;
}
/// Some services do not report sessions. For them, this event tells which client has the session.
void Chronicle::on(Place place, const events::AcquireCalled& e) {
    SessionTale& session = sessions_[e.session];
    session.id = e.session;
    if (!session.client) session.client = process(place);
}
void Chronicle::on(Place place, const events::GrantTold& e) {
    SessionTale& session = sessions_[e.session];
    session.id = e.session;
    if (!session.client) session.client = process(place);
}

// The world

void Chronicle::on(Place place, const sim::Paused& e) {
    pauses_.push_back({process(place), place, nowhere, e.strand, e.clock});
}
void Chronicle::on(Place place, const sim::Resumed& e) {
    for (PauseTale& pause : pauses_)
        if (pause.process == process(place) && pause.strand == e.strand && pause.to == nowhere)
            pause.to = place;
}
void Chronicle::on(Place place, const sim::ProcessStarted&) {
    for (SpanTale& down : downs_)
        if (down.process == process(place) && down.to == nowhere) down.to = place;
}
void Chronicle::on(Place place, const sim::ProcessStopped&) {
    const sim::ProcessId who = process(place);
    downs_.push_back({who, place});
    for (LeaderTale& leader : leaders_)
        if (leader.server == who && leader.to == nowhere) leader.to = place;
}
/// A model's session can go on after a grace period. For a session that Lockstep's own servers have
/// opened, a passed deadline is final.
void Chronicle::on(Place, const events::DeadlineMoved& e) {
    const auto session = sessions_.find(e.session);
    if (session != sessions_.end() && session->second.opened == nowhere)
        session->second.passed = nowhere;
}
void Chronicle::on(Place place, const sim::DeadlinePassed& e) {
    const auto session = sessions_.find(SessionId(e.key));
    if (session != sessions_.end() && session->second.client == process(place))
        session->second.passed = place;
}
void Chronicle::on(Place place, const sim::FaultStarted& e) {
    faults_.push_back({process(place), place, nowhere, {}, e.fault});
}
void Chronicle::on(Place place, const sim::FaultEnded& e) {
    for (SpanTale& fault : faults_)
        if (fault.fault == e.fault && fault.to == nowhere) fault.to = place;
}
void Chronicle::on(Place place, const sim::LinkTroubled& e) {
    if (e.on) return troubles_.push_back({process(place), place, nowhere, e.peer});
    for (SpanTale& trouble : troubles_)
        if (trouble.process == process(place) && trouble.peer == e.peer && trouble.to == nowhere)
            trouble.to = place;
}
void Chronicle::on(Place place, const sim::AssumptionBroken&) {
    broken_.push_back(place);
}
void Chronicle::on(Place place, const sim::Healed&) {
    healed_ = place;
}

}  // namespace lockstep::repro
