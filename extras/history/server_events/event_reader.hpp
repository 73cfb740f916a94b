#pragma once

#include "core/base/result.hpp"
#include "core/events/event_lines.hpp"
#include "support/input/file.hpp"
#include "support/input/line_source.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::history {

struct ServerEvent {
    events::Life life;
    LocalTime at;
    std::uint32_t group = 0;
    events::Event event;
};

/// True if the file begins like one of `lockstepd run --events`. Consumes nothing of it.
bool has_server_events(const input::InputFile& file);

/// Reads such a file (core/events/event_lines.hpp). Skips the last line of a life if a crash has
/// cut it, and refuses all other damage.
class EventReader {
public:
    explicit EventReader(const input::InputFile& file)
        : lines_(file.fd(), file.name()), name_(file.name()) {}

    /// Returns false at the end of the file, and after an error.
    bool next();
    const ServerEvent& current() const { return current_; }
    const std::optional<Error>& error() const { return error_; }
    /// An error at the last line that was read.
    Error error_here(std::string message) const;

private:
    bool read_heading(std::string_view line);
    bool read_event(std::string_view line);
    bool refuse(std::string message);

    input::LineSource lines_;
    std::string name_;
    ServerEvent current_;  ///< its member is zero before the first heading
    std::optional<Error> error_;
};

}  // namespace lockstep::history
