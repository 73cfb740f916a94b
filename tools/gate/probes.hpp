#pragma once

#include "harness/result/probes.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::harness {
struct ResultLine;
}  // namespace lockstep::harness

/// Counts the runs that reach each probe of the core.
namespace lockstep::gate {

/// Notes the probes that this thread reaches while the object lives.
class ProbeWatch {
public:
    /// Returns places in declared_probes().
    std::vector<std::size_t> reached() const;

private:
    mutable std::vector<bool> reached_ = std::vector<bool>(harness::declared_probes().size());
    harness::ProbeListener listener_{[this](std::size_t probe) { reached_.at(probe) = true; }};
};

/// A probe that the base lacks, as script/gate has found it in the source.
struct NewProbe {
    std::string file;
    int first_line = 0;
    int last_line = 0;
    std::string text;
};

/// Sets Probe::is_new, and sorts the probes by their places. Adds the new probes that the program
/// lacks, such as one in a template that nothing uses.
void mark_new_probes(std::vector<harness::Probe>& probes, const std::vector<NewProbe>& added);

/// Says how many runs have reached each new probe. With `names_unreached`, also names the other
/// probes that no run has reached.
std::vector<harness::ResultLine> probe_lines(const std::vector<harness::Probe>& probes,
                                             bool names_unreached);
/// Returns a sentence for each new probe that no run has reached.
std::vector<std::string> unreached_probes(const std::vector<harness::Probe>& probes);

}  // namespace lockstep::gate
