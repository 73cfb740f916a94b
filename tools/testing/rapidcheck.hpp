#pragma once

#include "tools/testing/testing.hpp"

#include <rapidcheck.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

/// RapidCheck generators for Test::with. Installed as <lockstep/rapidcheck.hpp>.
namespace lockstep::gen {

/// Draws from the whole range, also in RapidCheck's first, small cases. Shrinks towards `least`.
inline rc::Gen<std::int64_t> between(std::int64_t least, std::int64_t most) {
    return rc::gen::resize(rc::kNominalSize, rc::gen::inRange(least, most + 1));
}

/// A smaller seed gives no simpler run, so a seed does not shrink.
inline rc::Gen<std::uint64_t> seed() {
    return rc::gen::noShrink(rc::gen::cast<std::uint64_t>(between(1, 1'000'000'000)));
}

inline rc::Gen<Changes> cluster(int least_servers = 1, int most_servers = 5) {
    return rc::gen::map(between(least_servers, most_servers), [](std::int64_t servers) {
        return Changes{{"cluster.servers=" + std::to_string(servers)}, {}};
    });
}

/// A lease that is renewed three to six times in its length.
inline rc::Gen<Changes> lease(std::chrono::milliseconds shortest = std::chrono::seconds(2),
                              std::chrono::milliseconds longest = std::chrono::seconds(10)) {
    return rc::gen::apply(
        [](std::int64_t ms, std::int64_t renewals) {
            return Changes{{"lease.ttl=" + std::to_string(ms) + "ms",
                            "lease.renew_every=" + std::to_string(ms / renewals) + "ms"},
                           {}};
        },
        between(shortest.count(), longest.count()), between(3, 6));
}

/// One fault that hits one of `aims`, or stalls the work of the holder. It is over before `end`.
inline rc::Gen<std::string> fault(const std::vector<std::string>& aims, std::chrono::seconds end) {
    static constexpr std::array kinds{"pause",
                                      "cut",
                                      "crash-kill",
                                      "crash-power",
                                      "pause when.point=before-write",
                                      "delay extra=300ms",
                                      "loss chance=30%",
                                      "disk-stall",
                                      "stall-fiber strand=0",
                                      "stall-fiber strand=1 aim=holder",
                                      "clock-step step=30s"};
    const std::int64_t half_ms = end.count() * 500;
    return rc::gen::apply(
        [aims](std::int64_t kind, std::int64_t aim, std::int64_t at, std::int64_t lasts) {
            std::string keys = std::string("kind=") + kinds.at(static_cast<std::size_t>(kind));
            if (keys.find(" aim=") == std::string::npos)
                keys += " aim=" + aims.at(static_cast<std::size_t>(aim));
            return keys + " at=" + std::to_string(at) + "ms for=" + std::to_string(lasts) + "ms";
        },
        between(0, std::ssize(kinds) - 1), between(0, std::ssize(aims) - 1), between(0, half_ms),
        between(1, half_ms));
}

/// Up to 12 such faults. They shrink to fewer, earlier and shorter ones.
inline rc::Gen<Changes> faults(const std::vector<std::string>& aims = {"holder", "any-client",
                                                                       "any-server"},
                               std::chrono::seconds end = std::chrono::seconds(30)) {
    auto list = rc::gen::resize(12, rc::gen::container<std::vector<std::string>>(fault(aims, end)));
    return rc::gen::map(std::move(list), [](std::vector<std::string> drawn) {
        return Changes{{}, std::move(drawn)};
    });
}

/// Fails the property with Lockstep's report. Discards a case that did not exercise the promise.
/// RapidCheck fails a property if it must discard too many.
inline void require(const Runs& runs, const Promise& promise) {
    const CheckResult result = runs.check(promise);
    if (result.kind() == CheckResult::Kind::NotExercised) RC_DISCARD(result.text());
    if (!result) RC_FAIL(result.text());
}

}  // namespace lockstep::gen
