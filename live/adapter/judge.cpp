#include "live/adapter/judge.hpp"

#include "live/adapter/beliefs.hpp"
#include <fmt/core.h>

#include <algorithm>

namespace lockstep::adapter {
namespace {

/// A client whose last confirmation is more recent than this counts as still confirming.
constexpr Duration still_confirming = milliseconds(500);

/// Judges a hold that was confirmed at `last`, although `next` had been granted before.
Verdict overlap(const Trace& trace, const Setup& setup, const Hold& hold, const Hold& next,
                Time last) {
    const Fault* const fault =
        Beliefs(trace, setup).fault_of(hold.client, hold.granted, next.granted);
    if (fault == nullptr)
        return {Outcome::TwoHolders,
                fmt::format(
                    fmt::runtime(setup.is_wrapper
                                     ? "two jobs at once: {} started its job while that of {} ran"
                                     : "{} was granted the lock while {} held it"),
                    client_name(next.client), client_name(hold.client))};
    const bool paused = fault->kind == Fault::Kind::Pause;
    const Time since = paused ? std::min(fault->to, last) : next.granted;
    const auto after = [&](Time time) {
        return fmt::format("{} after {}", rough_text({time - since}),
                           paused ? "its pause" : "the next grant");
    };
    const std::string job = setup.is_wrapper ? "the job goes on: " : "";
    const Time end = std::min(hold.ended, trace.end);
    const bool until_end = last + still_confirming.ns + trace.stall.ns > end;
    const bool stopped = hold.ending == Hold::Ending::Told || hold.ending == Hold::Ending::Died;
    if (!stopped && !hold.is_in_doubt)
        return {Outcome::NeverTold, job + "still not told " + after(until_end ? end : last)};
    const bool is_cut = fault->kind == Fault::Kind::Cut;
    if ((is_cut || fault->kind == Fault::Kind::Delay) && end > fault->to &&
        last > fault->to - still_confirming.ns)
        return {Outcome::ToldLate,
                fmt::format("{}still not told {}; told only when the {} had ended", job,
                            after(fault->to), is_cut ? "cut" : "delay")};
    if (!until_end) return {Outcome::ToldLate, "still confirmed the lock " + after(last)};
    return {Outcome::ToldLate,
            (hold.ending == Hold::Ending::Told ? "told " : "crashed ") + after(end)};
}

/// Looks whether an undisturbed holder lost its lock when the stale release arrived.
Verdict harm_of_stale_release(const Trace& trace, const Setup& setup) {
    const Beliefs beliefs(trace, setup);
    for (const Hold& hold : trace.holds) {
        if (hold.granted > trace.stale_release || hold.ended < trace.stale_release ||
            beliefs.fault_of(hold.client, hold.asked, never) != nullptr)
            continue;
        const Hold* const next = beliefs.successor(hold);
        const bool overtaken = next != nullptr && next->granted < hold.ended;
        if (!overtaken && hold.ending != Hold::Ending::Told) continue;
        const Time lost = overtaken ? next->granted : hold.ended;
        // A library that does not renew loses its lock after one lease anyway.
        const Duration age{lost - hold.granted};
        if (lost < trace.stale_release || (age > setup.ttl * 4 / 5 && age < setup.lease * 6 / 5))
            continue;
        // If the lock had been deleted, the client that waits for it would have got it soon.
        if (!overtaken && next != nullptr &&
            Duration{next->granted - trace.stale_release} > setup.ttl * 4 / 5)
            return {Outcome::LostWithoutNeed,
                    fmt::format("{} lost the lock after {}, although the lock stayed taken",
                                client_name(hold.client), rough_text(age))};
        return {Outcome::ReleasedAnothers,
                fmt::format("{} lost the lock {} after the late release of {}",
                            client_name(hold.client), rough_text({lost - trace.stale_release}),
                            client_name(trace.holds.front().client))};
    }
    return {};
}

}  // namespace

Verdict judge_holds(const Trace& trace, const Setup& setup) {
    const Beliefs beliefs(trace, setup);
    Verdict verdict;
    if (trace.stale_release != never) verdict = harm_of_stale_release(trace, setup);
    for (const Hold& hold : trace.holds) {
        const Hold* const next = beliefs.successor(hold);
        const std::vector<Call> checks = beliefs.counted(hold);
        if (next != nullptr && !checks.empty() && checks.back().asked > next->granted)
            verdict.add(overlap(trace, setup, hold, *next, checks.back().asked));
    }
    return verdict;
}

std::string fate_of_first_holder(const Trace& trace, const Setup& setup) {
    if (trace.holds.empty() || trace.faults.empty()) return "";
    const Hold& hold = trace.holds.front();
    const Fault& fault = trace.faults.front();
    const Hold* const next = Beliefs(trace, setup).successor(hold);
    const bool told = hold.ending == Hold::Ending::Told;
    if (next == nullptr || hold.ended < next->granted)
        return !told ? "kept the lock"
               : next == nullptr || fault.kind != Fault::Kind::Cut
                   ? fmt::format("told {} after the fault began",
                                 rough_text({hold.ended - fault.from}))
                   : fmt::format("told {} before the next grant",
                                 rough_text({next->granted - hold.ended}));
    const bool believed =
        !hold.confirmations.empty() && hold.confirmations.back().asked > next->granted;
    if (told && fault.kind == Fault::Kind::Pause)
        return fmt::format("told {} after its pause{}", rough_text({hold.ended - fault.to}),
                           believed ? "; only fencing covers that time" : "");
    if (told && believed)
        return fmt::format("told {} after the next grant; only fencing covers that time",
                           rough_text({hold.ended - next->granted}));
    return "did not confirm the lock after the next grant";
}

}  // namespace lockstep::adapter
