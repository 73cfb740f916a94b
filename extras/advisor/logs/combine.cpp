#include "extras/advisor/logs/combine.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/same_process.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/named_stops.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::logs {
namespace {

/// The longest series that is possible, unless several files are damaged.
constexpr Duration longest_series = TimeAxis::longest * 4;

struct Group {
    Measure measure;
    std::vector<std::string_view> formats;  ///< several if warnings add to another log's pauses
    std::vector<Part> parts;
    std::vector<Track> tracks = {};

    bool has(std::string_view format) const { return std::ranges::contains(formats, format); }
};

/// A file without a measurement shows that none occurred in its time.
void count_quiet_files(std::vector<FileFound>& files) {
    for (FileFound& quiet : files) {
        const TimeAxis& axis = quiet.sink.time_axis();
        if (!quiet.sink.empty() || axis.empty() || quiet.sink.refused()) continue;
        const auto other = std::ranges::find_if(files, [&](const FileFound& file) {
            return !file.sink.empty() && file.format == quiet.format &&
                   file.process == quiet.process &&
                   file.sink.time_axis().is_wall() == axis.is_wall();
        });
        if (other != files.end()) quiet.sink.looked_for(other->sink.all().front().measure);
    }
}

std::vector<Group> groups_of(std::vector<FileFound>& files) {
    const auto repeats = [](const FileFound& file, const Found& found) {
        return found.measure == Measure::Pause && may_repeat_pauses(file.format);
    };
    const bool has_warnings = std::ranges::any_of(files, [&](FileFound& file) {
        return !file.sink.empty() && repeats(file, file.sink.all().front());
    });
    const auto is_merged = [has_warnings](Measure measure, std::string_view format) {
        return has_warnings && measure == Measure::Pause &&
               (may_repeat_pauses(format) || is_collector_log(format));
    };
    std::vector<Group> groups;
    for (FileFound& file : files) {
        for (Found& found : file.sink.all()) {
            auto it = std::ranges::find_if(groups, [&](const Group& g) {
                return g.measure == found.measure &&
                       (g.has(file.format) ||
                        (is_merged(g.measure, g.formats[0]) && is_merged(g.measure, file.format)));
            });
            if (it == groups.end()) it = groups.insert(it, {found.measure, {}, {}});
            if (!it->has(file.format)) it->formats.push_back(file.format);
            it->parts.push_back({&file, &found});
        }
    }
    for (Group& group : groups) {
        std::ranges::stable_partition(group.formats, is_collector_log);
        if (is_merged(group.measure, group.formats[0]))
            group.tracks = merge_reports(group.parts);
        else
            for (const Part& part : group.parts) group.tracks.push_back({part});
    }
    return groups;
}

/// Returns how long the source of one file was observed, or zero if this is unknown.
Duration looked(const FileFound& file) {
    if (file.sink.looked().ns > 0) return file.sink.looked();
    const TimeAxis& axis = file.sink.time_axis();
    return axis.empty() ? Duration{} : axis.last() - axis.first();
}

/// The time in which the process of a track was observed.
struct Extent {
    const Track* track;
    Duration first = {};  ///< on the axis of the track
    Duration length = {};
    bool known = false;
    bool timed = false;
    bool is_wall = true;

