#include "core/etcd/logins.hpp"

#include <algorithm>

namespace lockstep::etcd {
namespace {

constexpr Duration first_pause = seconds(1);
constexpr Duration longest_pause = seconds(8);
/// A healthy etcd answers any request sooner, even a login.
constexpr Duration usual_answer = seconds(2);

}  // namespace

void Logins::set_password(std::string password) {
    if (password != password_) pause_ = {};
    password_ = std::move(password);
}

const Response* Logins::refusal(LocalTime now) const {
    return pause_.ns > 0 && now < refused_at_ + pause_ ? &refusal_ : nullptr;
}

bool Logins::is_on_its_way(std::size_t server, bool fresh, LocalTime now) const {
    return std::ranges::any_of(attempts_, [&](const auto& item) {
        return item.second.server == server && (!fresh || now - item.second.sent < usual_answer);
    });
}

Request Logins::begin(RequestId id, std::size_t server, LocalTime due, LocalTime now) {
    attempts_[id] = {server, now, due, password_};
    return {.kind = Request::Kind::Login, .user = user_, .password = password_};
}

std::optional<std::size_t> Logins::on_response(RequestId id, const Response& response,
                                               LocalTime now) {
    const auto attempt = attempts_.extract(id);
    if (!attempt) return std::nullopt;
    if (response.problem == Problem::None || response.problem == Problem::HasNoLogins) {
        login_ = response.login;
        accepted_at_ = now;
        pause_ = {};
    } else if (response.problem == Problem::Denied && attempt.mapped().password == password_) {
        refusal_ = response;
        refused_at_ = now;
        pause_ = std::clamp(pause_ * 2, first_pause, longest_pause);
    }
    return attempt.mapped().server;
}

std::vector<RequestId> Logins::give_up(LocalTime now) {
    std::vector<RequestId> overdue;
    for (const auto& [id, attempt] : attempts_)
        if (now >= attempt.due) overdue.push_back(id);
    for (const RequestId id : overdue) attempts_.erase(id);
    return overdue;
}

LocalTime Logins::wake_at() const {
    LocalTime first = LocalTime::never();
    for (const auto& [id, attempt] : attempts_) first = std::min(first, attempt.due);
    return first;
}

void Logins::on_accepted(const std::string& login, LocalTime now) {
    if (login_ == login) accepted_at_ = now;
}

void Logins::on_refused(const std::string& login) {
    if (login_ == login) login_.reset();  // otherwise another call has a newer one
}

/// A login ends in an index of etcd's log, and a server holds each request until it has reached
/// that index. After a restore, that can take for ever.
void Logins::on_silence(const std::string& login, LocalTime sent, LocalTime now) {
    if (!login.empty() && accepted_at_ <= sent && now - sent >= usual_answer) on_refused(login);
}

}  // namespace lockstep::etcd
