#include "tools/testing/promise_judge.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/own_worker.hpp"
#include "scenarios/world/fingerprint_words.hpp"

#include <algorithm>
#include <exception>
#include <utility>

namespace lockstep::own {
namespace {

using When = StatedPromise::When;

constexpr std::size_t notes_in_a_story = 6;
constexpr std::size_t keys_in_a_cause = 6;

std::string kind_of_promise(std::string_view name) {
    const std::string kind = world::fingerprint_words(name, true);
    return kind.empty() ? "unnamed" : kind;
}

}  // namespace

std::vector<std::string> PromiseJudge::keys() const {
    std::vector<std::string> written;
    for (const auto& [name, key] : store_.keys())
        if (key.version > 0) written.push_back(name);
    sight_.more_than_keys = true;
    sight_.used |= !written.empty();
    return written;
}

const std::vector<std::string>& PromiseJudge::effects() const {
    sight_.more_than_keys = true;
    sight_.effects = true;
    sight_.used |= !store_.effects().empty();
    return store_.effects();
}

const std::any& PromiseJudge::get(std::string_view key) const {
    static const std::any unwritten;
    sight_.keys.emplace(key);
    const auto found = store_.keys().find(key);
    if (found == store_.keys().end()) return unwritten;
    sight_.used = true;
    return found->second.value;
}

std::any& PromiseJudge::shared_slot(const std::type_info& type) const {
    sight_.more_than_keys = true;
    sight_.used |= shared_by_workers_.contains(type);
    return shared_[type];
}

std::any& PromiseJudge::share(const std::type_info& type) {
    shared_by_workers_.insert(type);
    return shared_[type];
}

void PromiseJudge::on_trouble(sim::ProcessId process) {
    const auto last = std::find_if(past_.rbegin(), past_.rend(), [&](const Remembered& one) {
        return one.note.process == process;
    });
    if (last != past_.rend()) last->troubled = true;
}

void PromiseJudge::on_change() {
    for (const StatedPromise& promise : plan_.promises)
        if (promise.when != When::AtEnd) judge(promise);
}

void PromiseJudge::on_pause() {
    if (!shared_by_workers_.empty()) on_change();
}

void PromiseJudge::on_end() {
    for (const StatedPromise& promise : plan_.promises) judge(promise);
}

bool PromiseJudge::waits_for_end() const {
    return std::ranges::count(plan_.promises, When::AtEnd, &StatedPromise::when) > 0;
}

void PromiseJudge::on_no_end(sim::ProcessId worker, Duration waited) {
    sight_ = {};
    object(
        "worker-never-finishes", worker,
        fmt::format("is still in its turn {} after it was told to stop", sim::to_string(waited)),
        "A promise about the end needs workers that finish. If the turn has a loop, leave it when "
        "me.stopping() is true.");
}

void PromiseJudge::on_check(sim::ProcessId worker, std::string_view promise, bool holds) {
    journal_.checked(PropertyId::Own1);
    if (!checked_.contains(promise)) checked_.emplace(promise);
    if (holds) return;
    sight_ = {};
    object(kind_of_promise(promise), worker, fmt::format("breaks the promise \"{}\"", promise),
           "The condition of this check() was false.");
}

void PromiseJudge::on_exception(sim::ProcessId worker, std::string_view what) {
    sight_ = {};
    object("worker-throws", worker, fmt::format("throws an exception: {}", what),
           "The exception left the worker's function. Catch it there, if it is expected.");
}

void PromiseJudge::judge(const StatedPromise& promise) {
    const bool sometimes = promise.when == When::Sometimes;
    if (broken_ || (sometimes && exercised_.contains(promise.name))) return;
    sight_ = {};
    bool holds = false;
    try {
        holds = promise.condition(*this);
    } catch (const std::exception& thrown) {
        return object("promise-throws", {},
                      fmt::format("the promise \"{}\" throws: {}", promise.name, thrown.what()),
                      "A promise must have an answer for each state, also for the first ones.");
    }
    if (sometimes ? holds : sight_.used) exercised_.insert(promise.name);
    if (sometimes) return;
    if (sight_.used) journal_.checked(PropertyId::Own1);
    if (holds) return;
    const bool at_end = promise.when == When::AtEnd;
    object(std::string(at_end ? harness::at_end_kind : "") + kind_of_promise(promise.name), {},
           fmt::format("{}breaks the promise \"{}\"", at_end ? "the final state " : "this state ",
                       promise.name),
           sight_text());
}

std::string PromiseJudge::sight_text() const {
    std::vector<std::string> seen;
    for (const bool written : {true, false})
        for (const std::string& key : sight_.keys)
            if (get(key).has_value() == written && seen.size() < keys_in_a_cause)
                seen.push_back(key_and_value(key, get(key)));
    if (seen.size() < sight_.keys.size()) seen.emplace_back("more keys");
    if (sight_.effects) seen.push_back(fmt::format("effects: {}", store_.effects().size()));
    if (seen.empty()) return "The condition was false. To see more, call me.note() in the worker.";
    return fmt::format("The condition was false for {}.", joined(seen));
}

void PromiseJudge::object(std::string kind, sim::ProcessId process, const std::string& text,
                          std::string cause) {
    if (std::exchange(broken_, true)) return;
    harness::WorkerFailure failure{
        PropertyId::Own1, std::move(cause), {journal_.note(process, text)}};
    const bool only_keys = !sight_.more_than_keys && !sight_.keys.empty();
    // The mistake often lies long before the broken promise, where a fault has hit a worker.
    for (const bool troubled : {true, false}) {
        const std::size_t room = troubled ? notes_in_a_story / 2 : notes_in_a_story;
        for (auto at = past_.rbegin(); at != past_.rend() && failure.notes.size() <= room; ++at)
            if (at->troubled == troubled &&
                (troubled || !only_keys || at->key.empty() || sight_.keys.contains(at->key)))
                failure.notes.push_back(at->note);
    }
    std::ranges::reverse(failure.notes);
    journal_.object(std::move(kind), process ? journal_.name(process) + " " + text : text,
                    std::move(failure));
}

void PromiseJudge::report(harness::Outcome& outcome) const {
    for (const std::string& name : checked_) outcome.marks.push_back({mark_of_check(name), 1});
    for (const std::string& name : exercised_) outcome.marks.push_back({mark_of_promise(name), 1});
}

}  // namespace lockstep::own
