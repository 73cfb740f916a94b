#include "serve/daemon/dialer.hpp"

#include "serve/common/failure.hpp"

#include <chrono>
#include <system_error>
#include <thread>
#include <utility>

namespace lockstep::serve {

/// Returns std::nullopt until the name server has answered.
std::optional<Dialer::Found> Dialer::look_up(const HostPort& where) {
    if (const auto number = resolve_number(where)) return Found{number.value(), {}};
    if (!lookup_.valid() || looked_up_ != where.text()) {
        std::packaged_task<Found()> task([where] {
            const auto found = resolve(where);
            return found ? Found{found.value(), {}} : Found{{}, found.error().message};
        });
        std::future<Found> result = task.get_future();
        try {
            std::thread(std::move(task)).detach();  // nobody can interrupt getaddrinfo
        } catch (const std::system_error& error) {
            return Found{{}, std::string("cannot start a thread: ") + error.what()};
        }
        lookup_ = std::move(result);
        looked_up_ = where.text();
    }
    if (lookup_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return std::nullopt;
    return lookup_.get();
}

Result<std::unique_ptr<Stream>> Dialer::dial(Loop& loop, const std::string& address,
                                             const TlsContext* tls) {
    const Result<HostPort> where = parse_host_port(address);
    if (!where) return where.error();
    const std::optional<Found> found = look_up(where.value());
    if (!found) return std::unique_ptr<Stream>();
    const std::vector<SocketAddress>& all = found->addresses;
    if (all.empty()) return failure(found->problem);
    return Stream::dial(loop, all[attempts_++ % all.size()], where.value().host, tls);
}

}  // namespace lockstep::serve
