#pragma once

#include "extras/advisor/logs/series/read.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::logs::table {

/// What the name of a column or of a metric says about its values.
struct Name {
    bool time = false;      ///< it is only a word for times: "Time", "timestamp_ms", "Date (UTC)"
    bool date = false;      ///< "Start date"
    bool start = false;     ///< "started_at"
    bool end = false;       ///< "End time"
    bool length = false;    ///< "duration", "pause_ms", "seconds"
    bool label = false;     ///< "id", "Series", "notes"
    std::int64_t unit = 0;  ///< in nanoseconds; zero: none
    /// What the names of several series have in common: "pod" for "pod-a", "up" for "up{job=a}".
    std::string stem;

    bool known() const { return time || start || end || length || unit != 0; }
};

Name understand_name(std::string_view name);

/// Splits "pause_ms", "Pause (ms)" and "pauseMs" alike, into folded words.
std::vector<std::string> words_of_name(std::string_view name);

/// Returns the same text for two names that measure the same thing, such as "gc" and
/// "pause_seconds". The text is empty if the name has no word for a measurement.
std::string metric_topics(std::string_view name);

/// Returns the unit of the bare numbers under this name, in nanoseconds, or zero. Adds a note if
/// the name and the options disagree.
std::int64_t unit_under(std::string_view name, const ReadOptions& options,
                        std::vector<std::string>& notes);

/// Removes what stands in braces: a label may have any value.
std::string without_labels(std::string_view name);
/// Returns the name in lower case, without spaces and quotes.
std::string tightened(std::string_view name);

/// True for a metric that is 1 while a service works, and 0 during an outage. Ignores labels.
bool is_state_metric(std::string_view name);

}  // namespace lockstep::logs::table
