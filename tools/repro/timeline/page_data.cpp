#include "tools/repro/timeline/page_data.hpp"

#include "core/base/assert.hpp"
#include "core/base/base64.hpp"
#include "core/base/format.hpp"
#include "harness/verdict/describe.hpp"
#include "harness/verdict/tally.hpp"
#include "properties/facts/property.hpp"
#include "tools/repro/explain/chronicle.hpp"
#include "tools/repro/explain/phrases.hpp"
#include "tools/repro/explain/versions.hpp"
#include "tools/repro/story/story_writer.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <set>
#include <string_view>
#include <vector>
#include <zlib.h>

namespace lockstep::repro::timeline {
namespace {

using Json = nlohmann::json;

constexpr std::int64_t us(SimTime at) {
    return at.ns / 1'000;
}
constexpr std::int64_t us(Duration d) {
    return d.ns / 1'000;
}

/// Returns the text, or its beginning if it is longer than `most` bytes.
std::string shortened(std::string_view text, std::size_t most = 4'000) {
    if (text.size() <= most) return std::string(text);
    return std::string(text.substr(0, most)) + "\u2026";
}

/// Returns the number as JSON. Numbers above 2^53 become text, because JavaScript would round them.
Json exact(std::uint64_t number) {
    constexpr auto highest = std::uint64_t{1} << 53;
    return number <= highest ? Json(number) : Json(std::to_string(number));
}

template <class Tag, class Rep>
Json exact(Strong<Tag, Rep> id) {
    return exact(std::uint64_t{id.value});
}

std::string compressed(const std::string& text) {
    uLongf size = ::compressBound(text.size());
    std::string out(size, '\0');
    const int done = ::compress(reinterpret_cast<Bytef*>(out.data()), &size,
                                reinterpret_cast<const Bytef*>(text.data()), text.size());
    LOCKSTEP_ASSERT(done == Z_OK, "done={}", done);
    out.resize(size);
    return out;
}

std::string_view end_text(harness::End end) {
    switch (end) {
        case harness::End::Finished:
            return "";
        case harness::End::Stuck:
            return "stuck";
        case harness::End::Crashed:
            return "crashed";
        case harness::End::OutOfTime:
            return "out of time";
        case harness::End::Cut:
            return "cut short";
    }
    return "";
}

/// Frequent events that say little on their own.
constexpr std::array<std::string_view, 25> everyday{
    "acquire-called",   "acquire-returned", "answered",       "appended",
    "applied",          "call-sent",        "call-told",      "checkpoint-cleared",
    "commit-advanced",  "compacted",        "deadline-moved", "leases-checkpointed",
    "link-hiccup",      "link-reset",       "link-troubled",  "log-durable",
    "may-act",          "open-sent",        "point",          "release-returned",
    "renewal-answered", "renewal-received", "renewal-sent",   "write-sent",
    "write-told",
};
static_assert(std::ranges::is_sorted(everyday));

/// Events that matter most for a story.
constexpr std::array<std::string_view, 25> notable{
    "assumption-broken",
    "became-leader",
    "deadline-passed",
    "expiry-proposed",
    "fault-ended",
    "fault-missed",
    "fault-started",
    "healed",
    "hold-ended",
    "lease-inherited",
    "loss-told",
    "note",
    "paused",
    "process-started",
    "process-stopped",
    "read-rejected",
    "resumed",
    "session-ended",
    "session-over-told",
    "snapshot-installed",
    "stepped-down",
    "storage-failed",
    "storage-refused",
    "torn-tail-cut",
    "write-rejected",
};
static_assert(std::ranges::is_sorted(notable));

/// 0: everyday, 2: notable.
int weight_of(std::string_view kind) {
    if (std::ranges::binary_search(everyday, kind)) return 0;
    return std::ranges::binary_search(notable, kind) ? 2 : 1;
}

/// Returns the violation that the page is about, or null.
const properties::Violation* main_violation(const harness::Outcome& outcome,
                                            const TimelineOptions& options) {
    const properties::Violation* found = nullptr;
    for (const properties::Report& report : outcome.reports) {
        if (!report.first) continue;
        if (options.explanation && options.explanation->property == report.id)
            return &*report.first;
        // Prefer violations that are not excused, then the earliest.
        if (found == nullptr || (found->is_excused() && !report.first->is_excused()) ||
            (found->is_excused() == report.first->is_excused() && report.first->at < found->at))
            found = &*report.first;
    }
    return found;
}

class PageData {
public:
    PageData(const harness::Outcome& outcome, const scenario::Resolved& settings,
             const TimelineOptions& options, const Model& model)
        : outcome_(outcome),
          settings_(settings),
          options_(options),
          model_(model),
          names_(outcome, settings.plan),
          log_(outcome),
          phrases_(log_, settings) {
        for (const harness::LoggedEvent& logged : outcome.log)
            if (logged.worker) workers_[logged.worker] = 0;
        std::size_t last = outcome.process_names.size();
        for (auto& [worker, number] : workers_) number = ++last;
    }

