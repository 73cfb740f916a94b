#include "tools/testing/verify/ideal_life.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "tools/testing/verify/ideal_world.hpp"

#include <algorithm>

namespace lockstep::tools::testing {
namespace {

using Weight = Journal::Weight;

using Named = CallCounter::Named;
using Unnamed = CallCounter::Unnamed;

/// Lets a loop that waits for a time on the clock come to its end.
constexpr Duration latency_in_loops = milliseconds(10);
constexpr Duration wall_time_at_start = seconds(1'800'000'000);

IdealStrand& ideal(Strand& strand) {
    return static_cast<IdealStrand&>(strand);  // NOLINT(*-static-cast-downcast): make_strand
}

std::uint64_t hash_of_value(const std::any& value) {
    if (const auto* number = std::any_cast<std::int64_t>(&value))
        return static_cast<std::uint64_t>(*number);
    const auto* text = value.has_value() ? std::any_cast<std::string>(&value) : nullptr;
    return text != nullptr ? hash_of(*text) : 0;
}

}  // namespace

IdealLife::IdealLife(IdealWorld& world, Actor worker) : Life(world, worker), world_(world) {
    add_strand(false);
    remember(Event::Result, world.kind_of(worker));
}

IdealLife::~IdealLife() {
    die(false);
}

IdealStrand& IdealLife::strand(std::size_t index) const {
    return ideal(*strands()[index]);
}

bool IdealLife::is_idle() const {
    return strand(0).call == Call::None;
}

bool IdealLife::has_begun_quietly() const {
    const IdealStrand& first = strand(0);
    const bool has_timer = first.deadline != Duration::max() && first.deadline > world_.now();
    return !has_looked_ && !has_timer && holds().empty() &&
           (first.call == Call::Acquire || first.call == Call::Read || first.call == Call::Change);
}

void IdealLife::die(bool by_crash) {
    end(by_crash);
    for (std::size_t i = strand_count(); i-- > 0;) {  // a task may use its parent's variables
        strand(i).fiber.reset();
        strand(i).call = Call::None;
    }
    if (!by_crash || !shares_) return;
    world_.on_shared_by(history_);  // destructors have run
    run_.promises.on_change();
}

// Moves

void IdealLife::start() {
    IdealStrand& first = strand(0);
    first.calls.clear();
    sites_of_tasks_.clear();
    first.in_loop = first.has_news = false;
    has_looked_ = always_looks_;
    first.fiber.emplace(world_.search.stacks, [this] {
        if (world_.is_stopping())
            exit();
        else
            take_turn();
    });
    remember(Event::Step);
    resume(first);
}

void IdealLife::launch(Strand& strand, std::function<void()> body) {
    IdealStrand& task = ideal(strand);
    task.fiber.emplace(world_.search.stacks, std::move(body));
    task.call = Call::Wake;
    task.earliest = world_.now();
    if (Strand* parent = current()) {
        count(ideal(*parent), Unnamed::Spawn);
        task.in_loop = task.is_task_of_loop = ideal(*parent).in_loop;
        task.calls.begin_after(ideal(*parent).calls);
        world_.search.has_tasks = true;
    }
}

void IdealLife::step(IdealStrand& strand, const Move& move) {
    strand.fault = move.fault;
    strand.fault_lasts = move.lasts;
    const auto index = std::ranges::find(strands(), &strand, &std::unique_ptr<Strand>::get);
    remember(Event::Step, static_cast<std::uint64_t>(index - strands().begin()) + 1);
    resume(strand);
}

void IdealLife::resume(IdealStrand& strand) {
    if (shares_) remember(Event::Shared, world_.digest_of_shared());
    strand.call = Call::None;
    if (strand.fiber) strand.fiber->resume();
    if (shares_) world_.on_shared_by(history_);
}

bool IdealLife::is_ready(const IdealStrand& strand) const {
    if (strand.call == Call::Await) return (*strand.is_done)();
    if (strand.call < Call::Acquire || strand.cancel->stop_requested()) return true;
    const Hold* holder = world_.holder_of(*strand.lock);
    if (strand.call == Call::Acquire) return holder == nullptr;
    return world_.is_stopping() || strand.seen != (holder != nullptr ? holder->order : no_token);
}

void IdealLife::list(std::vector<Move>& moves) {
    for (const auto& each : strands()) {
        IdealStrand& one = ideal(*each);
        if (one.call == Call::None) continue;
        if (!is_ready(one))
            one.ready_at.reset();
        else if (!one.ready_at)
            one.ready_at = std::max(one.earliest, world_.now()) + world_.latency(worker());
        const Duration due = std::min(one.ready_at.value_or(Duration::max()), one.deadline);
        if (due != Duration::max()) moves.push_back({Move::What::Step, worker(), due, this, &one});
    }
}

std::uint64_t IdealLife::digest(bool without_history) const {
    const auto time = [this](const std::optional<Duration>& at) {
        return at && *at != Duration::max() ? (*at - world_.now()).ns : INT64_MIN;
    };
    const Duration lease = world_.setting.lease;
    std::uint64_t hash = hash_words(is_over() || without_history ? 0 : history_, time(lease_ends),
                                    time(tells_at), is_cut_off, paused_until.has_value());
    if (is_over()) return hash;
    for (const auto& each : strands()) {
        const IdealStrand& one = ideal(*each);
        if (one.call == Call::None) continue;
        hash = hash_words(hash, time(one.ready_at), time(one.deadline), one.call,
                          std::max(one.earliest - world_.now(), Duration()).ns);
    }
    for (const Hold* hold : holds())
        hash =
            fold(hash, static_cast<std::uint64_t>(
                           hold->lost ? std::min(world_.now() - hold->lost_at, lease).ns
                                      : std::min(world_.now() - hold->granted_at, lease / 2).ns));
    return hash;
}

// Waiting

void IdealLife::count(IdealStrand& strand, Named kind, std::string_view name, std::uint64_t site) {
    strand.in_loop = strand.calls.count(kind, name, world_.search.rounds, site);
    if (strand.is_task) {
        const bool is_new_site = site != 0 && !std::ranges::contains(sites_of_tasks_, site);
        if (is_new_site) sites_of_tasks_.push_back(site);
        strand.in_loop |= strand.is_task_of_loop && !is_new_site;
    }
    // A call that comes again every few thousand rounds of an endless loop is nothing new.
    if (world_.is_measuring && !strand.in_loop && !strand.calls.recurs() && is_in_turn())
        world_.end.on_new_call(*strands().front());
    world_.trace(strand.calls.place());
}

void IdealLife::count(IdealStrand& strand, Unnamed kind) const {
    strand.in_loop = strand.calls.count(kind, world_.search.rounds) || strand.is_task_of_loop;
    world_.trace(strand.calls.place());
}

void IdealLife::wait(IdealStrand& strand, Call call, Duration after, Duration limit) {
    const Duration now = world_.now();
    const Duration least = strand.in_loop && call != Call::Wake ? latency_in_loops : Duration();
    if (limit != Duration::max())
        world_.search.longest_timer = std::max(world_.search.longest_timer, limit);
    LOCKSTEP_ASSERT(strand.call == Call::None && call != Call::None,
                    "a strand waits for one call at a time");
    strand.call = call;
    strand.earliest = now + std::max(after, least);
    strand.deadline = limit == Duration::max() ? limit : now + std::max(limit, least);
    strand.ready_at.reset();
    strand.ticket = world_.next_ticket();
    strand.has_news = false;
    sim::Fiber::running()->suspend();
}

void IdealLife::pass_time(Strand& strand, Duration time) {
    IdealStrand& one = ideal(strand);
    count(one, Unnamed::Sleep);
    world_.search.longest_timer = std::max(world_.search.longest_timer, time);
    wait(one, Call::Wake, one.in_loop && time == Duration() ? latency_in_loops : time);
}

bool IdealLife::await(Strand& strand, const std::function<bool()>& is_done, Duration limit) {
    IdealStrand& one = ideal(strand);
    count(one, Unnamed::Await);
    one.is_done = &is_done;
    wait(one, Call::Await, {}, limit);
    remember(Event::Result, is_done() ? 1 : 0);
    return is_done();
}

/// An answer takes time, too. That matters only if the worker then looks at something that others
/// can change meanwhile. So the answer becomes a step of its own only then.
void IdealLife::on_look(Look how) {
    has_looked_ = true;
    always_looks_ |= how != Look::Once;
    Strand* strand = is_over() || run_.forbids_waits ? nullptr : current();
    if (strand != nullptr && ideal(*strand).has_news) {
        try {
            wait(ideal(*strand), Call::Wake);
        } catch (const sim::FiberKilled&) {
            if (std::uncaught_exceptions() == 0) throw;
        }
    }
    if (how == Look::AtShared && !std::exchange(shares_, true))
        remember(Event::Shared, world_.digest_of_shared());
}

void IdealLife::on_return(Strand& /*strand*/) {
    if (always_looks_) on_look(Look::Once);
}

// Locks

/// The lock service does not answer, and the client gives up.
void IdealLife::fail(IdealStrand& strand, const char* text) {
    world_.note(worker(), Weight::Fault, [text] { return std::string(text); });
    const Duration left = std::max(strand.deadline - world_.now(), Duration());
    remember(Event::Failure);
    wait(strand, Call::Wake, std::min(left, world_.setting.lease));
}

Token IdealLife::take(Strand& strand, const NamedLock& lock, Duration limit,
                      const std::stop_token& cancel) {
    IdealStrand& one = ideal(strand);
    count(one, Named::Acquire, lock.name);
    if (world_.holder_of(lock) != nullptr) world_.evidence.add(Evidence::Contended);
    one.lock = &lock;
    one.cancel = &cancel;
    wait(one, Call::Acquire, {}, limit);
    if (one.fault == Fault::Lost)
        return fail(one, "the lock service does not answer its acquire"), no_token;
    const bool gets = world_.holder_of(lock) == nullptr && !cancel.stop_requested();
    const Token token = gets ? world_.next_token(lock) : no_token;
    remember(Event::Result, token);
    one.has_news = true;
    return token;
}

void IdealLife::on_grant(Hold& hold) {
    world_.grant(hold, *this);
    hold.grant = world_.note(worker(), Weight::Lock, [&hold] {
        return fmt::format("gets {}, token {}", hold.lock->name, hold.order);
    });
}

void IdealLife::give_back(Strand& strand, Hold& hold) {
    if (world_.holder_of(*hold.lock) != &hold) return;
    IdealStrand& one = ideal(strand);
    count(one, Named::Release, hold.lock->name);
    wait(one, Call::Release);
    if (one.fault == Fault::Lost) {
        world_.note(worker(), Weight::Fault, [&hold] {
            return "its release of " + hold.lock->name + " does not get through";
        });
        is_cut_off = true;
        lease_ends = std::min(lease_ends, world_.now() + world_.setting.lease);
        remember(Event::Failure);
        return wait(one, Call::Wake, world_.setting.lease / 5);
    }
    one.has_news = true;
    if (world_.holder_of(*hold.lock) != &hold) return;
    world_.take_back(hold);
    world_.note(worker(), Weight::Lock, [&hold] { return "releases " + hold.lock->name; });
}

std::optional<Leader> IdealLife::follow(Strand& strand, const NamedLock& lock, Token seen,
                                        Duration limit, const std::stop_token& cancel) {
    IdealStrand& one = ideal(strand);
    world_.search.habits.read_names = world_.search.habits.observe = true;
    count(one, Named::Observe, lock.name);
    one.lock = &lock;
    one.seen = seen;
    one.cancel = &cancel;
    wait(one, Call::Observe, {}, limit);
    if (one.fault == Fault::Lost && limit != Duration::max())
        return fail(one, "the lock service does not answer its observe"), std::nullopt;
    one.has_news = true;
    const IdealWorld::LockHistory& history = world_.history_of(lock);
    std::size_t state = history.former.size();
    if (one.fault == Fault::Late) {
        world_.note(worker(), Weight::Fault,
                    [] { return std::string("its observe tells an earlier state"); });
        const std::vector<std::size_t> states = earlier_states(one);
        state = states.at(world_.pick(worker(), states.size(), false, 0));
    }
    observed_[lock.number] = state;
    const Hold* holder =
        state < history.former.size() ? history.former[state] : world_.holder_of(lock);
    Leader leader;
    if (holder != nullptr) leader = {holder->order, name_of(holder->worker), holder->value};
    const bool is_empty =
        cancel.stop_requested() || (leader.token == seen && world_.now() < one.deadline);
    remember(Event::Result,
             hash_words(leader.token, hash_of(leader.name), hash_of(leader.value), is_empty));
    return is_empty ? std::nullopt : std::optional(std::move(leader));
}

/// The two latest states that this client may still be told, and the oldest one.
std::vector<std::size_t> IdealLife::earlier_states(const IdealStrand& strand) const {
    const std::vector<const Hold*>& former = world_.history_of(*strand.lock).former;
    const auto seen = observed_.find(strand.lock->number);
    std::vector<std::size_t> states;
    for (std::size_t state = former.size();
         state-- > (seen == observed_.end() ? 0 : seen->second);) {
        // With this state, the call would only wait for longer, as in a pause.
        if (strand.seen == (former[state] != nullptr ? former[state]->order : no_token) &&
            strand.deadline > world_.now())
            continue;
        if (states.size() == 3) states.pop_back();
        states.push_back(state);
    }
    return states;
}

// Requests

void IdealLife::before_request(Strand& strand, Request::Kind kind, std::string_view name,
                               std::uint64_t site) {
    IdealStrand& one = ideal(strand);
    constexpr std::array kinds{Named::Read, Named::Write, Named::Call, Named::Remote};
    count(one, kinds.at(static_cast<std::size_t>(kind)), name, site);
    wait(one, kind == Request::Kind::Read ? Call::Read : Call::Change);
}

void IdealLife::identify(Request& request) {
    remember(Event::Request);
    request.identity = history_ | 1U;
    world_.trace(hash_of(request.name) + hash_of_value(request.value));
}

/// Sends a request without waiting for it. The fault chosen for this call, if any, strikes it.
void IdealLife::post(Strand& strand, Request& request) {
    IdealStrand& one = ideal(strand);
    identify(request);
    remember(Event::Result, static_cast<std::uint64_t>(one.fault));
    world_.send(request, one.fault, one.fault_lasts + world_.latency(worker()), true);
    one.has_news = true;
}

bool IdealLife::exchange(Strand& strand, Request& request) {
    IdealStrand& one = ideal(strand);
    if (request.identity == 0) {
        identify(request);
        world_.send(request, one.fault, one.fault_lasts, false);
    } else {
        wait(one, Call::Wake);
        if (!request.timed_out) world_.land(request);
    }
    if (request.timed_out) {
        remember(Event::Failure);
        wait(one, Call::Wake, world_.search.request_timeout);
        return false;
    }
    remember(Event::Result, request.accepted == true ? request.saw | 1U : 2);
    one.has_news = true;
    return true;
}

// What needs no other machine

Duration IdealLife::local_time() {
    world_.search.habits.read_names = true;
    on_look(Look::Once);
    const Duration time = world_.read_clock();
    remember(Event::Result, static_cast<std::uint64_t>(time.ns));
    // Steady clocks of different machines have nothing in common.
    return time + seconds(86'400) * (std::int64_t{1} + worker());
}

Duration IdealLife::wall_time() {
    on_look(Look::Once);
    const Duration time = world_.lead_of_clock(worker()) + world_.read_clock();
    remember(Event::Result, static_cast<std::uint64_t>(time.ns));
    return time + wall_time_at_start;
}

std::uint64_t IdealLife::draw(std::uint64_t count) {
    bool in_loop = true;
    if (Strand* strand = current())
        in_loop = ideal(*strand).calls.count(Unnamed::Random, world_.search.rounds, count) ||
                  ideal(*strand).is_task_of_loop;
    world_.trace(count);
    const std::uint64_t number = world_.pick(worker(), count, in_loop, spread(history_));
    remember(Event::Result, number);
    return number;
}

bool IdealLife::is_told_to_stop() const {
    return world_.is_stopping();
}

const std::string& IdealLife::name() const {
    world_.search.habits.read_names = true;
    return Life::name();
}

std::string IdealLife::new_id() {
    remember(Event::Result, run_.ids);
    return Life::new_id();
}

}  // namespace lockstep::tools::testing
