#include "harness/verdict/failure_kinds.hpp"

#include "core/base/format.hpp"
#include "harness/verdict/crash_kind.hpp"
#include "support/text/lists.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <map>
#include <numeric>
#include <set>
#include <string_view>

namespace lockstep::harness {

std::vector<const properties::Violation*> failing_kinds(const properties::Report& report) {
    if (report.verdict != properties::Verdict::Violated || !report.first) return {};
    std::vector<const properties::Violation*> kinds{&*report.first};
    for (const properties::Violation& other : report.others)
        if (!other.is_excused() &&
            !std::ranges::contains(kinds, other.kind, &properties::Violation::kind))
            kinds.push_back(&other);
    return kinds;
}

std::vector<std::string> kind_names(const Failure& failure) {
    std::vector<std::string> names;
    if (failure.end != End::Finished)
        names.push_back(failure.end == End::Crashed ? "end/" + crash_kind(failure.end_detail)
                                                    : "end/" + stuck_kind(failure.end_detail));
    for (const properties::Report& report : failure.violated) {
        const std::string_view code = properties::code_of(report.id);
        if (!report.first) names.push_back(fmt::format("{}/", code));
        for (const properties::Violation* one : failing_kinds(report))
            if (!one->gives_way)
                names.push_back(fmt::format("{}/{}", code,
                                            one->kind.empty() ? dashed(one->evidence) : one->kind));
    }
    return names;
}

std::vector<const Failure*> varied_failures(const Tally& tally, std::size_t wanted) {
    const std::vector<Failure>& all = tally.failures();
    // Turn 0 is that of the runs which show a new name.
    std::vector<std::size_t> turn(all.size());
    std::set<std::string> seen;
    std::map<std::vector<std::string>, std::size_t> of_kind;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const auto names = kind_names(all[i]);
        const std::size_t known = seen.size();
        seen.insert(names.begin(), names.end());
        const std::size_t number = ++of_kind[names];
        turn[i] = seen.size() > known ? 0 : number;
    }
    std::vector<std::size_t> order(all.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_sort(order, {}, [&](std::size_t i) { return turn[i]; });
    const auto needed = static_cast<std::size_t>(std::ranges::count(turn, std::size_t{0}));
    order.resize(std::min(std::max(wanted, needed), all.size()));
    std::ranges::sort(order);
    return mapped(order, [&](std::size_t i) { return &all[i]; });
}

std::vector<FailureKind> kinds_by_name(const Tally& tally) {
    std::vector<FailureKind> all;
    for (const FailureKind& kind : tally.kinds())
        for (const std::string& name : kind.names) {
            const std::vector<std::string> alone{name};
            auto same = std::ranges::find(all, alone, &FailureKind::names);
            if (same == all.end()) same = all.insert(same, {alone, kind.first_seed, 0, 0});
            same->runs += kind.runs;
            same->kept += kind.kept;
        }
    return all;
}

std::string stray_crash_text(const StrayCrash& crash) {
    // No program sends itself these signals by mistake.
    const bool is_from_outside = std::ranges::any_of(
        std::array{SIGKILL, SIGHUP, SIGQUIT},
        [&](int one) { return crash.end_detail.contains(fmt::format("signal {} (", one)); });
    if (is_from_outside)
        return fmt::format(
            "{} killed from outside, so no seed is to blame: {}. Memory may have run out; raise "
            "its limit, or use fewer --jobs",
            crash.times == 1 ? "a worker process was"
                             : text::grouped(crash.times) + " worker processes were",
            text::printable(crash.end_detail));
    return fmt::format(
        "{} crash{} did not repeat in a fresh process, so no seed is to blame: {}. An earlier run "
        "may have damaged memory or left static state behind; build with -fsanitize=address to "
        "find "
        "that run",
        text::grouped(crash.times), crash.times == 1 ? "" : "es",
        text::printable(crash.end_detail));
}

}  // namespace lockstep::harness
