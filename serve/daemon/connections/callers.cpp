#include "serve/daemon/connections/callers.hpp"

#include "core/base/format.hpp"
#include "core/node/target.hpp"
#include "serve/common/time.hpp"
#include "serve/daemon/base/logging.hpp"
#include "serve/daemon/connections/peer_protocol.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::serve {
namespace {

constexpr Duration linger_for = seconds(1);
/// Each check of a certificate verifies a signature, and thousands at once would stall the server.
constexpr std::size_t checks_per_sweep = 100;
/// Answers that their callers do not read share so many bytes for each allowed connection.
constexpr std::size_t unread_room = 4'096;
constexpr std::size_t least_unread_room = std::size_t{8} << 20;

std::string_view path_of(std::string_view target) {
    return target.substr(0, target.find('?'));
}

/// True for the calls that can keep their connection for long.
bool can_wait(std::string_view method, std::string_view path) {
    const auto target = node::parse_target(path);
    if (!target || target->segments.size() != 3 || target->segments[0] != "locks") return false;
    const std::string& action = target->segments[2];
    if (method == "GET") return action == "watch";
    return method == "POST" && (action == "acquire" || action == "campaign");
}

node::Response misdirected(const std::string& own_cluster) {
    node::Response response = node::error_response(
        421, "the header Lockstep-Cluster names another cluster; nothing was done");
    response.body.insert(response.body.rfind('}'), fmt::format(R"(,"cluster":"{}")", own_cluster));
    return response;
}

}  // namespace

Callers::Callers(Owner& owner, Metrics& metrics, const CallerLimits& limits,
                 const Certificates& certificates, std::uint64_t cluster)
    : owner_(owner),
      metrics_(metrics),
      limits_(limits),
      certificates_(certificates),
      cluster_(fmt::format("{:016x}", cluster)) {}

void Callers::add(std::unique_ptr<Stream> stream) {
    const std::uint64_t id = ++last_number_;
    if (connections_.size() - spare_.size() >= limits_.connections) {
        if (spare_.size() >= limits_.spare) {
            metrics_.count_shed(Shed::Replaced);
            drop(connections_.at(*spare_.begin()));
        }
        spare_.insert(id);
    }
    Connection& connection = connections_[id];
    connection.id = id;
    connection.stream = std::move(stream);
    connection.deadline = boot_time() + limits_.request_timeout;
    connection.stream->on_ready([this, id] { attend(id); });
    attend(id);
}

void Callers::attend(std::uint64_t id) {
    Connection& connection = connections_.at(id);
    connection.stream->flush();
    connection.stream->receive(max_request);
    advance(connection);
}

void Callers::answer(node::CallId call, const node::Response& response) {
    forced_releases_.on_answer(call, response);
    const auto open = calls_.extract(call);
    // No such line is left out, also if the caller has not waited for the answer.
    if (!response.trespass.empty())
        log_warning(fmt::format(
            "another certificate's lock: {}; the call came from {}", response.trespass,
            open ? connections_.at(open.mapped()).stream->remote().text() : "a closed connection"));
    if (!open) return;
    Connection& connection = connections_.at(open.mapped());
    const std::optional<node::Response> amended =
        certificates_.amend(response, limits_.binds_holders);
    const node::Response& sent = amended ? *amended : response;
    metrics_.count_call(sent, boot_time() - connection.called);
    connection.call = {};
    respond(connection, sent);
    advance(connection);
    // The oldest goes first, so a caller that reads its answers keeps its connection.
    const std::size_t room = std::max(limits_.connections * unread_room, least_unread_room);
    while (unread_.size() > 1 && unread_bytes_ > room)
        drop(connections_.at(unread_.begin()->second));
}

/// Goes through the stages until the connection must wait. May destroy it.
void Callers::advance(Connection& connection) {
    for (Stage before = Stage::Gone; connection.stage != before;) {
        before = connection.stage;
        step(connection);
        if (connection.stage == Stage::Gone) return drop(connection);
    }
}

