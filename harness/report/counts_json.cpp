#include "harness/report/counts_json.hpp"

#include "core/base/joined.hpp"
#include "harness/result/effects.hpp"
#include "harness/verdict/harms.hpp"
#include "harness/verdict/promise_lines.hpp"
#include "harness/verdict/result_lines.hpp"
#include "support/text/json_writer.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {

std::string counts_json(std::span<const Tally> tallies) {
    using text::JsonObject;
    const auto key_of = [](std::string_view words) {
        std::string key(words);
        std::ranges::replace(key, ' ', '_');
        return key;
    };
    std::uint64_t runs = 0;
    Duration simulated;
    for (const Tally& tally : tallies) {
        runs += tally.runs();
        simulated += tally.simulated();
    }
    JsonObject injected;
    for (const FiredFaults& fired : fired_faults(tallies))
        injected.number(key_of(fired.many), fired.count);
    JsonObject json;
    json.number("runs", runs).number("simulated_ns", simulated.ns).raw("injected", injected.str());

    // A zero would be wrong for runs that have counted nothing.
    const Effects effects = effects_of(tallies);
    const bool is_known = effects[Effect::Runs] > 0;
    for (const auto& [key, effect] : {std::pair{"leader_failovers", Effect::Failovers},
                                      {"grants", Effect::Grants},
                                      {"late_writes_refused", Effect::LateWritesRefused},
                                      {"leases_lost", Effect::LeasesLost},
                                      {"runs_beyond_drift_bound", Effect::RunsBeyondDriftBound},
                                      {"runs_with_damaged_disk", Effect::RunsWithDamagedDisk}})
        json.raw(key, is_known ? std::to_string(effects[effect]) : "null");
    const auto risk = [&](const Effects& of_runs, Effect which) {
        return runs_at_risk(effects, which) ? std::to_string(of_runs[which]) : "null";
    };
    json.raw("runs_with_late_write", risk(effects, Effect::RunsWithLateWrite))
        .raw("runs_with_grant_at_risk", risk(effects, Effect::RunsWithGrantAtRisk));

    std::vector<std::string> harms;
    for (const Harm& harm : harms_of(tallies))
        harms.push_back(JsonObject().number("runs", harm.runs).text("harm", harm.words).str());
    json.raw("failed", "[" + joined(harms, ",") + "]");

    JsonObject promises;
    for (const properties::PromiseId id : counted_promises) {
        const PromiseCounts counts = promise_counts(tallies, id);
        JsonObject one;
        one.text("result", word_for(counts.result(), "not tested"))
            .number("held", counts[PromiseResult::Held])
            .number("held_beyond_drift_bound", counts.of_held[Effect::RunsBeyondDriftBound])
            .number("grants", counts.of_held[Effect::Grants])
            .number("late_writes_refused", counts.of_held[Effect::LateWritesRefused])
            .number("broken", counts[PromiseResult::Broken])
            .number("excused", counts[PromiseResult::Excused]);
        if (id == properties::PromiseId::ExclusionUnderFencing)
            one.raw("fencing_had_to_act", risk(counts.of_held, Effect::RunsWithLateWrite));
        if (id == properties::PromiseId::NoLostGrant)
            one.raw("grant_at_risk", risk(counts.of_held, Effect::RunsWithGrantAtRisk));
        promises.raw(key_of(properties::named_promise(id).words), one.str());
    }
    const bool has_promises = is_known || std::ranges::any_of(tallies, &Tally::has_adversary);
    return json.raw("promises", has_promises ? promises.str() : "null").str();
}

}  // namespace lockstep::harness
