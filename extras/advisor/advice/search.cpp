#include "extras/advisor/advice/search.hpp"

#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/margins.hpp"
#include "extras/advisor/advice/target_limits.hpp"
#include "extras/advisor/model/expectation.hpp"
#include "extras/advisor/model/figures.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "support/text/lists.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>
#include <span>
#include <tuple>
#include <utility>

namespace lockstep::advisor {
namespace {

lease::Choice exactly(Duration length) {
    return {lease::Choice::Kind::Fixed, length, length, {}, {}};
}

/// Returns the candidates that are the cheapest at some price of a loss. They are the corners of
/// the lower convex hull of their waits and their risks.
std::vector<const Candidate*> cheapest_at_some_price(const std::vector<Candidate>& candidates,
                                                     bool allowance) {
    struct Point {
        double wait;
        double risk;
        const Candidate* of;
    };
    std::vector<Point> points;
    points.reserve(candidates.size());
    for (const Candidate& one : candidates)
        points.push_back({one.crash_wait * one.surcharge,
                          (one.losses + (allowance ? one.unseen : 0)) * one.surcharge, &one});
    std::ranges::stable_sort(points, {}, [](const Point& p) { return std::pair{p.wait, p.risk}; });
    const auto is_corner = [](const Point& a, const Point& b, const Point& c) {
        return (b.risk - a.risk) * (c.wait - a.wait) < (c.risk - a.risk) * (b.wait - a.wait);
    };
    std::vector<Point> hull;
    for (const Point& next : points) {
        if (!hull.empty() && next.risk >= hull.back().risk) continue;
        while (hull.size() > 1 && !is_corner(hull[hull.size() - 2], hull.back(), next))
            hull.pop_back();
        hull.push_back(next);
    }
    return mapped(hull, &Point::of);
}

/// The settings of the grid that renew at most so often.
struct Tier {
    std::vector<SettingResult> allowed;  ///< they are expected to meet all targets
    std::vector<SettingResult> all;
    std::vector<lease::Setting> at_limits;  ///< on both sides of each limit that a target sets
    Duration longest_quick;                 ///< the longest lease that meets the targets for waits
    /// More frequent renewals win back a few of their intervals, and some rounding. So no quick
    /// setting with them survives more than this lease does here.
    Duration reach;
    /// False if more frequent renewals cannot reconcile the targets.
    bool is_promising = false;
};

/// How well the best of some settings cope with the user's stops.
struct Coping {
    std::size_t stops_given_up = 0;
    double losses = 0;

    /// True if the difference is worth more frequent renewals.
    bool is_far_better_than(const Coping& other) const {
        return stops_given_up < other.stops_given_up || losses < other.losses * 0.85;
    }
};

class Search {
public:
    Search(lease::Choices choices, const SweepPlan& plan, const std::vector<lease::Want>& wants,
           Sweep inputs)
        : choices_(std::move(choices)),
          plan_(plan),
          wants_(wants),
          inputs_(std::move(inputs)),
          world_(simulated_world(plan)),
          expectation_(world_, choices_.base.retry_every),
          limits_(plan, wants),
          leases_(lease::grid_leases(longest_lease())),
          plotted_(plotted_leases()),
          renews_freely_(choices_.round_renew && lease::can_set_renewal(choices_.base)) {}

