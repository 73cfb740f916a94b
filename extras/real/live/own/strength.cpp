#include "extras/real/live/own/strength.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::real::live {

namespace {

Duration whole_milliseconds(Duration span) {
    return milliseconds((span.ns + 999'999) / 1'000'000);
}

/// The options of `live` take whole numbers only.
std::string option_value(Duration span) {
    const std::int64_t ms = span.ns / 1'000'000;
    return ms % 1'000 == 0 ? fmt::format("{}s", ms / 1'000) : fmt::format("{}ms", ms);
}

/// The lease must expire during the fault. A new leader may start it anew. After a holder's lease,
/// the service needs a moment to notice, and the next holder works for up to a quarter of a lease.
Duration shortest_fault(const TestOptions& options, Duration takeover) {
    const Duration lease = options.lock.ttl;
    return whole_milliseconds(lease +
                              (hits_client(options.aim) ? lease / 4 + seconds(1) : takeover));
}

/// A holder's renewal must arrive after its lease. A round trip to a server must take a lease.
Duration shortest_delay(const TestOptions& options) {
    const Duration lease = options.lock.ttl;
    return whole_milliseconds(hits_client(options.aim) ? lease + seconds(1) : lease / 2);
}

std::string why_too_weak(const TestResult& result, Duration takeover) {
    const TestOptions& options = result.options;
    const bool on_client = hits_client(options.aim);
    if (std::ranges::none_of(result.faults, &InjectedFault::hit_holder))
        return "no fault hit the holder";
    if (options.fault == FaultKind::CrashKill) return "";
    if (on_client && std::ranges::any_of(result.faults, [](const InjectedFault& fault) {
            return fault.hit_holder && fault.others_wrote;
        }))
        return "";
    const auto too_short = [&](const char* option, Duration found, Duration needed) {
        return fmt::format("a {} of {} is too short to test a lease of {}; use {} {} or more",
                           name_of(options.fault), text::span_text(found),
                           text::span_text(options.lock.ttl), option, option_value(needed));
    };
    if (const Duration needed = shortest_fault(options, takeover); options.fault_for < needed)
        return too_short("--fault-for", options.fault_for, needed);
    if (options.fault == FaultKind::Delay && options.extra < shortest_delay(options))
        return too_short("--extra", options.extra, shortest_delay(options));
    if (!on_client) return "";
    return "no other client got the lock and wrote during the fault; try --fault-for " +
           option_value(options.fault_for * 2);
}

}  // namespace

TestOptions with_strong_fault(TestOptions options, Duration takeover) {
    if (options.extra == Duration{})
        options.extra = std::max(milliseconds(500), shortest_delay(options));
    if (options.fault_for != Duration{}) return options;
    const Duration with_margin = whole_milliseconds(options.lock.ttl * 3 / 2 + seconds(2));
    // A server that returns quickly does the most harm: the leases that it forgot still run.
    options.fault_for =
        options.fault == FaultKind::CrashKill
            ? milliseconds(100)
            : std::max({seconds(5), with_margin, shortest_fault(options, takeover)});
    return options;
}

Duration longest_recovery(Duration lease) {
    // An elected leader stays for up to three leases, and an abandoned lease lasts for another.
    return lease * 4 + seconds(10);
}

std::string why_inconclusive(const TestResult& result, Duration takeover) {
    if (result.interrupted) return "the test was interrupted";
    if (result.store.writes == 0) return "no client got the lock and wrote";
    if (result.store.lost > 0) return "the store lost updates, but the history does not show how";
    if (result.report.of(properties::PropertyId::Lock1).state != history::State::Held)
        return "the lock never went from one client to another";
    if (result.events && !result.events->judges_locks())
        return "the servers' own events show no grant";
    if (!result.faults.empty() && !result.faults.back().recovered)
        return "no client got the lock and wrote after the last fault";
    if (result.last_idle > result.options.lock.ttl * 2 + takeover + seconds(2))
        return fmt::format("no client wrote in the last {} of the test",
                           text::span_text(result.last_idle));
    if (result.options.fault == FaultKind::None) return "";
    return result.faults.empty() ? "no fault was injected" : why_too_weak(result, takeover);
}

}  // namespace lockstep::real::live
