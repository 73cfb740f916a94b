#pragma once

#include "core/base/result.hpp"
#include "core/etcd/translator.hpp"
#include "serve/common/tls.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::serve {

/// The values of --etcd-user, --etcd-password-file and --etcd-prefix. Only etcd:// reads them.
struct EtcdOptions {
    std::string user{};
    std::string password_file{};
    std::optional<std::string> prefix{};  ///< default: LOCKSTEP_ETCD_PREFIX
};

/// The servers of a client, and how it speaks to them.
struct Destination {
    std::vector<std::string> servers;  ///< as from parse_servers()
    TlsFiles tls;
    std::optional<etcd::Settings> etcd{};  ///< empty for lockstepd
    std::string password_file{};  ///< an absolute path; empty unless the file can be read again
};

/// True if the list of servers begins with etcd://.
bool names_etcd(std::string_view list);

Result<std::string> password_in(const std::string& path);
/// Returns the prefix of the keys, which ends in a slash.
Result<std::string> prefix_in(const EtcdOptions& options);

/// Reads the password file. No error shows a password, even one that was typed in the wrong place.
Result<Destination> destination_of(std::string_view list, TlsFiles tls, const EtcdOptions& options);

}  // namespace lockstep::serve
