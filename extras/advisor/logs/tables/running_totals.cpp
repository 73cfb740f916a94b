#include "extras/advisor/logs/tables/running_totals.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::logs {
namespace {

std::optional<std::uint64_t> rises_for(const std::string& name) {
    const std::string metric = name.substr(0, name.find('{'));
    if (metric.ends_with("seconds_total") || metric.ends_with("seconds_sum")) return 0;
    std::optional<std::uint64_t> rises;
    std::string before;
    for (const std::string& word : table::words_of_name(metric)) {
        // The JVM's "collection time" counts from its start.
        if (word == "time" && table::is_one_of(before, "gc collection") && !rises) rises = 3;
        before = word;
        if (table::is_one_of(word, "cumulative cumulated accumulated cum cumsum kumuliert"))
            return 0;
        if (table::is_one_of(word, "total sum counter running uptime gct ygct fgct cgct"))
            rises = 2;
    }
    return rises;
}

}  // namespace

RunningTotals::RunningTotals(const ReadOptions& options, Measure measure, const std::string& name,
                             std::string called, Rows rows)
    : measure_(measure),
      answer_(options.cumulative),
      called_(std::move(called)),
      rows_(rows),
      held_(measure, name, rows == Rows::Samples),
      rises_for_name_(rises_for(name)) {}

void RunningTotals::add(const std::string& series, Duration value, Sink& sink) {
    constexpr std::uint64_t most_compared = 10'000;
    const bool is_total = answer_ == "yes" && value.ns >= 0;
    if (!is_total && held_.is_event(series, value, sink)) sink.began(measure_, value);
    if (count_++ == 0) first_line_ = sink.line();
    if (is_total || (answer_.empty() && count_ <= most_compared))
        series_[series].push_back({sink.now(), value, sink.line()});
}

RunningTotals::Steps RunningTotals::steps() const {
    Steps steps;
    for (const auto& [name, values] : series_) {
        for (std::size_t i = 1; i < values.size(); ++i) {
            const Duration before = values[i - 1].value;
            const Duration next = values[i].value;
            // Half of all series with two values rise by chance.
            if (next > before && (values.size() > 2 || rises_for_name_)) ++steps.rises;
            if (next < before) ++(next < before / 2 ? steps.resets : steps.falls);
            if (i < 2) continue;
            const Duration usual = values[i - 1].at - values[i - 2].at;
            const Duration apart = values[i].at - values[i - 1].at;
            ++(apart < usual - usual / 8 || apart > usual + usual / 8 ? steps.uneven : steps.even);
        }
    }
    return steps;
}

void RunningTotals::add_increases(Sink& sink) {
    sink.note(
        fmt::format("each increase of {} counts as one length, though it may be several", called_));
    for (const auto& [name, values] : series_) {
        for (std::size_t i = 0; i < values.size(); ++i) {
            const Value& next = values[i];
            const Duration before = values[i == 0 ? 0 : i - 1].value;
            sink.begin_line(next.line);
            if (next.value == before)
                sink.skip("totals without an increase");
            else if (next.at - values[i - 1].at >= gap_)
                sink.skip("increases over a gap in the samples");
            else if (const Duration more = next.value < before ? next.value : next.value - before;
                     more.ns > 0)
                sink.at(measure_, more > Sink::longest_length ? next.at : next.at - more, more);
        }
    }
    sink.explain_empty(called_ + " never increases");
}

void RunningTotals::finish(Sink& sink) {
    for (auto& [name, values] : series_) std::ranges::stable_sort(values, {}, &Value::at);
    if (answer_ == "yes") return add_increases(sink);
    held_.finish(sink);
    const Steps seen = steps();
    // After a reset, a counter may have grown past half of its old value again.
    if (series_.empty() || (seen.falls > 2 && !rises_for_name_)) return;
    // Independent lengths rise four times in a row once in 120 tables, and six times once in 5,040.
    const std::uint64_t needed = rises_for_name_.value_or(seen.uneven == 0 ? 4 : 6) +
                                 (rises_for_name_ ? 2 : 3) * seen.resets +
                                 (rises_for_name_ ? 2 : 6) * seen.falls;
    // A list may be sorted, and pauses grow with a leak. Only samples come at even times.
    const bool may_be_events =
        rows_ == Rows::List ? rises_for_name_.value_or(3) >= 3
                            : rows_ == Rows::Timed && !rises_for_name_ && seen.uneven > seen.even;
    if (may_be_events || seen.rises < needed) {
        if (seen.rises >= 3 && seen.resets + seen.falls == 0)
            sink.note("the values only grow; if they are running totals, add --cumulative yes");
        return;
    }
    sink.refuse_at(fmt::format("{} only grows, like a running total; add --cumulative yes to read "
                               "its increases, or --cumulative no if each value is one length",
                               called_),
                   first_line_);
}

}  // namespace lockstep::logs
