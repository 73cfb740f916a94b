#include "extras/compare/page.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/compare/costs_table.hpp"
#include "extras/compare/findings.hpp"
#include "extras/compare/legend.hpp"
#include "extras/compare/page_style.hpp"
#include "extras/compare/row_facts.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/services.hpp"
#include "support/text/html.hpp"

#include <string_view>

namespace lockstep::compare {
namespace {

using text::escaped;

constexpr std::string_view title = "Which lock survives what";

/// A lost update must stand out from two holders, and both from a wait, which damages no data.
std::string_view style_of(Grade grade, std::string_view word) {
    if (word == "lost") return "bad lost";
    if (word == "stuck") return "stuck";
    switch (grade) {
        case Grade::Good:
            return "good";
        case Grade::Fenced:
            return "fenced";
        case Grade::Bad:
            return "bad";
        case Grade::Unproven:
        case Grade::NotExercised:
            return "skipped";
    }
    LOCKSTEP_ASSERT(false, "grade {}", static_cast<int>(grade));
}

class Page {
public:
    Page(const Comparison& comparison, const std::vector<std::string>& links)
        : comparison_(comparison), links_(links) {}

    std::string make() {
        put_head();
        put_legend();
        put_matrix();
        if (comparison_.with_costs()) put_costs();
        for (const Chapter& chapter : chapters_of(comparison_)) put_chapter(chapter);
        out_ += "</main>\n</body>\n</html>\n";
        return std::move(out_);
    }

private:
    void put_head() {
        out_ += fmt::format(
            "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\"/>\n"
            "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"/>\n"
            "<title>{0}</title>\n<style>\n{1}{2}{3}</style>\n</head>\n<body>\n<header>\n"
            "<h1>{0}</h1>\n<p>{4}</p>\n</header>\n<main>\n",
            title, text::palette(), text::page_basics(), page_style(),
            escaped(introduction(comparison_)));
    }

    void put_legend() {
        out_ += "<ul class=\"legend\">\n";
        for (const Meaning& meaning : legend_of(comparison_))
            out_ += fmt::format("<li><span class=\"word {}\">{}</span><span>{}</span></li>\n",
                                style_of(meaning.grade, meaning.word), escaped(meaning.word),
                                escaped(meaning.text));
        out_ += "</ul>\n";
    }

    void put_matrix() {
        out_ +=
            "<table class=\"matrix\">\n<colgroup><col class=\"name\"/></colgroup>\n<thead><tr>"
            "<td></td>";
        for (const Column& column : comparison_.columns)
            out_ += fmt::format(R"(<th scope="col" title="{}">{}</th>)",
                                escaped(first_paragraph(column.story)), escaped(column.title));
        out_ += "</tr></thead>\n<tbody>\n";
        for (std::size_t row = 0; row < comparison_.rows.size(); ++row) {
            out_ += "<tr>" + row_head(row, facts(row));
            for (std::size_t column = 0; column < comparison_.columns.size(); ++column)
                put_cell(row, column);
            out_ += "</tr>\n";
        }
        out_ += "</tbody>\n</table>\n";
    }

    std::string facts(std::size_t row) const {
        const RowFacts facts = facts_of(comparison_, row);
        return fmt::format(
            R"(<small class="facts">{}</small><small class="facts" title="token: {}">lease {}, {}</small><small class="facts">wait after a crash {}</small>)",
            facts.client == "-" ? "" : escaped(facts.client), escaped(facts.token),
            escaped(facts.lease), facts.fences ? "has a token" : "no token", escaped(facts.wait));
    }

    std::string row_head(std::size_t position, const std::string& more = "") const {
        const Row& row = comparison_.rows[position];
        const std::string service = escaped(row.service);
        return fmt::format("<th scope=\"row\"><a href=\"#{0}\">{0}</a>{1}{2}</th>", service,
                           row.changes.empty() ? ""
                                               : fmt::format("<small>{}</small>",
                                                             escaped(joined(row.changes, " "))),
                           more);
    }

