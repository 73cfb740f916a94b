#pragma once

#include "core/base/time.hpp"
#include "core/etcd/messages.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::etcd {

/// The one login that all calls of a translator share. Each attempt costs etcd a password hash of
/// about 100 ms, so this makes as few as it can.
class Logins {
public:
    Logins(std::string user, std::string password)
        : user_(std::move(user)), password_(std::move(password)) {}

    bool has_user() const { return !user_.empty(); }
    bool is_needed() const { return has_user() && !login_; }
    /// What a request carries. It is empty if etcd has no users.
    std::string current() const { return login_.value_or(""); }
    /// A new password is tried at once.
    void set_password(std::string password);

    /// Returns etcd's last refusal of this password, or null if it is time for another attempt.
    const Response* refusal(LocalTime now) const;
    /// True if a call can wait for an open attempt. A `fresh` call distrusts old connections.
    bool is_on_its_way(std::size_t server, bool fresh, LocalTime now) const;
    Request begin(RequestId id, std::size_t server, LocalTime due, LocalTime now);
    /// Returns the server of the attempt, or std::nullopt if the request was none.
    std::optional<std::size_t> on_response(RequestId id, const Response& response, LocalTime now);
    /// Forgets and returns the attempts that are overdue.
    std::vector<RequestId> give_up(LocalTime now);
    LocalTime wake_at() const;

    // What has become of a request that carried `login`, and was sent at `sent`.
    void on_accepted(const std::string& login, LocalTime now);
    void on_refused(const std::string& login);
    void on_silence(const std::string& login, LocalTime sent, LocalTime now);

private:
    struct Attempt {
        std::size_t server = 0;
        LocalTime sent;
        LocalTime due;
        std::string password;
    };

    std::string user_;
    std::string password_;
    std::optional<std::string> login_;
    LocalTime accepted_at_;
    std::map<RequestId, Attempt> attempts_;
    Response refusal_;
    Duration pause_;  ///< after `refusal_`; zero if there is none
    LocalTime refused_at_;
};

}  // namespace lockstep::etcd
