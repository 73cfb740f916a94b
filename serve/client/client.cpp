#include "serve/client/client.hpp"

#include "core/holder/watcher.hpp"
#include "serve/client/bell.hpp"
#include "serve/client/courier.hpp"
#include "serve/client/shared_session.hpp"
#include "serve/common/time.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <utility>
#include <vector>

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
    if (options.servers.empty()) options.servers = "127.0.0.1:7400";
    if (options.name.empty()) options.name = serve::default_client_id();
    if (!options.warn)
        options.warn = [](const std::string& text) {
            static_cast<void>(std::fputs(
                ("lockstep client: " + harness::printable(text) + "\n").c_str(), stderr));
        };
    if (options.lease < std::chrono::milliseconds(100) || options.lease > a_year)
        throw ClientError(
            "ClientOptions::lease is out of range; expected from 100 ms to the servers' "
            "--lease-max");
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
    /// Watches on its caller's thread, with its own connections. So it never delays a renewal.
    struct Observer {
        Observer(const holder::Terms& terms, serve::Courier own)
            : watcher(terms), courier(std::move(own)) {}

        void run(LocalTime give_up_at, const std::stop_token& cancel,
                 const ClientOptions& options) {
            const std::stop_callback on_cancel(cancel, [this] { bell.ring(); });
            holder::Effects effects;
            while (watcher.is_watching()) {
                if (const LocalTime now = serve::boot_time();
                    now >= give_up_at || cancel.stop_requested())
                    watcher.cancel(now >= give_up_at, now, effects);
                else if (!courier.step(watcher, effects))
                    courier.wait(std::min(watcher.wake_at(), give_up_at), bell.descriptor());
                bell.silence();
                if (!std::exchange(effects.notices, {}).empty())
                    options.warn(courier.trouble.text() + "; still trying");
            }
            courier.send(effects);
        }

        holder::Watcher watcher;
        serve::Courier courier;
        serve::Bell bell;
    };

    explicit Parts(ClientOptions given) : options(completed(std::move(given))) {}

    serve::Courier new_courier() const {
        serve::HttpClient http = or_throw(serve::HttpClient::open(tls));
        http.prepare(servers, terms.timeout);
        return {std::move(http), servers, options.name};
    }
    std::unique_ptr<Observer> take_observer() {
        const std::scoped_lock guard(mutex);
        if (idle.empty()) return std::make_unique<Observer>(terms, new_courier());
        std::unique_ptr<Observer> observer = std::move(idle.back());
        idle.pop_back();
        return observer;
    }

    const ClientOptions options;
    const serve::TlsFiles tls{options.tls_cert, options.tls_key, options.tls_ca};
    const std::vector<std::string> servers = or_throw(serve::parse_servers(options.servers, tls));
    const holder::Terms terms =
        holder::library_terms(servers.size(), Duration{options.lease.count()},
                              Duration{options.overtime.count()}, serve::random_key());
    const std::shared_ptr<serve::SharedSession> session =
        std::make_shared<serve::SharedSession>(terms, new_courier(), options);
    std::mutex mutex;
    std::vector<std::unique_ptr<Observer>> idle;  ///< each remembers a server that works
};

Client::Client(ClientOptions options) : parts_(std::make_unique<Parts>(std::move(options))) {}

Client::~Client() {
    parts_->session->close();
}

std::optional<Lock> Client::ask(std::string_view name, std::string_view value,
                                std::chrono::nanoseconds wait, const std::stop_token& cancel) {
    return parts_->session->acquire({checked_name(name), limit_of(wait), std::string(value)},
                                    cancel);
}

std::optional<Leader> Client::watch(std::string_view name, Token seen,
                                    std::chrono::nanoseconds wait, const std::stop_token& cancel) {
    const std::optional<Duration> limit = limit_of(wait);
    const LocalTime until = limit ? serve::boot_time() + *limit : LocalTime::never();
    std::unique_ptr<Parts::Observer> observer = parts_->take_observer();
    holder::Watcher& watcher = observer->watcher;
    watcher.watch(checked_name(name), FencingToken(seen), until);
    observer->run(limit ? until + Duration{parts_->options.overtime.count()} : until, cancel,
                  parts_->options);

    std::optional<Leader> leader;
    if (watcher.setback() == holder::Setback::None)
        leader = {watcher.result().token.value, watcher.result().holder, watcher.result().value};
    else if (watcher.setback() != holder::Setback::Interrupted)
        throw serve::client_error(observer->courier.trouble.text());
    const std::scoped_lock guard(parts_->mutex);
    parts_->idle.push_back(std::move(observer));
    return leader;
}

}  // namespace lockstep