    std::string fitting(std::size_t room) {
        focus_ = focus_of_run();
        if (!options_.explanation && !options_.history) story_ = short_story_lines();
        far_ = near_ = {SimTime{}, model_.end};
        if (const auto& history = options_.history) far_ = near_ = {history->from, history->to};
        near_ = {std::max(near_.from, outcome_.of_messages.from),
                 std::min(near_.to, outcome_.of_messages.to)};
        const Span kept = near_;
        std::string text = packed();
        if (text.size() <= room) return text;
        // Messages and everyday events take most of the room, so they are left out first. The rest
        // may take half of the room.
        near_ = {focus_.to, focus_.to};
        std::size_t rest = packed().size();
        for (; rest > room / 2 && far_.to > far_.from; rest = packed().size())
            far_ = around_focus(far_, 0.8 * share(room / 2, rest));
        near_ = {std::max(far_.from, kept.from), std::min(far_.to, kept.to)};
        for (text = packed(); text.size() > room && near_.to > near_.from; text = packed())
            near_ = around_focus(near_, 0.95 * share(room - rest, text.size() - rest));
        return text;
    }

private:
    /// The page numbers the workers of clients behind all processes.
    std::size_t number_of(ProcessId id) const {
        const auto worker = workers_.find(id);
        return worker != workers_.end() ? worker->second : id.value;
    }

    /// Returns the span that needs full detail: from the cause to the violation. If nothing was
    /// violated, this is the start of the first fault.
    Span focus_of_run() const {
        const auto& explanation = options_.explanation;
        if (explanation && explanation->at >= explanation->begins)
            return {explanation->begins, explanation->at};
        if (const auto* violation = main_violation(outcome_, options_))
            return {std::max(SimTime{}, violation->at - seconds(4)), violation->at};
        for (const FaultSpan& fault : model_.faults)
            if (!fault.missed) return {fault.from, fault.from};
        return {};
    }

    std::vector<StoryLine> short_story_lines() const {
        // Each line has its own copy of a name, so long names are cut first.
        harness::Outcome brief;
        brief.end = outcome_.end;
        brief.reports = outcome_.reports;
        brief.traits = outcome_.traits;
        brief.process_kinds = outcome_.process_kinds;
        for (const auto names : {&harness::Outcome::process_names, &harness::Outcome::lock_names,
                                 &harness::Outcome::point_names})
            for (const std::string& name : outcome_.*names)
                (brief.*names).push_back(shortened(name, 80));
        StoryWriter writer(brief, settings_.plan, {.paint = {}, .is_short = true});
        for (const harness::LoggedEvent& logged : outcome_.log) writer.hear(logged);
        (void)writer.finish();
        return writer.lines();
    }

    /// Returns what the page shows first: the way to the violation, or else the story from the
    /// first fault on. Without either, it shows all of the run for which it has data.
    Span first_view() const {
        Span view = focus_;
        if (main_violation(outcome_, options_) == nullptr) {
            if (story_.empty() || std::ranges::all_of(model_.faults, &FaultSpan::missed))
                return far_;
            view.to = std::min(far_.to, std::max(story_.back().at, view.from + seconds(4)));
            return {view.from - milliseconds(500), view.to + (view.to - view.from) / 8};
        }
        const Duration margin = std::max((view.to - view.from) / 8, milliseconds(500));
        return {view.from - margin, view.to + margin};
    }

    SimTime within_run(SimTime at) const { return std::clamp(at, SimTime{}, model_.end); }

