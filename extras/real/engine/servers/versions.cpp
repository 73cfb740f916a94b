#include "extras/real/engine/servers/versions.hpp"

#include <cstdio>

namespace lockstep::real {

EtcdVersion::EtcdVersion(const std::string& version) {
    int minor = 0;
    int patch = 0;
    if (std::sscanf(version.c_str(), "etcd 3.%4d.%4d", &minor, &patch) != 2) return;
    checks_own_key = minor >= 5;
    old_leader_may_revoke = true;
    expiry_waits_for_wall_clock = minor == 4;
    old_leader_revokes = minor < 4 || (minor == 4 && patch < 31) || (minor == 5 && patch < 13);
}

std::string EtcdVersion::known_bug(bool old_leader_is_back) const {
    if (old_leader_is_back && old_leader_revokes)
        return "This looks like etcd issue 15247: when a leader comes back after it was replaced, "
               "this version revokes leases that have not expired. It is fixed in 3.4.31 and "
               "3.5.13, but 3.5.16 still does it now and then. To test an upgrade, add --server "
               "PATH.";
    if (checks_own_key) return "";
    return "This looks like etcd issue 11456: a client that waits for the lock does not notice "
           "that its own session is over. The Go client does since 3.5.0, and these clients do "
           "with --careful.";
}

std::string info_value(const std::string& info, const std::string& name) {
    const std::size_t at = info.find("\n" + name + ":");
    if (at == std::string::npos) return "";
    const std::size_t begin = at + name.size() + 2;
    return info.substr(begin, info.find('\r', begin) - begin);
}

std::string redis_product(const std::string& info) {
    // Valkey also reports a redis_version: the one with which it is compatible.
    const std::string valkey = info_value(info, "valkey_version");
    return valkey.empty() ? "Redis " + info_value(info, "redis_version") : "Valkey " + valkey;
}

}  // namespace lockstep::real
