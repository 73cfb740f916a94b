#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct z_stream_s;

namespace lockstep::input {

/// True if a file that begins like this is compressed with gzip.
bool is_gzip(std::string_view beginning);

/// Decompresses gzip data as it arrives. Several compressed files may follow each other, as `cat`
/// joins rotated logs.
class Gunzip {
public:
    Gunzip();
    ~Gunzip();
    Gunzip(const Gunzip&) = delete;
    Gunzip& operator=(const Gunzip&) = delete;

    enum class State : std::uint8_t {
        More,     ///< the input is used up, or the room is full
        Ended,    ///< a compressed file ended, and its checksum is right
        Damaged,  ///< the data is not valid gzip
    };
    /// Decompresses from the front of `input` to the front of `room`. Removes the used part of
    /// both.
    State step(std::string_view& input, char*& room, std::size_t& room_left);
    /// True between two compressed files. The input may end here.
    bool between() const { return between_; }

private:
    std::unique_ptr<z_stream_s> stream_;
    bool between_ = true;
};

/// Decompresses a complete zlib stream. Returns std::nullopt if it is damaged, or has more than
/// `most` bytes.
std::optional<std::string> inflated(std::string_view compressed, std::size_t most);

}  // namespace lockstep::input
