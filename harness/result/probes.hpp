#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

/// Lists the probes of the core (core/base/probe.hpp), and tells when a run reaches one.
namespace lockstep::harness {

struct Probe {
    std::string file;
    int line = 0;
    std::string text;
    std::uint64_t runs = 0;  ///< that have reached it
    bool is_new = false;     ///< the change has added or edited it
};

/// Returns all probes of this program, without runs. Worker processes have the same order.
const std::vector<Probe>& declared_probes();

/// While this object lives, it alone hears of the probes that this thread reaches.
class ProbeListener {
public:
    /// `hear` gets a place in declared_probes().
    explicit ProbeListener(std::function<void(std::size_t)> its_hear);
    ProbeListener(const ProbeListener&) = delete;
    ProbeListener& operator=(const ProbeListener&) = delete;
    ProbeListener(ProbeListener&&) = delete;
    ProbeListener& operator=(ProbeListener&&) = delete;
    ~ProbeListener();

    const std::function<void(std::size_t)> hear;

private:
    const ProbeListener* outer_;
};

}  // namespace lockstep::harness
