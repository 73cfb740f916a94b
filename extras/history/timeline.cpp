#include "extras/history/timeline.hpp"

#include "core/base/format.hpp"
#include "extras/history/read/merged_records.hpp"
#include "extras/history/tracks.hpp"
#include "properties/facts/decide.hpp"
#include "support/text/text.hpp"
#include "tools/repro/timeline/timeline.hpp"

#include <algorithm>
#include <set>

namespace lockstep::history {
namespace {

using harness::MessageLine;

/// How many lines the page shows at most before and after the first violation.
constexpr std::size_t lines_around = 20'000;

/// Returns the earliest violation, or null.
const Finding* first_violation(const HistoryReport& report) {
    const Finding* first = nullptr;
    for (const Finding& finding : report.findings)
        if (finding.violations > 0 &&
            (first == nullptr || finding.violation.time < first->violation.time))
            first = &finding;
    return first;
}

const Finding* first_doubt(const HistoryReport& report) {
    const auto doubt = std::ranges::find(report.findings, State::Undecidable, &Finding::state);
    return doubt == report.findings.end() ? nullptr : &*doubt;
}

/// Finds the sentences that tell how the violation came about.
class Story {
public:
    Story(const Tracks::Result& tracks, const Evidence& evidence, sim::SimTime at)
        : tracks_(tracks), log_(tracks.outcome.log) {
        for (std::size_t i = 0; i < log_.size(); ++i)
            if (std::ranges::contains(evidence.lines, tracks.lines[i])) places_.insert(i);
        const std::set<std::size_t> shown = places_;
        for (const std::size_t place : shown)
            if (kind(place) != "grant-told") look_back(place);
        begins_ = places_.empty() ? at : std::min(at, log_[*places_.begin()].at);
        add_faults(at);
    }

    const std::set<std::size_t>& places() const { return places_; }
    /// When the story begins, not counting faults.
    sim::SimTime begins() const { return begins_; }

private:
    const std::string& kind(std::size_t place) const {
        return std::get<MessageLine>(log_[place].what).kind;
    }

    /// Adds what the process had learned about its lock: its last grant, and all losses since.
    void look_back(std::size_t place) {
        const sim::ProcessId process = log_[place].process;
        while (place-- > 0) {
            if (log_[place].process != process) continue;
            const std::string& what = kind(place);
            const bool grant = what == "grant-told";
            if (grant || what == "deadline-passed" || what == "loss-told") places_.insert(place);
            if (grant) return;
        }
    }

    /// Adds the faults of the processes in the story, and of all servers.
    void add_faults(sim::SimTime at) {
        // Leases last for seconds. So a fault can still have an effect after its end.
        const sim::SimTime earliest = begins_ - seconds(10);
        std::set<sim::ProcessId> involved;
        for (const std::size_t place : places_) involved.insert(log_[place].process);
        for (const repro::timeline::FaultSpan& fault : tracks_.model.faults) {
            const sim::ProcessId hit = fault.hits.front();
            const bool is_client =
                tracks_.outcome.process_kinds[hit.value - 1] == sim::ProcessKind::Client;
            if ((is_client && !involved.contains(hit)) || fault.from > at || fault.to < earliest)
                continue;
            for (std::size_t i = 0; i < log_.size() && log_[i].at <= fault.from; ++i)
                if (log_[i].at == fault.from && log_[i].process == hit &&
                    kind(i) == "fault-started")
                    places_.insert(i);
        }
    }

