// Tables with lengths, or with starts and ends. A list of numbers is a table with one column.
#include "lease/logs/format.hpp"
#include "lease/logs/table_body.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <utility>

namespace lockstep::data {
namespace {

/// If a row has more lines, a closing quote is missing.
constexpr std::uint64_t most_lines_in_row = 200;
constexpr std::size_t longest_table_line = 1 << 20;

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
        if (splitter_.open_since() != 0) refuse_open_quote(sink);
        if (body_) body_->finish(sink);
    }

private:
    void step(Sink& sink) {
        if (!body_) return begin_table(sink);
        const table::NumberedLine next = std::move(unread_.front());
        unread_.pop_front();
        sink.begin_line(next.number);
        if (splitter_.open_since() == 0 && table::is_comment(next.text))
            return sink.skip("comments");
        const auto row = splitter_.take(next.text, next.number);
        if (!row) {
            if (next.number - splitter_.open_since() > most_lines_in_row) refuse_open_quote(sink);
        } else if (row->line < first_row_) {
            // In a single column, a name cannot be told from a value that is a word.
            if ((row->line != header_ || row->fields.size() == 1) && !trimmed(next.text).empty())
                sink.skip("lines above the first row");
        } else if (body_->ends_at(*row)) {
            body_->finish(sink);
            body_.reset();
            sink.skip("headers of further series, whose rows count together with the first");
            unread_.push_front(next);
        } else if (options_.format == "numbers" && !table::is_blank(table::folded((*row)[0])) &&
                   table::is_text(*row)) {
            sink.refuse(fmt::format("found '{}'; expected a number, with or without a unit",
                                    harness::printable(next.text.substr(0, 60))));
        } else {
            if (row->line != next.number) check_swallowed(*row, sink);
            body_->take(*row, sink);
        }
    }

    /// Two stray quotes turn all rows between them into one field.
    void check_swallowed(const table::Row& row, Sink& sink) const {
        for (std::string_view field : row.fields)
            while (const auto rest = after(field, "\n")) {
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
        body_ =
            std::make_unique<table::Body>(layout, std::move(columns).value(), options_, measure_);
    }

    std::vector<table::NumberedLine> sample() const { return {unread_.begin(), unread_.end()}; }

    /// Makes room in a sample that has no values.
    void drop_comments(Sink& sink) {
        const std::size_t comments = std::erase_if(
            unread_, [](const table::NumberedLine& one) { return table::is_comment(one.text); });
        if (comments > 0) return sink.skip("comments", comments);
        if (unread_.size() > 1)
            sink.refuse_at(
                "found no time and no length; expected rows such as 2026-03-01 12:00,90s",
                unread_[1].number);
        unread_.clear();
    }

    void refuse_open_quote(Sink& sink) const {
        sink.refuse_at("a quote in this row is never closed; add the closing quote",
                       splitter_.open_since());
    }

    const ReadOptions& options_;
    Measure measure_;
    std::optional<char> separator_;
    std::deque<table::NumberedLine> unread_;
    table::RowSplitter splitter_{table::no_separator};
    std::unique_ptr<table::Body> body_;  ///< null while the sample of a table is collected
    std::uint64_t header_ = 0;           ///< line numbers
    std::uint64_t first_row_ = 0;
};

table::Layout layout_of_beginning(std::string_view text) {
    std::vector<table::NumberedLine> lines;
    text = text.substr(0, longest_table_line);
    while (!text.empty() && lines.size() < table::sample_lines) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (!line.empty() && !table::is_comment(line))
            lines.push_back({lines.size() + 1, std::string(line)});
    }
    return table::find_layout(lines, std::nullopt);
}

}  // namespace

const FormatEntry csv_format{
    {"csv", "a table with lengths, or starts and ends: --column, --unit", Measure::Pause},
    nullptr,
    [](std::string_view beginning) {
        const table::Layout layout = layout_of_beginning(beginning);
        return layout.convincing && layout.width > 1;
    },
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Csv>(options, measure, std::nullopt);
    },
    "no field of the column is a length; choose another with --column"};

const FormatEntry numbers_format{
    {"numbers", "one number on each line: 12.5ms, or with --unit", Measure::Pause},
    nullptr,
    [](std::string_view beginning) {
        const table::Layout layout = layout_of_beginning(beginning);
        return layout.convincing && layout.width == 1;
    },
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Csv>(options, measure, table::no_separator);
    },
    "no line is a number"};

}  // namespace lockstep::data
