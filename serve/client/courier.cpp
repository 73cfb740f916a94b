#include "serve/client/courier.hpp"

#include "core/base/format.hpp"
#include "core/holder/http.hpp"
#include "serve/common/time.hpp"

#include <climits>

#include <array>
#include <cerrno>
#include <cstdint>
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
        return {{Kind::BadCertificate}, http.body};
    return {{http.problem == Problem::NotSent ? Kind::NotSent : Kind::Silence}, http.body};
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

void Courier::send(holder::Effects& effects) {
    for (const holder::CallId id : std::exchange(effects.hang_ups, {})) {
        client_.hang_up(id.value);
        open_.erase(id);
    }
    for (const holder::Call& call : std::exchange(effects.calls, {})) {
        const holder::CallText text = holder::text_of(call, client_id_);
        client_.start(call.id.value, servers_.at(call.server),
                      {text.method, text.target, text.body, call.key, call.patience});
        open_.emplace(call.id, call);
    }
}

std::optional<std::pair<holder::CallId, holder::Answer>> Courier::next_answer() {
    const auto ended = client_.next_answer();
    if (!ended) return std::nullopt;
    const auto& [id, http] = *ended;
    const holder::Call call = std::move(open_.extract(holder::CallId(id)).mapped());
    auto [answer, reason] = read(http, call);
    if (answer.kind != holder::Answer::Kind::Yes)
        trouble = {servers_[call.server], http, std::move(reason)};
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
    return true;
}

}  // namespace lockstep::serve
