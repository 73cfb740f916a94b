// Explains why two runs of one seed differ.
#include "sandbox/world.hpp"
#include <fmt/core.h>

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

std::string likely_source(const TraceLine& one, const TraceLine& other, bool has_spun) {
    if (has_spun || one.call == "spin" || other.call == "spin")
        return "a loop without system calls that waits for another thread, and counts its rounds";
    const std::string inputs =
        "a file outside the run's folder that has changed, perhaps by an earlier run, or the "
        "processor's random numbers (rdrand)";
    if (one.thread == other.thread && one.call == other.call && one.bytes != other.bytes)
        return fmt::format("{} has sent something that the seed does not decide: {}", one.who,
                           inputs);
    return fmt::format("{} has acted on something that the seed does not decide: {}",
                       one.who.empty() ? other.who : one.who, inputs);
}

}  // namespace

std::string first_difference(const std::filesystem::path& one, const std::filesystem::path& other) {
    std::ifstream first(one), second(other);
    if (!first || !second) return "cannot read " + (first ? other : one).string();
    constexpr std::size_t recent = 100;
    for (std::size_t since_spin = recent; first || second; ++since_spin) {
        std::string ours, theirs;
        std::getline(first, ours);
        std::getline(second, theirs);
        if (ours == theirs) {
            if (ours.find("\tspin\t") != std::string::npos) since_spin = 0;
            continue;
        }
        const TraceLine a(ours), b(theirs);
        const auto position =
            static_cast<std::size_t>(std::ranges::mismatch(a.bytes, b.bytes).in1 - a.bytes.begin());
        return fmt::format(
            "The first difference:\n  one run:   {}\n  the other: {}\nThe likely source: {}.",
            a.text(position), b.text(position), likely_source(a, b, since_spin < recent));
    }
    return "";
}

}  // namespace lockstep::sandbox
