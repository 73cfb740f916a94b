#pragma once

#include "core/base/codec.hpp"
#include "harness/result/demand.hpp"
#include "properties/facts/property.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::harness {

/// How the records of a results file are encoded. All layouts can be read; only the last is
/// written. A change of the encoding needs a new layout, and a new version in the file's first
/// line.
enum class ResultsLayout : std::uint8_t {
    First,    ///< version 2 with plan epoch 2: has fewer properties, with other ids
    Second,   ///< version 2 with plan epoch 3: adds Demands::not_required
    Third,    ///< version 3: adds Violation::kind and Outcome::exercise
    Fourth,   ///< version 4: adds the properties AUDIT-1, HTTP-1 and OWN-1
    Fifth,    ///< version 5: adds Outcome::figures and Demands::held
    Sixth,    ///< version 6: adds Outcome::effects, takeovers and written_faults
    Seventh,  ///< version 7: adds the Effect counters from RunsWithRiskCounts onwards
    Eighth,   ///< version 8: adds the names of excuses, Report::forgone, Violation::gives_way
    ///< and Figures::without_work
    /// Version 9: adds one violation of each further kind of a property, ExplorationAbout::texts,
    /// and RunResult::breaks, stray_crash and is_of_adversary.
    Ninth,
    /// Version 10: adds Demands::list, RunResult::raised and shown, FaultCount::successors, the
    /// runs of further seeds, and the trials of faults.
    Tenth,
};
inline constexpr ResultsLayout current_layout = ResultsLayout::Tenth;

/// Writes a number for the property that stays the same when PropertyId gets more members.
void put_property(Writer& out, properties::PropertyId id);
/// Reads such a number. The reader fails if the layout has no property with this number.
properties::PropertyId get_property(Reader& in, ResultsLayout layout);

void put_demands(Writer& out, const std::vector<Demand>& demands);
std::vector<Demand> get_demands(Reader& in);

}  // namespace lockstep::harness
