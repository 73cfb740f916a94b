// Holds the advice of `lease` against what it prints, and what it prints against the simulator.
// These judges know only the program's output.
#include "tests/extras/advisor/drawn_question.hpp"
#include "tests/support/patterns.hpp"

#include <map>

namespace lockstep::test::printed_figures {
namespace {

using drawn_question::ask;
using drawn_question::drawn;
using drawn_question::drawn_between;
using drawn_question::law_cases;
using drawn_question::one_in;
using drawn_question::one_of;
using drawn_question::Question;
using lease_program::Advice;
using lease_program::Cases;
using Json = nlohmann::json;

double time_of(const Json& result, const char* name) {
    return result.at("setting").at(name);
}

double figure_of(const Json& result, const char* name) {
    return result.at("figures").at(name).at("value");
}

double lost_by(const Advice& advice) {
    const Json& report = advice.report;
    return advice.keeps() ? report.at("now_lost_s_a_month")
                          : report.at("lost_s_a_month").at(report.at("chosen").get<std::size_t>());
}

double in_seconds(const std::string& number, const std::string& unit) {
    static const std::map<std::string, double> units{
        {"ms", 0.001}, {"s", 1}, {"min", 60}, {"h", 3'600}, {"days", 86'400}};
    return std::stod(number) * units.at(unit);
}

/// A row of the table on the screen.
struct Row {
    double renewal, pause, outage, takeover, losses, unseen, lost;
    std::string remark;
};

std::vector<Row> rows_of(const Advice& advice) {
    const char* row =
        R"(/([\d.]+) s +([\d.]+) s +([\d.]+) s +([\d.]+) (m?s) +([\d.]+) +([\d.]+) +([\d.]+) (s|min|h|days) *(.*))";
    const std::string answer = advice.report.at("answer");
    std::vector<Row> rows;
    for (const PatternMatch& cells : every_match(answer, row))
        rows.push_back({std::stod(cells[1]), std::stod(cells[2]), std::stod(cells[3]),
                        in_seconds(cells[4], cells[5]), std::stod(cells[6]), std::stod(cells[7]),
                        in_seconds(cells[8], cells[9]), cells[10]});
    return rows;
}

/// Returns the options for leases around the advised one, which renew as it does.
std::string rivals_of(const Json& advised, const Question& question) {
    const double lease_s = time_of(advised, "lease_s");
    std::string options =
        fmt::format(" --lease {}s..{}s --points {}", lease_s / 3, lease_s * 3, few_or_all(7, 16));
    if (question.preset == "kubernetes" || question.preset == "openshift")
        options +=
            question.releases
                ? fmt::format(" --deadline lease*{}", time_of(advised, "deadline_s") / lease_s)
                : fmt::format(" --deadline lease-{}s", lease_s - time_of(advised, "deadline_s"));
    const bool is_fixed = question.preset == "etcd" || question.preset == "consul" ||
                          question.preset == "zookeeper" || question.preset == "redisson";
    return is_fixed ? options : options + fmt::format(" --renew {}s", time_of(advised, "renew_s"));
}

/// Tightens a target for takeovers, so that no rival of the advice meets it only by chance.
std::string with_room_for_chance(const std::string& want) {
    const PatternMatch limit = first_match(want, R"((crash takeover \w+) < ([\d.]+)s)");
    if (limit.empty()) return want;
    return fmt::format("{} < {:.3f}s", limit[1],
                       drawn_question::clear_share_of_limit * std::stod(limit[2]));
}

}  // namespace

TEST_CASE("lease-laws: nothing beats the advice") {
    const Cases cases;
    const auto law = [&cases] {
        Question question = drawn();
        const Advice advice = ask(cases, question.options(cases));
        RC_PRE(advice.report.contains("keep_now"));
        const std::string rivals = rivals_of(advice.advised(), question);
        question.now.clear();
        std::ranges::transform(question.wants, question.wants.begin(), with_room_for_chance);
        const Advice rival = ask(cases, question.options(cases) + rivals);
        RC_PRE(rival.report.contains("keep_now"));
        // A list that has no setting with enough room gets one without.
        RC_PRE(!rival.says("It has little margin") && !rival.says("may not survive an election"));
        RC_PRE(question.preset != "openshift" || rival.advised().at("outage_borne_s") >= 104);
        RC_TAG(lost_by(rival) < 1.25 * lost_by(advice) ? "a close rival" : "no close rival");
        RC_ASSERT(lost_by(rival) >= 0.9 * lost_by(advice));
    };
    check_property("law 1", law, law_cases());
}

TEST_CASE("lease-price: the choice uses the figures and the price that the answer prints") {
    const Cases cases;
    const auto law = [&cases] {
        Question question = drawn();
        question.wants.clear();
        question.deploys_a_month.reset();
        const Advice advice = ask(cases, question.options(cases));
        // The screen must show a default price. If the user gave the price, it is enough that the
        // full answer repeats it.
        const std::string told =
            question.loss_cost_s ? advice.report.at("answer").get<std::string>() : advice.screen;
        const PatternMatch price = first_match(told, R"(assumed +an expiry costs ([\d.]+) (\w+))");
        RC_ASSERT(!price.empty());
        const double loss_s = in_seconds(price[1], price[2]);
        RC_ASSERT(question.crashes_a_month || advice.says("the holder crashes once a week"));
        const double crashes = question.crashes_a_month.value_or(30.0 / 7);

        const std::vector<Row> rows = rows_of(advice);
        const auto chosen = std::ranges::find_if(
            rows, [](const Row& row) { return row.remark.ends_with("chosen"); });
        RC_ASSERT(chosen != rows.end());
        for (const Row& row : rows) {
            const double sum = std::min(crashes * row.takeover + (row.losses + row.unseen) * loss_s,
                                        30 * 86'400.0);
            RC_ASSERT(std::abs(row.lost - sum) <= 0.06 * sum);
            if (!row.remark.empty() && row.remark != "<- now") continue;
            RC_ASSERT(row.lost >= 0.9 * chosen->lost);
            RC_ASSERT_FALSE(row.pause > chosen->pause && row.outage > chosen->outage &&
                            row.takeover < 0.99 * chosen->takeover &&
                            row.losses <= chosen->losses && row.lost < chosen->lost &&
                            row.renewal >= chosen->renewal);
        }

        Question stated = question;
        if (!stated.loss_cost_s) stated.loss_cost_s = loss_s;
        const std::string weekly = question.crashes_a_month ? "" : " --crashes 1/week";
        RC_ASSERT(ask(cases, stated.options(cases) + weekly).advised().at("setting") ==
                  advice.advised().at("setting"));
        if (question.loss_cost_s) return;

        const char* condition =
            R"(^(?:Two holders are possible[^.]*(?:\.\d[^.]*)*\. )?)"
            R"([^.]*(?:\.\d[^.]*)* if an expiry costs (less|more) than ([\d.]+) (\w+) \(otherwise ([\d.]+))";
        if (const PatternMatch limit = first_match(advice.screen, condition); !limit.empty()) {
            RC_TAG("hangs on the price");
            stated.loss_cost_s =
                in_seconds(limit[2], limit[3]) * (limit[1] == "less" ? 1.006 : 0.994);
            RC_ASSERT(std::abs(ask(cases, stated.options(cases)).lease_s() / std::stod(limit[4]) -
                               1) < 0.05);
        } else if (advice.says("It gives up on")) {
            stated.loss_cost_s = loss_s * 10;
            RC_ASSERT(ask(cases, stated.options(cases)).says("It gives up on"));
        }
    };
    check_property("one price", law, law_cases());
}

TEST_CASE("lease-model: the printed losses agree with a long simulation") {
    const Cases cases;
    const auto law = [&cases] {
        const std::string preset = drawn().preset;
        const double lease_s = std::round(drawn_between(preset == "patroni" ? 20 : 10, 200));
        const std::string setting =
            fmt::format("{}{} --lease {}s{}", preset.empty() ? "" : "--preset ", preset, lease_s,
                        (preset.empty() || preset == "embedded") && one_in(2) ? " --renew 2s" : "");
        const std::string kind =
            one_of<std::string>({"pauses", "outages", "outages", "partitions"});
        // The lengths that matter lie between "always survived" and "never".
        const Advice calm = ask(cases, setting + " --pauses 0 --crashes 0");
        const Json& alone = calm.report.at("settings").at(0);
        const double borne_s = alone.at(kind == "pauses" ? "pause_borne_s" : "outage_borne_s");
        const double longest_s = borne_s + time_of(alone, "renew_s") * drawn_between(0.1, 2);
        const double shortest_s = one_in(2) ? longest_s : longest_s / 2;
        // In a twentieth of such questions, stops overlap so much that only the simulation is
        // right.
        const bool is_crowded = one_in(20);
        const double a_day =
            std::round(86'400 / (longest_s + lease_s) / (is_crowded ? 4 : 300) * 100) / 100;
        const int days = std::clamp(static_cast<int>(few_or_all(300, 2'000) / a_day), 8, 2'000);
        const auto asked = [&](const std::string& more) {
            return ask(cases, fmt::format("{} --{} '{}/day x {:.3f}s..{:.3f}s' --crashes 0 {}",
                                          setting, kind, a_day, shortest_s, longest_s, more))
                .report.at("settings")
                .at(0);
        };
        const Json printed = asked(fmt::format("--span {}d", few_or_all(8, 90)));
        const Json simulated = asked(fmt::format("--span {}d --seed 7", days));
        const double months = simulated.at("simulated_s").get<double>() / (30 * 86'400);
        const double counted = simulated.at("counts").at("losses");
        const double foretold = figure_of(printed, "losses") * months;
        RC_TAG(printed.contains("counted_losses") ? "by the formula" : "as counted");
        RC_ASSERT(is_crowded || printed.contains("counted_losses"));
        RC_ASSERT(std::abs(foretold - counted) <=
                  4 * std::sqrt(std::max(counted, foretold)) + 0.02 * counted + 2);
    };
    check_property("one model", law, law_cases(1));
}

}  // namespace lockstep::test::printed_figures
