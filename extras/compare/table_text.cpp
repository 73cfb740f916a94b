#include "extras/compare/table_text.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/base/strings.hpp"
#include "extras/compare/costs_table.hpp"
#include "extras/compare/findings.hpp"
#include "extras/compare/legend.hpp"
#include "extras/compare/row_facts.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/services.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::compare {
namespace {

using text::Printing;
using text::Table;
using text::Tone;
using Align = Table::Align;

constexpr std::size_t indent = 2;
constexpr std::size_t gap = 2;         ///< between the columns of a table
constexpr std::size_t head_width = 8;  ///< heads with several words are broken into lines

/// Tables also fit this width in a file or a pipe, whose width is unknown.
Printing for_tables(Printing how) {
    constexpr std::size_t widest = 120;
    if (how.width == 0 || how.width > widest) how.width = widest;
    return how;
}

std::vector<std::string> lines_of(std::string_view head) {
    std::vector<std::string> lines{""};
    for (const std::string& word : words_in(head)) {
        if (!lines.back().empty() && lines.back().size() + 1 + word.size() > head_width)
            lines.emplace_back();
        lines.back() += (lines.back().empty() ? "" : " ") + word;
    }
    return lines;
}

/// A table with one row for each service and its settings. If it is too wide, it continues below.
class RowsOfServices {
public:
    RowsOfServices(const Comparison& comparison, const Printing& how, Align align)
        : comparison_(comparison), how_(how), align_(align) {
        for (const Row& row : comparison.rows)
            name_width_ = std::max(name_width_, row.service.size());
    }

    /// `cells` has one cell for each row of the comparison.
    void column(std::string_view head, std::vector<Table::Cell> cells) {
        Part part{lines_of(head), std::move(cells), 0};
        for (const std::string& line : part.head) part.width = std::max(part.width, line.size());
        for (const Table::Cell& cell : part.cells)
            part.width = std::max(part.width, cell.text.size());
        columns_.push_back(std::move(part));
    }

    std::string text() const {
        std::string out;
        for (std::size_t from = 0; from < columns_.size();) {
            const std::size_t to = last_that_fits(from);
            out += (from == 0 ? "" : "\n") + part(from, to);
            from = to;
        }
        return out;
    }

private:
    struct Part {
        std::vector<std::string> head;
        std::vector<Table::Cell> cells;
        std::size_t width;
    };

    std::size_t last_that_fits(std::size_t from) const {
        std::size_t used = indent + name_width_;
        std::size_t to = from;
        for (; to < columns_.size(); ++to) {
            used += gap + columns_[to].width;
            if (how_.width > 0 && used > how_.width && to > from) break;
        }
        return to;
    }

    std::string part(std::size_t from, std::size_t to) const {
        std::vector<Align> aligns(to - from + 1, align_);
        aligns.front() = Align::Left;
        Table table(aligns);
        put_heads(table, from, to);
        for (std::size_t r = 0; r < comparison_.rows.size(); ++r) {
            const Row& row = comparison_.rows[r];
            std::vector<Table::Cell> cells{{row.changes.empty() ? row.service : ""}};
            for (std::size_t c = from; c < to; ++c) cells.push_back(columns_[c].cells[r]);
            if (!row.changes.empty()) table.note({joined(row.changes, " "), Tone::Faint});
            table.row(std::move(cells));
        }
        return table.text(how_.paint, std::string(indent, ' '), how_.width);
    }

    /// Puts the last lines of all heads next to each other.
    void put_heads(Table& table, std::size_t from, std::size_t to) const {
        std::size_t lines = 0;
        for (std::size_t c = from; c < to; ++c) lines = std::max(lines, columns_[c].head.size());
        for (std::size_t line = 0; line < lines; ++line) {
            std::vector<Table::Cell> cells{{""}};
            for (std::size_t c = from; c < to; ++c) {
                const auto& head = columns_[c].head;
                const std::size_t free = lines - head.size();
                cells.push_back({line < free ? "" : head[line - free], Tone::Faint});
            }
            table.row(std::move(cells));
        }
    }

