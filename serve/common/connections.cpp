#include "serve/common/connections.hpp"

#include "serve/common/process_life.hpp"
#include "support/posix/descriptor.hpp"

#include <array>
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace lockstep::serve {
namespace {

curl_socket_t open_socket(void* /*unused*/, curlsocktype /*purpose*/, curl_sockaddr* address) {
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

int close_socket(void* /*unused*/, curl_socket_t descriptor) {
    shutdown(descriptor, SHUT_RDWR);
    return close(descriptor);
}

bool has_bytes(int descriptor, unsigned long direction) {
    int bytes = 0;
    return ioctl(descriptor, direction, &bytes) == 0 && bytes > 0;
}

/// The two descriptors that will be opened next, unless another thread is faster.
std::array<int, 2> next_descriptors() {
    const posix::Descriptor first(eventfd(0, EFD_CLOEXEC));
    const posix::Descriptor second(eventfd(0, EFD_CLOEXEC));
    return {first.get(), second.get()};
}

}  // namespace

// Older versions of libcurl, such as 7.88, make the pair of descriptors for curl_multi_wakeup
// without close-on-exec, and do not tell which they are. A wake-up shows whether we have guessed
// them.
CURLM* new_multi_handle() {
    for (int tries = 3;; --tries) {
        const auto [reader, writer] = next_descriptors();
        CURLM* const handle = curl_multi_init();
        if (handle == nullptr || (fcntl(reader, F_GETFD) & FD_CLOEXEC) != 0) return handle;
        const bool was_empty = !has_bytes(reader, FIONREAD) && !has_bytes(writer, TIOCOUTQ);
        const bool is_pair = was_empty && curl_multi_wakeup(handle) == CURLM_OK &&
                             has_bytes(reader, FIONREAD) &&
                             (has_bytes(writer, TIOCOUTQ) || has_bytes(writer, FIONREAD));
        if (is_pair) {
            fcntl(reader, F_SETFD, FD_CLOEXEC);
            fcntl(writer, F_SETFD, FD_CLOEXEC);
        }
        if (is_pair || tries == 1) return handle;
        curl_multi_cleanup(handle);
    }
}

bool use_own_sockets(CURL* transfer) {
    return curl_easy_setopt(transfer, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK &&
           curl_easy_setopt(transfer, CURLOPT_CLOSESOCKETFUNCTION, close_socket) == CURLE_OK;
}

Pool new_pool(bool has_tls) {
    Pool pool(curl_share_init(), [has_tls](CURLSH* share) {
        if (const TlsUse use(has_tls); use) curl_share_cleanup(share);
    });
    if (pool &&
        curl_share_setopt(pool.get(), CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT) != CURLSHE_OK)
        pool.reset();
    return pool;
}

}  // namespace lockstep::serve
