#include "serve/common/name_cache.hpp"

#include "serve/common/process_life.hpp"
#include "serve/common/time.hpp"
#include "support/posix/descriptor.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <map>
#include <mutex>
#include <netdb.h>
#include <optional>
#include <sys/eventfd.h>
#include <system_error>
#include <thread>
#include <vector>

namespace lockstep::serve {
namespace {

std::vector<std::string> addresses_of(const std::string& host) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
    std::vector<std::string> list;
    for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
        std::array<char, NI_MAXHOST> text{};
        if (getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                        NI_NUMERICHOST) != 0)
            continue;
        const std::string address = text.data();
        if (address.contains('%')) continue;  // libcurl takes no zone here
        list.push_back(each->ai_family == AF_INET6 ? "[" + address + "]" : address);
    }
    freeaddrinfo(found);
    return list;
}

}  // namespace

struct NameCache::Entry {
    std::vector<std::string> addresses;
    LocalTime asked;
    bool running = false;
    std::size_t first = 0;                 ///< the place of the address that is tried first
    std::optional<LocalTime> first_stays;  ///< until then, pass_over() does nothing
};

struct NameCache::Shared {
    std::mutex mutex;
    std::map<std::string, Entry> entries;
    posix::Descriptor ended{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

NameCache::NameCache() : shared_(std::make_shared<Shared>()) {}

bool NameCache::needs_lookup(const std::string& host) {
    in_addr address{};
    // Only libcurl knows how to spell an international name for the resolver.
    const bool ascii = std::ranges::all_of(host, [](unsigned char c) { return c < 0x80; });
    return ascii && !host.empty() && !host.starts_with('[') &&
           !("." + host).ends_with(".localhost") && inet_pton(AF_INET, host.c_str(), &address) != 1;
}

void NameCache::want(const std::string& host) {
    const std::scoped_lock lock(shared_->mutex);
    if (Entry& entry = shared_->entries[host]; entry.addresses.empty()) look_up(host, entry);
    for (auto& [name, entry] : shared_->entries)
        if (boot_time() - entry.asked >= seconds(60)) look_up(name, entry);
}

void NameCache::doubt(const std::string& host) {
    const std::scoped_lock lock(shared_->mutex);
    Entry& entry = shared_->entries[host];
    if (boot_time() - entry.asked >= milliseconds(200)) look_up(host, entry);
}

void NameCache::pass_over(const std::string& host) {
    const std::scoped_lock lock(shared_->mutex);
    Entry& entry = shared_->entries[host];
    // Several calls notice the same silence.
    if (entry.first_stays > boot_time()) return;
    entry.first_stays = boot_time() + milliseconds(200);
    ++entry.first;
}

void NameCache::avoid(const std::string& host, const std::string& address) {
    const std::scoped_lock lock(shared_->mutex);
    Entry& entry = shared_->entries[host];
    const auto found =
        std::ranges::find(entry.addresses, !address.contains(':') ? address : "[" + address + "]");
    if (found == entry.addresses.end()) return;
    entry.first = static_cast<std::size_t>(found - entry.addresses.begin()) + 1;
    // The retry takes a wrong answer for a silence, and must not skip the next address, too.
    entry.first_stays = boot_time() + seconds(1);
}

NameCache::Known NameCache::find(const std::string& host) const {
    const std::scoped_lock lock(shared_->mutex);
    const Entry& entry = shared_->entries[host];
    Known known{.ready = !entry.running || !entry.addresses.empty()};
    const auto append = [](std::string& list, const std::string& address) {
        list += (list.empty() ? "" : ",") + address;
    };
    bool has_passed_ipv6 = false;
    for (std::size_t i = 0; i < entry.addresses.size(); ++i) {
        const std::string& address = entry.addresses[(entry.first + i) % entry.addresses.size()];
        append(known.addresses, address);
        if (!address.starts_with('[')) append(known.preferred, address);
        has_passed_ipv6 = has_passed_ipv6 || (address.starts_with('[') && entry.first > 0);
    }
    if (!has_passed_ipv6 || known.addresses.starts_with('[')) known.preferred.clear();
    return known;
}

/// The caller holds the mutex.
void NameCache::look_up(const std::string& host, Entry& entry) {
    if (entry.running) return;
    entry.asked = boot_time();
    try {
        const SignalsBlocked blocked;
        std::thread([shared = shared_, host] {
            const std::vector<std::string> addresses = addresses_of(host);
            const std::scoped_lock lock(shared->mutex);
            Entry& mine = shared->entries[host];
            mine.running = false;
            // Keep our order if only the order differs, or an address that hangs could come first.
            if (!addresses.empty() && !std::ranges::is_permutation(addresses, mine.addresses))
                mine.addresses = addresses;
            eventfd_write(shared->ended.get(), 1);
        }).detach();
        entry.running = true;
    } catch (const std::system_error&) {
        entry.running = false;  // without a thread, the lookup has failed
    }
}

int NameCache::descriptor() const {
    return shared_->ended.get();
}

void NameCache::acknowledge() const {
    eventfd_t count = 0;
    eventfd_read(descriptor(), &count);
}

}  // namespace lockstep::serve
