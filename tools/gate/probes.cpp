#include "tools/gate/probes.hpp"

#include "core/base/format.hpp"
#include "harness/verdict/result_lines.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <tuple>

namespace lockstep::gate {
namespace {

auto probe_key(const harness::Probe& probe) {
    return std::tie(probe.file, probe.line, probe.text);
}

std::string probe_name(const harness::Probe& probe) {
    return fmt::format("\"{}\" ({}:{})", probe.text, probe.file, probe.line);
}

}  // namespace

std::vector<std::size_t> ProbeWatch::reached() const {
    std::vector<std::size_t> places;
    for (std::size_t place = 0; place < reached_.size(); ++place)
        if (reached_[place]) places.push_back(place);
    return places;
}

void mark_new_probes(std::vector<harness::Probe>& probes, const std::vector<NewProbe>& added) {
    for (const NewProbe& one : added) {
        bool is_declared = false;
        // If a probe has several lines, g++ names the first, and clang the last.
        for (harness::Probe& probe : probes)
            if (probe.file == one.file && probe.line >= one.first_line &&
                probe.line <= one.last_line)
                is_declared = probe.is_new = true;
        if (!is_declared) probes.push_back({one.file, one.first_line, one.text, 0, true});
    }
    std::ranges::sort(probes, {}, probe_key);
}

std::vector<harness::ResultLine> probe_lines(const std::vector<harness::Probe>& probes,
                                             bool names_unreached) {
    std::vector<harness::ResultLine> lines;
    if (names_unreached && !probes.empty())
        lines.push_back(
            {"probes",
             fmt::format("the runs reached {} of {}",
                         std::ssize(probes) - std::ranges::count(probes, 0U, &harness::Probe::runs),
                         probes.size())});
    for (const harness::Probe& probe : probes)
        if (probe.is_new || (names_unreached && probe.runs == 0))
            lines.push_back(
                {"probes",
                 fmt::format("{} reached {}{}",
                             probe.runs == 0 ? "no run" : text::counted(probe.runs, "run"),
                             probe.is_new ? "the new probe " : "", probe_name(probe)),
                 probe.runs == 0 ? text::Tone::Warn : text::Tone::Plain});
    return lines;
}

std::vector<std::string> unreached_probes(const std::vector<harness::Probe>& probes) {
    std::vector<std::string> all;
    for (const harness::Probe& probe : probes)
        if (probe.is_new && probe.runs == 0)
            all.push_back(
                fmt::format("no run reached the new probe {}; add a scenario that reaches it to "
                            "scenarios/catalogue, or correct its condition",
                            probe_name(probe)));
    return all;
}

}  // namespace lockstep::gate
