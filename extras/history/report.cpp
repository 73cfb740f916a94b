#include "extras/history/report.hpp"

#include "core/base/format.hpp"
#include "properties/facts/named_promises.hpp"
#include "support/text/json_writer.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::history {
namespace {

using text::counted;
using text::grouped;
using text::Paint;
using text::printable;
using text::Tone;

std::string head(const HistoryReport& report, const Paint& paint) {
    const std::string name = report.files.size() == 1
                                 ? printable(report.files.front())
                                 : fmt::format("{} files", report.files.size());
    std::string out = fmt::format(
        "{}  {} of {}", paint(Tone::Strong, name), counted(report.operations, "operation"),
        report.processes == 1 ? "1 process" : fmt::format("{} processes", report.processes));
    if (report.locks > 0) out += " on " + counted(report.locks, "lock");
    if (report.resources > 0) out += ", " + counted(report.resources, "resource");
    out += fmt::format(", {}", text::span_text(Duration{report.last_time - report.first_time}));
    const Terms& terms = report.terms;
    out += terms.clock_error == 0 ? "; one clock" : "; clock error " + span_text(terms.clock_error);
    if (terms.ttl > 0) out += ", TTL " + span_text(terms.ttl);
    if (terms.drift_ppm > 0) out += fmt::format(", drift {} ppm", terms.drift_ppm);
    if (terms.reentrant) out += ", reentrant";
    if (terms.permits > 1) out += fmt::format(", {} permits", terms.permits);
    if (terms.self_renewing) out += ", self-renewing";
    if (terms.served_within > 0) out += ", served within " + span_text(terms.served_within);
    out += "\n";
    if (report.open_calls > 0)
        out += fmt::format("  {} without an end: {} outcome is unknown\n",
                           counted(report.open_calls, "call"),
                           report.open_calls == 1 ? "its" : "their");
    return out;
}

/// Formats the time since the first line, in seconds. Short histories need a finer unit.
std::string instant(const HistoryReport& report, std::int64_t time) {
    const std::int64_t after = time - report.first_time;
    constexpr std::int64_t moment = 100'000'000;
    return report.last_time - report.first_time < moment ? span_text(after)
                                                         : text::seconds_text(after);
}

std::string lines_text(const HistoryReport& report, const Evidence& evidence) {
    auto lines = evidence.lines;
    std::ranges::sort(lines);
    const auto rest = std::ranges::unique(lines);
    lines.erase(rest.begin(), rest.end());
    std::string out;
    for (const std::uint64_t line : lines)
        out += fmt::format("{}{}:{}", out.empty() ? "" : "  ",
                           printable(report.files[file_of(line)]), number_in_file(line));
    return out;
}

std::string evidence_text(const HistoryReport& report, const Evidence& evidence,
                          const Paint& paint) {
    return fmt::format("            at {}: {}\n            {}\n", instant(report, evidence.time),
                       printable(evidence.text), paint(Tone::Faint, lines_text(report, evidence)));
}

/// Returns an empty string if the clocks agree, as far as the history shows.
std::string clocks_text(const HistoryReport& report, const Paint& paint) {
    if (!report.clocks_differ) return "";
    const auto& [at_least, evidence] = *report.clocks_differ;
    constexpr std::int64_t ms = 1'000'000;
    return "  " +
           paint(Tone::Bad, fmt::format("the clocks differ by at least {}, so the verdicts may be "
                                        "wrong; try --clock-error {}ms",
                                        span_text(at_least), at_least / (2 * ms) + 1)) +
           "\n" + evidence_text(report, evidence, paint);
}

std::string name_of(const Finding& finding) {
    const auto& property = properties::describe(finding.id);
    return fmt::format("{} {}", property.code, property.name);
}

std::string finding_text(const HistoryReport& report, const Finding& finding, const Paint& paint) {
    const bool violated = finding.state == State::Violated;
    const std::string title = (violated ? "violated  " : "undecided ") + name_of(finding);
    std::string out = "  " + paint(violated ? Tone::Bad : Tone::Warn, title) + "\n";
    out += evidence_text(report, violated ? finding.violation : finding.doubt, paint);
    const std::uint64_t count = violated ? finding.violations : finding.undecided;
    if (count > 1) out += fmt::format("            and {} more like this\n", grouped(count - 1));
    if (violated && finding.undecided > 0)
        out +=
            fmt::format("            and {} that cannot be decided\n", grouped(finding.undecided));
    if (!violated) out += fmt::format("            needed to decide: {}\n", finding.decided_by);
    return out;
}

std::string notes_text(const HistoryReport& report, const Finding& finding, const Paint& paint) {
    std::string out;
    for (const Evidence& note : finding.notes)
        out += "  " + paint(Tone::Warn, fmt::format("{:<8}  {}", "note", name_of(finding))) + "\n" +
               evidence_text(report, note, paint);
    if (finding.more_notes > 0)
        out += fmt::format("            and {} more like this\n", grouped(finding.more_notes));
    return out;
}

/// The properties that were not exercised. Properties with the same reason are listed together.
std::string not_exercised_text(const HistoryReport& report, const Paint& paint) {
    // Each reason with the codes of its properties.
    std::vector<std::pair<std::string, std::string>> reasons;
    for (const Finding& finding : report.findings) {
        if (finding.state != State::NotExercised || finding.beyond_histories) continue;
        const auto known = std::ranges::find(reasons, finding.not_exercised_because,
                                             &std::pair<std::string, std::string>::first);
        const std::string code(properties::code_of(finding.id));
        if (known == reasons.end())
            reasons.emplace_back(finding.not_exercised_because, code);
        else
            known->second += ", " + code;
    }
    std::string out;
    for (const auto& [reason, codes] : reasons)
        out +=
            "  " + paint(Tone::Faint, fmt::format("not exercised: {} ({})", codes, reason)) + "\n";
    return out;
}

/// Names the two main promises, if the history shows them and nothing speaks against it. A history
/// does not tell whether the store checks tokens.
std::string promises_text(const HistoryReport& report) {
    using enum properties::PropertyId;
    const auto is_clean = [](const Finding& finding) {
        return finding.state == State::NotExercised ||
               (finding.state == State::Held && finding.notes.empty());
    };
    if (!std::ranges::all_of(report.findings, is_clean) || report.clocks_differ ||
        !report.warnings.empty() || report.processes < 2 || report.terms.permits > 1)
        return "";
    const auto held = [&](properties::PropertyId id) {
        return std::ranges::any_of(report.findings, [id](const Finding& finding) {
            return finding.id == id && finding.state == State::Held;
        });
    };
    const auto& exclusion = properties::named_promise(properties::PromiseId::Exclusion);
    const auto& grants = properties::named_promise(properties::PromiseId::NoLostGrant);
    // Beliefs are only as good as the clients' records, so the grants must show it, too.
    if (!held(Lock1) || !held(exclusion.shown_by)) return "";
    return held(grants.shown_by) ? fmt::format("{}, and {}", exclusion.words, grants.words)
                                 : std::string(exclusion.words);
}

std::string evidence_json(const HistoryReport& report, const Evidence& evidence) {
    std::string lines;
    std::string files;
    for (const std::uint64_t line : evidence.lines) {
        const char* comma = lines.empty() ? "" : ",";
        lines += fmt::format("{}{}", comma, number_in_file(line));
        files += comma + text::quoted(printable(report.files[file_of(line)]));
    }
    text::JsonObject out;
    out.number("time", evidence.time)
        .number("after_first_line", evidence.time - report.first_time)
        .text("text", evidence.text)
        .raw("lines", "[" + lines + "]");
    if (report.files.size() > 1) out.raw("files", "[" + files + "]");
    return out.str();
}

std::string finding_json(const HistoryReport& report, const Finding& finding) {
    const auto& property = properties::describe(finding.id);
    text::JsonObject out;
    out.text("id", property.code)
        .text("name", property.name)
        .text("verdict", to_string(finding.state))
        .number("checks", finding.checks)
        .number("violations", finding.violations)
        .number("undecidable", finding.undecided);
    if (finding.violations > 0) out.raw("violation", evidence_json(report, finding.violation));
    if (finding.undecided > 0)
        out.raw("doubt", evidence_json(report, finding.doubt))
            .text("decided_by", finding.decided_by);
    std::string notes;
    for (const Evidence& note : finding.notes)
        notes += (notes.empty() ? "" : ",") + evidence_json(report, note);
    if (!notes.empty()) out.raw("readings", "[" + notes + "]");
    if (!finding.not_exercised_because.empty())
        out.text("not_exercised_because", finding.not_exercised_because);
    return out.str();
}

std::string warnings_json(const HistoryReport& report) {
    std::string all;
    for (const Warning& warning : report.warnings) {
        text::JsonObject out;
        out.text("kind", warning.kind)
            .number("duration", warning.duration)
            .raw("evidence", evidence_json(report, warning.evidence));
        all += (all.empty() ? "" : ",") + out.str();
    }
    return "[" + all + "]";
}

}  // namespace

