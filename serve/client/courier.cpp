#include "serve/client/courier.hpp"

#include "core/base/format.hpp"
#include "core/holder/http.hpp"
#include "serve/common/time.hpp"

#include <climits>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <sys/random.h>
#include <system_error>
#include <unistd.h>

namespace lockstep::serve {
namespace {

holder::Reading read(const HttpAnswer& http, const holder::Call& call) {
    using Kind = holder::Answer::Kind;
    using Problem = HttpAnswer::Problem;
    if (http.status != 0) return holder::read_answer(call, http.status, http.body);
    if (http.problem == Problem::Credentials || http.body == server_without_tls)
        return {{.kind = Kind::BadCertificate, .has_changed_files = http.has_changed_files},
                http.body};
    return {{.kind = http.problem == Problem::NotSent ? Kind::NotSent : Kind::Silence,
             .is_overloaded = http.is_overloaded},
            http.body};
}

/// The machines of one client may get their first answers at the same time, and must agree.
holder::Reading read_for(OwnCluster& own, const HttpAnswer& http, holder::Call call) {
    const std::scoped_lock guard(own.mutex);
    if (call.cluster.empty()) call.cluster = own.name;
    holder::Reading reading = read(http, call);
    if (own.name.empty() && reading.answer.decides()) own.name = reading.answer.cluster;
    return reading;
}

/// Normalises each address to HOST:PORT, so that it can equal a given one. Drops invalid ones.
void keep_valid(std::vector<std::string>& members) {
    for (std::string& member : members) {
        const auto urls = parse_servers("http://" + member, {});
        member = urls && urls.value().size() == 1 ? address_in(urls.value().front()) : "";
    }
    std::erase(members, "");
}

}  // namespace

std::string default_client_id() {
    std::array<char, HOST_NAME_MAX + 1> host{};
    if (gethostname(host.data(), host.size() - 1) != 0)
        throw std::system_error(errno, std::generic_category(), "gethostname");
    return fmt::format("{}:{}", host.data(), getpid());
}

std::string random_key() {
    std::array<std::uint64_t, 2> bits{};
    if (getrandom(bits.data(), sizeof bits, 0) < 0)
        throw std::system_error(errno, std::generic_category(), "getrandom");
    return fmt::format("{:016x}{:016x}", bits[0], bits[1]);
}

std::vector<std::string> addresses_to_follow(const Destination& destination, bool fixed) {
    const char* const variable = secure_getenv("LOCKSTEP_FIXED_SERVERS");
    const std::string_view value = variable == nullptr ? "" : variable;
    std::vector<std::string> addresses;
    if (!fixed && !destination.etcd && (value.empty() || value == "0" || value == "false"))
        for (const std::string& server : destination.servers)
            addresses.push_back(address_in(server));
    return addresses;
}

std::string cluster_changed_text() {
    return fmt::format(
        "all addresses have led to another cluster for {} s; if that one has replaced yours, as "
        "after a restore, restart this program",
        holder::other_cluster_patience.ns / seconds(1).ns);
}

Courier::Courier(HttpClient client, const Destination& destination, std::string client_id,
                 std::shared_ptr<OwnCluster> cluster)
    : client_(std::move(client)),
      servers_(destination.servers),
      client_id_(std::move(client_id)),
      cluster_(std::move(cluster)) {
    if (!destination.etcd) return;
    etcd::Settings settings = *destination.etcd;
    settings.client = client_id_;
    settings.nonce = random_key();
    etcd_ = std::make_unique<EtcdLink>(std::move(settings), destination);
}

/// A member is called with the scheme of the given servers, so its certificate is checked as
/// theirs.
std::string Courier::url_of(const holder::Call& call) const {
    if (call.address.empty()) return servers_.at(call.server);
    return servers_.front().substr(0, servers_.front().find("://") + 3) + call.address;
}

bool Courier::note_timeout(holder::Effects& effects) {
    const auto found = open_.find(std::exchange(effects.timed_out, {}));
    if (found == open_.end()) return false;
    if (etcd_) {
        trouble = {url_of(found->second), {}, "the call timed out", etcd::Problem::Silence};
        return true;
    }
    const HttpAnswer answer = client_.timeout_of(found->first.value);
    trouble = {url_of(found->second), answer, answer.body};
    return true;
}

void Courier::wait(LocalTime until, int other) {
    client_.wait(etcd_ ? std::min(until, etcd_->translator.wake_at()) : until, other);
}

bool Courier::has_open_calls() const {
    return !open_.empty() || (etcd_ && etcd_->translator.wake_at() != LocalTime::never());
}

std::vector<std::string> Courier::take_warnings() {
    return etcd_ ? std::exchange(etcd_->warnings, {}) : std::vector<std::string>();
}

void Courier::close() {
    client_.close();
    open_.clear();
}

void Courier::send(holder::Effects& effects) {
    for (const holder::CallId id : std::exchange(effects.hang_ups, {})) {
        etcd_ ? etcd_->translator.hang_up(id) : client_.hang_up(id.value);
        open_.erase(id);
    }
    for (const holder::Call& call : std::exchange(effects.calls, {})) {
        open_.emplace(call.id, call);
        if (etcd_) {
            etcd_->start(call);
            continue;
        }
        const holder::CallText text = holder::text_of(call, client_id_);
        client_.start(call.id.value, url_of(call),
                      {text.method, text.target, text.body, call.key, call.patience, call.fresh,
                       call.uses_session_connection(), call.wait.ns > 0, call.cluster});
    }
    if (etcd_) etcd_->carry_out(client_);
}

std::optional<std::pair<holder::CallId, holder::Answer>> Courier::next_answer_of(EtcdLink& etcd) {
    std::optional<etcd::Ending> ending = etcd.next_ending(client_);
    if (!ending) return std::nullopt;
    holder::Answer& answer = ending->answer;
    if (const std::scoped_lock guard(cluster_->mutex); answer.decides()) {
        if (cluster_->name.empty()) cluster_->name = answer.cluster;
        if (cluster_->name != answer.cluster) {  // as in read_for()
            answer = {.kind = holder::Answer::Kind::Silence, .is_of_other_cluster = true};
            ending->reason = etcd::other_cluster_text;
        }
    }
    if (answer.kind != holder::Answer::Kind::Yes)
        trouble = {url_of(ending->call), {}, std::move(ending->reason), ending->problem};
    open_.erase(ending->call.id);
    return std::pair(ending->call.id, std::move(answer));
}

std::optional<std::pair<holder::CallId, holder::Answer>> Courier::next_answer() {
    if (etcd_) return next_answer_of(*etcd_);
    const auto ended = client_.next_answer();
    if (!ended) return std::nullopt;
    const auto& [id, http] = *ended;
    const holder::Call call = std::move(open_.extract(holder::CallId(id)).mapped());
    auto [answer, reason] = read_for(*cluster_, http, call);
    if (answer.is_of_other_cluster ||
        (http.status != 0 && answer.kind == holder::Answer::Kind::Silence))
        client_.avoid(url_of(call), http, call.uses_session_connection());
    if (answer.kind != holder::Answer::Kind::Yes) trouble = {url_of(call), http, std::move(reason)};
    keep_valid(answer.members);
    return std::pair(call.id, std::move(answer));
}

bool Courier::step(holder::Machine& machine, holder::Effects& effects) {
    send(effects);
    if (const auto ended = next_answer())
        machine.on_answer(ended->first, ended->second, boot_time(), effects);
    else if (const LocalTime now = boot_time(); now >= machine.wake_at())
        machine.tick(now, effects);
    else
        return false;
    note_timeout(effects);
    return true;
}

}  // namespace lockstep::serve
