#include "extras/advisor/logs/reading.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/formats/warning_lines.hpp"
#include "extras/advisor/logs/same_process.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

bool is_among(const FormatEntry& entry, std::initializer_list<const FormatEntry*> all) {
    return std::ranges::contains(all, &entry);
}

Measure measure_for(const FormatEntry& entry, const ReadOptions& options) {
    if (options.as) return *options.as;
    const bool open = is_among(entry, {&csv_format, &numbers_format, &prometheus_range_format,
                                       &hdr_log_format, &hdr_percentiles_format, &pattern_format});
    return open ? options.expected.value_or(entry.note.measure) : entry.note.measure;
}

}  // namespace

const FormatEntry* recognised_format(std::string_view line) {
    const bool may_warn = may_be_warning(line);
    for (const FormatEntry* const entry : all_formats())
        if (entry->recognises != nullptr && (may_warn || !is_warning_log(*entry)) &&
            entry->recognises(line))
            return entry;
    return nullptr;
}

bool is_warning_log(const FormatEntry& entry) {
    return is_among(entry, {&pause_monitor_format, &cassandra_format, &elasticsearch_format,
                            &zookeeper_format, &etcd_format, &pattern_format});
}

bool is_program_log(const FormatEntry& entry) {
    return is_warning_log(entry) ||
           is_among(entry, {&jdk_unified_format, &jdk8_format, &openj9_format, &node_format,
                            &go_gctrace_format, &election_format});
}

Reading::Reading(const FormatEntry& entry, const ReadOptions& options, bool keep_points,
                 const LogTimes* times)
    : entry_(&entry),
      format_(entry.make(options, measure_for(entry, options))),
      sink_(keep_points) {
    format_->set_log_times(times);
    if (is_collector_log(entry.note.name) || may_repeat_pauses(entry.note.name))
        sink_.keep_comparable_points();
}

Format::Line Reading::offer(const input::LogLine& line) {
    Stamp received;
    if (line.has_year)
        received.wall = line.time;
    else if (line.time)
        received.up = Duration{line.time->ns};
    format_->set_received(received);
    format_->set_source(line.source);
    sink_.begin_line(line.number);
    return format_->line(line.text, sink_);
}

void Reading::take(const input::LogLine& line) {
    sink_.begin_line(line.number);
    if (line.after_zeros) sink_.skip(lines_after_zeros);
    if (input::lacks_journal_message(line.text)) return sink_.unreadable(journal_left_out);
    if (line.text.empty() || offer(line) != Format::Line::Foreign ||
        input::trimmed(line.text).empty())
        return;
    sink_.pass_over(line.text);
    const FormatEntry* other = recognised_format(line.text);
    if (other == nullptr || other == entry_) return sink_.skip(foreign_lines);
    sink_.refuse(
        fmt::format("this line is of the format {}, but the lines before are of {}; put each "
                    "format into its own file",
                    other->note.name, entry_->note.name));
}

FileFound Reading::finish() {
    if (!refused()) format_->finish(sink_);
    std::erase_if(sink_.all(), [](const Found& found) {
        return found.count == 0 && !found.may_be_empty && found.measure != Measure::LeadershipLost;
    });
    return {"", entry_->note.name, std::move(sink_)};
}

}  // namespace lockstep::logs
