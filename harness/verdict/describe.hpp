#pragma once

#include "core/base/format.hpp"
#include "harness/run.hpp"
#include "sim/fault_parts.hpp"
#include "support/text/text.hpp"

#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace lockstep::harness {

/// Translates the numbers in a run's events into names. Keeps references to the outcome and the
/// plan, so both must outlive this object.
class Names {
public:
    Names(const Outcome& outcome, const sim::FaultPlan& plan) : outcome_(outcome), plan_(plan) {}

    std::string process(sim::ProcessId id) const;  ///< "n1", "worker-a.2"; "world" for no process
    std::string lock(LockId id) const;
    std::string servers(events::ServerSet set) const;  ///< "n1, n3"
    std::string point(std::uint32_t point) const;
    /// False if the lock has no tokens, or if a row compares versions in their place.
    bool shows_tokens() const {
        return outcome_.traits.has_tokens &&
               outcome_.traits.resource != scenario::ResourceKind::Row;
    }
    /// Returns ", token 3", or nothing if the story shows no tokens.
    std::string token(FencingToken token, std::string_view before = ", ",
                      std::string_view after = "") const;
    /// Like sim::parts_of(), in constant time.
    sim::FaultParts parts_of(std::uint32_t position) const;
    std::string fault(std::uint32_t position) const;  ///< the label of the fault
    /// Says what the fault did, for a story. Names the process that it hit, if that is given, in
    /// place of its role. Leaves out the trigger.
    std::string fault_at(std::uint32_t position, sim::ProcessId hit) const;
    /// Maps the plan index of each started fault to the process that the fault hit. fault_at()
    /// needs this map to name all processes of a partition. The overload without `hits` builds the
    /// map from the run's log.
    using Hits = std::map<std::uint32_t, sim::ProcessId>;
    std::string fault_at(std::uint32_t position, sim::ProcessId hit, const Hits& hits) const;
    /// Returns a likely reason why the fault had no effect.
    std::string_view why_missed(std::uint32_t position) const;

private:
    const Outcome& outcome_;
    const sim::FaultPlan& plan_;
    mutable std::vector<sim::FaultParts> parts_;
};

/// Returns "5% slow" for -50,000 parts per million.
std::string rate_words(std::int64_t ppm);

namespace detail {

inline std::string_view spelled(sim::CrashKind v) {
    return v == sim::CrashKind::Kill ? "kill" : "power";
}
inline std::string_view spelled(sim::ClockMode v) {
    return v == sim::ClockMode::Runs ? "runs" : "frozen";
}
inline std::string_view spelled(sim::Assumption v) {
    return properties::to_string(v);
}
inline std::string_view spelled(sim::ProcessKind v) {
    return properties::to_string(v);
}
template <class E>
std::string_view spelled(E v) {
    return events::to_string(v);
}

}  // namespace detail

/// Formats the value of an event's field. The field's type and name decide the format.
template <class T>
std::string field_text(const Names& names, std::string_view field, const T& value) {
    if constexpr (std::is_same_v<T, bool>) {
        return value ? "yes" : "no";
    } else if constexpr (std::is_same_v<T, LockId>) {
        return names.lock(value);
    } else if constexpr (std::is_same_v<T, NodeId>) {
        return value ? names.process(value) : "nobody";
    } else if constexpr (std::is_same_v<T, events::ServerSet>) {
        return "[" + names.servers(value) + "]";
    } else if constexpr (std::is_same_v<T, Duration>) {
        return value == Duration::max() ? "unlimited" : text::span_text(value);
    } else if constexpr (std::is_same_v<T, LocalTime>) {
        return value == LocalTime::never() ? "never" : text::seconds_text(value.ns);
    } else if constexpr (std::is_enum_v<T>) {
        return std::string(detail::spelled(value));
    } else if constexpr (requires { value.value; }) {
        return std::to_string(value.value);
    } else {
        if (field == "point") return names.point(static_cast<std::uint32_t>(value));
        if (field.ends_with("hash")) return fmt::format("{:016x}", value);
        return std::to_string(value);
    }
}

/// Formats the event with all its fields: "granted lock=job session=5 seq=1 token=33".
std::string describe(const Names& names, const events::Event& event);
std::string describe(const Names& names, const sim::WorldEvent& event);

}  // namespace lockstep::harness
