#include "tools/testing/explore/application.hpp"

#include "core/base/format.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/effects.hpp"
#include "harness/workers/own_worker.hpp"
#include "harness/workers/worker_run.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/facts/ledger.hpp"
#include "properties/facts/named_promises.hpp"
#include "scenarios/world/fingerprint_words.hpp"
#include "scenarios/world/payloads.hpp"
#include "sim/disk.hpp"
#include "sim/network.hpp"
#include "tools/repro/shrink/end_promises.hpp"
#include "tools/testing/common/search.hpp"
#include "tools/testing/common/story.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <variant>

namespace lockstep::tools::testing {
namespace {

using properties::PropertyId;

constexpr std::size_t most_simulated_locks = 4'096;
constexpr std::array properties_of_rules{PropertyId::Fence1, PropertyId::Fence2, PropertyId::Own1,
                                         PropertyId::Live4};

PropertyId property_of(Rule rule) {
    return properties_of_rules.at(static_cast<std::size_t>(rule));
}

class StoreProgram final : public sim::Program {
public:
    explicit StoreProgram(Application& application) : application_(application) {}

    void start(sim::Process&) override {}
    void on_timer(sim::Process&, sim::TimerId) override {}
    void on_message(sim::Process& process, sim::Envelope& message) override {
        if (!message.payload.holds<wire::ResourceRequest>()) return;
        const auto [number, op] =
            std::visit([](const auto& sent) { return std::pair(sent.lock.value, sent.op); },
                       message.payload.get<wire::ResourceRequest>());
        const Request& request = application_.on_arrival(process, number);
        const bool accepted = request.accepted == true;
        wire::ResourceReply reply = wire::WriteReply{op, accepted, request.version, {}};
        if (request.kind == Request::Kind::Read)
            reply = wire::ReadReply{op, accepted, 0, request.version, {}};
        if (request.key == nullptr) reply = wire::CallReply{op, 0, accepted, true, 0};
        process.send(message.from, sim::Payload::make(reply));
    }

private:
    Application& application_;
};

void name_locks_in(std::string& text, const std::vector<std::string>& names) {
    for (std::size_t at = 0; (at = text.find(harness::numbered_lock, at)) != std::string::npos;) {
        const char* begin = text.data() + at;
        std::size_t number = 0;
        const char* end = std::from_chars(begin + harness::numbered_lock.size(),
                                          text.data() + text.size(), number)
                              .ptr;
        if (number - 1 >= names.size()) return;
        text.replace(at, static_cast<std::size_t>(end - begin), names[number - 1]);
        at += names[number - 1].size();
    }
}

void add_marks(const Run& run, harness::Outcome& outcome) {
    std::vector<harness::MarkCount>& marks = outcome.marks;
    std::uint64_t all = 0;
    std::uint64_t locked = 0;
    std::uint64_t refused = 0;
    for (const auto& request : run.requests) {
        if (request->kind == Request::Kind::Read) continue;
        ++all;
        if (!request->holds.empty()) ++locked;
        if (request->accepted == false && !request->turned_away) ++refused;
    }
    for (harness::MarkCount& mark : marks)
        if (mark.mark == to_string(harness::Mark::StaleWriteRefused)) mark.reached = refused;
    outcome.effects.add(harness::Effect::LateWritesRefused, refused);
    const bool has_accepted_one =
        std::ranges::contains(run.violations(), "stale-write", &Journal::Violation::kind);
    if (refused > 0 || has_accepted_one) outcome.effects.add(harness::Effect::RunsWithLateWrite);
    marks.push_back({"worker-wrote", all});
    marks.push_back({"worker-wrote-under-lock", locked});
    if (run.evidence.has(Evidence::UsedToken)) marks.push_back({"worker-used-token", 1});
    for (const std::string& name : run.evidence.checks) {
        marks.push_back({"checked: " + name, 1});
        if (!std::ranges::contains(run.plan.promises, name, &StatedPromise::name))
            marks.push_back({mark_of_promise(name), 1});
    }
    for (const std::size_t promise : run.evidence.promises)
        marks.push_back({mark_of_promise(run.plan.promises[promise].name), 1});
}

/// A property that the matcher does not ask for is not judged, so no report may say that it held.
void leave_out_undemanded(const std::vector<std::string>& demands, const Evidence& evidence,
                          bool has_deadlock, properties::Ledger& ledger,
                          harness::Outcome& outcome) {
    for (const PropertyId id : properties::all_properties())
        if (!is_demanded(demands, id, has_deadlock && id == PropertyId::Live4 ? "deadlock" : "",
                         evidence))
            ledger.excuse({properties::ExcuseId::LeftOut, id});
    using harness::Effect, properties::PromiseId;
    for (const auto& [promise, left_out] :
         {std::pair{PromiseId::ExclusionUnderFencing, Effect::ExclusionLeftOut},
          {PromiseId::NoLostGrant, Effect::NoLostGrantLeftOut},
          {PromiseId::NoLostUpdate, Effect::NoLostUpdateLeftOut}})
        if (!std::ranges::all_of(properties::named_promise(promise).parts, [&](PropertyId id) {
                return is_demanded(demands, id, "", evidence);
            }))
            outcome.effects.add(left_out);
}

std::string kind_of(const Journal::Violation& violation) {
    const std::string kind = world::fingerprint_words(violation.kind, true);
    return std::string(violation.is_about_end ? repro::at_end_kind : "") +
           (kind.empty() ? "unnamed" : kind);
}

}  // namespace

Setting setting_of(const scenario::Resolved& settings) {
    using enum scenario::Fencing;
    const Checking checking = settings.fencing == Fenced      ? Checking::All
                              : settings.fencing == WriteOnly ? Checking::Writes
                                                              : Checking::None;
    return {settings.ttl, checking, settings.has_tokens ? "" : settings.service};
}

Application::Application(std::shared_ptr<Job> job, const scenario::Resolved& resolved,
                         sim::World& simulated, world::Recorder& recorder)
    : Run(*job->plan, job->pace, setting_of(resolved),
          job->demands.empty() ? all_rules : rules_behind(job->demands), seen),
      settings(resolved),
      world(simulated),
      job_(std::move(job)),
      recorder_(recorder) {
    most_locks = most_simulated_locks;
}

sim::ProcessId Application::process_of(Actor actor) const {
    if (actor == nobody) return {};
    const std::size_t before = actor >= the_store ? settings.clients.size() : actor;
    return sim::ProcessId(static_cast<std::uint32_t>(settings.servers.size() + before + 1));
}

/// The text goes into the digest. So a worker that computes other values in a second run of a seed
/// is noticed.
void Application::on_line(const Line& line) {
    if (is_silent) return;
    const std::string text = line.text();
    world.fold(hash_bytes(std::as_bytes(std::span(text))));
    recorder_.note(process_of(line.actor), "{}", text);
}

void Application::on_violation(const Violation& violation) {
    page_of(violation.rule)
        .violated(property_of(violation.rule), kind_of(violation),
                  {world.now(), {}, recorder_.events()}, [&] { return violation.harm; });
}

properties::LedgerPage& Application::page_of(Rule rule) {
    properties::LedgerPage*& page = pages_[rule];
    if (page != nullptr) return *page;
    properties::PageTerms terms{.assumes_nothing = true, .comes_last = true};
    // A user's service has its own promises, too. For the other rules, no event is evidence.
    if (rule != Rule::Own) terms.takes_over.add(property_of(rule));
    page = &recorder_.ledger().open(terms);
    page->checked(property_of(rule));
    return *page;
}

// The store

std::unique_ptr<sim::Program> Application::make_store() {
    return std::make_unique<StoreProgram>(*this);
}

const Request& Application::on_arrival(sim::Process& at, std::uint32_t number) {
    Request& request = *requests.at(number - 1);
    if (request.accepted) return request;
    request.turned_away = at.disk().is_full() && at.prng().below(2) == 0;
    if (request.kind == Request::Kind::Write) {
        // Until they time out, a strand's writes of one key share a connection.
        std::uint32_t& last = last_writes_[{request.sender, request.key}];
        request.turned_away |= number < last && !request.timed_out;
        last = std::max(last, number);
    }
    decide(request);
    return request;
}

void Application::deliver_late(const Request& request, Duration delay) {
    ++late_requests_;
    world.at(world.now() + delay, request.number, [this, &request, delay] {
        --late_requests_;
        const sim::ProcessId at = process_of(the_store);
        if (world.up(at) && !world.paused(at) &&
            world.network().health(process_of(request.worker), at) == sim::Network::Health::Good)
            on_arrival(world.process(at), request.number);
        else if (!request.accepted && now() < settings.faults_for)
            deliver_late(request, std::max(delay, settings.ttl / 4));
    });
}

// The end

bool Application::wind_down() {
    return late_requests_ == 0 && end.is_over(settings.longest_wait(), false, settings.recoverable);
}

bool Application::has_checked(Rule rule) const {
    const std::array was_checked{
        evidence.has(Evidence::CheckedExclusion), evidence.has(Evidence::CheckedUpdate),
        !evidence.promises.empty() || !evidence.checks.empty(), end.has_checked_end()};
    return std::ranges::contains(violations(), rule, &Violation::rule) ||
           (was_checked.at(static_cast<std::size_t>(rule)) && would_hear(rule));
}

bool Application::has_checked(PropertyId id) const {
    const auto* found = std::ranges::find(properties_of_rules, id);
    return found != properties_of_rules.end() &&
           has_checked(static_cast<Rule>(found - properties_of_rules.begin()));
}

void Application::name_locks(harness::Outcome& outcome) const {
    outcome.lock_names.assign(locks.size(), "");
    for (const auto& [name, lock] : locks) outcome.lock_names[lock.number - 1] = name;
    for (properties::Report& one : outcome.reports)
        if (one.first) name_locks_in(one.first->evidence, outcome.lock_names);
    for (harness::LoggedEvent& logged : outcome.log)
        if (auto* text = std::get_if<harness::MessageLine>(&logged.what))
            name_locks_in(text->text, outcome.lock_names);
}

void Application::report(harness::Outcome& outcome) {
    add_marks(*this, outcome);
    demand_evidence(plan, evidence,
                    job_->demands.empty() ? std::vector{std::string(no_violation)} : job_->demands,
                    settings.plan.size() > settings.listed_positions.size(), outcome);
    for (const Rule rule : {Rule::Exclusion, Rule::Update, Rule::Own, Rule::Deadlock})
        if (has_checked(rule)) page_of(rule);
    for (const Violation& one : violations()) {
        harness::WorkerFailure failure{property_of(one.rule), one.cause, {}, kind_of(one)};
        for (const Note note : one.notes)
            failure.notes.push_back({sim::SimTime() + line(note).at, process_of(line(note).actor),
                                     line(note).text(), line(note).tells_loss});
        outcome.worker_failures.push_back(std::move(failure));
    }
    const bool has_deadlock = std::ranges::any_of(violations(), [](const Violation& one) {
        return one.rule == Rule::Deadlock && kind_of(one) == "deadlock";
    });
    if (!job_->demands.empty())
        leave_out_undemanded(job_->demands, evidence, has_deadlock, recorder_.ledger(), outcome);
    if (!evidence.has(Evidence::UsedToken))
        outcome.effects.add(harness::Effect::RunsWithoutFencing);
    job_->evidence.add(evidence);
    const auto failed = std::ranges::find(violations(), failed_assertion, &Violation::kind);
    if (failed != violations().end())
        job_->story_of_assertion =
            report_of(*this, *failed, fmt::format("{} seed {}", plan.scenario, settings.seed));
}

}  // namespace lockstep::tools::testing
