#include "tools/lease/scenario/sweep_rows.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "scenarios/format/pinned_check.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

namespace lockstep::lease {
namespace {

using scenario::Scenario;
using text::span_text;

constexpr std::size_t values_in_one_range = 9;
constexpr std::size_t values_in_each_of_two_ranges = 5;

/// True for a range such as "2s..60s". False for a list such as "2s,5s", which Choice::is_range()
/// also counts as a range.
bool is_open_range(const Choice& choice) {
    return choice.is_range() && choice.listed.empty();
}

std::size_t values_in_range(const SweepAxes& axes) {
    if (!is_open_range(axes.lease) || !is_open_range(axes.renew))
        return axes.points.value_or(values_in_one_range);
    return axes.points ? static_cast<std::size_t>(std::ceil(std::sqrt(*axes.points)))
                       : values_in_each_of_two_ranges;
}

/// Returns the real system, such as etcd, that the simulated service imitates, or null.
const systems::System* system_behind(const harness::ServiceEntry& service) {
    return systems::find(service.built_in_as) != nullptr ? system_named(service.built_in_as)
                                                         : nullptr;
}

/// Returns why Kubernetes' client-go would reject the scenario's lease settings, or "". This check
/// is needed because the simulated client would accept such settings.
std::string refusal_of_client_go(const Scenario& pinned) {
    Setting setting = defaults_of(systems::kubernetes, pinned.lease.ttl.max);
    for (const auto& [key, time] : {std::pair{"service_settings.renew_deadline", &setting.deadline},
                                    {"service_settings.retry_period", &setting.renew_every}})
        if (Duration given;
            scenario::parse(scenario::value_of(pinned, key).value_or(""), given) && given.ns > 0)
            *time = given;
    return why_refused(systems::kubernetes, setting);
}

class RowPlanner {
public:
    RowPlanner(const Scenario& scenario, const SweepAxes& axes, std::uint64_t seeds)
        : scenario_(scenario),
          axes_(axes),
          service_(*harness::find_service(scenario.service)),
          system_(system_behind(service_)),
          // If the seeds pick random client settings, validate every seed. All rows must run the
          // same seeds, so one invalid seed rules out the row.
          seeds_to_check_(std::ranges::any_of(scenario.draws, draws_client_times) ? seeds : 1) {}

    Result<void> check() const {
        if (!harness::engine_of(service_.name).has_workers)
            return Error{
                "the adversary has no workers whose lease could expire; try the scenario "
                "four-faults",
                {}};
        if (!harness::has_lease(service_))
            return Error{
                fmt::format("the service {} has no lease; choose another with --set service=raft",
                            service_.name),
                {}};
        return check_renewal();
    }

    PlannedRows rows() {
        renewals_ = values_of(axes_.renew, std::identity(),
                              [this](Duration renewal) { return refusal_with_any_lease(renewal); });
        const auto leases = values_of(
            axes_.lease, [this](Duration lease) { return granted(lease); },
            [this](Duration lease) { return refusal_with_any_renewal(lease); });
        std::vector<PlannedRow> all;
        for (const Duration lease : leases)
            for (PlannedRow& row : rows_with(lease)) {
                row.refusal = refusal_of(row.setting);
                all.push_back(std::move(row));
            }
        return {without_refused_of_ranges(all), left_out_};
    }

private:
    static bool draws_client_times(const scenario::Choice& choice) {
        return choice.key.starts_with("lease.") || choice.key.starts_with("service_settings.");
    }

    Duration granted(Duration lease) const {
        return system_ == nullptr ? lease : system_->granted(lease);
    }

    RowSetting setting_of(Duration lease, std::optional<Duration> renewal) const {
        if (axes_.never_renews) return {lease, "service_settings.renewal", "none"};
        if (!renewal) return {lease};
        const auto& aliases = service_.face.aliases;
        const auto alias = std::ranges::find(aliases, "lease.renew_every", &world::KeyAlias::key);
        return {lease,
                alias == aliases.end() ? "lease.renew_every" : "service_settings." + alias->setting,
                scenario::text_of(*renewal)};
    }

    Result<void> check_renewal() const {
        if (!axes_.never_renews && axes_.renew.kind == Choice::Kind::Unset) return {};
        const Duration lease = scenario_.lease.ttl.min;
        const RowSetting setting = setting_of(lease, lease / 4);
        const Scenario tried = with_setting(scenario_, 1, setting);
        if (axes_.never_renews && (service_.built_in_as.empty() || !harness::check_service(tried)))
            return Error{fmt::format("--renew never: the client of {} always renews; for one that "
                                     "need not, use a scenario with service = \"redis\"",
                                     service_.name),
                         {}};
        for (const harness::UnusedSetting& unused : harness::unused_settings(tried, {}))
            if (unused.key == setting.renewal_key)
                return Error{fmt::format("--renew would have no effect, because {}", unused.why),
                             {}};
        return {};
    }

    std::string refusal_of(const RowSetting& setting) const {
        // Reject a lease that the real system would not grant, because the results would mislead.
        if (const Duration nearest = granted(setting.lease); nearest != setting.lease) {
            if (setting.lease >= system_->shortest_lease && setting.lease <= system_->longest_lease)
                return fmt::format("{} grants only whole seconds", system_->title);
            return fmt::format("with its default settings, {} grants no lease {} {}",
                               system_->title, setting.lease < nearest ? "below" : "above",
                               span_text(nearest));
        }
        if (Duration renewal; scenario::parse(setting.renewal_value, renewal) && renewal.ns <= 0)
            return "with this lease, --renew leaves no time between two renewals";
        for (std::uint64_t seed = 1; seed <= seeds_to_check_; ++seed)
            if (std::string why = refusal_of_run(with_setting(scenario_, seed, setting));
                !why.empty())
                return seed > 1 ? fmt::format("in seed {}, {}", seed, why) : why;
        return "";
    }

