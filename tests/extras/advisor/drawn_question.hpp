#pragma once

#include "tests/lease/lease_program.hpp"
#include "tests/support/rapid.hpp"

#include <cmath>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

/// Draws questions for `lockstep lease`: presets, troubles, prices and targets.
namespace lockstep::test::drawn_question {

/// A takeover time within 3% of its limit may meet the limit with one seed, and miss it with the
/// next. So a setting counts against the advice only if it stays below this share of the limit.
inline constexpr double clear_share_of_limit = 0.97;

/// Returns a number with two digits. Each decade is equally likely.
inline double drawn_between(double low, double high) {
    const double share = *rc::gen::resize(100, rc::gen::inRange(0, 1'000)) / 1'000.0;
    return std::stod(fmt::format("{:.2g}", low * std::pow(high / low, share)));
}

inline bool one_in(int cases) {
    return *rc::gen::resize(100, rc::gen::inRange(0, cases)) == 0;
}

template <class T>
T one_of(const std::vector<T>& all) {
    return all[*rc::gen::resize(100, rc::gen::inRange<std::size_t>(0, all.size()))];
}

struct Stops {
    std::string option;  ///< without its dashes
    double a_month = 0;
    double shortest_s = 0;
    double longest_s = 0;
    int log_days = 0;  ///< 0: the user states the rate

    std::string file() const { return option + ".csv"; }
    std::string rate() const {
        return fmt::format("{}/month x {}s..{}s", a_month, shortest_s, longest_s);
    }
    /// Has stops at equal distances, from the longest to the shortest.
    std::string log() const {
        const int count = std::max(static_cast<int>(a_month * log_days / 30), 1);
        std::string text = "time,duration_s\n1700000000,\n";
        for (int i = 0; i < count; ++i)
            text += fmt::format("{},{:.3f}\n",
                                1'700'000'000 + log_days * 86'400 / (count + 1) * (i + 1),
                                std::lerp(longest_s, shortest_s, i / static_cast<double>(count)));
        return text + fmt::format("{},\n", 1'700'000'000 + log_days * 86'400);
    }
};

inline Stops drawn_stops(const std::string& option) {
    Stops stops{option, drawn_between(0.2, 60), 0, drawn_between(0.5, 200)};
    stops.shortest_s = one_in(2) ? stops.longest_s : stops.longest_s / 4;
    if (one_in(4)) stops.log_days = one_of<int>({2, 30, 200});
    return stops;
}

struct Question {
    std::string preset;
    bool releases = false;
    std::vector<Stops> stops;
    std::optional<double> crashes_a_month = {};
    std::optional<double> deploys_a_month = {};
    std::optional<double> loss_cost_s = {};
    std::vector<std::string> wants = {};
    std::string now = {};

    /// Writes the logs, too.
    std::string options(const program::Folder& folder) const {
        std::string text = preset.empty() ? "" : "--preset " + preset;
        if (releases) text += " --release-on-cancel";
        for (const Stops& one : stops) {
            if (one.log_days > 0) folder.write(one.file(), one.log());
            text +=
                fmt::format(" --{} '{}'", one.option, one.log_days > 0 ? one.file() : one.rate());
        }
        if (crashes_a_month) text += fmt::format(" --crashes {}/month", *crashes_a_month);
        if (deploys_a_month) text += fmt::format(" --deploys {}/month", *deploys_a_month);
        if (loss_cost_s) text += fmt::format(" --loss-cost {}s", *loss_cost_s);
        for (const std::string& want : wants) text += " --want '" + want + "'";
        return now.empty() ? text : text + " --now " + now;
    }
};

inline std::string drawn_now() {
    return fmt::format("{:.0f}s", drawn_between(20, 2'000));
}

inline Question drawn() {
    Question question;
    question.preset = one_of<std::string>({"", "", "embedded", "kubernetes", "kubernetes",
                                           "kubernetes", "openshift", "etcd", "consul", "zookeeper",
                                           "redisson", "dynamodb", "patroni"});
    question.releases = question.preset == "kubernetes" && one_in(4);
    for (const char* option : {"pauses", "outages"})
        if (!one_in(3)) question.stops.push_back(drawn_stops(option));
    if (question.stops.empty() || one_in(6))
        question.stops.push_back(drawn_stops(one_of<std::string>({"partitions", "failovers"})));
    if (one_in(2)) question.crashes_a_month = drawn_between(0.2, 300);
    if (one_in(4)) question.deploys_a_month = drawn_between(1, 300);
    if (one_in(2)) question.loss_cost_s = drawn_between(2, 36'000);
    // The search is hardest if a limit leaves barely enough time to survive a stop.
    const double stop_s = question.stops.front().longest_s;
    if (one_in(3))
        question.wants.push_back(fmt::format(
            "crash takeover {} < {}s", one_of<std::string>({"p99", "p99", "mean"}),
            one_in(2) ? drawn_between(3, 400) : drawn_between(stop_s + 2, stop_s * 1.3 + 6)));
    if (one_in(5))
        question.wants.push_back(fmt::format("losses < {}/month", drawn_between(0.3, 20)));
    if (one_in(6))
        question.wants.push_back(fmt::format("outage survived > {}s", drawn_between(2, 200)));
    if (one_in(2)) question.now = drawn_now();
    return question;
}

inline lease_program::Advice ask(const lease_program::Cases& cases, const std::string& options) {
    lease_program::Advice advice = cases.lease(options);
    RC_LOG() << "lockstep lease " << options << "\n" << advice.screen.substr(0, 500) << "\n";
    RC_ASSERT(advice.code == 0 || advice.code == 3);
    return advice;
}

inline rc::detail::TestParams law_cases(int few = 2) {
    return cases_of_law(std::getenv("LOCKSTEP_LONG_TESTS") != nullptr ? 40 : few_or_all(few, 10));
}

}  // namespace lockstep::test::drawn_question
