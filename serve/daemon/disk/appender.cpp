#include "serve/daemon/disk/appender.hpp"

#include <algorithm>
#include <fcntl.h>
#include <memory>
#include <unistd.h>
#include <utility>

namespace lockstep::serve {
namespace {

constexpr std::uint64_t block_size = 4'096;
constexpr std::uint64_t unpadded_size = 4 * block_size;
constexpr std::uint64_t most_padding = 64 * block_size;

std::uint64_t start_of_block(std::uint64_t offset) {
    return offset - offset % block_size;
}

}  // namespace

Appender::Appender(const File& folder, const std::string& name, const File& file,
                   std::uint64_t size)
    : direct_(::openat(folder.descriptor(), name.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC)),
      size_(size),
      padded_size_(size),
      last_block_(size % block_size) {
    file.read_at(start_of_block(size), last_block_);
}

void Appender::append(const File& file, std::span<const std::byte> bytes) {
    const std::uint64_t start = start_of_block(size_);
    const std::uint64_t end = size_ + bytes.size();
    last_block_.append_range(bytes);
    if (end < unpadded_size) {
        file.write_at(size_, bytes);
    } else {
        std::uint64_t stop = start_of_block(end + block_size - 1);
        if (stop > padded_size_)
            stop = padded_size_ = start_of_block(stop + std::min(stop / 2, most_padding));
        write_blocks(file, start, last_block_, stop - start);
    }
    last_block_.erase(last_block_.begin(),
                      last_block_.end() - static_cast<std::ptrdiff_t>(end % block_size));
    size_ = end;
}

void Appender::overwrite(const File& file, std::span<const std::byte> bytes) {
    if (!bytes.empty()) write_blocks(file, 0, bytes, start_of_block(bytes.size() + block_size - 1));
}

/// A direct write needs memory that begins at a multiple of the block size.
std::span<std::byte> Appender::aligned_room(std::size_t bytes) {
    room_.resize(bytes + block_size);
    void* start = room_.data();
    std::size_t space = room_.size();
    return {static_cast<std::byte*>(std::align(block_size, bytes, start, space)), bytes};
}

// If a direct write fails, an ordinary write of the same bytes either works or tells the reason.
void Appender::write_blocks(const File& file, std::uint64_t offset,
                            std::span<const std::byte> bytes, std::size_t padded_size) {
    const std::span<std::byte> blocks = aligned_room(padded_size);
    std::ranges::copy(bytes, blocks.begin());
    std::ranges::fill(blocks.subspan(bytes.size()), std::byte{0});
    if (direct_ && std::cmp_equal(::pwrite(direct_.get(), blocks.data(), blocks.size(),
                                           static_cast<off_t>(offset)),
                                  blocks.size()))
        return;
    direct_.close();
    file.write_at(offset, blocks);
}

}  // namespace lockstep::serve
