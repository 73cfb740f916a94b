// The small files of lockstepd: an identity, a backup, and the answer to `join`. What is taken is
// within its limits, and a cluster can start from it.
#include "core/node/backup.hpp"
#include "core/node/config.hpp"
#include "serve/daemon/disk/identity_file.hpp"
#include "serve/daemon/documents.hpp"
#include "tests/fuzz/fuzz.hpp"

#include <array>
#include <string_view>

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    namespace node = lockstep::node;
    namespace serve = lockstep::serve;
    using lockstep::fuzz::demand;
    const std::string_view text(reinterpret_cast<const char*>(data), size);

    if (const auto identity = serve::parse_identity(text))
        demand(serve::identity_text(identity.value()).ends_with(text.substr(text.find('\n'))),
               "an identity changes");
    if (const auto member = serve::parse_new_member(text)) {
        const auto stored = serve::parse_identity(serve::identity_text(member.value()));
        demand(stored && stored.value() == member.value(), "a new member cannot start");
    }
    if (const auto read = node::parse_backup(text)) {
        const node::Backup& backup = read.value();
        demand(backup.shards >= 1 && backup.shards <= node::max_groups, "wrong shards");
        const auto stored = node::restored_state(
            lockstep::raft::Membership::of_voters(std::array{lockstep::NodeId(1)}),
            lockstep::LogIndex(backup.highest_token + 1), backup.lease_max);
        demand(stored.snapshot.index.value > backup.highest_token &&
                   stored.snapshot.index.value < node::token_limit,
               "a restored cluster has wrong tokens");
    }
    demand(serve::error_in(text).size() <= size, "an error is longer than its answer");
    return 0;
}