std::string report_text(const HistoryReport& report, const Paint& paint) {
    std::string out = head(report, paint) + clocks_text(report, paint);
    std::uint64_t held = 0;
    std::uint64_t checks = 0;
    std::string codes;
    for (const Finding& finding : report.findings) {
        if (finding.state == State::Violated || finding.state == State::Undecidable)
            out += finding_text(report, finding, paint);
        out += notes_text(report, finding, paint);
        if (finding.state != State::Held) continue;
        ++held;
        checks += finding.checks;
        codes += fmt::format("{}{}", codes.empty() ? "" : ", ", properties::code_of(finding.id));
    }
    for (const Warning& warning : report.warnings)
        out += "  " + paint(Tone::Warn, "warning   " + warning.kind) + "\n" +
               evidence_text(report, warning.evidence, paint);
    if (!report.inconclusive.empty())
        return out + "  " + paint(Tone::Warn, "inconclusive: " + report.inconclusive) + "\n";
    const std::string promises = promises_text(report);
    if (!promises.empty())
        out += "  " + paint(Tone::Good, fmt::format("{:<8}  {}", "held", promises)) + "\n";
    out += "  " + paint(Tone::Good,
                        fmt::format("{:<8}  {} propert{}", "held", held, held == 1 ? "y" : "ies"));
    if (held > 0)
        out += fmt::format(" in {} check{}: {}", grouped(checks), checks == 1 ? "" : "s", codes);
    return out + "\n" + not_exercised_text(report, paint);
}

