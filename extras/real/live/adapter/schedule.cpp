#include "extras/real/live/adapter/schedule.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "extras/real/engine/common/work_folder.hpp"
#include "extras/real/engine/drivers/child_run.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "extras/real/live/real/loopback.hpp"
#include "harness/explore/stop_signals.hpp"
#include "support/text/status_line.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <thread>
#include <utility>

namespace lockstep::real::live {
namespace {

/// How often a trial is run if its result may be chance.
constexpr std::size_t most_tries = 3;
/// How often it must pass if its holder has outstayed the TTL.
constexpr std::size_t most_lucky_passes = 6;
/// The survey is the same for all seeds, so that one of several runs can be repeated alone.
constexpr std::uint64_t survey_seed = 1;
/// Makes the seed for a second opinion on a slow hand-over.
constexpr std::uint64_t to_other_seed = 1'000'000;

/// True if what a client did with a wrong clock is explained by what it did with the right time.
bool is_explained_by(Outcome control, Outcome shifted) {
    if (is_unsafe(shifted)) return control == shifted;
    return is_failure(shifted) ? is_failure(control) : control >= Outcome::DidNotHit;
}

TrialResult trial_result_of(ChildRun& run) {
    auto result = run.result<TrialResult>();
    if (result) return std::move(result).value();
    TrialResult failed;
    failed.error = result.error().message;
    return failed;
}

/// Repeats a simulated trial. The text of the verdict says where its runs differ.
TrialResult trace_trial(Trial trial, const Setup& setup, const std::filesystem::path& folder) {
    TrialResult found;
    found.verdict.text =
        where_runs_differ(trial.stem, setup.secrets(), [&](const std::filesystem::path& trace) {
            trial.trace = trace;
            ChildRun run(folder, [&] { return lockstep::packed(run_trial(trial, setup, folder)); });
            throw_if_own_bug(trial_result_of(run).error);
            return true;
        });
    return found;
}

class Scheduler {
public:
    Scheduler(const Plan& plan, Setup setup, std::filesystem::path work)
        : plan_(plan),
          first_setup_(std::move(setup)),
          setup_(first_setup_),
          work_(std::move(work)) {
        if (!plan.survey &&
            std::ranges::any_of(plan.choices, [&](const Choice& c) { return needs_survey(c); }))
            slots_.push_back({{{{},
                                plan.folder / "survey",
                                plan.seed ? std::optional(survey_seed) : std::nullopt}}});
        add_trials(nullptr);
        if (plan.survey) take_survey_result(*plan.survey);
    }

    Results run() {
        try {
            while (!harness::StopSignals::caught() && error_.empty() &&
                   count(State::Done) < slots_.size()) {
                for (std::size_t i = 0; i < slots_.size() && error_.empty(); ++i)
                    if (slots_[i].state == State::Waiting && has_room()) start(i);
                const Poller news = await_news();
                for (std::size_t i = 0; i < slots_.size() && error_.empty(); ++i)
                    look_after(i, news);
            }
        } catch (...) {
            error_ = caught_error();
        }
        Results results{{},         version_,   setup_.lease, {},      has_tokens_, error_,
                        cut_short_, simulated_, lacks_,       survey_, faults_};
        for (std::size_t i = 0; i < plan_.choices.size(); ++i)
            results.is_complete.push_back(is_complete(i));
        for (const Slot& slot : slots_)
            if (slot.situation() != nullptr &&
                (slot.state == State::Done || slot.purpose >= Purpose::Repeat ||
                 is_unsafe(slot.work.verdict.outcome)))
                results.trials.push_back(slot.work);
        return results;
    }

private:
    enum class State : std::uint8_t { Waiting, Starting, Running, Done };
    /// Why a trial is run. All but the first come after a verdict, and write files of their own.
    enum class Purpose : std::uint8_t {
        Verdict,
        Control,
        Repeat,
        Replay,  ///< a simulated failure must give the same digest again
        Trace,   ///< it did not, so more runs show where they differ
    };
    struct Slot {
        FinishedTrial work;
        State state = State::Waiting;
        Purpose purpose = Purpose::Verdict;
        std::size_t tries = 0;
        std::size_t lucky_passes = 0;
        bool was_warm = false;                 ///< has_filled_caches() at its start
        std::unique_ptr<ChildRun> child = {};  ///< while it starts or runs

