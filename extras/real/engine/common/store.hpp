#pragma once

#include "core/base/result.hpp"
#include "core/resource/machine.hpp"
#include "core/wire/messages.hpp"
#include "extras/real/engine/common/system.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>

/// The store that the lock protects: one of lockstep::resource in a process of its own. It serves
/// one request after another, and writes a line for each write into its log.
namespace lockstep::real {

/// Creates the socket of the store. Call this before the store and its clients start.
Result<Descriptor> listen_at(const std::filesystem::path& socket);
/// Connects to a socket of listen_at(). Throws std::runtime_error if nobody listens.
Descriptor connect_at(const std::filesystem::path& socket);

/// With `fencing`, the store checks fencing tokens, or versions if the lock has no tokens.
resource::Machine empty_store(bool fencing, bool has_tokens);
/// Serves requests until the process is killed.
int serve_store(int listener, resource::Machine store, const std::filesystem::path& log);

/// A connection to the store. For one thread. Throws std::runtime_error if the store is gone.
class StoreClient {
public:
    explicit StoreClient(const std::filesystem::path& socket) : socket_(connect_at(socket)) {}

    wire::ReadReply read(FencingToken token);
    wire::WriteReply write(const wire::Write& write);

private:
    wire::ResourceReply call(const wire::ResourceRequest& request) const;

    Descriptor socket_;
    std::uint64_t operations_ = 0;
};

/// What the log of the store says. It does not depend on what the clients have recorded.
struct StoreLog {
    std::uint64_t writes = 0;  ///< accepted ones
    std::uint64_t refused = 0;
    std::uint64_t lost = 0;                 ///< updates that were overwritten without being read
    std::optional<std::int64_t> lost_at{};  ///< the first of these, on the monotonic clock
};
StoreLog read_store_log(const std::filesystem::path& log);

}  // namespace lockstep::real