    const std::string& name() const { return track->front().file->name; }
};

Extent extent_of(const Track& track) {
    Extent extent{&track};
    for (const Part& part : track) {
        const TimeAxis& axis = part.file->sink.time_axis();
        extent.is_wall = extent.is_wall && axis.is_wall();
        if (axis.empty() && looked(*part.file).ns == 0) continue;
        const Duration first = axis.first() + part.offset;
        Duration last = first + looked(*part.file);
        if (extent.known) last = std::max(last, extent.first + extent.length);
        extent.first = extent.known ? std::min(extent.first, first) : first;
        extent.length = last - extent.first;
        extent.known = true;
        extent.timed = extent.timed || !axis.empty();
    }
    return extent;
}

void note_seam(const Extent& earlier, const Extent& later, Series& series) {
    if (!earlier.is_wall || !later.is_wall || earlier.name() == later.name()) return;
    const Duration gap = later.first - (earlier.first + earlier.length);
    if (gap < seconds(-1))
        series.notes.push_back(fmt::format(
            "{} and {} overlap in time, so they count as two processes, one after the other",
            earlier.name(), later.name()));
    if (gap > seconds(60))
        series.notes.push_back(
            fmt::format("there is no data for {} between {} and {}; this time does not count",
                        text::long_span_text(gap), earlier.name(), later.name()));
}

/// Orders the tracks by their start times, if all have the same kind of time. Otherwise keeps the
/// order of the files.
std::vector<Extent> ordered_extents(const Group& group) {
    std::vector<Extent> all;
    for (const Track& track : group.tracks) all.push_back(extent_of(track));
    if (std::ranges::all_of(
            all, [&](const Extent& one) { return one.timed && one.is_wall == all[0].is_wall; }))
        std::ranges::stable_sort(all, {}, &Extent::first);
    return all;
}

/// A collector's log has the short pauses that the warnings of the same process leave out.
Duration threshold_of(const Track& track) {
    Duration threshold;
    for (const Part& part : track) {
        if (is_collector_log(part.file->format)) return {};
        threshold = std::max(threshold, part.found->none_below);
    }
    return threshold;
}

/// Joins the buckets of several histograms. If their bounds differ, each count keeps its upper
/// bound, but its lower bound may rise.
std::vector<Bucket> merged(std::vector<Bucket> buckets) {
    std::vector<Bucket> out;
    std::ranges::stable_sort(buckets, {}, &Bucket::up_to);
    for (const Bucket& bucket : buckets) {
        if (!out.empty() && out.back().up_to == bucket.up_to) {
            out.back().count += bucket.count;
            out.back().above = std::min(out.back().above, bucket.above);
            continue;
        }
        out.push_back(bucket);
    }
    for (std::size_t i = 1; i < out.size(); ++i) out[i].above = out[i - 1].up_to;
    return out;
}

/// Adds the data of one part to the series, and moves its times by `by`.
void place(Part part, std::uint32_t index, Duration by, bool keep_points, Summary& summary) {
    Found& found = *part.found;
    const Duration shift = found.timed ? by : Duration{};
    auto& points = summary.series.points;
    for (Point point : std::exchange(found.points, {})) {
        point.at += shift;
        point.file = index;
        if (keep_points)
            points.push_back(point);
        else
            summary.histogram.add(point);
    }
    found.histogram.move_longest(shift, index);
    summary.histogram.add(found.histogram);
    auto& buckets = summary.series.buckets;
    buckets.append_range(found.buckets);
}

/// Returns the position of the file in the series, and adds the file if it is new.
std::uint32_t file_index(const std::string& name, Series& series) {
    auto known = std::ranges::find(series.files, name);
    if (known == series.files.end()) known = series.files.insert(known, name);
    return static_cast<std::uint32_t>(known - series.files.begin());
}

/// True if another file goes on where this one ends.
bool is_continued(const FileFound& file, const Group& group) {
    return std::ranges::any_of(group.parts, [&](const Part& part) {
        const Duration gap = part.file->sink.time_axis().first() - file.sink.time_axis().last();
        const Duration beyond = part.file->sink.time_axis().last() - file.sink.time_axis().last();
        return part.file->process == file.process && part.file->format == file.format &&
               gap < seconds(1) && beyond.ns > 0;
    });
}

/// Parts without a measurement belong to each series of their format or their file.
std::vector<const FileFound*> files_of(const Group& group, const std::vector<FileFound>& files) {
    std::vector<const FileFound*> own;
    for (const FileFound& file : files) {
        const bool belongs =
            std::ranges::any_of(group.parts,
                                [&](const Part& part) { return part.file == &file; }) ||
            (file.sink.empty() && std::ranges::any_of(files, [&](const FileFound& other) {
                 return group.has(other.format) && other.name == file.name;
             }));
        if (belongs) own.push_back(&file);
    }
    return own;
}

/// Adds the files of the series, with their skipped lines and notes.
void add_account(const Group& group, const std::vector<const FileFound*>& own, Series& series) {
    for (const FileFound* file : own) file_index(file->name, series);
    for (const FileFound* file : own) {
        for (Skipped skipped : file->sink.skipped()) {
            if (skipped.why == pause_at_end_of_file && is_continued(*file, group)) continue;
            skipped.file = file_index(file->name, series);
            series.skipped.push_back(std::move(skipped));
        }
        std::vector<std::string> notes = file->sink.notes();
        if (const auto& error = file->sink.refused()) notes.push_back(error->message);
        const auto processes = std::ranges::count_if(group.tracks, [&](const Track& track) {
            return std::ranges::any_of(
                track, [&](const Part& part) { return part.file->name == file->name; });
        });
        if (processes > 1)
            notes.push_back(fmt::format(
                "the lines are from {} processes, which count one after the other", processes));
        for (std::string& note : notes) {
            if (series.files.size() > 1) note.insert(0, file->name + ": ");
            if (!std::ranges::contains(series.notes, note)) series.notes.push_back(note);
        }
    }
}

Duration longest_in(const Summary& summary) {
    Duration longest = summary.histogram.longest().length;
    for (const Point& point : summary.series.points) longest = std::max(longest, point.length);
    for (const Bucket& bucket : summary.series.buckets)
        if (bucket.count > 0) longest = std::max(longest, bucket.up_to);
    return longest;
}

/// The skipped lines of a file that name a longer stop than any that was read.
struct LongerStops {
    const NamedStop* worst = nullptr;
    std::uint64_t lines = 0;

