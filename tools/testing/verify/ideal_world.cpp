#include "tools/testing/verify/ideal_world.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/last_words.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace lockstep::tools::testing {
namespace {

using What = Move::What;
using Waits = IdealStrand::Call;

constexpr Duration shortest_fault_free_rest = milliseconds(500);
constexpr Duration longest_fault_free_rest = seconds(600);
constexpr std::uint64_t steps_to_cut_short = 60;
constexpr std::uint64_t steps_after_last_fault = 300;

Journal::Text saying_only(const char* text) {
    return [text] { return std::string(text); };
}

}  // namespace

IdealWorld::IdealWorld(SearchState& common, Dice& dice, std::uint64_t turns)
    : Run(common.plan, common.pace, common.setting, common.wanted, common.evidence),
      participants(common.participants),
      search(common),
      dice_(dice),
      turns_left_(turns),
      machines_(plan.turns.size()) {
    moves_.reserve(32);
    for (Actor worker = 0; worker < machines_.size(); ++worker)
        machines_[worker].starts_at = dice.rest(worker);
}

IdealWorld::~IdealWorld() {
    close();
    lives_.clear();
}

void IdealWorld::on_violation(const Violation& violation) {
    if (watcher) watcher(&violation);
}

std::vector<sim::NamedFiber> IdealWorld::fibers() const {
    std::vector<sim::NamedFiber> all;
    for (const auto& life : lives_)
        for (std::size_t i = 0; i < life->strand_count(); ++i)
            if (const auto& fiber = life->strand(i).fiber; fiber && !fiber->done())
                all.push_back({&*fiber, name_of(life->worker()) +
                                            (i > 0 ? fmt::format(", task {}", i) : "")});
    return all;
}

// What can happen

std::vector<Move>& IdealWorld::moves() {
    moves_.clear();
    for (Actor worker = 0; worker < machines_.size(); ++worker) {
        const Machine& machine = machines_[worker];
        IdealLife* life = machine.life;
        if (life != nullptr && life->lease_ends != Duration::max())
            moves_.push_back({What::Expire, worker, life->lease_ends, life});
        if (life != nullptr && life->paused_until) {
            moves_.push_back({What::Resume, worker, *life->paused_until, life});
            continue;
        }
        if (life != nullptr && life->tells_at)
            moves_.push_back({What::Tell, worker, *life->tells_at, life});
        if (life != nullptr) life->list(moves_);
        const bool starts = is_stopping()
                                ? life != nullptr && !machine.has_exited && !life->holds().empty()
                                : turns_left_ > 0 && (participants & (1U << worker)) != 0;
        if (machine.is_resting && starts)
            moves_.push_back({What::Start, worker, is_stopping() ? now_ : machine.starts_at});
    }
    for (IdealLife* ghost : ghosts_)
        moves_.push_back({What::Expire, ghost->worker(), ghost->lease_ends, ghost});
    for (auto at = flights_.begin(); at != flights_.end(); ++at) {
        // Until they time out, a strand's writes of one key share a connection.
        const auto is_ahead = [&](const Flight& other) {
            return !other.request->timed_out && other.request->sender == at->request->sender &&
                   other.request->key == at->request->key;
        };
        if (std::none_of(flights_.begin(), at, is_ahead))
            moves_.push_back(
                {What::Land, at->request->worker, at->arrives, at->life, nullptr, at->request});
    }
    return moves_;
}

const Move& IdealWorld::earliest(const std::vector<Move>& moves) {
    return *std::ranges::min_element(moves, {}, [](const Move& move) {
        return std::pair(move.due.ns, move.strand != nullptr ? move.strand->ticket : 0);
    });
}

bool IdealWorld::holds_a_lock(const IdealLife& life) const {
    return std::ranges::contains(table_, &life, &Entry::life);
}

