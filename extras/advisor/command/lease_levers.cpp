#include "extras/advisor/command/lease_levers.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/command/lease_input.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <functional>
#include <optional>

namespace lockstep::advisor::command {
namespace {

struct Question {
    lease::command::LeaseArguments arguments;
    Conditions world;
};

struct Lever {
    std::string change;  ///< the suggestion as shown to the user: "with --lock-delay 0s"
    std::string risk;
    std::function<void(Question&)> pull;
};

/// Returns suggestions that the user can apply by changing only the configuration.
std::vector<Lever> levers_of_settings(const lease::command::LeaseArguments& arguments,
                                      const std::vector<lease::Want>& wants,
                                      const lease::Setting& closest, const Sweep& sweep) {
    const Duration round_trip = sweep.round_trips.slowest;
    std::vector<Lever> levers;
    if (closest.lock_delay.ns > 0)
        levers.push_back(
            {"with --lock-delay 0s",
             fmt::format("without the lock delay of {}, the next holder starts as soon "
                         "as the lease has expired, while the old one may still "
                         "write. Only fencing stops those writes",
                         text::span_text(closest.lock_delay)),
             [](Question& q) { q.arguments.lock_delay = "0s"; }});
    const auto counts_deploys = [](const lease::Want& want) {
        const auto figure = figure_of(*want.metric);
        return figure == &Figures::release_p50 || figure == &Figures::release_p99 ||
               figure == &Figures::without_holder;
    };
    if (!lease::releases_at_exit(closest) && round_trip <= lease::slowest_harmless_release &&
        std::ranges::any_of(wants, counts_deploys))
        levers.push_back({"with --release-on-cancel",
                          "a leader works until its release is answered, and a late release can "
                          "free the next leader's lease",
                          [](Question& q) { q.arguments.release_on_cancel = true; }});
    if (sweep.now && round_trip.ns == 0 &&
        lease::room_for_answer(sweep.now->setting, sweep.drift) > lease::usual_room())
        levers.push_back({"without --now",
                          "less room for slow replies than today can give two leaders, so give "
                          "your slowest with --rtt",
                          [](Question& q) { q.arguments.now.clear(); }});
    if (!arguments.renew.empty())
        levers.push_back({"without --renew", "other renewals change the load on the service",
                          [](Question& q) { q.arguments.renew.clear(); }});
    if (!arguments.deadline.empty())
        levers.push_back({"without --deadline",
                          "a later deadline leaves running work less time to end",
                          [](Question& q) { q.arguments.deadline.clear(); }});
    return levers;
}

Lever all_together(const std::vector<Lever>& levers) {
    std::vector<std::string> changes;
    std::vector<std::string> risks;
    for (const Lever& lever : levers) {
        changes.push_back(lever.change);
        risks.push_back(lever.risk);
    }
    return {joined(changes, " and "), joined(risks, "; "), [levers](Question& question) {
                for (const Lever& lever : levers) lever.pull(question);
            }};
}

/// Returns suggestions that need a change of the system itself, such as a faster network.
std::vector<Lever> levers_of_system(const lease::RoundTrips& round_trips,
                                    const lease::Setting& closest) {
    std::vector<Lever> levers;
    // Suggest faster round trips only if they are slow now. Otherwise the gain would be small.
    if (round_trips.slowest > milliseconds(100))
        levers.push_back({"with round trips of a few milliseconds",
                          "the holder must run close to a service that is never overloaded",
                          [](Question& q) {
                              q.world.round_trip = {};
                              q.world.slowest_answer = {};
                          }});
    const systems::System* system = lease::system_named(closest.system);
    // Patroni works only with the lock services that it has a driver for.
    if (system == nullptr || system == &lease::patroni) return levers;
    const bool is_own = lease::is_of_own_clients(closest);
    const std::string preset = is_own ? "embedded" : "lockstep";
    std::string risk = is_own ? "your program must embed core/client, which leaves running work "
                                "hardly any time to end"
                              : "you must move to another lock service";
    if (closest.lease == system->shortest_lease)
        risk +=
            fmt::format(", because {} grants no lease below {}{}{}", system->title,
                        text::span_text(closest.lease),
                        system->server_defaults.empty() ? "" : " with ", system->server_defaults);
    levers.push_back({"with --preset " + preset, risk, [preset](Question& q) {
                          q.arguments.preset = preset;
                          q.arguments.emit = q.arguments.now = q.arguments.lock_delay = "";
                          q.arguments.release_on_cancel = false;
                      }});
    return levers;
}

class LeverSearch {
public:
    LeverSearch(const Sweep& sweep, const Conclusions& conclusions)
        : conclusions_(conclusions),
          sweep_(sweep),
          wants_(conclusions.wants),
          answer_(conclusions.answer) {}

