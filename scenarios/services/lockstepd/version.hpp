#pragma once

#include "core/holder/calls.hpp"
#include "core/node/config.hpp"
#include "scenarios/services/lockstepd/calls.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace lockstep::services::lockstepd {

/// What a reader has made of a message, by name. See sides/sides.hpp.
using Facts = std::map<std::string, std::string, std::less<>>;

/// Returns "wait=0ms in place of 500ms" for each name that both have with different values, or "".
std::string misreading(const Facts& read, const Facts& meant);

/// The code of the base, or of this commit, for the interfaces between two versions. A base may
/// lack a part. Its readers then give no facts.
struct Version {
    /// The sizes in an acquire. The two times are in milliseconds.
    enum Size : std::uint8_t { Key, ClientId, Value, IdempotencyKey, Lease, MinimumTime, Body };
    using Sizes = std::array<std::uint64_t, Body + 1>;
    /// A server's limits of leases and waits.
    enum class Settings : std::uint8_t { Default, Widest };

    bool is_old = false;

    const char* name() const { return is_old ? "old" : "new"; }

    bool has_client() const;
    /// These two need has_client().
    Text write(const holder::Call& call, const std::string& client) const;
    holder::Answer read(const holder::Call& call, int status, std::string_view body) const;

    Facts read_request(const Text& request, std::uint32_t groups,
                       Settings settings = Settings::Widest) const;
    /// The largest sizes that a server accepts, found by trying. All are zero if that is unknown.
    const Sizes& limits() const;

    /// `rewritten` gets the frame as this version would write it, or "" if it refuses the frame.
    Facts read_link_frame(const node::Config& receiver, std::string_view frame, bool is_greeting,
                          std::string& rewritten) const;
    Facts read_letter(const node::Config& receiver, std::string_view frame) const;
};

/// Returns an acquire with these sizes. Its key sorts after the locks of scenarios, and ends with
/// `number`, as far as there is room.
Text acquire_with(const Version::Sizes& sizes, std::uint64_t number);

}  // namespace lockstep::services::lockstepd
