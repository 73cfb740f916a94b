#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace lockstep::audit {

/// Checks what a server does with a log file that its disk has damaged. It remembers each byte that
/// the server has written, in all its lives, and knows nothing of the file's format.
///
/// A server may lose the end of its log unnoticed, because that looks like a crash during a write.
/// But a record that it wrote after a sync is a *witness* of that sync. While such a record is
/// intact, the server must notice the loss of anything that the sync covered.
class LogAudit {
public:
    using Bytes = std::span<const std::byte>;

    /// A new life of the server reads its log.
    void on_read(const std::string& file, Bytes content);
    /// The server knew that the first `synced` bytes of the file were durable when it made `bytes`.
    void on_append(const std::string& file, Bytes bytes, std::size_t synced);
    void on_truncate(const std::string& file, std::size_t size);
    void on_rename(const std::string& from, const std::string& to);
    /// A new life of the server finds no log.
    void on_missing() { files_.clear(); }
    void on_remove(const std::string& file) { files_.erase(file); }

    /// The server starts with the first `kept` bytes of what it has read.
    void check_start(std::size_t kept) const;
    /// The server refuses to start. One of its files had the content `found`, and now has `left`.
    static void check_refusal(Bytes found, Bytes left);

private:
    struct Witness {
        std::size_t offset;
        std::size_t size;
        std::size_t synced;
    };
    /// What a file would contain on an honest disk. A version only grows.
    struct Version {
        std::vector<std::byte> bytes;
        std::vector<Witness> witnesses{};
    };

    void begin_version(const std::string& file, Bytes bytes);

    /// A power loss can undo a rename or a truncation, so the old versions stay.
    std::vector<Version> versions_;
    std::map<std::string, std::size_t> files_;  ///< the place of each file's current version
    std::size_t read_ = 0;                      ///< the place of the version that was read last
};

}  // namespace lockstep::audit