    const Tracks::Result& tracks_;
    const std::vector<harness::LoggedEvent>& log_;
    std::set<std::size_t> places_;
    sim::SimTime begins_;
};

repro::Explanation explanation_of(const Tracks::Result& tracks, const Finding& finding,
                                  sim::SimTime at) {
    repro::Explanation out;
    const Story story(tracks, finding.violation, at);
    out.property = finding.id;
    out.at = at;
    out.begins = story.begins();
    for (const std::size_t place : story.places()) {
        const harness::LoggedEvent& said = tracks.outcome.log[place];
        out.chain.push_back(place);
        out.story.push_back(
            {said.at, said.process, std::get<MessageLine>(said.what).text, false, place});
    }
    return out;
}

void add_reports(harness::Outcome& outcome, const HistoryReport& report, const Tracks& tracks) {
    properties::Ledger ledger;
    properties::LedgerPage& page = ledger.open();
    // A finding has only its first violation, but the page tells how many there were.
    for (const Finding& finding : report.findings)
        for (std::uint64_t i = 0; i < finding.violations; ++i)
            page.violated(finding.id, "", {tracks.at(finding.violation.time), {}, 0},
                          [&] { return finding.violation.text; });
    outcome.reports = decide(ledger);
    std::erase_if(outcome.reports, [](const properties::Report& one) { return !one.first; });
}

std::string title_of(const std::vector<std::string>& files) {
    const std::string name = files.front().substr(files.front().rfind('/') + 1);
    if (files.size() == 1) return name;
    return fmt::format("{} and {} more file{}", name, files.size() - 1,
                       files.size() == 2 ? "" : "s");
}

std::string facts_of(const HistoryReport& report) {
    return fmt::format("recorded history · {} · {} operations of {} {}",
                       text::span_text(Duration{report.last_time - report.first_time}),
                       text::grouped(report.operations), report.processes,
                       report.processes == 1 ? "process" : "processes");
}

}  // namespace

Result<std::string> timeline_page(const std::vector<HistoryFile>& files,
                                  const HistoryReport& report, const std::string& command,
                                  const std::string& failure) {
    const Finding* violated = first_violation(report);
    const Finding* doubt = violated == nullptr ? first_doubt(report) : nullptr;
    const std::int64_t focus = violated != nullptr ? violated->violation.time
                               : doubt != nullptr  ? doubt->doubt.time
                                                   : report.first_time;
    const Terms& terms = report.terms;
    MergedRecords records(files);
    const Given given{terms.clock_error, terms.ttl,           terms.drift_ppm,     terms.reentrant,
                      terms.permits,     terms.self_renewing, terms.served_within, terms.units};
    if (const auto read = records.begin(given); !read) return read.error();
    Checker checker(terms);
    Tracks tracks(checker, report.first_time);
    checker.tell(tracks);
    bool whole = true;
    std::size_t after = 0;
    while (const Record* record = records.next()) {
        if (record->time > focus && ++after > lines_around) {
            whole = false;
            break;
        }
        if (!checker.on(*record)) return records.error_at(record->line, checker.problem());
        if (record->time > focus || tracks.size() < 2 * lines_around) continue;
        tracks.forget_older_half();
        whole = false;
    }
    if (records.error()) return *records.error();
    const std::int64_t last = std::min(checker.last_time(), report.last_time);
    checker.finish();
    Tracks::Result shown = tracks.finish(last);

    repro::TimelineOptions options;
    options.title = title_of(report.files);
    options.command = command;
    options.history = {facts_of(report), "", {}, shown.model.end, failure};
    if (!whole && !shown.outcome.log.empty()) options.history->from = shown.outcome.log.front().at;
    shown.model.end = tracks.at(report.last_time);
    if (doubt != nullptr)
        options.history->undecided =
            fmt::format("{}: {}. Needed to decide: {}.", properties::code_of(doubt->id),
                        doubt->doubt.text, doubt->decided_by);
    if (!report.inconclusive.empty())
        options.history->undecided = fmt::format("Inconclusive: {}.", report.inconclusive);
    add_reports(shown.outcome, report, tracks);
    if (violated != nullptr)
        options.explanation = explanation_of(shown, *violated, tracks.at(focus));
    scenario::Resolved settings;
    settings.has_tokens = shown.any_token;
    return repro::timeline_html(shown.outcome, settings, options, shown.model);
}

}  // namespace lockstep::history
