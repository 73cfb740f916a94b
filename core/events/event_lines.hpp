#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/events/event.hpp"

#include <cstdint>
#include <string>
#include <string_view>

/// The text of `lockstepd run --events FILE`. Each start of a process appends a heading, and then
/// one line for each event. All values are decimal numbers.
///
///     lockstep-events 1 cluster=77 member=2 life=5000 groups=1 .
///     5120 2 5000 0 vote-cast term=1 candidate=2 .
///
/// An event begins with its time, member, life and group. Times are nanoseconds of CLOCK_BOOTTIME,
/// which all processes of a machine share. The life is the time at which the process started. The
/// dot tells a whole line from one that a crash has cut.
namespace lockstep::events {

inline constexpr std::string_view event_lines_magic = "lockstep-events";
inline constexpr std::uint64_t event_lines_version = 1;

/// One run of a server's process.
struct Life {
    std::uint64_t cluster = 0;
    NodeId member;
    LocalTime began;
    std::uint32_t groups = 1;
};

/// Begins with a line break, which ends a line that the previous life has left unfinished.
void append_heading(std::string& text, const Life& life);

/// Readers merge the files of all members by time. So no event may seem older than its cause, and
/// no event may be missing if it had an effect:
/// * `at` is the time that the step was given. Read the clock after the step's input has arrived.
/// * Write the text before the step's frames, answers and log records. It needs no sync.
void append_line(std::string& text, const Life& life, LocalTime at, std::uint32_t group,
                 const Event& event);

}  // namespace lockstep::events
