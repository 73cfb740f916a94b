#include "serve/daemon/disk/identity_file.hpp"

#include "core/base/format.hpp"
#include "core/node/config.hpp"
#include "serve/common/failure.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>

namespace lockstep::serve {
namespace {

/// Removes a line from `text`, and returns its number. Returns zero if it is not "NAME NUMBER".
template <class Number>
Number take_line(std::string_view& text, std::string_view name, int base = 10) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    Number number = 0;
    if (!line.starts_with(name)) return 0;
    const std::string_view digits = line.substr(name.size());
    const auto read = std::from_chars(std::to_address(digits.begin()),
                                      std::to_address(digits.end()), number, base);
    return read.ec == std::errc() ? number : 0;
}

}  // namespace

std::string identity_text(const raft::Identity& identity, std::uint32_t version) {
    return fmt::format("lockstep-data {}\ncluster {:016x}\nmember {}\nshards {}\n", version,
                       identity.cluster, identity.member.value, identity.groups);
}

Result<raft::Identity> parse_identity(std::string_view text) {
    std::string_view rest = text;
    const auto version = take_line<std::uint32_t>(rest, "lockstep-data ");
    if (version > open_folder_version)
        return failure(
            fmt::format("has format version {}, but this program reads only versions 1 to {}; run "
                        "the release that wrote it",
                        version, open_folder_version));
    raft::Identity identity;
    identity.cluster = take_line<std::uint64_t>(rest, "cluster ", 16);
    identity.member = NodeId(take_line<std::uint32_t>(rest, "member "));
    identity.groups = take_line<std::uint32_t>(rest, "shards ");
    if (version == 0 || text != identity_text(identity, version) || !identity.member ||
        identity.groups == 0 || identity.groups > node::max_groups)
        return failure(
            "is damaged; expected four lines: lockstep-data, cluster, member and shards");
    return identity;
}

}  // namespace lockstep::serve
