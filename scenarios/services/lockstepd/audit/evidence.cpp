#include "scenarios/services/lockstepd/audit/evidence.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "properties/locks/endings.hpp"
#include "properties/locks/retries.hpp"
#include "properties/progress/liveness.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "scenarios/world/upgrade_plan.hpp"

#include <algorithm>
#include <sstream>
#include <variant>

namespace lockstep::kinds {
const ViolationKind false_held{Grant2, "false-held"};
const ViolationKind false_grant_end{Keep1, "false-grant-end"};
const ViolationKind renewal_unconfirmed{Quorum1, "renewal-unconfirmed"};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

using properties::PropertyId;

bool comes_from_table(const events::Event& event) {
    return [&event]<class... E>(const std::variant<E...>& /*kinds*/) {
        return (std::holds_alternative<E>(event) || ...);
    }(std::variant<events::SessionOpened, events::Granted, events::Queued, events::Refused,
                   events::Released, events::Cancelled, events::SessionEnded, events::DelayStarted,
                   events::DelayEnded, events::LeasesCheckpointed, events::CheckpointCleared>());
}

// What servers do

void Evidence::on_report(sim::ProcessId server, const node::Effects::Report& report,
                         const Entry& entry) {
    const events::Event& event = report.event;
    if (sink_ == nullptr || (!entry.first && comes_from_table(event))) return;
    // A successor may count a minimum time by itself, whatever a checkpoint says.
    const auto* inherited = std::get_if<events::LeaseInherited>(&event);
    if (inherited != nullptr && minimum_times_.contains(inherited->session)) return;
    sink_->on_server_event(server, scene_.groups.route(report.group).group, event);
    if (const auto* applied = std::get_if<events::Applied>(&event))
        on_applied(server, report.group, *applied, entry);
    else if (const auto* renewed = std::get_if<events::RenewalAnswered>(&event))
        leases_[renewed->session] = {sink_->now(), Term()};
    else if (const auto* received = std::get_if<events::RenewalReceived>(&event))
        on_renewal(server, report.group, *received);
    else if (const auto* granted = std::get_if<events::Granted>(&event))
        on_grant(server, report.group, *granted);
    else if (const auto* elected = std::get_if<events::BecameLeader>(&event))
        leads_[{server, report.group}] = elected->term;
    else if (std::holds_alternative<events::SteppedDown>(event) ||
             std::holds_alternative<events::Recovered>(event))
        leads_.erase({server, report.group});
}

void Evidence::on_minimum_time(const Call& call) {
    for (const SessionId session : sessions_in(call.session))
        minimum_times_[session] = call.at_least;
}

/// For TIME-1, a minimum time is a longer lease from the grant on. WrapperRun judges more closely
/// that it does not begin again.
void Evidence::on_grant(sim::ProcessId server, std::uint32_t group, const events::Granted& e) {
    const auto asked = minimum_times_.find(e.session);
    if (asked == minimum_times_.end()) return;
    sink_->on_server_event(
        server, scene_.groups.route(group).group,
        events::SessionOpened{e.session, Nonce(e.session.value),
                              std::max(asked->second, scene_.times.lease), server});
}

/// COST-3 allows for repeated renewals, which it knows from the events of clients.
void Evidence::on_renewal(sim::ProcessId server, std::uint32_t group,
                          const events::RenewalReceived& e) {
    if (e.session && std::exchange(leases_[e.session].renewing_in, e.term) == e.term)
        sink_->on_server_event(server, scene_.groups.route(group).group,
                               events::RenewalSent{e.session, e.sending});
}

/// A leader answers an order of its own term when it applies the order's entry.
void Evidence::on_applied(sim::ProcessId server, std::uint32_t group, const events::Applied& e,
                          const Entry& entry) {
    if (entry.is_order && leads_[{server, group}] == e.term) {
        events::Answered answered{};
        answered.applied = e.index;
        sink_->on_server_event(server, scene_.groups.route(group).group, answered);
    }
    if (!entry.first || !entry.ask ||
        std::ranges::all_of(scene_.claims[entry.ask].claims, &Claim::over))
        return;
    // The entry has the key of an acquire that holds or waits. on_claim objects to a second claim.
    sink_->checked(PropertyId::Lock6);
}

void Evidence::on_claim(const Claim& claim) {
    const Claims::Ask& ask = scene_.claims[claim.ask];
    const auto is_twin = [&claim](const Claim* other) { return other != &claim && !other->over(); };
    if (sink_ == nullptr || !claim.ask || std::ranges::none_of(ask.claims, is_twin)) return;
    sink_->violated(
        kinds::request_applied_twice, ask.caller,
        fmt::format("repeated an acquire of lock {} that held or waited already, and the "
                    "copy took effect, too",
                    name_of(claim.lock)));
}

// What callers hear

void Evidence::on_answer(sim::ProcessId caller, const Call& call, const Answer& answer,
                         sim::SimTime sent) {
    if (sink_ == nullptr || (!answer.ok() && answer.status != 409)) return;
    const Exchange exchange{caller, call, answer, sent};
    if (call.verb == Verb::RenewSession) check_session(exchange);
    if (!call.lock) return;
    if (call.verb == Verb::Renew || call.verb == Verb::Release) check_own_grant(exchange);
    if (call.verb != Verb::Acquire) return;
    check_repeated_acquire(exchange);
    if (answer.ok()) return;
    if (call.wait.ns > 0) scene_.hit("wait-timed-out");
    check_refusal(exchange);
    check_wait(exchange);
}

void Evidence::on_event(const world::Stamp& stamp, const events::Event& event) {
    if (sink_ == nullptr) return;
    if (const auto* told = std::get_if<events::GrantTold>(&event)) {
        if (const Claim* claim = scene_.claims.grant(told->lock, told->token))
            holds_[told->session] = {claim->session};
    } else if (const auto* sent = std::get_if<events::RenewalSent>(&event)) {
        const auto hold = holds_.find(sent->session);
        if (hold == holds_.end()) return;
        sim::SimTime& since = hold->second.renewing_since;
        if (since != sim::SimTime::never()) scene_.hit("renewal-retried");
        since = std::min(since, stamp.at);
    } else if (const auto* moved = std::get_if<events::DeadlineMoved>(&event)) {
        if (const auto hold = holds_.find(moved->session); hold != holds_.end())
            check_renewal(stamp.process, hold->second);
    }
}

void Evidence::counts_from(SessionId hold, sim::SimTime since) {
    const auto found = holds_.find(hold);
    if (found != holds_.end() && found->second.renewing_since != sim::SimTime::never())
        found->second.renewing_since = std::min(found->second.renewing_since, since);
}

/// While its grant lasts, an acquire with the same key gets that grant again.
void Evidence::check_repeated_acquire(const Exchange& exchange) {
    const auto& [caller, call, answer, sent] = exchange;
    const Claim* holder = scene_.claims[call.lock].holder();
    if (call.key.empty() || holder == nullptr || holder->ask != call.ask ||
        holder->granted >= sent || scene_.audit.may_be_revoked(*holder))
        return;
    scene_.hit("answer-repeated");
    sink_->checked(PropertyId::Lock6);
    if (answer.token == holder->token) return;
    sink_->violated(
        kinds::answers_disagree, caller,
        fmt::format(
            "repeated the acquire with which it holds lock {}, and got {} without its token {}",
            name_of(call.lock), answer.status, holder->token.value));
}

void Evidence::check_refusal(const Exchange& exchange) {
    const Call& call = exchange.call;
    const Claims::Lock& lock = scene_.claims[call.lock];
    sink_->checked(PropertyId::Grant2);
    if (lock.holder() != nullptr || lock.delayed || lock.changed >= exchange.sent ||
        has_ended(call.session))
        return;
    sink_->violated(
        kinds::false_held, exchange.caller,
        fmt::format("was refused lock {} with 409; in fact, the lock was free during the "
                    "whole call",
                    name_of(call.lock)));
}

/// The server times the wait. It ends the wait early if it stops, or if a shared session ends or
/// already waits for the lock.
void Evidence::check_wait(const Exchange& exchange) {
    const Call& call = exchange.call;
    if (call.wait.ns == 0 || !call.session.empty() || leave_every.in(scene_.settings).ns > 0 ||
        world::upgrade.in(scene_.settings) != world::Upgrade::None ||
        !scene_.weather.clocks_sound() || !scene_.weather.disks_honest())
        return;
    sink_->checked(PropertyId::Time4);
    const Duration waited = sink_->now() - exchange.sent;
    if (waited >= shrink(call.wait, scene_.settings.drift_bound)) return;
    sink_->violated(
        kinds::wrong_wait, exchange.caller,
        fmt::format("asked for lock {} with a maximum wait of {}, and got 409 after {}",
                    name_of(call.lock), span_in_seconds(call.wait), span_in_seconds(waited)));
}

/// Judges a renewal or release that has the token and the clientId of a grant.
void Evidence::check_own_grant(const Exchange& exchange) {
    const auto& [caller, call, answer, sent] = exchange;
    const Claim* claim = scene_.claims.grant(call.lock, call.token);
    if (claim == nullptr || claim->granted >= sent ||
        scene_.claims[claim->ask].client != call.client)
        return;
    if (call.verb == Verb::Release && claim->end == Claim::End::Released && claim->ended < sent) {
        scene_.hit("answer-repeated");
        sink_->checked(PropertyId::Lock6);
        if (answer.ok())
            sink_->violated(kinds::request_applied_twice, caller,
                            fmt::format("released lock {} (token {}) a second time, and got 200",
                                        name_of(call.lock), call.token.value));
    }
    if (answer.ok()) return;
    sink_->checked(PropertyId::Keep1);
    if (claim->over() || scene_.audit.may_be_revoked(*claim)) return;
    sink_->violated(kinds::false_grant_end, caller,
                    fmt::format("was told that it does not hold lock {} (token {}); no server had "
                                "applied the end of this grant",
                                name_of(call.lock), call.token.value));
}

void Evidence::check_session(const Exchange& exchange) {
    if (exchange.answer.ok()) return;
    sink_->checked(PropertyId::Keep1);
    if (has_ended(exchange.call.session) ||
        scene_.audit.may_be_revoked(exchange.call, exchange.sent))
        return;
    sink_->violated(
        kinds::false_session_end, exchange.caller,
        fmt::format("was told that its session {} is over; no server had applied the end "
                    "of this session",
                    exchange.call.session));
}

/// The servers' own events show whether a leader had the right to confirm a renewal. This check
/// ties each 200 to such a confirmation.
void Evidence::check_renewal(sim::ProcessId caller, Hold& hold) {
    const sim::SimTime sent = std::exchange(hold.renewing_since, sim::SimTime::never());
    if (sent == sim::SimTime::never()) return;
    sink_->checked(PropertyId::Quorum1);
    if (leases_[hold.session].confirmed >= sent) return;
    sink_->violated(kinds::renewal_unconfirmed, caller,
                    fmt::format("got 200 for a renewal that it sent at {}; no leader had confirmed "
                                "that lease with a majority since then",
                                span_in_seconds({sent.ns})));
}

/// A sessionId lists one session of each group, and is over as soon as any of them is.
bool Evidence::has_ended(const std::string& shared_session) const {
    std::istringstream numbers(shared_session);
    for (SessionId id; numbers >> id.value; numbers.ignore()) {
        const Claims::Session* session = scene_.claims.session(id);
        if (session == nullptr || session->ended != sim::SimTime::never()) return true;
    }
    return false;
}

const std::string& Evidence::name_of(LockId lock) const {
    return scene_.settings.locks[lock.value - 1];
}

}  // namespace lockstep::services::lockstepd
