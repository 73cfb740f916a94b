#include "tools/testing/verify/coverage.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"

#include <array>
#include <vector>

namespace lockstep::tools::testing {
namespace {

using text::counted;

std::vector<std::string> kinds_left_out(Faults kinds) {
    constexpr std::array names{"crashes",  "pauses",       "expired leases", "lost requests",
                               "refusals", "lost answers", "late requests"};
    static_assert(names.size() == all_faults.size());
    std::vector<std::string> left_out;
    for (std::size_t bit = 0; bit < names.size(); ++bit)
        if ((kinds & (1U << bit)) == 0) left_out.emplace_back(names.at(bit));
    return left_out;
}

std::vector<std::string> sampled_things(const Coverage& covered, const SearchState& search,
                                        const AllInterleavings::Limits& limits) {
    std::vector<std::string> sampled;
    if (covered.has_sampled_loop)
        sampled.push_back("loops after " + counted(limits.rounds, "round"));
    if (covered.has_cut_loop)
        sampled.emplace_back("what follows a loop that went on far longer than usual");
    if (!limits.mixes_tasks) sampled.emplace_back("the order of a worker's tasks");
    if (covered.has_sampled_values)
        sampled.push_back("random(n) beyond " + counted(limits.values, "value"));
    if (search.longest_timer > limits.latency) sampled.emplace_back("how sleeps and waits overlap");
    if (search.habits.read_clocks) sampled.emplace_back("the times on the clocks");
    return sampled;
}

}  // namespace

std::string up_to(std::uint64_t faults) {
    return faults == 0 ? "no fault" : "up to " + counted(faults, "fault");
}

std::string coverage_text(const Coverage& covered, const SearchState& search,
                          const AllInterleavings::Limits& limits) {
    const auto finished = static_cast<std::uint64_t>(covered.finished_faults);
    std::string text =
        fmt::format("all orders of {}, {} and {}", counted(search.plan.turns.size(), "worker"),
                    counted(limits.turns, "turn"), up_to(finished));
    if (covered.random_runs > 0)
        text += ", and " + counted(covered.random_runs, "longer random run");
    text += ".";
    if (const auto left_out = kinds_left_out(search.kinds); !left_out.empty())
        text += " Left out: " + joined(left_out) + ".";
    if (covered.has_narrowed)
        text +=
            " To save time, it used fewer turns or rounds than usual. To get more, set .turns or "
            ".rounds.";
    if (finished < limits.faults)
        text += fmt::format(
            " The search with {0} was cut short after {1}. To search further, call "
            "verify({{.faults = {2}}}).",
            counted(finished + 1, "fault"), counted(covered.runs_of_last_search, "run"),
            finished + 1);
    if (const auto sampled = sampled_things(covered, search, limits); !sampled.empty())
        text += " Only sampled: " + joined(sampled) + ".";
    if (covered.swept_in_loops < covered.calls_in_loops)
        text += fmt::format(" Of {} in later rounds, {} met each single fault.",
                            counted(covered.calls_in_loops, "call"),
                            text::grouped(covered.swept_in_loops));
    if (covered.spared_after_stop > 0)
        text += fmt::format(
            " Because of at_end, no fault met {} that only the stop of the workers brought.",
            counted(covered.spared_after_stop, "call"));
    if (search.habits.read_clocks && limits.faults > 0 &&
        (limits.faults < faults_of_an_early_loss || covered.random_runs == 0))
        text += " No grant ended within half a lease.";
    if (search.habits.read_clocks)
        text += fmt::format(
            " Wall clocks differed by {}, and no clock drifted or jumped.",
            search.skew > Duration() ? "up to " + text::span_text(search.skew) : "nothing");
    return text;
}

}  // namespace lockstep::tools::testing
