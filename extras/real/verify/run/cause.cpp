#include "extras/real/verify/run/cause.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/run/shrinking.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace lockstep::real::verify {
namespace {

/// A request that a run has so often is part of a loop, whose length means little.
constexpr std::size_t times_of_a_loop = 4;
constexpr std::size_t most_evidence = 12;

/// Returns the first request of each signature that the run has more often than the other one.
/// Those on the data of the check come first.
std::vector<const Hint*> surplus_of(const Observed& run, const Observed& other) {
    std::map<std::uint64_t, std::size_t> times_in_other;
    for (const Hint& hint : other.hints) ++times_in_other[hint.signature];
    std::map<std::uint64_t, std::size_t> times;
    std::vector<const Hint*> all;
    for (const Hint& hint : run.hints)
        if (const std::size_t nth = ++times[hint.signature];
            nth == times_in_other[hint.signature] + 1 && nth <= times_of_a_loop &&
            hint.relevance <= Relevance::Changed)
            all.push_back(&hint);
    // A read that decides a race may name other data than the check does.
    const auto rest = all.begin() + std::min<std::ptrdiff_t>(std::ssize(all), 2);
    std::ranges::stable_sort(rest, all.end(), {}, &Hint::relevance);
    return all;
}

std::optional<std::size_t> sender_of(const Observed& run, const Hint& hint) {
    if (!hint.first_send || *hint.first_send >= run.places.size()) return std::nullopt;
    return run.places[*hint.first_send].program;
}

std::size_t senders_of(const Observed& run, std::uint64_t signature) {
    std::set<std::size_t> programs;
    for (const Hint& hint : run.hints)
        if (const auto sender = sender_of(run, hint); sender && hint.signature == signature)
            programs.insert(*sender);
    return programs.size();
}

std::string words_of(const Episode& episode, std::size_t fault) {
    if (fault >= episode.faults.size())
        return std::string(
            traits_of(episode.choices.faults[fault - episode.faults.size()].kind).words);
    const sim::FaultKind kind = episode.faults[fault].kind;
    return kind == sim::FaultKind::CrashKill ? "the restart"
                                             : fmt::format("the {}", to_string(kind));
}

/// "2 restarts and the kill"
std::string counted_faults(const std::vector<std::string>& words) {
    std::vector<std::string> all;
    for (const std::string& one : words) {
        const auto count = std::ranges::count(words, one);
        const std::string text =
            count == 1 || !one.starts_with("the ") ? one : fmt::format("{} ({} times)", one, count);
        if (!std::ranges::contains(all, text)) all.push_back(text);
    }
    return listed(all);
}

class Inquiry {
public:
    Inquiry(const Application& application, const Episode& episode, const RunResult& failure,
            const TryEpisode& try_episode)
        : application_(application), episode_(episode), failure_(failure), try_(try_episode) {}

    Cause cause() {
        if (episode_.has_faults())
            ask_about_faults();
        else
            ask_about_order();
        Cause cause;
        if (nearest_ != nullptr) {
            cause.evidence = evidence();
            name_missing_request();
        }
        cause.text = joined(sentences_, " ");
        return cause;
    }

private:
    /// A program that starts again repeats all its preparations. Of those requests, only the ones
    /// on the check's data, those that get another reply, and changes that a further program makes,
    /// too, are evidence.
    std::vector<std::uint64_t> evidence() const {
        const bool restarts = std::ranges::any_of(episode_.choices.faults, [](const auto& fault) {
            return kills_program(fault.kind) || fault.kind == FaultKind::Deploy;
        });
        const std::vector<Hint>& passed = nearest_->hints;
        std::vector<std::uint64_t> all;
        for (const Hint* hint : surplus_of(failure_.observed, *nearest_)) {
            const bool has_other_reply =
                std::ranges::contains(passed, hint->request, &Hint::request) &&
                !std::ranges::contains(passed, hint->signature, &Hint::signature);
            const bool has_further_sender =
                hint->changes &&
                senders_of(failure_.observed, hint->signature) >
                    std::max<std::size_t>(senders_of(*nearest_, hint->signature), 1);
            if (all.size() < most_evidence && (!restarts || has_other_reply || has_further_sender ||
                                               hint->relevance == Relevance::Checked))
                all.push_back(hint->signature);
        }
        return all;
    }

    /// Returns nothing if that is not known.
    std::optional<bool> passes(const Episode& episode) { return passes(try_(episode)); }
    std::optional<bool> passes(const RunResult* result) {
        if (result == nullptr) return std::nullopt;
        if (is_failure(result->verdict.outcome)) return false;
        if (result->verdict.outcome != Outcome::Passed) return std::nullopt;
        if (nearest_ == nullptr) nearest_ = &result->observed;
        return true;
    }

    /// A check that wants the work of all workers fails with fewer, but says something else.
    /// If it says nothing, the two cannot be told apart.
    bool fails_alike(const RunResult* result) const {
        if (result == nullptr || result->verdict.outcome != failure_.verdict.outcome) return false;
        if (!is_users_objection(failure_.verdict.outcome))
            return result->verdict.text == failure_.verdict.text;
        return !failure_.observed.complaint.empty() &&
               result->observed.complaint == failure_.observed.complaint;
    }