        const Situation* situation() const { return work.trial.play.situation; }
        void run_again(Purpose why) {
            purpose = why;
            state = State::Waiting;
            tries = 0;
        }
        Trial trial() const {
            Trial one = work.trial;
            one.play.is_control = purpose == Purpose::Control;
            if (purpose != Purpose::Verdict)
                one.stem += one.play.is_control ? ".control" : ".again";
            if (purpose == Purpose::Repeat && one.seed) *one.seed += to_other_seed;
            if (purpose >= Purpose::Replay) one.stem = work.trial.stem + ".replay";
            return one;
        }
    };

    /// Only the survey can tell whether a lock in a file has a lease.
    bool needs_survey(const Choice& choice) const {
        return choice.situation->needs_survey || setup_.servers() == 0;
    }

    /// Adds the trials that need the survey, or without one, all others.
    void add_trials(const Survey* survey) {
        for (std::size_t run = 1; run <= plan_.runs; ++run)
            for (std::size_t i = 0; i < plan_.choices.size(); ++i) {
                const Choice& choice = plan_.choices[i];
                if (needs_survey(choice) != (survey != nullptr)) continue;
                if (survey == nullptr || !choice.situation->trap || choice.target)
                    add_plays({choice.situation, choice.target}, i, run);
                else
                    for (const Target& target : targets_in(*survey, *choice.situation, setup_))
                        add_plays({choice.situation, target}, i, run);
            }
    }

    void add_plays(Play play, std::size_t choice, std::size_t run) {
        for (; play.first_command <= setup_.more_commands.size(); ++play.first_command)
            add_with_readers(play, choice, run);
    }

    void add_with_readers(Play play, std::size_t choice, std::size_t run) {
        const auto add = [&] {
            std::string name = play.situation->name;
            if (play.target) name += "." + name_of(*play.target);
            if (play.reader) name += "." + client_name(*play.reader) + "-reads";
            if (play.first_command > 0) name += fmt::format(".adapter-{}", play.first_command + 1);
            if (plan_.runs > 1) name += fmt::format(".{}", run);
            slots_.push_back({{{play, plan_.folder / name}, choice, run}});
            if (plan_.seed) slots_.back().work.trial.seed = *plan_.seed + run - 1;
        };
        add();
        if (!setup_.has_readers) return;
        for (const std::size_t reader : readers_in(*play.situation)) {
            play.reader = reader;
            add();
        }
    }

    std::size_t count(State state) const {
        return static_cast<std::size_t>(std::ranges::count(slots_, state, &Slot::state));
    }

    bool is_complete(std::size_t choice) const {
        return (survey_ || !needs_survey(plan_.choices[choice])) &&
               std::ranges::none_of(slots_, [&](const Slot& slot) {
                   return slot.situation() != nullptr && slot.work.choice == choice &&
                          slot.state != State::Done;
               });
    }

    /// Starting servers and clients takes processor time, which the running ones need for renewals.
    bool has_room() const {
        const std::size_t starting = count(State::Starting);
        const std::size_t active = starting + count(State::Running);
        // A trial beside the first might read a cache that is half filled.
        if (plan_.seed && !has_worked_) return active == 0;
        // Simulated trials never wait.
        return active < plan_.parallel &&
               (plan_.seed ? active < cores_ : starting < std::max<std::size_t>(2, cores_));
    }

    /// Returns when a trial has ended, or after a moment.
    Poller await_news() const {
        Poller poller;
        for (const Slot& slot : slots_)
            if (slot.child) poller.watch(slot.child->end());
        poller.wait(milliseconds(20));
        return poller;
    }

    /// A simulated trial must not depend on whether a survey that it does not need has ended.
    const Setup& setup_for(const Slot& slot) const {
        const bool is_early = plan_.seed && slot.situation() != nullptr &&
                              !needs_survey(plan_.choices[slot.work.choice]);
        return is_early ? first_setup_ : setup_;
    }

    std::filesystem::path folder_of(std::size_t slot) const { return work_ / std::to_string(slot); }

    void start(std::size_t number) {
        Slot& slot = slots_[number];
        const std::filesystem::path folder = folder_of(number);
        LOCKSTEP_ASSERT(!slot.child, "{} runs already", slot.work.trial.stem);
        slot.was_warm = has_filled_caches(setup_);
        slot.child = std::make_unique<ChildRun>(folder, [&] {
            return lockstep::packed(
                slot.purpose == Purpose::Trace
                    ? trace_trial(slot.trial(), setup_for(slot), folder / "traced")
                    : run_trial(slot.trial(), setup_for(slot), folder));
        });
        slot.state = State::Starting;
        ++slot.tries;
    }