void Callers::step(Connection& connection) {
    const Stream& stream = *connection.stream;
    if (stream.tls_failed()) {
        refusals_.log(fmt::format("refused {}: {}", stream.remote().text(), stream.problem()));
        metrics_.count_failed_handshake();
        linger(connection);
    }
    if (!stream.problem().empty()) connection.stage = Stage::Gone;
    switch (connection.stage) {
        case Stage::Idle:
        case Stage::Reading:
            return read_request(connection);
        case Stage::Calling:
            // A caller that has only closed its own half still gets the answer.
            if (stream.ended()) hang_up(connection);
            return;
        case Stage::Sending:
            if (stream.unsent() == 0) after_sending(connection);
            return;
        case Stage::Lingering:
            if (stream.ended()) connection.stage = Stage::Gone;
            return;
        case Stage::Gone:
            return;
    }
}

void Callers::read_request(Connection& connection) {
    Stream& stream = *connection.stream;
    if (stream.input().empty() || stream.input() == "\r\n") {
        if (stream.ended()) connection.stage = Stage::Gone;
        return;
    }
    parse_request(stream.input(), request_);
    if (request_.state == HttpRequest::State::Complete) return take_request(connection);
    if (request_.state == HttpRequest::State::Refused) return refuse(connection, request_.refusal);
    if (stream.ended())
        return refuse(connection, node::error_response(400, "the request ends too early"));
    if (connection.stage == Stage::Idle) {
        connection.stage = Stage::Reading;
        connection.deadline = boot_time() + limits_.request_timeout;
    }
    if (request_.expects_continue && !std::exchange(connection.continued, true)) {
        stream.output() += "HTTP/1.1 100 Continue\r\n\r\n";
        stream.flush();
    }
}

node::Role Callers::role_of(const Connection& connection) const {
    if (!certificates_.in_use()) return node::Role::Admin;
    switch (connection.stream->role()) {
        case CertifiedRole::Monitor:
            return node::Role::Monitor;
        case CertifiedRole::Client:
            return node::Role::Client;
        case CertifiedRole::Admin:
        case CertifiedRole::Server:
            return node::Role::Admin;
        case CertifiedRole::None:
            break;
    }
    return node::Role::Stranger;
}

void Callers::take_request(Connection& connection) {
    connection.stream->consume(request_.size);
    connection.stream->listen(max_request);
    const node::Role role = role_of(connection);
    const std::string_view path = path_of(request_.target);
    if (connections_.size() - spare_.size() < limits_.connections) spare_.erase(connection.id);
    const bool spare = spare_.contains(connection.id);
    const bool head = request_.method == "HEAD";
    if (head) request_.method = "GET";
    connection.framing = {request_.keep_alive && !spare && role != node::Role::Stranger, !head};

    // Otherwise any web page could make its visitor's browser call a server on loopback.
    if (request_.has_origin)
        return refuse(connection, node::error_response(403,
                                                       "a web page may not call this server: "
                                                       "the request has an Origin header"));
    // Session ids and tokens repeat between clusters, so the call could end a lock of ours.
    if (!request_.cluster.empty() && request_.cluster != cluster_ && role != node::Role::Stranger)
        return refuse(connection, misdirected(cluster_));
    if (path == peer_path) return upgrade(connection);
    if (path == "/metrics" && role != node::Role::Stranger) return serve_metrics(connection);
    if (spare && can_wait(request_.method, path))
        return refuse(connection, node::error_response(503,
                                                       "the server has too many connections; "
                                                       "try again, or raise --max-connections"));
    connection.stage = Stage::Calling;
    connection.deadline = LocalTime::never();  // the node answers each call in time
    connection.called = boot_time();
    connection.call = node::CallId(++last_number_);
    calls_.emplace(connection.call, connection.id);
    if (limits_.binds_holders && connection.owner.empty())
        connection.owner = connection.stream->owner();
    const node::Request request{
        request_.method, request_.target, request_.body, request_.idempotency_key, role,
        connection.owner};
    if (!limits_.binds_holders && certificates_.in_use() && request.method == "DELETE")
        owner_.on_unchecked_end(request, *connection.stream);
    forced_releases_.on_request(connection.call, request, *connection.stream);
    owner_.on_request(connection.call, request);
}