    void try_each(const std::vector<Lever>& levers, const Question& asked) {
        for (const Lever& lever : levers) {
            Question question = asked;
            question.arguments.without_defaults = true;
            lever.pull(question);
            // Skip the extra leases that --points adds, because only the plots need them.
            if (question.arguments.lease.empty()) question.arguments.points = 0;
            try_one(lever, question);
        }
    }

    void try_without_each_target() {
        for (std::size_t w = 0; wants_.size() > 1 && w < wants_.size(); ++w) {
            std::vector<lease::Want> others = wants_;
            others.erase(others.begin() + static_cast<std::ptrdiff_t>(w));
            std::optional<std::size_t> best;
            const double sign = wants_[w].at_least > 0 ? -1 : 1;
            const auto value = [&](std::size_t i) { return answer_.judged[i][w].value; };
            for (std::size_t i = 0; i < sweep_.results.size(); ++i)
                if (qualifies(sweep_.results[i], sweep_, others) &&
                    (!best || sign * value(i) < sign * value(*best)))
                    best = i;
            if (best)
                found.push_back(fmt::format(
                    "without '{}', {} meets the rest. The risk: that figure is then {}. {}",
                    wants_[w].text, setting_text(sweep_.results[*best].setting),
                    amount_text(wants_[w], value(*best)),
                    caveats_text(sweep_.results[*best], sweep_, conclusions_)));
        }
    }

    std::vector<std::string> found;

private:
    void try_one(const Lever& lever, const Question& question) {
        const auto plan = lease_plan(question.arguments, wants_, question.world);
        if (!plan) return;
        const auto made = advisor::sweep(plan.value());
        if (!made) return;
        const auto chosen = advisor::answer(made.value(), wants_, answer_.prices).chosen;
        if (!chosen) return;
        const SettingResult& result = made.value().results[*chosen];
        found.push_back(fmt::format("{}, {} meets all targets. The risk: {}. {}", lever.change,
                                    setting_text(result.setting), lever.risk,
                                    caveats_text(result, made.value(), conclusions_)));
    }

    const Conclusions& conclusions_;
    const Sweep& sweep_;
    const std::vector<lease::Want>& wants_;
    const Answer& answer_;
};

/// True if no setting meets the targets, so that the report should suggest other changes. False if
/// the report already tells the user what to do, such as to collect a longer log.
bool needs_lever(const Sweep& sweep, const Conclusions& conclusions) {
    const Answer& answer = conclusions.answer;
    if (answer.chosen || answer.keep_now || !has_trouble(sweep, conclusions.wants)) return false;
    return better_unlisted(sweep, conclusions) == nullptr &&
           std::ranges::contains(answer.judged.at(answer.nearest), Met::No, &Judged::met);
}

}  // namespace

std::vector<std::string> levers_for(const lease::command::LeaseArguments& arguments,
                                    const Conditions* world, const Sweep& sweep,
                                    const Conclusions& conclusions) {
    if (!needs_lever(sweep, conclusions)) return {};
    const lease::Setting& closest = sweep.results[conclusions.answer.nearest].setting;
    LeverSearch search(sweep, conclusions);
    if (world == nullptr) {
        search.try_without_each_target();
        search.found.emplace_back("ask without --from, so that Lockstep can try other options.");
        return search.found;
    }
    const Question asked{arguments, *world};
    std::vector<Lever> of_settings =
        levers_of_settings(arguments, conclusions.wants, closest, sweep);
    search.try_each(of_settings, asked);
    if (!arguments.lease.empty())
        of_settings.push_back({"without --lease", "another lease changes expiries and takeovers",
                               [](Question& q) { q.arguments.lease.clear(); }});
    if (search.found.empty() && of_settings.size() > 1)
        search.try_each({all_together(of_settings)}, asked);
    if (search.found.empty()) search.try_without_each_target();
    if (search.found.empty()) search.try_each(levers_of_system(sweep.round_trips, closest), asked);
    if (search.found.empty())
        search.found.emplace_back(
            "no other option meets the targets either. Loosen them, or make the pauses, outages "
            "and crashes of your inputs shorter or rarer.");
    return search.found;
}

}  // namespace lockstep::advisor::command
