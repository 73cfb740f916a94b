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

/// Generates random scenario files from the program's tables of settings, services, faults, aims
/// and triggers. It asks the scenario reader which values a key accepts, so only a new key with
/// free text needs an edit here. Many of the files are invalid.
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

/// Returns every known key, and `key=word` for each word that a key allows. Keys of faults begin
/// with `fault[]`, and settings of a service begin with the service's name.
std::set<std::string> table_entries();
/// Returns the entries that the file uses, in the same form.
std::set<std::string> entries_in(const ScenarioFile& file);

}  // namespace lockstep::rapid
