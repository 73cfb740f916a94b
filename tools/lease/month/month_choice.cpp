#include "tools/lease/month/month_choice.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/lease/month/fleet.hpp"
#include "tools/lease/scenario/series.hpp"
#include "tools/lease/settings/amounts.hpp"

#include <algorithm>
#include <cmath>
#include <set>

namespace lockstep::lease::month {
namespace {

using Rows = Series;

const RowMonth& month_of(const LeaseRow* row) {
    return row->month.value();  // NOLINT(bugprone-unchecked-optional-access): see priced()
}
double price_of(const LeaseRow* row) {
    return month_of(row).cost.value;
}
std::string lease_of(const LeaseRow* row) {
    return text::span_text(row->setting.lease);
}

Rows priced(Rows rows) {
    std::erase_if(rows, [](const LeaseRow* row) {
        return !row->month || !row->month->is_known() || row->failure;
    });
    return rows;
}

bool meets_targets(const LeaseRow* row) {
    const std::vector<Proof>& all = month_of(row).targets;
    return std::ranges::count(all, Proof::Met) == std::ssize(all);
}

/// The longest pause or partition of each fault, and the pause that a target names.
std::vector<Duration> stated_stops(const SweepRuns& sweep, const LeaseRow& row) {
    std::vector<Duration> stops{pause_to_survive(sweep.question.value_or(MonthQuestion()).wants)};
    const auto fleet = fleet_of(sweep.scenario_of(row));
    for (const Hazard& hazard : fleet.value().hazards)
        if (hazard.hits_one_worker ? !hazard.is_crash() : !hazard.hits_one_server)
            stops.push_back(hazard.length.max);
    std::ranges::sort(stops);
    return stops;
}

/// The cheapest row that meets the targets. If that survives a stated stop only narrowly, the
/// cheapest one that has the margin is better.
const LeaseRow* best_of(const SweepRuns& sweep, Rows rows) {
    std::erase_if(rows, std::not_fn(meets_targets));
    if (rows.empty()) return nullptr;
    for (const Duration stop : stated_stops(sweep, *rows.front())) {
        const auto is_narrow = [&](const LeaseRow* row) {
            return in_seconds(month_of(row).survived) < in_seconds(stop) * stop_margin;
        };
        if (month_of(std::ranges::min(rows, {}, price_of)).survived >= stop &&
            !std::ranges::all_of(rows, is_narrow))
            std::erase_if(rows, is_narrow);
    }
    return std::ranges::min(rows, {}, price_of);
}

/// The row must miss a target.
std::string miss_of(const LeaseRow* row, const std::vector<Want>& wants) {
    const std::vector<Proof>& all = month_of(row).targets;
    const bool is_sure = std::ranges::contains(all, Proof::Missed);
    const auto first = std::ranges::find(all, is_sure ? Proof::Missed : Proof::Open);
    return fmt::format(
        "{} '{}'", is_sure ? "misses" : "is not known to meet",
        text::printable(wants.at(static_cast<std::size_t>(first - all.begin())).text));
}

bool is_tie(const LeaseRow* one, const LeaseRow* other) {
    const auto error = [](const LeaseRow* row) {
        return month_of(row).own_cost.interval.high - month_of(row).own_cost.value;
    };
    return std::abs(price_of(one) - price_of(other)) <= std::hypot(error(one), error(other));
}

/// Names the next shorter lease that costs more, or else the next longer one.
std::string comparison(const LeaseRow* chosen, const Rows& rows) {
    const LeaseRow* other = nullptr;
    for (const LeaseRow* row : rows)
        if (price_of(row) > price_of(chosen) && !is_tie(row, chosen) &&
            (row < chosen || other == nullptr))
            other = row;
    return other == nullptr
               ? ""
               : fmt::format(", and {} would cost {}", lease_of(other), cost_text(price_of(other)));
}

std::vector<std::string> reasons(const LeaseRow* chosen, const Rows& rows,
                                 const std::vector<Want>& wants) {
    std::vector<std::string> all;
    const LeaseRow* cheapest = std::ranges::min(rows, {}, price_of);
    const LeaseRow* cheaper = cheapest;
    for (const LeaseRow* row : rows)
        if (price_of(row) > price_of(cheaper) && price_of(row) < price_of(chosen) &&
            month_of(row).survived > month_of(cheaper).survived)
            cheaper = row;
    if (cheaper != chosen)
        all.push_back(
            fmt::format("{} costs {} less, but {}.", lease_of(cheaper),
                        cost_text(price_of(chosen) - price_of(cheaper)),
                        meets_targets(cheaper)
                            ? fmt::format("survives only a pause of {}, which is too little margin",
                                          survived_text(in_seconds(month_of(cheaper).survived)))
                            : miss_of(cheaper, wants)));
    std::vector<std::string> ties;
    for (const LeaseRow* row : rows)
        if (row != chosen && row != cheaper && meets_targets(row) && is_tie(row, chosen))
            ties.push_back(lease_of(row));
    if (!ties.empty())
        all.push_back(
            fmt::format("The samples cannot tell its cost from that of {}.", joined(ties)));
    if (const double losses = month_of(chosen).interruptions.value; losses > 0)
        all.push_back(fmt::format("With {}, expect {} interruptions a month.", lease_of(chosen),
                                  number_text(losses)));
    if (rows.size() > 1 && chosen == cheapest && (chosen == rows.front() || chosen == rows.back()))
        all.push_back(fmt::format("A {} lease may cost less.",
                                  chosen == rows.front() ? "shorter" : "longer"));
    return all;
}

std::string answer_for(const SweepRuns& sweep, const Rows& series) {
    const Rows rows = priced(series);
    const std::vector<Want> wants = sweep.question.value_or(MonthQuestion()).wants;
    if (rows.empty()) return "No lease has a price yet.";
    const auto chosen =
        std::ranges::find_if(rows, [](auto row) { return month_of(row).is_chosen; });
    if (chosen == rows.end()) {
        const LeaseRow* cheapest = std::ranges::min(rows, {}, price_of);
        return fmt::format(
            "No lease meets the targets. {}{} {}.", rows.size() > 1 ? "The cheapest, " : "",
            lease_of(cheapest) + (rows.size() > 1 ? "," : ""), miss_of(cheapest, wants));
    }
    std::vector<std::string> sentences = reasons(*chosen, rows, wants);
    const char* advice = wants.empty()
                             ? "A lease of {} costs this fleet {} a month{}."
                             : "A lease of {} meets the targets. It costs this fleet {} a month{}.";
    if (rows.size() > 1) advice = "Use a lease of {}. It costs this fleet {} a month{}.";
    sentences.insert(sentences.begin(),
                     fmt::format(fmt::runtime(advice), lease_of(*chosen),
                                 cost_text(price_of(*chosen)), comparison(*chosen, rows)));
    return joined(sentences, " ");
}

}  // namespace

void choose_leases(SweepRuns& sweep) {
    for (const Rows& series : series_of(sweep)) {
        const LeaseRow* best = best_of(sweep, priced(series));
        for (LeaseRow& row : sweep.rows)
            if (&row == best && row.month) row.month->is_chosen = true;
    }
}

std::vector<std::string> month_answer(const SweepRuns& sweep) {
    return answers_by_series(sweep, std::bind_front(answer_for, std::cref(sweep)));
}

std::optional<Duration> chosen_lease(const SweepRuns& sweep) {
    std::set<Duration> leases;
    for (const LeaseRow& row : sweep.rows)
        if (row.month && row.month->is_chosen) leases.insert(row.setting.lease);
    return leases.size() == 1 ? std::optional(*leases.begin()) : std::nullopt;
}

}  // namespace lockstep::lease::month