    std::string refusal_of_run(const Scenario& pinned) const {
        auto checked = scenario::check_pinned(pinned);
        if (checked) checked = harness::check_service(pinned);
        if (!checked) return checked.error().key + ": " + checked.error().message;
        return system_ == &systems::kubernetes ? refusal_of_client_go(pinned) : "";
    }

    std::string refusal_with_any_renewal(Duration lease) const {
        std::string first;
        for (const PlannedRow& row : rows_with(lease)) {
            std::string why = refusal_of(row.setting);
            if (why.empty()) return "";
            if (first.empty()) first = std::move(why);
        }
        return first;
    }

    std::string refusal_with_any_lease(Duration renewal) const {
        std::string last;
        for (const Duration lease : axes_.leases())
            if (last = refusal_of(setting_of(granted(lease), renewal)); last.empty()) break;
        return last;
    }

    std::vector<PlannedRow> rows_with(Duration lease) const {
        std::vector<PlannedRow> rows;
        if (axes_.renew.is_range())
            for (const Duration renewal : renewals_)
                rows.push_back({setting_of(lease, renewal), renewal, ""});
        else if (const auto one = axes_.renew.values(lease, 1); !one.empty())
            rows.push_back({setting_of(lease, one.front()), {}, ""});
        else
            rows.push_back({setting_of(lease, {}), {}, ""});
        return rows;
    }

    /// Returns the values of `choice` to try. Narrows a range so that both of its ends are valid.
    /// `refusal(value)` returns why a value is invalid, or "".
    /// `rounded(value)` returns the nearest value that the lock service supports.
    std::vector<Duration> values_of(Choice choice, const std::function<Duration(Duration)>& rounded,
                                    const std::function<std::string(Duration)>& refusal) {
        if (!is_open_range(choice)) return choice.values({}, 1);
        const auto within_range = [&](const std::vector<Duration>& ascending) {
            std::vector<Duration> values;
            for (const Duration value : ascending)
                if (const Duration near = rounded(value); near >= choice.low &&
                                                          near <= choice.high &&
                                                          (values.empty() || near > values.back()))
                    values.push_back(near);
            return values;
        };
        std::vector<Duration> fine = grid_leases(choice.high);
        fine.insert(fine.begin(), choice.low);
        fine.push_back(choice.high);
        fine = within_range(fine);
        const auto is_accepted = [&](Duration value) { return refusal(value).empty(); };
        const auto low = std::ranges::find_if(fine, is_accepted);
        // If the whole range is invalid, keep one value, so that the user sees the reason.
        if (low == fine.end()) return {choice.high};
        const Duration high = *std::find_if(fine.rbegin(), fine.rend(), is_accepted);
        for (const auto& [end, kept] : {std::pair{choice.low, *low}, {choice.high, high}})
            if (end != kept) leave_out(span_text(end), refusal(end));
        choice.low = *low;
        choice.high = high;
        std::vector<Duration> values = choice.round_values({}, values_in_range(axes_));
        // round_values() has rounded the ends of the range to three digits. Restore them.
        values.front() = choice.low;
        values.back() = choice.high;
        return within_range(values);
    }

    void leave_out(const std::string& example, const std::string& refusal) {
        if (left_out_.empty())
            left_out_ = fmt::format("The range leaves out what is refused, such as {}: {}.",
                                    example, refusal);
    }

    /// Removes the invalid rows that come from a range such as "2s..60s". Keeps at least one row
    /// for each value that the user has typed explicitly, even if that row is invalid.
    std::vector<PlannedRow> without_refused_of_ranges(const std::vector<PlannedRow>& all) {
        if (!is_open_range(axes_.lease) && !is_open_range(axes_.renew)) return all;
        const auto is_in_same_line = [this](const PlannedRow& a, const PlannedRow& b) {
            if (!is_open_range(axes_.lease)) return a.setting.lease == b.setting.lease;
            return is_open_range(axes_.renew) || a.listed_renewal == b.listed_renewal;
        };
        std::vector<PlannedRow> kept;
        for (const PlannedRow& row : all) {
            const bool is_replaced = std::ranges::any_of(all, [&](const PlannedRow& other) {
                return is_in_same_line(row, other) && (other.refusal.empty() || &other > &row);
            });
            if (row.refusal.empty() || !is_replaced)
                kept.push_back(row);
            else
                leave_out("a lease of " + span_text(row.setting.lease), row.refusal);
        }
        return kept;
    }

    const Scenario& scenario_;
    const SweepAxes& axes_;
    const harness::ServiceEntry& service_;
    const systems::System* system_;
    const std::uint64_t seeds_to_check_;
    std::vector<Duration> renewals_;  ///< the values of --renew, if it is a range or a list
    std::string left_out_;
};

}  // namespace

std::vector<Duration> SweepAxes::leases() const {
    return lease.round_values({}, values_in_range(*this));
}

Result<PlannedRows> plan_rows(const Scenario& scenario, const SweepAxes& axes,
                              std::uint64_t seeds) {
    RowPlanner planner(scenario, axes, seeds);
    if (const auto checked = planner.check(); !checked) return checked.error();
    PlannedRows planned = planner.rows();
    if (std::ranges::any_of(planned.rows, &std::string::empty, &PlannedRow::refusal))
        return planned;
    const PlannedRow& last = planned.rows.back();
    return Error{
        fmt::format("{}: each of these leases is refused; for {}: {}",
                    axes.renew.kind == Choice::Kind::Unset ? "--lease" : "--lease with --renew",
                    span_text(last.setting.lease), last.refusal),
        {}};
}

}  // namespace lockstep::lease