bool IdealWorld::can_inject(const Move& step, Fault fault) const {
    if ((search.kinds & only(fault)) == 0) return false;
    const Waits call = step.strand->call;
    switch (fault) {
        case Fault::LostLease:
            return !step.life->is_cut_off && holds_a_lock(*step.life);
        case Fault::Lost:
            if (call == Waits::Observe) return step.strand->deadline != Duration::max();
            return call == Waits::Read || call == Waits::Change || call == Waits::Release ||
                   call == Waits::Acquire;
        case Fault::Refused:
            return call == Waits::Read || call == Waits::Change;
        case Fault::Unanswered:
            return call == Waits::Change;
        case Fault::Late:
            return call == Waits::Change ||
                   (call == Waits::Observe && !step.life->earlier_states(*step.strand).empty());
        default:
            return true;
    }
}

std::uint64_t IdealWorld::place_of(const Move& step) const {
    return hash_words(plan.first_of_kind[step.worker], step.strand->is_task, step.strand->call,
                      step.strand->calls.place());
}

std::uint64_t IdealWorld::path_of(const Move& step) const {
    return hash_words(plan.first_of_kind[step.worker], step.strand->call,
                      step.strand->calls.path());
}

bool IdealWorld::has_fresh_twin(Actor worker) const {
    return worker > 0 && !machines_[worker].has_run && !machines_[worker - 1].has_run &&
           plan.first_of_kind[worker] == plan.first_of_kind[worker - 1];
}

std::uint64_t IdealWorld::kind_of(Actor worker) const {
    return search.habits.read_names ? worker : plan.first_of_kind[worker];
}

std::uint64_t IdealWorld::digest(bool without_histories) const {
    // A sum does not tell workers of one kind apart.
    std::uint64_t workers = 0;
    for (Actor worker = 0; worker < machines_.size(); ++worker) {
        const IdealLife* life = machines_[worker].life;
        std::uint64_t own = life != nullptr ? life->digest(without_histories) : 0;
        for (const Flight& flight : flights_)
            if (flight.request->worker == worker)
                own += hash_words(flight.request->identity, flight.life == life);
        for (const Entry& entry : table_)
            if (entry.hold != nullptr && entry.hold->worker == worker)
                own += hash_words(entry.hold->lock->hash, entry.hold->order,
                                  hash_of(entry.hold->value),
                                  entry.life == life ? 0 : entry.life->digest());
        workers += hash_words(own, kind_of(worker), memory.of_worker.at(worker),
                              machines_[worker].lead_of_clock.value_or(Duration::max()).ns);
    }
    std::uint64_t tokens = 0;
    for (const LockHistory& lock : histories_) {
        if (lock.last_token == no_token) continue;
        std::uint64_t hash = hash_words(lock.hash, lock.last_token);
        for (const Hold* former :
             search.habits.observe ? std::span(lock.former) : std::span<const Hold* const>())
            if (former != nullptr) hash = hash_words(hash, former->worker, hash_of(former->value));
        tokens += hash;
    }
    return hash_words(workers, store.digest(), memory.of_all, digest_of_shared(), turns_left_,
                      tokens, ids, search.habits.read_clocks ? now_.ns : 0);
}

/// Where the value is not known, the order of all steps that could have changed it stands for it.
std::uint64_t IdealWorld::digest_of_shared() const {
    std::uint64_t sum = 0;
    for (const auto& [type, shared] : promises.shared_facts()) {
        if (!shared.used) continue;
        if (shared.bytes.empty()) return shared_order_;
        sum += hash_words(
            hash_of(type.name()),
            // NOLINTNEXTLINE(*-reinterpret-cast): bytes are letters
            hash_of({reinterpret_cast<const char*>(shared.bytes.data()), shared.bytes.size()}));
    }
    return sum;
}

// What happens

