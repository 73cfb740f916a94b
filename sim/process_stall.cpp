// Runs the messages, timers and fibers of a simulated process. This work waits in a queue (the
// backlog) while the process or one of its threads is paused, or while its CPU is busy.
#include "core/base/assert.hpp"
#include "sim/network.hpp"
#include "sim/process.hpp"
#include "sim/purpose.hpp"
#include "sim/strand.hpp"
#include "sim/world.hpp"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::sim {

void Process::pause(ClockMode clock) {
    const bool freezes = clock == ClockMode::Frozen && !frozen_;
    const bool first = pauses_++ == 0;
    ++halts_;
    if (freezes) {
        frozen_ = true;
        clock_.freeze(world_.now_);
        world_.network_.on_freeze(id_);
    }
    if (first || freezes) world_.emit(id_, Paused{clock, 0});
}

void Process::resume() {
    LOCKSTEP_ASSERT(pauses_ > 0, "process {} is resumed, but not paused", name_);
    --halts_;
    if (--pauses_ > 0) return;
    if (frozen_) {
        frozen_ = false;
        clock_.thaw(world_.now_);
        clock_changed();
        world_.network_.on_thaw(id_);
    }
    world_.emit(id_, Resumed{0});
    go_on();
}

void Process::pause_strand(std::uint32_t strand) {
    if (stalls_.size() <= strand) stalls_.resize(strand + 1);
    ++halts_;
    if (stalls_[strand]++ == 0) world_.emit(id_, Paused{ClockMode::Runs, strand + 1});
}

void Process::resume_strand(std::uint32_t strand) {
    LOCKSTEP_ASSERT(strand < stalls_.size() && stalls_[strand] > 0,
                    "strand {} of process {} is resumed, but not paused", strand, name_);
    --halts_;
    if (--stalls_[strand] > 0) return;
    world_.emit(id_, Resumed{strand + 1});
    go_on();
}

bool Process::stalled(std::uint32_t strand) const {
    if (strand < stalls_.size() && stalls_[strand] > 0) return true;
    const bool is_fiber = strand > 0 && strand <= strands_.size();
    return is_fiber && !stalls_.empty() && stalls_[0] > 0 && strands_[strand - 1]->with_callbacks;
}

/// Runs the item now or puts it into the backlog. Callbacks also wait while the backlog is being
/// run. Otherwise a message could overtake an earlier one of the same link.
void Process::do_or_wait(const Item& item) {
    const std::uint32_t strand = strand_of(item);
    if (!stopped(strand) && (strand != 0 || !going_on_)) {
        perform(item);
        return;
    }
    put_off(item);
}

[[gnu::noinline]] void Process::put_off(const Item& item) {
    backlog_.push_back(item);
}

void Process::perform(const Item& item) {
    LOCKSTEP_ASSERT(program_ != nullptr, "process {} is down", name_);
    if (item.what == Item::What::Fiber) {
        run(*strands_[item.slot - 1]);
        return;
    }
    if (item.what == Item::What::Message) {
        take(item.slot);
        return;
    }
    const World::Calling calling(world_, *this);
    switch (item.what) {
        case Item::What::Reset:
            program_->on_reset(*this, ProcessId(item.slot));
            break;
        case Item::What::Io: {
            const std::function<void()> done = std::move(world_.ios_[item.slot].done);
            drop(item);
            done();
            break;
        }
        case Item::What::Timer:
            alarms_[item.slot].waiting = LocalTime::never();
            program_->on_timer(*this, item.slot);
            break;
        case Item::What::Message:
        case Item::What::Fiber:
            break;
    }
}

/// Returns false if the item is obsolete: its timer was changed, or its connection was reset.
bool Process::valid(const Item& item) const {
    if (item.what == Item::What::Timer) return alarms_[item.slot].waiting == item.deadline;
    if (item.what == Item::What::Message) return world_.network_.still_valid(item.slot);
    return true;
}

void Process::drop(const Item& item) {
    if (item.what == Item::What::Message) world_.network_.release(item.slot);
    if (item.what == Item::What::Io) {
        world_.ios_[item.slot].done = nullptr;
        world_.ios_.give_back(item.slot);
    }
}

