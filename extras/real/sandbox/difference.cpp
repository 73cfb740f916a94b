// Explains why two runs of one seed differ.
#include "core/base/format.hpp"
#include "extras/real/sandbox/world.hpp"

#include <algorithm>
#include <fstream>
#include <sstream>

namespace lockstep::sandbox {
namespace {

/// A line of Options::trace.
struct TraceLine {
    explicit TraceLine(const std::string& line) {
        std::istringstream fields(line);
        for (std::string* const field : {&time, &who, &thread, &call, &result, &bytes})
            std::getline(fields, *field, '\t');
    }

    /// Shows the bytes around this position.
    std::string text(std::size_t position) const {
        constexpr std::size_t around = 40;
        if (time.empty()) return "nothing more";
        const std::size_t from = position - std::min(position, around);
        return fmt::format(
            "at {} s, {} (thread {}): {} = {}{}", time, who, thread, call, result,
            bytes.empty() ? "" : ", with \"" + bytes.substr(from, 2 * around) + "\"");
    }

    std::string time, who, thread, call, result, bytes;
};

/// Reads a trace, and keeps the lines apart that only name a file outside the run's folder.
std::string next_line(std::ifstream& trace, std::string& outside) {
    for (std::string line; std::getline(trace, line);) {
        if (!line.contains("\toutside\t")) return line;
        outside = TraceLine(line).bytes;
    }
    return "";
}

std::string likely_source(const TraceLine& one, const TraceLine& other, bool has_spun,
                          const std::string& outside) {
    if (has_spun || one.call == "spin" || other.call == "spin")
        return "a loop without system calls that waits for another thread, and counts its rounds";
    const std::string inputs =
        outside.empty() ? "a file that has changed, or the processor's random numbers (rdrand)"
                        : "a file that an earlier run has changed, such as " + outside +
                              ". Keep such files in TMPDIR";
    if (one.thread == other.thread && one.call == other.call && one.bytes != other.bytes)
        return fmt::format("{} has sent something that the seed does not decide: {}", one.who,
                           inputs);
    return fmt::format("{} has acted on something that the seed does not decide: {}",
                       one.who.empty() ? other.who : one.who, inputs);
}

}  // namespace

std::string first_difference(const std::filesystem::path& one, const std::filesystem::path& other,
                             const std::function<std::string(const std::string&)>& shown) {
    std::ifstream first(one), second(other);
    if (!first || !second) return "cannot read " + (first ? other : one).string();
    std::string outside;
    constexpr std::size_t recent = 100;
    for (std::size_t since_spin = recent; first || second; ++since_spin) {
        const std::string ours = next_line(first, outside);
        const std::string theirs = next_line(second, outside);
        if (ours == theirs) {
            if (ours.contains("\tspin\t")) since_spin = 0;
            continue;
        }
        TraceLine a(ours), b(theirs);
        const std::string source = likely_source(a, b, since_spin < recent, shown(outside));
        for (TraceLine* const line : {&a, &b}) line->bytes = shown(line->bytes);
        const auto position =
            static_cast<std::size_t>(std::ranges::mismatch(a.bytes, b.bytes).in1 - a.bytes.begin());
        const std::string rdrand = warning_of_rdrand();
        return fmt::format(
            "The first difference:\n  one run:   {}\n  the other: {}\nThe likely source: {}.{}",
            a.text(position), b.text(position), source,
            rdrand.empty() ? "" : "\nBut any program may be the source: " + rdrand + ".");
    }
    return "";
}

}  // namespace lockstep::sandbox
