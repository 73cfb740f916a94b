#include "extras/real/live/adapter/trial.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "extras/real/engine/drivers/child_run.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "extras/real/live/adapter/history_file.hpp"
#include "extras/real/live/real/real_engine.hpp"
#include "extras/real/live/situations/hand_overs.hpp"
#include "extras/real/live/situations/judge.hpp"
#include "extras/real/live/situations/stage.hpp"

#include <algorithm>
#include <fstream>
#include <memory>
#include <utility>

namespace lockstep::real::live {
namespace {

/// True if the outcome may be the machine's doing, because it did not let the processes run.
bool may_come_from_stall(Outcome outcome, Duration stall, Duration ttl) {
    if (outcome == Outcome::NeverTold || outcome == Outcome::Crashed) return false;
    // A short stall makes a renewal late. A long one is a pause that nobody has recorded.
    const bool needs_renewals = outcome == Outcome::DidNotHit || outcome == Outcome::LeftUnused ||
                                outcome == Outcome::LostWithoutNeed ||
                                outcome == Outcome::ReleasedAnothers;
    return stall > (needs_renewals ? ttl / 4 : ttl * 3 / 4);
}

/// Such errors are no failure, because many libraries report a taken lock by an exception.
std::string errors_without_fault(const Trace& trace) {
    const auto errors = std::ranges::count_if(trace.calls, [](const Call& call) {
        return call.answer == Answer::Unknown && call.answered != never;
    });
    if (errors == 0 || !trace.faults.empty()) return "";
    return fmt::format("{} error{} without any fault: {}", errors, errors == 1 ? "" : "s",
                       trace.first_error);
}

/// `of_tokens` is the remark of the history's check.
void add_caveats(Verdict& verdict, const Trace& trace, const Setup& setup,
                 const std::string& of_tokens) {
    verdict.caveats = trace.caveats;
    for (const std::string& caveat :
         {taken_after_lost_release(trace, setup), of_tokens, errors_without_fault(trace)})
        if (!caveat.empty()) verdict.caveats.push_back(caveat);
    for (const std::string& caveat : verdict.caveats)
        verdict.text += (verdict.text.empty() ? "" : "; ") + caveat;
    // The scripts tell these two in their own words.
    if (needs_fencing(trace, setup))
        verdict.caveats.emplace_back(
            "a holder confirmed a lost lock within its grace period, which only fencing covers");
    if (verdict.survived == false)
        verdict.caveats.emplace_back(
            "a short fault cost the holder its lock; that is safe, but fails with --must-survive");
}

const char* words_for(Fault::Kind kind) {
    using enum Fault::Kind;
    if (kind == Pause) return "pauses";
    if (kind == Cut) return "cuts";
    if (kind == Kill || kind == KillWrapper) return "kills";
    if (kind == ShutDown) return "SIGTERM";
    if (kind == Reset) return "resets";
    if (kind == Delay) return "delayed messages";
    if (kind == Loss) return "lost messages";
    return kind == ServerPause ? "server pauses" : "server kills";
}

std::vector<std::string> faults_that_hit(const Trace& trace, const Play& play, Outcome outcome) {
    std::vector<std::string> kinds;
    if (outcome == Outcome::NoSuchMessage || outcome == Outcome::NotTested ||
        outcome == Outcome::DidNotHit)
        return kinds;
    for (const Fault& fault : trace.faults) kinds.emplace_back(words_for(fault.kind));
    if (play.situation->needs == Needs::Clock) kinds.emplace_back("wrong clocks");
    return kinds;
}

void judge(const Trial& trial, Stage& stage, TrialResult& result) {
    Verdict& verdict = result.verdict;
    verdict = perform(stage, trial.play);
    const bool around = stage.close();
    const Trace& trace = stage.trace();
    const Setup& setup = stage.setup();
    if (around && !is_failure(verdict.outcome))
        verdict = {Outcome::DidNotHit,
                   "a client went around the proxy: it must use only LOCK_HOST and LOCK_PORT, or "
                   "LOCK_SERVERS"};
    if (verdict.outcome != Outcome::NoSuchMessage) verdict.add(judge_messages(trace));
    if (verdict.outcome == Outcome::Passed && !has_moved(trace))
        verdict = {Outcome::DidNotHit, "the lock never moved after the fault"};
    for (const Verdict& loss : {judge_comebacks(trace, setup), judge_releases(trace, setup),
                                judge_late_losses(trace, setup)})
        if (is_failure(loss.outcome)) verdict.add(loss);
    // In real time, other situations may have a survey by chance.
    if (verdict.outcome == Outcome::Passed &&
        (trial.play.situation->needs_survey || setup.servers() == 0))
        verdict.add(judge_hand_overs(trace, setup));
    Verdict overlaps = judge_holds(trace, setup);
    const PrivateFiles history_and_timeline;
    const Verdict checked = check_history(trace, setup, trial.stem);
    overlaps = with_history(overlaps, checked);
    if (overlaps.outcome != Outcome::Passed) verdict.add(overlaps);
    if (verdict.outcome == Outcome::Passed) add_caveats(verdict, trace, setup, checked.text);
    result.needs_force = trace.needs_force && !around && !is_failure(verdict.outcome);
    // If the waiter was slow, a faster one might have got the lock while the holder still used it.
    result.may_be_luck =
        (verdict.outcome == Outcome::Passed || verdict.outcome == Outcome::LeftUnused) &&
        outstays_lease(trace, setup);
    result.has_tokens =
        std::ranges::any_of(trace.holds, [](const Hold& hold) { return hold.token.has_value(); });
    result.may_be_chance = may_come_from_stall(verdict.outcome, trace.stall, setup.ttl) ||
                           (!is_failure(verdict.outcome) && passes_by_stall(trace, setup));
    if (result.may_be_chance)
        verdict = {Outcome::DidNotHit,
                   fmt::format("the machine stalled for {}, so the result `{}` proves nothing",
                               rough_text(trace.stall), words_of(verdict.outcome))};
    // A slow client may have used up its lease before the fault.
    if (verdict.outcome == Outcome::DidNotHit && trace.faults.empty() && !around)
        result.may_be_chance = true;
    result.faults = faults_that_hit(trace, trial.play, verdict.outcome);
    draw_history(trace, setup, trial.stem, verdict);
}

/// A call that the sandbox lacks may be the reason for an error or a crash.
void add_findings_of(const sandbox::World& world, TrialResult& result) {
    result.digest = world.digest();
    result.simulated = {world.now()};
    result.lacks = world.lacks();
    if (result.error.empty() && result.verdict.outcome != Outcome::Crashed) return;
    std::string& text = result.error.empty() ? result.verdict.details : result.error;
    text += lacks_text(world);
}

}  // namespace

TrialResult run_trial(const Trial& trial, const Setup& setup, const std::filesystem::path& folder) {
    TrialResult result;
    std::unique_ptr<Engine> engine;
    const sandbox::World* world = nullptr;
    try {
        if (trial.seed) {
            auto simulated = make_simulated_engine(
                setup, {*trial.seed, ChildRun::world_in(folder), trial.stem + ".log", trial.trace});
            world = &simulated->world();
            engine = std::move(simulated);
        } else {
            engine = make_real_engine(setup, folder, trial.stem + ".log");
        }
        Stage stage(setup, *engine);
        begin(stage, trial.play);
        result.version = engine->version();
        std::ofstream(folder / "started").flush();
        if (trial.play.situation == nullptr)
            result.survey = take_survey(stage);
        else
            judge(trial, stage, result);
    } catch (const Curtain& curtain) {
        result.error = curtain.verdict.text + " at its first grant\n" + curtain.verdict.details;
    } catch (const FailedStart& failure) {
        result.error = failure.what();
        result.may_be_chance = true;
    } catch (...) {
        result.error = caught_error();
        if (is_own_bug(result.error)) return result;
    }
    if (world != nullptr) add_findings_of(*world, result);
    return result;
}

}  // namespace lockstep::real::live
