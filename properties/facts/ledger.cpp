#include "properties/facts/ledger.hpp"

#include "properties/facts/excuses.hpp"

#include <algorithm>
#include <tuple>

namespace lockstep::properties {
namespace {

bool no_later(const Stamp& a, const Stamp& b) {
    return std::tie(a.at, a.ordinal) <= std::tie(b.at, b.ordinal);
}

}  // namespace

void Assumptions::broken(const Stamp& stamp, Need need) {
    const bool known =
        std::any_of(breaks_.begin(), breaks_.end(), [&](const Break& b) { return b.need == need; });
    if (!known) breaks_.push_back({need, stamp});
}

std::optional<Need> Assumptions::broken_by(const Stamp& stamp,
                                           const std::vector<Need>& needs) const {
    for (const Break& b : breaks_) {
        if (!no_later(b.since, stamp)) continue;
        if (std::find(needs.begin(), needs.end(), b.need) != needs.end()) return b.need;
    }
    return std::nullopt;
}

bool Assumptions::any_broken(const std::vector<Need>& needs) const {
    return std::any_of(breaks_.begin(), breaks_.end(), [&](const Break& b) {
        return std::find(needs.begin(), needs.end(), b.need) != needs.end();
    });
}

Ledger::Ledger() {
    for (const PropertyId id : all_properties()) {
        const Description& property = describe(id);
        entries_[index(id)].needs = {property.needs.begin(),
                                     property.needs.begin() + property.need_count};
    }
}

/// Whether an excuse covers a violation may be known only at the end of the run, so the first
/// violation is not enough.
void Ledger::record(PropertyId id, const char* kind, const Stamp& stamp,
                    const std::function<std::string()>& evidence) {
    constexpr std::ptrdiff_t kept_of_a_kind = 32;
    Entry& entry = entries_[index(id)];
    ++violations_;
    ++entry.violations;
    const std::optional<Need> broken = assumptions_.broken_by(stamp, entry.needs);
    if (broken && !entry.kept.empty()) return;
    const auto is_alike = [&](const Violation& one) { return one.kind == kind && !one.excused_by; };
    if (std::ranges::count_if(entry.kept, is_alike) == kept_of_a_kind) {
        std::find_if(entry.kept.rbegin(), entry.kept.rend(), is_alike)->stands_for_more = true;
        return;
    }
    Violation violation{id, stamp.at, stamp.ordinal, "", broken, kind};
    const Citing citing(violation.mentions);
    violation.evidence = evidence();
    entry.kept.push_back(violation);
}

void Ledger::object_despite_disks(PropertyId id, const char* kind, const Stamp& stamp,
                                  const std::function<std::string()>& evidence) {
    std::vector<Need>& needs = entries_[index(id)].needs;
    const std::vector<Need> usual = needs;
    std::erase(needs, Need{Assumption::DiskHonest, sim::ProcessKind::Server});
    object(id, kind, stamp, evidence);
    needs = usual;
}

std::vector<Report> Ledger::reports() const {
    std::vector<Report> all;
    all.reserve(entries_.size());
    for (const PropertyId id : all_properties()) {
        const Entry& entry = entries_[index(id)];
        Report& report = all.emplace_back();
        report.id = id;
        for (const Violation& violation : entry.kept) add_violation(report, violation);
        report.violations = entry.violations;
        report.checks = entry.checks;
        report.needs = entry.needs;
        report.excusable = assumptions_.any_broken(entry.needs);
        report.forgone = entry.forgone;
    }
    decide(all);
    return all;
}

}  // namespace lockstep::properties
