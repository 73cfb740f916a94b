#pragma once

#include "core/base/time.hpp"

#include <array>
#include <cstdint>
#include <filesystem>

namespace lockstep::real::live {

/// What a client tells the test through a pipe. Small enough to be written in one piece.
struct ClientNews {
    enum class Kind : std::uint8_t {
        Waits,  ///< it holds the lock, has read, and waits at the WorkGate before it writes
        Wrote,  ///< the store has accepted its write
        ServerError,
        // Only with WorkerOptions::tells_steps:
        Asks,  ///< it begins to try for the lock
        Granted,
        Lost,  ///< it learned that the lock is gone, or gave it up for that reason
        Releases,
    };
    Kind kind = Kind::Wrote;
    std::array<char, 3> padding{};  ///< has a value, because a sandbox digests all bytes of a pipe
    std::uint32_t client = 0;
    std::int64_t time = 0;
    std::int64_t granted = 0;       ///< when it last got the lock
    Duration lease{};               ///< as the service granted it
    std::uint64_t token = 0;        ///< of Kind::Granted; zero: none
    std::array<char, 256> error{};  ///< ends with a zero

    void send(int pipe) const;
};

/// Keeps one holder at its work for as long as a fault lasts. Otherwise most holders would be done
/// before their lease expires, and the fault would test nothing.
class WorkGate {
public:
    /// The test and its clients name the same folder.
    explicit WorkGate(const std::filesystem::path& folder)
        : open_(folder / "gate-open"),
          closed_(folder / "gate-closed"),
          taken_(folder / "gate-taken") {}

    /// For the test: the next client that comes has to wait. Both throw std::system_error.
    void close() const;
    void open() const;

    /// For a client. True for exactly one client after each `close`.
    bool stops_me() const;
    void wait_until_open() const;

private:
    // One file has one of these names. A sandbox would not notice if the test removed it.
    std::filesystem::path open_;
    std::filesystem::path closed_;
    std::filesystem::path taken_;
};

}  // namespace lockstep::real::live
