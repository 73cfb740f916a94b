#include "tools/testing/common/life.hpp"

#include "tools/testing/common/last_words.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace lockstep::tools::testing {
namespace {

constexpr std::uint64_t most_polls = 100'000;
constexpr std::uint64_t first_id = 1'001;  // unlike the counters of a worker
constexpr Duration longest_sleep = seconds(std::int64_t{365} * 24 * 3'600);

}  // namespace

Life::Life(Run& run, Actor worker)
    : run_(run), worker_(worker), turn_(run.plan.turns.at(worker % run.plan.turns.size())) {}

Life::~Life() {
    end(false);
}

void Life::end(bool by_crash) {
    if (std::exchange(is_over_, true)) return;
    if (by_crash && std::ranges::contains(strands_, true, &Strand::is_busy)) {
        run_.evidence.add(Evidence::FaultMetWork);
        run_.note(worker_, Journal::Weight::Failure,
                  [] { return std::string("dies in the middle of its turn"); });
    }
    for (Hold* hold : holds_) hold->lost = true, hold->life = nullptr;
    for (Hold* hold : former_holds_) hold->life = nullptr;
    for (const auto& strand : strands_) run_.end.remove(*strand);
}

// Turns and tasks

Strand& Life::add_strand(bool is_task) {
    Strand& strand = *strands_.emplace_back(make_strand());
    strand.life = this;
    strand.number = ++run_.strands;
    strand.is_task = strand.is_busy = is_task;
    run_.end.add(strand);
    return strand;
}

Strand* Life::current() const {
    const sim::Fiber* fiber = sim::Fiber::running();
    if (fiber == nullptr) return nullptr;
    if (strands_.front()->runs_on == fiber) return strands_.front().get();
    for (auto at = strands_.rbegin(); at != strands_.rend(); ++at)
        if ((*at)->runs_on == fiber) return at->get();
    return nullptr;
}

bool Life::watches_a_lock() const {
    return std::ranges::any_of(
        strands_, [](const auto& strand) { return strand->is_busy && strand->turn.watches_lock; });
}

bool Life::run_as(Strand& strand, const std::function<void()>& body) {
    sim::Fiber::running()->host_users_code();
    strand.runs_on = sim::Fiber::running();
    strand.is_busy = true;
    if (!strand.is_task) strand.turn = {};
    strand.turn.began = run_.now();
    run_.end.on_begin(strand);
    polls_ = 0;
    bool has_thrown = false;
    try {
        body();
        if (!is_over_) run_.promises.on_pause(worker_);
        if (!strand.async_writes.empty()) flush();
        if (!is_over_) send_releases(strand);
    } catch (...) {
        // The user's code may have turned a crash into an exception of its own.
        if (is_over_) return false;
        run_.promises.on_exception(worker_);
        has_thrown = true;
    }
    strand.is_busy = false;
    strand.async_answer = {};
    return !has_thrown && !is_over_;
}

bool Life::take_turn() {
    Strand& strand = *strands_.front();
    if (run_.promises.has_failed_assertion() || !run_as(strand, [this] { turn_(*this); }))
        return false;
    run_.end.on_turn_ended(strand, worker_);
    return true;
}

void Life::exit() {
    if (is_over_ || holds_.empty()) return;
    Strand& strand = *strands_.front();
    strand.runs_on = sim::Fiber::running();
    const auto is_idle = [this] {
        return !std::ranges::contains(strands_, true, &Strand::is_busy);
    };
    if (!is_idle()) await(strand, is_idle, run_.setting.lease);
    has_exited_ = true;
    for (Hold* hold : holds_) hold->released = true;
    send_releases(strand);
}

Task Life::start_task(const std::function<void()>& body) {
    if (is_over_) return Task([](bool) { return true; });
    count_poll();
    on_look(Look::FromNowOn);  // tasks can share variables
    for (auto& strand : strands_)
        if (strand->is_task && !strand->is_busy && strand->runs_on->done())
            ended_tasks_.push_back(std::move(strand));
    std::erase(strands_, nullptr);
    Strand& task = add_strand(true);
    for (const Hold* hold : holds_) task.spawned_under.push_back(hold->lock);
    if (Strand* parent = current()) {
        task.parent = parent;
        task.known_of_parent = parent->known_to_tasks = parent->known.size();
        task.turn.failed_acquire = parent->turn.failed_acquire;
    }
    launch(task, [this, &task, body] {
        run_as(task, body);
        run_.end.remove(task);
        stir();
    });
    return Task([this, &task](bool waits) {
        count_poll();
        if (waits && task.is_busy)
            blocking([&](Strand& strand) {
                strand.is_blocked = true;
                await(strand, [&task] { return !task.is_busy; }, Duration::max());
                strand.is_blocked = false;
            });
        if (Strand* strand = current(); strand != nullptr && !task.is_busy) {
            learn_from(*strand, task);
            take_over_locks(*strand, task);
        }
        return !task.is_busy;
    });
}

/// A task may ask for a lock, and leave the result to whoever joins it.
void Life::take_over_locks(Strand& strand, Strand& task) {
    for (Hold* hold : holds_)
        if (hold->taker == &task && !hold->released) {
            hold->taker = &strand;
            strand.turn.had_lock = true;
        }
    if (task.turn.failed_acquire.asker == &task && holds_.empty())
        strand.turn.failed_acquire = std::exchange(task.turn.failed_acquire, {});
}

/// Returns null if the call must end at once, as when the process is dead and is being unwound.
Strand* Life::enter() {
    sim::Fiber* fiber = sim::Fiber::running();
    if (is_over_) {
        if (fiber != nullptr) fiber->suspend();  // throws the crash that the user's code has caught
        return nullptr;
    }
    Strand* strand = current();
    if (strand == nullptr || run_.forbids_waits) {
        run_.promises.on_mistake(worker_,
                                 "waits in a stop callback, a promise or the function of a remote "
                                 "call. Only its turn and its tasks may wait");
        return nullptr;
    }
    sign_of_life();
    polls_ = 0;
    run_.end.on_call(*strand);
    run_.promises.on_pause(worker_);
    if (has_exited_ || run_.promises.has_failed_assertion())
        await(*strand, [] { return false; }, Duration::max());
    return strand;
}

void Life::on_fault(Strand& strand) {
    strand.turn.had_trouble = true;
    run_.evidence.add(Evidence::FaultMetWork);
}

/// Ends a loop that polls without waiting. Simulated time would never pass in it.
void Life::count_poll() const {
    if (++polls_ > most_polls)
        throw std::logic_error(
            "this loop never waits, so no simulated time passes; add me.sleep()");
}

// The calls that need no other machine

void Life::sleep(std::chrono::nanoseconds time) {
    const Duration span = std::clamp(Duration{time.count()}, {}, longest_sleep);
    blocking([&](Strand& strand) { pass_time(strand, span); });
}

std::chrono::steady_clock::time_point Life::now() const {
    count_poll();
    run_.has_read_clock = true;
    const Duration time = strands_.front()->life->local_time();
    return std::chrono::steady_clock::time_point(std::chrono::nanoseconds(time.ns));
}

std::chrono::system_clock::time_point Life::wall_clock() const {
    count_poll();
    run_.has_read_clock = true;
    const Duration time = strands_.front()->life->wall_time();
    // The finest unit that all standard libraries have.
    return std::chrono::system_clock::time_point(std::chrono::microseconds(time.ns / 1'000));
}

std::uint64_t Life::random(std::uint64_t count) {
    if (count == 0) throw std::invalid_argument("random(0): expected at least 1");
    if (is_over_) return 0;
    return draw(count);
}

std::string Life::new_id() {
    return std::to_string(first_id + run_.ids++);
}

bool Life::stopping() const {
    count_poll();
    if (Strand* strand = current()) strand->turn.minds_stop = true;
    return is_over_ || is_told_to_stop();
}

void Life::check(std::string_view promise, bool holds) {
    if (is_over_) return;
    using enum Strand::Turn::Guard;
    if (Strand* strand = current()) {
        if (strand->turn.guard == AskedAgain) strand->turn.guard = Checked;
        for (const std::type_info* service : strand->turn.replied)
            run_.evidence.checks_of_replies.emplace(*service, promise);
    }
    run_.promises.on_check(worker_, promise, holds);
}

void Life::note(std::string_view text) {
    if (!is_over_) run_.note(worker_, Journal::Weight::Work, std::string(text));
}

std::any& Life::shared_slot(const std::type_info& type) {
    on_look(Look::AtShared);
    return run_.promises.share(type).facts;
}

void Life::shared_as_bytes(const std::type_info& type, std::span<const std::byte> bytes) {
    run_.promises.share(type).bytes = bytes;
}

}  // namespace lockstep::tools::testing
