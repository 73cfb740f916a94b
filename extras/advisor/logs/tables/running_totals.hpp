#pragma once

#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/logs/series/sink.hpp"
#include "extras/advisor/logs/tables/held_values.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::logs {

/// Takes the values of a column or a metric, which may be lengths or running totals of lengths.
/// Refuses values that only grow, if their name or their even times suggest a total, unless
/// ReadOptions::cumulative says what they are.
class RunningTotals {
public:
    enum class Rows : std::uint8_t {
        List,     ///< without times, so the values may be sorted
        Timed,    ///< events or samples
        Samples,  ///< of a metric
    };
    /// `name` is the name in the input, which may reveal a running total. Messages use `called`.
    RunningTotals(const ReadOptions& options, Measure measure, const std::string& name,
                  std::string called, Rows rows);

    /// Adds the value of the current line and time. Each series has its own total.
    void add(const std::string& series, Duration value, Sink& sink);
    /// Leaves out the increase between two totals that are at least this far apart.
    void skip_increases_over(Duration gap) { gap_ = gap; }
    void finish(Sink& sink);

private:
    struct Value {
        Duration at;
        Duration value;
        std::uint64_t line = 0;
    };

    /// How the values change from one time to the next.
    struct Steps {
        std::uint64_t rises = 0;
        std::uint64_t resets = 0;  ///< falls to less than half, as after a restart
        std::uint64_t falls = 0;
        std::uint64_t even =
            0;  ///< steps that take as long as the one before, as those of samples do
        std::uint64_t uneven = 0;
    };

    Steps steps() const;
    void add_increases(Sink& sink);

    Measure measure_;
    std::string answer_;  ///< of the user: "yes", "no" or empty
    std::string called_;
    Rows rows_;
    HeldValues held_;
    /// The rises that show a total, if the name suggests one.
    std::optional<std::uint64_t> rises_for_name_;
    Duration gap_ = Duration::max();
    std::uint64_t count_ = 0;
    std::uint64_t first_line_ = 0;
    /// All values if they are totals, otherwise only the first ones.
    std::map<std::string, std::vector<Value>> series_;
};

}  // namespace lockstep::logs
