#include "extras/advisor/logs/mixed_log.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/formats/warning_lines.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

constexpr std::size_t most_processes = 2'000;
constexpr std::size_t most_kept_lines = 16;
constexpr std::size_t longest_kept_line = 2'048;
constexpr std::uint64_t most_lines_to_server = 2'000;
constexpr std::size_t most_shapes = 4'096;
constexpr std::size_t longest_shape = 256;

}  // namespace

MixedLog::MixedLog(const FormatEntry* only, const ReadOptions& options, LinePattern* pattern,
                   bool keep_points)
    : only_(only),
      options_(options),
      pattern_(pattern),
      keep_points_(keep_points),
      election_(election_format, options, keep_points),
      has_election_(only == &election_format) {
    if (only != nullptr && !has_election_)
        readings_[""].emplace_back(*only, options, keep_points, &times_[""]);
}

void MixedLog::take(const input::LogLine& line) {
    others_.begin_line(line.number);
    if (line.after_zeros) others_.skip(lines_after_zeros);
    if (input::trimmed(line.text).empty()) return;
    if (input::lacks_journal_message(line.text)) return others_.unreadable(journal_left_out);
    std::string process(line.source);
    if (const auto isolate = node_isolate(line.text); !isolate.empty())
        process += fmt::format("[{}]", isolate);
    if (take_warning(process, line)) return;
    const Format::Line taken = offer(process, line);
    if (taken == Format::Line::Unknown) pass_over(process, line);
    if (taken != Format::Line::Foreign) return;
    const FormatEntry* entry = format_of(line.text);
    if (entry != nullptr && only_ != nullptr && entry != only_) {
        pass_over(process, line);
        return others_.skip(fmt::format("lines of the format {}", entry->note.name));
    }
    const bool is_program = has_election_ || has_match_ || (pattern_ && !options_.may_not_apply);
    if (entry == &election_format)
        has_election_ = true;
    else if (entry != nullptr && (is_program_log(*entry) || !is_program))
        return begin(*entry, process, line);
    election_.offer(line);
    pass_over(process, line);
    if (foreign_++ == 0) first_foreign_ = line.number;
    if (readings_.empty() && foreign_ <= most_lines_to_server) look_for_server(process, line);
    keep(process, line);
}

/// ZooKeeper can warn of syncs and of pauses. Its calm log stands for the one that is expected.
void MixedLog::look_for_server(const std::string& process, const input::LogLine& line) {
    const Measure expected = options_.expected.value_or(Measure::Pause);
    if (server_ != nullptr && server_->note.measure == expected) return;
    const FormatEntry* server = warning_format_of_server(line.text);
    if (server == nullptr || (server_ != nullptr && server->note.measure != expected)) return;
    server_ = server;
    server_line_ = {line, std::string(line.text)};
    server_process_ = process;
}

/// Warnings come first, because the readers of collectors accept many lines by their shape alone.
bool MixedLog::take_warning(const std::string& process, const input::LogLine& line) {
    const auto matches = [this](std::string_view text) {
        return pattern_->search(text) != LinePattern::Outcome::None;
    };
    input::LogLine own = line;
    const FormatEntry* entry = nullptr;
    if (pattern_ != nullptr) {
        // The user sees the line with its wrappers, and may have written the pattern for that.
        if (matches(line.text)) {
            entry = &pattern_format;
        } else if (line.raw != line.text && matches(line.raw)) {
            entry = &pattern_format;
            own.text = line.raw;
        }
    }
    if (entry == nullptr && may_be_warning(line.text))
        for (const FormatEntry* one : all_formats())
            if (entry == nullptr && is_warning_log(*one) && one->recognises &&
                one->recognises(line.text))
                entry = one;
    if (entry == nullptr) return false;
    if (only_ != nullptr && entry != only_) {
        pass_over(process, line);
        others_.skip(fmt::format("lines of the format {}", entry->note.name));
        return true;
    }
    has_match_ = has_match_ || entry == &pattern_format;
    times_of(process).see(line, true);
    begin(*entry, process, own);
    return true;
}

/// Notes what a line of no format still shows: its time, and perhaps a stop.
void MixedLog::pass_over(const std::string& process, const input::LogLine& line) {
    times_of(process).see(line, false);
    others_.pass_over(line.text);
}

