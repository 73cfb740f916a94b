#include "core/base/format.hpp"
#include "tools/repro/pinpoint.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

constexpr std::uint64_t bar_width = 40;

std::string subject_of(const std::vector<std::string>& names, sim::ProcessId process) {
    if (!process || process.value > names.size()) return "in the world,";
    return text::printable(names[process.value - 1]);
}

std::string percent(const FailureChance& chance) {
    return fmt::format("{}%", chance.failed * 100 / chance.runs);
}

/// Draws `#` up to the lower bound of the 95% interval, `=` up to the measured failure rate, and
/// `-` up to the upper bound.
std::string bar(const FailureChance& chance) {
    const auto [least, most] = interval_95(chance.failed, chance.runs);
    const auto columns = [](std::uint64_t per_mille) {
        return static_cast<std::size_t>((per_mille * bar_width + 500) / 1'000);
    };
    const std::size_t full = columns(chance.failed * 1'000 / chance.runs);
    const std::size_t sure = std::min(columns(least), full);
    const std::size_t possible = std::max(columns(most), full);
    return std::string(sure, '#') + std::string(full - sure, '=') +
           std::string(possible - full, '-') + std::string(bar_width - possible, ' ');
}

std::string verdict(const Pinpoint& p, const std::vector<std::string>& names) {
    if (p.chances.empty()) return "No run was completed.";
    const FailureChance& first = p.chances.front();
    if (!p.jump) {
        if (p.interrupted) return "Undecided: the search was interrupted.";
        if (first.failed == first.runs)
            return fmt::format(
                "The failure does not depend on chance: {} of {} runs failed although everything "
                "random was drawn again from the start. The scenario itself causes the failure.",
                first.failed, first.runs);
        return "Inconclusive: the failure rate never rises by more than chance can explain. Try "
               "more --runs or more --points.";
    }
    const FailureChance& before = p.chances[*p.jump - 1];
    const FailureChance& after = p.chances[*p.jump];
    std::string text = fmt::format(
        "The failure rate jumps from {} to {} between {} and {}", percent(before), percent(after),
        text::seconds_text(before.from.ns), text::seconds_text(after.from.ns));
    if (!p.happened) return text + ".";
    const bool inside = p.happened->at > before.from && p.happened->at <= after.from;
    return fmt::format(
        "{}{} {} {}{}.", text,
        inside ? ":"
               : fmt::format(". The next step, at {}:", text::seconds_text(p.happened->at.ns)),
        subject_of(names, p.happened->process), text::printable(p.happened->text),
        inside ? fmt::format(" (at {})", text::seconds_text(p.happened->at.ns)) : "");
}

bool is_telling(const Pinpoint& p, std::size_t i) {
    constexpr std::size_t around = 3;
    constexpr std::size_t without_jump = 6;
    if (i == 0 || i + 1 == p.chances.size()) return true;
    if (p.jump) return i + around >= *p.jump && i < *p.jump + around;
    return i % (p.chances.size() / without_jump + 1) == 0;
}

}  // namespace

std::string pinpoint_text(const Pinpoint& p, const std::vector<std::string>& names,
                          const text::Paint& paint, std::size_t width, bool whole) {
    std::string out = fmt::format("{:>10}  {:>6}  {:>9}\n", "from", "fails", "95%");
    for (std::size_t i = 0; i < p.chances.size(); ++i) {
        if (!whole && !is_telling(p, i)) {
            if (p.jump && is_telling(p, i - 1)) out += fmt::format("{:>10}\n", "...");
            continue;
        }
        const FailureChance& chance = p.chances[i];
        const auto [least, most] = interval_95(chance.failed, chance.runs);
        const bool jump = p.jump && i == *p.jump;
        const std::string line = fmt::format(
            "{:>10}  {:>6}  {:>3} - {:>3}  |{}|{}", text::seconds_text(chance.from.ns),
            percent(chance), least / 10, (most + 9) / 10, bar(chance), jump ? "  <- here" : "");
        out += jump ? paint(text::Tone::Bad, line) : line;
        out += "\n";
    }
    out += "\n" + text::wrapped(verdict(p, names), 0, width, paint, text::Tone::Strong) + "\n";
    return out;
}

}  // namespace lockstep::repro
