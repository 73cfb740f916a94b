#include "tools/repro/migrations/checksums.hpp"

#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/versions.hpp"
#include "tools/repro/checksum.hpp"

namespace lockstep::repro {

bool has_former_checksum(std::string_view text, const scenario::Scenario& written,
                         std::uint64_t checksum) {
    if (!written.repro || !scenario::is_up_to(written.repro->version, "0.2.0")) return false;
    // The checksum of 0.1.0 covered the labels of the faults, and not the seed.
    const bool is_first = scenario::is_up_to(written.repro->version, "0.1.0");
    const std::uint64_t seed = written.repro->seed;
    const auto fits = [&](std::string_view layout) {
        return (is_first ? hash_of_values(layout, true) : repro_checksum(layout, seed)) == checksum;
    };
    // The file may only have been formatted in another way. These releases wrote no [defaults].
    return fits(text) || fits(scenario::to_toml(written));
}

}  // namespace lockstep::repro
