#include "lease/logs/combine.hpp"

#include "lease/logs/format.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace lockstep::data {
namespace {

/// The longest series that is possible, unless several files are damaged.
constexpr Duration longest_series = TimeAxis::longest * 4;

/// The part of a series that comes from one file.
struct Part {
    FileFound* file;
    Found* found;
};

struct Group {
    Measure measure;
    std::string_view format;
    std::vector<Part> parts;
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
    std::vector<Group> groups;
    for (FileFound& file : files) {
        for (Found& found : file.sink.all()) {
            auto it = std::ranges::find_if(groups, [&](const Group& g) {
                return g.measure == found.measure && g.format == file.format;
            });
            if (it == groups.end()) {
                groups.push_back({found.measure, file.format, {}});
                it = groups.end() - 1;
            }
            it->parts.push_back({&file, &found});
        }
    }
    return groups;
}

/// Returns how long the source of one file was observed, or zero if this is unknown.
Duration looked(const FileFound& file) {
    if (file.sink.looked().ns > 0) return file.sink.looked();
    const TimeAxis& axis = file.sink.time_axis();
    return axis.empty() ? Duration{} : axis.last() - axis.first();
}

void note_seam(const Part& before, const Part& after, Series& series) {
    const TimeAxis& earlier = before.file->sink.time_axis();
    const TimeAxis& later = after.file->sink.time_axis();
    if (!earlier.is_wall() || !later.is_wall() || before.file->name == after.file->name) return;
    const Duration gap = later.first() - earlier.last();
    if (gap < seconds(-1))
        series.notes.push_back(fmt::format(
            "{} and {} overlap in time, so they count as two processes, one after the other",
            before.file->name, after.file->name));
    if (gap > seconds(60))
        series.notes.push_back(
            fmt::format("there is no data for {} between {} and {}; this time does not count",
                        harness::long_span_text(gap), before.file->name, after.file->name));
}

/// Orders the parts by their start times, if all have the same kind of time. Otherwise keeps the
/// order of the files.
std::vector<std::size_t> order_of(const Group& group) {
    std::vector<std::size_t> order(group.parts.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    const auto axis = [&](std::size_t i) -> const TimeAxis& {
        return group.parts[i].file->sink.time_axis();
    };
    const bool comparable = std::ranges::all_of(order, [&](std::size_t i) {
        return !axis(i).empty() && axis(i).is_wall() == axis(0).is_wall();
    });
    if (comparable)
        std::ranges::stable_sort(
            order, [&](std::size_t a, std::size_t b) { return axis(a).first() < axis(b).first(); });
    return order;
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
    if (keep_points) {
        auto& points = summary.series.points;
        points.reserve(points.size() + found.points.size());
        for (Point point : found.points) {
            point.at += shift;
            point.file = index;
            points.push_back(point);
        }
        found.points = {};
    } else {
        found.histogram.move_longest(shift, index);
        summary.histogram.add(found.histogram);
    }
    auto& buckets = summary.series.buckets;
    buckets.insert(buckets.end(), found.buckets.begin(), found.buckets.end());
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
        return part.file->process == file.process && gap < seconds(1) && beyond.ns > 0;
    });
}

/// Adds the files of the series, with their skipped lines and notes. Parts without a measurement
/// belong to each series of their format or their file.
void add_account(const Group& group, const std::vector<FileFound>& files, Series& series) {
    std::vector<const FileFound*> own;
    for (const FileFound& file : files) {
        const bool belongs =
            std::ranges::any_of(group.parts,
                                [&](const Part& part) { return part.file == &file; }) ||
            (file.sink.empty() && std::ranges::any_of(files, [&](const FileFound& other) {
                 return other.format == group.format && other.name == file.name;
             }));
        if (!belongs) continue;
        own.push_back(&file);
        file_index(file.name, series);
    }
    for (const FileFound* file : own) {
        for (Skipped skipped : file->sink.skipped()) {
            if (skipped.why == pause_at_end_of_file && is_continued(*file, group)) continue;
            skipped.file = file_index(file->name, series);
            series.skipped.push_back(std::move(skipped));
        }
        std::vector<std::string> notes = file->sink.notes();
        if (const auto& error = file->sink.refused()) notes.push_back(error->message);
        const auto processes = std::ranges::count_if(
            group.parts, [&](const Part& part) { return part.file->name == file->name; });
        if (processes > 1)
            notes.push_back(fmt::format(
                "the lines are from {} processes, which count one after the other", processes));
        for (std::string& note : notes) {
            if (series.files.size() > 1) note.insert(0, file->name + ": ");
            if (std::ranges::count(series.notes, note) == 0) series.notes.push_back(note);
        }
    }
}

Summary combined(const Group& group, const std::vector<FileFound>& files, bool keep_points) {
    Summary summary;
    Series& series = summary.series;
    series.measure = group.measure;
    series.format = std::string(group.format);
    series.timed = true;
    add_account(group, files, series);
    bool known = true;
    for (const Part& part : group.parts) {
        series.timed = series.timed && part.found->timed;
        series.none_below = std::max(series.none_below, part.found->none_below);
        known = known && (looked(*part.file).ns > 0 || !part.file->sink.time_axis().empty());
    }
    const auto order = order_of(group);
    Duration cursor;
    for (std::size_t i = 0; i < order.size(); ++i) {
        const Part& part = group.parts[order[i]];
        const TimeAxis& axis = part.file->sink.time_axis();
        const Duration by = cursor - axis.first();
        place(part, file_index(part.file->name, series), by, keep_points, summary);
        if (series.timed)
            for (const Piece& piece : axis.pieces())
                series.pieces.push_back({piece.at + by, piece.wall});
        if (i > 0 && series.timed) note_seam(group.parts[order[i - 1]], part, series);
        cursor = std::min(cursor + looked(*part.file), longest_series);
    }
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

}  // namespace lockstep::data
