#include "extras/real/live/adapter/controls.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

using Trials = std::vector<FinishedTrial>;

bool is_same_failure(const FinishedTrial& one, const FinishedTrial& other) {
    return one.choice == other.choice && one.verdict.outcome == other.verdict.outcome;
}

/// The trace proves these causes, whatever else is wrong with the lock.
bool speaks_for_itself(Cause cause) {
    return cause == Cause::Race || cause == Cause::ServerForgot || cause == Cause::ServerDown ||
           cause == Cause::Immortal || cause == Cause::WallClock;
}

/// An overlap of two holders has several names, which depend on the fault.
bool are_related(Outcome one, Outcome other) {
    return one == other || std::min(one, other) >= Outcome::ToldLate;
}

class Controls {
public:
    Controls(const Plan& plan, const Setup& setup, Results& results)
        : plan_(plan), setup_(setup), results_(results) {}

    void run() {
        const Trials failures = first_failures();
        if (failures.empty()) return;
        fmt::print(stderr, "live: looking for the causes, with further trials\n");
        std::vector<Choice> choices = choices_of(failures);
        const bool has_fault = std::ranges::any_of(
            choices, [](const Choice& one) { return one.situation->has_fault(); });
        for (const Situation& situation : situations())
            if (has_fault && !situation.has_fault() &&
                !std::ranges::contains(plan_.choices, &situation, &Choice::situation))
                choices.push_back({&situation, {}, false, true});
        const Trials alike = trials_of(std::move(choices), setup_.on_one_machine(), "control");
        blame_differences(cured_in(alike, failures));
        for (const Trials* const trials : {&std::as_const(results_.trials), &alike})
            for (const FinishedTrial& one : *trials)
                if (!one.trial.play.situation->has_fault() && is_failure(one.verdict.outcome))
                    acquit_faults(one);
    }

private:
    /// One of each situation and result, unless the user knows of it.
    Trials first_failures() const {
        Trials failures;
        for (const FinishedTrial& one : results_.trials) {
            const auto is_alike = [&](const FinishedTrial& old) {
                return is_same_failure(old, one);
            };
            if (is_failure(one.verdict.outcome) && !plan_.choices[one.choice].is_expected_to_fail &&
                std::ranges::none_of(failures, is_alike))
                failures.push_back(one);
        }
        return failures;
    }

    static std::vector<Choice> choices_of(const Trials& trials) {
        std::vector<Choice> choices;
        for (const FinishedTrial& one : trials) {
            const Play& play = one.trial.play;
            const auto is_same = [&](const Choice& old) {
                return old.situation == play.situation && old.target == play.target;
            };
            if (std::ranges::none_of(choices, is_same))
                choices.push_back({play.situation, play.target, false, true});
        }
        return choices;
    }

    Trials trials_of(std::vector<Choice> choices, const Setup& setup, const char* folder,
                     std::size_t runs = 1) const {
        if (choices.empty()) return {};
        Plan plan = plan_;
        plan.choices = std::move(choices);
        plan.runs = runs;
        plan.folder /= folder;
        plan.survey = results_.survey;
        plan.is_control = true;
        std::error_code ignored;  // then the trials fail, and explain nothing
        std::filesystem::create_directory(plan.folder, ignored);
        Results controls = run_plan(plan, setup);
        if (is_own_bug(controls.error)) results_.error = controls.error;
        return std::move(controls.trials);
    }

    /// The failures for which there are controls, all of which fit.
    template <class Fits>
    static Trials where_all(const Trials& controls, Trials failures, Fits fits) {
        std::erase_if(failures, [&](const FinishedTrial& failure) {
            const Play& play = failure.trial.play;
            bool is_tried = false;
            for (const FinishedTrial& control : controls) {
                const Play& other = control.trial.play;
                if (other.situation != play.situation || other.target != play.target ||
                    other.reader != play.reader || other.first_command != play.first_command)
                    continue;
                if (!fits(control.verdict.outcome)) return true;
                is_tried = true;
            }
            return !is_tried;
        });
        return failures;
    }

    static Trials cured_in(const Trials& controls, const Trials& failures) {
        return where_all(controls, failures,
                         [](Outcome outcome) { return outcome < Outcome::DidNotHit; });
    }

    /// A race may pass once by chance. So a difference between the clients is the cause only if
    /// several runs with it fail, and several without it pass.
    void blame_differences(Trials suspects) {
        constexpr std::size_t runs = 3;
        suspects = where_all(trials_of(choices_of(suspects), setup_, "control-again", runs),
                             suspects, is_failure);
        for (const auto& [cause, folder] : {std::pair{Cause::TimeZones, "control-zones"},
                                            {Cause::ProcessIds, "control-pids"},
                                            {Cause::HostNames, "control-hosts"}}) {
            Setup setup = setup_;
            if (!setup.remove(cause)) continue;
            const Trials controls = trials_of(choices_of(suspects), setup, folder, runs);
            for (const FinishedTrial& cured : cured_in(controls, suspects)) {
                for (FinishedTrial& one : results_.trials)
                    if (is_same_failure(one, cured)) one.verdict.cause = cause;
                std::erase_if(suspects, [&](const FinishedTrial& one) {
                    return is_same_failure(one, cured);
                });
            }
        }
    }

    void acquit_faults(const FinishedTrial& faultless) {
        for (FinishedTrial& one : results_.trials) {
            const Cause cause = one.verdict.cause;
            if (!one.trial.play.situation->has_fault() || one.also_in != nullptr ||
                !are_related(one.verdict.outcome, faultless.verdict.outcome))
                continue;
            if (cause != Cause::Unknown && cause != faultless.verdict.cause) {
                if (!speaks_for_itself(cause)) one.mend_first = faultless.trial.play.situation;
                continue;
            }
            one.also_in = faultless.trial.play.situation;
            one.verdict.cause = faultless.verdict.cause;
        }
    }

    const Plan& plan_;
    const Setup& setup_;
    Results& results_;
};

}  // namespace

void run_controls(const Plan& plan, const Setup& setup, Results& results) {
    Controls(plan, setup, results).run();
}

}  // namespace lockstep::real::live
