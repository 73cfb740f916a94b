#include "tools/testing/verify/all_interleavings.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <charconv>
#include <numeric>
#include <span>
#include <utility>

namespace lockstep::tools::testing {
namespace {

constexpr std::uint64_t room_for_faults = 15;  // the low bits of a slot
constexpr std::uint64_t slot_is_used = room_for_faults + 1;
constexpr std::size_t most_slots = std::size_t{1} << 24;  // 128 MiB
constexpr std::uint64_t most_steps_of_loops = 300;
constexpr std::uint64_t steps_of_a_rare_job = 20'000;
constexpr std::uint64_t steps_per_call = 2;  // its answer can be a step of its own
constexpr std::uint64_t letters = 26;

bool is_in_loop(const Move& move) {
    return move.what == Move::What::Step && move.strand->in_loop;
}

/// True of a loop that only the end of the run will stop.
bool is_endless(const Move& move, const IdealWorld& world, bool is_hasty) {
    if (!is_in_loop(move)) return false;
    if (!move.life->is_in_turn()) return true;
    const Pace& pace = world.search.pace;
    return (pace.finishers & (1U << move.worker)) == 0 &&
           (is_hasty || world.end.calls_during(move.life->strand(0)) >
                            pace.calls_to_last_loop.at(world.plan.first_of_kind[move.worker]));
}

/// True if another strand of the same worker has a call that comes first.
bool follows_own(const Move& move, const std::vector<Move>& moves) {
    const auto is_choice = [&move](const Move& one) {
        return one.what == Move::What::Step && one.life == move.life && !is_in_loop(one);
    };
    return is_choice(move) && std::ranges::any_of(moves, [&](const Move& other) {
               return is_choice(other) &&
                      (other.due < move.due || (other.due == move.due && &other < &move));
           });
}

/// Returns the earliest of the moves that cannot wait, or null. A loop comes last at its instant.
const Move* first_of(const std::vector<Move>& moves) {
    const Move* first = nullptr;
    for (const Move& move : moves)
        if (!move.can_wait() && (first == nullptr || move.due < first->due ||
                                 (move.due == first->due && is_in_loop(*first))))
            first = &move;
    return first;
}

}  // namespace

bool has_late_calls(const SearchState& search) {
    const Workers endless = search.participants & ~search.pace.finishers;
    for (std::size_t worker = 0; worker < search.plan.turns.size(); ++worker)
        if ((endless & (1U << worker)) != 0 &&
            search.pace.calls_to_last_loop.at(search.plan.first_of_kind[worker]) >
                most_steps_of_loops)
            return true;
    return false;
}

bool SeenStates::add(std::uint64_t digest, std::uint32_t faults_left) {
    LOCKSTEP_ASSERT(faults_left <= room_for_faults, "faults_left={}", faults_left);
    const auto slot_for = [](std::vector<std::uint64_t>& slots, std::uint64_t key) -> auto& {
        std::size_t at = (key >> 8) & (slots.size() - 1);
        while (slots[at] != 0 && (slots[at] | room_for_faults) != (key | room_for_faults))
            at = (at + 1) & (slots.size() - 1);
        return slots[at];
    };
    const bool is_full = size_ * 4 >= slots_.size() * 3;
    if (is_full && slots_.size() < most_slots) {
        std::vector<std::uint64_t> more(slots_.size() * 2);
        for (const std::uint64_t old : slots_)
            if (old != 0) slot_for(more, old) = old;
        slots_ = std::move(more);
        return add(digest, faults_left);
    }
    const std::uint64_t entry = (digest & ~room_for_faults) | slot_is_used | faults_left;
    std::uint64_t& slot = slot_for(slots_, entry);
    if (slot >= entry) return false;
    if (slot == 0 && is_full) return true;  // the search goes on, but repeats itself
    size_ += slot == 0 ? 1 : 0;
    slot = entry;
    return true;
}

AllInterleavings::AllInterleavings(SearchState& search, Limits limits)
    : search_(search), limits_(limits), habits_(search.habits) {}

// Paths

std::uint64_t AllInterleavings::rewind() {
    depth_ = 0;
    search_.rounds = limits_.rounds;
    return limits_.turns;
}

bool AllInterleavings::advance() {
    LOCKSTEP_ASSERT(!is_single_, "a repeated run has no next one");
    is_cut_ = false;
    skips_long_loops_ = has_met_endless_loop_;  // not earlier, because a run must repeat
    if (std::exchange(habits_, search_.habits) != search_.habits) {
        seen_ = {};
        path_.clear();
        return true;
    }
    while (!path_.empty() && ++path_.back().taken >= path_.back().count) path_.pop_back();
    return !path_.empty();
}

std::uint64_t AllInterleavings::choose(std::uint64_t count, std::uint64_t trace) {
    LOCKSTEP_ASSERT(count > 0 && depth_ <= path_.size(), "count={} depth={} path={}", count, depth_,
                    path_.size());
    if (depth_ == path_.size()) path_.push_back({0, count, trace});
    const Choice& choice = path_[depth_++];
    has_strayed |= choice.count != 0 && (choice.count != count || choice.trace != trace);
    return limits_.faults_first ? count - 1 - choice.taken % count : choice.taken % count;
}

/// "3S2-aab" has 3 turns, 2 rounds, and a letter for each choice; "1a" is the 27th option. N for S
/// means that workers read their names, and + for - that tasks are not mixed. A first H marks a
/// hasty search, and a last Z a run that ends in a known state.
std::string AllInterleavings::name() const {
    std::string text = (limits_.is_hasty ? "H" : "") + std::to_string(limits_.turns) +
                       (habits_.read_names ? "N" : "S") + std::to_string(limits_.rounds) +
                       (limits_.mixes_tasks ? "-" : "+");
    for (const Choice& choice : std::span(path_).first(depth_)) {
        const std::uint64_t taken =
            limits_.faults_first ? choice.count - 1 - choice.taken : choice.taken;
        if (taken >= letters) text += std::to_string(taken / letters);
        text += static_cast<char>('a' + taken % letters);
    }
    return is_cut_ ? text + "Z" : text;
}

bool AllInterleavings::repeat(std::string_view name) {
    const auto read = [&name](std::uint32_t& number, std::string_view ends) {
        const char* end = std::from_chars(name.data(), name.data() + name.size(), number).ptr;
        const auto digits = static_cast<std::size_t>(end - name.data());
        if (digits == 0 || name.find_first_of(ends) != digits) return false;
        name.remove_prefix(digits + 1);
        return true;
    };
    limits_.is_hasty = name.starts_with('H');
    if (limits_.is_hasty) name.remove_prefix(1);
    habits_.read_names = name.contains('N');
    limits_.mixes_tasks = !name.contains('+');
    if (!read(limits_.turns, "NS") || !read(limits_.rounds, "-+")) return false;
    is_single_ = true;
    is_cut_ = name.ends_with('Z');
    std::uint64_t high = 0;
    for (const char letter : name.substr(0, name.size() - (is_cut_ ? 1 : 0))) {
        if (letter >= '0' && letter <= '9')
            high = high * 10 + static_cast<std::uint64_t>(letter - '0');
        else if (letter >= 'a' && letter <= 'z')
            path_.push_back(
                {std::exchange(high, 0) * letters + static_cast<std::uint64_t>(letter - 'a')});
        else
            return false;
    }
    return true;
}

// Runs

std::uint64_t AllInterleavings::pick(Actor /*worker*/, std::uint64_t count, bool in_loop,
                                     std::uint64_t salt) {
    if (count == 1) return 0;
    has_sampled_loop |= in_loop;
    if (in_loop) return salt % count;
    has_sampled_values |= count > limits_.values;
    const std::uint64_t tried = std::min(count, limits_.values);
    const std::uint64_t taken = choose(tried, count);
    // Evenly spread, with both ends.
    return taken == 0 ? 0 : count - 1 - (tried - 1 - taken) * ((count - 1) / (tried - 1));
}

void AllInterleavings::find_options(const IdealWorld& world, const std::vector<Move>& moves,
                                    Duration horizon, const Move* only) {
    options_.clear();
    const bool has_twins = !habits_.read_names && limits_.pruning != Pruning::None;
    for (const Move& move : only != nullptr ? std::span(only, 1) : std::span(moves)) {
        if (move.what == Move::What::Start && has_twins && world.has_fresh_twin(move.worker))
            continue;
        if (!limits_.mixes_tasks && only == nullptr && follows_own(move, moves)) continue;
        if (move.can_wait() || (move.due <= horizon && !is_in_loop(move))) options_.push_back(move);
    }
    LOCKSTEP_ASSERT(is_single_ || world.faults() <= limits_.faults, "faults={}", world.faults());
    if (world.faults() >= limits_.faults) return;
    for (std::size_t i = 0, plain = options_.size(); i < plain; ++i)
        for (const Fault fault : all_faults)
            if (options_[i].what == Move::What::Step && world.can_inject(options_[i], fault)) {
                options_.push_back(options_[i]);
                options_.back().fault = fault;
            }
}

/// True if other runs reach all that can follow, with at least as many faults left.
bool AllInterleavings::is_known(const IdealWorld& world, const std::vector<Move>& moves) {
    if (is_single_ || limits_.pruning == Pruning::None) return is_cut_;
    // A turn that must wait for its lock, or is paused at once, can as well begin later. That does
    // not hold beside a loop, which runs without choices.
    const auto is_no_start = [](const Move& move) { return move.what != Move::What::Start; };
    if (last_.what == Move::What::Start && is_quiet_ && !habits_.loop &&
        std::ranges::any_of(moves, is_no_start))
        return true;
    if (last_.fault == Fault::Pause && is_quiet_ && !habits_.loop && !habits_.read_clocks)
        return true;
    return !seen_.add(world.digest(limits_.pruning == Pruning::PlantedBug),
                      static_cast<std::uint32_t>(limits_.faults - world.faults()));
}

/// Whatever could come between a quiet start or the end of a pause and the worker's next call can
/// also come before both. So that call comes next, if it can.
const Move* AllInterleavings::call_that_follows(const IdealWorld& world,
                                                const std::vector<Move>& moves) const {
    const bool has_started = last_.what == Move::What::Start && is_quiet_;
    const bool has_resumed = last_.what == Move::What::Resume && last_.life->strand_count() == 1 &&
                             !last_.life->tells_at && last_.life->strand(0).ready_at;
    if (limits_.pruning == Pruning::None || (!has_started && !has_resumed)) return nullptr;
    for (const Move& move : moves)
        if (move.what == Move::What::Step && move.worker == last_.worker &&
            move.due <= world.now() && !is_in_loop(move))
            return &move;
    return nullptr;
}

/// Decides about a loop that has outlasted those of the calm run by so many steps. A rare branch
/// may hold a long job, so one run follows it. If such a loop does not end, no other is followed.
bool AllInterleavings::follows_long_loop(const IdealWorld& world, const std::vector<Move>& moves,
                                         std::uint64_t excess) {
    // If the loop waits for something that can come at any time, other runs bring that.
    if (std::ranges::any_of(moves, &Move::can_wait)) return false;
    if (world.faults() > 0 || excess > steps_of_a_rare_job) {
        has_cut_loop = true;
        has_met_endless_loop_ |= world.faults() == 0;
        return false;
    }
    if (excess > 1) return true;
    if (choose(2, world.trace()) == 0) return false;
    // Without that choice, this is a run that has passed already.
    return !skips_long_loops_ || depth_ < path_.size();
}

bool AllInterleavings::steer(IdealWorld& world) {
    const std::uint64_t most_forced =
        most_steps_of_loops + steps_per_call * std::reduce(search_.pace.calls_with_tasks.begin(),
                                                           search_.pace.calls_with_tasks.end());
    last_ = {};
    is_quiet_ = false;
    for (std::uint64_t forced = 0; !world.has_failed() && !has_strayed;) {
        const std::vector<Move>& moves = world.moves();
        if (moves.empty()) return true;
        const Move* first = first_of(moves);
        // Later rounds of a loop run without choices.
        if (first != nullptr && is_in_loop(*first)) {
            has_sampled_loop = search_.habits.loop = true;
            const auto can_be_left = [&](const Move& move) {
                return move.can_wait() || is_endless(move, world, limits_.is_hasty);
            };
            if (std::ranges::all_of(moves, can_be_left)) return true;
            ++forced;
            if (forced > most_forced && !follows_long_loop(world, moves, forced - most_forced))
                return true;
            world.play(last_ = *first);
            continue;
        }
        forced = 0;
        const Move* only = call_that_follows(world, moves);
        if (only == nullptr && depth_ == path_.size()) {
            is_cut_ = is_cut_ || is_known(world, moves);
            if (is_cut_) return false;
        }
        find_options(world, moves, first != nullptr ? first->due + limits_.latency : Duration(),
                     only);
        const bool is_first_call = only != nullptr && last_.what == Move::What::Start;
        world.play(last_ = options_[choose(options_.size(), world.trace())]);
        is_quiet_ = last_.what == Move::What::Start
                        ? world.life_of(last_.worker)->has_begun_quietly()
                        : is_first_call;
    }
    return true;
}

}  // namespace lockstep::tools::testing
