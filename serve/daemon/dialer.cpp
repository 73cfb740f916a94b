#include "serve/daemon/dialer.hpp"

#include "serve/common/failure.hpp"

#include <chrono>
#include <system_error>
#include <thread>
#include <utility>

namespace lockstep::serve {

Result<std::unique_ptr<Stream>> Dialer::dial(Loop& loop, const std::string& address,
                                             const TlsContext* tls) {
    const Result<HostPort> where = parse_host_port(address);
    if (!where) return where.error();
    Found found = resolve_number(where.value());
    if (!found) {
        if (!lookup_.valid() || looked_up_ != address) {
            std::packaged_task<Found()> task([name = where.value()] { return resolve(name); });
            std::future<Found> result = task.get_future();
            try {
                std::thread(std::move(task)).detach();  // nobody can interrupt getaddrinfo
            } catch (const std::system_error& error) {
                return failure(std::string("cannot start a thread: ") + error.what());
            }
            lookup_ = std::move(result);
            looked_up_ = address;
        }
        if (lookup_.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
            return std::unique_ptr<Stream>();
        found = lookup_.get();
        if (!found) return found.error();
    }
    const std::vector<SocketAddress>& all = found.value();
    return Stream::dial(loop, all[attempts_++ % all.size()], where.value().host, tls);
}

}  // namespace lockstep::serve
