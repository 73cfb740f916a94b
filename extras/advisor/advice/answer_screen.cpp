#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/plot_text.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

constexpr std::size_t label_columns = 9;

std::string printed_line(const AnswerLine& line, const text::Paint& paint, std::size_t width) {
    if (line.kind == AnswerLine::Kind::Verbatim) return paint(line.tone, line.text) + "\n";
    std::string margin(line.indented ? 2 : 0, ' ');
    if (!line.label.empty())
        margin =
            line.label +
            std::string(std::max(label_columns, line.label.size() + 2) - line.label.size(), ' ');
    const text::Tone tone = line.tone == text::Tone::Plain ? text::Tone::Faint : line.tone;
    return (line.label.empty() ? margin : paint(tone, margin)) +
           text::wrapped(line.text, margin.size(), width, paint, line.tone) + "\n";
}

/// A line breaks only between words, so the path of a file could be wider than the screen.
std::string with_short_words(std::string_view text) {
    constexpr std::size_t longest_word = screen_columns - 2 * label_columns;
    std::string out;
    for (std::size_t from = 0; from <= text.size();) {
        const std::size_t end = std::min(text.find(' ', from), text.size());
        out += plot::shortened(text.substr(from, end - from), longest_word);
        if (end < text.size()) out += ' ';
        from = end + 1;
    }
    return out;
}

/// Returns for each line whether it gets a place. More important lines choose first.
std::vector<bool> lines_that_fit(const std::vector<AnswerLine>& lines, std::size_t rows) {
    using Rank = AnswerLine::Rank;
    std::vector<bool> fits(lines.size());
    std::size_t used = 0;
    for (const Rank rank : {Rank::Essential, Rank::Caveat, Rank::Default, Rank::Comparison,
                            Rank::Warning, Rank::Basis, Rank::Spacing, Rank::Detail})
        for (std::size_t i = 0; i < lines.size(); ++i) {
            if (lines[i].rank != rank) continue;
            const auto needed = static_cast<std::size_t>(std::ranges::count(
                                    printed_line(lines[i], {}, screen_columns), '\n')) -
                                lines[i].extra_rows;
            // An indented detail makes sense only below the line that it explains.
            const bool orphan = rank == Rank::Detail && lines[i].indented && i > 0 && !fits[i - 1];
            fits[i] = rank == Rank::Essential || (used + needed <= rows && !orphan);
            if (fits[i]) used += needed;
        }
    return fits;
}

std::string last_row(std::size_t notes_left_out, const text::Paint& paint) {
    if (notes_left_out == 0)
        return paint(text::Tone::Faint, "--verbose adds the details, and tables of all results.");
    return paint(text::Tone::Warn,
                 fmt::format("Not shown: {} more {}. --verbose prints everything.", notes_left_out,
                             notes_left_out == 1 ? "note or warning" : "notes and warnings"));
}

}  // namespace

std::string lines_text(const std::vector<AnswerLine>& lines, const text::Paint& paint,
                       std::size_t width) {
    std::string text;
    for (const AnswerLine& line : lines) text += printed_line(line, paint, width);
    return text;
}

std::string screen_text(std::vector<AnswerLine> lines, const text::Printing& how,
                        std::size_t rows) {
    for (AnswerLine& line : lines)
        if (line.kind != AnswerLine::Kind::Verbatim) line.text = with_short_words(line.text);
    const std::vector<bool> fits = lines_that_fit(lines, rows - 1);
    const std::size_t width = how.width == 0 ? screen_columns : std::min(how.width, screen_columns);
    std::string text;
    std::size_t notes_left_out = 0;
    for (std::size_t i = 0; i < lines.size(); ++i) {
        if (fits[i])
            text += printed_line(lines[i], how.paint, width);
        else if (lines[i].kind == AnswerLine::Kind::Warning ||
                 lines[i].rank == AnswerLine::Rank::Caveat ||
                 lines[i].rank == AnswerLine::Rank::Warning)
            ++notes_left_out;
    }
    return text + last_row(notes_left_out, how.paint) + "\n";
}

}  // namespace lockstep::advisor
