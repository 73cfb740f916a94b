#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The lines that Lockstep and an adapter exchange (docs/other-locks/live.md).
namespace lockstep::real {

inline constexpr const char* lock_name = "job";

/// What became of a call: it was carried out, it was refused, or nobody knows.
enum class Answer : std::uint8_t { Ok, No, Unknown };

enum class Verb : std::uint8_t { Acquire, Release, Check };
std::string_view name_of(Verb verb);

/// What a client has said or done.
struct Message {
    enum class Kind : std::uint8_t {
        Log,
        Nonsense,  ///< meant for Lockstep, but not in the protocol; `text` says why
        Ready,
        Reply,
        Lost,
        Suspended,
        Resumed,
        Ended,  ///< the process; `text` says how
    };
    Kind kind = Kind::Log;
    std::string line = {};  ///< for the log of the situation
    Verb verb = Verb::Acquire;
    Answer answer = Answer::Unknown;
    std::optional<std::uint64_t> token = {};
    std::string text = {};
};

/// Reads one line of an adapter's standard output, without its line break.
Message parse_line(std::string_view line);

/// Cuts a stream into lines. Drops the end of a very long line.
class LineBuffer {
public:
    /// Returns the lines that these bytes complete.
    std::vector<std::string> add(std::string_view bytes);
    /// What has come since the last line break.
    const std::string& rest() const { return rest_; }

private:
    std::string rest_;
};

}  // namespace lockstep::real
