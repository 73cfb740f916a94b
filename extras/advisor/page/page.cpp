#include "extras/advisor/page/page.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "extras/advisor/advice/support.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/page/page_choice.hpp"
#include "extras/advisor/page/page_tables.hpp"
#include "extras/advisor/page/plot.hpp"
#include "extras/advisor/page/plot_spots.hpp"
#include "support/text/html.hpp"
#include "support/text/text.hpp"
#include "tools/lease/page/page_style.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::advisor {
namespace {

/// Returns the length of the first sentence, including its full stop.
std::size_t first_sentence(const std::string& line) {
    const std::size_t end = line.find(". ");
    return end == std::string::npos ? line.size() : end + 1;
}

std::string_view sign_of(Met met) {
    switch (met) {
        case Met::Yes:
            return R"(<span class="sign yes" aria-hidden="true">&#10003;</span>)";
        case Met::No:
            return R"(<span class="sign no" aria-hidden="true">&#10007;</span>)";
        case Met::NotSeen:
        case Met::NotInTheData:
            break;
    }
    return R"(<span class="sign unknown" aria-hidden="true">?</span>)";
}

std::string words_of(const lease::Want& want, const Judged& judged, Duration observed) {
    const std::string value = amount_text(want, judged.value);
    const std::string most =
        amount_text(want, judged.most) == "?" ? "anything" : amount_text(want, judged.most);
    switch (judged.met) {
        case Met::Yes:
            if (want.at_least > 0) return "yes, " + value;
            return fmt::format("yes, {}, at most {}", value, most);
        case Met::No:
            return fmt::format("no, {}", value);
        case Met::NotSeen:
            return fmt::format(
                "uncertain: {} in the simulation, but up to {} is possible; a longer --span "
                "narrows this",
                value, most);
        case Met::NotInTheData:
            break;
    }
    std::string text = fmt::format("uncertain: {} in the simulation, but {} of data allow up to {}",
                                   value, long_span(observed), most);
    if (judged.days > 0)
        text += fmt::format("; a log of about {:.3g} days without a further expiry would be enough",
                            judged.days);
    return text;
}

class Page {
public:
    Page(const Sweep& sweep, const Conclusions& conclusions)
        : sweep_(sweep),
          conclusions_(conclusions),
          recommended_(recommended_setting(sweep, conclusions)),
          lines_(answer_lines(sweep, conclusions)),
          drawings_(drawings(sweep, conclusions)) {}

    std::string make() {
        put_head();
        put_answer();
        put_reasons();
        if (unreadable_lines(sweep_) > 0) put_account();
        put_plots();
        put_harms();
        put_tables();
        put_defaults();
        put_inputs();
        if (unreadable_lines(sweep_) == 0) put_account();
        put_again();
        out_ += "</main>\n";
        if (recommended_ != nullptr)
            out_ += fmt::format("<script>\n{}</script>\n", choice_script());
        out_ += "</body>\n</html>\n";
        return std::move(out_);
    }

private:
    void section(std::string_view title) { out_ += fmt::format("<h2>{}</h2>\n", title); }
    void paragraph(std::string_view text, std::string_view style = "") {
        out_ += style.empty() ? fmt::format("<p>{}</p>\n", text::escaped(text))
                              : fmt::format("<p class=\"{}\">{}</p>\n", style, text::escaped(text));
    }

    void put_head() {
        out_ += lease::page_head("What each length of a lease costs");
        const std::size_t count = sweep_.results.size();
        std::string facts =
            fmt::format("{} {}, each simulated for up to {}, seed {}. ", count,
                        count == 1 ? "setting" : "settings", long_span(sweep_.span), sweep_.seed);
        facts += sweep_.observed.ns > 0
                     ? fmt::format("The data cover {}.", rough_span(sweep_.observed))
                     : "No pauses or outages were measured: all of them are assumed.";
        facts += " Settings are written as lease/deadline/renewal interval.";
        paragraph(facts);
        out_ += "</header>\n<main>\n";
    }

    std::string_view answer_style() const {
        if (advice_is_barred(sweep_, conclusions_)) return "answer bad";
        const bool supported = recommended_ != nullptr &&
                               support_of(sweep_, conclusions_).is_full() &&
                               better_unlisted(sweep_, conclusions_) == nullptr;
        return supported ? "answer" : "answer open";
    }

