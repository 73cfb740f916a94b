// Tables with lengths, or with starts and ends. A list of numbers is a table with one column.
#include "core/base/format.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/tables/table_body.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <deque>
#include <utility>

namespace lockstep::logs {
namespace {

/// If a row has more lines, a closing quote is missing.
constexpr std::uint64_t most_lines_in_row = 200;
constexpr std::size_t longest_table_line = 1 << 20;

constexpr const char* row_too_long =
    "a quote in this row is not closed within 200 lines, the limit for one row; add the closing "
    "quote, or shorten the field";

/// Returns where a row begins whose quote is still open at the end of a full sample.
std::optional<std::uint64_t> overlong_row(const std::vector<table::NumberedLine>& lines) {
    for (const char separator : {',', ';', '\t', '|'}) {
        table::RowSplitter splitter(separator);
        for (const table::NumberedLine& line : lines) splitter.take(line.text, line.number);
        if (splitter.open_since() != 0 && lines.size() >= table::sample_lines)
            return splitter.open_since();
    }
    return std::nullopt;
}

class Csv final : public Format {
public:
    Csv(const ReadOptions& options, Measure measure, std::optional<char> separator)
        : options_(options), measure_(measure), separator_(separator) {}

    Line line(std::string_view text, Sink& sink) override {
        if (text.size() > longest_table_line)
            sink.refuse("this line is longer than 1 MiB; expected one row of a table in each line");
        unread_.push_back({sink.line(), std::string(text)});
        while (!sink.refused() && unread_.size() >= (body_ ? 1 : table::sample_lines)) step(sink);
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        while (!sink.refused() && !unread_.empty()) step(sink);
        if (splitter_.open_since() != 0)
            sink.refuse_at("a quote in this row is never closed; add the closing quote",
                           splitter_.open_since());
        if (body_) body_->finish(sink);
    }

private:
    void step(Sink& sink) {
        if (!body_) return begin_table(sink);
        const table::NumberedLine next = std::move(unread_.front());
        unread_.pop_front();
        sink.begin_line(next.number);
        if (splitter_.open_since() == 0 && table::is_comment(next.text)) {
            sink.pass_over(next.text);
            return sink.skip("comments");
        }
        const auto row = splitter_.take(next.text, next.number);
        if (!row) {
            if (next.number - splitter_.open_since() > most_lines_in_row)
                sink.refuse_at(row_too_long, splitter_.open_since());
        } else if (row->line < first_row_) {
            // In a single column, a name cannot be told from a value that is a word.
            if ((row->line != header_ || row->fields.size() == 1) &&
                !input::trimmed(next.text).empty())
                sink.skip("lines above the first row");
            if (row->line != header_) sink.pass_over(next.text);
        } else if (body_->ends_at(*row)) {
            body_->finish(sink);
            body_.reset();
            sink.skip("headers of further series, whose rows count together with the first");
            unread_.push_front(next);
        } else if (options_.format == "numbers" && !table::is_blank(table::folded((*row)[0])) &&
                   table::is_text(*row)) {
            sink.refuse(fmt::format("found '{}'; expected a number, with or without a unit",
                                    text::printable(next.text.substr(0, 60))));
        } else {
            if (row->line != next.number) check_swallowed(*row, sink);
            body_->take(*row, sink);
        }
    }

    /// Two stray quotes turn all rows between them into one field.
    void check_swallowed(const table::Row& row, Sink& sink) const {
        for (std::string_view field : row.fields)
            while (const auto rest = input::after(field, "\n")) {
                field = *rest;
                const auto inner = table::RowSplitter(separator_.value_or(','))
                                       .take(field.substr(0, field.find('\n')), row.line);
                if (inner && inner->fields.size() == row.fields.size() && !table::is_text(*inner))
                    sink.unreadable_at("rows within the quotes of another row", row.line);
            }
    }

