#include "harness/verdict/exercise.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/result/effects.hpp"
#include "properties/facts/property_traits.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::harness {

bool expects_standstill(const Demands& demands) {
    return std::ranges::any_of(demands.violated, [](properties::PropertyId id) {
        return properties::traits_of(id).concern == properties::Concern::Liveness;
    });
}

namespace {

std::string in_runs(std::uint64_t count, const ExerciseTally& tally) {
    return tally.runs == 1
               ? ""
               : fmt::format(" in {} of {} runs", text::grouped(count), text::grouped(tally.runs));
}

std::string no_grant_text(const ExerciseTally& tally) {
    return "no worker ever got the lock" + in_runs(tally.no_grant, tally) +
           (tally.runs == 1 ? "" : fmt::format(" (first: seed {})", tally.no_grant_seed));
}

std::string standstill_text(const ExerciseTally& tally, bool violated) {
    // The gate makes only two runs of a slow scenario, and one may have no work by chance.
    if (tally.no_work > tally.no_grant && tally.no_work * 2 > tally.runs)
        return "no worker ever finished its work" + in_runs(tally.no_work, tally) +
               ", so no update could be lost. Check that the lock lasts longer than workload.hold";
    if (tally.idle == 0) return "";
    return fmt::format(
        "no work was done for {}{}{}, although enough servers were up ({}from {} s){}",
        tally.idle == 1 ? "" : "up to ", text::long_span_text(tally.extremes.idle),
        in_runs(tally.idle, tally),
        tally.runs == 1 ? "" : fmt::format("longest: seed {}, ", tally.idle_seed),
        text::seconds_text(tally.extremes.idle_from.ns),
        violated ? ""
                 : ". An idle holder is a failure with workload.must_survive = true, a long wait "
                   "with workload.served_within, and any such gap with workload.work_within");
}

std::string skipped_ticks_text(const ExerciseTally& tally) {
    if (tally.skipped_ticks == 0) return "";
    return fmt::format(
        "several ticks in a row were skipped{}: no job ran for {}{} beyond its period ({}from {} "
        "s). "
        "lease.ttl is longer than workload.period, so a lock that is not released blocks the next "
        "ticks. To make that a failure, set workload.work_within",
        in_runs(tally.skipped_ticks, tally), tally.skipped_ticks == 1 ? "" : "up to ",
        text::long_span_text(tally.longest_skip.length),
        tally.runs == 1 ? "" : fmt::format("longest: seed {}, ", tally.longest_skip.seed),
        text::seconds_text(tally.longest_skip.from.ns));
}

std::string too_short_text(Duration longest, const std::string& needed) {
    if (longest == Duration{})  // only listed faults are measured
        return fmt::format(
            "random faults end too early for a pause or cut to outlast the lease. To test a "
            "takeover, set run.faults_for to at least {}",
            needed);
    return fmt::format(
        "the longest pause or cut ended after {}, before another client could get the lock. To "
        "test a takeover, let it last at least {}",
        text::span_text(longest), needed);
}

}  // namespace

void ExerciseTally::add(const Outcome& outcome) {
    const Exercise& one = outcome.exercise;
    ++runs;
    if (one.no_grant && no_grant++ == 0) no_grant_seed = outcome.seed;
    if (one.no_work) ++no_work;
    if (one.idle > Duration{}) ++idle;
    if (one.idle > extremes.idle) {
        extremes.idle = one.idle;
        extremes.idle_from = one.idle_from;
        idle_seed = outcome.seed;
    }
    if (const auto& gap = outcome.figures.without_work;
        gap && outcome.effects[Effect::RunsWithSkippedTicks] > 0) {
        ++skipped_ticks;
        if (gap->length > longest_skip.length) longest_skip = *gap;
    }
    if (one.weakness == Weakness::None) return;
    if (weak++ == 0 || one.weakness < extremes.weakness) {
        extremes.weakness = one.weakness;
        extremes.found = one.found;
        extremes.needed = one.needed;
    } else if (one.weakness == extremes.weakness) {
        extremes.found = std::max(extremes.found, one.found);
        // One holder that outlasts the shortest outage is enough for a test.
        extremes.needed = one.weakness == Weakness::IdleOutage
                              ? std::min(extremes.needed, one.needed)
                              : std::max(extremes.needed, one.needed);
    }
}

