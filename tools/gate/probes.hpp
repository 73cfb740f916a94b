#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// Lists the probes of the core (core/base/probe.hpp), and tells which of them a run has reached.
namespace lockstep::harness {

struct ResultLine;

struct Probe {
    std::string file;
    int line = 0;
    std::string text;
    std::uint64_t runs = 0;  ///< that have reached it
    bool is_new = false;     ///< the change has added or edited it
};

/// Returns all probes of this program, without runs. Worker processes have the same order.
const std::vector<Probe>& declared_probes();

/// Notes the probes that this thread reaches while the object lives.
class ProbeWatch {
public:
    ProbeWatch();
    ProbeWatch(const ProbeWatch&) = delete;
    ProbeWatch& operator=(const ProbeWatch&) = delete;
    ~ProbeWatch();

    /// Returns places in declared_probes().
    std::vector<std::size_t> reached() const;

private:
    std::vector<bool> reached_;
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
void mark_new_probes(std::vector<Probe>& probes, const std::vector<NewProbe>& added);

/// Says how many runs have reached each new probe. With `names_unreached`, also names the other
/// probes that no run has reached.
std::vector<ResultLine> probe_lines(const std::vector<Probe>& probes, bool names_unreached);
/// Returns a sentence for each new probe that no run has reached.
std::vector<std::string> doubts_about_probes(const std::vector<Probe>& probes);

}  // namespace lockstep::harness