    void look_after(std::size_t number, const Poller& news) {
        Slot& slot = slots_[number];
        if (slot.state != State::Starting && slot.state != State::Running) return;
        const std::filesystem::path folder = folder_of(number);
        if (slot.state == State::Starting && std::filesystem::exists(folder / "started"))
            slot.state = State::Running;
        if (!news.is_ready(slot.child->end())) return;
        TrialResult result = trial_result_of(*slot.child);
        slot.child.reset();
        slot.state = State::Waiting;
        if (is_own_bug(result.error))
            throw AssertionFailed(
                fmt::format("{}\nThe log: {}.log", result.error, slot.trial().stem));
        if (!slot.was_warm && has_filled_caches(setup_)) return;
        if (!is_final(slot, result)) return;
        slot.state = State::Done;
        if (slot.situation() == nullptr) return take_survey_result(result.survey);
        take(slot, result);
        if (is_complete(slot.work.choice) && !plan_.is_control) print_progress(slot.work.choice);
    }

    /// Returns false if the trial has to be tried again, or the whole test ends.
    bool is_final(const Slot& slot, TrialResult& result) {
        lacks_.insert(result.lacks.begin(), result.lacks.end());
        // A replay is only compared with the first run. If it ends with an error, the two differ.
        if (slot.purpose >= Purpose::Replay) return true;
        simulated_ = simulated_ + result.simulated;
        if (result.error.empty()) {
            has_worked_ = true;
            version_ = result.version;
            has_tokens_ = has_tokens_ || result.has_tokens;
            faults_.insert(result.faults.begin(), result.faults.end());
        }
        if (!plan_.seed && result.error.empty() && slot.tries == 1 &&
            misses_message(slot.work.trial.play, result.verdict, setup_))
            return false;
        // A command that has never worked is more likely wrong than unlucky.
        if (!plan_.seed && result.may_be_chance &&
            slot.tries < (has_worked_ ? most_tries : most_tries - 1)) {
            status_.finish();
            fmt::print(stderr, "live: trying {} again: {}\n",
                       std::filesystem::path(slot.work.trial.stem).filename().string(),
                       result.error.empty() ? result.verdict.text
                                            : result.error.substr(0, result.error.find('\n')));
            return false;
        }
        if (result.error.empty()) return true;
        if (!result.may_be_chance || !has_worked_ || slot.situation() == nullptr) {
            error_ = fmt::format("{}\nThe whole log: {}.log", result.error, slot.trial().stem);
            return false;
        }
        result.verdict = {Outcome::DidNotHit,
                          plan_.seed ? "the start failed"
                                     : fmt::format("the start failed in {} tries", slot.tries),
                          result.error};
        return true;
    }

    void take_survey_result(const Survey& survey) {
        lease_is_unknown_ = setup_.expiry != Expiry::Connection && survey.takeover == Duration{};
        survey.apply_to(setup_);
        survey_ = survey;
        add_trials(&survey);
        for (std::size_t i = 0; i < plan_.choices.size(); ++i)
            if (!plan_.choices[i].target &&
                has_more_messages(survey, *plan_.choices[i].situation, setup_))
                cut_short_.push_back(i);
    }

    static void take_second_try(Slot& slot, const TrialResult& result) {
        FinishedTrial& work = slot.work;
        const Verdict& second = result.verdict;
        work.repeats = is_failure(second.outcome);
        if (work.verdict.outcome != Outcome::LeftUnused) return;
        if (second.outcome > Outcome::LeftUnused)
            work = {slot.trial(), work.choice, work.run, second, {}, result.digest};
        // One slow hand-over may be the machine's doing, or a random pause of the library. It keeps
        // its text and its mark.
        else if (second.outcome == Outcome::Passed && !(work.verdict.is_race && work.trial.seed))
            work.verdict.outcome = Outcome::Passed;
        if (work.trial.seed && is_failure(work.verdict.outcome)) slot.run_again(Purpose::Replay);
    }

    static void take_replay(Slot& slot, const TrialResult& result) {
        FinishedTrial& work = slot.work;
        if (slot.purpose == Purpose::Replay) {
            work.repeats = result.error.empty() && result.digest == work.digest &&
                           result.verdict.outcome == work.verdict.outcome;
            if (work.repeats == true) return;
            work.difference = "Two runs of this seed differed.";
            return slot.run_again(Purpose::Trace);
        }
        work.difference += "\n" + result.verdict.text + result.error;
    }

