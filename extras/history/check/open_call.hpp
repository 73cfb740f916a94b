#pragma once

#include "extras/history/check/floor.hpp"
#include "harness/history/record.hpp"

#include <cstdint>
#include <string>

namespace lockstep::history {

inline constexpr std::uint32_t no_number = UINT32_MAX;

/// When a process was last granted a lock: between `earliest` and `latest`. Line 0 means never.
struct LastGrant {
    std::int64_t earliest = 0;
    std::int64_t latest = 0;
    std::uint64_t line = 0;  ///< line of the answer
};

/// What a process had been told about a lock when it called a write.
enum class Permission : std::uint8_t {
    Granted,  ///< at some time; FENCE-1 and FENCE-2 judge whether the write came too late
    Never,
    Refused,  ///< its last grant is over, and its last acquire was refused
    OnlyShared,
};

/// A call that has not ended yet. When it ends, the fields of its end are added.
struct OpenCall {
    std::string id;
    Op op = Op::Acquire;
    std::uint32_t process = 0;
    std::uint32_t lock = no_number;
    std::uint32_t resource = no_number;
    std::string session;  ///< empty if there is none
    std::uint64_t line = 0;
    std::int64_t time = 0;
    Maybe<std::uint64_t> token;
    Maybe<std::uint64_t> n;
    Maybe<std::uint64_t> read_version;
    Maybe<std::uint64_t> version;
    Maybe<std::int64_t> ttl;

    Floor::Below tokens;         ///< acquire: tokens that were granted before
    Floor::Below heights;        ///< write or read: what the resource had accepted before
    Floor::Below versions;       ///< write or read: the resource's version before
    Floor::Below grants;         ///< write or read: grants under which the resource was used before
    LastGrant under;             ///< write or read: the grant under which the call is made
    std::uint64_t grant = 0;     ///< release: the grant that it ends; 0 if none is known
    bool matched = false;        ///< release: that grant has the token of the release
    bool of_another = false;     ///< release: it names another token than the last grant has
    std::uint64_t lease = 0;     ///< its session in the linearizability check
    std::uint64_t released = 0;  ///< release: the token that it gives up in that check
    std::uint64_t explains = 0;  ///< number of the call in that check
    /// If no line gives it, Leases sets it to the mode of the grant that the call is about.
    Maybe<Mode> mode = {};
    bool nested = false;  ///< acquire or release inside another hold of a reentrant lock
    Permission permission = Permission::Granted;
    bool after_release = false;         ///< write: its process had released its last grant
    std::int64_t deadline = INT64_MAX;  ///< release: of the grant that it ends

    bool shared() const { return mode.value == Mode::Shared; }
};

/// The end of a call.
struct End {
    std::uint64_t line = 0;
    std::int64_t time = 0;
    std::int64_t now = 0;  ///< the latest timestamp so far
    Kind kind = Kind::Ok;
};

/// Returns a + b, or INT64_MAX if the sum is too large.
constexpr std::int64_t add(std::int64_t a, std::int64_t b) {
    return b > INT64_MAX - a ? INT64_MAX : a + b;
}

}  // namespace lockstep::history