    void begin_table(Sink& sink) {
        const table::Layout layout = table::find_layout(sample(), separator_);
        if (layout.rows.empty()) return drop_comments(sink);
        header_ = layout.header.line;
        first_row_ = layout.rows.front().line;
        auto columns = table::choose_columns(layout, options_.column);
        if (!columns)
            return sink.refuse_at(columns.error().message, header_ != 0 ? header_ : first_row_);
        separator_ = layout.separator;
        splitter_ = table::RowSplitter(layout.separator);
        auto selection = table::selection_of(layout, options_);
        if (!selection)
            return sink.refuse_at(selection.error().message, header_ != 0 ? header_ : first_row_);
        body_ = std::make_unique<table::Body>(layout, std::move(columns).value(),
                                              std::move(selection).value(), options_, measure_);
        body_->check_sample(layout, sink);
        if (!topics_.empty() && !body_->topics().empty() && topics_ != body_->topics() &&
            !std::ranges::contains(options_.where, "all"))
            sink.refuse_at(
                "this header begins another metric; give each metric its own file, or count all "
                "with --where all",
                header_);
        topics_ = body_->topics();
    }

    std::vector<table::NumberedLine> sample() const { return {unread_.begin(), unread_.end()}; }

    /// Makes room in a sample that has no values.
    void drop_comments(Sink& sink) {
        const std::size_t comments = std::erase_if(
            unread_, [](const table::NumberedLine& one) { return table::is_comment(one.text); });
        if (comments > 0) return sink.skip("comments", comments);
        if (const auto line = overlong_row(sample())) return sink.refuse_at(row_too_long, *line);
        if (unread_.size() > 1)
            sink.refuse_at(
                "found no time and no length; expected rows such as 2026-03-01 12:00,90s",
                unread_[1].number);
        unread_.clear();
    }

    const ReadOptions& options_;
    Measure measure_;
    std::optional<char> separator_;
    std::deque<table::NumberedLine> unread_;
    table::RowSplitter splitter_{table::no_separator};
    std::unique_ptr<table::Body> body_;  ///< null while the sample of a table is collected
    std::uint64_t header_ = 0;           ///< line numbers
    std::uint64_t first_row_ = 0;
    std::string topics_;  ///< of the table before, if the file has several
};

std::vector<table::NumberedLine> first_lines(std::string_view text, std::size_t most) {
    std::vector<table::NumberedLine> lines;
    text = text.substr(0, longest_table_line);
    for (std::uint64_t number = 1; !text.empty() && lines.size() < most; ++number) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (!line.empty() && !table::is_comment(line)) lines.push_back({number, std::string(line)});
    }
    return lines;
}

/// Returns the number of columns, or zero if the text does not begin like a table.
std::size_t width_of_table(std::string_view beginning) {
    const auto layout =
        table::find_layout(first_lines(beginning, table::sample_lines), std::nullopt);
    return layout.convincing && layout.titles <= table::most_titles ? layout.width : 0;
}

}  // namespace

Result<void> check_table_limits(std::string_view beginning) {
    const auto lines = first_lines(beginning, 10 * table::sample_lines);
    const auto is_known = [](const std::string& name) {
        return table::understand_name(name).known();
    };
    constexpr std::size_t step = table::sample_lines / 2;
    for (std::size_t from = 0; from < lines.size(); from += step) {
        const std::size_t to = std::min(from + table::sample_lines, lines.size());
        const std::vector sample(lines.begin() + static_cast<std::ptrdiff_t>(from),
                                 lines.begin() + static_cast<std::ptrdiff_t>(to));
        const auto layout = table::find_layout(sample, std::nullopt);
        if (const auto line = overlong_row(sample); line && from == 0)
            return Error{row_too_long, "", static_cast<int>(*line), 0};
        if (layout.convincing && from + layout.titles > table::most_titles &&
            std::ranges::any_of(layout.header.fields, is_known))
            return Error{fmt::format("{} rows stand above this header, but the limit is {} title "
                                     "rows; remove them: tail -n +{}",
                                     from + layout.titles, table::most_titles, layout.header.line),
                         "", static_cast<int>(layout.header.line), 0};
    }
    return {};
}

const FormatEntry csv_format{
    {"csv", "a table of durations, or of start and end times", Measure::Pause},
    nullptr,
    [](std::string_view beginning) { return width_of_table(beginning) > 1; },
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Csv>(options, measure, std::nullopt);
    },
    "no field of the column is a length; choose another with --column"};

const FormatEntry numbers_format{
    {"numbers", "one duration on each line, such as 12.5ms; bare numbers need --unit",
     Measure::Pause},
    nullptr,
    [](std::string_view beginning) { return width_of_table(beginning) == 1; },
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Csv>(options, measure, table::no_separator);
    },
    "no line is a number"};

}  // namespace lockstep::logs