void IdealWorld::play(const Move& move) {
    now_ = std::max(now_, move.due);
    clock_was_read_ = false;
    ++steps_;
    sign_of_life();
    if (watcher) watcher(nullptr);
    switch (move.what) {
        case What::Step:
            LOCKSTEP_ASSERT(move.life == machines_[move.worker].life && !move.life->paused_until &&
                                move.strand->call != Waits::None,
                            "only a strand that waits in a running process can make a step");
            if (move.fault != Fault::None) {
                ++faults_;
                search.injected[place_of(move)] |= only(move.fault);
            }
            if (move.fault == Fault::Crash || move.fault == Fault::Pause ||
                move.fault == Fault::LostLease)
                return inject(move);
            move.life->step(*move.strand, move);
            return rest_if_idle(move.worker);
        case What::Expire:
            return expire(*move.life);
        case What::Tell:
            move.life->tells_at.reset();
            move.life->remember(IdealLife::Event::Stop);
            move.life->tell_losses();
            return on_shared_by(move.life->digest());
        case What::Start:
            return start(move.worker);
        case What::Resume:
            return resume(*move.life);
        case What::Land:
            return land(*move.request);
    }
}

void IdealWorld::start(Actor worker) {
    Machine& machine = machines_[worker];
    LOCKSTEP_ASSERT(machine.is_resting && (is_stopping() || turns_left_ > 0), "worker={}", worker);
    if (machine.life == nullptr) {
        if (machine.has_run) note(worker, Weight::Lock, saying_only("starts again"));
        machine.life = lives_.emplace_back(std::make_unique<IdealLife>(*this, worker)).get();
    }
    machine.has_run = true;
    machine.is_resting = false;
    machine.has_exited = is_stopping();
    if (!is_stopping()) --turns_left_;
    machine.life->start();
    rest_if_idle(worker);
}

void IdealWorld::rest_if_idle(Actor worker) {
    Machine& machine = machines_[worker];
    if (machine.is_resting || (machine.life != nullptr && !machine.life->is_idle())) return;
    machine.is_resting = true;
    // A worker with nothing to do may be waiting for an hour on the clock, or for another's job.
    const bool has_worked = machine.life == nullptr || machine.life->has_worked();
    const bool can_wait =
        has_read_clock || std::ranges::contains(machines_, false, &Machine::is_resting);
    const Duration longer = can_wait && phase_ != Phase::Steered ? machine.fault_free_rest * 3 / 2
                                                                 : machine.fault_free_rest;
    machine.fault_free_rest = std::clamp(has_worked ? Duration() : longer, shortest_fault_free_rest,
                                         longest_fault_free_rest);
    machine.starts_at =
        now_ + (phase_ == Phase::Steered ? dice_.rest(worker) : machine.fault_free_rest);
}

Duration IdealWorld::shortest_grant() const {
    return dice_.ends_grants_early() ? Duration() : setting.lease / 2;
}

void IdealWorld::inject(const Move& move) {
    IdealLife& life = *move.life;
    Duration lease_ends = now_ + setting.lease;
    if (move.fault == Fault::LostLease) {
        note(move.worker, Weight::Fault, saying_only("its renewals stop getting through"));
        life.is_cut_off = true;
        // The renewals may have been failing for a while, so the lease can end at any time.
        lease_ends = now_ + move.lasts;
        for (const Entry& entry : table_)
            if (entry.life == &life)
                lease_ends = std::max(lease_ends, entry.hold->granted_at + shortest_grant());
    }
    life.lease_ends = std::min(life.lease_ends, lease_ends);
    if (move.fault == Fault::Pause) {
        note(move.worker, Weight::Fault, saying_only("its process is paused"));
        life.paused_until = now_ + move.lasts;
    }
    if (move.fault != Fault::Crash) return;
    note(move.worker, Weight::Fault, saying_only("its process crashes"));
    life.die(true);
    life.tells_at.reset();
    life.is_cut_off = false;
    if (holds_a_lock(life)) ghosts_.push_back(&life);
    machines_[move.worker].life = nullptr;
    machines_[move.worker].is_resting = false;
    rest_if_idle(move.worker);
}

void IdealWorld::resume(IdealLife& life) {
    note(life.worker(), Weight::Lock, saying_only("goes on after its pause"));
    life.paused_until.reset();
    if (!life.is_cut_off) life.lease_ends = Duration::max();
    if (life.tells_at) life.tells_at = now_;
    for (std::size_t i = 0; i < life.strand_count(); ++i) {
        IdealStrand& strand = life.strand(i);
        strand.ready_at.reset();
        strand.deadline = std::max(strand.deadline, now_);
    }
}

