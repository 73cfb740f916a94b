#include "serve/client/client.hpp"

#include "serve/client/courier.hpp"
#include "serve/client/shared_session.hpp"
#include "serve/client/shared_watcher.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <tuple>
#include <utility>

namespace lockstep {
namespace {

constexpr std::chrono::hours a_year(24 * 365);

template <class T>
T or_throw(Result<T> result) {
    if (!result) throw serve::client_error(result.error().message);
    return std::move(result).value();
}

ClientOptions completed(ClientOptions options) {
    const auto complete = [](std::string& text, const char* variable) {
        const char* const value = secure_getenv(variable);
        if (text.empty() && value != nullptr) text = value;
    };
    complete(options.servers, "LOCKSTEP_SERVER");
    complete(options.tls_cert, "LOCKSTEP_TLS_CERT");
    complete(options.tls_key, "LOCKSTEP_TLS_KEY");
    complete(options.tls_ca, "LOCKSTEP_TLS_CA");
    complete(options.etcd_user, "LOCKSTEP_ETCD_USER");
    complete(options.etcd_password_file, "LOCKSTEP_ETCD_PASSWORD_FILE");
    if (options.servers.empty()) options.servers = "127.0.0.1:7400";
    if (options.name.empty()) options.name = serve::default_client_id();
    if (!options.warn)
        options.warn = [](const std::string& text) {
            static_cast<void>(
                std::fputs(("lockstep client: " + text::printable(text) + "\n").c_str(), stderr));
        };
    if (options.lease < std::chrono::milliseconds(100) || options.lease > a_year)
        throw ClientError(
            "ClientOptions::lease is out of range; expected from 100 ms to the servers' "
            "--lease-max");
    if (options.renew_every.count() != 0 &&
        !holder::allows_renewal(Duration{options.renew_every.count()},
                                Duration{options.lease.count()}))
        throw ClientError(
            "ClientOptions::renew_every is out of range; expected from 10 ms to a third of the "
            "lease");
    if (options.overtime.count() <= 0 || options.overtime > a_year)
        throw ClientError("ClientOptions::overtime is out of range; expected a time such as 2 s");
    return options;
}

std::optional<Duration> limit_of(std::chrono::nanoseconds wait) {
    if (wait > a_year) return std::nullopt;
    return std::max(Duration{wait.count()}, Duration());
}

/// The servers judge all other names. This one would be no part of a path.
std::string checked_name(std::string_view name) {
    if (name.empty()) throw ClientError("the lock's name is empty; expected 1 to 1,024 bytes");
    return std::string(name);
}

}  // namespace

struct Client::Parts {
    explicit Parts(ClientOptions given) : options(completed(std::move(given))) { session->start(); }

    holder::Terms terms() const {
        holder::Terms made =
            holder::library_terms(destination.servers.size(), Duration{options.lease.count()},
                                  overtime, serve::random_key());
        made.renew_every = Duration{options.renew_every.count()};
        made.addresses = serve::addresses_to_follow(destination, options.fixed_servers);
        return made;
    }
    serve::Courier new_courier() const {
        serve::HttpClient http = or_throw(serve::HttpClient::open(destination.tls));
        http.prepare(destination.servers, seconds(5));
        return {std::move(http), destination, options.name, cluster};
    }
    void check_process() const {
        if (!session->owner.is_this_process())
            throw ClientError(
                "this client belongs to the parent process; make a new lockstep::Client after "
                "fork()");
    }

    const ClientOptions options;
    const Duration overtime{options.overtime.count()};
    const serve::Destination destination = or_throw(serve::destination_of(
        options.servers, {options.tls_cert, options.tls_key, options.tls_ca},
        {options.etcd_user, options.etcd_password_file,
         options.etcd_prefix.empty() ? std::nullopt : std::optional(options.etcd_prefix)}));
    const std::shared_ptr<serve::OwnCluster> cluster = std::make_shared<serve::OwnCluster>();
    const std::shared_ptr<serve::SharedSession> session =
        std::make_shared<serve::SharedSession>(terms(), new_courier(), options);
    /// Its thread warns through the session, so it must end first.
    serve::SharedWatcher watcher{terms(), new_courier(),
                                 [this](const std::string& text) { session->warn_later(text); }};
};

Client::Client(ClientOptions options) : parts_(std::make_unique<Parts>(std::move(options))) {}

Client::~Client() {
    if (!parts_->session->owner.is_this_process()) {
        std::ignore = parts_.release();  // its threads and connections are the parent's
        return;
    }
    parts_->session->close();
}

Client::Attempt Client::attempt(std::string_view name, WaitTime wait, const std::stop_token& cancel,
                                std::string_view value) {
    parts_->check_process();
    // A session without locks makes no calls, so an observer may know newer members.
    parts_->session->hear_of(parts_->watcher.knowledge());
    return parts_->session->acquire({checked_name(name), limit_of(wait.time), std::string(value)},
                                    cancel);
}

std::optional<Lock> Client::ask(std::string_view name, std::string_view value,
                                std::chrono::nanoseconds wait, const std::stop_token& cancel) {
    return attempt(name, wait, cancel, value).lock;
}

std::optional<Leader> Client::watch(std::string_view name, Token seen,
                                    std::chrono::nanoseconds wait, const std::stop_token& cancel) {
    parts_->check_process();
    std::string lock = checked_name(name);
    if (cancel.stop_requested()) return std::nullopt;
    serve::SharedWatcher& watcher = parts_->watcher;
    watcher.hear_of(parts_->session->knowledge());
    return watcher.watch(std::move(lock), FencingToken(seen), limit_of(wait), parts_->overtime,
                         cancel);
}

}  // namespace lockstep
