#include "extras/advisor/model/account.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

namespace lockstep::advisor {

void add_account(Input& input, const logs::Series& series) {
    for (const logs::Skipped& one : series.skipped) {
        const std::string file = one.file < series.files.size() ? series.files[one.file] : "";
        input.skipped.push_back({text::printable(one.why), one.lines, text::printable(file),
                                 one.first_line, one.unreadable});
    }
    if (series.none_below.ns > 0)
        input.notes.push_back("the log leaves out values shorter than " +
                              text::span_text(series.none_below));
    for (const std::string& note : series.notes) input.notes.push_back(text::printable(note));
}

std::vector<AccountLine> account_lines(const Sweep& sweep) {
    std::vector<AccountLine> lines;
    for (const Input& input : sweep.inputs) {
        for (const SkippedLines& one : input.skipped)
            lines.push_back({input.name, one.unreadable ? "unreadable" : "skipped",
                             fmt::format("{}: {}, first at {}:{}", one.why,
                                         text::grouped(one.lines), one.file, one.first_line),
                             input.kind()});
        for (const std::string& note : input.notes)
            lines.push_back({input.name, "note", note, input.kind()});
    }
    return lines;
}

std::uint64_t unreadable_lines(const Sweep& sweep) {
    std::uint64_t count = 0;
    for (const Input& input : sweep.inputs)
        for (const SkippedLines& one : input.skipped) count += one.unreadable ? one.lines : 0;
    return count;
}

bool withholds_advice(const Sweep& sweep) {
    return !sweep.skip_unreadable && unreadable_lines(sweep) > 0;
}

std::string unreadable_text(const Sweep& sweep) {
    const std::uint64_t count = unreadable_lines(sweep);
    if (count == 0) return "";
    std::string first;
    for (const Input& input : sweep.inputs)
        for (const SkippedLines& one : input.skipped)
            if (one.unreadable && first.empty())
                first = fmt::format("{}:{}", one.file, one.first_line);
    const std::string what = count == 1 ? fmt::format("1 value cannot be read ({})", first)
                                        : fmt::format("{} values cannot be read (first {})",
                                                      text::grouped(count), first);
    if (sweep.skip_unreadable)
        return what + ". With --skip-unreadable, the longest pause or outage may be missing.";
    return fmt::format(
        "No recommendation: {}. The longest pause or outage may be missing from the figures. "
        "Correct the file, or add --skip-unreadable.",
        what);
}

}  // namespace lockstep::advisor