    const Comparison& comparison_;
    const Printing& how_;
    const Align align_;
    std::size_t name_width_ = 0;
    std::vector<Part> columns_;
};

std::string overview(const Comparison& comparison, const Printing& how) {
    RowsOfServices table(comparison, how, Align::Left);
    for (std::size_t c = 0; c < comparison.columns.size(); ++c) {
        std::vector<Table::Cell> cells;
        for (std::size_t r = 0; r < comparison.rows.size(); ++r) {
            const Trial& trial = comparison.trial(r, c);
            cells.push_back({brief_of(trial), tone_of(grade_of(trial))});
        }
        table.column(comparison.columns[c].title, std::move(cells));
    }
    return table.text();
}

std::string locks(const Comparison& comparison, const Printing& how) {
    RowsOfServices table(comparison, how, Align::Left);
    const auto column = [&](std::string_view head, std::string RowFacts::* fact) {
        std::vector<Table::Cell> cells;
        for (std::size_t r = 0; r < comparison.rows.size(); ++r)
            cells.push_back({facts_of(comparison, r).*fact});
        table.column(head, std::move(cells));
    };
    column("client", &RowFacts::client);
    column("lease", &RowFacts::lease);
    column("wait after a crash", &RowFacts::wait);
    column("fencing token", &RowFacts::token);
    return table.text();
}

/// Lists the verdicts of a row's trials with this grade.
std::string verdicts(const Comparison& comparison, std::size_t row, Grade grade,
                     const Printing& how) {
    Table table({Align::Left, Align::Left});
    for (std::size_t c = 0; c < comparison.columns.size(); ++c)
        if (const Trial& trial = comparison.trial(row, c); grade_of(trial) == grade)
            table.row({{comparison.columns[c].title}, {verdict_of(trial), tone_of(grade)}});
    const std::string lines = table.text(how.paint, std::string(indent * 2, ' '), how.width);
    return lines.empty()
               ? ""
               : "\n  " + how.paint(Tone::Strong, full_name(comparison.rows[row])) + "\n" + lines;
}

std::string legend(const Comparison& comparison, const Printing& how) {
    Table table({Align::Left, Align::Left});
    for (const Meaning& meaning : legend_of(comparison))
        table.row({{std::string(meaning.word), tone_of(meaning.grade)},
                   {std::string(meaning.text), Tone::Faint}});
    return table.text(how.paint, std::string(indent, ' '), how.width);
}

std::string costs(const Comparison& comparison, const Printing& how) {
    const CostsTable table = costs_table(comparison);
    RowsOfServices rows(comparison, how, Align::Right);
    for (std::size_t c = 0; c < table.heads.size(); ++c) {
        std::vector<Table::Cell> cells;
        for (const auto& row : table.rows) cells.push_back({row[c]});
        rows.column(table.heads[c].first + " " + table.heads[c].second, std::move(cells));
    }
    return fmt::format(
        "{}\n{}\n{}", how.paint(Tone::Strong, "What a lock costs"), rows.text(),
        std::string(indent, ' ') +
            text::wrapped(table.explanation, indent, how.width, how.paint, Tone::Faint) + "\n");
}

std::string finding_text(const Comparison& comparison, const Finding& finding,
                         const Printing& how) {
    constexpr std::size_t deeper = indent * 2;
    const std::string margin(deeper, ' ');
    std::string out = "\n" + std::string(indent, ' ') +
                      how.paint(Tone::Strong, comparison.columns[finding.column].title) + "\n";
    Table table({Align::Left, Align::Left});
    for (const std::size_t row : finding.rows) {
        const Trial& trial = comparison.trial(row, finding.column);
        table.row(
            {{row_name(comparison.rows[row])}, {verdict_of(trial), tone_of(grade_of(trial))}});
    }
    out += table.text(how.paint, margin, how.width);
    const auto line = [&](const std::string& text) {
        if (!text.empty()) out += margin + text::wrapped(text, deeper, how.width) + "\n";
    };
    const std::size_t first = finding.rows.front();
    line(comparison.trial(first, finding.column).why);
    line(proof_of(comparison, comparison.trial(first, finding.column)));
    // Never wrapped, so that users can copy it.
    return out + margin + how.paint(Tone::Faint, command_of(comparison, first, finding.column)) +
           "\n";
}

std::string chapter_text(const Comparison& comparison, const Chapter& chapter,
                         const Printing& how) {
    const std::string& service = comparison.rows[chapter.rows.front()].service;
    std::string out = fmt::format("\n{}  {}\n", how.paint(Tone::Strong, service),
                                  harness::find_service(service)->face.about);
    for (const Finding& finding : chapter.findings) out += finding_text(comparison, finding, how);
    for (const std::size_t row : chapter.rows) out += verdicts(comparison, row, Grade::Good, how);
    return out;
}

}  // namespace

std::string table_text(const Comparison& comparison, const Printing& how) {
    const Printing narrow = for_tables(how);
    std::string out = locks(comparison, narrow) + "\n" + overview(comparison, narrow) + "\n" +
                      legend(comparison, narrow);
    for (std::size_t row = 0; row < comparison.rows.size(); ++row)
        out += verdicts(comparison, row, Grade::Unproven, narrow);
    if (comparison.exploration.interrupted)
        out += fmt::format(
            "\n{}: interrupted after {} runs; \"-\" stands for what was not measured\n",
            how.paint(Tone::Warn, "undecided"), text::grouped(comparison.exploration.done));
    else if (comparison.exploration.done < comparison.exploration.total)
        out += fmt::format("\n{}: only {} of {} runs have finished\n",
                           how.paint(Tone::Warn, "undecided"),
                           text::grouped(comparison.exploration.done),
                           text::grouped(comparison.exploration.total));
    if (comparison.with_costs()) out += "\n" + costs(comparison, narrow);
    if (!how.verbose) return out + "\n--verbose gives the cause and a repair of each bad result.\n";
    for (const Chapter& chapter : chapters_of(comparison))
        out += chapter_text(comparison, chapter, how);
    return out;
}

}  // namespace lockstep::compare
