#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

/// Reads, judges and writes histories: what clients asked of a lock service, and which answers they
/// got. The format is described in docs/other-locks/history-format.md.
namespace lockstep::history {

/// `Fault`: something broke a process on purpose. Outages lists the faults that matter.
enum class Op : std::uint8_t { Acquire, Renew, Release, Write, Read, Lost, Fault };
/// A call, or the way in which a call ended. `No`: the service refused the request. `Unknown`: the
/// request may have taken effect or not.
enum class Kind : std::uint8_t { Call, Ok, No, Unknown };
/// Any number of `Shared` holds of a lock may exist at once, but none beside an exclusive hold.
enum class Mode : std::uint8_t { Exclusive, Shared };

inline constexpr std::array<std::string_view, 7> op_names{"acquire", "renew", "release", "write",
                                                          "read",    "lost",  "fault"};
inline constexpr std::array<std::string_view, 4> kind_names{"call", "ok", "no", "unknown"};

inline std::string_view to_string(Op op) {
    return op_names[static_cast<std::size_t>(op)];
}
inline std::string_view to_string(Kind kind) {
    return kind_names[static_cast<std::size_t>(kind)];
}

/// A number that a line may leave out.
template <class T>
struct Maybe {
    T value{};
    bool given = false;

    constexpr explicit operator bool() const { return given; }
    constexpr Maybe& operator=(T v) {
        value = v;
        given = true;
        return *this;
    }
};

/// Identifies a line of a history that may consist of several files. `file` counts from 0 and
/// `line` from 1. In the first file, the result is the number of the line.
constexpr std::uint64_t line_of_file(std::size_t file, std::uint64_t line) {
    return std::uint64_t{file} << 40 | line;
}
constexpr std::size_t file_of(std::uint64_t line) {
    return line >> 40;
}
constexpr std::uint64_t number_in_file(std::uint64_t line) {
    return line & ((std::uint64_t{1} << 40) - 1);
}

/// One line of a history. The texts belong to the reader and stay valid until it reads the next
/// record.
struct Record {
    std::uint64_t line = 0;  ///< from `line_of_file`
    std::int64_t time = 0;   ///< ns; the history may count from any instant
    Op op = Op::Acquire;
    Kind kind = Kind::Call;
    std::string_view process;
    std::string_view id;  ///< empty: the only open call of this process
    std::string_view lock;
    std::string_view resource;
    std::string_view session;
    std::string_view fault;  ///< its kind, such as "pause"
    Maybe<std::uint64_t> token;
    Maybe<std::uint64_t> n;
    Maybe<std::uint64_t> read_version;
    Maybe<std::uint64_t> version;
    Maybe<std::int64_t> ttl;  ///< ns
    Maybe<Mode> mode = {};
};

/// The units of the numbers in a file, each in ns. Zero: the user has named none.
struct Units {
    std::int64_t time = 0;
    std::int64_t ttl = 0;

    constexpr std::int64_t of_time() const { return time != 0 ? time : 1; }
    constexpr std::int64_t of_ttl() const { return ttl != 0 ? ttl : of_time(); }
};

/// Settings for the whole history, from its first line.
struct Header {
    std::uint64_t line = 0;           ///< number of the line; zero: the file has no such line
    Maybe<std::int64_t> clock_error;  ///< ns
    Maybe<std::int64_t> ttl;          ///< ns
    Maybe<std::int64_t> drift_ppm;
    /// True if each process writes `lost` at the exact moment at which its lease ends by its own
    /// clock. Then this moment need not be computed from a TTL.
    bool lost_is_exact = false;
    Maybe<bool> reentrant = {};
    Maybe<std::int64_t> permits = {};
    Maybe<bool> self_renewing = {};
    Maybe<std::int64_t> served_within = {};  ///< ns
};

}  // namespace lockstep::history
