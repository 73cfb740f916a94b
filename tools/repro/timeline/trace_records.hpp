#pragma once

#include "tools/repro/timeline/model.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::repro::timeline {

/// One event of the trace event format, before it becomes text. Unused fields are zero.
struct TraceRecord {
    enum class Phase : std::uint8_t { Slice, Begin, End, FlowStart, FlowEnd, Instant, Counter };
    SimTime at;
    Duration lasts;  ///< only for Slice
    Phase phase = Phase::Slice;
    bool global = false;     ///< only for Instant: drawn across all tracks
    std::uint32_t name = 0;  ///< index into TraceRecords::names
    const char* category = "";
    std::uint32_t process = 0;  ///< number of a process, a lock or the world in the trace
    std::uint32_t track = 0;    ///< number of the track within the process
    std::uint64_t id = 0;       ///< the same for Begin and End, and for FlowStart and FlowEnd
    const char* number_name = nullptr;  ///< name of an argument, or null
    std::uint64_t number = 0;
};

/// All records of a run in order of time. Slices of one track never overlap.
struct TraceRecords {
    struct Track {
        std::uint32_t process = 0;
        std::uint32_t track = 0;
        std::string name;
    };
    std::vector<std::string> names;
    /// In the order in which the viewer shows them.
    std::vector<std::pair<std::uint32_t, std::string>> processes;
    std::vector<Track> tracks;
    std::vector<TraceRecord> records;
};

TraceRecords trace_records_of(const harness::Outcome& outcome, const scenario::Resolved& settings,
                              const Model& model);

}  // namespace lockstep::repro::timeline
