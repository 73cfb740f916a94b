#pragma once

#include "input/unzip.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::data {

/// Reads the lines of a log, which may be compressed with gzip. Reads in blocks, so that memory is
/// constant for files of any size.
class LineSource {
public:
    /// Reads from an open file. The caller closes it.
    explicit LineSource(int fd);
    /// Reads bytes from memory. They must outlive this object.
    explicit LineSource(std::string_view bytes);

    /// Reads the next line, without its end ("\n" or "\r\n"). Returns false at the end of the file,
    /// and if reading failed. The view is valid until the next call.
    bool next(std::string_view& line);

    /// Returns the first block of the text, but does not consume it. Call it before `next`.
    std::string_view beginning();

    std::uint64_t number() const { return number_; }  ///< number of the last returned line
    std::uint64_t bytes() const { return bytes_; }    ///< bytes read so far, as stored in the file
    /// True if the last line had no end. It may have been cut off.
    bool unfinished() const { return unfinished_; }
    /// Why reading stopped before the end of the file. The problem is in the line after number().
    const std::optional<std::string>& failure() const { return failure_; }

    static constexpr std::size_t longest_line = std::size_t{1} << 20;

private:
    bool fill();
    bool fill_raw(char* room, std::size_t size, std::size_t& got);
    bool fill_unzipped(char* room, std::size_t size, std::size_t& got);
    void recognise_compression();

    static constexpr std::size_t block = std::size_t{1} << 18;
    static constexpr std::size_t capacity = longest_line + block;

    int fd_ = -1;
    std::string_view memory_;
    std::unique_ptr<char[]> buffer_;
    std::size_t begin_ = 0;
    std::size_t scanned_ = 0;  ///< there is no line end from begin_ to here
    std::size_t end_ = 0;
    std::uint64_t number_ = 0;
    std::uint64_t bytes_ = 0;
    bool started_ = false;
    bool at_end_ = false;
    bool unfinished_ = false;
    std::optional<std::string> failure_;

    std::unique_ptr<Gunzip> gunzip_;      ///< null: the file is not compressed
    std::unique_ptr<char[]> compressed_;  ///< a block of compressed data
    std::string_view packed_;             ///< the rest of that block, still compressed
};

}  // namespace lockstep::data
