// Shows a sweep in a terminal, and on a page.
#include "tools/lease/scenario/scenario_report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/html.hpp"
#include "tools/lease/month/month_report.hpp"
#include "tools/lease/page/page_style.hpp"
#include "tools/lease/scenario/scenario_figures.hpp"
#include "tools/lease/scenario/series.hpp"

#include <algorithm>

namespace lockstep::lease {
namespace {

using text::escaped;

SweepView view_of(const ScenarioSweep& sweep) {
    SweepView view = sweep.question ? month::month_view(sweep) : counts_view(sweep);
    if (sweep.has_stopped())
        view.notes.emplace_back(
            "note", fmt::format("{}, so the figures rest on fewer runs than planned.",
                                sweep.exploration.interrupted ? "The sweep was interrupted"
                                                              : "--budget has run out"));
    if (sweep.variants.size() > 1)
        view.notes.emplace_back(
            "note",
            "Each setting gets its own lease. The table does not price its risk or its load, "
            "so it does not say which setting is best.");
    // The table of counts has a column for the renewal.
    if (sweep.variants.size() == 1 && (!sweep.question || series_of(sweep).size() == 1))
        return view;
    for (SweepView::Cells& line : view.headings)
        line.insert(line.begin(), &line == &view.headings.back() ? "with" : "");
    for (SweepView::Line& line : view.lines)
        line.cells.insert(line.cells.begin(),
                          sweep.question ? series_name(*line.row) : line.row->variant_name);
    if (sweep.question)
        std::ranges::stable_sort(view.lines, {}, [](const SweepView::Line& line) {
            return std::pair(line.row->variant, line.row->listed_renewal);
        });
    return view;
}

/// Failures of later rows are mostly the same. A broken promise comes before any other failure.
std::vector<const LeaseRow*> failures_to_show(const ScenarioSweep& sweep, bool all) {
    std::vector<const LeaseRow*> rows;
    for (const bool is_broken : {true, false})
        for (const LeaseRow& row : sweep.rows)
            if (row.failure && (row.broken_runs > 0) == is_broken && (all || rows.empty()))
                rows.push_back(&row);
    return rows;
}

std::vector<std::string> why_sweep_is_inconclusive(const ScenarioSweep& sweep) {
    const harness::OverallVerdict verdict = verdict_of(sweep);
    std::vector<std::string> lines;
    for (const std::string& text : verdict.texts(harness::Status::Undecided))
        if (text != no_lease_meets_targets)
            lines.push_back("UNDECIDED  " + text);  // as in the answer
    for (const std::string& text : verdict.texts(harness::Status::Inconclusive))
        lines.push_back("INCONCLUSIVE  " + text);
    return lines;
}

std::string html_table(const SweepView& view) {
    std::string out = R"(<div class="scroll" tabindex="0"><table><thead><tr>)";
    const std::size_t columns = view.headings.front().size();
    for (std::size_t i = 0; i < columns; ++i) {
        auto words = mapped(view.headings, [i](const SweepView::Cells& line) { return line[i]; });
        std::erase(words, "");
        out += fmt::format("<th>{}</th>", joined(words, "<br/>"));
    }
    out += "</tr></thead><tbody>\n";
    for (const SweepView::Line& line : view.lines) {
        out += line.row->failure ? R"(<tr class="no">)" : "<tr>";
        for (const std::string& cell : line.cells) out += fmt::format("<td>{}</td>", escaped(cell));
        out += "</tr>\n";
        std::vector<std::string> remarks = line.remarks;
        if (!line.row->refusal.empty()) remarks.push_back("refused: " + line.row->refusal);
        for (const std::string& remark : remarks)
            out += fmt::format(
                "<tr><td></td><td class=\"left wrap unknown\" colspan=\"{}\">{}</td></tr>\n",
                columns - 1, escaped(remark));
    }
    return out + "</tbody></table></div>\n";
}

std::string text_table(const SweepView& view, const text::Printing& how) {
    using text::Table, text::Tone;
    std::vector<text::Table::Align> columns(view.headings.front().size(),
                                            text::Table::Align::Right);
    columns.back() = text::Table::Align::Left;
    if (view.headings.back().front() == "with") columns.front() = text::Table::Align::Left;
    text::Table table(columns);
    const auto add_row = [&](const SweepView::Cells& texts, Tone tone) {
        std::vector<text::Table::Cell> cells;
        for (const std::string& text : texts) cells.push_back({text, tone});
        table.row(cells);
    };
    for (const SweepView::Cells& line : view.headings) add_row(line, Tone::Faint);
    for (const SweepView::Line& line : view.lines) {
        add_row(line.cells, line.row->failure ? Tone::Bad : Tone::Plain);
        for (const std::string& remark : line.remarks)
            table.note({text::wrapped(remark, 2, how.width), Tone::Warn});
        if (!line.row->refusal.empty())
            table.note({text::wrapped("refused: " + line.row->refusal, 2, how.width), Tone::Warn});
        if (how.verbose)
            for (const std::string& detail : line.details) table.note({detail, Tone::Faint});
    }
    return table.text(how.paint, "");
}

}  // namespace

std::string scenario_text(const ScenarioSweep& sweep, const text::Printing& how) {
    using text::Tone;
    const SweepView view = view_of(sweep);
    std::string out;
    for (const std::string& line : view.answer)
        out += text::wrapped(line, 0, how.width, how.paint, Tone::Strong) + "\n";
    out += "\n" + text_table(view, how) + "\n";
    if (how.verbose)
        for (const std::string& line : view.legend) out += text::wrapped(line, 0, how.width) + "\n";
    std::size_t indent = 0;
    for (const auto& [label, note] : view.notes) indent = std::max(indent, label.size() + 2);
    for (const auto& [label, note] : view.notes)
        out += how.paint(label == "note" ? Tone::Warn : Tone::Faint,
                         fmt::format("{:{}}", label, indent)) +
               text::wrapped(note, indent, how.width) + "\n";
    if (!how.verbose) out += how.paint(Tone::Faint, "--verbose explains the columns.") + "\n";
    for (const std::string& inconclusive_reason : why_sweep_is_inconclusive(sweep))
        out += text::wrapped(inconclusive_reason, 0, how.width, how.paint, Tone::Bad) + "\n";
    for (const LeaseRow* row : failures_to_show(sweep, how.verbose))
        out += fmt::format("{}  {}\n      reproduce: {}\n", how.paint(Tone::Bad, "FAIL"),
                           text::wrapped(text::printable(failure_text(*row)), 6, how.width),
                           row->reproduce);
    return out;
}

std::string scenario_page(const ScenarioSweep& sweep) {
    const SweepView view = view_of(sweep);
    std::string out = page_head(
        (sweep.question ? "Which lease for " : "What the lease trades in ") + sweep.scenario.name);
    for (const std::string& line : view.answer)
        out += fmt::format("<p><strong>{}</strong></p>\n", escaped(line));
    out += "</header>\n<main>\n";
    for (const LeaseRow* row : failures_to_show(sweep, false))
        out += fmt::format("<p class=\"no\">{}</p>\n<pre>{}</pre>\n", escaped(failure_text(*row)),
                           escaped(row->reproduce));
    for (const std::string& inconclusive_reason : why_sweep_is_inconclusive(sweep))
        out += fmt::format("<p class=\"no\">{}</p>\n", escaped(inconclusive_reason));
    out += "<div class=\"plots\">\n";
    for (const Drawing& plot : scenario_drawings(sweep))
        out += fmt::format(
            "<figure id=\"{}\"{}>\n<h2>{}</h2>\n{}<figcaption>{}</figcaption>\n</figure>\n",
            plot.name, sweep.question ? R"( style="max-width: 40rem")" : "", escaped(plot.title),
            plot::svg_of(plot.canvas, plot.width, plot.height, plot.title, false),
            escaped(plot.caption));
    out += fmt::format("</div>\n<h2>All leases</h2>\n{}<p class=\"hint\">{}</p>\n",
                       html_table(view), escaped(joined(view.legend, " ")));
    for (const auto& [label, note] : view.notes)
        out += fmt::format("<p><span class=\"hint\">{}</span> {}</p>\n", label, escaped(note));
    if (!sweep.question)
        out +=
            "<p>This scenario does not say how often its faults happen. Give each fault a "
            "<code>frequency</code> to see what each lease costs in a month.</p>\n";
    return out + fmt::format("<h2>Reproduce</h2>\n<pre>{}</pre>\n</main>\n</body>\n</html>\n",
                             escaped(sweep.command));
}

}  // namespace lockstep::lease
