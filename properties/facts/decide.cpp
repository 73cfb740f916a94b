#include "properties/facts/decide.hpp"

#include "core/base/codec.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/excuses.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <tuple>
#include <utility>

namespace lockstep::properties {
namespace deciding {
namespace {

/// The lower it is, the more a violation matters.
auto rank_of(const Violation& violation) {
    return std::pair(leniency(violation), violation.is_early_warning);
}

/// Returns the violations of the property, each with its excuse. The one that matters most is
/// first: of equal ones, that which its page recorded first, and of several pages, the earliest.
std::vector<Violation> violations_of(PropertyId id, const Ledger& ledger,
                                     std::span<const Excuse> excuses) {
    std::vector<Violation> all;
    ledger.for_each_page(id, [&](const LedgerPage& page) {
        if (!page.is_violated(id)) return;
        const auto earlier = std::ssize(all);
        for (const Violation& kept : page.kept()) {
            if (kept.id != id) continue;
            find_excuse(all.emplace_back(kept), page.excuses());
            find_excuse(all.back(), excuses);
        }
        const auto best = std::ranges::min_element(all.begin() + earlier, all.end(), {}, rank_of);
        const auto key = [&](const Violation& one) {
            const auto when = std::pair(one.at, one.ordinal);
            return std::pair(rank_of(one), page.terms.comes_last ? decltype(when)() : when);
        };
        if (earlier == 0 || key(*best) < key(all.front())) std::rotate(all.begin(), best, best + 1);
    });
    return all;
}

/// Returns all of the report but its verdict.
Report sum_up(PropertyId id, const Ledger& ledger, std::span<const Excuse> excuses) {
    Report report{.id = id, .first = {}, .needs = {}, .not_judged = why_not_judged(id, excuses)};
    bool assumes = false;
    ledger.for_each_page(id, [&](const LedgerPage& page) {
        assumes = assumes || !page.terms.assumes_nothing;
        if (report.not_judged) return;
        report.checks += page.checks(id);
        report.violations += page.violations(id);
        report.forgone = report.forgone || page.has_forgone(id);
    });
    const Description& property = describe(id);
    if (assumes)
        report.needs = {property.needs.begin(), property.needs.begin() + property.need_count};
    if (assumes && ledger.design() != nullptr)
        for (const Need need : ledger.design()->further_needs(id))
            if (!std::ranges::contains(report.needs, need)) report.needs.push_back(need);
    if (report.not_judged) {
        report.unjudged = violations_of(id, ledger, excuses);
        return report;
    }
    report.excusable = assumes && ledger.broken_by({sim::SimTime::never(), {}, UINT64_MAX}, id);
    if (report.forgone) report.checks = 0;
    if (report.violations == 0) return report;
    report.others = violations_of(id, ledger, excuses);
    report.first = std::move(report.others.front());
    report.others.erase(report.others.begin());
    return report;
}

Verdict verdict_of(const Report& report) {
    if (report.first) return report.first->excuse ? Verdict::Excused : Verdict::Violated;
    return report.checks > 0 ? Verdict::Held : Verdict::NotExercised;
}

std::vector<Excuse> excuses_of(const Ledger& ledger, const Circumstances& circumstances) {
    std::vector<Excuse> all(ledger.excuses().begin(), ledger.excuses().end());
    if (!circumstances.is_known_difference) return all;
    const std::optional<Violation> difference = sum_up(PropertyId::Raft5, ledger, all).first;
    if (difference && !difference->excuse && circumstances.is_known_difference(*difference))
        all.push_back(
            {ExcuseId::KnownDifference, {}, {difference->at, {}, difference->ordinal + 1}});
    return all;
}

/// Early warnings give way if the run also has a more serious failure.
void mark_early_warnings(std::span<Report> reports, const Circumstances& circumstances) {
    const auto is_serious = [&](const Report& report) {
        return report.verdict == Verdict::Violated && !report.first->is_early_warning &&
               !std::ranges::contains(circumstances.intended, code_of(report.id));
    };
    if (!circumstances.is_stuck && std::ranges::none_of(reports, is_serious)) return;
    for (Report& report : reports) {
        if (report.first) report.first->gives_way = report.first->is_early_warning;
        for (Violation& other : report.others) other.gives_way = other.is_early_warning;
    }
}

}  // namespace
}  // namespace deciding

std::vector<Report> decide(const Ledger& ledger, const Circumstances& circumstances) {
    const std::vector<Excuse> excuses = deciding::excuses_of(ledger, circumstances);
    std::vector<Report> reports;
    reports.reserve(property_count);
    for (const PropertyId id : all_properties()) {
        Report& report = reports.emplace_back(deciding::sum_up(id, ledger, excuses));
        report.verdict.value_ = deciding::verdict_of(report);
    }
    deciding::mark_early_warnings(reports, circumstances);
    return reports;
}

void read_stored_verdict(Reader& in, Report& report) {
    report.verdict.value_ =
        in.enumerator<Verdict>(static_cast<std::size_t>(Verdict::NotExercised) + 1);
}

}  // namespace lockstep::properties