    static double share(std::size_t part, std::size_t whole) {
        return std::min(1.0, static_cast<double>(part) / static_cast<double>(whole));
    }

    /// Returns a part of the span: the focus, and twice as much time before the focus as after it.
    /// If the part is shorter than the focus, returns the end of the focus.
    Span around_focus(Span span, double part) const {
        const auto length =
            static_cast<std::int64_t>(part * static_cast<double>((span.to - span.from).ns));
        const std::int64_t rest = length - (focus_.to - focus_.from).ns;
        if (rest < 0) return {SimTime{focus_.to.ns - length}, focus_.to};
        return {std::max(span.from, SimTime{focus_.from.ns - rest * 2 / 3}),
                std::min(span.to, SimTime{focus_.to.ns + rest / 3})};
    }

    static bool touches(Span span, SimTime from, SimTime to) {
        return from <= span.to && to >= span.from;
    }

    std::string packed() const {
        Json run;
        head(run);
        run["violations"] = violations();
        run["explanation"] = explanation();
        run["story"] = story();
        run["chances"] = Json::array();
        for (const FailureChance& chance : options_.chances)
            run["chances"].push_back({us(chance.from), chance.runs, chance.failed});
        run["faults"] = faults();
        run["faultCount"] = model_.faults.size();
        leases(run);
        processes(run);
        messages_and_events(run);
        run["leftOut"] = left_out();
        return to_base64(compressed(run.dump(-1, ' ', false, Json::error_handler_t::replace)));
    }

    void head(Json& run) const {
        run["title"] = shortened(options_.title);
        run["command"] = shortened(options_.command);
        run["seed"] = std::to_string(outcome_.seed);
        run["end"] = us(model_.end);
        run["healed"] = model_.healed == SimTime::never() ? Json() : Json(us(model_.healed));
        run["ended"] = end_text(outcome_.end);
        run["endDetail"] = shortened(outcome_.end_detail);
        run["detail"] = {us(near_.from), us(near_.to)};
        const Span view = first_view();
        run["window"] = {us(within_run(view.from)), us(within_run(view.to))};
        run["cursor"] = us(within_run(story_.empty() ? view.from : focus_.from));
        run["versions"] = settings_.resource == scenario::ResourceKind::Row;
        run["tokens"] = settings_.has_tokens;
        if (settings_.shards > 1) run["groups"] = {settings_.shards, shown_group(outcome_)};
        run["facts"] = options_.history ? shortened(options_.history->facts) : "";
        if (options_.history && !options_.history->failure.empty())
            run["failure"] = shortened(options_.history->failure);
        run["undecided"] = options_.history ? shortened(options_.history->undecided) : "";
        run["processes"] = Json::array();
        for (std::size_t i = 0; i < outcome_.process_names.size(); ++i)
            run["processes"].push_back(
                {{"name", shortened(outcome_.process_names[i], 80)},
                 {"kind", i < outcome_.process_kinds.size()
                              ? properties::to_string(outcome_.process_kinds[i])
                              : "server"}});
        for (const auto& [worker, number] : workers_)
            run["processes"].push_back({{"name", names_.process(worker)},
                                        {"kind", "client"},
                                        {"of", sim::process_of(worker).value}});
        if (const std::string text = versions_text(outcome_, settings_); !text.empty()) {
            run["upgrade"] = text;
            for (sim::ProcessId id(1); id.value <= settings_.servers.size(); id = id.next())
                run["processes"][id.value - 1]["runs"] = versions_of(outcome_, settings_, id);
        }
        run["locks"] = Json::array();
        for (const std::string& name : outcome_.lock_names)
            run["locks"].push_back(shortened(name, 80));
    }

