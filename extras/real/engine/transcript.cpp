#include "extras/real/engine/transcript.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/stack_trace.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real {
namespace {

bool is_frame(std::string_view line) {
    if (line.starts_with(stderr_mark)) line.remove_prefix(stderr_mark.size());
    return line.starts_with(' ') || is_unindented_frame(line);
}

/// Takes a line out of the middle of a long stack trace. Many runtimes print the error above it.
void fold_stack_trace(std::deque<std::string>& lines) {
    constexpr std::ptrdiff_t at_each_end = 3;
    const auto frames = std::ranges::search_n(lines, 2 * at_each_end + 2, true, {}, is_frame);
    if (!frames.empty()) *lines.erase(frames.begin() + at_each_end) = "    ...";
}

}  // namespace

Transcript::Transcript(std::ofstream file, Secrets secrets, std::function<std::int64_t()> clock)
    : file_(std::move(file)),
      secrets_(std::move(secrets)),
      clock_(std::move(clock)),
      began_(clock_()) {}

void Transcript::add(const std::string& speaker, const std::string& said) {
    const std::size_t mark = said.starts_with(stderr_mark) ? stderr_mark.size() : 0;
    const std::string line = said.substr(0, mark) + secrets_.hidden(said.substr(mark));
    constexpr std::size_t lines_kept = 15;
    constexpr std::size_t most_bytes = 20'000'000;
    std::deque<std::string>& last = last_[speaker];
    last.push_back(line);
    std::ranges::replace(last.back(), '\t', ' ');
    if (last.size() > lines_kept) fold_stack_trace(last);
    if (last.size() > lines_kept) last.pop_front();
    std::size_t& bytes = bytes_[speaker];
    if (bytes > most_bytes) return;
    const std::string entry =
        fmt::format("{:>7}  {:<8}  {}\n", text::seconds_text(clock_() - began_), speaker,
                    text::printable(line));
    bytes += entry.size();
    file_ << entry
          << (bytes > most_bytes ? "(all further lines of " + speaker + " are left out)\n" : "");
}

std::string Transcript::last_lines(const std::string& speaker) const {
    constexpr std::size_t columns = 200;
    const auto last = last_.find(speaker);
    if (last == last_.end()) return speaker + " has printed nothing.";
    std::string text = "The last lines of " + speaker + ":";
    for (const std::string& line : last->second)
        text += "\n    " + text::printable(line.substr(0, columns));
    return text;
}

}  // namespace lockstep::real
