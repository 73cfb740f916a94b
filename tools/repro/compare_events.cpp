// Compares the events of a run with an event file that another run wrote.
#include "core/base/format.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "support/input/file.hpp"
#include "support/input/line_source.hpp"
#include "support/text/utf8.hpp"
#include "tools/repro/repro.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <string_view>

namespace lockstep::repro {
namespace {

/// Returns the value of a text field in a line that `event_lines` wrote. Returns std::nullopt if
/// the field is absent or is not text.
std::optional<std::string_view> text_field(std::string_view line, std::string_view key) {
    const std::string wanted = fmt::format("\"{}\":\"", key);
    const auto at = line.find(wanted);
    if (at == line.npos) return std::nullopt;
    line.remove_prefix(at + wanted.size());
    const auto end = line.find('"');
    if (end == line.npos) return std::nullopt;
    return line.substr(0, end);
}

bool is_event_line(std::string_view line) {
    return line.starts_with("{\"at_ns\":") && line.ends_with('}') && text_field(line, "event");
}

/// True for messages and notes. Only some runs keep them, so the comparison skips them.
bool is_skipped(std::string_view line) {
    constexpr std::array<std::string_view, 3> kinds{"message", "message-taken", "note"};
    return std::ranges::contains(kinds, *text_field(line, "event"));
}

struct Lines {
    std::vector<std::string> events;
    std::vector<std::uint64_t> numbers;
    std::set<std::string> processes;
};

Result<Lines> read_lines(const std::string& path) {
    std::error_code code;
    const auto status = std::filesystem::status(path, code);
    if (status.type() == std::filesystem::file_type::not_found)
        return Error{"there is no such file; expected a file that `lockstep run --events` wrote",
                     path};
    const auto file = input::InputFile::open(path);
    if (!file)
        return Error{"cannot be read; expected a file that `lockstep run --events` wrote", path};
    Lines lines;
    input::LineSource source(file.value().fd(), file.value().name());
    std::string_view line;
    for (int number = 1; source.next(line); ++number) {
        if (!is_event_line(line))
            return Error{
                fmt::format("found no {}event; expected a complete file that `lockstep run "
                            "--events` wrote",
                            source.unfinished() ? "complete " : ""),
                path, number};
        if (!text::is_utf8(line)) return Error{source.not_utf8(), path, number};
        if (is_skipped(line)) continue;
        if (const auto process = text_field(line, "process")) lines.processes.emplace(*process);
        lines.events.emplace_back(line);
        lines.numbers.push_back(static_cast<std::uint64_t>(number));
    }
    if (source.failure())
        return Error{*source.failure(), path, static_cast<int>(source.number() + 1)};
    if (lines.events.empty())
        return Error{"found no events; expected a file that `lockstep run --events` wrote", path};
    return lines;
}

/// Returns an error if the runs have different processes: then the file belongs to another
/// scenario.
Result<void> refuse_strangers(const Lines& theirs, const Lines& ours, const std::string& path) {
    const auto refuse = [&](std::string_view why, const std::string& name) {
        return Error{
            fmt::format("these events are from another scenario: {} {}; to write events of this "
                        "scenario, type `{} run FILE --seed N --events F`",
                        name, why, harness::program_name()),
            path};
    };
    for (const auto& name : theirs.processes)
        if (!ours.processes.contains(name)) return refuse("is only in the events", name);
    for (const auto& name : ours.processes)
        if (!theirs.processes.contains(name)) return refuse("is not in the events", name);
    return {};
}

}  // namespace

Result<std::optional<EventDifference>> compare_events(const harness::Outcome& outcome,
                                                      const scenario::Scenario& scenario,
                                                      const std::string& path) {
    const auto read = read_lines(path);
    if (!read) return read.error();
    const Lines& theirs = read.value();
    Lines ours;
    harness::event_lines(outcome, harness::resolve(scenario, outcome.seed).plan,
                         [&](std::string_view line) {
                             if (is_skipped(line)) return;
                             if (const auto process = text_field(line, "process"))
                                 ours.processes.emplace(*process);
                             ours.events.emplace_back(line);
                         });
    if (const auto checked = refuse_strangers(theirs, ours, path); !checked) return checked.error();
    const std::size_t both = std::min(ours.events.size(), theirs.events.size());
    std::size_t i = 0;
    while (i < both && ours.events[i] == theirs.events[i]) ++i;
    if (i == ours.events.size() && i == theirs.events.size())
        return std::optional<EventDifference>();
    EventDifference difference;
    difference.line = i < theirs.events.size() ? theirs.numbers[i] : theirs.numbers.back() + 1;
    if (i < ours.events.size()) difference.ours = ours.events[i];
    if (i < theirs.events.size()) difference.theirs = theirs.events[i];
    return std::optional<EventDifference>(difference);
}

}  // namespace lockstep::repro
