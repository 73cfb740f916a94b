#include "tools/lease/month/estimator.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::lease::month {
namespace {

constexpr double errors_for_95 = 1.96;

double squared(double x) {
    return x * x;
}

/// About (t / z)^2: a variance that few values have shown is itself uncertain.
double caution_for(double values) {
    return 1 + 3.5 / (values - 1);
}

double cost_of(const Incident& one, const Weights& weights) {
    return weights.interruption *
               (one.interruptions + static_cast<double>(one.control_variate) / million) +
           weights.blocked * in_seconds(one.blocked) + weights.stalled * in_seconds(one.stalled);
}

}  // namespace

Estimator::Mean Estimator::mean_of(std::size_t number, const Weights& weights) const {
    const Cell& cell = cells_[number];
    const double holders = cell.role != Role::Everybody
                               ? 1
                               : std::max(1.0, fault_free_.workers(Role::LoneHolder) +
                                                   fault_free_.workers(Role::WantedHolder));
    const bool may_interrupt = cell.may_interrupt || (cell.is_unproven && weights.counts_unproven);
    const double interruption = may_interrupt ? weights.interruption * holders : 0;
    if (cell.samples.size() < 2) {
        if (cell.slots == 0 || cell.role == Role::Everybody) return {0, unbounded};
        // The role is rare. A waiter costs no more than those before it.
        if (cell.role > Role::FirstWaiter) return mean_of(number - 1, weights);
        if (cell.role == Role::Idle) return {};
        const double reach = in_seconds(cell.attempt(cell.band.max).reach);
        const double most =
            interruption + reach * (cell.hazard->is_pause() ? weights.stalled : weights.blocked);
        return {most / 2, squared(most / 2 / errors_for_95)};
    }
    // A moment with more candidates stands for more of the month's incidents.
    double candidates = 0;
    double sum = 0;
    double dearest = interruption;
    for (const Incident& one : cell.samples) {
        candidates += one.candidates;
        sum += one.candidates * cost_of(one, weights);
        dearest = std::max(dearest, cost_of(one, weights));
    }
    const double mean = sum / candidates;
    const auto count = static_cast<double>(cell.samples.size());
    double variance = 0;
    for (const Incident& one : cell.samples)
        variance += squared(one.candidates * (cost_of(one, weights) - mean) / candidates);
    // Few samples may all have missed a dear or a free incident. Without any dear one, this comes
    // to the rule of three.
    variance += (2.3 * squared(dearest - mean) + squared(mean)) / squared(count);
    return {std::max(mean, 0.0), variance * caution_for(count)};
}

Estimator::Mean Estimator::part_of(const Term& term, const Weights& weights) const {
    const double incidents = term.a_month * fault_free_.workers(cells_[term.cell].role);
    const Mean mean = mean_of(term.cell, weights);
    return {incidents * mean.value, squared(incidents) * mean.variance};
}

double Estimator::variance_of_censuses(std::span<const Term> terms, const Weights& weights) const {
    std::vector<double> months(fault_free_.censuses.size());
    for (const Term& term : terms) {
        const double of_one_worker = term.a_month * mean_of(term.cell, weights).value;
        for (std::size_t i = 0; i < months.size(); ++i)
            months[i] += of_one_worker *
                         FaultFree::workers_in(fault_free_.censuses[i], cells_[term.cell].role);
    }
    return squared((mean_interval(months).high - mean(months)) / errors_for_95) *
           caution_for(static_cast<double>(months.size()));
}

Estimate Estimator::sum(std::span<const Term> terms, const Weights& weights) const {
    Mean all{0, variance_of_censuses(terms, weights)};
    for (const Term& term : terms) {
        const Mean part = part_of(term, weights);
        all.value += part.value;
        all.variance += part.variance;
    }
    const double error = errors_for_95 * std::sqrt(all.variance);
    return {all.value, {std::max(0.0, all.value - error), all.value + error}};
}

// Neyman's allocation: samples go where the spread is large, and where they are cheap.
void Estimator::narrow(std::span<const Term> terms, const Weights& weights, double error,
                       Wishes& wishes) const {
    struct Source {
        double variance;
        double size;
        double effort;  ///< of one unit of its size
        std::uint64_t* wish;
    };
    std::vector<Source> sources{{variance_of_censuses(terms, weights),
                                 static_cast<double>(fault_free_.censuses.size()), census_effort_,
                                 &wishes.censuses}};
    for (const Term& term : terms) {
        const Cell& cell = cells_[term.cell];
        sources.push_back({part_of(term, weights).variance, static_cast<double>(cell.slots),
                           in_seconds(cell.slot_time()) * cell.sampled_in.effort,
                           &wishes.slots[term.cell]});
    }
    double variance = 0;
    double sum = 0;
    for (const Source& one : sources) {
        variance += one.variance;
        sum += std::sqrt(one.variance * one.size * one.effort);
    }
    const double allowed = squared(error / errors_for_95);
    if (variance <= allowed || std::isinf(variance)) return;
    // Aim a little beyond, to save a round. But a small pilot may overstate its spread.
    for (const Source& one : sources) {
        const double size = 1.1 * std::sqrt(one.variance * one.size / one.effort) * sum / allowed;
        *one.wish = std::max(*one.wish,
                             static_cast<std::uint64_t>(std::ceil(std::min(size, one.size * 5))));
    }
}

}  // namespace lockstep::lease::month
