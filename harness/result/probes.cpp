#include "harness/result/probes.hpp"

#include "core/base/probe.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {
namespace {

/// Probes declare themselves before main(), perhaps before the variables of this file exist.
std::vector<Probe>& probe_list() {
    static std::vector<Probe> all;
    return all;
}

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables): the core passes no context
constinit thread_local const ProbeListener* probe_listener = nullptr;

}  // namespace

const std::vector<Probe>& declared_probes() {
    return probe_list();
}

ProbeListener::ProbeListener(std::function<void(std::size_t)> its_hear)
    : hear(std::move(its_hear)), outer_(std::exchange(probe_listener, this)) {}

ProbeListener::~ProbeListener() {
    probe_listener = outer_;
}

}  // namespace lockstep::harness

/// Each instance of a template declares its probes again. So does each file that script/gate has
/// compiled a second time.
unsigned lockstep_probe_declare(const char* file, int line, const char* text) {
    using lockstep::harness::Probe;
    std::vector<Probe>& all = lockstep::harness::probe_list();
    auto same = std::ranges::find_if(all, [=](const Probe& one) {
        return one.line == line && one.file == file && one.text == text;
    });
    if (same == all.end()) same = all.insert(same, {file, line, text});
    return static_cast<unsigned>(same - all.begin()) + 1;
}

void lockstep_probe_reach(unsigned number) {
    if (const auto* listener = lockstep::harness::probe_listener) listener->hear(number - 1);
}