    std::vector<lease::Setting> run() {
        const Tier usual = tier_of(Duration::max());
        for (const SettingResult& one : usual.all) {
            // Just beyond the limit, a lease might meet it in one sweep, and miss it in the next.
            const Duration beyond = one.setting.lease - usual.longest_quick;
            const bool is_borderline = beyond.ns > 0 && beyond <= usual.longest_quick / 10;
            if (is_plotted(one.setting) && !is_borderline) keep(one.setting);
        }
        const Tier tier = needed_tier(usual);
        const Tier& plain = usual.all.empty() ? tier : usual;
        keep_cheapest(tier.allowed.empty() ? plain.all : tier.allowed);
        keep_rival_of_now(tier.allowed);
        if (keeps_preset()) keep(choices_.base);
        for (const lease::Setting& setting : tier.at_limits) keep(setting);
        if (tier.allowed.empty() && wants_.size() > 1) keep_limits_of_each_target();
        std::ranges::stable_sort(found_, {}, [](const lease::Setting& one) {
            return std::tuple{one.lease, one.renew_every, one.deadline, one.lock_delay};
        });
        return std::move(found_);
    }

private:
    /// Returns 2 h, or a round lease that is long enough for the longest stop.
    Duration longest_lease() const {
        double longest_s = 0;
        for (const StatedStop& stop : stated_stops(inputs_, wants_))
            longest_s = std::max(longest_s, stop.length_s);
        constexpr Duration month = seconds(std::int64_t{30} * 86'400);
        Duration lease = seconds(7'200);
        while (lease::in_seconds(lease) < 4 * longest_s && lease < month) lease = lease * 2;
        return lease;
    }

    /// Returns Choices::points leases of the grid from 2 s to 120 s, round ones if those are
    /// enough.
    std::vector<Duration> plotted_leases() const {
        std::vector<Duration> plotted;
        const std::size_t steps = std::max<std::size_t>(choices_.points, 2) - 1;
        if (choices_.points == 0) return plotted;
        if (choices_.points <= lease::round_leases_s.size())
            for (std::size_t i = 0; i <= steps; ++i)
                plotted.push_back(seconds(
                    lease::round_leases_s.at(i * (lease::round_leases_s.size() - 1) / steps)));
        else
            for (const Duration lease : choices_.lease.values({}, choices_.points))
                plotted.push_back(*std::ranges::lower_bound(leases_, lease));
        return plotted;
    }

    bool is_plotted(const lease::Setting& setting) const {
        return std::ranges::contains(plotted_, setting.lease) &&
               (!renews_freely_ ||
                setting.renew_every == renewal_for(setting.lease, Duration::max()));
    }

    void keep(const lease::Setting& setting) {
        if (!std::ranges::contains(found_, setting)) found_.push_back(setting);
    }

    /// Today's setting has to give way to one that is better in every figure, even if that saves
    /// little.
    void keep_rival_of_now(const std::vector<SettingResult>& results) {
        std::vector<SettingResult> today;
        if (plan_.now) add(*plan_.now, today);
        if (today.empty()) return;
        const Candidate now = candidate_of(today.front(), inputs_, true);
        std::vector<Candidate> rivals = candidates_of(results);
        const Margins margins(inputs_, wants_, rivals);
        const auto rival = std::ranges::find_if(
            rivals, [&now](const Candidate& one) { return is_better_throughout(one, now); });
        if (rival != rivals.end()) keep(rival->result->setting);
    }

    /// The answer says of each target whether it can be met alone.
    void keep_limits_of_each_target() {
        for (const lease::Want& want : wants_) {
            const std::vector<lease::Want> alone{want};
            Search search(choices_, plan_, alone, inputs_);
            const Tier tier = search.needed_tier(search.tier_of(Duration::max()), true);
            for (const lease::Setting& setting : tier.at_limits) keep(setting);
            if (tier.at_limits.empty() && !tier.allowed.empty()) keep(tier.allowed.front().setting);
        }
    }

    Coping coping_of(const std::vector<SettingResult>& results,
                     Duration longest_lease = Duration::max()) const {
        std::vector<StatedStop> given_up = stated_stops(inputs_, wants_);
        double losses = lease::unbounded;
        for (const SettingResult& one : results) {
            if (one.setting.lease > longest_lease) continue;
            losses = std::min(losses, one.expected.value_or(Expected{}).losses);
            std::erase_if(given_up, [&one](const StatedStop& stop) {
                return (stop.is_pause ? pause_survived(one) : outage_survived(one)) >=
                       stop.length_s;
            });
        }
        return {given_up.size(), losses};
    }

    /// False if even the most that more frequent renewals win back would not be worth them.
    bool may_cope_better(const Tier& tier, const Tier& than) const {
        return coping_of(tier.all, tier.reach).is_far_better_than(coping_of(than.allowed));
    }

    bool has_full_margins(const Tier& tier) const {
        std::vector<Candidate> candidates = candidates_of(tier.allowed);
        return Margins(inputs_, wants_, candidates).are_full();
    }

    /// Renewals cost the service. They become more frequent only for the user's deadline, to meet
    /// the targets, or to cope far better within them. A margin may take two such steps.
    Tier needed_tier(Tier tier, bool only_for_targets = false) {
        if (!renews_freely_) return tier;
        const Duration shortest_lease =
            tier.all.empty() ? Duration{} : tier.all.front().setting.lease;
        constexpr Duration most_often_for_stops = milliseconds(100);
        int steps_for_margin = wants_.empty() ? 0 : 2;
        bool is_promising = tier.all.empty() || tier.is_promising;
        bool is_worth_trying = !wants_.empty() && may_cope_better(tier, tier);
        for (const std::int64_t ms : {10'000, 5'000, 2'000, 1'000, 500, 200, 100, 50, 20}) {
            const Duration renewal = milliseconds(ms);
            if (renewal >=
                std::min(lease::usual_renewal(choices_.base, {}), choices_.rarest_renewal))
                continue;
            const bool meets_targets = !tier.allowed.empty();
            const bool for_margin =
                steps_for_margin-- > 0 && meets_targets && !has_full_margins(tier);
            const bool for_stop = is_worth_trying && renewal >= most_often_for_stops;
            if (meets_targets ? only_for_targets || !(for_margin || for_stop) : !is_promising)
                break;
            Tier next = tier_of(renewal);
            if (next.all.empty()) continue;
            is_promising = next.is_promising;
            const bool is_needed =
                !meets_targets || (for_margin && has_full_margins(next)) ||
                coping_of(next.allowed).is_far_better_than(coping_of(tier.allowed));
            // Of the tiers that fail, the first that is quick enough has the nearest misses.
            const bool is_taken = next.allowed.empty() ? tier.longest_quick.ns == 0 : is_needed;
            is_worth_trying = may_cope_better(next, is_taken ? next : tier);
            if (is_taken) tier = std::move(next);
        }
        if (tier.longest_quick.ns == 0)
            if (Tier rare = rare_tier_of(shortest_lease); !rare.allowed.empty()) return rare;
        return tier;
    }

    Duration renewal_for(Duration lease, Duration at_most) const {
        Duration renewal = std::min(
            {lease::usual_renewal(choices_.base, lease), at_most, choices_.rarest_renewal});
        for (const lease::Want& want : wants_) {
            if (figure_of(*want.metric) != &Figures::renewals) continue;
            // The figure is for 1,000 sessions, and jitter only shortens an interval.
            const double jitter = static_cast<double>(choices_.base.jitter_percent) / 200 + 0.01;
            const double least_s = std::min(1'000 / want.at_most / (1 - jitter), 1e6);
            const bool whole = least_s > 3 || choices_.base.system == lease::patroni.name;
            const Duration step = whole ? seconds(1) : milliseconds(100);
            renewal = std::max(renewal,
                               step * std::llround(std::ceil(least_s / lease::in_seconds(step))));
        }
        return renewal;
    }

    /// Returns the choices with one value of each range that the user gave.
    std::vector<lease::Choices> shapes() const {
        constexpr std::size_t points = 5;
        std::vector<lease::Choices> all{choices_};
        for (const auto axis :
             {&lease::Choices::renew, &lease::Choices::deadline, &lease::Choices::lock_delay}) {
            if (!(choices_.*axis).is_range()) continue;
            std::vector<lease::Choices> more;
            for (const lease::Choices& shape : all)
                for (const Duration value : (choices_.*axis).round_values({}, points))
                    more.emplace_back(shape).*axis = exactly(value);
            all = std::move(more);
        }
        return all;
    }

    /// Adds the setting with this lease to `to`, unless it is impossible or unsafe.
    void add(lease::Choices shape, Duration lease, std::vector<SettingResult>& to) const {
        const lease::Setting& base = choices_.base;
        const systems::System* system = lease::system_named(base.system);
        if (system != nullptr && system->granted(lease) != lease) return;
        shape.lease = exactly(lease);
        shape.round_lease = shape.round_renew = shape.round_deadline = false;
        const Duration renewal = shape.renew.values(lease, 1).front();
        if (renewal.ns <= 0 || renewal >= lease) return;
        if (choices_.round_deadline)
            if (const auto deadline =
                    lease::longest_deadline(base, lease, renewal, world_.drift,
                                            inputs_.round_trips.slowest, choices_.least_room))
                shape.deadline = exactly(*deadline);
        const auto settings = lease::settings_of(shape);
        if (!settings) return;
        const lease::Setting& setting = settings.value().front();
        // --emit repairs a renewal that its system refuses, which gives a setting off the grid.
        if (renews_freely_ && setting.renew_every != renewal) return;
        // No lease helps if the user asks for a share of it that the clients refuse.
        if (system != &lease::own_clients || lease::own_clients_can_renew(setting) ||
            shape.renew.kind != lease::Choice::Kind::Fixed)
            add(setting, to);
    }

    void add(const lease::Setting& setting, std::vector<SettingResult>& to) const {
        if (!fits_inputs(setting, inputs_) || !lease::is_granted(setting)) return;
        SettingResult& made = to.emplace_back();
        made.setting = setting;
        made.expected = expectation_.of(setting);
        made.figures.outage_borne = outage_borne(setting, inputs_.round_trips.slow);
    }

    Tier tier_of(Duration renewal_at_most) {
        Tier tier;
        for (lease::Choices shape : shapes()) {
            shape.base.name.clear();
            std::vector<SettingResult> chain;
            for (const Duration lease : leases_) {
                if (renews_freely_) shape.renew = exactly(renewal_for(lease, renewal_at_most));
                add(shape, lease, chain);
            }
            if (chain.empty()) continue;
            judge_chain(chain, tier);
            tier.all.append_range(chain);
        }
        return tier;
    }

    /// If a system has no shorter lease, rarer renewals still shorten the mean takeover, because
    /// more of the lease is over when the holder crashes.
    Tier rare_tier_of(Duration lease) {
        Tier tier;
        for (lease::Choices shape : shapes()) {
            shape.base.name.clear();
            std::vector<SettingResult> chain;
            const Duration most_often = renewal_for(lease, Duration::max());
            for (Duration renewal = lease; renewal > most_often; renewal = renewal - seconds(1)) {
                shape.renew = exactly(renewal);
                add(shape, lease, chain);
            }
            if (!chain.empty()) judge_chain(chain, tier);
        }
        return tier;
    }

    /// True if the preset's own times are a candidate that the grid lacks.
    bool keeps_preset() const {
        const lease::Setting& base = choices_.base;
        return renews_freely_ && choices_.round_deadline && !base.name.empty() &&
               !base.system.empty() && !lease::is_of_own_clients(base) &&
               choices_.lock_delay.kind == lease::Choice::Kind::Unset &&
               base.renew_every <= choices_.rarest_renewal && fits_inputs(base, inputs_) &&
               base.deadline <= lease::deadline_with_room(base, choices_.least_room);
    }

    /// Finds by simulation which settings of the chain meet the targets.
    void judge_chain(const std::vector<SettingResult>& chain, Tier& tier) {
        const auto mark = [&](std::size_t i) {
            if (i < chain.size()) tier.at_limits.push_back(chain[i].setting);
        };
        const std::size_t end = limits_.count_quick(chain);
        if (end == 0) {
            mark(0);
            tier.is_promising = true;
            return;
        }
        const lease::Setting& quick = chain[end - 1].setting;
        tier.longest_quick = std::max(tier.longest_quick, quick.lease);
        const Duration reach = quick.lease + quick.lease / 10 + quick.renew_every * 8 + seconds(3);
        tier.reach = std::max(tier.reach, reach);
        const bool is_limited = end < chain.size();
        if (is_limited) mark(end - 1);
        if (is_limited && end > 1) mark(end - 2);
        if (is_limited && !limits_.is_long_enough(chain[end - 1])) {
            mark(end);
            const auto farthest = std::ranges::lower_bound(
                chain.begin(), chain.end() - 1, reach, {},
                [](const SettingResult& one) { return one.setting.lease; });
            tier.is_promising = tier.is_promising || limits_.is_long_enough(*farthest);
            return;
        }
        const std::size_t first = limits_.count_too_short(std::span(chain).first(end));
        if (first > 0) mark(first - 1);
        if (first == end) return;
        if (first > 0) mark(first);
        tier.allowed.insert(tier.allowed.end(), chain.begin() + static_cast<std::ptrdiff_t>(first),
                            chain.begin() + static_cast<std::ptrdiff_t>(end));
    }

    std::vector<Candidate> candidates_of(const std::vector<SettingResult>& results) const {
        return mapped(results, [&](const auto& one) { return candidate_of(one, inputs_, true); });
    }

    void keep_cheapest(const std::vector<SettingResult>& results) {
        std::vector<Candidate> candidates = candidates_of(results);
        const Margins margins(inputs_, wants_, candidates);
        for (const bool allowance : {true, false})
            for (const Candidate* one : cheapest_at_some_price(candidates, allowance))
                keep(one->result->setting);
        // The cost falls steeply up to the first setting that outlasts a trouble. Today's setting
        // has to stand up to these, and the closed forms know nothing of slow answers.
        std::vector<StatedStop> troubles = stated_stops(inputs_, wants_);
        troubles.push_back({true, lease::in_seconds(longest_of(world_.round_trip))});
        for (const StatedStop& stop : troubles) {
            const auto quickest =
                std::ranges::min_element(candidates, {}, [&](const Candidate& one) {
                    return stop.survived_by(one) >= stop.length_s * lease::stop_margin
                               ? one.crash_wait
                               : lease::unbounded;
                });
            if (quickest != candidates.end()) keep(quickest->result->setting);
        }
    }

    const lease::Choices choices_;
    const SweepPlan& plan_;
    const std::vector<lease::Want>& wants_;
    const Sweep inputs_;
    const Conditions world_;
    const Expectation expectation_;
    TargetLimits limits_;
    const std::vector<Duration> leases_;
    const std::vector<Duration> plotted_;
    const bool renews_freely_;
    std::vector<lease::Setting> found_;
};

}  // namespace

Result<std::vector<lease::Setting>> searched_settings(const lease::Choices& choices,
                                                      const SweepPlan& plan,
                                                      const std::vector<lease::Want>& wants) {
    auto inputs = sweep_without_results(plan);
    if (!inputs) return inputs.error();
    inputs.value().searched = true;
    return Search(choices, plan, wants, std::move(inputs).value()).run();
}

}  // namespace lockstep::advisor
