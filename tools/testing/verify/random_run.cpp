#include "tools/testing/verify/random_run.hpp"

#include "tools/testing/verify/all_interleavings.hpp"
#include "tools/testing/verify/groups.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::tools::testing {
namespace {

constexpr std::uint32_t rounds_before_a_loop = 5;
constexpr std::uint64_t timings_to_try = 24;
constexpr std::uint64_t steps_of_shrinking = 400'000;
/// A long run gets at least so many tries.
constexpr std::uint64_t runs_of_shrinking = 60;
/// The sweep of single faults may only sample a job with more calls.
constexpr std::uint64_t calls_of_a_long_job = 100;
constexpr std::uint64_t calls_of_a_short_turn = 20;
/// With more faults than this, leaving them out one by one takes too long.
constexpr std::size_t few_faults = 16;

template <class T, std::size_t N>
T one_of(Prng& prng, const std::array<T, N>& values) {
    return values.at(prng.below(N));
}

/// An endless turn may first reach a line after thousands of calls. Only some runs go that far, so
/// that the number of runs, and not that distance, decides how long they take.
std::uint64_t calls_to_cover(const SearchState& search, std::uint64_t number) {
    const std::uint64_t calls = calls_of_a_turn(search);
    // Odd, because runs with even numbers strike long jobs in another way.
    const std::uint64_t one_in = (calls / calls_of_a_short_turn) | 1U;
    if (!has_late_calls(search) || number % one_in == 2) return calls;
    return std::min(calls, std::max(search.pace.most_calls, calls_of_a_short_turn));
}

}  // namespace

RandomRun::RandomRun(SearchState& search, std::uint64_t number, std::uint32_t faults)
    : search_(search), number_(number), ends_grants_early_(faults >= faults_of_an_early_loss) {
    Prng prng(hash_words(number, 1));
    const std::uint64_t calls = calls_to_cover(search, number);
    const std::uint64_t few_turns = std::max<std::uint64_t>(24, 4 * (calls + 1));
    length_ = few_turns * one_of(prng, std::array<std::uint64_t, 6>{1, 2, 3, 4, 6, 12});
    rarity_ = std::uint64_t{4} << prng.below(5);
    kinds_ = prng.below(2) == 0 ? UINT64_MAX : prng.next();
    rarity_in_loops_ = std::max(rarity_, length_ / 8);
    // Work that goes on where it broke off lets one run strike a good part of its rounds.
    if (const std::uint64_t job = std::max(calls, search.pace.calls_to_goals);
        job > calls_of_a_long_job && number % 2 == 0) {
        length_ = 4 * job;
        rarity_ = rarity_in_loops_ = 4;
    }
    if (faults == 0) kinds_ = 0;
    has_outages_ = prng.below(4) == 0;
    longest_latency_ =
        one_of(prng, std::array{milliseconds(1), milliseconds(5), milliseconds(100)});
    const Duration long_rest = std::max(seconds(10), search.pace.enough_work / 2);
    longest_rest_ = one_of(
        prng, std::array{milliseconds(1), milliseconds(50), seconds(1), seconds(1), long_rest});
}

std::uint64_t RandomRun::rewind() {
    search_.rounds = rounds_before_a_loop;
    faults_ = Prng(hash_words(number_, 2));
    random_.clear();
    calls_.clear();
    names_.clear();
    landmark_ = 0;
    for (std::size_t worker = 0; worker < search_.plan.turns.size(); ++worker)
        random_.push_back(
            {Prng(hash_words(number_, 3, worker, timing_)), Prng(hash_words(number_, 4, worker))});
    if (!is_placed_) placed_.clear();
    return UINT64_MAX;
}

std::uint64_t RandomRun::pick(Actor worker, std::uint64_t count, bool /*in_loop*/,
                              std::uint64_t /*salt*/) {
    return random_[worker].picks.below(count);
}

Duration RandomRun::latency(Actor worker) {
    return random_[worker].times.between(Duration(), longest_latency_);
}

Duration RandomRun::rest(Actor worker) {
    return random_[worker].times.between(Duration(), longest_rest_);
}

Token RandomRun::token_step(std::uint32_t lock) {
    // Tokens have 64 bits. These outgrow 32 within a few grants.
    if (number_ % 16 == 0) return (Token{1} << 30) + lock;
    constexpr std::array<Token, 4> steps{1, 1, 2, 7};
    return steps.at(hash_words(number_, 5, lock) % steps.size());
}

Duration RandomRun::draw_length(Fault fault) {
    const Duration limit = fault == Fault::Late ? search_.request_timeout : search_.setting.lease;
    if (fault == Fault::LostLease) {
        // The lease has run out by now in a third of these faults.
        return std::max(faults_.between(Duration(), limit * 3 / 2) - limit / 2, Duration());
    }
    if (faults_.below(4) == 0) return faults_.between(Duration(), limit);
    // Most harm is done just after others have taken over, or have finished a turn.
    const Duration turn = search_.pace.longest_turn;
    return limit + faults_.between(Duration(), one_of(faults_, std::array{longest_latency_ * 8,
                                                                          turn * 2, limit * 2}));
}

std::uint64_t RandomRun::kind_of_call(const IdealStrand& strand) {
    if (!uses_landmarks_) return hash_words(strand.calls.last_named(), strand.call);
    if (names_.insert(strand.calls.last_name()).second) landmark_ = strand.calls.last_name();
    return hash_words(landmark_, strand.calls.last_name(), strand.call);
}

