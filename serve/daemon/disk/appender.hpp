#pragma once

#include "serve/daemon/disk/files.hpp"
#include "support/posix/descriptor.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace lockstep::serve {

/// Appends to a log file so that the next sync is cheap. Once the file has a few blocks, it writes
/// whole blocks past the page cache, and zeros ahead of the records. Most syncs then need not store
/// a new size of the file. Recovery leaves the zeros out.
class Appender {
public:
    /// `file` is the open file `name` of the folder, and has exactly `size` bytes.
    Appender(const File& folder, const std::string& name, const File& file, std::uint64_t size);

    void append(const File& file, std::span<const std::byte> bytes);
    /// For the tail, which gets no appends: writes whole blocks at the start of the file.
    void overwrite(const File& file, std::span<const std::byte> bytes);

private:
    std::span<std::byte> aligned_room(std::size_t bytes);
    void write_blocks(const File& file, std::uint64_t offset, std::span<const std::byte> bytes,
                      std::size_t padded_size);

    posix::Descriptor direct_;  ///< none if the file system has no direct writes
    std::uint64_t size_;
    std::uint64_t padded_size_;
    std::vector<std::byte> last_block_;  ///< its bytes below `size_`
    std::vector<std::byte> room_;
};

}  // namespace lockstep::serve