    /// The first box has the answer and its warnings. put_reasons() has the other lines.
    void put_answer() {
        using Kind = AnswerLine::Kind;
        if (lines_.empty()) return;
        out_ += fmt::format("<section class=\"{}\" aria-label=\"Answer\">\n", answer_style());
        out_ += "<div class=\"as-simulated\">\n";
        for (const AnswerLine& line : lines_) {
            if (line.kind == Kind::Headline)
                put_headline(line.text);
            else if (line.kind == Kind::Want)
                put_wants();
            else if (line.kind == Kind::Doubt)
                paragraph(line.text, "doubt");
            else if (line.kind == Kind::Unlisted ||
                     (line.kind == Kind::Plain && line.rank == AnswerLine::Rank::Essential))
                paragraph(line.text);
        }
        out_ += "</div>\n";
        if (recommended_ != nullptr)
            out_ +=
                R"(<div class="as-repriced" aria-live="polite">
<p id="new-headline" class="big"></p><div id="new-lines"></div><p id="new-lost-time"></p><p id="new-doubt" class="doubt"></p><p id="new-unlisted"></p>
</div>
)";
        if (recommended_ != nullptr)
            out_ +=
                price_form(sweep_, conclusions_) +
                R"(<p id="bad-price" class="no" role="alert" hidden="">Enter numbers of 0 or more. The answer is for the last valid ones.</p>
)";
        put_warnings();
        out_ += "</section>\n";
    }

    void put_warnings() {
        constexpr std::size_t most_shown = 4;
        std::string first;
        std::string rest;
        std::size_t shown = 0;
        std::size_t hidden = 0;
        for (const AnswerLine& line : lines_) {
            // Without advice, the lines of the readers have a table right below.
            if (line.kind != AnswerLine::Kind::Warning || withholds_advice(sweep_)) continue;
            const bool at_once = line.rank <= AnswerLine::Rank::Warning && shown < most_shown;
            ++(at_once ? shown : hidden);
            (at_once ? first : rest) += fmt::format(
                "<li>{}{}</li>\n",
                line.label == "warning" || line.label == "next" ? "" : line.label + ": ",
                text::escaped(line.text));
        }
        if (!first.empty()) out_ += "<ul class=\"warnings\">\n" + first + "</ul>\n";
        if (!rest.empty())
            out_ += fmt::format(
                "<details><summary>More notes: {}</summary><ul "
                "class=\"warnings\">\n{}</ul></details>\n",
                hidden, rest);
    }

    void put_reasons() {
        using Kind = AnswerLine::Kind;
        out_ += "<div class=\"reasons\">\n<div class=\"as-simulated\">\n";
        std::string weighing;
        for (const AnswerLine& line : lines_) {
            const bool detail =
                line.kind == Kind::Plain && line.rank != AnswerLine::Rank::Essential;
            if (line.kind == Kind::Prices || line.label == "assumed")
                paragraph("Assumed: " + line.text + ".");
            else if (line.kind == Kind::BreakEven ||
                     (detail && line.rank == AnswerLine::Rank::Verbose))
                weighing += fmt::format("<p>{}</p>\n", text::escaped(line.text));
            else if (detail || line.kind == Kind::Item || line.kind == Kind::Checked)
                paragraph(line.text, line.indented ? "item" : "");
        }
        if (!weighing.empty())
            out_ +=
                "<details><summary>How the choice was made</summary>\n" + weighing + "</details>\n";
        put_emitted();
        out_ += "</div>\n";
        if (recommended_ != nullptr) out_ += "<p id=\"new-options\" class=\"as-repriced\"></p>\n";
        out_ += "</div>\n";
    }
    void put_emitted() {
        if (conclusions_.emitted.empty()) return;
        out_ += "<pre>";
        std::string_view rest = conclusions_.emitted;
        while (!rest.empty()) {
            const std::size_t end = std::min(rest.find('\n'), rest.size());
            out_ += text::escaped(rest.substr(0, end)) + "\n";
            rest.remove_prefix(std::min(end + 1, rest.size()));
        }
        out_ += "</pre>\n";
    }
    void put_headline(const std::string& text) {
        const std::size_t end = first_sentence(text);
        paragraph(text.substr(0, end), "big");
        if (end < text.size()) paragraph(text.substr(end + 1));
    }

    void put_wants() {
        if (wants_put_) return;
        wants_put_ = true;
        const SettingResult& judged_one =
            recommended_ != nullptr ? *recommended_ : sweep_.results[conclusions_.answer.nearest];
        out_ += "<ul class=\"wants\">\n";
        for (const lease::Want& want : conclusions_.wants) {
            const Judged judged = judge(want, judged_one.figures, sweep_.observed);
            out_ += fmt::format("<li>{}<span><strong>{}</strong>: {}</span></li>\n",
                                sign_of(judged.met), text::escaped(want.text),
                                text::escaped(words_of(want, judged, sweep_.observed)));
        }
        out_ += "</ul>\n";
    }

    void put_drawing(const lease::Drawing& drawing, std::string_view heading) {
        const bool broad = drawing.width > 640;
        out_ += fmt::format("<figure id=\"{}\"{}>\n{}", drawing.name,
                            broad ? " class=\"broad\"" : "", heading);
        if (broad)
            out_ += fmt::format("<div class=\"scroll\"><div style=\"min-width:{:.0f}px\">\n",
                                drawing.width * 0.8);
        out_ += plot::svg_of(drawing.canvas, drawing.width, drawing.height, drawing.title, false);
        if (broad) out_ += "</div></div>\n";
        out_ +=
            fmt::format("<figcaption>{}</figcaption>\n</figure>\n", text::escaped(drawing.caption));
    }

    void put_plots() {
        out_ += "<div class=\"plots\">\n" + lost_time_figure(sweep_, conclusions_);
        for (const lease::Drawing& drawing : drawings_)
            if (drawing.name != "defaults")
                put_drawing(drawing, fmt::format("<h2>{}</h2>\n", text::escaped(drawing.title)));
        out_ += "</div>\n";
    }

    void put_defaults() {
        const auto defaults = std::ranges::find(drawings_, "defaults", &lease::Drawing::name);
        if (defaults == drawings_.end()) return;
        section(defaults->title);
        put_drawing(*defaults, "");
    }

    void put_harm(const SettingResult& result, std::string_view name) {
        out_ += fmt::format("<h3>At {}{}</h3>\n", text::escaped(setting_text(result.setting)),
                            name.empty() ? "" : fmt::format(", {}", name));
        out_ += harm_table(result);
    }

    void put_harms() {
        if (sweep_.results.empty()) return;
        section("What costs the lease");
        paragraph(fmt::format("Pauses and outages that cost leases in {} of simulation, the worst "
                              "first. The logs are repeated, so each pause occurs many times.",
                              long_span(sweep_.span)),
                  "hint");
        const auto picked = pick(sweep_, conclusions_);
        if (picked)
            put_harm(sweep_.results[picked->position],
                     picked->role == Role::Nearest ? "nearest" : "");
        if (picked && conclusions_.answer.binds)
            put_harm(sweep_.results[*conclusions_.answer.cheaper],
                     "the next cheaper setting: without these events, it would meet the targets");
        // Without targets, also show what costs leases at the quickest setting on the front.
        const auto best = front(sweep_);
        if (conclusions_.wants.empty() && !best.empty() &&
            (!picked || picked->position != best.back()))
            put_harm(sweep_.results[best.back()],
                     sweep_.results.size() > 1 ? "the setting with the shortest takeover" : "");
        if (sweep_.now) put_harm(*sweep_.now, "now");
    }

    void put_tables() {
        section("All settings");
        for (const auto& [title, table] :
             {std::pair{"Main figures", deciding_table(sweep_, conclusions_)},
              {"Other figures", other_table(sweep_, conclusions_)}})
            out_ += fmt::format("<details class=\"table\"><summary>{}</summary>\n{}</details>\n",
                                title, table);
    }

    void put_inputs() {
        section("Inputs");
        out_ += input_table(sweep_);
        paragraph(fmt::format(
            "Simulated: up to {} of each setting. The model contains {} of a lock service.",
            long_span(sweep_.span),
            sweep_.fidelity == Fidelity::Full ? "the whole cluster" : "only the leases"));
        paragraph(
            sweep_.observed.ns > 0
                ? fmt::format(
                      "Observed: {}. This is the length of the shortest log of pauses or outages.",
                      long_span(sweep_.observed))
                : "Observed: nothing. All pauses and outages are assumed.");
        if (!sweep_.whole)
            paragraph(
                "--budget ended the simulation of some settings early. Their simulation intervals "
                "are wider; see \"span simulated\" above.");
        paragraph(
            "Both intervals have 95% confidence. The simulation interval shows how much chance may "
            "have changed a figure in the simulated time; a longer --span narrows it. The data "
            "interval shows how far the figure may be from the truth because the logs are short; "
            "only longer logs narrow it. Assumed pauses and outages have no data interval.");
        paragraph(
            "Not simulated: holders that pause right after they took over, and queues of waiters. "
            "Stops that the logs do not show count only in the allowance for unseen stops. "
            "docs/lease-model.md explains the model, each figure, and how the model was tested.");
    }

    void put_account() {
        if (account_lines(sweep_).empty()) return;
        section("Skipped lines and notes");
        out_ += account_table(sweep_);
    }

    void put_again() {
        section("Reproduce");
        paragraph(
            fmt::format("The same command with the same build gives the same figures. Seed {}.",
                        sweep_.seed),
            "hint");
        out_ += fmt::format("<pre>{}{}</pre>\n", text::escaped(conclusions_.command),
                            text::escaped(conclusions_.asked));
    }

    const Sweep& sweep_;
    const Conclusions& conclusions_;
    const SettingResult* recommended_;
    const std::vector<AnswerLine> lines_;
    const std::vector<lease::Drawing> drawings_;
    bool wants_put_ = false;
    std::string out_;
};

}  // namespace

std::string sweep_page(const Sweep& sweep, const Conclusions& conclusions) {
    return Page(sweep, conclusions).make();
}

}  // namespace lockstep::advisor