    /// Keeps the verdict, and decides whether it needs another trial.
    void take(Slot& slot, const TrialResult& result) {
        Verdict& verdict = slot.work.verdict;
        const Choice& choice = plan_.choices[slot.work.choice];
        const bool is_bad = result.verdict.outcome >= Outcome::DidNotHit;
        if (slot.purpose >= Purpose::Replay) return take_replay(slot, result);
        if (slot.purpose == Purpose::Repeat) return take_second_try(slot, result);
        if (slot.purpose == Purpose::Verdict) {
            verdict = result.verdict;
            slot.work.digest = result.digest;
        } else if (!is_explained_by(result.verdict.outcome, verdict.outcome)) {
            if (result.verdict.outcome == Outcome::Passed) verdict.cause = Cause::WallClock;
        } else if (!plan_.seed) {
            verdict = {Outcome::NotTested, "under libfaketime, it also fails with the right time",
                       result.verdict.details};
        }
        if (result.needs_force) {
            slot.work.trial.play.is_forced = true;
            return slot.run_again(Purpose::Verdict);
        }
        if (result.may_be_luck && plan_.runs == 1 && !choice.situation->trap &&
            choice.situation->topic != Topic::Outage && ++slot.lucky_passes < most_lucky_passes) {
            if (std::optional<std::uint64_t>& seed = slot.work.trial.seed) ++*seed;
            return slot.run_again(Purpose::Verdict);
        }
        if (plan_.is_control) return;
        if (slot.purpose == Purpose::Verdict && is_bad && choice.situation->needs == Needs::Clock)
            return slot.run_again(Purpose::Control);
        if (verdict.outcome == Outcome::NotTested && choice.is_named)
            verdict.outcome = Outcome::DidNotHit;
        // These situations must outlast the lease, so they prove nothing if it is unknown.
        if (choice.situation->needs_survey && lease_is_unknown_ &&
            verdict.outcome == Outcome::Passed)
            verdict = {
                Outcome::DidNotHit,
                fmt::format("the lease is unknown: nobody got a dead holder's lock within {}",
                            rough_text(setup_.patience))};
        if (is_worth_repeating(slot))
            slot.run_again(Purpose::Repeat);
        else if (plan_.seed && is_failure(verdict.outcome))
            slot.run_again(Purpose::Replay);
    }

    /// One failure of each kind and situation is tried again. Several runs say more than that.
    bool is_worth_repeating(const Slot& slot) const {
        const Outcome outcome = slot.work.verdict.outcome;
        if (outcome == Outcome::LeftUnused) return true;
        return is_failure(outcome) && !plan_.seed && plan_.runs == 1 &&
               !plan_.choices[slot.work.choice].is_expected_to_fail &&
               std::ranges::none_of(slots_, [&](const Slot& other) {
                   return other.purpose == Purpose::Repeat &&
                          other.work.choice == slot.work.choice &&
                          other.work.verdict.outcome == outcome;
               });
    }

    void print_progress(std::size_t choice) {
        const std::string count =
            fmt::format("live: {} of {} done", ++choices_done_, plan_.choices.size());
        if (plan_.is_verbose) {
            fmt::print(stderr, "{}: {}\n", count, plan_.choices[choice].situation->name);
        } else if (status_.on_terminal()) {
            status_.hurry();
            status_.show(count);
        }
    }

    const Plan& plan_;
    const Setup first_setup_;  ///< without what the survey has found
    Setup setup_;
    const std::filesystem::path work_;
    const std::size_t cores_ = std::max(1U, std::thread::hardware_concurrency());
    std::deque<Slot> slots_;
    std::vector<std::size_t> cut_short_;
    std::size_t choices_done_ = 0;
    text::StatusLine status_;
    std::optional<Survey> survey_;
    bool lease_is_unknown_ = false;
    bool has_worked_ = false;  ///< some trial has come to a verdict
    bool has_tokens_ = false;
    Duration simulated_;
    std::set<std::string> lacks_;
    std::set<std::string> faults_;
    std::string version_;
    std::string error_;
};

}  // namespace

bool misses_message(const Play& play, const Verdict& verdict, const Setup& setup) {
    return verdict.outcome == Outcome::NoSuchMessage && play.target &&
           play.target->phase != Phase::Takeover &&
           (play.target->phase != Phase::Renew || setup.expiry != Expiry::Connection);
}

Results run_plan(const Plan& plan, const Setup& setup) {
    const auto work = WorkFolder::make();
    if (work) {
        const std::filesystem::path& folder = work.value().path();
        Setup with_store = setup;
        with_store.store = folder / "store";
        return Scheduler(plan, std::move(with_store), folder).run();
    }
    const Error& error = work.error();
    return {{},          "",
            setup.lease, std::vector<bool>(plan.choices.size()),
            false,       error.file.empty() ? error.message : error.file + ": " + error.message};
}

}  // namespace lockstep::real::live