std::string why_progress_is_inconclusive(const ExerciseTally& tally, const Demands& demands) {
    if (tally.no_grant == 0 || tally.no_grant * 2 < tally.runs || expects_standstill(demands))
        return "";
    return no_grant_text(tally) +
           ". Compare workload.wait_max and the client's timeouts with network.delay and "
           "disk.sync, and leave time without faults";
}

std::string weakness_text(const ExerciseTally& tally) {
    if (tally.weak < tally.runs) return "";
    const std::string found = text::span_text(tally.extremes.found);
    const std::string needed = text::span_text(tally.extremes.needed);
    switch (tally.extremes.weakness) {
        case Weakness::ShortWork:
            return fmt::format(
                "the holder finished its work before another client could get the lock. To test a "
                "takeover, let it work for more than {} (workload.hold)",
                needed);
        case Weakness::IdleOutage:
            return fmt::format(
                "no holder kept its lock through the outage of a server. To test whether the lock "
                "survives, let the holder work for more than {} (workload.hold)",
                needed);
        case Weakness::EarlyOutage:
            return "the outage of a server began before any worker had the lock. To test whether "
                   "the lock survives, let the fault begin at " +
                   needed + " or later";
        case Weakness::TooShort:
            return too_short_text(tally.extremes.found, needed);
        case Weakness::TooSmall:
            return fmt::format(
                "the largest clock step was {}, and ended no lease. Make it at least {}", found,
                needed);
        case Weakness::SmallDelay:
            return fmt::format(
                "the longest delay was {}, and ended no lease. To test a takeover, make it at "
                "least {}",
                found, needed);
        case Weakness::AllSilent:
            return "all clients were paused or cut off together, so none could take over. Set aim "
                   "= \"holder\"";
        case Weakness::NoSilence:
            return fmt::format(
                "the holder could always renew its lease. To test a takeover, also cut it off from "
                "the servers for at least {}",
                needed);
        case Weakness::MissedHolder:
            if (tally.extremes.found > Duration{})
                return "no write came late, so the lack of fencing did no harm. A long pause "
                       "between a check and its write loses an update. To test that, give a pause "
                       "when = { point = \"before-write\" }, and a run.faults_for that reaches "
                       "beyond the write. A cut drops the write after network.connection_timeout";
            return fmt::format(
                "no fault hit a client that held the lock. Set aim = \"holder\", and let the fault "
                "last at least {}",
                needed);
        case Weakness::NeverFired:
            return "no fault fired. Check the aim and the trigger of each fault";
        case Weakness::NoRival:
            return "no two workers wanted the same lock at the same time. Raise cluster.clients or "
                   "workload.hold";
        case Weakness::HarmlessRepeats:
            return "the endpoint ignores repeated calls, so it is safe without any lock. To test "
                   "whether a job runs twice, set resource.kind = \"mailer\"";
        case Weakness::None:
            break;
    }
    return "";
}

std::string exercise_warning(const ExerciseTally& tally, const Demands& demands, bool violated) {
    if (!why_progress_is_inconclusive(tally, demands).empty()) return "";
    std::vector<std::string> parts;
    if (!expects_standstill(demands)) {
        // Random faults leave a few runs without a grant, so warn only from a tenth of the runs on.
        if (tally.no_grant > 0 && tally.no_grant * 10 >= tally.runs)
            parts.push_back(no_grant_text(tally) + ", so only the other runs count");
        parts.push_back(standstill_text(tally, violated));
        if (!violated) parts.push_back(skipped_ticks_text(tally));
    }
    // Required marks say themselves what the faults must achieve.
    if (!violated && demands.required_marks.empty()) parts.push_back(weakness_text(tally));
    std::erase(parts, "");
    return joined(parts, "; ");
}

}  // namespace lockstep::harness
