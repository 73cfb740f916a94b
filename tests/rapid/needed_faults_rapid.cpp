// The law of stories: story and cause name each fault that shrinking cannot remove.
#include "core/base/format.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/resolve.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"
#include "tests/support/scenario_text.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/shrink/shrink.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <vector>

namespace lockstep::test::needed_faults {
namespace {

/// Settings and faults that lose an update together.
struct Harm {
    const char* workload;
    std::vector<const char*> faults;
};

const std::array<Harm, 5>& harms() {
    static const std::array<Harm, 5> all{{
        {R"(kind = "counter")", {R"(kind = "pause", aim = "holder", at = "5s..15s", for = "9s")"}},
        {R"(kind = "append")",
         {R"(kind = "delay", aim = "holder", direction = "out", extra = "9s", at = "4s..9s", for = "1s")"}},
        {R"(hold = "8s", mistake = "never-checks")",
         {R"(kind = "cut", aim = "holder", peers = ["servers"], at = "3s..6s", for = "15s")"}},
        {R"(kind = "election", period = "100ms", hold = "40s")",
         {R"(kind = "clock-drift", aim = "holder", rate = "-30%", at = "3s", for = "25s")",
          R"(kind = "cut", aim = "holder", peers = ["servers"], at = "6s..9s", for = "15s")"}},
        {R"(kind = "election", period = "100ms", hold = "40s")",
         {R"(kind = "black-hole", aim = "holder", peers = ["servers"], at = "5s", for = "20s")",
          R"(kind = "clock-drift", aim = "holder", rate = "-50%", at = "5s..7s", for = "20s")"}},
    }};
    return all;
}

constexpr std::array harmless_faults{
    R"(kind = "crash-kill", aim = "follower", at = "2s..8s", for = "3s")",
    R"(kind = "clock-step", aim = "any-server", step = "1m", at = "1s..8s", for = "9s")",
    R"(kind = "disk-slow", aim = "any-server", extra = "5ms", at = "0s..8s", for = "9s")",
    R"(kind = "loss", aim = "leader", peers = ["servers"], chance = "2%", at = "2s..8s", for = "4s")",
    R"(kind = "reset", aim = "leader", at = "2s..8s")"};

/// What a reader searches for. Shrinking may replace a kind by a milder one.
std::vector<std::string> words_for(sim::FaultKind kind) {
    using enum sim::FaultKind;
    static const std::map<sim::FaultKind, std::vector<std::string>> words{
        {Pause, {"pause", "kill"}},  {Delay, {"more delay"}},  {Cut, {"cut ", "black hole"}},
        {BlackHole, {"black hole"}}, {ClockDrift, {"% slow"}}, {CrashKill, {"kill"}},
        {ClockStep, {"wall clock"}}, {DiskSlow, {"slower"}},   {Loss, {"% loss"}},
        {Reset, {"reset"}}};
    return words.at(kind);
}

bool mentions(const std::string& text, sim::FaultKind kind) {
    return std::ranges::any_of(words_for(kind),
                               [&](const std::string& word) { return text.contains(word); });
}

std::string story_of(const repro::Explanation& told) {
    std::string story;
    for (const repro::ExplainedStep& step : told.story) story += step.text + "\n";
    return story;
}

bool names(const repro::Explanation& told, const sim::Fault& fault) {
    return mentions(story_of(told), fault.kind) && mentions(told.cause, fault.kind);
}

const auto& lost_update_in(const harness::Outcome& outcome) {
    return outcome.reports.at(static_cast<std::size_t>(properties::PropertyId::Fence2)).first;
}

std::string draw_scenario() {
    const Harm& harm = harms().at(
        *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::size_t>(0, harms().size())));
    std::string faults;
    for (const char* fault : harm.faults) faults += fmt::format("{{ {} }},\n", fault);
    for (const char* fault : harmless_faults)
        if (*rc::gen::arbitrary<bool>())
            faults.insert(*rc::gen::arbitrary<bool>() ? 0 : faults.size(),
                          fmt::format("{{ {} }},\n", fault));
    return fmt::format(
        "lease = {{ ttl = \"4s\" }}\nresource = {{ fencing = \"none\" }}\nworkload = {{ {} }}\n"
        "run = {{ faults_for = \"30s\", budget = \"unlimited\" }}\nfault = [\n{}]\n",
        harm.workload, faults);
}

}  // namespace

TEST_CASE("needed-faults: story and cause name each fault that shrinking keeps") {
    check_property(
        "the law of stories",
        [] {
            const std::string text = draw_scenario();
            const auto seed =
                *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::uint64_t>(1, 100'000));
            const scenario::Scenario scenario = scenario_from(text);
            const harness::Outcome outcome =
                harness::run(scenario, seed, {.keep_log = true, .keep_messages = true});
            const auto& lost = lost_update_in(outcome);
            if (!lost) RC_DISCARD("this seed loses no update");
            RC_LOG() << text << "seed " << seed << "\n";
            const repro::Explanation told = repro::explain_with_faults(scenario, outcome, *lost);
            const repro::Shrunk shrunk =
                repro::shrink(scenario, seed, repro::fingerprint_of(outcome, *lost));
            RC_ASSERT(!shrunk.scenario.faults.empty());
            RC_LOG() << story_of(told) << told.cause << "\n";
            const auto is_untold = [&](const sim::Fault& fault) { return !names(told, fault); };
            if (std::ranges::none_of(shrunk.scenario.faults, is_untold)) return;
            // Shrinking also weakens faults, and the run that it finds may need another one. Then
            // each of the two stories must be complete for its own run.
            scenario::Scenario fewer = scenario::pinned(scenario, harness::resolve(scenario, seed));
            std::erase_if(fewer.faults, is_untold);
            RC_ASSERT(lost_update_in(harness::run(fewer, seed)).has_value());
            const harness::Outcome small = harness::run(shrunk.scenario, shrunk.seed,
                                                        {.keep_log = true, .keep_messages = true});
            const auto& again = lost_update_in(small);
            if (!again) RC_FAIL("the shrunk run loses no update");
            const repro::Explanation retold =
                repro::explain_with_faults(shrunk.scenario, small, *again);
            for (const sim::Fault& fault : shrunk.scenario.faults) RC_ASSERT(names(retold, fault));
        },
        cases_of_law(few_or_all(1, 10)));
}

}  // namespace lockstep::test::needed_faults
