#include "tools/testing/application.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/marks.hpp"
#include "scenarios/world/payloads.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>
#include <variant>

namespace lockstep::own {
namespace {

/// How long the last turn of a worker may take, if a promise waits for the end.
constexpr Duration longest_last_turn = seconds(600);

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
        const Request& request = application_.on_arrival(process.id(), number);
        const bool accepted = request.accepted == true;
        wire::ResourceReply reply = wire::WriteReply{op, accepted, request.version, {}};
        if (request.kind == Request::Kind::Read)
            reply = wire::ReadReply{op, accepted, 0, request.version, {}};
        if (request.kind == Request::Kind::Call) reply = wire::CallReply{op, 0, accepted, true, 0};
        process.send(message.from, sim::Payload::make(reply));
    }

private:
    Application& application_;
};

bool blocks(const Activity& holder, const Activity& waiter) {
    return std::ranges::any_of(holder.holds, [&](const auto& hold) {
        return hold->id == waiter.waits_for && !hold->lost;
    });
}

/// Returns workers of which each waits for a lock of the next, or none.
std::vector<const Activity*> cycle_among(const std::vector<const Activity*>& waiting) {
    for (const Activity* first : waiting)
        for (std::vector<const Activity*> chain{first}; chain.size() <= waiting.size();) {
            const auto next = std::ranges::find_if(
                waiting, [&](const Activity* other) { return blocks(*other, *chain.back()); });
            if (next == waiting.end()) break;
            if (*next == first) return chain;
            chain.push_back(*next);
        }
    return {};
}

void add_marks(const std::deque<Request>& requests, std::vector<harness::MarkCount>& marks) {
    std::uint64_t all = 0;
    std::uint64_t locked = 0;
    std::uint64_t refused = 0;
    for (const Request& request : requests) {
        if (request.kind == Request::Kind::Read) continue;
        ++all;
        if (!request.holds.empty()) ++locked;
        if (request.accepted == false) ++refused;
    }
    for (harness::MarkCount& mark : marks)
        if (mark.mark == to_string(harness::Mark::StaleWriteRefused)) mark.reached = refused;
    marks.push_back({wrote_mark, all});
    marks.push_back({wrote_under_lock_mark, locked});
}

}  // namespace

Application::Application(std::shared_ptr<const Plan> test, const scenario::Resolved& resolved,
                         sim::World& world, world::Recorder& recorder)
    : plan(std::move(test)),
      settings(resolved),
      journal(world, recorder),
      store(resolved.fencing),
      promises(*plan, store, journal),
      updates_(resolved, journal) {}

std::unique_ptr<sim::Program> Application::make_store() {
    return std::make_unique<StoreProgram>(*this);
}

LockId Application::lock_named(std::string_view name) {
    if (const auto known = lock_ids_.find(name); known != lock_ids_.end()) return known->second;
    if (lock_names_.size() == settings.locks.size())
        throw std::length_error(fmt::format("a run can have {} different locks; use fewer names",
                                            settings.locks.size()));
    lock_names_.emplace_back(name);
    return lock_ids_[lock_names_.back()] = LockId(static_cast<std::uint32_t>(lock_names_.size()));
}

const Request& Application::on_arrival(sim::ProcessId at, std::uint32_t number) {
    Request& request = requests.at(number - 1);
    if (request.accepted) return request;
    const bool took_effect = store.decide(request);
    const std::string& sender = journal.name(request.at_worker.process);
    if (request.kind == Request::Kind::Call)
        request.at_store = journal.note(
            at, fmt::format("{} \"{}\" for {}",
                            took_effect ? "carries out" : "knows the idempotency key, and skips",
                            request.key, sender));
    if (request.kind == Request::Kind::Write)
        request.at_store =
            journal.note(at, fmt::format("{} {} from {}", took_effect ? "accepts" : "refuses",
                                         key_and_value(request.key, request.value), sender));
    if (request.kind != Request::Kind::Read) promises.remember(request.at_store, request.key);
    updates_.on_decided(request, took_effect);
    if (took_effect) promises.on_change();
    if (request.kind == Request::Kind::Write && !took_effect) promises.on_trouble(at);
    return request;
}

/// Faults can make a cycle that ends by itself. So only one that lasts after all faults counts.
bool Application::finds_deadlock() {
    std::vector<const Activity*> waiting;
    for (const Activity& one : activities)
        if (!one.over && one.waits_for && journal.now() - one.wait.at >= settings.longest_wait())
            waiting.push_back(&one);
    const std::vector<const Activity*> cycle = cycle_among(waiting);
    if (cycle.empty()) return false;
    harness::WorkerFailure failure{
        PropertyId::Live4,
        "The workers take these locks in different orders. Each renews its lease while it waits, "
        "so no lease expires. Take the locks in one order everywhere. Or limit the second wait, "
        "and release the first lock if it fails.",
        {}};
    std::vector<std::string> waits;
    for (const Activity* one : cycle) {
        waits.push_back(journal.name(one->process) + " " + one->wait.text);
        failure.notes.push_back(one->wait);
    }
    failure.notes.push_back(journal.note({}, "they still wait for each other"));
    journal.object("deadlock", "deadlock: " + joined(waits, ", and "), std::move(failure));
    return true;
}

bool Application::wind_down() {
    if (!told_to_stop_) told_to_stop_ = journal.now();
    const Duration waited = journal.now() - *told_to_stop_;
    const auto busy = std::ranges::find(activities, false, &Activity::over);
    if (busy == activities.end()) {
        journal.checked(PropertyId::Live4);
        promises.on_end();
        return true;
    }
    if (waited < settings.longest_wait()) return false;
    if (finds_deadlock() || !promises.waits_for_end() || !settings.recoverable) return true;
    if (waited < longest_last_turn) return false;
    promises.on_no_end(busy->process, waited);
    return true;
}

void Application::name_locks_in(std::string& text) const {
    for (std::size_t at = 0; (at = text.find(harness::numbered_lock, at)) != std::string::npos;) {
        const char* begin = text.data() + at;
        std::size_t number = 0;
        const char* end = std::from_chars(begin + harness::numbered_lock.size(),
                                          text.data() + text.size(), number)
                              .ptr;
        if (number - 1 >= lock_names_.size()) return;
        text.replace(at, static_cast<std::size_t>(end - begin), lock_names_[number - 1]);
        at += lock_names_[number - 1].size();
    }
}

void Application::report(harness::Outcome& outcome) const {
    outcome.lock_names = lock_names_;
    for (properties::Report& one : outcome.reports)
        if (one.first) name_locks_in(one.first->evidence);
    for (harness::LoggedEvent& logged : outcome.log)
        if (auto* line = std::get_if<harness::MessageLine>(&logged.what)) name_locks_in(line->text);
    add_marks(requests, outcome.marks);
    if (settings.fencing == scenario::Fencing::Fenced &&
        std::ranges::any_of(requests, [](const Request& one) { return one.token != no_token; }))
        outcome.marks.push_back({fenced_mark, 1});
    journal.report(outcome);
    promises.report(outcome);
}

std::unique_ptr<harness::Application> make_application(std::shared_ptr<const Plan> plan,
                                                       const scenario::Resolved& settings,
                                                       sim::World& world,
                                                       world::Recorder& recorder) {
    return std::make_unique<Application>(std::move(plan), settings, world, recorder);
}

}  // namespace lockstep::own