/// Locks can lie in different shards, so a running worker may lose one and keep the others. Returns
/// null if it loses all.
const Hold* IdealWorld::only_lock_to_lose(const IdealLife& life) {
    if (!life.is_cut_off || life.paused_until) return nullptr;
    std::vector<const Hold*> held{nullptr};
    for (const Entry& entry : table_)
        if (entry.life == &life) held.push_back(entry.hold);
    const auto is_released = [](const Hold* hold) { return hold != nullptr && hold->lost; };
    if (held.size() <= 2 || std::ranges::any_of(held, is_released)) return nullptr;
    return held.at(pick(life.worker(), held.size(), false, 0));
}

void IdealWorld::expire(IdealLife& life) {
    const Hold* only_one = only_lock_to_lose(life);
    life.lease_ends = Duration::max();
    life.is_cut_off = false;
    std::erase(ghosts_, &life);
    for (Entry& entry : table_) {
        if (entry.life != &life || (only_one != nullptr && entry.hold != only_one)) continue;
        on_change_of(*entry.hold->lock);
        Hold& hold = *std::exchange(entry, {}).hold;
        if (hold.lost)
            note(hold.worker, Weight::Lock,
                 [&hold] { return "its lease of " + hold.lock->name + " ends"; });
        if (life.is_over()) continue;
        life.lose(hold);
        life.remember(IdealLife::Event::Loss, hold.order);
        if (hold.stop.stop_possible()) life.tells_at = now_;
    }
}

IdealWorld::LockHistory& IdealWorld::history_of(const NamedLock& lock) {
    if (histories_.size() <= lock.number) histories_.resize(lock.number + 1);
    histories_[lock.number].hash = lock.hash;
    return histories_[lock.number];
}

Token IdealWorld::next_token(const NamedLock& lock) {
    return history_of(lock).last_token += dice_.token_step(lock.number);
}

/// Call it before the lock gets another holder, or none.
void IdealWorld::on_change_of(const NamedLock& lock) {
    history_of(lock).former.push_back(holder_of(lock));
}

void IdealWorld::grant(Hold& hold, IdealLife& life) {
    LOCKSTEP_ASSERT(
        holder_of(*hold.lock) == nullptr && hold.order == history_of(*hold.lock).last_token,
        "a lock is granted only when it is free, and with its newest token");
    on_change_of(*hold.lock);
    if (table_.size() <= hold.lock->number) table_.resize(hold.lock->number + 1);
    table_[hold.lock->number] = {&hold, &life};
    if (life.is_cut_off && phase_ == Phase::Steered)
        life.lease_ends = std::max(life.lease_ends, now_ + shortest_grant());
}

void IdealWorld::take_back(const Hold& hold) {
    LOCKSTEP_ASSERT(holder_of(*hold.lock) == &hold, "only the holder's release frees a lock");
    on_change_of(*hold.lock);
    IdealLife& life = *std::exchange(table_[hold.lock->number], {}).life;
    if (holds_a_lock(life)) return;
    life.is_cut_off = false;
    life.lease_ends = Duration::max();
}

void IdealWorld::send(Request& request, Fault fault, Duration delay, bool is_async) {
    const char* text = fault == Fault::Lost         ? "this request is lost"
                       : fault == Fault::Late       ? "this request is held up on its way"
                       : fault == Fault::Unanswered ? "the answer to this request is lost"
                       : fault == Fault::Refused    ? "this request meets an error"
                                                    : nullptr;
    if (text != nullptr) note(request.worker, Weight::Fault, saying_only(text));
    request.turned_away = fault == Fault::Refused;
    request.timed_out = text != nullptr && fault != Fault::Refused;
    if (fault == Fault::Lost) return;
    if (fault == Fault::Late || is_async)
        flights_.push_back({&request, machines_[request.worker].life, now_ + delay});
    else
        land(request);
}

