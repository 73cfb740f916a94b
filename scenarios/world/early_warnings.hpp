#pragma once

#include "scenarios/world/recorder.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace lockstep::world {

/// The objections of always_audited() are *early warnings*: they come before the harm, which other
/// checks report. A warning gives way to such a report, so a stored failure keeps its fingerprint.
inline bool is_early_warning(std::string_view promise) {
    constexpr auto promises = std::to_array<std::string_view>(
        {"backup-covers-leases", "damaged-log-is-refused", "deadline-within-hold",
         "deadline-within-lease", "old-reply-changes-nothing", "refused-log-is-unchanged",
         "restore-is-quiet"});
    return std::ranges::count(promises, promise) > 0;
}

inline bool has_early_warning(const Recorder& recorder, Judge judge) {
    return judge != Judge::Own && is_early_warning(recorder.findings(judge).promise);
}

/// True if the judge has an objection that no later one replaces.
inline bool has_final_objection(const Recorder& recorder, Judge judge) {
    return recorder.findings(judge).violations > 0 && !has_early_warning(recorder, judge);
}

}  // namespace lockstep::world
