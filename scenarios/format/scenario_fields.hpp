#pragma once

#include "scenarios/format/scenario.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Reads and writes every value of a scenario by its key. Files, `--set` and expectations use the
/// same keys and the same spelling. One table serves reading, writing and overriding.
namespace lockstep::scenario {

/// Returns a value as it is written, without quotes.
std::string text_of(Duration d);              ///< `15s`, `250ms`; `forever` for Duration::max()
std::string text_of(const DurationRange& r);  ///< `2s..5s`, or one duration
std::string text_of(const CountRange& r);     ///< `5..1000`, or one number
std::string text_of(Ppm p);                   ///< `1%`, `0.02%`
std::string text_of(Fencing f);

/// The type of a value in a file: a number, a boolean, a string, or an array of strings.
enum class Shape : std::uint8_t { Number, Boolean, Text, List };

struct Field {
    std::string key;  ///< such as `lease.ttl` or `fault[1].for`
    Shape shape;
    std::string value;  ///< a list's elements are separated by commas
};

/// Returns all values of the scenario, including defaults, in the order in which they are written.
std::vector<Field> fields(const Scenario& scenario);
std::vector<Field> fault_fields(const sim::Fault& fault);         ///< keys without `fault[1].`
std::vector<Field> operation_fields(const Operation& operation);  ///< likewise; no defaults

/// A key that a fault of this kind must have, in addition to `kind` and `aim`.
struct NeededKey {
    const char* name;
    const char* what;  ///< what is expected, such as "a duration"
};
std::vector<NeededKey> needed_fault_keys(sim::FaultKind kind);

/// Returns an error if the key has no effect on faults of this kind. `key` comes without
/// `fault[1].`.
std::optional<std::string> stray_fault_key(const sim::Fault& fault, std::string_view key);

/// Returns the value of one key, or std::nullopt if the key does not exist.
std::optional<std::string> value_of(const Scenario& scenario, std::string_view key);

/// Sets one key from its text. The error says what was found and what was expected. For an unknown
/// key, the error suggests the most similar key and lists the keys of the same table. `shape` is
/// the type that the value had in its file, if known. This function checks single values. `check`
/// checks whether they fit together.
std::optional<std::string> set_value(Scenario& scenario, std::string_view key,
                                     std::string_view text,
                                     std::optional<Shape> shape = std::nullopt);

/// Returns the message for an error in a scenario to which these settings were applied.
Error about_sets(const std::vector<std::string>& settings, const Objection& objection);
/// Applies settings `KEY=VALUE`, as given to --set, in their order. Checks the whole scenario after
/// the last one. If there is an error, the scenario does not change.
Result<void> apply_sets(Scenario& scenario, const std::vector<std::string>& settings);

/// Returns the expected violations whose condition the scenario meets.
std::vector<std::string> expected_violations(const Scenario& scenario);
/// The same for the properties that are expected to hold.
std::vector<std::string> expected_to_hold(const Scenario& scenario);

/// True for letters, a dash and a number, such as `FENCE-2`.
bool is_property_id(std::string_view id);

/// Returns the most similar candidate, or an empty string if none is similar.
std::string nearest(std::string_view name, const std::vector<std::string>& candidates);
/// Returns the end of an error message: "; did you mean lease.ttl?", or "." if nothing is similar.
std::string did_you_mean(std::string_view name, const std::vector<std::string>& candidates);

}  // namespace lockstep::scenario
