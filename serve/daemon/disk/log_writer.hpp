#pragma once

#include "serve/daemon/disk/appender.hpp"
#include "serve/daemon/disk/files.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

namespace lockstep::serve {

/// Changes the files of one log with blocking calls. All functions throw a Fatal.
///
/// A log cannot tell by itself whether its end is missing because of a crash or because of damage.
/// So after each sync, the file LOG.synced notes how many bytes are durable. The note is not synced
/// itself: after a power loss it may be old or missing, which only weakens the check.
class LogWriter {
public:
    LogWriter(const File& folder, std::string log);

    /// How many bytes of the log with this content were durable, if the note tells that.
    std::optional<std::uint64_t> noted_size(std::span<const std::byte> content) const;
    bool has_note() const { return folder_.has(note_name_); }

    void write(const std::string& name, std::uint64_t offset, std::span<const std::byte> bytes);
    void overwrite(const std::string& name, std::span<const std::byte> bytes);
    void truncate(const std::string& name, std::uint64_t size);
    /// Makes the file durable. For the log and its tail, also notes `size` as the log's durable
    /// length.
    void sync(const std::string& name, std::uint64_t size);
    void rename(const std::string& from, const std::string& to);
    /// Does nothing if the file is missing.
    void remove(const std::string& name);
    void sync_folder();

private:
    struct OpenFile {
        File file;
        std::optional<Appender> appender{};
        std::uint64_t synced = 0;    ///< bytes
        std::uint64_t head_sum = 0;  ///< tells this file from the one that it has replaced
    };

    OpenFile& open(const std::string& name);
    void write_note();

    const File& folder_;
    const std::string log_;
    const std::string tail_;
    const std::string note_name_;
    std::map<std::string, OpenFile> files_;
    std::optional<File> note_;
};

}  // namespace lockstep::serve
