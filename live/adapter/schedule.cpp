#include "live/adapter/schedule.hpp"

#include "harness/stop_signals.hpp"

#include "live/clock.hpp"
#include "live/work_folder.hpp"
#include "posix/child.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

namespace lockstep::adapter {
namespace {

/// How often a trial is run if its result may be chance.
constexpr std::size_t most_tries = 3;

class Scheduler {
public:
    Scheduler(const Plan& plan, Setup setup, std::filesystem::path work)
        : plan_(plan), setup_(std::move(setup)), work_(std::move(work)) {
        if (std::ranges::any_of(plan.choices,
                                [](const Choice& c) { return c.situation->needs_survey; }))
            slots_.push_back({{{nullptr, {}, plan.folder / "survey"}}});
        add_trials(nullptr);
    }

    std::optional<Error> run() {
        while (!harness::StopSignals::caught() && count(State::Done) < slots_.size()) {
            for (std::size_t i = 0; i < slots_.size(); ++i)
                if (auto error = look_after(i)) return error;
            for (std::size_t i = 0; i < slots_.size(); ++i) {
                if (slots_[i].state != State::Waiting) continue;
                if (!has_room()) break;
                start(i);
            }
            live::sleep_for(milliseconds(20));
        }
        return std::nullopt;
    }

    Results results() const {
        Results results{{}, version_, setup_.lease, {}};
        for (const Choice& choice : plan_.choices)
            results.is_complete.push_back(surveyed_ || !choice.situation->needs_survey);
        for (const Slot& slot : slots_) {
            if (slot.work.trial.situation == nullptr) continue;
            if (slot.state == State::Done)
                results.trials.push_back(slot.work);
            else
                results.is_complete[slot.work.choice] = false;
        }
        return results;
    }

private:
    enum class State : std::uint8_t { Waiting, Starting, Running, Done };
    struct Slot {
        FinishedTrial work;
        State state = State::Waiting;
        std::size_t tries = 0;
        posix::Child keeper = {};
    };

    /// Adds the trials that need the survey, or without one, all others.
    void add_trials(const Survey* survey) {
        for (std::size_t run = 1; run <= plan_.runs; ++run)
            for (std::size_t i = 0; i < plan_.choices.size(); ++i) {
                const auto& [situation, only] = plan_.choices[i];
                if (situation->needs_survey != (survey != nullptr)) continue;
                std::vector<std::optional<Target>> targets{only};
                if (survey != nullptr && situation->trap && !only) {
                    const std::vector<Target> all = targets_in(*survey, situation->trap->direction);
                    targets.assign(all.begin(), all.end());
                }
                for (const std::optional<Target>& target : targets) {
                    std::string name = situation->name;
                    if (target) name += "." + name_of(*target);
                    if (plan_.runs > 1) name += fmt::format(".{}", run);
                    slots_.push_back({{{situation, target, plan_.folder / name}, i, run}});
                }
            }
    }

    std::size_t count(State state) const {
        return static_cast<std::size_t>(std::ranges::count(slots_, state, &Slot::state));
    }

    /// Starting servers and clients takes processor time, which the running ones need for renewals.
    bool has_room() const {
        const std::size_t starting = count(State::Starting);
        return starting + count(State::Running) < plan_.parallel && starting < cores_;
    }

    std::filesystem::path folder_of(std::size_t slot) const { return work_ / std::to_string(slot); }

    void start(std::size_t number) {
        Slot& slot = slots_[number];
        const std::filesystem::path folder = folder_of(number);
        std::filesystem::create_directories(folder);
        // A server may run as another user.
        for (const std::filesystem::path& path : {work_, folder})
            if (::geteuid() == 0)
                std::filesystem::permissions(path, std::filesystem::perms::others_exec,
                                             std::filesystem::perm_options::add);
        slot.keeper = posix::Child::keeper([&] {
            return save_result(run_trial(slot.work.trial, setup_, folder), folder / "result") ? 0
                                                                                              : 1;
        });
        slot.state = State::Starting;
        ++slot.tries;
    }

    std::optional<Error> look_after(std::size_t number) {
        Slot& slot = slots_[number];
        if (slot.state != State::Starting && slot.state != State::Running) return std::nullopt;
        const std::filesystem::path folder = folder_of(number);
        if (slot.state == State::Starting && std::filesystem::exists(folder / "started"))
            slot.state = State::Running;
        if (slot.keeper.is_running()) return std::nullopt;
        const std::optional<TrialResult> result = load_result(folder / "result");
        std::error_code ignored;  // the work folder is removed in the end anyway
        std::filesystem::remove_all(folder, ignored);
        if (!result)
            return Error{
                fmt::format("the test of {} ended without a result. Is the disk of {} full?",
                            slot.work.trial.stem, work_.string()),
                {}};
        slot.state = State::Waiting;
        if (result->may_be_chance && slot.tries < most_tries) return std::nullopt;
        if (!result->error.empty())
            return Error{
                fmt::format("{}\nThe whole log: {}.log", result->error, slot.work.trial.stem), {}};
        slot.state = State::Done;
        slot.work.verdict = result->verdict;
        version_ = result->version;
        if (const Situation* const situation = slot.work.trial.situation) {
            // These situations must outlast the lease, so they prove nothing if it is unknown.
            if (situation->needs_survey && lease_is_unknown_ &&
                slot.work.verdict.outcome == Outcome::Passed)
                slot.work.verdict = {
                    Outcome::DidNotHit,
                    fmt::format("the lease is unknown: nobody got a dead holder's lock within {}",
                                rough_text(setup_.patience))};
            return std::nullopt;
        }
        lease_is_unknown_ =
            setup_.expiry != Expiry::Connection && result->survey.takeover == Duration{};
        setup_.lease = std::max(setup_.ttl, result->survey.takeover);
        surveyed_ = true;
        add_trials(&result->survey);
        return std::nullopt;
    }

    const Plan& plan_;
    Setup setup_;
    const std::filesystem::path work_;
    const std::size_t cores_ = std::max(2U, std::thread::hardware_concurrency());
    std::deque<Slot> slots_;
    bool surveyed_ = false;
    bool lease_is_unknown_ = false;
    std::string version_;
};

}  // namespace

Result<Results> run_plan(const Plan& plan, const Setup& setup) try {
    const auto work = live::WorkFolder::make();
    if (!work) return work.error();
    Scheduler scheduler(plan, setup, std::filesystem::absolute(work.value().path()));
    if (auto error = scheduler.run()) return *error;
    return scheduler.results();
} catch (const std::system_error& error) {
    return Error{error.what(), {}};
}

}  // namespace lockstep::adapter
