// Test::verify: the stages of the search, and its verdict.
#include "core/base/format.hpp"
#include "sim/fiber_debugger.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/last_words.hpp"
#include "tools/testing/common/needs.hpp"
#include "tools/testing/common/search.hpp"
#include "tools/testing/common/story.hpp"
#include "tools/testing/common/test_framework.hpp"
#include "tools/testing/verify/all_interleavings.hpp"
#include "tools/testing/verify/coverage.hpp"
#include "tools/testing/verify/fault_sweep.hpp"
#include "tools/testing/verify/fitting.hpp"
#include "tools/testing/verify/random_run.hpp"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <map>
#include <utility>

namespace lockstep {
namespace tools::testing {
namespace {

using text::grouped;

constexpr int usual_turns = 3;
constexpr std::uint32_t fewest_turns = 2;
constexpr int usual_faults = 2;
constexpr int usual_rounds = 3;
constexpr int usual_values = 4;
constexpr std::uint64_t runs_for_what_must_finish = 2'000'000;
constexpr std::uint64_t runs_for_the_rest = 60'000;
constexpr std::uint64_t usual_random_runs = 5'000;
constexpr std::uint64_t early_random_runs = 100;
/// Unless the user sets the limits, long runs count as several of this length.
constexpr std::uint64_t steps_of_a_short_run = 50;
constexpr std::uint64_t steps_of_a_random_run = 600;
/// For single faults in the later rounds of loops. All other calls get them at any price.
constexpr std::uint64_t steps_for_loops = 1'000'000;
constexpr std::uint64_t steps_for_a_shorter_story = 100'000;
constexpr std::uint64_t steps_for_first_rounds = 200'000;

/// One search, which ends at the first objection to one of its rules.
class Attempt {
public:
    Attempt(const Plan& plan, const Bounds& bounds, Rules wanted, std::string command);

    CheckResult verdict(const std::vector<std::string>& names) const;
    std::optional<Rule> broken_rule() const { return broken_; }
    std::uint64_t runs() const { return ordered_runs_ + swept_runs_ + covered_.random_runs; }

private:
    bool is_decided() const { return broken_ || !invalid_.empty(); }
    void search();
    void search_group(std::unique_ptr<IdealWorld>& failed_without_faults);
    void try_first_rounds();
    void try_required_orders(std::unique_ptr<IdealWorld>& failed_without_faults);
    void run_in_order(AllInterleavings& orders);
    void try_single_faults();
    void run_sweep(FaultSweep& sweep);
    void run_sweep(FaultSweep& sweep, const FaultSweep::Injection& injection);
    bool try_all_interleavings(int faults);
    bool may_narrow(int faults) const { return faults <= 1 && !bounds_.most_runs; }
    std::uint64_t usual_runs(int faults) const;
    bool can_spare_turn() const { return !bounds_.turns && limits_.turns > fewest_turns; }
    bool can_spare_round() const {
        return !bounds_.rounds && search_.habits.loop && limits_.rounds > 1;
    }
    bool can_spare_mixing() const { return search_.has_tasks && limits_.mixes_tasks; }
    bool can_narrow() const { return can_spare_turn() || can_spare_round() || can_spare_mixing(); }
    bool narrow();
    void try_early_random_runs();
    void try_random_runs();
    void repeat(std::string_view name);
    void run_randomly(std::uint64_t number);
    void check_failure(std::unique_ptr<IdealWorld> world, Script* script);
    void check_shortest(std::unique_ptr<IdealWorld> failed, AllInterleavings& orders);
    void stop_if_asked(Script* script);
    std::string repeat_line(const Script* script) const;

    const Bounds bounds_;
    const std::string command_;
    const int faults_ = bounds_.faults.value_or(usual_faults);
    const int required_faults_ = bounds_.faults.value_or(1);
    AllInterleavings::Limits limits_{
        static_cast<std::uint32_t>(bounds_.turns.value_or(usual_turns)),
        static_cast<std::uint32_t>(bounds_.rounds.value_or(usual_rounds)),
        static_cast<std::uint32_t>(faults_),
        static_cast<std::uint64_t>(bounds_.values.value_or(usual_values)),
        Duration{bounds_.latency.count()}};
    SearchState search_;
    Runner runner_{search_};