LogTimes& MixedLog::times_of(const std::string& process) {
    if (times_.size() > 4 * most_processes)
        std::erase_if(times_, [this](const auto& one) { return !readings_.contains(one.first); });
    return times_[process];
}

const Skipped* MixedLog::damage() const {
    const auto first = std::ranges::find_if(others_.skipped(), &Skipped::unreadable);
    return first == others_.skipped().end() ? nullptr : &*first;
}

/// Asking every format is slow, and the rows of a table differ mostly in their digits.
const FormatEntry* MixedLog::format_of(std::string_view text) {
    // In brackets, the value of a digit can decide whether a line has a JVM's time stamp.
    if (text.size() > longest_shape || text.contains('[')) return recognised_format(text);
    shape_ = text;
    for (char& c : shape_) c = c >= '0' && c <= '9' ? '0' : c;
    if (foreign_shapes_.contains(shape_)) return nullptr;
    const FormatEntry* entry = recognised_format(text);
    if (entry == nullptr && foreign_shapes_.size() < most_shapes) foreign_shapes_.insert(shape_);
    return entry;
}

Format::Line MixedLog::offer(const std::string& process, const input::LogLine& line) {
    const auto known = readings_.find(process);
    if (known == readings_.end()) return Format::Line::Foreign;
    for (Reading& reading : known->second) {
        if (&reading.entry() == &pattern_format) continue;  // take_warning() has tried it
        const Format::Line taken = reading.offer(line);
        if (reading.refused()) refused_ = reading.refused();
        if (taken != Format::Line::Foreign) return taken;
    }
    return Format::Line::Foreign;
}

void MixedLog::begin(const FormatEntry& entry, const std::string& process,
                     const input::LogLine& line) {
    std::vector<Reading>& readings = readings_[process];
    if (readings_.size() > most_processes) {
        others_.refuse(fmt::format(
            "this log is from more than {} processes; use grep to keep those that hold the lease",
            most_processes));
        refused_ = others_.refused();
        return;
    }
    // A reader that cannot share its file refuses the line.
    auto reading = std::ranges::find_if(readings, [&](const Reading& one) {
        return &one.entry() == &entry || !is_program_log(entry) || !is_program_log(one.entry());
    });
    if (reading == readings.end()) {
        reading =
            readings.emplace(readings.begin(), entry, options_, keep_points_, &times_of(process));
        for (KeptLine& kept : kept_[process]) {
            kept.line.text = kept.text;
            kept.line.source = process;
            if (reading->offer(kept.line) != Format::Line::Foreign) --foreign_;
        }
        kept_.erase(process);
    }
    input::LogLine counted = line;
    counted.after_zeros = false;
    reading->take(counted);
    if (reading->refused()) refused_ = reading->refused();
}

void MixedLog::keep(const std::string& process, const input::LogLine& line) {
    if (line.text.size() > longest_kept_line || readings_.contains(process)) return;
    if (kept_.size() > most_processes) kept_.clear();
    std::vector<KeptLine>& lines = kept_[process];
    if (lines.size() == most_kept_lines) lines.erase(lines.begin() + most_kept_lines / 2);
    lines.push_back({line, std::string(line.text)});
}

std::vector<FileFound> MixedLog::finish() {
    std::vector<FileFound> parts;
    if (server_ != nullptr && !recognised_any() && pattern_ == nullptr) {
        server_line_.line.text = server_line_.text;
        server_line_.line.source = server_process_;
        readings_[server_process_]
            .emplace_back(*server_, options_, keep_points_, &times_of(server_process_))
            .offer(server_line_.line);
    }
    bool only_warnings = true;
    for (auto& [process, readings] : readings_) {
        for (Reading& reading : readings) {
            only_warnings = only_warnings && is_warning_log(reading.entry());
            parts.push_back(reading.finish());
            parts.back().process = process;
        }
    }
    others_.begin_line(first_foreign_);
    if (!parts.empty() && foreign_ > 0)
        others_.skip(only_warnings ? "messages about something else" : foreign_lines, foreign_);
    if (has_election_) parts.push_back(election_.finish());
    if (!parts.empty()) parts.push_back({"", "", std::move(others_)});
    return parts;
}

}  // namespace lockstep::logs
