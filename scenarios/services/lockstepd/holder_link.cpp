#include "scenarios/services/lockstepd/holder_link.hpp"

#include "core/holder/schedule.hpp"
#include "scenarios/plan/age.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace lockstep::services::lockstepd {
namespace {

holder::Answer for_holder(const Answer& answer) {
    using Kind = holder::Answer::Kind;
    switch (answer.status) {
        case 200:
            return {Kind::Yes,
                    answer.session,
                    answer.token,
                    answer.valid_for,
                    {answer.locks.begin(), answer.locks.end()},
                    answer.holder,
                    answer.value};
        case 409:
            return {Kind::No};
        case 429:
        case 503:
            return {Kind::NotNow};
        case 504:
            return {Kind::Unknown};
        default:
            return {Kind::Rejected};
    }
}

}  // namespace

holder::Terms terms_for(const sim::Process& process, const Scene& scene, std::string key) {
    return {.servers = scene.groups[0].directory.servers.size(),
            .lease = scene.times.lease,
            .grace = holder::margin_of(scene.times.lease),
            .timeout = scene.times.patience,
            .longest_wait = scene.times.poll,
            .drift_bound = scene.settings.drift_bound,
            .key = std::move(key),
            .renew_every = scene.settings.renew_every,
            .counters_from = scenario::Age(scene.settings).counters(process.id(), process.life())};
}

HolderLink::HolderLink(sim::Process& process, Scene& scene, std::string client,
                       holder::Machine& machine, Owner& owner)
    : process_(process),
      scene_(scene),
      client_(std::move(client)),
      machine_(machine),
      owner_(owner),
      first_server_(process.prng().below(scene.groups[0].directory.servers.size())) {
    if (!scene.versions.has_both_sides) return;
    if (const Version own = scene.versions.version_of(process.id()); own.has_client())
        version_ = own;
}

void HolderLink::send(const holder::Call& call) {
    // In the order of holder::Call::Verb.
    constexpr std::array verbs{Verb::Open,  Verb::RenewSession, Verb::Close, Verb::Acquire,
                               Verb::Renew, Verb::Release,      Verb::Watch};
    Call http{.verb = verbs.at(static_cast<std::size_t>(call.verb)),
              .lock = scene_.claims.lock_called(call.lock),
              .client = client_,
              .token = call.token,
              .session = call.session,
              .lease = rounded_up(call.lease),
              .wait = rounded_up(call.wait),
              .key = call.key,
              .of_library = true,
              .keeps_place = call.keeps_place,
              .after_at_least = call.after_at_least,
              .at_least = rounded_up(call.at_least),
              .value = call.value};
    if (http.verb == Verb::Acquire && asks_[call.lock].first == call.key)
        http.ask = asks_[call.lock].second;
    owner_.on_call(http);
    if (http.verb == Verb::Acquire) asks_[call.lock] = {call.key, http.ask};
    // The audit finds the sessions that a call has opened by its ask.
    if (http.verb == Verb::Open) http.ask = scene_.claims.new_ask(process_.id(), http);
    if (http.at_least.ns > 0) scene_.evidence.on_minimum_time(http);

    // The servers' names follow the operator's changes.
    const std::vector<NodeId>& voters = scene_.groups[0].directory.servers;
    const sim::ProcessId server = voters[(first_server_ + call.server) % voters.size()];
    const node::CallId id = scene_.audit.sent(process_.id(), http);
    connections_.emplace(id, Connection{call, http.verb, server, process_.now() + call.patience,
                                        process_.true_now()});
    process_.send_value(server, HttpRequest{id, http.verb,
                                            version_ ? version_->write(call, client_)
                                                     : text_of(http, call.lock, process_.prng())});
}

holder::Answer HolderLink::read(const Connection& connection, const HttpResponse& response,
                                const Answer& meant) {
    if (!version_) return for_holder(meant);
    holder::Answer answer = version_->read(connection.call, response.status, response.body);
    scene_.versions.check_answer(process_.id(), connection.server, connection.call, meant, answer);
    // A client that knows the name accepts no answer without it, as documented.
    if (!scene_.versions.names_clusters()) answer.cluster.clear();
    return answer;
}

void HolderLink::finish(node::CallId id, const holder::Answer& answer) {
    const holder::CallId call = connections_.extract(id).mapped().call.id;
    machine_.on_answer(call, answer, process_.now(), effects);
    carry_out();
}

bool HolderLink::on_response(const HttpResponse& response) {
    const auto found = connections_.find(response.id);
    if (found == connections_.end()) return false;
    const Connection& call = found->second;
    const Answer answer = scene_.answers.read(call.verb, response.status, response.body);
    if (answer.ok() && answer.valid_for.ns > 0) {
        // An acquire may get only the rest of its session's lease.
        const Duration used = std::max(scene_.times.lease - answer.valid_for, Duration());
        lease_since_ = call.verb == Verb::Acquire ? call.sent - used : call.sent;
    }
    finish(response.id, read(call, response, answer));
    return true;
}

void HolderLink::on_reset(sim::ProcessId peer) {
    for (const auto& [id, connection] : std::map(connections_))
        if (connection.server == peer && connections_.contains(id)) finish(id, {});
}

void HolderLink::advance() {
    const LocalTime now = process_.now();
    carry_out();
    for (const auto& [id, connection] : std::map(connections_)) {
        if (connection.timeout > now || !connections_.contains(id)) continue;
        process_.send_value(connection.server, HangUp{id});
        finish(id, {});
    }
    machine_.tick(now, effects);
    carry_out();
}

LocalTime HolderLink::wake_at() const {
    LocalTime time = machine_.wake_at();
    for (const auto& [id, connection] : connections_) time = std::min(time, connection.timeout);
    return std::max(time, process_.now());
}

void HolderLink::carry_out() {
    owner_.on_step();
    const holder::Effects due = std::exchange(effects, {});
    for (const holder::CallId call : due.hang_ups) {
        const auto found = std::ranges::find_if(
            connections_, [call](const auto& item) { return item.second.call.id == call; });
        process_.send_value(found->second.server, HangUp{found->first});
        connections_.erase(found);
    }
    for (const holder::Call& call : due.calls) send(call);
}

}  // namespace lockstep::services::lockstepd
