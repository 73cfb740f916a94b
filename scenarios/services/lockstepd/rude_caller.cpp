#include "scenarios/services/lockstepd/rude_caller.hpp"

#include "core/base/format.hpp"
#include "scenarios/services/lockstepd/admin_desk.hpp"
#include "scenarios/services/lockstepd/rude_settings.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::services::lockstepd {

void RudeCaller::start(sim::Process& process) {
    process.spawn("rude", [this] {
        Prng& prng = process_.prng();
        if (quiet.in(scene_.settings).ns > 0) call({Verb::List});
        while (!stopping_) {
            act(LockId(1 + static_cast<std::uint32_t>(prng.below(scene_.settings.locks.size()))));
            process_.sleep(prng.between(Duration(), scene_.settings.election_max));
        }
    });
    if (crowds.in(scene_.settings)) process.spawn("crowds", [this] { keep_crowding(); });
    if (crowds.in(scene_.settings) && scene_.versions.has_both_sides)
        process.spawn("limits", [this] { keep_reaching_limits(); });
    if (watches.in(scene_.settings)) process.spawn("watches", [this] { keep_watching(); });
}

/// Follows one lock with long polls, some of which it abandons.
void RudeCaller::keep_watching() {
    Prng& prng = process_.prng();
    Call watch{Verb::Watch,
               LockId(1 + static_cast<std::uint32_t>(prng.below(scene_.settings.locks.size())))};
    while (!stopping_) {
        watch.wait = milliseconds(prng.below(4) == 0 ? 0 : scene_.times.poll.ns / million);
        const Answer answer =
            prng.below(8) == 0 ? caller_.call(watch, scene_.times.request) : call(watch);
        if (answer.ok()) watch.token = answer.token;
        process_.sleep(prng.between(Duration(), scene_.times.pause));
    }
}

/// Long enough for the server's own timeout.
Duration RudeCaller::patience() const {
    return call_timeout.in(scene_.settings) + scene_.times.request * 2;
}

void RudeCaller::act(LockId lock) {
    switch (process_.prng().below(9)) {
        case 0: {
            auto [text, status] =
                draw_bad_text(scene_.settings.locks[lock.value - 1], process_.prng());
            caller_.call({.verb = Verb::Bad, .refusal = status}, std::move(text), patience());
            return;
        }
        case 1:
            return look();
        case 2:
        case 3:
            if (process_.prng().below(4) == 0) caller_.post({Verb::Show, lock});
            call({Verb::Show, lock});
            return;
        case 4:
        case 5:
            if (revokes.in(scene_.settings) && process_.prng().below(2) == 0) return revoke(lock);
            return use_wrong_grant(lock);
        case 6:
            return change_nothing();
        default:
            // Abandoned grants must not keep the workers from their first turn, or from showing
            // that the service has recovered.
            if (scene_.claims[lock].grants.size() > 1 &&
                process_.true_now().ns < scene_.settings.faults_for.ns)
                acquire_rudely(lock);
    }
}

void RudeCaller::look() {
    Prng& prng = process_.prng();
    constexpr std::array verbs{Verb::Health, Verb::Status, Verb::Backup, Verb::List, Verb::List};
    Call ask{verbs.at(prng.below(verbs.size()))};
    const std::vector<std::string>& names = scene_.settings.locks;
    if (ask.verb == Verb::List && prng.below(2) == 0) {
        const std::string& name = names[prng.below(names.size())];
        ask.prefix = name.substr(0, name.size() - prng.below(2));
        if (prng.below(2) == 0) ask.after = names[prng.below(names.size())];
        ask.limit = 1 + prng.below(2);
    }
    // A server asks its leader for only two lists at a time.
    if (ask.verb == Verb::List && prng.below(4) == 0)
        for (int i = 0; i < 3; ++i) caller_.post(ask);
    call(ask);
}

