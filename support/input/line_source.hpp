#pragma once

#include "support/input/limits.hpp"
#include "support/input/text_source.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::input {

/// Splits the text of a TextSource into lines. Memory depends only on the longest line.
///
/// Lines end with "\n" or "\r\n". A lone "\r" ends them, too, if most of the first lines end so.
/// Byte order marks and zero bytes are removed from the beginning of every line, because `cat` may
/// have joined several files.
class LineSource {
public:
    /// Reads from an open file. The caller closes it. `path` is for messages.
    LineSource(int fd, const std::string& path) : text_(fd, path) {}
    /// Reads bytes from memory. They must outlive this object.
    explicit LineSource(std::string_view bytes) : text_(bytes) {}

    /// Reads the next line, without its end. Returns false at the end of the file, and if reading
    /// failed. The view is valid until the next call.
    bool next(std::string_view& line) { return next_within(line, false); }
    /// Like `next`, but accepts lines of any length, and returns a long line in several parts.
    bool next_part(std::string_view& part) { return next_within(part, true); }
    /// True if the next part belongs to the same line.
    bool continues() const { return continues_; }

    /// Returns about the first 256 KiB of the text, but does not consume them. Call it before
    /// `next`.
    std::string_view beginning() { return peek(std::size_t{1} << 18); }
    /// Like `beginning`. Returns at least `size` bytes, if the file has them.
    std::string_view peek(std::size_t size);

    std::uint64_t number() const { return number_; }  ///< number of the last returned line
    /// Bytes read so far, as stored in the file.
    std::uint64_t bytes() const { return text_.bytes(); }
    /// True if the last line had no end. It may have been cut off.
    bool unfinished() const { return unfinished_; }
    /// True if zero bytes stood before the last line. A file has them if it was truncated while a
    /// program wrote to it, or if the machine crashed.
    bool after_zeros() const { return zeros_before_ == number_ && number_ > 0; }
    /// Why reading stopped before the end of the file. The problem is in the line after number().
    const std::optional<std::string>& failure() const {
        return failure_ ? failure_ : text_.failure();
    }
    /// The message for a line that is not UTF-8. Such lines are returned like all others, because a
    /// reader may not need them.
    std::string not_utf8() const { return text::line_is_not_utf8(text_.origin()); }

    static constexpr std::size_t longest_line = limits::line;

private:
    std::string_view unread() const { return std::string_view(buffer_).substr(begin_); }
    void begin();
    bool next_within(std::string_view& line, bool in_parts);
    bool fill();
    void convert_returns(std::size_t from);
    void skip_padding();

    TextSource text_;
    std::string buffer_;
    std::size_t begin_ = 0;  ///< `buffer_` was returned up to here
    std::uint64_t number_ = 0;
    std::uint64_t zeros_before_ = 0;  ///< number of the last line that followed zero bytes
    bool begun_ = false;
    bool return_ends_line_ = false;
    bool after_return_ = false;  ///< the last converted byte was "\r"
    bool continues_ = false;
    bool unfinished_ = false;
    std::optional<std::string> failure_;
};

/// The message for a line that is longer than limits::line.
std::string line_too_long();

}  // namespace lockstep::input