    std::string invalid_;
    std::optional<Rule> broken_;
    std::string report_;
    std::string only_run_;
    Coverage covered_;
    std::uint64_t ordered_runs_ = 0;
    std::uint64_t ordered_runs_before_group_ = 0;
    std::uint64_t swept_runs_ = 0;
};

Attempt::Attempt(const Plan& plan, const Bounds& bounds, Rules wanted, std::string command)
    : bounds_(bounds), command_(std::move(command)), search_{plan} {
    invalid_ = objection_to(bounds);
    if (invalid_.empty()) invalid_ = fit_to_plan(search_);
    if (!invalid_.empty()) return;
    search_.wanted = wanted;
    search_.kinds = bounds.kinds;
    search_.skew = Duration{bounds.skew.count()};
    with_last_words(
        [this] { return "\nlockstep: verify() was cut short\n" + repeat_line(runner_.running()); },
        [this] { search(); });
}

void Attempt::search() {
    // The calm runs are longer than the first ones of the search. So their failure is told only if
    // those find none, or if the test framework has reported it already.
    std::unique_ptr<IdealWorld> fault_free = runner_.measure_pace();
    only_run_ = variable("LOCKSTEP_RUN");
    if (fault_free && (fault_free->promises.has_failed_assertion() || only_run_ == "calm"))
        return check_failure(std::move(fault_free), nullptr);
    if (!only_run_.empty()) return repeat(only_run_);
    std::vector<Workers> groups_of_workers = runner_.groups();
    if (groups_of_workers.size() == 1) groups_of_workers.clear();
    groups_of_workers.push_back(all_workers);
    const AllInterleavings::Limits wanted = limits_;
    for (const Workers participants : groups_of_workers) {
        if (is_decided()) return;
        search_.participants = participants;
        limits_ = wanted;
        search_group(fault_free);
    }
}

void Attempt::search_group(std::unique_ptr<IdealWorld>& failed_without_faults) {
    if (!failed_without_faults && !bounds_.most_runs && has_late_calls(search_)) try_first_rounds();
    try_required_orders(failed_without_faults);
    const std::uint64_t calls_of_short_runs = search_.most_fault_free_calls;
    if (!is_decided() && faults_ > 0) try_single_faults();
    if (!is_decided() && covered_.finished_faults == faults_ - 1 && faults_ > required_faults_) {
        try_early_random_runs();
        search_.most_fault_free_calls = calls_of_short_runs;
        if (!is_decided()) try_all_interleavings(faults_);
    }
    if (!is_decided()) try_random_runs();
}

void Attempt::try_required_orders(std::unique_ptr<IdealWorld>& failed_without_faults) {
    covered_.finished_faults = -1;
    covered_.has_narrowed = false;
    ordered_runs_before_group_ = ordered_runs_;
    for (int faults = 0; faults <= required_faults_ && !is_decided(); ++faults) {
        bool is_finished = try_all_interleavings(faults);
        while (!is_finished && !is_decided() && may_narrow(faults) && narrow())
            is_finished = try_all_interleavings(faults);
        if (!is_decided() && failed_without_faults)
            check_failure(std::move(failed_without_faults), nullptr);
        if (!is_finished) break;
    }
}

/// Most bugs need only the first rounds of a loop. Short runs find them sooner, and tell them
/// better. They count for no coverage.
void Attempt::try_first_rounds() {
    const auto injected = search_.injected;
    const std::uint64_t last_step = runner_.steps() + steps_for_first_rounds;
    AllInterleavings::Limits limits = limits_;
    limits.is_hasty = true;
    for (limits.faults = 0; limits.faults <= limits_.faults; ++limits.faults) {
        AllInterleavings orders(search_, limits);
        for (bool more = true; more && runner_.steps() < last_step; more = orders.advance()) {
            run_in_order(orders);
            if (is_decided()) return;
        }
    }
    search_.injected = injected;
}

void Attempt::run_in_order(AllInterleavings& orders) {
    ++ordered_runs_;
    auto world = runner_.run(orders);
    if (orders.has_strayed)
        invalid_ = "a run " + why_no_repeat();
    else if (world->has_failed())
        check_shortest(std::move(world), orders);
}

/// If even single faults take too long, the bounds that the user has not set give way.
bool Attempt::narrow() {
    if (!can_narrow()) return false;
    if (!can_spare_turn() && !can_spare_round()) {
        limits_.mixes_tasks = false;
        return true;
    }
    covered_.has_narrowed = true;
    if (can_spare_round() && (!can_spare_turn() || limits_.rounds >= limits_.turns))
        --limits_.rounds;
    else
        --limits_.turns;
    return true;
}

/// This can fall during a search, when that meets its first loop or task.
std::uint64_t Attempt::usual_runs(int faults) const {
    const bool must_finish = faults <= required_faults_ && !(may_narrow(faults) && can_narrow());
    return must_finish ? runs_for_what_must_finish : runs_for_the_rest;
}

/// Returns true if the search has finished without a failure.
bool Attempt::try_all_interleavings(int faults) {
    const std::uint64_t runs_before = ordered_runs_;
    const std::uint64_t steps_before = runner_.steps();
    const auto is_spent = [&] {
        if (bounds_.most_runs)
            return ordered_runs_ - ordered_runs_before_group_ >= *bounds_.most_runs;
        return ordered_runs_ - runs_before >= usual_runs(faults) ||
               runner_.steps() - steps_before >= usual_runs(faults) * steps_of_a_short_run;
    };
    AllInterleavings::Limits limits = limits_;
    limits.faults = static_cast<std::uint32_t>(faults);
    AllInterleavings orders(search_, limits);
    for (bool more = true; more; more = orders.advance()) {
        covered_.runs_of_last_search = ordered_runs_ - runs_before;
        if (is_spent()) return false;
        run_in_order(orders);
        if (is_decided()) return false;
    }
    covered_.finished_faults = faults;
    covered_.has_sampled_loop = orders.has_sampled_loop;
    covered_.has_cut_loop = orders.has_cut_loop;
    covered_.has_sampled_values = orders.has_sampled_values;
    return true;
}

/// Looks for the same failure with fewer turns and earlier faults.
void Attempt::check_shortest(std::unique_ptr<IdealWorld> failed, AllInterleavings& orders) {
    const std::uint64_t last_step = runner_.steps() + steps_for_a_shorter_story;
    AllInterleavings::Limits fewer = orders.limits();
    fewer.faults_first = true;
    // Each try would report a failed assertion again.
    for (fewer.turns = 1; fewer.turns <= limits_.turns && !failed->promises.has_failed_assertion();
         ++fewer.turns) {
        AllInterleavings other(search_, fewer);
        for (bool more = true; more && runner_.steps() < last_step; more = other.advance()) {
            auto world = runner_.run(other);
            if (!world->has_failed()) continue;
            if (world->promises.has_failed_assertion() ||
                (world->violations().front().kind == failed->violations().front().kind &&
                 world->lines().size() < failed->lines().size()))
                return check_failure(std::move(world), &other);
        }
    }
    check_failure(std::move(failed), &orders);
}

void Attempt::run_sweep(FaultSweep& sweep) {
    ++swept_runs_;
    if (auto world = runner_.run(sweep); world->has_failed())
        check_failure(std::move(world), &sweep);
}

void Attempt::run_sweep(FaultSweep& sweep, const FaultSweep::Injection& injection) {
    if (is_decided()) return;
    sweep.aim(injection);
    run_sweep(sweep);
}

void Attempt::try_single_faults() {
    FaultSweep sweep(search_);
    run_sweep(sweep);
    const std::uint64_t last_step = runner_.steps() + steps_for_loops;
    // Each group has counted its own loops.
    const bool counts = search_.participants != all_workers || runner_.groups().size() == 1;
    covered_.spared_after_stop = 0;
    for (const FaultSweep::Step& step : sweep.open_steps()) {
        // After the stop, no later turn could make up for a fault.
        if (step.after_stop && search_.plan.has(StatedPromise::When::AtEnd)) {
            ++covered_.spared_after_stop;
            continue;
        }
        covered_.calls_in_loops += step.in_loop && counts ? 1 : 0;
        if (step.in_loop && runner_.steps() >= last_step) continue;
        covered_.swept_in_loops += step.in_loop && counts ? 1 : 0;
        for (const FaultSweep::Injection& injection : sweep.injections_at(step))
            run_sweep(sweep, injection);
    }
    run_sweep(sweep, sweep.far_look());
    for (const FaultSweep::Step& step : sweep.late_steps())
        for (const FaultSweep::Injection& injection : sweep.injections_at(step))
            run_sweep(sweep, injection);
}

/// A common bug that needs many faults need not wait for the last search of all orders, which
/// cannot find it. Any other failure is left to that search, whose stories are shorter. These runs
/// come again among the random runs, and count only there.
void Attempt::try_early_random_runs() {
    const std::uint64_t last_run =
        std::min(early_random_runs, bounds_.random_runs.value_or(usual_random_runs));
    const std::uint64_t last_step = runner_.steps() + last_run * steps_of_a_random_run;
    for (std::uint64_t number = 1; number <= last_run && runner_.steps() < last_step; ++number) {
        RandomRun script(search_, number, limits_.faults);
        auto world = runner_.run(script);
        if (!world->has_failed()) continue;
        world = script.shrink(runner_, std::move(world), limits_.faults);
        if (world->faults() <= limits_.faults && !world->promises.has_failed_assertion()) return;
        covered_.random_runs += number;
        return check_failure(std::move(world), &script);
    }
}

void Attempt::try_random_runs() {
    const std::uint64_t last_step =
        bounds_.random_runs ? UINT64_MAX
                            : runner_.steps() + usual_random_runs * steps_of_a_random_run;
    for (std::uint64_t number = 1; number <= bounds_.random_runs.value_or(usual_random_runs) &&
                                   !is_decided() && runner_.steps() < last_step;
         ++number) {
        ++covered_.random_runs;
        run_randomly(number);
    }
}

void Attempt::run_randomly(std::uint64_t number) {
    RandomRun script(search_, number, limits_.faults);
    auto world = runner_.run(script);
    if (world->has_failed())
        return check_failure(script.shrink(runner_, std::move(world)), &script);
    // The first run shows whether those after it have left anything behind.
    if (number != 1) return;
    if (world->trace() != runner_.run(script)->trace()) invalid_ = "a run " + why_no_repeat();
}

void Attempt::repeat(std::string_view name) {
    fmt::print(stderr, "lockstep: LOCKSTEP_RUN is set, so only that run is made\n");
    if (name == "calm") return;
    if (const std::size_t colon = name.find(':'); name.starts_with('G') && colon != name.npos) {
        std::from_chars(name.data() + 1, name.data() + colon, search_.participants);
        name.remove_prefix(colon + 1);
    }
    if (FaultSweep sweep(search_); sweep.repeat(name)) return run_sweep(sweep);
    std::uint64_t number = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), number).ptr ==
        name.data() + name.size()) {
        covered_.random_runs = 1;
        return run_randomly(number);
    }
    AllInterleavings orders(search_, limits_);
    if (!orders.repeat(name)) {
        invalid_ = fmt::format(
            "LOCKSTEP_RUN: found \"{}\"; expected the value that a failure of "
            "verify() has printed",
            text::printable(name));
        return;
    }
    ordered_runs_ = 1;
    if (auto world = runner_.run(orders); world->has_failed())
        check_failure(std::move(world), &orders);
}

