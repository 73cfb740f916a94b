#include "serve/client/destination.hpp"

#include "core/etcd/gateway.hpp"
#include "serve/common/failure.hpp"
#include "serve/common/http_client.hpp"
#include "support/posix/descriptor.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>
#include <utility>

namespace lockstep::serve {
namespace {

constexpr std::string_view etcd_scheme = "etcd://";

Result<etcd::Settings> settings_in(const EtcdOptions& options) {
    const Result<std::string> prefix = prefix_in(options);
    if (!prefix) return prefix.error();
    etcd::Settings settings{.prefix = prefix.value(), .user = options.user};
    if (options.user.empty() != options.password_file.empty())
        return failure(
            "a login needs both --etcd-user, with the name alone, and --etcd-password-file");
    if (options.user.empty()) return settings;
    Result<std::string> password = password_in(options.password_file);
    if (!password) return password.error();
    settings.password = std::move(password).value();
    return settings;
}

}  // namespace

Result<std::string> password_in(const std::string& path) {
    constexpr std::size_t longest = 4'096;
    constexpr const char* unreadable = "cannot read the file that --etcd-password-file names";
    const posix::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() < 0) return system_failure(unreadable);
    std::string text(longest + 1, '\0');
    std::size_t size = 0;
    for (ssize_t count = 1; count != 0 && size < text.size();) {
        count = ::read(file.get(), &text[size], text.size() - size);
        if (count < 0 && errno != EINTR) return system_failure(unreadable);
        size += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
    }
    text.resize(size);
    while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
    if (text.empty() || size > longest || text.contains('\n'))
        return failure(
            "the file that --etcd-password-file names is empty or too long; expected one line "
            "with the password");
    return text;
}

/// An empty prefix is refused. Its user means to share the locks of `etcdctl lock NAME`, or has
/// forgotten to set a variable, and the default would give either a second holder.
Result<std::string> prefix_in(const EtcdOptions& options) {
    const char* const variable = secure_getenv("LOCKSTEP_ETCD_PREFIX");
    const std::string prefix =
        options.prefix.value_or(variable != nullptr ? variable : etcd::Settings().prefix);
    if (prefix.empty())
        return failure(
            "--etcd-prefix or LOCKSTEP_ETCD_PREFIX is empty; expected a prefix such as lockstep/, "
            "which `etcdctl lock` must put before each name, too");
    if (!etcd::is_plain_text(prefix))
        return failure("--etcd-prefix is invalid; expected UTF-8 without control characters");
    return prefix.ends_with('/') ? prefix : prefix + '/';
}

bool names_etcd(std::string_view list) {
    return list.substr(std::min(list.find_first_not_of(' '), list.size())).starts_with(etcd_scheme);
}

Result<Destination> destination_of(std::string_view list, TlsFiles tls,
                                   const EtcdOptions& options) {
    tls.for_etcd = names_etcd(list);
    std::string addresses(list);
    // Each address may repeat the scheme.
    for (std::size_t at = 0;
         tls.for_etcd && (at = addresses.find(etcd_scheme)) != std::string::npos;)
        addresses.erase(at, etcd_scheme.size());
    Result<std::vector<std::string>> servers = parse_servers(addresses, tls);
    if (!servers) return servers.error();
    if (!tls.for_etcd && !tls.ca.empty() && tls.cert.empty() && tls.key.empty())
        return failure(
            "TLS needs all three of --tls-cert, --tls-key and --tls-ca; for etcd, write etcd://");
    Destination destination{std::move(servers).value(), std::move(tls)};
    if (!destination.tls.for_etcd) return destination;
    Result<etcd::Settings> settings = settings_in(options);
    if (!settings) return settings.error();
    destination.etcd = std::move(settings).value();
    // A pipe has no second password, and opening it again could block.
    if (std::error_code error; std::filesystem::is_regular_file(options.password_file, error))
        destination.password_file = std::filesystem::absolute(options.password_file, error);
    return destination;
}

}  // namespace lockstep::serve
