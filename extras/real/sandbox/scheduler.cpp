#include "extras/real/sandbox/scheduler.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "extras/real/sandbox/calls/location.hpp"

#include <algorithm>

namespace lockstep::sandbox {
namespace {

/// After one call in so many, the seed chooses a thread anew.
constexpr std::uint64_t calls_between_switches = 16;
/// A thread that makes so many calls without a wait is polling. Its calls then cost more, so that
/// the time for which it waits comes at a bearable price.
constexpr std::uint64_t calls_of_polling = 20'000;
constexpr Duration cost_when_polling = microseconds(200);
/// One call on a shared file in so many has to wait for the disk.
constexpr std::uint64_t steps_between_slow_ones = 16;

/// In place of an answer, after Postponed.
constexpr Answer postponed = restarts + 1;

Answer serve_unknown(const Call& call) {
    const std::string what = "the system call " + call_name(call.number);
    const auto gap = std::ranges::find_if(
        gaps(), [&](const Gap& one) { return std::ranges::contains(one.calls, call.number); });
    const bool is_listed = gap != gaps().end();
    call.kernel.record.lack(call.thread,
                            is_listed ? fmt::format("{} ({})", what, gap->what) : what);
    return is_listed ? -gap->error : -ENOSYS;
}

/// The real kernel asks for a restart with these results.
bool asks_for_restart(Answer answer) {
    return answer <= -512 && answer >= -516;
}

}  // namespace

Scheduler::Scheduler(Kernel& kernel, Runner& runner)
    : kernel_(kernel),
      runner_(runner),
      random_(hash_words(kernel.options.seed, hash_name("threads"))) {
    for (const auto family :
         {descriptor_calls, exec_calls, folder_calls, futex_calls, machine_calls, memory_calls,
          path_calls, poll_calls, process_calls, signal_calls, socket_calls, status_calls,
          time_calls, timer_calls, transfer_calls, watch_calls})
        for (const Handler& handler : family()) {
            const auto number = static_cast<std::size_t>(handler.number);
            if (number >= handlers_.size()) handlers_.resize(number + 1);
            LOCKSTEP_ASSERT(handlers_[number].serve == nullptr, "two handlers for {}", number);
            handlers_[number] = handler;
        }
}

void Scheduler::wake_sleepers() {
    kernel_.first_wake_up = never;
    for (Thread* const thread : kernel_.threads) {
        if (thread->state != Thread::State::Waiting) continue;
        if (thread->wait.ends_at <= kernel_.now())
            kernel_.wake(*thread);
        else
            kernel_.first_wake_up = std::min(kernel_.first_wake_up, thread->wait.ends_at);
    }
}

Thread* Scheduler::choose() {
    candidates_.clear();
    bool may_go_on = false;
    for (Thread* const thread : kernel_.runnable) {
        if (thread->process->node->is_paused || thread->process->is_stopped) continue;
        candidates_.push_back(thread);
        may_go_on = may_go_on || thread == kernel_.current;
    }
    if (candidates_.size() <= 1) return candidates_.empty() ? nullptr : candidates_.front();
    if (may_go_on && random_.below(calls_between_switches) != 0) return kernel_.current;
    return candidates_[random_.below(candidates_.size())];
}

void Scheduler::run_until(Time end) {
    for (;;) {
        kernel_.agenda.run_due();
        if (kernel_.first_wake_up <= kernel_.now()) wake_sleepers();
        if (std::exchange(kernel_.has_news, false) || kernel_.now() >= end) return runner_.rest();
        if (Thread* const thread = choose())
            run(*thread);
        else
            kernel_.agenda.advance(
                {std::min({end, kernel_.agenda.next(), kernel_.first_wake_up}) - kernel_.now()});
    }
}

void Scheduler::run(Thread& thread) {
    kernel_.current = &thread;
    if (thread.state == Thread::State::Woken && serve(thread) == Served::NotYet) return;
    if (thread.state != Thread::State::Ready) return;
    if (thread.process->is_stopped || thread.process->node->is_paused) return;
    while (runner_.run(thread) && serve(thread) == Served::Quietly) {
    }
}

Answer Scheduler::answer_of(const Call& call, const Handler& handler, const FileStep& step) try {
    if (step.takes_descriptor) locate_descriptor(call, call.integer(0));
    return handler.serve(call);
} catch (const Errno& error) {
    return -error.number;
} catch (const Postponed&) {
    kernel_.set_state(call.thread, Thread::State::Woken);
    call.node.is_paused = kernel_.has_news = true;
    return postponed;
}

Scheduler::Served Scheduler::serve(Thread& thread) {
    const Call call(kernel_, runner_, thread);
    const auto number = static_cast<std::size_t>(call.number);
    const bool is_known = number < handlers_.size() && handlers_[number].serve != nullptr;
    const Handler handler = is_known ? handlers_[number] : Handler{call.number, serve_unknown};
    const FileStep step = file_step_of(call);
    Answer answer = answer_of(call, handler, step);
    if (thread.state == Thread::State::Gone || answer == postponed) return Served::NotYet;
    if (answer == waits) {
        LOCKSTEP_ASSERT(
            thread.state == Thread::State::Waiting || thread.state == Thread::State::Frozen,
            "thread={} call={}", thread.id, call.number);
        thread.wait.is_repeat = true;
        if (call.number != SYS_sched_yield) thread.calls_since_wait = 0;
        return Served::NotYet;
    }
    const bool is_polling = ++thread.calls_since_wait > calls_of_polling;
    const bool is_quiet = (handler.is_quiet || answer == passes) && !thread.wait.is_repeat;
    const bool is_step = !step.name.empty() && call.area != Area::Outside && answer != restarts;
    // The next thread must see what the step has done.
    if (is_step && answer == passes) answer = call.really();
    if (is_step) kernel_.update_watchers();
    thread.wait = {};
    kernel_.set_state(thread, Thread::State::Ready);
    if (answer == restarts || asks_for_restart(answer))
        thread.tracee.restart_call();
    else if (answer != passes)
        thread.tracee.finish_call(answer);
    // close has already removed the simulated file. So the real call must follow before another
    // thread runs, even if this thread is polling.
    if (is_quiet && !is_step && (!is_polling || (answer == passes && call.number == SYS_close)))
        return Served::Quietly;
    const Duration cost = is_polling ? cost_when_polling : call_cost;
    kernel_.agenda.advance(cost);
    thread.processor_time += cost;
    if (!is_quiet) kernel_.record.note(kernel_.now(), thread, call.number, answer);
    if (is_step && call.area == Area::Shared) finish_shared_step(call, step, answer);
    if (call.area == Area::Inside && step.name == "write" && answer > 0) finish_write(call);
    return Served::Noted;
}

/// Nodes work side by side. So the step takes time, in which the others make their own steps.
void Scheduler::finish_shared_step(const Call& call, const FileStep& step, Answer answer) {
    Thread& thread = call.thread;
    const bool is_slow = random_.below(steps_between_slow_ones) == 0;
    const Duration span = random_.between(call_cost, is_slow ? milliseconds(2) : microseconds(50));
    thread.wait.is_answered = true;
    kernel_.sleep_until(thread, kernel_.now() + span.ns);
    Node& node = call.node;
    if (node.tap != nullptr &&
        node.tap->stops_after({step.name, call.shared_paths, thread.id, changes_file(call, step),
                               static_cast<int>(std::max<Answer>(-answer, 0))}))
        node.is_paused = kernel_.has_news = true;
}

/// A server that stands still between a request and its reply serves other requests meanwhile.
void Scheduler::finish_write(const Call& call) {
    Tap* const tap = kernel_.network.tap_of(call.thread.serves);
    if (tap == nullptr) return;
    const Duration span = tap->holds_writer(call.thread.serves, written_bytes(call));
    if (span == Duration()) return;
    call.thread.wait.is_answered = kernel_.has_news = true;
    kernel_.sleep_until(call.thread, kernel_.now() + span.ns);
}

}  // namespace lockstep::sandbox