/// Reports a failed run. `script` repeats it; it is null for the first runs, which have no faults.
void Attempt::check_failure(std::unique_ptr<IdealWorld> world, Script* script) {
    const Journal::Violation& violation = world->violations().front();
    if (violation.kind == wrong_test) {
        invalid_ = violation.harm;
        return;
    }
    const std::string line = repeat_line(script);
    if (script != nullptr && !world->promises.has_failed_assertion()) {
        const auto again = runner_.run(*script);
        if (!again->has_failed() || again->violations().front().harm != violation.harm) {
            invalid_ = "a run " + why_no_repeat();
            return;
        }
    }
    broken_ = violation.rule;
    const std::string time = world->calls_in_vain == 0
                                 ? ""
                                 : fmt::format(
                                       " It is still false if the workers make {} more "
                                       "calls without a fault.",
                                       grouped(world->calls_in_vain));
    const std::string where =
        world->faults() == 0 ? "no fault" : text::counted(world->faults(), "fault");
    report_ = report_of(*world, violation, "verify with " + where, time) + "reproduce\n" + line;
    stop_if_asked(script);
}

std::string Attempt::repeat_line(const Script* script) const {
    const std::string group = script == nullptr || search_.participants == all_workers
                                  ? ""
                                  : fmt::format("G{}:", search_.participants);
    return fmt::format("LOCKSTEP_RUN={}{} {}\n", group, script != nullptr ? script->name() : "calm",
                       command_);
}