    void add(const NamedStop& stop) {
        ++lines;
        if (worst == nullptr || stop.length > worst->length) worst = &stop;
    }
};

/// Such a line is unreadable if it names what the series measures. A mere timeout gets a note.
void add_longer_stops(const std::vector<const FileFound*>& files, Summary& summary) {
    const Duration longest = longest_in(summary);
    Series& series = summary.series;
    for (const FileFound* file : files) {
        LongerStops own;
        LongerStops hints;
        for (const NamedStop& stop : file->sink.named_stops()) {
            // The line may name the longest pause itself, rounded up.
            if (stop.length - longest <= longest / 100 || stop.length < series.none_below) continue;
            if (belongs_to(stop, series.measure))
                own.add(stop);
            else if (hints_at(stop, series.measure))
                hints.add(stop);
        }
        if (hints.worst != nullptr)
            series.notes.push_back(fmt::format(
                "{}:{} names a timeout or wait of {}, which is not counted; if the process stood "
                "still, read it with --pattern",
                file->name, hints.worst->line, text::span_text(hints.worst->length)));
        if (own.worst == nullptr) continue;
        series.skipped.push_back(
            {fmt::format("lines that name a longer stop ({}; see --pattern)",
                         text::span_text(own.worst->length)),
             own.lines, file_index(file->name, series),
             static_cast<std::uint32_t>(std::min<std::uint64_t>(own.worst->line, UINT32_MAX)),
             true});
    }
}

Summary combined(const Group& group, const std::vector<FileFound>& files, bool keep_points) {
    Summary summary;
    Series& series = summary.series;
    series.measure = group.measure;
    series.format = joined(group.formats, "+");
    series.timed =
        std::ranges::all_of(group.parts, [](const Part& part) { return part.found->timed; });
    const auto own = files_of(group, files);
    add_account(group, own, series);
    const auto extents = ordered_extents(group);
    const bool known = std::ranges::all_of(extents, &Extent::known);
    Duration cursor;
    for (std::size_t i = 0; i < extents.size(); ++i) {
        for (const Part& part : *extents[i].track) {
            const Duration by = cursor - extents[i].first + part.offset;
            place(part, file_index(part.file->name, series), by, keep_points, summary);
            if (series.timed)
                for (const Piece& piece : part.file->sink.time_axis().pieces())
                    series.pieces.push_back({piece.at + by, piece.wall + part.offset});
        }
        series.none_below = std::max(series.none_below, threshold_of(*extents[i].track));
        if (i > 0 && series.timed) note_seam(extents[i - 1], extents[i], series);
        cursor = std::min(cursor + extents[i].length, longest_series);
    }
    std::ranges::stable_sort(series.pieces, {}, &Piece::at);
    add_longer_stops(own, summary);
    series.observed = known ? cursor : Duration{};
    series.buckets = merged(std::move(series.buckets));
    if (series.timed) std::ranges::stable_sort(series.points, {}, &Point::at);
    // If one file has no wall times, drop those of all files. Otherwise this file would seem to
    // continue the times of the file before it.
    const bool all_wall = std::ranges::all_of(
        group.parts, [](const Part& part) { return part.file->sink.time_axis().is_wall(); });
    if (!all_wall) series.pieces.clear();
    return summary;
}

}  // namespace

std::vector<Summary> combine(std::vector<FileFound>& files, bool keep_points) {
    count_quiet_files(files);
    std::vector<Summary> all;
    for (const Group& group : groups_of(files)) all.push_back(combined(group, files, keep_points));
    return all;
}

}  // namespace lockstep::logs
