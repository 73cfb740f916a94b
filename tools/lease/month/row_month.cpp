#include "tools/lease/month/row_month.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace lockstep::lease::month {
namespace {

constexpr Weights only_interruptions{.interruption = 1, .counts_unproven = true};
constexpr Weights only_blocked{.blocked = 1};
constexpr Weights only_stalled{.stalled = 1};
constexpr Estimate nothing_known{0, {0, unbounded}};

bool times_takeovers(const Cell& cell) {
    return cell.role == Role::WantedHolder && cell.hazard->is_crash();
}

bool is_about_takeovers(const Want& want) {
    return want.metric->name.starts_with("crash takeover");
}

MonthFigures figures_of(const Estimator& estimator, std::span<const Term> terms, double loss_cost) {
    return {estimator.sum(terms, only_interruptions), estimator.sum(terms, only_blocked),
            estimator.sum(terms, only_stalled), estimator.sum(terms, {loss_cost, 1, 1})};
}

Estimate figure_for(const Want& want, const RowMonth& month, const std::vector<double>& takeovers) {
    const std::string_view name = want.metric->name;
    if (name == "losses") return month.interruptions;
    if (name == "renewals") return month.renewals.value_or(nothing_known);
    if (name.ends_with("mean") || takeovers.empty()) return month.takeover.value_or(nothing_known);
    const double share = name.ends_with("p50") ? 0.5 : 0.99;
    return {quantile(takeovers, share), quantile_interval(takeovers, share)};
}

Proof proof_of(const Want& want, const RowMonth& month, const std::vector<double>& takeovers) {
    if (want.at_least > 0)
        return want.is_met_by_surviving(in_seconds(month.survived)) ? Proof::Met : Proof::Missed;
    const Interval interval = figure_for(want, month, takeovers).interval;
    if (interval.high <= want.at_most) return Proof::Met;
    return interval.low > want.at_most ? Proof::Missed : Proof::Open;
}

}  // namespace

void RowSamples::add(const Findings& findings) {
    renewals += findings.renewals;
    fault_free_seconds += in_seconds(findings.fault_free_time);
    uncaused_interruptions += findings.uncaused_interruptions;
}

std::vector<double> RowEstimator::takeovers() const {
    std::vector<double> all;
    for (const Term& term : samples.terms)
        if (const Cell& cell = cells[term.cell]; times_takeovers(cell))
            for (const Incident& one : cell.samples) all.push_back(in_seconds(one.blocked));
    std::ranges::sort(all);
    return all;
}

RowMonth RowEstimator::month() const {
    RowMonth month{{nothing_known, nothing_known, nothing_known, nothing_known}, nothing_known};
    month.survived = times.survived;
    if (!samples.terms.empty()) {
        std::vector<Term> own = samples.terms;
        std::erase_if(own, [this](const Term& term) { return cells[term.cell].is_shared; });
        static_cast<MonthFigures&>(month) =
            figures_of(estimator, samples.terms, question.loss_cost_s);
        month.own_cost = estimator.sum(own, {question.loss_cost_s, 1, 1});
    }
    for (const Term& term : samples.terms) {
        const Cell& cell = cells[term.cell];
        month.cells.push_back({cell.hazard->position, cell.role, cell.band.min, cell.band.max,
                               cell.samples.size(), term.a_month * fault_free.workers(cell.role),
                               figures_of(estimator, {&term, 1}, question.loss_cost_s)});
    }
    const std::vector<double> waits = takeovers();
    if (!waits.empty()) month.takeover = {mean(waits), mean_interval(waits)};
    if (samples.fault_free_seconds > 0) {
        const double each = fleet.fault_free.cluster.clients / samples.fault_free_seconds;
        const Interval count = poisson_interval(samples.renewals);
        month.renewals = {static_cast<double>(samples.renewals) * each,
                          {count.low * each, count.high * each}};
    }
    for (const Want& want : question.wants) month.targets.push_back(proof_of(want, month, waits));
    return month;
}

std::string RowEstimator::refusal() const {
    if (samples.uncaused_interruptions > 0)
        return "holders are interrupted even without a fault. Try a longer lease";
    if (samples.terms.empty()) return "";
    for (const Term& term : samples.terms)
        if (const Cell& cell = cells[term.cell];
            cell.role == Role::Everybody && cell.slots > 0 && cell.samples.empty())
            return fmt::format("fault[{}] finds no target. Change its aim",
                               cell.hazard->position + 1);
    const double lost = estimator.sum(samples.terms, {0, 1, 1}).value;
    const auto locks = std::min<std::size_t>(fleet.locks, fleet.fault_free.cluster.clients);
    if (lost > month_s * static_cast<double>(locks) / 10)
        return "the locks are lost for more than a tenth of the time, so incidents overlap. Try a "
               "shorter lease";
    return "";
}

void RowEstimator::add_wishes(Wishes& wishes) const {
    if (!refusal().empty()) return;
    // An error of one second a month, or of one interruption, decides nothing.
    for (const Weights& weights : {Weights{question.loss_cost_s, 1, 0}, only_blocked, only_stalled,
                                   Weights{.interruption = 1}})
        estimator.narrow(samples.terms, weights,
                         std::max(estimator.sum(samples.terms, weights).value / 10, 1.0), wishes);
    const RowMonth now = month();
    if (std::ranges::contains(now.targets, Proof::Missed)) return;
    for (std::size_t i = 0; i < now.targets.size(); ++i) {
        const Want& want = question.wants[i];
        if (now.targets[i] != Proof::Open) continue;
        if (const double losses = now.interruptions.value; want.metric->name == "losses")
            estimator.narrow(samples.terms, only_interruptions,
                             std::max(0.7 * std::abs(losses - want.at_most), 0.03 * losses),
                             wishes);
        constexpr std::uint64_t most_takeovers = 2'000;
        for (const Term& term : samples.terms)
            if (const Cell& cell = cells[term.cell];
                is_about_takeovers(want) && times_takeovers(cell))
                wishes.slots[term.cell] =
                    std::max(wishes.slots[term.cell], std::min(cell.slots * 5, most_takeovers));
    }
}

Result<void> check_targets(const Fleet& fleet, const std::vector<Want>& wants) {
    const bool has_takeovers = fleet.fault_free.cluster.clients > 1 &&
                               std::ranges::any_of(fleet.hazards, [](const Hazard& one) {
                                   return one.hits_one_worker && one.is_crash();
                               });
    constexpr std::array<std::string_view, 3> others{"losses", "renewals", "pause survived"};
    for (const Want& want : wants) {
        if (is_about_takeovers(want) ? has_takeovers
                                     : std::ranges::contains(others, want.metric->name))
            continue;
        return Error{
            fmt::format("--want '{}': {}", text::printable(want.text),
                        is_about_takeovers(want)
                            ? R"(a takeover needs two workers, and a "crash-kill" of "each-client")"
                            : "the month of a scenario has no such figure; expected interruptions, "
                              "crash takeover mean, p50 or p99, renewals, or pause survived"),
            {}};
    }
    return {};
}

}  // namespace lockstep::lease::month