    Json violations() const {
        Json all = Json::array();
        for (const properties::Report& report : outcome_.reports) {
            if (!report.first) continue;
            const std::string code(properties::code_of(report.id));
            const auto& expected = settings_.expected_violations;
            all.push_back({{"id", code},
                           {"name", properties::describe(report.id).name},
                           {"at", us(report.first->at)},
                           {"excused", harness::excuse_name(*report.first)},
                           {"text", shortened(report.first->evidence, 1'000)},
                           {"times", report.violations},
                           {"expected", std::ranges::contains(expected, code)}});
        }
        return all;
    }

    Json explanation() const {
        if (!options_.explanation) return {};
        const Explanation& why = *options_.explanation;
        Json steps = Json::array();
        for (const ExplainedStep& step : why.story)
            steps.push_back(
                {us(step.at), number_of(step.who()), shortened(step.text, 500), step.decisive});
        Json locks = Json::array();
        for (const LockId lock : why.locks) locks.push_back(lock.value);
        Json named = Json::array();
        for (const sim::ProcessId process : why.processes) named.push_back(number_of(process));
        return {{"id", properties::code_of(why.property)},
                {"processes", named},
                {"locks", locks},
                {"at", us(why.at)},
                {"harm", shortened(why.harm)},
                {"cause", shortened(why.cause)},
                {"looksLike", shortened(why.looks_like)},
                {"fencing", shortened(why.fencing)},
                {"steps", steps}};
    }

    Json story() const {
        Json steps = Json::array();
        for (const StoryLine& line : story_) {
            // A label, such as FAULT, stands in the place of the process.
            const bool has_label = line.who != shortened(names_.process(line.actor), 80);
            steps.push_back({us(line.at), number_of(line.actor),
                             shortened(has_label ? line.who + ": " + line.text : line.text, 500),
                             false});
        }
        return steps;
    }

    Json faults() const {
        Json all = Json::array();
        for (const FaultSpan& fault : model_.faults) {
            if (!touches(far_, fault.from, fault.to)) continue;
            const ProcessId hit = fault.hits.size() == 1 ? *fault.hits.begin() : ProcessId();
            std::string label = shortened(
                fault.label.empty() ? names_.fault_at(fault.fault, hit) : fault.label, 200);
            if (fault.missed) label += fmt::format(" ({})", names_.why_missed(fault.fault));
            Json hits = Json::array();
            for (const ProcessId p : fault.hits) hits.push_back(p.value);
            const std::string kind(fault.fault < settings_.plan.size()
                                       ? sim::to_string(settings_.plan[fault.fault].kind)
                                       : label);
            all.push_back({{"label", label},
                           {"kind", kind},
                           {"from", us(fault.from)},
                           {"to", us(fault.to)},
                           {"missed", fault.missed},
                           {"on", hits}});
        }
        return all;
    }

    /// Adds `run[name]`: `row(item)` for each item whose span is within `far_`.
    template <class Items>
    void rows(Json& run, const char* name, const Items& items, auto&& span, auto&& row) const {
        Json all = Json::array();
        for (const auto& item : items) {
            const Span when = span(item);
            if (touches(far_, when.from, when.to)) all.push_back(row(item));
        }
        run[name] = std::move(all);
    }

    static constexpr auto from_to = [](const auto& item) { return Span{item.from, item.to}; };
    static constexpr auto at_once = [](const auto& item) { return Span{item.at, item.at}; };

    void leases(Json& run) const {
        rows(
            run, "beliefs", model_.beliefs, [](const Belief& b) { return Span{b.from, b.over}; },
            [this](const Belief& b) -> Json {
                const Duration unaware = b.told - b.over;
                std::string why = b.why;
                if (unaware > milliseconds(1))
                    why += fmt::format("; the client learned this {} s later",
                                       text::seconds_text(unaware.ns));
                return {number_of(b.client), b.lock.value, us(b.from), us(b.over),
                        exact(b.token),      why,          us(unaware)};
            });
        rows(run, "grants", model_.grants, from_to, [this](const Grant& g) -> Json {
            static constexpr std::array<const char*, 6> ends{"",
                                                             "released",
                                                             "its session expired",
                                                             "its session was closed",
                                                             "held for too long",
                                                             "cancelled"};
            return {g.lock.value, number_of(g.client), us(g.from),
                    us(g.to),     exact(g.token),      ends.at(static_cast<std::size_t>(g.end))};
        });
        rows(run, "delays", model_.delays, from_to,
             [](const Delay& d) -> Json { return {d.lock.value, us(d.from), us(d.to)}; });
        rows(run, "waits", model_.waits, from_to, [this](const Wait& w) -> Json {
            return {w.lock.value, number_of(w.client), us(w.from), us(w.to)};
        });
        std::vector<Danger> gaps;
        std::vector<Danger> overlaps;
        for (const Danger& d : model_.dangers) (d.other ? overlaps : gaps).push_back(d);
        rows(run, "gaps", gaps, from_to, [this](const Danger& d) -> Json {
            return {number_of(d.client), d.lock.value, us(d.from), us(d.to)};
        });
        rows(run, "overlaps", overlaps, from_to, [this](const Danger& d) -> Json {
            return {d.lock.value, number_of(d.client), number_of(d.other), us(d.from), us(d.to)};
        });
        rows(
            run, "renewals", model_.renewals, [](const Renewal& r) { return Span{r.sent, r.sent}; },
            [this](const Renewal& r) -> Json {
                return {number_of(r.client), us(r.sent),
                        r.heard == SimTime::never() ? Json() : Json(us(r.heard))};
            });
        std::vector<Write> writes;
        for (const Write& w : model_.writes)
            if (w.fate != Write::Fate::ReadAccepted) writes.push_back(w);
        // A row accepts a write only if its version is current, so an old token does no harm.
        const bool by_version = settings_.resource == scenario::ResourceKind::Row;
        rows(run, "writes", writes, at_once, [this, by_version](const Write& w) -> Json {
            const bool read = w.fate == Write::Fate::ReadRejected;
            const char* fate = read || w.fate == Write::Fate::Rejected ? "refused"
                               : w.fate == Write::Fate::Repeated       ? "repeated"
                                                                       : "accepted";
            return {w.resource.value,     us(w.at),
                    number_of(w.client),  exact(w.token),
                    exact(w.n),           fate,
                    read ? "a read" : "", w.fate == Write::Fate::Stale && !by_version};
        });
    }

    void processes(Json& run) const {
        rows(run, "roles", model_.roles, from_to, [](const Role& r) -> Json {
            return {r.server.value, us(r.from), us(r.to), role_name(r.kind), exact(r.term)};
        });
        rows(run, "commits", model_.commits, at_once,
             [](const Commit& c) -> Json { return {c.server.value, us(c.at), exact(c.index)}; });
        static const std::map<Band::Kind, const char*> pauses{
            {Band::Kind::Paused, "all"},
            {Band::Kind::PausedClockToo, "all"},
            {Band::Kind::StrandStalled, "worker"},
            {Band::Kind::CallbacksStalled, "callbacks"}};
        static const std::map<Band::Kind, const char*> downs{{Band::Kind::Down, "killed"},
                                                             {Band::Kind::DownPower, "power lost"}};
        for (const auto& [name, kinds] :
             {std::pair("paused", &pauses), std::pair("down", &downs)}) {
            std::vector<Band> bands;
            for (const Band& b : model_.bands)
                if (kinds->contains(b.kind)) bands.push_back(b);
            rows(run, name, bands, from_to, [&](const Band& b) -> Json {
                return {b.process.value, us(b.from), us(b.to), kinds->at(b.kind)};
            });
        }
        rows(run, "clock", visible_clocks(), at_once, [](const ClockSample& c) -> Json {
            return {c.process.value, us(c.at), us(c.offset)};
        });
    }

    /// Returns the clocks that were wrong by a millisecond or more, without changes that are too
    /// small to be seen.
    std::vector<ClockSample> visible_clocks() const {
        const auto size = [](Duration d) { return Duration{std::abs(d.ns)}; };
        std::set<ProcessId> wrong;
        for (const ClockSample& c : model_.clocks)
            if (size(c.offset) >= milliseconds(1)) wrong.insert(c.process);
        std::map<ProcessId, Duration> last;
        std::vector<ClockSample> visible;
        for (const ClockSample& c : model_.clocks) {
            if (!wrong.contains(c.process)) continue;
            const auto before = last.find(c.process);
            if (before != last.end() && size(c.offset - before->second) < microseconds(50))
                continue;
            last[c.process] = c.offset;
            visible.push_back(c);
        }
        return visible;
    }

    /// The messages and events that led to the violation are never left out.
    void messages_and_events(Json& run) const {
        std::set<std::size_t> chain_messages;
        std::set<Place> chain_events;
        if (options_.explanation) {
            for (const std::size_t place : options_.explanation->chain) {
                if (place >= outcome_.log.size()) continue;
                const auto* line = std::get_if<harness::MessageLine>(&outcome_.log[place].what);
                const auto* taken = std::get_if<harness::MessageTaken>(&outcome_.log[place].what);
                if ((line == nullptr || line->is_note) && taken == nullptr)
                    chain_events.insert(place);
                else
                    chain_messages.insert(
                        message_of(model_, line != nullptr ? line->number : taken->number));
            }
        }
        std::map<std::string_view, std::size_t> kinds;
        run["messages"] = run["messageChain"] = run["kinds"] = Json::array();
        for (std::size_t i = 0; i < model_.messages.size(); ++i) {
            const Message& m = model_.messages[i];
            const bool led_to_it = chain_messages.contains(i);
            if (!led_to_it && !touches(near_, m.sent, m.sent)) continue;
            if (led_to_it) run["messageChain"].push_back(run["messages"].size());
            const auto [kind, is_new] = kinds.emplace(m.kind, kinds.size());
            if (is_new) run["kinds"].push_back(shortened(m.kind, 80));
            run["messages"].push_back({m.from.value, m.to.value, us(m.sent),
                                       m.fate == Message::Fate::Taken ? Json(us(m.taken)) : Json(),
                                       kind->second, fate_of(m)});
        }
        run["events"] = run["chain"] = Json::array();
        for (Place place = 0; place < outcome_.log.size(); ++place) {
            const std::string_view kind = kind_of(outcome_.log[place]);
            if (kind.empty()) continue;
            const int weight = weight_of(kind);
            const SimTime at = outcome_.log[place].at;
            const bool led_to_it = chain_events.contains(place);
            if (!led_to_it && !touches(weight > 1 ? far_ : near_, at, at)) continue;
            if (led_to_it) run["chain"].push_back(run["events"].size());
            run["events"].push_back({us(at), number_of(log_.actor(place)),
                                     shortened(phrases_.text(place), 300), weight, kind});
        }
    }

    static std::string fate_of(const Message& m) {
        switch (m.fate) {
            case Message::Fate::Taken:
                return "";
            case Message::Fate::Dropped:
                return shortened(m.dropped, 80);
            case Message::Fate::Lost:
                return "reason unknown";
            case Message::Fate::UnderWay:
                return "still in flight when the run ended";
        }
        return "";
    }

    /// Returns the name of the event. Returns an empty text for a message.
    static std::string_view kind_of(const harness::LoggedEvent& logged) {
        const auto name = [](const auto& event) { return std::string_view(event.name); };
        if (const auto* event = std::get_if<events::Event>(&logged.what))
            return std::visit(name, *event);
        if (const auto* event = std::get_if<sim::WorldEvent>(&logged.what))
            return std::visit(name, *event);
        const auto* line = std::get_if<harness::MessageLine>(&logged.what);
        if (line == nullptr || !line->is_note) return "";
        return line->kind.empty() ? "note" : std::string_view(line->kind);
    }

    std::string left_out() const {
        const auto outside = [&](Span span) {
            return fmt::format("before {} s and after {} s", text::seconds_text(span.from.ns),
                               text::seconds_text(span.to.ns));
        };
        const bool some_missing = near_.from > SimTime{} || near_.to < model_.end;
        const bool much_missing = far_.from > SimTime{} || far_.to < model_.end;
        std::string text;
        if (some_missing) text = "messages and everyday events " + outside(near_);
        if (much_missing) text += "; everything " + outside(far_);
        return text;
    }

    const harness::Outcome& outcome_;
    const scenario::Resolved& settings_;
    const TimelineOptions& options_;
    const Model& model_;
    const harness::Names names_;
    const Chronicle log_;
    const Phrases phrases_;
    std::map<ProcessId, std::size_t> workers_;  ///< see number_of()
    std::vector<StoryLine> story_;              ///< of a run that has no explanation
    Span focus_;
    Span near_;  ///< the page has everything in this span
    Span far_;   ///< the page has everything but messages and everyday events in this span
};

}  // namespace

std::string page_data(const harness::Outcome& outcome, const scenario::Resolved& settings,
                      const TimelineOptions& options, const Model& model, std::size_t room) {
    return PageData(outcome, settings, options, model).fitting(room);
}

}  // namespace lockstep::repro::timeline
