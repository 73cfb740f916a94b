#include "extras/advisor/logs/read_file.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/mixed_log.hpp"
#include "extras/advisor/logs/stray_lines.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

Error error_in_line(std::string message, std::uint64_t line = 0) {
    return {std::move(message), "", static_cast<int>(std::min<std::uint64_t>(line, INT32_MAX))};
}

Result<const FormatEntry*> format_named(std::string_view name) {
    std::vector<std::string_view> names;
    for (const FormatEntry* entry : all_formats()) {
        if (entry->note.name == name) return entry;
        names.push_back(entry->note.name);
    }
    return error_in_line(
        fmt::format("no format is called '{}'; expected one of {}", name, joined(names)));
}

/// True if more than a hundredth of the bytes are control characters. A program's output may have a
/// few. Zeros do not count, because a log that was cut has them.
bool is_binary(std::string_view beginning) {
    const auto control = std::ranges::count_if(beginning, [](char c) {
        return (c > 0 && c < '\t') || (c > '\r' && c < ' ' && c != '\x1b' && c != '\x1a') ||
               c == '\x7f';
    });
    return control * 100 > std::ssize(beginning) - std::ranges::count(beginning, '\0');
}

/// True if a field of the row, other than the first, is a number or a length.
bool has_length_field(std::string_view row) {
    constexpr std::string_view separators = ",;\t|";
    for (auto at = row.find_first_of(separators); at < row.size();
         at = row.find_first_of(separators)) {
        row.remove_prefix(at + 1);
        std::string_view field = input::trimmed(row.substr(0, row.find_first_of(separators)));
        input::take(field, "\"");
        if ((input::take_span(field) || input::take_decimal(field)) &&
            (field.empty() || field == "\""))
            return true;
    }
    return false;
}

bool is_header_of_table(std::string_view line) {
    if (std::ranges::any_of(line, input::is_digit)) return false;
    for (std::string_view rest = line; !rest.empty();) {
        const std::string_view field = rest.substr(0, rest.find_first_of(",;\t|"));
        const table::Name name = table::understand_name(field);
        if (name.known() && (name.time || !field.contains(' '))) return true;
        rest.remove_prefix(std::min(field.size() + 1, rest.size()));
    }
    return false;
}

constexpr std::string_view pattern_advice =
    "--pattern 'stalled for (\\d+ms)' reads lengths from any other log";

bool matches_any_line(LinePattern& pattern, std::string_view beginning) {
    input::LineSource source(beginning);
    input::LogLines lines(source);
    for (input::LogLine line; lines.next(line);)
        for (const std::string_view text : {line.text, line.raw})
            if (pattern.search(text) != LinePattern::Outcome::None) return true;
    return false;
}

/// What the first lines say about the format.
struct Glance {
    std::string first_line;
    const FormatEntry* recognised = nullptr;
    bool has_source = false;  ///< a wrapper names the process of the recognised line
    bool in_row = false;  ///< that line may be a row of a table, with a remark that quotes a log
};

Glance glance_at(std::string_view beginning) {
    Glance glance;
    input::LineSource source(beginning);
    input::LogLines lines(source);
    for (input::LogLine line; glance.recognised == nullptr && lines.next(line);) {
        glance.recognised = recognised_format(line.text);
        glance.has_source = !line.source.empty();
        glance.in_row = !glance.first_line.empty() && has_length_field(line.raw);
        if (glance.first_line.empty()) glance.first_line = input::trimmed(line.raw).substr(0, 60);
    }
    return glance;
}

std::uint64_t values_in(std::vector<FileFound>& parts) {
    std::uint64_t values = 0;
    for (FileFound& part : parts)
        for (const Found& found : part.sink.all()) values += found.count;
    return values;
}

const Skipped* first_unreadable(const FileFound& part) {
    const auto& all = part.sink.skipped();
    const auto first = std::ranges::find_if(all, &Skipped::unreadable);
    return first == all.end() ? nullptr : &*first;
}

/// A program's output can look like a table for thousands of lines, and a table can quote a log.
/// Standard input cannot be read twice, so such a file is read as both.
class FileReader {
public:
    FileReader(const ReadOptions& options, bool keep_points)
        : options_(options), keep_points_(keep_points), stray_(options.pattern) {}