void Attempt::stop_if_asked(Script* script) {
    const std::string where = variable("LOCKSTEP_BREAK");
    if (where.empty()) return;
    const std::optional<Duration> time = time_in(where);
    if (!time && where != "violation") {
        report_ += fmt::format(
            "LOCKSTEP_BREAK: found \"{}\"; expected `violation`, or a simulated time such as "
            "12.5s\n",
            text::printable(where));
        return;
    }
    if (!sim::is_debugged()) {
        report_ +=
            "LOCKSTEP_BREAK: no debugger is attached; put `gdb -ex run --args` before the "
            "program\n";
        return;
    }
    fmt::print(stderr, "{}", report_);
    bool has_stopped = false;
    runner_.on_new_world = [&](IdealWorld& world) {
        world.watcher = [&](const Journal::Violation* violation) {
            const bool is_there = time ? world.now() >= *time : violation != nullptr;
            if (!is_there || std::exchange(has_stopped, true)) return;
            sim::show_fibers([&world] { return world.fibers(); });
            fmt::print(stderr, "\nlockstep: stopped at {} s of simulated time{}\n",
                       text::seconds_text(world.now().ns),
                       violation != nullptr ? ": " + violation->harm : "");
            (void)std::raise(SIGTRAP);
            sim::show_fibers({});
        };
    };
    if (script == nullptr) search_.participants = all_workers;
    script != nullptr ? runner_.run(*script) : runner_.measure_pace();
    runner_.on_new_world = nullptr;
    if (!has_stopped) report_ += "LOCKSTEP_BREAK: the run ends before that time\n";
}

