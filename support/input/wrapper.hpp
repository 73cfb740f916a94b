#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Recognises what container runtimes and system logs put around a program's line.
namespace lockstep::input {

enum class WrapperKind : std::uint8_t {
    None,
    Timestamp,  ///< kubectl logs --timestamps, docker logs -t
    Cri,        ///< the files of containerd and CRI-O
    Pod,        ///< kubectl logs --prefix
    Compose,    ///< docker compose logs, docker service logs
    Syslog,     ///< RFC 3164, RFC 5424, and the short formats of journalctl
    Docker,     ///< the json-file driver
    Journal,    ///< journalctl -o json
};

/// One layer around a line.
struct Wrapper {
    WrapperKind kind = WrapperKind::None;
    std::string message;
    std::string source;  ///< pod, container or process; may be empty
    std::optional<WallTime> time;
    bool has_year = true;  ///< false: `time` is in the leap year 1972
    bool standard_error = false;
    bool partial = false;  ///< the message has no line end
};

/// Reads the outermost prefix. A row of a table may begin with a time and a blank, too. So a time
/// before a separator counts only if it has nanoseconds, or if `expect_timestamp` is set.
std::optional<Wrapper> prefix_wrapper(std::string_view line, bool expect_timestamp);

/// Reads a JSON object of Docker or journald.
std::optional<Wrapper> json_wrapper(std::string_view line);

/// True for an entry of the journal whose message is null. Without --all, journalctl writes null
/// for a message of more than 4,096 bytes.
bool lacks_journal_message(std::string_view line);

}  // namespace lockstep::input