    Result<FileContents> read(input::LineSource& source, std::uint64_t size) {
        if (const auto done = choose_readers(source.beginning()); !done) return done.error();
        if (whole_ && &whole_->entry() == &prometheus_range_format &&
            size > input::limits::document)
            return error_in_line(answer_too_large);
        input::LogLines lines(source);
        for (input::LogLine line; lines.next(line);) {
            if (glance_.first_line.empty())
                glance_.first_line = input::trimmed(line.raw).substr(0, 60);
            if (log_ && !log_->refused()) log_->take(line);
            if (raw_) line.text = line.raw;
            stray_.take(line);
            if (whole_ && !whole_->refused()) whole_->take(line);
            if (!whole_ && log_)
                if (const auto& error = log_->refused()) return with_encoding(*error, source);
            if (!log_ && whole_)
                if (const auto& error = whole_->refused())
                    return check_encoding(source).error_or(with_encoding(*error, source));
            if (is_only_a_bad_table(line.number)) break;
            if (line.number % 16'384 == 0 && options_.progress)
                options_.progress(source.bytes(), size);
        }
        if (const auto& failure = lines.failure())
            return error_in_line(*failure, source.number() + 1);
        if (stray_.first_missed() != 0)
            return error_in_line(source.not_utf8(), stray_.first_missed());
        return contents(source);
    }

private:
    Result<void> choose_readers(std::string_view beginning) {
        glance_ = glance_at(beginning);
        if (is_binary(beginning))
            return error_in_line(
                "this is a binary file; expected a log as text, plain or compressed with gzip");
        const FormatEntry* chosen = nullptr;
        if (!options_.format.empty()) {
            const auto named = format_named(options_.format);
            if (!named) return named.error();
            chosen = named.value();
        }
        if (chosen == &pattern_format && options_.pattern.empty())
            return error_in_line(
                fmt::format("--format pattern needs a pattern: {}", pattern_advice));
        if (!options_.pattern.empty()) {
            auto compiled = LinePattern::compile(options_.pattern);
            if (!compiled) return compiled.error();
            pattern_.emplace(std::move(compiled).value());
            if ((chosen == nullptr || is_program_log(*chosen)) &&
                (!options_.may_not_apply || matches_any_line(*pattern_, beginning))) {
                log_.emplace(chosen, options_, &*pattern_, keep_points_);
                return {};
            }
        }
        const FormatEntry* entry = chosen != nullptr ? chosen : glance_.recognised;
        if (entry != nullptr && !is_program_log(*entry) &&
            (!glance_.has_source || entry != glance_.recognised)) {
            whole_.emplace(*entry, options_, keep_points_);
            raw_ = entry->may_be != nullptr &&
                   (entry->may_be(beginning) || !entry->may_be(input::unwrapped(beginning)));
            return {};
        }
        log_.emplace(chosen, options_, pattern_ ? &*pattern_ : nullptr, keep_points_);
        if (chosen == nullptr &&
            (entry == nullptr || entry == &election_format || glance_.in_row)) {
            raw_ = try_table(beginning);
            if (!raw_ && !try_table(input::unwrapped(beginning)) && entry == nullptr)
                beginning_ = beginning;
        }
        return {};
    }

    /// True if the table is refused, and many more lines have shown no log either.
    bool is_only_a_bad_table(std::uint64_t line) const {
        constexpr std::uint64_t patience = 100'000;
        if (!whole_ || !log_ || pattern_ || log_->recognised_any()) return false;
        const auto& error = whole_->refused();
        return error && line > static_cast<std::uint64_t>(error->line) + patience;
    }

    bool try_table(std::string_view beginning) {
        for (const FormatEntry* entry : all_formats())
            if (!whole_ && entry->may_be != nullptr && entry->may_be(beginning))
                whole_.emplace(*entry, options_, keep_points_);
        return whole_.has_value();
    }

    bool is_table(std::vector<FileFound>& table, std::vector<FileFound>& log) const {
        if (log.empty()) return true;
        if (std::ranges::contains(log, pattern_format.note.name, &FileFound::format)) return false;
        const FileFound& rows = table.front();
        const bool read = !rows.sink.refused() && values_in(table) > 0;
        if (log.front().format == election_format.note.name)
            return glance_.in_row ||
                   (read && (first_unreadable(rows) == nullptr || !options_.column.empty()));
        if (glance_.recognised == nullptr) return false;
        // A remark in a table may quote a warning, whose length is not that of the row.
        if (is_warning_log(*glance_.recognised) && glance_.in_row &&
            is_header_of_table(glance_.first_line))
            return true;
        return read && values_in(table) > values_in(log);
    }

    /// Any field of a table may matter, and JSON is read as a whole. So neither may have stray
    /// bytes.
    Result<void> check_encoding(const input::LineSource& source) const {
        if (!whole_ || stray_.first() == 0) return {};
        const FormatEntry* const entry = &whole_->entry();
        if (entry == &prometheus_range_format)
            return error_in_line(source.not_utf8(), stray_.first());
        if (entry != &csv_format && entry != &numbers_format) return {};
        return error_in_line(
            "a table must be in UTF-8, which Excel calls \"CSV UTF-8\"; " + source.not_utf8(),
            stray_.first());
    }

    std::string about_stray_line(const input::LineSource& source) const {
        return fmt::format("line {}: {}", stray_.first(), source.not_utf8());
    }

    /// Names the encoding as a possible cause of the error.
    Error with_encoding(Error error, const input::LineSource& source) const {
        if (stray_.first() != 0) error.message += "; " + about_stray_line(source);
        return error;
    }

    Result<FileContents> contents(const input::LineSource& source) {
        FileContents file;
        if (whole_) file.parts.push_back(whole_->finish());
        const auto encoding = check_encoding(source);
        if (!log_ && !encoding) return encoding.error();
        if (log_) {
            auto parts = log_->finish();
            if (!whole_ || !is_table(file.parts, parts)) {
                file.parts = std::move(parts);
            } else if (!encoding) {
                return FileContents{"", {}, encoding.error()};
            } else if (const auto& error = file.parts.front().sink.refused()) {
                Error why = *error;
                if (std::ranges::count_if(glance_.first_line, input::is_digit) >= 6)
                    why.message += "; if this is a log, --pattern reads its lengths";
                // The other files of a rotated set may show that this is no table.
                return FileContents{"", {}, why};
            }
        }
        file.blank = glance_.first_line.empty();
        if (file.blank) file.parts.clear();
        for (const FileFound& part : file.parts)
            if (const auto& error = part.sink.refused(); error && !lacks_flag(part))
                return with_encoding(*error, source);
        if (std::ranges::all_of(file.parts,
                                [](const FileFound& part) { return part.sink.empty(); }))
            file.nothing_found = with_encoding(why_nothing(file, source.number()), source);
        for (FileFound& part : file.parts)
            if (stray_.first() != 0 && first_unreadable(part) != nullptr)
                part.sink.note(about_stray_line(source));
        return file;
    }

    static bool lacks_flag(const FileFound& part) {
        const auto& error = part.sink.refused();
        return error && error->message.ends_with(jdk_lacks_pauses);
    }

    Error why_nothing(const FileContents& file, std::uint64_t lines) const {
        if (file.blank)
            return error_in_line(lines == 0 ? "the file is empty"
                                            : "the file has only empty lines");
        if (file.parts.empty()) return why_no_format(lines);
        const FileFound& part = file.parts.front();
        if (const auto& error = part.sink.refused()) return *error;
        const Skipped* damaged = first_unreadable(part);
        if (damaged == nullptr) damaged = first_unreadable(file.parts.back());
        const FormatEntry& entry = *format_named(part.format).value();
        std::string why = part.sink.why_empty();
        // The rows of a table are there, so another column would not help.
        const bool has_bad_rows = damaged != nullptr && &entry == &csv_format;
        if (why.empty() || damaged != nullptr)
            why = fmt::format("nothing was found in {} line{} of the format {}{}: {}",
                              text::grouped(lines), lines == 1 ? "" : "s", part.format,
                              damaged == nullptr ? "" : ", except " + damaged->why,
                              has_bad_rows
                                  ? "correct them, or choose the column of lengths with --column"
                                  : entry.if_empty);
        if (is_program_log(entry) && !pattern_) why += "; --pattern reads lengths from other lines";
        return error_in_line(why, damaged == nullptr ? 0 : damaged->first_line);
    }

    Error why_no_format(std::uint64_t lines) const {
        const std::string first_line = text::printable(glance_.first_line);
        if (const Skipped* damaged = log_ ? log_->damage() : nullptr)
            return error_in_line("found no known format, and " + damaged->why, damaged->first_line);
        if (pattern_)
            return error_in_line(
                fmt::format("--pattern matches no line, such as '{}'; try it with grep -P",
                            first_line),
                1);
        if (lines == 1 && is_header_of_table(glance_.first_line))
            return error_in_line(
                "the table has a header, but no rows; expected rows such as 2026-03-01 12:00,90s",
                1);
        if (const auto done = check_table_limits(beginning_); !done) return done.error();
        return error_in_line(
            fmt::format("no known format has lines like '{}'; `lockstep data --help` lists the "
                        "formats, and {}",
                        first_line, pattern_advice),
            1);
    }

    const ReadOptions& options_;
    bool keep_points_;
    StrayLines stray_;
    Glance glance_;
    std::string beginning_;  ///< only if it shows no format
    std::optional<LinePattern> pattern_;
    std::optional<Reading> whole_;  ///< for a format that has the file to itself
    bool raw_ = false;              ///< `whole_` reads a table, whose rows only look wrapped
    std::optional<MixedLog> log_;
};

}  // namespace

Result<FileContents> read_log_file(const std::string& name, input::LineSource& source,
                                   std::uint64_t size, const ReadOptions& options,
                                   bool keep_points) {
    auto read = FileReader(options, keep_points).read(source, size);
    if (!read) {
        Error error = read.error();
        error.file = name;
        return error;
    }
    FileContents& file = read.value();
    file.name = name;
    for (FileFound& part : file.parts) part.name = name;
    if (file.nothing_found) file.nothing_found->file = name;
    return read;
}

}  // namespace lockstep::logs
