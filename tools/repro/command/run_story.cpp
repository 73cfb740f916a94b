#include "tools/repro/command/run_story.hpp"

#include "core/base/format.hpp"
#include "harness/explore/crash_log.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/services.hpp"
#include "tools/repro/story/story_writer.hpp"

#include <algorithm>

namespace lockstep::repro::command {
namespace {

struct EventCounter final : world::Observer {
    void on_event(const world::Stamp& stamp, const events::Event&) override { last = stamp; }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent&) override {
        last = stamp;
    }
    void on_message(sim::SimTime, const sim::Envelope&, sim::SimTime, const char*) override {
        ++messages;
    }
    std::uint64_t records() const { return last.ordinal + messages; }
    /// Returns the simulated seconds that make this many records, at the rate so far.
    std::int64_t seconds_for(std::uint64_t most) const {
        return last.at.ns / static_cast<std::int64_t>(records()) * static_cast<std::int64_t>(most) /
               seconds(1).ns;
    }

    world::Stamp last;
    std::uint64_t messages = 0;  ///< only if the log keeps them
};

/// `known` is an earlier outcome of the same seed, with the names and violations for the story.
ToldRun tell_while_running(const scenario::Scenario& scenario, const harness::Outcome& known,
                           harness::RunOptions options, const StoryOptions& story) {
    const scenario::Resolved settings = harness::resolve(scenario, known.seed);
    StoryWriter writer(known, settings.plan, story);
    options.keep_log = false;
    options.observer = &writer;
    harness::Outcome outcome = harness::run(scenario, known.seed, options);
    return {std::move(outcome), writer.finish()};
}

ToldRun tell_long_run(const scenario::Scenario& scenario, const harness::Outcome& beginning,
                      const harness::RunOptions& options, const StoryOptions& story) {
    ToldRun told = tell_while_running(scenario, beginning, options, story);
    if (std::ranges::none_of(told.outcome.reports,
                             [](const auto& report) { return report.first.has_value(); }))
        return told;
    // The violations are known only now, and the story must show what happened around them.
    ToldRun again = tell_while_running(scenario, told.outcome, options, story);
    if (again.outcome.digest == told.outcome.digest) told.story = std::move(again.story);
    return told;
}

}  // namespace

Result<ToldRun> run_with_story(const scenario::Scenario& scenario, std::uint64_t seed,
                               const harness::RunOptions& options, const StoryOptions& story,
                               LogNeed need) {
    const scenario::Resolved settings = harness::resolve(scenario, seed);
    const Duration length =
        std::min(settings.faults_for + settings.quiet,
                 options.until.value_or(sim::SimTime::never()) - sim::SimTime());
    const bool is_dear = options.keep_messages || need == LogNeed::ForPage;
    const std::uint64_t most = is_dear ? records_with_messages : events_exported;
    EventCounter counter;
    bool too_long = false;
    harness::RunOptions logged = options;
    logged.observer = &counter;
    logged.stop = [&] {
        too_long = counter.records() > events_logged && need != LogNeed::WithinBudget &&
                   (need == LogNeed::None || seconds(counter.seconds_for(most)) < length);
        return too_long || options.stop();
    };
    harness::Outcome outcome = harness::run(scenario, seed, logged);
    if (!too_long) {
        std::string text = tell_story(outcome, settings.plan, story);
        return ToldRun{std::move(outcome), std::move(text)};
    }
    if (need != LogNeed::None)
        return Error{
            fmt::format("this run would have more than {} {}, which is the limit for "
                        "{}; leave these options out, or add --until {}s",
                        text::grouped(most),
                        options.keep_messages ? "events and messages" : "events",
                        is_dear ? "--verbose, --html and --perfetto" : "--events and --history",
                        counter.seconds_for(most / 2)),
            {}};
    outcome.log = std::vector<harness::LoggedEvent>();
    return tell_long_run(scenario, outcome, options, story);
}

ToldRun tell_until_crash(const scenario::Scenario& scenario, const harness::Outcome& crash,
                         const harness::RunOptions& options, const StoryOptions& story,
                         LogNeed need) {
    const scenario::Resolved settings = harness::resolve(scenario, crash.seed);
    if (crash.events <= events_logged || need != LogNeed::None) {
        harness::Outcome outcome = harness::with_crash_log(scenario, crash, options);
        std::string text = tell_story(outcome, settings.plan, story);
        return {std::move(outcome), std::move(text)};
    }
    // The log would be too long. So this process repeats the run up to the last instant, if a child
    // has survived that.
    harness::RunOptions before = options;
    before.keep_log = before.keep_messages = false;
    before.until = sim::SimTime{crash.simulated.ns - 1};
    if (harness::run_isolated(scenario, crash.seed, before).end != harness::End::Cut)
        return {crash, ""};
    ToldRun told =
        tell_while_running(scenario, harness::run(scenario, crash.seed, before), before, story);
    told.outcome.end = crash.end;
    told.outcome.end_detail = crash.end_detail;
    told.outcome.digest = crash.digest;
    told.outcome.simulated = crash.simulated;
    return told;
}

}  // namespace lockstep::repro::command