CheckResult Attempt::verdict(const std::vector<std::string>& names) const {
    using enum CheckResult::Kind;
    if (!invalid_.empty()) return saying(Invalid, "INVALID: " + invalid_);
    if (broken_) return {Violated, [report = report_] { return report; }};
    const Plan& plan = search_.plan;
    const Evidence& evidence = search_.evidence;
    if (!only_run_.empty()) return held(plan, {}, names, ", but only in the run of LOCKSTEP_RUN.");
    if (covered_.finished_faults < required_faults_)
        return saying(
            NotExercised,
            fmt::format(
                "NOT FINISHED: the search of all orders with {} was cut short after {}. No "
                "run has failed. Use fewer workers or turns, or raise the limit: "
                "verify({{.most_runs = {}}})",
                up_to(static_cast<std::uint64_t>(std::int64_t{covered_.finished_faults} + 1)),
                text::counted(ordered_runs_, "run"),
                std::max<std::uint64_t>(ordered_runs_, 1) * 10));
    std::string why_undecided;
    for (const Need& need : needs_of(plan, evidence, names, /*checks_beliefs=*/false))
        if (why_undecided.empty() && need.is_open()) why_undecided = need.text;
    if (why_undecided.empty() && !evidence.has(Evidence::Granted) && !evidence.has(Evidence::Wrote))
        why_undecided = "no worker ever got a lock or changed anything";
    if (!why_undecided.empty() && evidence.has(Evidence::EndlessTurn))
        why_undecided +=
            ". Some turns never ended, so the runs may not have reached their later calls";
    if (!why_undecided.empty()) return saying(NotExercised, "NOT EXERCISED: " + why_undecided);
    return held(plan, evidence, names, ", in " + coverage_text(covered_, search_, limits_));
}

class Verification final : public Search {
public:
    Verification(std::shared_ptr<const Plan> plan, const Bounds& bounds)
        : plan_(std::move(plan)), bounds_(bounds), last_(&attempt(all_rules)) {}

    CheckResult check(std::vector<std::string> names) override {
        if (const std::string wrong = objection_to(*plan_, names); !wrong.empty())
            return saying(CheckResult::Kind::Invalid, "INVALID: " + wrong);
        const Rules wanted = rules_behind(names);
        last_ = &attempt(all_rules);
        if (const auto broken = last_->broken_rule(); broken && (only(*broken) & wanted) == 0)
            last_ = &attempt(wanted);
        return last_->verdict(names);
    }
    std::string summary() const override {
        return text::counted(last_->runs(), "run") + " of verify";
    }

private:
    const Attempt& attempt(Rules wanted) {
        return attempts_.try_emplace(wanted, *plan_, bounds_, wanted, command_).first->second;
    }

    const std::shared_ptr<const Plan> plan_;
    const Bounds bounds_;
    const std::string command_ = command_of_this_test();
    std::map<Rules, Attempt> attempts_;
    const Attempt* last_;
};

}  // namespace
}  // namespace tools::testing

Runs Test::verify(const Bounds& bounds) const {
    return Runs(std::make_shared<tools::testing::Verification>(plan_, bounds));
}

}  // namespace lockstep