    void put_cell(std::size_t row, std::size_t column) {
        const Trial& trial = comparison_.trial(row, column);
        const std::string& link = links_[row * comparison_.columns.size() + column];
        const std::string figure = figure_of(trial);
        const std::string text =
            fmt::format("<b>{}</b>{}", escaped(word_of(trial)),
                        figure.empty() ? "" : fmt::format("<small>{}</small>", escaped(figure)));
        const std::string attributes =
            fmt::format(R"(data-trouble="{}" title="{}")",
                        escaped(comparison_.columns[column].title), escaped(verdict_of(trial)));
        out_ += fmt::format("<td class=\"{}\">", style_of(grade_of(trial), word_of(trial)));
        out_ += link.empty()
                    ? fmt::format("<span {}>{}</span></td>", attributes, text)
                    : fmt::format("<a href=\"{}\" {}>{}</a></td>", escaped(link), attributes, text);
    }

    void put_costs() {
        const CostsTable table = costs_table(comparison_);
        out_ += fmt::format(
            "<h2>What a lock costs</h2>\n<p class=\"hint\">{}</p>\n"
            "<div class=\"scroll\"><table class=\"costs\">\n<thead><tr><td></td>",
            escaped(table.explanation));
        for (const auto& [name, unit] : table.heads)
            out_ += fmt::format("<th scope=\"col\">{}<br/><small>{}</small></th>", escaped(name),
                                escaped(unit));
        out_ += "</tr></thead>\n<tbody>\n";
        for (std::size_t row = 0; row < table.rows.size(); ++row) {
            out_ += "<tr>" + row_head(row);
            for (const std::string& cell : table.rows[row])
                out_ += fmt::format("<td>{}</td>", escaped(cell));
            out_ += "</tr>\n";
        }
        out_ += "</tbody>\n</table></div>\n";
    }

    void put_chapter(const Chapter& chapter) {
        const std::string& service = comparison_.rows[chapter.rows.front()].service;
        out_ += fmt::format("<h2 id=\"{0}\">{0}</h2>\n<p class=\"about\">{1}</p>\n",
                            escaped(service), escaped(harness::find_service(service)->face.about));
        out_ += "<div class=\"findings\">\n";
        for (const Finding& finding : chapter.findings) put_finding(finding);
        out_ += "</div>\n";
    }

    void put_finding(const Finding& finding) {
        const Column& column = comparison_.columns[finding.column];
        out_ +=
            fmt::format("<article class=\"finding\">\n<h3>{}</h3>\n<ul>\n", escaped(column.title));
        for (const std::size_t row : finding.rows) {
            const Trial& trial = comparison_.trial(row, finding.column);
            const std::string& link = links_[row * comparison_.columns.size() + finding.column];
            out_ += fmt::format(
                "<li><b>{}</b>: {}{}</li>\n", escaped(row_name(comparison_.rows[row])),
                escaped(verdict_of(trial)),
                link.empty()
                    ? ""
                    : fmt::format(" <a href=\"{}\">story and timeline</a>", escaped(link)));
        }
        out_ += "</ul>\n";
        const std::size_t first = finding.rows.front();
        out_ += fmt::format("<p>{}</p>\n", escaped(comparison_.trial(first, finding.column).why));
        const std::string proof = proof_of(comparison_, comparison_.trial(first, finding.column));
        if (!proof.empty()) out_ += fmt::format("<p class=\"check\">{}</p>\n", escaped(proof));
        out_ += fmt::format(
            "<details><summary>reproduce</summary><code>{}</code></details>\n</article>\n",
            escaped(command_of(comparison_, first, finding.column)));
    }

    const Comparison& comparison_;
    const std::vector<std::string>& links_;
    std::string out_;
};

}  // namespace

std::string comparison_page(const Comparison& comparison, const std::vector<std::string>& links) {
    return Page(comparison, links).make();
}

}  // namespace lockstep::compare
