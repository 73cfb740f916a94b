// The laws that the advice of `lease` obeys for all inputs:
// 1. No setting with the same safety margin and renewal saves over a tenth of the lost time.
// 2. The best setting does not depend on --now, except that it renews at least as often.
// 3. Advice moves the right way. For example, more crashes never lead to a slower takeover.
// 4. The safety margin is there, unless a target forbids it.
// 5. No figure is impossible, such as more lost time than a month has.
// 6. Terminal, JSON and HTML page agree.
#include "tests/extras/advisor/plain_grid.hpp"
#include "tests/support/patterns.hpp"

namespace lockstep::test::lease_laws {
namespace {

using drawn_question::ask;
using drawn_question::drawn;
using drawn_question::drawn_between;
using drawn_question::law_cases;
using drawn_question::one_in;
using drawn_question::one_of;
using drawn_question::Question;
using drawn_question::Stops;
using lease_program::Advice;
using lease_program::Cases;
using Json = nlohmann::json;

constexpr double month_s = 30 * 86'400;

bool advises(const Advice& advice) {
    return advice.report.contains("keep_now");
}

double time_of(const Json& result, const char* name) {
    return result.at("setting").at(name);
}

double figure_of(const Json& result, const char* name) {
    return result.at("figures").at(name).at("value");
}

double survived(const Json& result, const Stops& stops) {
    return result.at(stops.option == "pauses" ? "pause_borne_s" : "outage_borne_s");
}

const Json& best_of(const Advice& advice) {
    return advice.report.at("settings").at(advice.report.at("chosen").get<std::size_t>());
}

advisor::Sweep sweep_of(const Advice& advice) {
    std::string command;
    return advisor::read_sweep("report", advice.report.dump(), command).value();
}

advisor::SettingResult advised_result(const Advice& advice) {
    const advisor::Sweep sweep = sweep_of(advice);
    return advice.keeps() && sweep.now ? *sweep.now : sweep.results.at(advice.report.at("chosen"));
}

double most_often_s(const Question& question) {
    return question.preset == "patroni" ? 1 : 0.1;
}

/// A setting that the other laws rule out does not count against the first.
bool leaves_room(const advisor::Candidate& one, const Question& question,
                 const plain_grid::Grid& grid) {
    const bool knows_elections = std::ranges::contains(question.stops, "failovers", &Stops::option);
    if (one.outage_survived <= (question.preset == "openshift" ? 103 : knows_elections ? 0 : 2.5))
        return false;
    const auto is_narrow = [](double survived_s, double stop_s) {
        return survived_s >= stop_s && survived_s < 1.25 * stop_s;
    };
    for (const Stops& stops : question.stops)
        if (is_narrow(stops.option == "pauses" ? one.pause_survived : one.outage_survived,
                      stops.longest_s))
            return false;
    return std::ranges::none_of(grid.wants(), [&](const lease::Want& want) {
        return is_narrow(one.outage_survived, want.at_least) ||
               (want.metric->name == "losses" && one.losses_with_margin > want.at_most);
    });
}

/// Surviving a stop is worth more frequent renewals, and needs no margin if a target forbids that.
void check_gives_up_only_if_it_must(const Advice& advice, const Question& question,
                                    const plain_grid::Grid& grid) {
    const auto limits_takeover = [](const lease::Want& want) {
        return want.metric->name.starts_with("crash");
    };
    if (std::ranges::none_of(grid.wants(), limits_takeover)) return;
    const advisor::SettingResult advised = advised_result(advice);
    const auto plain_cost = [&grid](advisor::Candidate one) {
        one.losses = one.result->expected->losses;
        return grid.cost(one);
    };
    const advisor::Candidate given = advisor::candidate_of(advised, grid.inputs(), true);
    const bool needs_room = std::ranges::any_of(grid.wants(), [&given](const lease::Want& want) {
        return want.metric->name == "losses" && given.losses_with_margin > want.at_most;
    });
    for (const Stops& stops : question.stops) {
        if (survived(advice.advised(), stops) >= stops.longest_s) continue;
        // A setting may miss a stop by so little that it nearly always survives it.
        if (advised.expected && advised.expected->losses < stops.a_month / 100) continue;
        RC_TAG("gives up on a stop");
        const auto is_far_better = [&](const advisor::Candidate& one) {
            const double survived_s =
                stops.option == "pauses" ? one.pause_survived : one.outage_survived;
            return survived_s >= 1.03 * stops.longest_s &&
                   one.outage_survived >= given.outage_survived &&
                   (needs_room || plain_cost(one) < 0.4 * plain_cost(given));
        };
        RC_ASSERT(grid.find(most_often_s(question), is_far_better) == "");
    }
}

/// Returns the number after these words, in seconds if it has a unit.
double number_after(const std::string& text, const std::string& words) {
    const PatternMatch found = first_match(text, words + R"( ([0-9.e+-]+) ?(ms|s|min|h|days)?\b)");
    RC_ASSERT(!found.empty());
    const std::map<std::string, double> units{{"", 1},     {"ms", 0.001}, {"s", 1},
                                              {"min", 60}, {"h", 3'600},  {"days", 86'400}};
    return std::stod(found[1]) * units.at(found[2]);
}

/// Returns the line with the recommendation. A warning about two holders may come before it.
std::string headline_of(std::string answer) {
    if (answer.starts_with("Two holders are possible")) answer.erase(0, answer.find('\n') + 1);
    return answer.substr(0, answer.find('\n'));
}

bool is_rounded(double shown, double exact) {
    return std::abs(shown - exact) <= 0.01 * exact + 0.1;
}

void check_possible(const Json& result) {
    const double unrenewed_s = std::min(time_of(result, "deadline_s"), time_of(result, "lease_s"));
    for (const char* name : {"losses", "stood down", "taken over"})
        RC_ASSERT(figure_of(result, name) * unrenewed_s <= month_s * 1.000001);
    RC_ASSERT(figure_of(result, "double belief") <= 365 * 86'400);
    RC_ASSERT(figure_of(result, "without holder") <= 1.000001);
}

void check_possible(const Advice& advice) {
    for (const Json& result : advice.report.at("settings")) check_possible(result);
    for (const double lost_s : advice.report.at("lost_s_a_month")) RC_ASSERT(lost_s <= month_s);
}

/// True if the setting renews more rarely, and still survives a longer outage, because its last
/// retry falls closer to the deadline. With a deadline of 3 s, renewals every 0.7 s survive 2.8 s,
/// and renewals every 0.5 s only 2.5 s. The search tries only round intervals, and may miss this.
bool fits_its_deadline_better(const lease::Setting& setting, double renewal_s) {
    const lease::Setting as_advised = lease::with_times(setting, setting.lease, setting.deadline,
                                                        plain_grid::length_of(renewal_s));
    return lease::can_set_renewal(setting) && setting.renew_every > as_advised.renew_every &&
           advisor::outage_borne(setting) > advisor::outage_borne(as_advised);
}

void check_search(const Cases& cases, const Question& question) {
    const Advice advice = ask(cases, question.options(cases));
    plain_grid::Grid grid(question);
    grid.keeping_room_of(sweep_of(advice).now);
    if (!advises(advice)) {
        RC_TAG("no setting");
        RC_ASSERT(advice.says("No setting meets all targets. The closest is "));
        RC_ASSERT(grid.find(most_often_s(question),
                            [](const advisor::Candidate&) { return true; }) == "");
        return;
    }
    const Json& report = advice.report;
    const double cost = advice.keeps()
                            ? report.at("now_choice_cost_s")
                            : report.at("choice_cost_s").at(report.at("chosen").get<std::size_t>());
    const auto is_cheaper = [&](double share) {
        return [&, share](const advisor::Candidate& one) {
            return grid.cost(one) < share * cost && leaves_room(one, question, grid);
        };
    };
    const double renewal_s = time_of(advice.advised(), "renew_s");
    const auto is_missed = [&](const advisor::Candidate& one) {
        return is_cheaper(0.9)(one) && !fits_its_deadline_better(one.result->setting, renewal_s);
    };
    RC_ASSERT(grid.find(renewal_s, is_missed) == "");
    check_gives_up_only_if_it_must(advice, question, grid);
    // The judge is not blind: it finds a setting that is nearly as good as the advice.
    if (question.wants.empty() && !advice.keeps())
        RC_ASSERT(grid.find(renewal_s, is_cheaper(1.25)) != "");
}

}  // namespace

// printed_figures_test.cpp judges the first law from outside. This judge sees many more settings.
TEST_CASE("lease-laws: the search misses no setting of a fine grid") {
    const Cases cases;
    check_property("the search", [&cases] { check_search(cases, drawn()); }, law_cases());
}

// 5/3/0.7 s is cheaper than the advice of 6/4/0.5 s, but only because 0.7 s fits its deadline.
TEST_CASE("lease-laws: the search need not try a renewal between its round intervals") {
    const Cases cases;
    const Question question{.preset = "kubernetes",
                            .stops = {{"pauses", 1.3, 40, 160}, {"outages", 46, 1.1, 1.1}},
                            .deploys_a_month = 23,
                            .wants = {"crash takeover mean < 160s", "losses < 9.2/month"},
                            .now = "55s"};
    check_property("the search", [&] { check_search(cases, question); }, cases_of_law(1));
}

TEST_CASE("lease-laws: the best setting does not depend on --now") {
    const Cases cases;
    const auto law = [&cases] {
        Question question = drawn();
        // For client-go, the advice keeps today's room for a reply.
        RC_PRE(question.preset != "kubernetes" && question.preset != "openshift");
        question.now.clear();
        const Advice fresh = ask(cases, question.options(cases));
        question.now = drawn_question::drawn_now();
        const Advice advice = ask(cases, question.options(cases));
        RC_ASSERT(fresh.report.contains("chosen") == advice.report.contains("chosen"));
        if (!fresh.report.contains("chosen")) return;
        RC_ASSERT(best_of(fresh).at("setting") == best_of(advice).at("setting"));
        const auto tells_of_outages = [](const Stops& stops) {
            return stops.option == "outages" || stops.option == "partitions";
        };
        if (std::ranges::any_of(question.stops, tells_of_outages) ||
            std::ranges::any_of(question.wants, [](const auto& want) { return want[0] == 'o'; }))
            return;
        const std::string headline = headline_of(advice.report.at("answer"));
        RC_ASSERT(headline.contains(", unless you must survive "));
        const double outage_s = advice.advised().at("outage_borne_s");
        const double today_s = advice.report.at("now").at("outage_borne_s");
        RC_ASSERT(is_rounded(number_after(headline, "outages of more than"), outage_s));
        if (today_s > outage_s + 0.1)
            RC_ASSERT(is_rounded(number_after(headline, "yours survives"), today_s));
    };
    check_property("law 2", law, law_cases());
}

TEST_CASE("lease-laws: the advice moves the right way") {
    const Cases cases;
    const auto law = [&cases] {
        const Question question = drawn();
        const Advice before = ask(cases, question.options(cases));
        RC_PRE(advises(before));
        Question worse = question;
        Stops& stops = worse.stops[one_in(2) ? 0 : worse.stops.size() - 1];
        const double factor = drawn_between(1.1, 4);
        if (one_in(2)) {
            stops.a_month *= factor;
        } else {
            stops.longest_s = std::round(stops.longest_s * factor * 100) / 100;
            stops.shortest_s = std::round(stops.shortest_s * factor * 100) / 100;
        }
        // Whether today's setting stays is a matter of the second law.
        const Advice after = ask(cases, worse.options(cases));
        if (before.report.contains("chosen") && after.report.contains("chosen") &&
            survived(best_of(after), stops) < survived(best_of(before), stops)) {
            RC_ASSERT(survived(best_of(after), stops) < stops.longest_s);
            if (!after.keeps())
                RC_ASSERT(after.says(stops.option == "pauses" ? "gives up on pauses"
                                                              : "gives up on outages"));
        }
        Question crashing = question;
        crashing.crashes_a_month = question.crashes_a_month.value_or(30.0 / 7) * factor;
        const Advice hasty = ask(cases, crashing.options(cases));
        RC_ASSERT(advises(hasty));
        // The simulated means of one setting differ by chance.
        if (hasty.advised().at("setting") != before.advised().at("setting"))
            RC_ASSERT(figure_of(hasty.advised(), "crash takeover mean") <=
                      figure_of(before.advised(), "crash takeover mean") * 1.02);
    };
    check_property("law 3", law, law_cases());
}

TEST_CASE("lease-laws: there is a margin") {
    const Cases cases;
    const auto law = [&cases] {
        const Question question = drawn();
        const Advice advice = ask(cases, question.options(cases));
        RC_PRE(advises(advice));
        for (const Stops& stated : question.stops) {
            const auto losses_at = [&](double factor) {
                const double length_s = stated.longest_s * factor;
                const Question alone{.preset = question.preset,
                                     .releases = question.releases,
                                     .stops = {{stated.option, 30, length_s, length_s}}};
                return plain_grid::Grid(alone)
                    .simulated(advised_result(advice).setting)
                    .figures.losses.value;
            };
            if (losses_at(1) > 0) {
                RC_ASSERT(advice.says("It gives up on "));
            } else if (losses_at(1.25) > 0) {
                RC_TAG("a target forbids the margin");
                RC_ASSERT(advice.says("It has little margin") || advice.says("It gives up on "));
                if (advice.says("It gives up on ")) continue;
                const auto has_margin = [&stated](const advisor::Candidate& one) {
                    return (stated.option == "pauses" ? one.pause_survived : one.outage_survived) >=
                           1.25 * stated.longest_s;
                };
                RC_ASSERT(plain_grid::Grid(question)
                              .keeping_room_of(sweep_of(advice).now)
                              .find(time_of(advice.advised(), "renew_s"), has_margin) == "");
            }
        }
    };
    check_property("law 4", law, law_cases());
}

TEST_CASE("lease-laws: no figure is impossible") {
    const Cases cases;
    const auto law = [&cases] {
        Question question = drawn();
        question.wants.clear();
        if (one_in(4)) {
            for (Stops& stops : question.stops)
                stops = {stops.option, drawn_between(100, 1e5), 1, 900};
            check_possible(ask(cases, question.options(cases) + " --span 2h"));
            return;
        }
        question.stops.clear();
        const auto option =
            one_of<std::string>({"pauses", "outages", "partitions", "failovers", "disk", "rtt"});
        const double stop_s = drawn_between(1.1, 600);
        const double excerpt_s = std::min(std::ceil(stop_s * drawn_between(1.1, 10'000)), 80'000.0);
        cases.write("excerpt.csv", fmt::format("time,duration_s\n1700000000,{}\n{:.0f},\n", stop_s,
                                               1.7e9 + excerpt_s));
        const bool emits = question.preset == "kubernetes" || question.preset == "etcd";
        const Advice advice =
            ask(cases, fmt::format("{} --{} excerpt.csv{}", question.options(cases), option,
                                   emits ? " --emit " + question.preset : ""));
        check_possible(advice);
        for (const Json& result : advice.report.at("settings"))
            RC_ASSERT(figure_of(result, "losses") <= 1.000001);
        RC_ASSERT(advice.says("Too little data"));
        RC_ASSERT(!advice.says("Settings for "));
    };
    check_property("law 5", law, law_cases());
}

// page_browser_test.py has the rest of this law: the page after a change of its fields.
TEST_CASE("lease-laws: terminal, JSON and page agree") {
    const Cases cases;
    const auto law = [&cases] {
        const Question question = drawn();
        const Advice advice = ask(cases, question.options(cases) + " --html page.html");
        const std::string page = cases.read("page.html");
        const std::string answer = advice.report.at("answer");
        const std::string first_line = answer.substr(0, answer.find('\n'));
        RC_ASSERT(advice.screen.starts_with(first_line));
        const std::string headline = headline_of(answer);
        if (headline != first_line)
            RC_ASSERT(page.contains("<p class=\"doubt\">" + first_line + "</p>"));
        RC_ASSERT(page.contains("<p class=\"big\">" + headline + "</p>"));
        if (!advises(advice)) return;
        const Json& advised = advice.advised();
        const Json& prices = advice.report.at("prices");
        const std::size_t box = page.find("<div class=\"as-simulated\">");
        for (const std::string& text : {advice.screen, page.substr(box, 2'000)}) {
            const auto shows = [&text](const char* words, double exact) {
                return is_rounded(number_after(text, words), exact);
            };
            RC_ASSERT(shows("a lease of", time_of(advised, "lease_s")));
            if (question.preset == "zookeeper" || question.preset == "consul" ||
                question.preset == "redisson")
                RC_ASSERT(!text.contains("a deadline of"));
            else
                RC_ASSERT(shows("a deadline of", time_of(advised, "deadline_s")));
            RC_ASSERT(shows("a renewal every", time_of(advised, "renew_s")));
            RC_ASSERT(shows("a pause of", advised.at("pause_borne_s")));
            RC_ASSERT(shows("an outage of", advised.at("outage_borne_s")));
            RC_ASSERT(shows("the takeover takes", figure_of(advised, "crash takeover mean")));
            if (!question.wants.empty()) continue;
            RC_ASSERT(
                shows("Lost time:", advice.keeps()
                                        ? advice.report.at("now_lost_s_a_month")
                                        : advice.report.at("lost_s_a_month")
                                              .at(advice.report.at("chosen").get<std::size_t>())));
        }
        if (question.deploys_a_month)
            RC_ASSERT(is_rounded(prices.at("deploys_a_month"), *question.deploys_a_month));
        else
            RC_ASSERT(prices.at("deploys_a_month") == 0);
        for (const std::string field : {"crashes", "deploys"}) {
            const std::size_t value = page.find("value=\"", page.find("<input id=\"" + field));
            RC_ASSERT(
                is_rounded(std::stod(page.substr(value + 7, 20)), prices.at(field + "_a_month")));
        }
        // The closed form behind the lost time agrees with the simulation.
        const double wait_s = advised.at("expected").at("crash_wait_s");
        RC_ASSERT(std::abs(wait_s / figure_of(advised, "crash takeover mean") - 1) < 0.1);
    };
    check_property("law 6", law, law_cases());
}

}  // namespace lockstep::test::lease_laws