void IdealWorld::land(Request& request) {
    if (request.accepted) return;
    IdealLife* sender = machines_[request.worker].life;
    const auto flight = std::ranges::find(flights_, &request, &Flight::request);
    if (flight != flights_.end()) sender = flight->life, flights_.erase(flight);
    decide(request);
    // The judges know whose write this was, also if the worker does not.
    if (request.accepted == true && request.kind == Request::Kind::Write)
        sender->remember(IdealLife::Event::Landing, request.saw);
    if (request.kind == Request::Kind::Remote) on_shared_by(request.identity);
}

Duration IdealWorld::lead_of_clock(Actor worker) {
    std::optional<Duration>& lead = machines_[worker].lead_of_clock;
    if (lead) return *lead;
    const bool is_ahead = search.skew > Duration() && pick(worker, 2, false, worker) == 1;
    if (is_ahead)
        note(worker, Weight::Failure, [skew = search.skew] {
            return fmt::format("has a wall clock that is {} ahead", text::span_text(skew));
        });
    return lead.emplace(is_ahead ? search.skew : Duration());
}

/// A step that reads the clock moves it on by 1 us, so no two steps read the same time.
Duration IdealWorld::read_clock() {
    search.habits.read_clocks = true;
    if (!std::exchange(clock_was_read_, true)) now_ += microseconds(1);
    return now_;
}

std::uint64_t IdealWorld::pick(Actor worker, std::uint64_t count, bool in_loop,
                               std::uint64_t salt) {
    return phase_ == Phase::Steered ? dice_.pick(worker, count, in_loop, salt) : salt % count;
}

// The end of a run

void IdealWorld::stop_faults() {
    phase_ = Phase::FaultFree;
    turns_left_ = UINT64_MAX;
    for (Machine& machine : machines_)
        machine.starts_at = std::clamp(machine.starts_at, now_, now_ + shortest_fault_free_rest);
}

bool IdealWorld::play_without_faults() {
    if (has_failed() || moves().empty()) return false;
    play(Move(earliest(moves_)));
    return true;
}

bool IdealWorld::has_trouble() const {
    const auto is_late = [](const Flight& flight) { return flight.request->timed_out; };
    return std::ranges::any_of(flights_, is_late) || !ghosts_.empty() ||
           std::ranges::any_of(machines_, [](const Machine& machine) {
               const IdealLife* life = machine.life;
               return life != nullptr && (life->paused_until || life->is_cut_off || life->tells_at);
           });
}

void IdealWorld::finish(std::uint64_t fault_free_calls) {
    stop_faults();
    const bool has_goals =
        plan.has(StatedPromise::When::AtEnd) || plan.has(StatedPromise::When::Eventually);
    turns_left_ = 0;
    while (has_trouble())
        if (!play_without_faults()) break;
    if (has_goals) {
        stop_faults();
        participants = all_workers;
        end.on_fault_free();
        for (const std::uint64_t calls = end.calls() + fault_free_calls; end.calls() < calls;)
            if (!play_without_faults()) break;
        while (!has_failed() && end.wants_more_time())
            if (!play_without_faults()) now_ += longest_fault_free_rest;
    }
    phase_ = Phase::Stopping;
    while (!has_failed()) {
        const bool is_still = moves().empty();
        if (end.is_over(setting.lease, is_still)) return;
        Move move = earliest(moves_);
        if (after_stop && move.what == What::Step) after_stop(move);
        play(move);
        if (move.fault != Fault::None) return finish_after_last_fault();
    }
}

/// Nobody starts again after the stop, so a turn may now wait for ever. That is no slip.
void IdealWorld::finish_after_last_fault() {
    const std::uint64_t last_step = steps_ + steps_after_last_fault + 4 * pace.calls_around_a_turn;
    while (steps_ < last_step && play_without_faults()) {
    }
}

void IdealWorld::cut_short() {
    phase_ = Phase::Stopping;
    const auto is_busy = [](const Machine& machine) { return !machine.is_resting; };
    for (std::uint64_t left = steps_to_cut_short; left > 0; --left)
        if (std::ranges::none_of(machines_, is_busy) || !play_without_faults()) return;
}

}  // namespace lockstep::tools::testing
