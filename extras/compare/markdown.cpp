#include "extras/compare/markdown.hpp"

#include "core/base/format.hpp"
#include "extras/compare/costs_table.hpp"
#include "extras/compare/findings.hpp"
#include "extras/compare/legend.hpp"
#include "extras/compare/row_facts.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/services.hpp"
#include "support/text/markdown.hpp"
#include "support/text/paths.hpp"

#include <vector>

namespace lockstep::compare {
namespace {

using text::markdown_code;
using text::markdown_escaped;
using text::markdown_head;
using text::markdown_row;

/// "[redis](#redis) `appendfsync=always`"
std::string name_of(const Row& row) {
    std::string name =
        fmt::format("[{}](#{})", markdown_escaped(row.service), text::link_target(row.service));
    for (const std::string& change : row.changes) name += " " + markdown_code(change);
    return name;
}

/// Bad results stand out.
std::string cell_of(const Trial& trial) {
    return fmt::format(fmt::runtime(grade_of(trial) == Grade::Bad ? "**{}**" : "{}"),
                       brief_of(trial));
}

std::string overview(const Comparison& comparison) {
    std::vector<std::string> heads{"service", "client", "lease", "wait after a crash",
                                   "fencing token"};
    for (const Column& column : comparison.columns) heads.push_back(markdown_escaped(column.title));
    std::string out = markdown_head(heads);
    for (std::size_t r = 0; r < comparison.rows.size(); ++r) {
        const RowFacts facts = facts_of(comparison, r);
        std::vector<std::string> cells{name_of(comparison.rows[r]), markdown_escaped(facts.client),
                                       facts.lease, facts.wait, markdown_escaped(facts.token)};
        for (std::size_t c = 0; c < comparison.columns.size(); ++c)
            cells.push_back(cell_of(comparison.trial(r, c)));
        out += markdown_row(cells);
    }
    out += "\n";
    for (const Meaning& meaning : legend_of(comparison))
        out += fmt::format("* `{}`: {}\n", meaning.word, meaning.text);
    return out +
           "\nFor some of these faults, `docs/other-locks/live.md` has the same table for real "
           "servers.\n";
}

std::string trouble_list(const Comparison& comparison) {
    std::string out = "\n## Kinds of trouble\n\n" + markdown_head({"trouble", "what happens"});
    for (const Column& column : comparison.columns)
        out += markdown_row(
            {markdown_escaped(column.title), markdown_escaped(first_paragraph(column.story))});
    return out;
}

std::string costs(const Comparison& comparison) {
    const CostsTable table = costs_table(comparison);
    std::vector<std::string> heads{"service"};
    for (const auto& [name, unit] : table.heads) heads.push_back(name + " (" + unit + ")");
    std::string out =
        "\n## What a lock costs\n\n" + table.explanation + "\n\n" + markdown_head(heads);
    for (std::size_t r = 0; r < comparison.rows.size(); ++r) {
        std::vector<std::string> cells{name_of(comparison.rows[r])};
        cells.append_range(table.rows[r]);
        out += markdown_row(cells);
    }
    return out;
}

std::string finding_text(const Comparison& comparison, const Finding& finding) {
    std::string out = fmt::format("\n### {}: {}\n\n",
                                  markdown_escaped(comparison.rows[finding.rows.front()].service),
                                  markdown_escaped(comparison.columns[finding.column].title));
    for (const std::size_t row : finding.rows) {
        const std::string name = row_name(comparison.rows[row]);
        out += fmt::format("* {}: {}\n",
                           comparison.rows[row].changes.empty() ? name : markdown_code(name),
                           markdown_escaped(verdict_of(comparison.trial(row, finding.column))));
    }
    const std::size_t first = finding.rows.front();
    const std::string proof = proof_of(comparison, comparison.trial(first, finding.column));
    out += "\n" + markdown_escaped(comparison.trial(first, finding.column).why) + "\n";
    if (!proof.empty()) out += "\n" + markdown_escaped(proof) + "\n";
    return out + "\n    " + command_of(comparison, first, finding.column) + "\n";
}

}  // namespace

std::string markdown_text(const Comparison& comparison, const std::string& command) {
    std::string out = fmt::format("# Which lock survives what\n\n{}\n\n    {}\n\n",
                                  markdown_escaped(introduction(comparison)), command);
    out += overview(comparison) + trouble_list(comparison);
    if (comparison.with_costs()) out += costs(comparison);
    for (const Chapter& chapter : chapters_of(comparison)) {
        const std::string& service = comparison.rows[chapter.rows.front()].service;
        out += fmt::format("\n## {}\n\n{}.\n", markdown_escaped(service),
                           markdown_escaped(harness::find_service(service)->face.about));
        for (const Finding& finding : chapter.findings) out += finding_text(comparison, finding);
    }
    return out;
}

}  // namespace lockstep::compare
