#include "extras/advisor/logs/series/read.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/read_file.hpp"
#include "extras/advisor/logs/reading.hpp"
#include "support/input/file.hpp"
#include "support/text/lists.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

namespace lockstep::logs {
namespace {

// Warnings come before the collectors' logs, because Elasticsearch's "[gc]" looks like a JVM's tag.
constexpr std::array entries{
    &probe_format,         &hdr_log_format,       &hdr_percentiles_format,
    &go_gctrace_format,    &ping_format,          &prometheus_range_format,
    &prometheus_format,    &fio_format,           &etcd_format,
    &zookeeper_format,     &pause_monitor_format, &cassandra_format,
    &elasticsearch_format, &election_format,      &throttle_format,
    &jdk_unified_format,   &jdk8_format,          &openj9_format,
    &node_format,          &csv_format,           &numbers_format,
    &pattern_format,
};

Result<FileContents> read_path(const std::string& path, const ReadOptions& options,
                               bool keep_points) {
    const auto file = input::InputFile::open(path);
    if (!file) return file.error();
    input::LineSource source(file.value().fd(), file.value().name());
    return read_log_file(file.value().name(), source, file.value().size(), options, keep_points);
}

/// The same for "gc.log", "gc.log.2.gz", "gc.log.3.current" and "gc-2026-03-01.log".
std::string rotation_stem(std::string name) {
    for (const std::string_view suffix : {".gz", ".current", ".old"})
        if (name.ends_with(suffix)) name.resize(name.size() - suffix.size());
    std::erase_if(name,
                  [](char c) { return input::is_digit(c) || c == '.' || c == '-' || c == '_'; });
    return name;
}

/// Returns the format of a file with measurements, in whose set `empty` may be. Otherwise null.
const FormatEntry* format_of_set(const FileContents& empty,
                                 const std::vector<FileContents>& files) {
    for (const FileContents& file : files) {
        for (const FileFound& part : file.parts) {
            if (part.sink.empty()) continue;
            const FormatEntry* entry = *std::ranges::find(
                entries, part.format, [](const FormatEntry* one) { return one->note.name; });
            if (empty.blank || (!empty.parts.empty() && empty.parts.front().format == part.format))
                return entry;
            if (is_program_log(*entry) && rotation_stem(file.name) == rotation_stem(empty.name) &&
                std::filesystem::is_regular_file(empty.name))
                return entry;
        }
    }
    return nullptr;
}

Result<std::vector<Summary>> read_all(const std::vector<std::string>& paths,
                                      const ReadOptions& options, bool keep_points) {
    std::vector<FileContents> files;
    for (const std::string& path : input::expand_paths(paths)) {
        auto file = read_path(path, options, keep_points);
        if (!file) return file.error();
        files.push_back(std::move(file).value());
    }
    // Advice for one such file would be wrong, because the set has what it lacks.
    std::map<const FormatEntry*, std::vector<FileContents*>> quiet;
    for (FileContents& file : files) {
        if (!file.nothing_found) continue;
        const FormatEntry* entry = format_of_set(file, files);
        if (entry == nullptr) {
            if (file.blank && !std::ranges::all_of(files, &FileContents::blank)) continue;
            return *file.nothing_found;
        }
        if (!file.blank &&
            (file.parts.empty() || file.parts.front().format == csv_format.note.name)) {
            // No line shows the format, but the times of the lines still count.
            ReadOptions known = options;
            known.format = entry->note.name;
            auto again = read_path(file.name, known, keep_points);
            if (!again) return again.error();
            file = std::move(again).value();
        }
        if (!file.nothing_found) continue;
        file.parts.push_back({file.name, entry->note.name, Sink(keep_points)});
        // An error with a line is about damage.
        if (file.nothing_found->line > 0)
            file.parts.back().sink.note(file.nothing_found->message);
        else
            quiet[entry].push_back(&file);
    }
    for (const auto& [entry, all] : quiet)
        all.front()->parts.back().sink.note(
            all.size() == 1
                ? "this file has no measurements"
                : fmt::format("this file and {} more have no measurements", all.size() - 1));
    std::vector<FileFound> found;
    for (FileContents& file : files)
        for (FileFound& part : file.parts) found.push_back(std::move(part));
    if (const auto done = refuse_unused_options(found, options); !done) return done.error();
    return combine(found, keep_points);
}

}  // namespace

Result<void> refuse_unused_options(std::vector<FileFound>& parts, const ReadOptions& options) {
    const auto any_of_format = [&parts](std::initializer_list<const FormatEntry*> formats) {
        return std::ranges::any_of(formats, [&parts](const FormatEntry* entry) {
            return std::ranges::contains(parts, entry->note.name, &FileFound::format);
        });
    };
    std::string why;
    if (!options.pattern.empty() && !any_of_format({&pattern_format}))
        why = "--pattern matches no line";
    else if (!options.where.empty() && !any_of_format({&csv_format, &numbers_format}))
        why = "--where applies only to tables";
    else if (!options.cumulative.empty() &&
             !any_of_format({&csv_format, &numbers_format, &prometheus_range_format}))
        why = "--cumulative applies only to tables and range queries";
    if (why.empty() || parts.empty()) return {};
    if (!options.may_not_apply)
        return Error{why + "; correct it, or leave it out", parts.front().name, 0, 0};
    parts.front().sink.note(why);
    return {};
}

std::span<const FormatEntry* const> all_formats() {
    return entries;
}

std::vector<FormatNote> formats() {
    return mapped(entries, &FormatEntry::note);
}

Result<std::vector<Series>> read_series(const std::vector<std::string>& files,
                                        const ReadOptions& options) {
    auto all = read_all(files, options, true);
    if (!all) return all.error();
    std::vector<Series> series;
    for (Summary& summary : all.value()) series.push_back(std::move(summary.series));
    return series;
}

Result<std::vector<Summary>> summarise(const std::vector<std::string>& files,
                                       const ReadOptions& options) {
    return read_all(files, options, false);
}

}  // namespace lockstep::logs
