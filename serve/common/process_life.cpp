#include "serve/common/process_life.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <openssl/crypto.h>
#include <pthread.h>
#include <unistd.h>

namespace lockstep::serve {
namespace {

struct Life {
    std::shared_mutex in_tls;
    bool tls_has_ended = false;
    std::atomic<std::uint64_t> forks = 0;
};

/// It is never destroyed, because the destructors of global objects need it.
Life& life() {
    static Life& the_one = []() -> Life& {
        Life& made = *std::make_unique<Life>().release();
        pthread_atfork([] { life().in_tls.lock(); }, [] { life().in_tls.unlock(); },
                       [] {
                           // The child cannot unlock it: its thread has another id.
                           std::construct_at(&life().in_tls);
                           ++life().forks;
                       });
        return made;
    }();
    return the_one;
}

}  // namespace

Owner::Owner() : pid_(getpid()), forks_(life().forks) {}

bool Owner::is_this_process() const {
    return forks_ == life().forks && pid_ == getpid();
}

SignalsBlocked::SignalsBlocked() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before_);
}

SignalsBlocked::~SignalsBlocked() {
    pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

TlsUse::TlsUse(bool is_needed)
    : lock_(life().in_tls), works_(!is_needed || !life().tls_has_ended) {}

void prepare_tls_for_exit() {
    static std::once_flag once;
    std::call_once(once, [] {
        // OpenSSL's handler would run before the destructors of all older global objects. Only the
        // first call of OPENSSL_init_crypto can leave it out.
        OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
#if OPENSSL_VERSION_NUMBER < 0x40000000L
        OPENSSL_atexit([] {
            const std::scoped_lock lock(life().in_tls);
            life().tls_has_ended = true;
        });
#endif
    });
}

}  // namespace lockstep::serve
