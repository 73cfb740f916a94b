#pragma once

#include "support/input/unzip.hpp"
#include "support/text/encoding.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::input {

/// Reads a file in blocks. Decompresses gzip, and refuses UTF-16 and UTF-32.
class TextSource {
public:
    /// The caller closes the file. `path` is for messages.
    TextSource(int fd, std::string path);
    /// The bytes must outlive this object.
    explicit TextSource(std::string_view bytes) : memory_(bytes) {}

    /// Appends the next block. Returns false at the end of the file, and if reading failed.
    bool append_to(std::string& text);

    /// Bytes read so far, as stored in the file.
    std::uint64_t bytes() const { return bytes_; }
    const std::optional<std::string>& failure() const { return failure_; }
    const text::TextOrigin& origin() const { return origin_; }

private:
    void begin();
    bool append_stored(std::string& out);
    bool append_unzipped(std::string& out);
    bool append_plain(std::string& out);
    void check_limits(std::string_view block);

    int fd_ = -1;
    text::TextOrigin origin_;
    std::string_view memory_;
    bool known_size_ = true;
    bool begun_ = false;
    bool at_end_ = false;
    std::uint64_t bytes_ = 0;
    std::uint64_t zero_bytes_ = 0;  ///< in blocks that have nothing else
    std::uint64_t excess_ = 0;      ///< text that recent blocks had beyond limits::expansion
    std::optional<std::string> failure_;

    std::unique_ptr<Gunzip> gunzip_;  ///< null: the file is not compressed
    std::string packed_;              ///< read, but not yet decompressed
    std::uint64_t packed_used_ = 0;   ///< compressed size of the last block
    std::string plain_;               ///< the beginning of the text, until it is passed on
};

}  // namespace lockstep::input
