#pragma once

#include "core/base/prng.hpp"
#include "scenarios/scenario.hpp"

#include <rapidcheck.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace lockstep::rapid {

/// A scenario of the catalogue's shape with drawn sizes, workload and a swarm of faults. What fails
/// is shrunk by harness::simpler: the one definition of what is simpler.
rc::Gen<scenario::Scenario> scenarios();

/// A scenario as a user writes it: keys such as `fault[1].for`, with their values in TOML.
struct ScenarioFile {
    std::map<std::string, std::string> values;

    std::string text() const;
};

/// Draws files from the program's own tables of settings, services, faults, aims and triggers. It
/// learns what a key takes by asking the reader, so a new key needs no edit here, unless it takes
/// any text. The reader refuses many of the files.
class FileDrawer {
public:
    explicit FileDrawer(std::uint64_t seed) : luck_(seed) {}

    ScenarioFile draw();
    /// Gives the key a new value, as a user would after a refusal. Does nothing if it is unknown.
    void redraw(ScenarioFile& file, const std::string& key);

private:
    void add_fault(ScenarioFile& file, const std::string& table);
    void add_operation(ScenarioFile& file, const std::string& table);

    Prng luck_;
};

/// Returns what the tables have: each key, and `key=word` for each kind, aim and other choice.
/// Faults are called `fault[]`, and the settings of a service have its name in front.
std::set<std::string> table_entries();
/// Returns the entries that the file uses, in the same form.
std::set<std::string> entries_in(const ScenarioFile& file);

}  // namespace lockstep::rapid
