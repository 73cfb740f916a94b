#include "serve/client/etcd_link.hpp"

#include "core/etcd/gateway.hpp"
#include "serve/common/time.hpp"

#include <string_view>

namespace lockstep::serve {
namespace {

/// For a request that has got no HTTP status. `is_new` is true until any server has answered.
etcd::Response failure_of(const HttpAnswer& http, std::string_view server, bool is_new) {
    using Problem = HttpAnswer::Problem;
    etcd::Response response{etcd::Problem::Silence, http.body, http.is_overloaded,
                            http.has_changed_files};
    if (http.body == server_without_tls) {
        response.problem = etcd::Problem::BadCertificate;
    } else if (http.problem == Problem::Credentials) {
        response.problem = etcd::Problem::BadCertificate;
        response.reason += "; check --tls-cert, --tls-key and --tls-ca";
    } else if (http.problem == Problem::NotSent) {
        response.problem = etcd::Problem::NotSent;
        if (is_new) response.reason += "; check that etcd listens for clients there";
        if (is_new && server.starts_with("https:")) response.reason += ", and uses TLS";
    } else if (is_new) {
        response.reason += server.starts_with("https:")
                               ? "; if etcd demands a client certificate, check --tls-cert"
                               : "; if etcd uses TLS, add --tls-ca";
        response.reason += "; if it runs with --listen-client-http-urls, name those ports";
    }
    return response;
}

}  // namespace

/// A file that is being replaced can be missing or empty, and then the last password stays.
void EtcdLink::read_password() {
    if (password_file_.empty()) return;
    if (Result<std::string> password = password_in(password_file_))
        translator.set_password(std::move(password).value());
}

void EtcdLink::start(const holder::Call& call) {
    if (translator.needs_login()) read_password();
    translator.start(call, boot_time());
}

void EtcdLink::carry_out(HttpClient& client) {
    etcd::Traffic traffic = translator.take_traffic(boot_time());
    for (const etcd::RequestId id : traffic.hang_ups) {
        client.hang_up(id.value);
        open_.erase(id);
    }
    for (etcd::Sending& sending : traffic.sendings) {
        etcd::RequestText text = etcd::text_of(sending.request, sending.login);
        client.start(sending.id.value, servers_.at(sending.server),
                     {.method = "POST",
                      .target = std::move(text.target),
                      .body = std::move(text.body),
                      .timeout = sending.patience,
                      .fresh = sending.fresh,
                      .apart = sending.uses_session_connection,
                      .waits = sending.request.is_watch(),
                      .headers = std::move(text.headers),
                      .streams = sending.request.is_watch()});
        const etcd::RequestId id = sending.id;
        open_.emplace(id, std::move(sending));
    }
    warnings.append_range(traffic.warnings);
}

void EtcdLink::take(HttpClient& client, etcd::RequestId id, const HttpAnswer& http) {
    const etcd::Sending& sending = open_.at(id);
    const std::string& server = servers_.at(sending.server);
    etcd::Response response = http.status == 0
                                  ? failure_of(http, server, cluster_.empty())
                                  : etcd::read_response(sending.request, http.status, http.body);
    if (cluster_.empty()) cluster_ = response.cluster;
    const bool is_stranger = response.problem == etcd::Problem::None
                                 ? response.cluster != cluster_
                                 : response.problem == etcd::Problem::NoGateway ||
                                       response.problem == etcd::Problem::Silence;
    if (is_stranger && http.status != 0 && !sending.request.is_watch())
        client.avoid(server, http, sending.uses_session_connection);
    if (sending.request.is_watch() && !http.goes_on) response.problem = etcd::Problem::Silence;
    if (!http.goes_on) open_.erase(id);
    if (response.problem == etcd::Problem::NeedsLogin) read_password();
    translator.on_response(id, response, boot_time());
}

std::optional<etcd::Ending> EtcdLink::next_ending(HttpClient& client) {
    while (true) {
        carry_out(client);
        if (auto ending = translator.next_ending()) return ending;
        if (const auto ended = client.next_answer())
            take(client, etcd::RequestId(ended->first), ended->second);
        else if (const LocalTime now = boot_time(); now >= translator.wake_at())
            translator.tick(now);
        else
            return std::nullopt;
    }
}

}  // namespace lockstep::serve
