#include "properties/facts/ledger.hpp"

#include "core/base/format.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/property_traits.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace lockstep::properties {
namespace {

/// Resources are judged with the first group, whichever group has their lock. COST-4 is about all.
bool is_about_one_group(PropertyId id) {
    return traits_of(id).topic != Topic::Resource && id != PropertyId::Cost4;
}

}  // namespace

/// Whether an excuse covers a violation may be known only at the end of the run, so the first
/// violation is not enough.
void LedgerPage::record(PropertyId id, std::string_view kind, const KindTraits& traits,
                        const Stamp& stamp, const std::function<std::string()>& evidence) {
    constexpr std::ptrdiff_t kept_of_a_kind = 32;
    constexpr std::ptrdiff_t kept_of_a_property = 1'024;  // a user may give each another name
    if (ledger_.waives(traits)) return;
    const std::optional<Need> broken =
        terms.assumes_nothing ? std::nullopt : ledger_.broken_by(stamp, id, traits);
    if (violations_[index(id)]++ > 0 && broken) return;
    const auto is_full = [this](std::ptrdiff_t most, const auto& is_alike) {
        if (std::ranges::count_if(kept_, is_alike) < most) return false;
        std::find_if(kept_.rbegin(), kept_.rend(), is_alike)->stands_for_more = true;
        return true;
    };
    const auto of_property = [&](const Violation& one) { return one.id == id && !one.excused_by; };
    const auto of_kind = [&](const Violation& one) { return of_property(one) && one.kind == kind; };
    if (is_full(kept_of_a_kind, of_kind) || is_full(kept_of_a_property, of_property)) return;
    Violation violation{id, stamp.at, stamp.ordinal, "", broken, std::string(kind)};
    violation.is_early_warning = traits.is_early_warning;
    violation.process = stamp.process;
    {
        const Citing citing(violation.mentions);
        violation.evidence = evidence();
    }
    if (terms.group && is_about_one_group(id)) {
        violation.group = terms.group;
        violation.evidence = fmt::format("in group {}, {}", *terms.group, violation.evidence);
    }
    kept_.push_back(std::move(violation));
}

bool LedgerPage::waives(const KindTraits& kind) const {
    return ledger_.waives(kind);
}

void Ledger::broken(const Stamp& stamp, Need need) {
    if (!std::ranges::contains(breaks_, need, &Break::need)) breaks_.push_back({need, stamp});
}

std::optional<Need> Ledger::broken_by(const Stamp& stamp, PropertyId id,
                                      const KindTraits& kind) const {
    constexpr Need server_disks{Assumption::DiskHonest, sim::ProcessKind::Server};
    const Description& property = describe(id);
    const auto needs = std::span(property.needs).first(property.need_count);
    // No rule of the design rests on clocks.
    const auto further = design_ != nullptr && kind.rule == Rule::None ? design_->further_needs(id)
                                                                       : std::span<const Need>();
    for (const auto& [need, since] : breaks_)
        if (std::tie(since.at, since.ordinal) <= std::tie(stamp.at, stamp.ordinal) &&
            std::ranges::count(needs, need) + std::ranges::count(further, need) > 0 &&
            !(kind.despite_disks && need == server_disks))
            return need;
    return std::nullopt;
}

bool Ledger::waives(const KindTraits& kind) const {
    return design_ != nullptr && design_->waives(kind.rule);
}

bool Ledger::is_violated(PropertyId id) const {
    bool found = false;
    for_each_page(id, [&](const LedgerPage& page) { found = found || page.is_violated(id); });
    return found;
}

bool Ledger::is_taken_over(PropertyId id) const {
    return std::ranges::any_of(
        pages_, [id](const LedgerPage& page) { return page.terms.takes_over.has(id); });
}

}  // namespace lockstep::properties