void Callers::upgrade(Connection& connection) {
    if (certificates_.in_use() && connection.stream->role() != CertifiedRole::Server)
        return refuse(connection,
                      node::error_response(role_of(connection) == node::Role::Stranger ? 401 : 403,
                                           "/peer needs a certificate with OU=server"));
    if (request_.method != "GET" || request_.upgrade != peer_protocol)
        return refuse(connection, node::error_response(400, "/peer is only for other servers"));
    connection.stage = Stage::Gone;
    owner_.on_peer(std::move(connection.stream));
}

void Callers::serve_metrics(Connection& connection) {
    if (request_.method != "GET") {
        node::Response response = node::error_response(405, "/metrics takes only GET");
        response.allow = "GET";
        return respond(connection, response);
    }
    connection.framing.content_type = "text/plain; version=0.0.4; charset=utf-8";
    respond(connection, {200, owner_.metrics_text()});
}

void Callers::refuse(Connection& connection, const node::Response& response) {
    metrics_.count_refusal(response.status);
    connection.framing.keep_alive = false;
    respond(connection, response);
}

void Callers::respond(Connection& connection, const node::Response& response) {
    Stream& stream = *connection.stream;
    // A 409 and a failed health check are ordinary answers.
    if (response.status >= 400 && response.status != 409 && response.call != "health" &&
        response.trespass.empty())
        refusals_.log(fmt::format("answered {} with {} {}", stream.remote().text(), response.status,
                                  response.body.substr(0, response.body.find('\n'))));
    connection.framing.keep_alive = connection.framing.keep_alive && keeping_alive_;
    append_response(stream.output(), response, connection.framing);
    stream.flush();
    connection.stage = Stage::Sending;
    connection.deadline = boot_time() + limits_.request_timeout;
    if (stream.unsent() == 0) return;
    unread_bytes_ += connection.unread = stream.output().size();
    unread_.emplace(connection.deadline, connection.id);
}

void Callers::forget_unread(Connection& connection) {
    if (connection.unread > 0) unread_.erase({connection.deadline, connection.id});
    unread_bytes_ -= std::exchange(connection.unread, 0);
}

void Callers::after_sending(Connection& connection) {
    forget_unread(connection);
    if (!connection.framing.keep_alive) return linger(connection);
    connection.stage = Stage::Idle;
    connection.deadline = boot_time() + limits_.idle_timeout;
    connection.framing = {};
    connection.continued = connection.hung_up = false;
}

void Callers::linger(Connection& connection) {
    forget_unread(connection);
    hang_up(connection);
    calls_.erase(std::exchange(connection.call, {}));
    connection.stream->finish();
    connection.stream->listen(max_request);
    connection.stage = Stage::Lingering;
    connection.deadline = boot_time() + linger_for;
}

void Callers::hang_up(Connection& connection) {
    if (connection.call && !std::exchange(connection.hung_up, true))
        owner_.on_hangup(connection.call);
}

void Callers::drop(Connection& connection) {
    forget_unread(connection);
    hang_up(connection);
    const std::uint64_t id = connection.id;
    calls_.erase(connection.call);
    spare_.erase(id);
    connections_.erase(id);
}

void Callers::sweep(LocalTime now) {
    std::vector<std::uint64_t> late;
    std::vector<std::uint64_t> unchecked;
    for (const auto& [id, connection] : connections_) {
        if (connection.deadline <= now - connection.stream->held_up(now))
            late.push_back(id);
        else if (unchecked.size() < checks_per_sweep && connection.stream->trust_is_stale())
            unchecked.push_back(id);
    }
    for (const std::uint64_t id : unchecked) attend(id);
    for (const std::uint64_t id : late) {
        Connection& connection = connections_.at(id);
        if (connection.stage != Stage::Reading || connection.stream->input().empty()) {
            drop(connection);
            continue;
        }
        refuse(connection, node::error_response(
                               408, fmt::format("the request took too long; send all of it in {}",
                                                text::span_text(limits_.request_timeout))));
        advance(connection);
    }
}

}  // namespace lockstep::serve
