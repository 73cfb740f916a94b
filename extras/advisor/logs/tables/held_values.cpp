#include "extras/advisor/logs/tables/held_values.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"

#include <algorithm>
#include <cstdlib>

namespace lockstep::logs {
namespace {

bool names_gauge(const std::string& name) {
    return std::ranges::any_of(table::words_of_name(name), [](const std::string& word) {
        return table::is_one_of(word, "max maximum longest peak last gauge quantile p95 p99 p999");
    });
}

}  // namespace

HeldValues::HeldValues(Measure measure, const std::string& name, bool sampled)
    : measure_(measure), is_gauge_(sampled || names_gauge(name)) {}

bool HeldValues::is_event(const std::string& series, Duration value, Sink& sink) {
    // Equal maximums of whole hours or days are more likely different events.
    constexpr Duration widest_step = seconds(300);
    constexpr std::size_t most_series = 10'000;
    constexpr std::size_t most_undecided = 100'000;
    constexpr std::uint64_t telling_run = 3;
    // A round trip holds until the next one, so its repeats are no further events.
    if (measure_ == Measure::RoundTrip) return true;
    if (!sink.has_now()) return value.ns != 0 || !skips(value, sink);
    if (last_.size() > most_series) last_.clear();
    Last& last = last_[series];
    const Duration step{std::abs((sink.now() - last.at).ns)};
    const bool follows = last.run > 0 && step.ns > 0 && step <= widest_step;
    const bool steady = step.ns > 0 && std::abs((step - last.step).ns) <= step.ns / 8;
    const bool even = last.run == 1 || steady;
    const bool repeats = follows && value == last.value;
    last = {sink.now(), value, last.run > 0 ? step : Duration{},
            repeats && even ? last.run + 1 : 1};
    if (last.run >= telling_run && value.ns == 0) is_gauge_ = true;
    if (!is_gauge_ && last.run >= telling_run && value >= seconds(1) && doubtful_line_ == 0)
        doubtful_line_ = sink.line();
    if (value.ns != 0 && !repeats) return true;
    if (skips(value, sink)) return false;
    if (undecided_.size() >= most_undecided) return true;
    undecided_.push_back({sink.now(), value, sink.line()});
    return false;
}

bool HeldValues::skips(Duration value, Sink& sink) {
    if (!is_gauge_) return false;
    sink.skip(value.ns == 0 ? "lengths of 0"
                            : "samples that repeat the value before, as a gauge does");
    skipped_any_ = true;
    return true;
}

void HeldValues::finish(Sink& sink) {
    for (const Sample& one : undecided_) {
        sink.begin_line(one.line);
        if (!skips(one.value, sink)) sink.at(measure_, one.at, one.value);
    }
    if (skipped_any_) sink.saw_all(measure_);
    if (doubtful_line_ > 0 && !is_gauge_)
        sink.note(fmt::format(
            "equal values in a row, as in line {}, count as several events; if a gauge holds its "
            "maximum, put 'max' into the name of the column",
            doubtful_line_));
}

}  // namespace lockstep::logs