/// Returns the position of the first item in the backlog whose strand is not stopped.
std::size_t Process::next_waiting() const {
    std::size_t i = 0;
    while (i < backlog_.size() && stopped(strand_of(backlog_[i]))) ++i;
    return i;
}

/// Called after a resume. Starts to run the backlog.
void Process::go_on() {
    const bool start = start_waits_ && !stopped(0);
    if (!start && next_waiting() == backlog_.size()) return;
    interleave();
    if (!going_on_) go_on_at(world_.now_);
}

void Process::go_on_at(SimTime when) {
    going_on_ = true;
    going_on_sequence_ = world_.push(when, StepKind::Backlog, id_.value, id_.value, 0);
}

[[gnu::noinline]] void Process::charge_message() {
    busy_until_ = std::max(busy_until_, world_.now_) + message_cost_;
}

[[gnu::noinline]] void Process::wait_for_processor(const Item& message) {
    backlog_.push_back(message);
    go_on_at(world_.now_);
}

void Process::backlog_due(const QueueEntry& entry) {
    if (going_on_sequence_ != entry.sequence) return;
    world_.begin_step(entry, id_, 0);
    going_on_ = false;
    going_on_sequence_ = 0;
    if (start_waits_ && !stopped(0)) {
        start_waits_ = false;
        go_on();
        const World::Calling calling(world_, *this);
        program_->start(*this);
        return;
    }
    for (std::size_t i = next_waiting(); i < backlog_.size(); i = next_waiting()) {
        const Item item = backlog_[i];
        if (item.what == Item::What::Message && message_cost_.ns > 0) {
            has_paid_message_ = !has_paid_message_;
            if (has_paid_message_) {
                charge_message();
                return go_on_at(busy_until_);
            }
        }
        backlog_.erase(backlog_.begin() + static_cast<std::ptrdiff_t>(i));
        if (!valid(item)) {
            drop(item);
            continue;
        }
        if (next_waiting() < backlog_.size()) go_on_at(world_.now_);
        perform(item);
        return;
    }
}

/// Puts the items that may run now into a random order drawn from the seed. Each of these groups
/// keeps its own order: deadlines, messages of one link, completed device operations, and fibers
/// that were about to run.
void Process::interleave() {
    struct Source {
        std::uint64_t key;
        std::vector<Item> items;
        std::size_t taken = 0;
    };
    constexpr std::uint64_t clock_source = 1;
    constexpr std::uint64_t io_source = 2;
    constexpr std::uint64_t fiber_source = 3;
    constexpr std::uint64_t first_link_source = 4;
    std::vector<Source> sources;
    std::deque<Item> stopped_still;
    std::uint64_t left = 0;
    for (const Item& item : backlog_) {
        if (stopped(strand_of(item))) {
            stopped_still.push_back(item);
            continue;
        }
        std::uint64_t key = fiber_source;
        if (item.deadline != LocalTime::never())
            key = clock_source;
        else if (item.what == Item::What::Io)
            key = io_source;
        else if (item.what != Item::What::Fiber)
            key = first_link_source + item.link;
        const auto same = [key](const Source& source) { return source.key == key; };
        auto source = std::ranges::find_if(sources, same);
        if (source == sources.end()) source = sources.insert(source, Source{key, {}});
        source->items.push_back(item);
        ++left;
    }
    std::sort(sources.begin(), sources.end(),
              [](const Source& a, const Source& b) { return a.key < b.key; });
    if (!sources.empty() && sources.front().key == clock_source)
        std::sort(sources.front().items.begin(), sources.front().items.end(),
                  [](const Item& a, const Item& b) {
                      return std::tuple(a.deadline, a.what, a.slot) <
                             std::tuple(b.deadline, b.what, b.slot);
                  });
    Prng draw(world_.luck(purpose("resume"), id_.value, static_cast<std::uint64_t>(world_.now_.ns),
                          life_));
    backlog_.clear();
    for (; left > 0; --left) {
        std::uint64_t pick = draw.below(left);
        auto source = sources.begin();
        while (pick >= source->items.size() - source->taken) {
            pick -= source->items.size() - source->taken;
            ++source;
        }
        backlog_.push_back(source->items[source->taken++]);
    }
    backlog_.append_range(stopped_still);
}

}  // namespace lockstep::sim