/// Asks, as an administrator, for a change that is done already or can never be done.
void RudeCaller::change_nothing() {
    using events::ChangeKind;
    Prng& prng = process_.prng();
    const scenario::Resolved& settings = scene_.settings;
    constexpr std::array kinds{ChangeKind::Promote, ChangeKind::Remove, ChangeKind::Transfer};
    std::vector<raft::Change> changes{{kinds.at(prng.below(kinds.size())), NodeId(1'000)}};
    const NodeId server(1 + static_cast<std::uint32_t>(prng.below(settings.servers.size())));
    const Standing is = scene_.standing_of(server);
    if (is.voter_of == scene_.groups.size()) changes.push_back({ChangeKind::Promote, server});
    if (is.removed && is.member_of == 0)
        for (const ChangeKind kind : kinds) changes.push_back({kind, server});
    if (settings.operations.empty() && is.last_voter)
        changes.push_back({ChangeKind::Remove, server});
    // Every change in `changes` must be invalid, so that the cluster has to refuse it. Adding an
    // initial server a second time is invalid. Adding a spare server is valid, so skip spares.
    if (settings.operations.empty() && !settings.mixed_settings && !scene_.hosts.used() &&
        server.value <= settings.first_servers())
        changes.push_back({ChangeKind::AddLearner, server, address_of(settings, server)});
    call({.verb = Verb::Change, .change = changes[prng.below(changes.size())], .idle = true});
}

/// Tokens can be guessed. The call has the token of a live grant and another clientId, or all of a
/// grant that has ended.
void RudeCaller::use_wrong_grant(LockId lock) {
    const Claim* claim = scene_.claims.latest_grant(lock, process_.prng().below(2));
    if (claim == nullptr || !claim->ask) return;  // no call explains it if a disk has lied
    const Verb verb = process_.prng().below(2) == 0 ? Verb::Renew : Verb::Release;
    constexpr std::size_t longest_client_id = 256;  // docs/server/openapi.yaml
    const std::string stranger(process_.prng().below(4) == 0 ? longest_client_id : 1, 's');
    call({verb, lock, claim->over() ? scene_.claims[claim->ask].client : stranger, claim->token});
}

/// Takes a lock from its holder, as an operator. The grant may have ended meanwhile.
void RudeCaller::revoke(LockId lock) {
    const Claim* claim = scene_.claims.latest_grant(lock, process_.prng().below(8) == 0 ? 1 : 0);
    if (claim != nullptr && claim->reported_told &&
        process_.true_now().ns < scene_.settings.faults_for.ns)
        call({Verb::Revoke, lock, {}, claim->token});
}

/// Returns an empty text if it gets none.
std::string RudeCaller::open_session(const std::string& client) {
    Call open{Verb::Open, {}, client, {}, {}, scene_.times.lease};
    open.ask = scene_.claims.new_ask(process_.id(), open);
    return call(open).session;
}

/// Sends one key again and again: at once, after hanging up, and when the lease is nearly over.
void RudeCaller::acquire_rudely(LockId lock) {
    Prng& prng = process_.prng();
    const Duration lease = scene_.times.lease;
    Call ask{Verb::Acquire, lock, "fleet", {}, {}, lease};
    ask.key = fmt::format("{}-{:x}", process_.name(), prng.next());
    ask.ask = scene_.claims.new_ask(process_.id(), ask);
    const Duration longest = std::min(lease * 2, scene_.times.poll);
    FencingToken token;
    Answer answer;
    for (std::uint64_t left = 1 + prng.below(3); left > 0; --left) {
        if (answer.ok() && prng.below(4) == 0)
            process_.sleep(lease + prng.between(-scene_.times.request * 2, scene_.times.request));
        const bool waits = prng.below(2) == 0;
        ask.wait = milliseconds(waits ? prng.between(Duration(), longest).ns / 1'000'000 : 0);
        scene_.claims.begin(process_.id(), ask, Duration::max());
        if (prng.below(4) == 0) caller_.post(ask);
        const Duration hasty = prng.between(Duration(), ask.wait + scene_.times.request);
        answer = prng.below(3) == 0 ? caller_.call(ask, hasty) : call(ask);
        report_end(ask, answer, answer.token > token);
        token = std::max(token, answer.token);
    }
    const Call release{Verb::Release, lock, ask.client, token};
    const std::uint64_t ending = token ? prng.below(5) : 0;
    if (ending == 1) hang_up_at_grant(release);
    if (ending == 2) time_out_at_grant(release);
    // It no longer relies on its grant, so the lease need not be waited for.
    if (ending == 3 && revokes.in(scene_.settings))
        call({.verb = Verb::Revoke, .lock = lock, .token = token, .at_once = true});
    else if (ending > 2)
        call(release);
}

/// Waits behind its own grant, releases that, and hangs up while the lock passes on. Meanwhile
/// it may ask who has the lock.
void RudeCaller::hang_up_at_grant(const Call& release) {
    Prng& prng = process_.prng();
    Call ask{Verb::Acquire,      release.lock,      release.client, {}, {},
             scene_.times.lease, scene_.times.lease};
    if (prng.below(3) == 0) ask.key = fmt::format("{}-{:x}", process_.name(), prng.next());
    if (prng.below(3) == 0) ask.session = open_session(ask.client);
    ask.ask = scene_.claims.new_ask(process_.id(), ask);
    scene_.claims.begin(process_.id(), ask, Duration::max());
    const Caller::Posted waiting = caller_.post(ask);
    process_.sleep(scene_.times.request);
    caller_.post(release);
    process_.sleep(prng.between(Duration(), scene_.times.request / 4));
    caller_.hang_up(waiting);
    scene_.claims.end(ask, {}, false);
    Call read{prng.below(2) == 0 ? Verb::Show : Verb::List, ask.lock};
    if (!ask.session.empty()) read = {Verb::RenewSession, {}, ask.client, {}, ask.session};
    for (std::uint64_t left = prng.below(4); left > 0; --left) {
        caller_.post(read);
        process_.sleep(prng.between(Duration(), scene_.times.request / 8));
    }
    if (!ask.session.empty()) call({Verb::Close, {}, ask.client, {}, ask.session});
}

/// Waits behind its own grant with two calls that share a key, and releases that grant just before
/// the shorter wait ends.
void RudeCaller::time_out_at_grant(const Call& release) {
    Prng& prng = process_.prng();
    const Duration lease = scene_.times.lease;
    Call ask{Verb::Acquire, release.lock, release.client, {}, {}, lease, lease};
    ask.key = fmt::format("{}-{:x}", process_.name(), prng.next());
    ask.ask = scene_.claims.new_ask(process_.id(), ask);
    scene_.claims.begin(process_.id(), ask, Duration::max());
    caller_.post(ask);
    ask.wait = milliseconds(1 + std::min(scene_.times.request, lease / 2).ns / 1'000'000);
    caller_.post(ask);
    process_.sleep(ask.wait - prng.between(Duration(), ask.wait / 8));
    caller_.post(release);
    process_.sleep(scene_.times.request);
    scene_.claims.end(ask, {}, false);
}

/// It relies on a new grant for no longer than an instant.
void RudeCaller::report_end(const Call& ask, const Answer& answer, bool is_new) {
    Claims& claims = scene_.claims;
    const LocalTime deadline = answer.deadline(scene_.settings);
    const bool holds = is_new && process_.now() < deadline;
    const SessionId number = holds ? claims.number_of(ask.ask, answer.token) : SessionId();
    if (holds)
        claims.emit(process_.id(), ask.lock,
                    events::GrantTold{ask.lock, number, only_seq, answer.token, deadline});
    claims.end(ask, answer, holds);
    if (holds) claims.emit(process_.id(), ask.lock, events::CloseCalled{number});
}

}  // namespace lockstep::services::lockstepd
