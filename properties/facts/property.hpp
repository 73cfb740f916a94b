#pragma once

#include "properties/facts/mentions.hpp"
#include "sim/types.hpp"
#include "sim/world_events.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {
class Reader;
}

/// The promises of a lock service, which are checked over the events of a run. A property sees only
/// events, never the state of a process.
namespace lockstep::properties {

using sim::Assumption;

/// Reports have this order. Put a new property next to the others of its family.
enum class PropertyId : std::uint8_t {
    Raft1,
    Raft2,
    Raft3,
    Raft4,
    Raft5,
    Raft6,
    Raft7,
    Raft8,
    Raft9,
    Lock1,
    Lock2,
    Lock3,
    Lock4,
    Lock5,
    Lock6,
    Grant1,
    Grant2,
    Act1,
    Keep1,
    Fence1,
    Fence2,
    Belief1,
    Wake1,
    Wake2,
    Quorum1,
    Avail1,
    Avail2,
    Avail3,
    Avail4,
    Live1,
    Live2,
    Live3,
    Live4,
    Live5,
    Time1,
    Time2,
    Time3,
    Time4,
    Time5,
    Time6,
    Time7,
    Time8,
    Cost1,
    Cost2,
    Cost3,
    Cost4,
    Cost5,
    Lin1,
    Audit1,
    Http1,
    Own1,
};
inline constexpr std::size_t property_count = static_cast<std::size_t>(PropertyId::Own1) + 1;

/// False if an audit or the tested service checks the property, and reports its violations itself.
constexpr bool judged_by_events(PropertyId id) {
    return id != PropertyId::Audit1 && id != PropertyId::Http1 && id != PropertyId::Own1;
}

/// An assumption about one kind of process. After it is broken, a property that needs it promises
/// nothing.
struct Need {
    Assumption assumption;
    sim::ProcessKind kind;
    constexpr bool operator==(const Need&) const = default;
};

/// The fixed description of a property. It is the same for all runs.
struct Description {
    PropertyId id;
    std::string_view code;     ///< "RAFT-1", as in scenarios and output
    std::string_view name;     ///< "ElectionSafety"
    std::string_view promise;  ///< one sentence
    std::array<Need, 4> needs;
    std::size_t need_count;
};

const Description& describe(PropertyId id);
/// All properties, in the order of PropertyId.
std::array<PropertyId, property_count> all_properties();
/// Returns the property with this code, for example "RAFT-1". Returns std::nullopt if there is
/// none.
std::optional<PropertyId> property_of(std::string_view code);

inline std::string_view code_of(PropertyId id) {
    return describe(id).code;
}

/// Simulated time and process of an event, and its position in the event stream of the run. The
/// ordinal grows with each event, so it tells events of the same instant apart.
struct Stamp {
    sim::SimTime at;
    sim::ProcessId process;
    std::uint64_t ordinal = 0;
};

/// Hands over an earlier event that the violating one contradicts. Each story shows it.
inline void cite(const Stamp& witness) {
    cite(Witness(witness.ordinal));
}

struct GroupStamp : Stamp {
    static constexpr std::uint32_t no_group = UINT32_MAX;
    std::uint32_t group = no_group;  ///< the Raft group, if the event concerns a single one
};

enum class Verdict : std::uint8_t {
    Held,
    Violated,
    Excused,       ///< violated, but only within the span of an excuse
    NotExercised,  ///< the run gave the property nothing to check
};

enum class ExcuseId : std::uint8_t;  // properties/facts/excuses.hpp

/// A row of the table of excuses applies in this part of a run.
struct Excuse {
    ExcuseId id = {};
    std::optional<PropertyId> only = {};  ///< absent: all properties of the row
    Stamp from = {};
    sim::SimTime to = sim::SimTime::never();
};

struct Violation {
    PropertyId id;
    sim::SimTime at;
    std::uint64_t ordinal = 0;
    std::string evidence;            ///< one sentence for people, with names
    std::optional<Need> excused_by;  ///< the broken assumption, if it excuses the violation
    /// Tells the violations of one property apart: "lost-update". Users store it as a part of
    /// fingerprints, so it never changes. Empty in results that version 0.1.0 stored.
    std::string kind = {};
    /// The Raft group, in a run with shards. Results do not store it.
    std::optional<std::uint32_t> group = {};
    /// Empty if the evidence is only text. Results do not store it.
    Mentions mentions = {};
    /// The row that covers the violation. With `excused_by`, it is the row of that assumption.
    std::optional<ExcuseId> excuse = {};
    /// Later violations of this kind were only counted. Results do not store it.
    bool stands_for_more = false;
    /// It only announces or repeats another failure of its run, and so adds no fingerprint.
    bool gives_way = false;
    /// See KindTraits::is_early_warning. Results do not store it.
    bool is_early_warning = false;
    /// That of its stamp. Results do not store it.
    sim::ProcessId process = {};

    bool is_excused() const { return excused_by || excuse; }
};

class Ledger;
struct Circumstances;
struct Report;

/// Reads back the verdict that decide() gave in a stored run.
void read_stored_verdict(Reader& in, Report& report);

/// Everybody can read this verdict. Only decide() and the reader of stored results can set it.
class GivenVerdict {
public:
    GivenVerdict() = default;
    ~GivenVerdict() = default;
    operator Verdict() const { return value_; }  // NOLINT(*-explicit-*)

private:
    friend Report;
    friend std::vector<Report> decide(const Ledger& ledger, const Circumstances& circumstances);
    friend void read_stored_verdict(Reader& in, Report& report);
    GivenVerdict(const GivenVerdict&) = default;
    GivenVerdict& operator=(const GivenVerdict&) = default;

    Verdict value_ = Verdict::NotExercised;
};

/// What became of one property in one run.
struct Report {
    PropertyId id;
    GivenVerdict verdict = {};
    std::optional<Violation> first;  ///< the first one without an excuse, or else the first one
    std::uint64_t violations = 0;    ///< number of violations, including the first
    std::uint64_t checks = 0;        ///< how often the property really compared something
    std::vector<Need> needs;
    /// An assumption that the property needs was broken during the run. From then on, its checks
    /// prove nothing.
    bool excusable = false;
    bool forgone = false;                     ///< the checker could not judge all that the run did
    std::optional<ExcuseId> not_judged = {};  ///< why the property does not apply to the run
    std::vector<Violation> others = {};       ///< results do not store these
    /// What checkers have recorded although the property does not apply. It counts for nothing.
    /// Results do not store it.
    std::vector<Violation> unjudged = {};
};

/// The spelling in scenarios and output: "held", "disk-honest", "server".
std::string_view to_string(Verdict);
std::string_view to_string(Assumption);
std::string_view to_string(sim::ProcessKind);

}  // namespace lockstep::properties
