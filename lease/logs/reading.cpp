#include "lease/logs/reading.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace lockstep::data {
namespace {

bool is_among(const FormatEntry& entry, std::initializer_list<const FormatEntry*> all) {
    return std::ranges::find(all, &entry) != all.end();
}

Measure measure_for(const FormatEntry& entry, const ReadOptions& options) {
    if (options.as) return *options.as;
    const bool open = is_among(entry, {&csv_format, &numbers_format, &prometheus_range_format,
                                       &hdr_log_format, &hdr_percentiles_format});
    return open ? options.expected.value_or(entry.note.measure) : entry.note.measure;
}

}  // namespace

const FormatEntry* recognised_format(std::string_view line) {
    for (const FormatEntry* const entry : all_formats())
        if (entry->recognises != nullptr && entry->recognises(line)) return entry;
    return nullptr;
}

bool is_program_log(const FormatEntry& entry) {
    return is_among(entry, {&jdk_unified_format, &jdk8_format, &openj9_format, &node_format,
                            &go_gctrace_format, &etcd_format, &election_format});
}

Reading::Reading(const FormatEntry& entry, const ReadOptions& options, bool keep_points)
    : entry_(&entry),
      format_(entry.make(options, measure_for(entry, options))),
      sink_(keep_points) {}

bool Reading::offer(const LogLine& line) {
    Stamp received;
    if (line.has_year)
        received.wall = line.time;
    else if (line.time)
        received.up = Duration{line.time->ns};
    format_->set_received(received);
    sink_.begin_line(line.number);
    return format_->line(line.text, sink_) == Format::Line::Ours;
}

void Reading::take(const LogLine& line) {
    sink_.begin_line(line.number);
    if (line.after_zeros) sink_.skip(lines_after_zeros);
    if (line.text.empty() || offer(line) || trimmed(line.text).empty()) return;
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
        return found.count == 0 && found.measure != Measure::LeadershipLost;
    });
    return {"", entry_->note.name, std::move(sink_)};
}

}  // namespace lockstep::data
