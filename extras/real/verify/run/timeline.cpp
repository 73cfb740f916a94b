#include "tools/repro/timeline/timeline.hpp"

#include "core/base/format.hpp"
#include "extras/real/verify/run/excerpt.hpp"
#include "extras/real/verify/run/folding.hpp"
#include "extras/real/verify/run/happenings.hpp"
#include "support/text/text.hpp"
#include "tools/repro/timeline/model.hpp"

#include <algorithm>

namespace lockstep::real::verify {
namespace {

namespace timeline = repro::timeline;

/// Only the moments at which bytes were sent are known. This is about how long they take.
constexpr Duration usual_latency = microseconds(500);
constexpr std::size_t longest_note = 300;
constexpr std::size_t most_steps = 20;

sim::SimTime time_of(Duration at) {
    return sim::SimTime{} + at;
}

class Page {
public:
    Page(const TimelineOfRun& run, const Secrets& secrets) : secrets_(secrets) {
        for (const std::string& name : run.servers) add_process(name, sim::ProcessKind::Server);
        for (const std::string& name : run.workers) add_process(name, sim::ProcessKind::Client);
        add_process("check", sim::ProcessKind::Client);
        model.end = time_of(run.end);
        outcome.simulated = run.end;
    }

    void add(Request request) {
        for (std::string* part : {&request.text, &request.reply, &request.changes})
            *part = excerpt_of(secrets_.hidden(*part), longest_note);
        const sim::ProcessId worker = process_called(request.who);
        const std::string reply = (request.reply.empty() ? "" : " -> " + request.reply) +
                                  (request.changes.empty() ? "" : "; did: " + request.changes);
        note(request.at, worker, text_of(request, longest_note) + reply + rounds_text(request),
             request.is_routine ? "answered" : "note");
        const sim::ProcessId server = process_called(request.server);
        if (!server || request.is_failed_connection) return;
        const Duration answered = request.answered.value_or(request.at + usual_latency);
        send(worker, server, request.text, request.at, answered);
        if (request.answered)
            send(server, worker, request.reply, answered, answered + usual_latency);
    }

    void add(const Happening& one) {
        using enum Happening::Kind;
        const sim::ProcessId process = process_called(one.who);
        note(one.at, process, (one.kind == Output ? "prints: " : "") + one.text,
             one.kind == FaultBegins ? "fault-started" : "note");
        if (one.kind != FaultBegins) return;
        const sim::SimTime to = std::min(model.end, time_of(one.until.value_or(one.at)));
        model.faults.push_back({UINT32_MAX,
                                false,
                                time_of(one.at),
                                to,
                                {},
                                (process ? one.who + " " : "") + one.text});
        if (process) model.faults.back().hits.push_back(process);
        if (process && one.until)
            model.bands.push_back(
                {process, one.is_kill ? timeline::Band::Kind::Down : timeline::Band::Kind::Paused,
                 time_of(one.at), to});
    }

    repro::Explanation explanation_of(const std::vector<StoryLine>& story) const {
        repro::Explanation told;
        told.at = model.end;
        for (const std::size_t place : lowest_ranks(story, most_steps)) {
            const StoryLine& line = story[place];
            const sim::ProcessId process = process_called(line.who);
            const std::size_t words =
                line.text.find_first_not_of(' ', process ? line.who.size() : 0);
            told.story.push_back(
                {time_of(line.at), process, line.text.substr(std::min(words, line.text.size()))});
        }
        if (!told.story.empty()) told.begins = told.story.front().at;
        return told;
    }

    harness::Outcome outcome;
    timeline::Model model;

private:
    void add_process(const std::string& name, sim::ProcessKind kind) {
        outcome.process_names.push_back(name);
        outcome.process_kinds.push_back(kind);
    }
    /// Returns no process for an unknown name.
    sim::ProcessId process_called(const std::string& name) const {
        const auto& names = outcome.process_names;
        const auto found = std::ranges::find(names, name);
        return sim::ProcessId(
            found == names.end() ? 0 : static_cast<std::uint32_t>(found - names.begin() + 1));
    }
    void note(Duration at, sim::ProcessId process, const std::string& text, const char* kind) {
        outcome.log.push_back(
            {time_of(at), process,
             harness::MessageLine{.text = secrets_.hidden(text), .is_note = true, .kind = kind}});
    }
    void send(sim::ProcessId from, sim::ProcessId to, const std::string& text, Duration sent,
              Duration taken) {
        model.messages.push_back({model.messages.size() + 1, from, to,
                                  texts_.emplace_back(secrets_.hidden(text)), "", time_of(sent),
                                  time_of(taken)});
    }

    const Secrets& secrets_;
    std::deque<std::string> texts_;  ///< the messages point into them
};

}  // namespace

std::string timeline_of(const TimelineOfRun& run, const std::vector<Request>& requests,
                        const std::deque<Happening>& happenings, const Secrets& secrets) {
    Page page(run, secrets);
    for (const Request& request : with_loops_folded(requests, {})) page.add(request);
    for (const Happening& one : happenings) page.add(one);
    std::ranges::stable_sort(page.outcome.log, {}, &harness::LoggedEvent::at);
    std::ranges::stable_sort(page.model.messages, {}, &timeline::Message::sent);
    repro::TimelineOptions options;
    options.title = "lockstep verify";
    options.command = run.command;
    options.explanation = page.explanation_of(run.story);
    options.history = {fmt::format("real programs · {} · {} worker{}", text::span_text(run.end),
                                   run.workers.size(), run.workers.size() == 1 ? "" : "s"),
                       "",
                       {},
                       page.model.end,
                       run.failure};
    scenario::Resolved settings;
    settings.has_tokens = false;
    return repro::timeline_html(page.outcome, settings, options, page.model);
}

}  // namespace lockstep::real::verify
