#include "tools/testing/common/promise_checker.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/test_framework.hpp"

#include <algorithm>
#include <cxxabi.h>
#include <exception>
#include <utility>

namespace lockstep::tools::testing {
namespace {

using When = StatedPromise::When;
using Weight = Journal::Weight;

constexpr std::size_t notes_in_a_story = 6;
constexpr std::size_t keys_in_a_cause = 6;
constexpr std::size_t faults_in_a_cause = 2;

}  // namespace

PromiseChecker::PromiseChecker(const Plan& plan, KeyStore& store, Journal& journal,
                               Evidence& evidence)
    : plan_(plan),
      store_(store),
      journal_(journal),
      evidence_(evidence),
      failed_assertions_(failed_assertions()) {}

// What promises see

std::vector<std::string> PromiseChecker::keys() const {
    std::vector<std::string> written;
    for (const auto& [name, key] : store_.keys())
        if (key.version > 0) written.push_back(name);
    sight_.more_than_keys = true;
    sight_.used |= !written.empty();
    return written;
}

const std::vector<std::string>& PromiseChecker::effects() const {
    sight_.effects = true;
    sight_.used |= !store_.effects().empty();
    return store_.effects();
}

const std::any& PromiseChecker::get(std::string_view key) const {
    static const std::any unwritten;
    if (sight_.lists_keys) sight_.keys.emplace(key);
    const auto found = store_.keys().find(key);
    if (found == store_.keys().end()) return unwritten;
    sight_.used = true;
    return found->second.value;
}

std::any& PromiseChecker::shared_slot(const std::type_info& type) const {
    Shared& shared = shared_[type];
    sight_.more_than_keys = true;
    sight_.used |= shared.used;
    return shared.facts;
}

std::any& PromiseChecker::service_slot(const std::type_info& type) const {
    KeyStore::Service& service = store_.service(type);
    sight_.more_than_keys = true;
    sight_.used |= service.history != 0;
    evidence_.checked_services.insert(type);
    return service.state;
}

PromiseChecker::Shared& PromiseChecker::share(const std::type_info& type) {
    Shared& shared = shared_[type];
    has_shared_ = shared.used = true;
    return shared;
}

// When they are judged

void PromiseChecker::on_change() {
    for (std::size_t i = 0; i < plan_.promises.size(); ++i) {
        const When when = plan_.promises[i].when;
        if (when == When::Always) check(i);
        if (when == When::Sometimes && !evidence_.promises.contains(i) && is_true(i))
            evidence_.promises.insert(i);
    }
}

void PromiseChecker::on_pause(Actor worker) {
    look_at_assertions(worker);
    if (has_shared_) on_change();
}

bool PromiseChecker::has_reached_goals() {
    bool all = true;
    for (std::size_t i = 0; i < plan_.promises.size(); ++i) {
        if (plan_.promises[i].when != When::Eventually || reached_.contains(i)) continue;
        if (is_true(i))
            reached_.insert(i);
        else
            all = false;
    }
    return all;
}

void PromiseChecker::give_up_goals(std::uint64_t calls) {
    for (std::size_t i = 0; i < plan_.promises.size(); ++i) {
        const StatedPromise& promise = plan_.promises[i];
        if (promise.when != When::Eventually || reached_.contains(i) || is_true(i, true)) continue;
        report(promise.name, nobody, fmt::format("\"{}\" never comes true", promise.name),
               fmt::format("{} The workers had made {} calls since the last fault.", sight_text(),
                           text::grouped(calls)),
               true);
    }
}

void PromiseChecker::on_end() {
    on_change();
    for (std::size_t i = 0; i < plan_.promises.size(); ++i)
        if (plan_.promises[i].when == When::AtEnd) check(i);
}

bool PromiseChecker::is_true(std::size_t promise, bool lists_keys) {
    if (!journal_.would_hear(Rule::Own)) return false;
    const StatedPromise& stated = plan_.promises[promise];
    sight_ = {.lists_keys = lists_keys};
    bool holds = false;
    try {
        holds = stated.condition(*this);
    } catch (const std::exception& thrown) {
        report("promise-throws", nobody,
               fmt::format("the promise \"{}\" throws: {}", stated.name, thrown.what()),
               "A promise must have an answer for each state, also for the first ones.");
    } catch (...) {
        on_exception(nobody);
    }
    look_at_assertions(nobody);
    if (sight_.used && stated.when != When::Sometimes) evidence_.promises.insert(promise);
    return holds;
}

void PromiseChecker::check(std::size_t promise) {
    if (is_true(promise) || !journal_.would_hear(Rule::Own)) return;
    is_true(promise, true);
    const StatedPromise& stated = plan_.promises[promise];
    const bool at_end = stated.when == When::AtEnd;
    report(stated.name, nobody,
           fmt::format("{} breaks the promise \"{}\"", at_end ? "the final state" : "this state",
                       stated.name),
           sight_text(), at_end);
}

// What workers do

void PromiseChecker::on_check(Actor worker, std::string_view promise, bool holds) {
    if (!evidence_.checks.contains(promise)) evidence_.checks.emplace(promise);
    if (holds) return;
    sight_ = {};
    report(std::string(promise), worker, fmt::format("breaks the promise \"{}\"", promise),
           "The condition of this check() was false.");
}

void PromiseChecker::look_at_assertions(Actor actor) {
    const std::uint64_t failed = failed_assertions();
    if (std::exchange(failed_assertions_, failed) != failed) on_assertion(actor);
}

void PromiseChecker::on_assertion(Actor actor) {
    failed_assertion_ = true;
    sight_ = {};
    report(failed_assertion, actor,
           actor == nobody ? "an assertion fails in a promise" : "fails an assertion",
           "Your test framework has printed the assertion.");
}

void PromiseChecker::on_exception(Actor worker) {
    const std::string_view type = abi::__cxa_current_exception_type()->name();
    if (type == "N5Catch20TestFailureExceptionE") return on_assertion(worker);
    // Catch2 skips a test in this way, and RapidCheck ends a case.
    if (type.starts_with("N5Catch") || type.starts_with("N2rc")) throw;
    std::string what = "its type is not derived from std::exception";
    try {
        throw;
    } catch (const AssertionFailed&) {
        throw;
    } catch (const std::exception& thrown) {
        what = thrown.what();
    } catch (...) {  // NOLINT(bugprone-empty-catch): `what` says so
    }
    look_at_assertions(worker);
    sight_ = {};
    report("worker-throws", worker, "throws an exception: " + what,
           "The exception left the worker's function. Catch it there, if it is expected.");
}

void PromiseChecker::on_mistake(Actor worker, const std::string& text) {
    report(wrong_test, worker, text, "");
}

// Stories

std::string PromiseChecker::sight_text() const {
    std::vector<std::string> seen;
    for (const bool written : {true, false})
        for (const std::string& key : sight_.keys)
            if (get(key).has_value() == written && seen.size() < keys_in_a_cause)
                seen.push_back(key_and_value(key, get(key)));
    if (seen.size() < sight_.keys.size()) seen.emplace_back("more keys");
    if (sight_.effects) seen.push_back(fmt::format("effects: {}", store_.effects().size()));
    if (seen.empty())
        return "The condition was false. A worker can add its values to the story with me.note().";
    return fmt::format("The condition was false for {}.", joined(seen));
}

/// The mistake often lies long before the broken promise, where a fault has hit a worker.
std::vector<Note> PromiseChecker::story_before(Note last) const {
    const bool only_keys = !sight_.more_than_keys && (sight_.effects || !sight_.keys.empty());
    const std::vector<Journal::Line>& lines = journal_.lines();
    std::vector<Note> notes{last};
    std::size_t faults = 0;
    std::size_t works = 0;
    std::set<std::pair<Actor, std::string>> told;
    std::set<Actor> faulty;  // their last work before the trouble is still missing
    for (auto at = static_cast<std::size_t>(last) - 1; at > 0; --at) {
        const Journal::Line& line = lines[at - 1];
        bool tells = false;
        const auto is_new = [&] { return told.emplace(line.actor, line.text()).second; };
        if (line.weight == Weight::Failure && faults < notes_in_a_story / 2 && is_new()) {
            tells = true;
            ++faults;
            faulty.insert(line.actor);
        }
        if (line.weight == Weight::Work) {
            const bool is_seen =
                !only_keys || line.key == nullptr || sight_.keys.contains(*line.key);
            tells = faulty.erase(line.actor) > 0;
            if (!tells && is_seen && works < notes_in_a_story - 2 && is_new())
                tells = true, ++works;
        }
        if (tells) notes.push_back(static_cast<Note>(at));
    }
    std::ranges::reverse(notes);
    return notes;
}

/// Tells the last troubles. Without any, tells the last fault, or else the last work.
std::string PromiseChecker::troubles_text() const {
    const std::vector<Journal::Line>& lines = journal_.lines();
    for (const Weight weight : {Weight::Failure, Weight::Fault, Weight::Work}) {
        std::vector<std::string> last;
        for (auto at = lines.rbegin(); at != lines.rend() && last.size() < faults_in_a_cause;
             ++at) {
            if (at->weight != weight) continue;
            std::string text = name_of(at->actor) +
                               (weight == Weight::Fault ? " has a fault: " : " ") + at->text();
            if (!std::ranges::contains(last, text)) last.insert(last.begin(), std::move(text));
        }
        if (!last.empty()) return " Before that, " + joined(last, ", and ") + ".";
    }
    return "";
}

void PromiseChecker::report(std::string kind, Actor actor, const std::string& text,
                            std::string cause, bool is_about_end) {
    if (!journal_.would_hear(Rule::Own)) return;
    cause += troubles_text();
    const Note last = journal_.note(actor, Weight::Detail, text);
    journal_.report({Rule::Own, std::move(kind),
                     actor == nobody ? text : name_of(actor) + " " + text, std::move(cause),
                     story_before(last), is_about_end});
}

}  // namespace lockstep::tools::testing
