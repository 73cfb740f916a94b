#include "scenarios/services/etcd/translator_link.hpp"

#include "scenarios/services/etcd/api.hpp"

#include <utility>

namespace lockstep::services::etcd_model {
namespace {

etcd::Settings translator_settings(const sim::Process& process,
                                   const scenario::Resolved& settings) {
    return {.user = login_lasts.in(settings).ns > 0 ? "worker" : "",
            .client = process.name(),
            .drift_bound = settings.drift_bound};
}

}  // namespace

TranslatorLink::TranslatorLink(sim::Process& process, LibraryScene& scene, holder::Machine& machine,
                               Owner& owner, std::uint64_t first_id)
    : process_(process),
      scene_(scene),
      machine_(machine),
      owner_(owner),
      first_id_(first_id),
      first_server_(process.prng().below(scene.servers.size())),
      login_lasts_(login_lasts.in(scene.settings)),
      translator_(translator_settings(process, scene.settings)) {}

void TranslatorLink::advance() {
    carry_out();
    translator_.tick(process_.now());
    carry_out();
    machine_.tick(process_.now(), effects);
    carry_out();
}

LocalTime TranslatorLink::wake_at() const {
    return std::max(std::min(machine_.wake_at(), translator_.wake_at()), process_.now());
}

void TranslatorLink::carry_out() {
    while (true) {
        owner_.on_step();
        holder::Effects due = std::exchange(effects, {});
        for (const holder::CallId call : due.hang_ups) translator_.hang_up(call);
        for (holder::Call& call : due.calls) translator_.start(std::move(call), process_.now());
        etcd::Traffic traffic = translator_.take_traffic();
        for (const etcd::RequestId id : traffic.hang_ups) open_.erase(first_id_ + id.value);
        for (etcd::Sending& sending : traffic.sendings) send(std::move(sending));
        const std::optional<etcd::Ending> ending = translator_.next_ending();
        if (!ending) return;
        if (ending->call.verb == holder::Call::Verb::RenewSession &&
            ending->answer.kind == holder::Answer::Kind::Yes)
            owner_.on_renewed(std::stoll(ending->call.session));
        machine_.on_answer(ending->call.id, ending->answer, process_.now(), effects);
    }
}

/// A login is the simulated time at which it expires. It costs a round trip, and so does a refusal.
void TranslatorLink::send(etcd::Sending sending) {
    using Kind = etcd::Request::Kind;
    etcd::Request& request = sending.request;
    const std::uint64_t id = first_id_ + sending.id.value;
    const sim::ProcessId server =
        scene_.servers[(first_server_ + sending.server) % scene_.servers.size()];
    const bool lacks_login =
        login_lasts_.ns > 0 && request.kind != Kind::Login &&
        (sending.login.empty() || std::stoll(sending.login) <= process_.true_now().ns);
    if (request.kind == Kind::Create) request.value = owner_.value_for(request);
    if (lacks_login || request.kind == Kind::Login)
        process_.send_value(server, kv::Request{id, {{}, {kv::get("login")}, {}}});
    else if (request.is_watch())
        process_.send_value(server, kv::Watch{id, request.key, request.from - 1});
    else
        process_.send_value(
            server, kv::Request{id, transaction_for(request, scene_.settings.election_min)});
    open_.emplace(id, Open{std::move(request), server, process_.true_now(), lacks_login});
}

etcd::Response TranslatorLink::read(const Open& open, const kv::Reply& reply) {
    using Kind = etcd::Request::Kind;
    if (open.lacks_login && !reply.refused) return {etcd::Problem::NeedsLogin, "invalid login"};
    etcd::Response response = response_to(open.request, reply);
    if (open.request.kind == Kind::Login)
        response.login = std::to_string((process_.true_now() + login_lasts_).ns);
    if (response.lease != 0 || (response.has_lease && reply.term >= scene_.term))
        renewed_ = std::max(renewed_, open.sent);
    return response;
}

bool TranslatorLink::on_message(const sim::Envelope& message) {
    const bool is_reply = message.payload.holds<kv::Reply>();
    if (!is_reply && !message.payload.holds<kv::Notice>()) return false;
    const auto open = open_.extract(is_reply ? message.payload.get<kv::Reply>().id
                                             : message.payload.get<kv::Notice>().id);
    if (!open) return false;
    etcd::Response response{.cluster = "1", .has_changes = true};
    if (is_reply)
        response = read(open.mapped(), message.payload.get<kv::Reply>());
    else if (message.payload.get<kv::Notice>().revision == 0)
        response = {etcd::Problem::Unavailable, "the watch has ended"};
    translator_.on_response(etcd::RequestId(open.key() - first_id_), response, process_.now());
    return true;
}

void TranslatorLink::on_reset(sim::ProcessId peer) {
    for (const auto& [id, open] : std::map(open_)) {
        if (open.server != peer) continue;
        open_.erase(id);
        // The network does not say whether the request has left. For a read, both can be true.
        const bool is_unsent =
            open.request.kind == etcd::Request::Kind::Read && process_.prng().below(2) == 0;
        translator_.on_response(
            etcd::RequestId(id - first_id_),
            {is_unsent ? etcd::Problem::NotSent : etcd::Problem::Silence, "no connection"},
            process_.now());
    }
}

}  // namespace lockstep::services::etcd_model
