#pragma once

#include "core/base/time.hpp"
#include "extras/advisor/logs/series/series.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::advisor {

struct Conditions;

/// Like logs::Skipped, with the name of the file.
struct SkippedLines {
    std::string why;
    std::uint64_t lines = 0;
    std::string file;
    std::uint64_t first_line = 0;
    bool unreadable = false;
};

/// What was read from one source, or is assumed about it. For reports.
struct Input {
    enum class Kind : std::uint8_t {
        Pauses,
        RoundTrips,
        Disk,
        Outages,
        Partitions,
        Failovers,
        Crashes,
        Deploys,
        LostLeases
    };

    std::string name;   ///< "pauses", "round trips", "outages", ...
    std::string said;   ///< as the user gave it: the files, or "2/month x 5s..90s"
    std::string about;  ///< "6,651 in 25.8 h, p50 559 us, p99 97.7 ms, longest 17.25 s"
    bool measured = false;
    std::uint64_t count = 0;    ///< only if measured, like all members below
    Duration observed;          ///< zero: the source does not say
    Duration longest;           ///< for a histogram, the upper end of its last bucket
    std::string longest_where;  ///< "gc.log:812, 2026-03-01 12:00:00"
    /// The distribution of the lengths, in ascending order. Points are counted into four buckets
    /// per decade.
    std::vector<logs::Bucket> lengths;
    std::vector<SkippedLines> skipped = {};
    std::vector<std::string> notes = {};  ///< of the reader
    std::uint64_t stalls = 0;             ///< of a disk: the syncs that count as outages

    /// Reports and programs store only the name. An unknown one counts as LostLeases, which has no
    /// effect on the advice.
    Kind kind() const;
};

/// Returns the text of Input::name.
std::string_view name_of(Input::Kind kind);
/// Returns the sweep's input of this kind, or null.
const Input* find_input(const std::vector<Input>& inputs, Input::Kind kind);
/// True for the inputs whose events stop the holder or its renewals for a while.
bool has_stops(const Input& input);

/// True for the inputs whose events can cost a lease.
bool costs_leases(const Input& input);

/// Returns the longest event that was measured or assumed.
Duration longest_event(const Input& input);
/// Counts the values in the open bucket of a histogram. They are longer than Input::longest.
std::uint64_t open_ended(const Input& input);

/// Returns one Input for each source that is present, and for each rate that is added to one.
std::vector<Input> inputs_of(const Conditions& world);

/// Returns file, line and time of a point of the series.
std::string place_of(const logs::Series& series, const logs::Point& point);

}  // namespace lockstep::advisor
