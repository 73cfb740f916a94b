#include "tools/gate/probes.hpp"

#include "core/base/format.hpp"
#include "core/base/probe.hpp"
#include "harness/verdict/result_lines.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <tuple>

namespace lockstep::harness {
namespace {

/// Probes declare themselves before main(), perhaps before the variables of this file exist.
std::vector<Probe>& probe_list() {
    static std::vector<Probe> all;
    return all;
}

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables): the core passes no context
constinit thread_local std::vector<bool>* watched_probes = nullptr;

auto probe_key(const Probe& probe) {
    return std::tie(probe.file, probe.line, probe.text);
}

std::string probe_name(const Probe& probe) {
    return fmt::format("\"{}\" ({}:{})", probe.text, probe.file, probe.line);
}

}  // namespace

const std::vector<Probe>& declared_probes() {
    return probe_list();
}

ProbeWatch::ProbeWatch() : reached_(probe_list().size()) {
    watched_probes = &reached_;
}

ProbeWatch::~ProbeWatch() {
    watched_probes = nullptr;
}

std::vector<std::size_t> ProbeWatch::reached() const {
    std::vector<std::size_t> places;
    for (std::size_t place = 0; place < reached_.size(); ++place)
        if (reached_[place]) places.push_back(place);
    return places;
}

void mark_new_probes(std::vector<Probe>& probes, const std::vector<NewProbe>& added) {
    for (const NewProbe& one : added) {
        bool is_declared = false;
        // If a probe has several lines, g++ names the first, and clang the last.
        for (Probe& probe : probes)
            if (probe.file == one.file && probe.line >= one.first_line &&
                probe.line <= one.last_line)
                is_declared = probe.is_new = true;
        if (!is_declared) probes.push_back({one.file, one.first_line, one.text, 0, true});
    }
    std::ranges::sort(probes, {}, probe_key);
}

std::vector<ResultLine> probe_lines(const std::vector<Probe>& probes, bool names_unreached) {
    std::vector<ResultLine> lines;
    if (names_unreached && !probes.empty())
        lines.push_back({"probes", fmt::format("the runs reached {} of {}",
                                               std::ssize(probes) -
                                                   std::ranges::count(probes, 0U, &Probe::runs),
                                               probes.size())});
    for (const Probe& probe : probes)
        if (probe.is_new || (names_unreached && probe.runs == 0))
            lines.push_back({"probes",
                             fmt::format("{} reached {}{}",
                                         probe.runs == 0 ? "no run" : counted(probe.runs, "run"),
                                         probe.is_new ? "the new probe " : "", probe_name(probe)),
                             probe.runs == 0 ? Tone::Warn : Tone::Plain});
    return lines;
}

std::vector<std::string> doubts_about_probes(const std::vector<Probe>& probes) {
    std::vector<std::string> all;
    for (const Probe& probe : probes)
        if (probe.is_new && probe.runs == 0)
            all.push_back(
                fmt::format("no run reached the new probe {}; add a scenario that reaches it to "
                            "scenarios/catalogue, or correct its condition",
                            probe_name(probe)));
    return all;
}

}  // namespace lockstep::harness

/// Each instance of a template declares its probes again. So does each file that script/gate has
/// compiled a second time.
unsigned lockstep_probe_declare(const char* file, int line, const char* text) {
    using lockstep::harness::Probe;
    using lockstep::harness::probe_key;
    std::vector<Probe>& all = lockstep::harness::probe_list();
    const Probe probe{file, line, text};
    auto same = std::ranges::find(all, probe_key(probe), probe_key);
    if (same == all.end()) same = all.insert(same, probe);
    return static_cast<unsigned>(same - all.begin()) + 1;
}

void lockstep_probe_reach(unsigned number) {
    std::vector<bool>* reached = lockstep::harness::watched_probes;
    if (reached != nullptr) reached->at(number - 1) = true;
}