std::string report_json(const HistoryReport& report) {
    std::string files;
    for (const std::string& file : report.files)
        files += (files.empty() ? "" : ",") + text::quoted(printable(file));
    text::JsonObject out;
    if (report.files.size() == 1)
        out.raw("file", files);
    else
        out.raw("files", "[" + files + "]");
    std::string findings;
    for (const Finding& finding : report.findings)
        findings += (findings.empty() ? "" : ",\n  ") + finding_json(report, finding);
    const Terms& terms = report.terms;
    if (report.clocks_differ) out.number("clocks_differ_by", report.clocks_differ->at_least);
    if (terms.reentrant) out.raw("reentrant", "true");
    if (terms.permits > 1) out.number("permits", terms.permits);
    if (terms.self_renewing) out.raw("self_renewing", "true");
    if (terms.served_within > 0) out.number("served_within", terms.served_within);
    if (!report.inconclusive.empty()) out.text("inconclusive", report.inconclusive);
    if (!report.warnings.empty()) out.raw("warnings", warnings_json(report));
    return out.number("lines", report.lines)
               .number("operations", report.operations)
               .number("open_calls", report.open_calls)
               .number("processes", std::uint64_t{report.processes})
               .number("locks", std::uint64_t{report.locks})
               .number("resources", std::uint64_t{report.resources})
               .number("first_time", report.first_time)
               .number("last_time", report.last_time)
               .number("clock_error", terms.clock_error)
               .number("ttl", terms.ttl)
               .number("drift_ppm", terms.drift_ppm)
               .raw("properties", "[\n  " + findings + "]")
               .str() +
           "\n";
}

}  // namespace lockstep::history