void RandomRun::draw_fault(const IdealWorld& world, Move& move) {
    Randomness& random = random_[move.worker];
    const std::uint64_t call = kind_of_call(*move.strand);
    auto seen =
        std::ranges::lower_bound(calls_, call, {}, [](const auto& one) { return one.first; });
    if (seen == calls_.end() || seen->first != call) seen = calls_.emplace(seen, call, 0);
    const std::uint32_t nth = ++seen->second;
    if (is_placed_) {
        for (const Placed& one : placed_)
            if (one.call == call && one.nth == nth && world.can_inject(move, one.fault))
                move.fault = one.fault, move.lasts = one.lasts;
        return;
    }
    Fault fault = Fault::None;
    if (random.outage != Fault::None && world.can_inject(move, random.outage)) {
        fault = std::exchange(random.outage, Fault::None);
    } else {
        if (faults_.below(move.strand->in_loop ? rarity_in_loops_ : rarity_) != 0) return;
        const std::uint64_t kind = faults_.below(all_faults.size());
        fault = static_cast<Fault>(kind + 1);
        if (((kinds_ >> kind) & 1U) == 0 || !world.can_inject(move, fault)) return;
    }
    if (has_outages_ && fault >= Fault::Lost && faults_.below(4) != 0) random.outage = fault;
    move.fault = fault;
    move.lasts = draw_length(fault);
    placed_.push_back({call, nth, fault, move.lasts});
}

bool RandomRun::steer(IdealWorld& world) {
    while (world.steps() < length_ && !world.has_failed()) {
        const std::vector<Move>& moves = world.moves();
        if (moves.empty()) break;
        Move move = IdealWorld::earliest(moves);
        if (move.what == Move::What::Step) draw_fault(world, move);
        world.play(move);
    }
    return true;
}

/// A failed run, while its faults are left out.
struct RandomRun::Shrinking {
    Runner& runner;
    std::unique_ptr<IdealWorld> failed;
    std::uint64_t few_enough = 0;
    std::uint64_t last_step = 0;

    void renew_budget() {
        last_step =
            runner.steps() + std::max(steps_of_shrinking, runs_of_shrinking * failed->steps());
    }
};

/// Keeps the faults and the timing if the run then fails in the same way.
bool RandomRun::fails_with(Shrinking& now, std::vector<Placed> faults, std::uint64_t timing) {
    if (now.runner.steps() > now.last_step || now.failed->faults() <= now.few_enough) return false;
    std::swap(placed_, faults);
    std::swap(timing_, timing);
    auto world = now.runner.run(*this);
    if (world->has_failed() &&
        world->violations().front().kind == now.failed->violations().front().kind) {
        now.failed = std::move(world);
        return true;
    }
    placed_ = std::move(faults);
    timing_ = timing;
    return false;
}

void RandomRun::leave_out_chunks(Shrinking& now, bool uses_landmarks) {
    uses_landmarks_ = uses_landmarks;
    is_placed_ = false;
    // The same faults are drawn again. Only a worker that is not deterministic survives them.
    if (auto world = now.runner.run(*this); world->has_failed()) now.failed = std::move(world);
    is_placed_ = true;
    now.renew_budget();
    for (std::size_t size = placed_.size() / 2; size > 1; size = std::min(size, placed_.size()) / 2)
        for (std::size_t at = 0; at + size <= placed_.size();) {
            std::vector<Placed> fewer = placed_;
            const auto first = fewer.begin() + static_cast<std::ptrdiff_t>(at);
            fewer.erase(first, first + static_cast<std::ptrdiff_t>(size));
            if (!fails_with(now, std::move(fewer), timing_)) at += size;
        }
}

void RandomRun::leave_out_each(Shrinking& now) {
    is_placed_ = true;
    now.renew_budget();
    Prng nudges(number_);
    for (std::size_t before = SIZE_MAX; placed_.size() < before;) {
        before = placed_.size();
        for (std::size_t i = before; i-- > 0;) {
            std::vector<Placed> fewer = placed_;
            fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
            if (fails_with(now, fewer, timing_)) continue;
            // Without that fault, others may have to strike a call earlier or later.
            for (std::uint64_t tried = 1; tried < timings_to_try; ++tried) {
                std::vector<Placed> moved = fewer;
                for (Placed& one : moved)
                    one.nth += tried % 2 == 0 ? static_cast<std::uint32_t>(nudges.below(3)) - 1 : 0;
                if (fails_with(now, moved, timing_ + tried / 2)) break;
            }
        }
    }
}

std::unique_ptr<IdealWorld> RandomRun::shrink(Runner& runner, std::unique_ptr<IdealWorld> failed,
                                              std::uint64_t few_enough) {
    if (failed->promises.has_failed_assertion()) return failed;  // each try would report it again
    Shrinking now{runner, std::move(failed), few_enough};
    if (placed_.size() > few_faults) leave_out_chunks(now, true);
    if (const std::size_t left = placed_.size(); left > few_faults) {
        leave_out_chunks(now, false);
        if (placed_.size() > left) leave_out_chunks(now, true);
    }
    leave_out_each(now);
    return std::move(now.failed);
}

}  // namespace lockstep::tools::testing
