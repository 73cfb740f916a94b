#pragma once

#include "core/base/prng.hpp"
#include "scenarios/format/scenario.hpp"

#include <rapidcheck.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace lockstep::rapid {

/// A scenario of the catalogue's shape with drawn sizes, workload and a swarm of faults. What fails
/// is shrunk by repro::simpler: the one definition of what is simpler.
rc::Gen<scenario::Scenario> scenarios();

/// A scenario as a user writes it: keys such as `fault[1].for`, with their values in TOML.
struct ScenarioFile {
    std::map<std::string, std::string> values;

    std::string text() const;
};

/// Generates random scenario files, many of them invalid. It takes the keys from the program's own
/// tables, and asks the parser which values each key accepts. So new keys are covered
/// automatically, unless their values are free text.
class FileDrawer {
public:
    explicit FileDrawer(std::uint64_t seed) : luck_(seed) {}

    ScenarioFile draw();
    /// Draws a file in which a promise is at stake: leases are short, and faults hit holders,
    /// waiters and leaders for longer than a lease. draw() seldom hits such a combination.
    ScenarioFile draw_risky();
    /// Draws a new value for `key`, for example after the parser rejected the old value. Does
    /// nothing if the key is unknown.
    void redraw(ScenarioFile& file, const std::string& key);
    /// Adds an early fault that breaks an assumption, and is too weak to do harm.
    void add_harmless_break(ScenarioFile& file);

private:
    void add_fault(ScenarioFile& file, const std::string& table);
    void add_operation(ScenarioFile& file, const std::string& table);
    void add_risky_settings(ScenarioFile& file);
    void add_risky_fault(ScenarioFile& file, const std::string& table, std::uint64_t at_ms);

    Prng luck_;
};

/// Returns every scenario key, plus "key=value" for each value of an enum key. Examples:
/// "cluster.message_cost", "fault[].kind=swizzle", "redis service_settings.renewal=none".
std::set<std::string> table_entries();
/// Returns the keys and enum values that the file uses, in the format of table_entries().
std::set<std::string> entries_in(const ScenarioFile& file);

}  // namespace lockstep::rapid