    void ask_about_faults() {
        std::vector<std::string> needed;
        std::vector<std::string> unknown;
        for (std::size_t i = faults_in(episode_); i-- > 0;) {
            if (passes(without_fault(episode_, i)) == true)
                needed.insert(needed.begin(), words_of(episode_, i));
            else
                unknown.insert(unknown.begin(), words_of(episode_, i));
        }
        if (!needed.empty()) sentences_.push_back("This run needs " + counted_faults(needed) + ".");
        if (!unknown.empty())
            sentences_.push_back(fmt::format("No run has shown whether the failure depends on {}.",
                                             counted_faults(unknown)));
    }

    void ask_about_order() {
        const bool was_held = failure_.observed.longest_hold > longest_hiccup;
        sentences_.emplace_back(was_held ? "It has no fault but a request that was held up."
                                         : "It needs no fault.");
        if (episode_.choices.is_serial && passes(together(application_)) == true) {
            sentences_.emplace_back("The same programs pass with another order of their requests.");
        } else if (failure_.verdict.outcome == Outcome::Stuck &&
                   application_.stop_after == Duration()) {
            sentences_.emplace_back("If the workers are meant to run for ever, add --for 30s.");
        } else if (!episode_.starts.empty()) {
            if (passes(together(application_)) == true)
                sentences_.emplace_back("The workers pass if they start at the same time.");
        } else if (application_.workers() > 1) {
            keep_workers_apart();
        }
        if (nearest_ == nullptr && application_.stop_after > Duration() &&
            failure_.observed.work >= application_.stop_after &&
            failure_.verdict.outcome == Outcome::CheckFailed)
            sentences_.emplace_back("If the work may take longer than --for, raise that.");
    }

    void keep_workers_apart() {
        const RunResult* const apart = try_(in_turn(application_, 0, failure_.observed));
        const auto in_turns = passes(apart);
        if (application_.copies > 1) {
            Episode alone = led_by(application_, 0, {});
            alone.has_one_copy = true;
            const bool has_passed = passes(alone) == true;
            if (has_passed || (in_turns == false && fails_alike(try_(alone))))
                sentences_.push_back(fmt::format(
                    "{} alone {}.",
                    application_.commands.size() == 1 ? "One worker" : "One copy of each worker",
                    has_passed ? "passes" : "fails, too"));
        }
        if (!in_turns) return;
        sentences_.push_back("Workers that start one after the other " +
                             (*in_turns ? "pass."
                              : fails_alike(apart)
                                  ? "fail, too."
                                  : fmt::format("end as {}, perhaps for another reason.",
                                                name_of(apart->verdict.outcome))));
    }

    /// Returns the first change that the last fault has kept its program from making, or null.
    const Hint* prevented_change() const {
        if (episode_.choices.faults.empty()) return nullptr;
        const std::size_t program = episode_.choices.faults.back().program;
        std::set<std::uint64_t> made;
        for (const Hint& hint : failure_.observed.hints)
            if (sender_of(failure_.observed, hint) == program) made.insert(hint.request);
        for (const Hint& hint : nearest_->hints)
            if (sender_of(*nearest_, hint) == program && hint.changes && !hint.text.empty() &&
                !made.contains(hint.request))
                return &hint;
        return nullptr;
    }

    /// A story cannot show a request that never came, such as the one that would finish a job.
    void name_missing_request() {
        const auto times_in = [](const Observed& run, const Hint* hint) {
            return std::ranges::count(run.hints, hint->request, &Hint::request);
        };
        std::vector<const Hint*> missing = surplus_of(*nearest_, failure_.observed);
        // It means little if a loop has one round more.
        std::erase_if(missing, [&](const Hint* hint) {
            return !hint->changes || hint->text.empty() ||
                   times_in(failure_.observed, hint) >=
                       std::min<std::ptrdiff_t>(times_in(*nearest_, hint), 2);
        });
        const Hint* const last = missing.empty() ? nullptr : missing.back();
        std::ranges::stable_sort(missing, {}, &Hint::relevance);
        while (missing.size() > 2) missing.pop_back();
        // Workers that cannot go on often lack the last request, which would free a lock.
        if (last != nullptr && !is_users_objection(failure_.verdict.outcome) &&
            missing.front() != last)
            missing.back() = last;
        // Another program may have made that change in its place.
        if (const Hint* const first = prevented_change();
            first != nullptr && times_in(failure_.observed, first) < times_in(*nearest_, first))
            missing.insert(missing.begin(), first);
        std::vector<std::string> texts;
        for (const Hint* hint : missing) {
            // These texts are excerpts, so equal ones may stand for different requests.
            const bool has_like =
                std::ranges::contains(failure_.observed.hints, hint->text, &Hint::text);
            const std::string text =
                fmt::format("{}`{}`", has_like ? "another request like " : "", hint->text);
            if (!std::ranges::contains(texts, text)) texts.push_back(text);
        }
        if (texts.empty()) return;
        sentences_.push_back("The run that passes also has " + listed(texts) + ".");
    }

    const Application& application_;
    const Episode& episode_;
    const RunResult& failure_;
    const TryEpisode& try_;
    const Observed* nearest_ = nullptr;  ///< of the first run that has passed
    std::vector<std::string> sentences_;
};

}  // namespace

Cause cause_of(const Application& application, const Episode& episode, const RunResult& failure,
               const TryEpisode& try_episode) {
    return Inquiry(application, episode, failure, try_episode).cause();
}

std::string listed(std::vector<std::string> words) {
    if (words.size() < 2) return joined(words);
    const std::string last = words.back();
    words.pop_back();
    return joined(words) + " and " + last;
}

}  // namespace lockstep::real::verify
