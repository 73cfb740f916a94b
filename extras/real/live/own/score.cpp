#include "extras/real/live/own/score.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::real::live {

using properties::PropertyId;

namespace {

bool is_violated(const history::HistoryReport& report, PropertyId id) {
    return std::ranges::any_of(report.findings, [id](const history::Finding& finding) {
        return finding.id == id && finding.state == history::State::Violated;
    });
}

}  // namespace

void Score::add(const history::HistoryReport& report) {
    ++runs_;
    const bool bad = report.any(history::State::Violated);
    if (bad) ++bad_;
    if (!bad && report.of(PropertyId::Lock1).state != history::State::Held) ++inconclusive_;
    for (const history::Finding& finding : report.findings)
        if (finding.state == history::State::Violated) ++broken_[finding.id];
}

void Score::add(const TestResult& result) {
    const std::uint64_t before = times(PropertyId::Fence2);
    const std::uint64_t inconclusive = inconclusive_ + (result.inconclusive.empty() ? 0 : 1);
    add(result.report);
    inconclusive_ = inconclusive;  // the test knows more than its history
    if (result.events && result.events->is_violated()) {
        if (!result.report.any(history::State::Violated)) ++bad_;
        for (const properties::Report& report : result.events->reports)
            if (report.first && !is_violated(result.report, report.id)) ++broken_[report.id];
    }
    const bool lost = result.store.lost > 0;
    if (lost) ++lost_;
    const bool verdict = times(PropertyId::Fence2) > before;
    if (lost != verdict) ++disagreed_;
}

void Score::add(const Score& other) {
    runs_ += other.runs_;
    bad_ += other.bad_;
    inconclusive_ += other.inconclusive_;
    lost_ += other.lost_;
    disagreed_ += other.disagreed_;
    for (const auto& [id, count] : other.broken_) broken_[id] += count;
}

std::uint64_t Score::times(PropertyId id) const {
    const auto found = broken_.find(id);
    return found == broken_.end() ? 0 : found->second;
}

std::string Score::worst() const {
    constexpr std::array<std::pair<PropertyId, const char*>, 4> harms{{
        {PropertyId::Lock1, "two holders"},
        {PropertyId::Fence2, "lost updates"},
        {PropertyId::Lock3, "leases ended early"},
        {PropertyId::Belief1, "two believed to hold it"},
    }};
    std::string out;
    for (const auto& [id, harm] : harms) {
        // The others matter only if neither of the first two happened.
        if (times(id) == 0 || (!out.empty() && id != PropertyId::Fence2)) continue;
        out += fmt::format("{}{} in {}", out.empty() ? "" : ", ", harm, times(id));
    }
    if (out.empty() && bad_ > 0) out = fmt::format("other harm in {}", bad_);
    if (out.empty() && inconclusive_ > 0) out = fmt::format("inconclusive in {}", inconclusive_);
    return out.empty() ? fmt::format("held in {}", runs_) : fmt::format("{} of {}", out, runs_);
}

std::string Score::text() const {
    std::string out = fmt::format("{} of {} runs went wrong\n", bad_, runs_);
    if (inconclusive_ > 0) out += fmt::format("{} were inconclusive\n", inconclusive_);
    for (const auto& [id, count] : broken_)
        out += fmt::format("  {:<9} {:<18} in {} of {}\n", properties::code_of(id),
                           properties::describe(id).name, count, runs_);
    return out;
}

std::string Score::agreement() const {
    return fmt::format("The stores' own logs show lost updates in {} of {} runs. The verdicts {}.",
                       lost_, runs_,
                       disagreed_ == 0 ? std::string("agree in all runs")
                                       : fmt::format("say something else in {}", disagreed_));
}

}  // namespace lockstep::real::live
