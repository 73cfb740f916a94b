#include "extras/advisor/model/model.hpp"

#include "core/base/hash.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace lockstep::advisor {
namespace {

std::uint64_t stream(std::uint64_t seed, const char* name) {
    return hash_words(seed, hash_name(name));
}

constexpr sim::Limits no_limits{100'000, UINT64_MAX};

}  // namespace

Model::Model(const lease::Setting& setting, const Conditions& conditions, std::uint64_t seed,
             Duration bin)
    : setting_(setting),
      conditions_(conditions),
      seed_(seed),
      world_(seed, stacks_, *this, no_limits),
      links_(world_, conditions, seed) {
    const std::pair<const Source*, const char*> sources[chains] = {
        {&conditions.pauses, "pauses"},          {&conditions.outages, "outages"},
        {&conditions.partitions, "partitions"},  {&conditions.failovers, "failovers"},
        {&conditions.crashes, "crashes"},        {&conditions.deploys, "deploys"},
        {&conditions.disk_stalls, "disk stalls"}};
    for (const auto& [source, name] : sources)
        occurrences_.emplace_back(*source, stream(seed, name),
                                  source == &conditions.pauses ? too_short() : Duration{});
    raw_.bin = bin;
    raw_.bins.emplace_back();
    service_id_ = world_.add_process("service", sim::ProcessKind::Server, [this](sim::Process&) {
        ServiceListener& listener = *this;
        auto made = std::make_unique<Service>(setting_, links_, listener);
        service_ = made.get();
        return made;
    });
    holder_id_ =
        world_.add_process("holder", sim::ProcessKind::Client, [this](sim::Process& process) {
            HolderListener& listener = *this;
            auto made = std::make_unique<Holder>(setting_, service_id_, links_, listener, process);
            holder_ = made.get();
            return made;
        });
    world_.start(service_id_);
    world_.start(holder_id_);
    world_.set_drift(holder_id_, -conditions.drift.value);
    for (std::size_t chain = 0; chain < chains; ++chain) arm(static_cast<Chain>(chain));
    later(probe_every, [this] { probe(); });
}

Model::~Model() = default;

void Model::run_bin() {
    const auto bins = static_cast<std::int64_t>(raw_.bins.size());
    const sim::SimTime end{bins * raw_.bin.ns};
    const sim::RunEnd ended = world_.run_until(end);
    LOCKSTEP_ASSERT(ended == sim::RunEnd::ReachedEnd, "lease={} end={}", setting_.lease.ns,
                    static_cast<int>(ended));
    touch();
    const std::size_t bin = raw_.bins.size() - 1;
    now_counted().without_holder += occurrences_[Pauses].left_out(end - raw_.bin, end);
    if (bin < passed_over_.size()) now_counted().without_holder += passed_over_[bin];
    if (fast_forward_) fast_forward_->add_to(now_counted(), bin);
    raw_.bins.emplace_back();
}

RawResult Model::take() {
    raw_.bins.pop_back();
    // These takeovers last at least until now. Leaving them out would hide the slowest.
    for (const Shadow& shadow : stalled_)
        raw_.crashes.push_back(
            {shadow.crash, std::max(stalled_until_, world_.now()) - shadow.crash});
    if (conditions_.pauses.series.timed) {
        const std::int64_t observed = conditions_.pauses.series.observed.ns;
        raw_.phases =
            occurrences_[Pauses].phases(static_cast<std::size_t>(world_.now().ns / observed) + 1);
    }
    raw_.steps = world_.steps();
    raw_.digest = world_.digest();
    return std::move(raw_);
}

RawResult simulate(const lease::Setting& setting, const Conditions& conditions, std::uint64_t seed,
                   Duration span, Duration bin) {
    Model model(setting, conditions, seed, bin);
    for (std::int64_t i = 0; i < span.ns / bin.ns; ++i) model.run_bin();
    return model.take();
}

// Events of the simulated world.

void Model::later(Duration after, std::function<void()> call) {
    world_.at(world_.now() + after, ++order_, std::move(call));
}

void Model::arm(Chain chain) {
    if (chain == Pauses) return arm_pause();
    const Occurrence next = occurrences_[chain].next();
    next_at_[chain] = next.at;
    if (next.at == sim::SimTime::never()) return;
    world_.at(std::max(next.at, world_.now()), ++order_, [this, chain, next] {
        unsettle(next.length);
        happen(chain, next);
        arm(chain);
    });
}

void Model::arm_pause() {
    if (coming_pauses_.empty()) draw_pause(world_.now() + raw_.bin);
    const sim::SimTime at = coming_pauses_.front().at;
    if (at == sim::SimTime::never()) return;
    armed_pause_ = ++order_;
    world_.at(std::max(at, world_.now()), order_, [this, order = order_] {
        if (order != armed_pause_) return;
        happen(Pauses, coming_pauses_.front());
        coming_pauses_.pop_front();
        arm_pause();
    });
}

/// Draws the next pause that is long enough to simulate, or that does not begin before `soon`.
void Model::draw_pause(sim::SimTime soon) {
    Occurrence next = occurrences_[Pauses].next();
    while (next.at < soon && next.length < too_short()) {
        pass_over(next);
        next = occurrences_[Pauses].next();
    }
    coming_pauses_.push_back(next);
}

void Model::happen(Chain chain, const Occurrence& what) {
    switch (chain) {
        case Pauses:
            pause(what);
            return;
        case Outages:
            outage(what, Harm::Kind::Outage);
            return;
        case Partitions:
            outage(what, Harm::Kind::Partition);
            return;
        case Failovers:
            outage(what, Harm::Kind::Failover);
            return;
        case Crashes:
            crash(what);
            return;
        case Deploys:
            deploy(what);
            return;
        case DiskStalls:
            outage(what, Harm::Kind::DiskStall);
            return;
        case chains:
            return;
    }
}

void Model::pass_over(const Occurrence& what) {
    count(what, Harm::Kind::Pause);
    const auto bin = static_cast<std::size_t>(what.at.ns / raw_.bin.ns);
    if (passed_over_.size() <= bin) passed_over_.resize(bin + 1);
    passed_over_[bin] += what.length;
}

void Model::pause(const Occurrence& what) {
    if (what.length < too_short()) {
        pass_over(what);
        return;
    }
    touch();
    remember(what, Harm::Kind::Pause);
    ++pauses_;
    world_.pause(holder_id_, sim::ClockMode::Runs);
    later(what.length, [this] {
        touch();
        --pauses_;
        world_.resume(holder_id_);
    });
}

void Model::outage(const Occurrence& what, Harm::Kind kind) {
    remember(what, kind);
    if (kind == Harm::Kind::Partition) {
        service_->cut_off();
        later(what.length, [this] { service_->reconnect(); });
        return;
    }
    service_->go_down();
    later(what.length, [this] { service_returns(); });
}

void Model::service_returns() {
    service_->come_up();
    if (service_->down()) return;
    if (setting_.failover_extends) extend_shadows();
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, shadow] : shadows_) numbers.push_back(number);
    for (const std::uint64_t number : numbers) resolve(number);
}

void Model::crash(const Occurrence& what) {
    if (!world_.up(holder_id_)) return;
    touch();
    ++now_counted().counts.crashes;
    if (holds_) crashed_ = world_.now();
    restart_holder(what.length);
}

void Model::restart_holder(Duration after) {
    holds_ = in_time_ = losing_ = false;
    released_.reset();
    holder_ = nullptr;
    world_.crash(holder_id_, sim::CrashKind::Kill);
    later(after, [this] {
        world_.start(holder_id_);
        world_.set_drift(holder_id_, -conditions_.drift.value);
    });
}

void Model::deploy(const Occurrence& what) {
    const sim::SimTime asked = world_.now();
    if (!lease::releases_at_exit(setting_)) {
        if (!holder_lives()) return;
        touch();
        restart_holder(what.length);
        ++now_counted().counts.releases;
        released_ = asked;
        return;
    }
    world_.schedule_io(holder_id_, Duration{}, ++order_, [this, asked, what] {
        const bool had = holder_->release(what.length);
        if (!had) return;
        ++now_counted().counts.releases;
        released_ = asked;
    });
}

void Model::count(const Occurrence& what, Harm::Kind kind) {
    auto& happened = raw_.happened[static_cast<std::size_t>(kind)];
    if (happened.size() <= what.index) happened.resize(what.index + 1);
    ++happened[what.index];
}

/// Keeps a stop for as long as it may still cause a loss.
void Model::remember(const Occurrence& what, Harm::Kind kind) {
    count(what, kind);
    const sim::SimTime now = world_.now();
    const Duration kept = setting_.lease * 2 + setting_.expires_late;
    while (!stops_.empty() && stops_.front().until + kept < now) stops_.pop_front();
    stops_.push_back({now, now + what.length, kind, what.index});
}

// Notifications.

void Model::on_world_event(sim::SimTime, sim::ProcessId process, const sim::WorldEvent& event) {
    if (process != holder_id_ || !std::holds_alternative<sim::DeadlinePassed>(event)) return;
    touch();
    in_time_ = false;
    if (holds_ && !std::exchange(losing().stood_down, true)) ++now_counted().counts.stood_down;
}

void Model::on_expired(SessionId session, bool held) {
    if (!held || session != held_by_ || !world_.up(holder_id_)) return;
    if (!holds_ && !losing_) return;
    if (!std::exchange(losing().taken_over, true)) ++now_counted().counts.taken_over;
}

void Model::on_renewed(SessionId session, sim::SimTime sent) {
    for (auto& [number, shadow] : shadows_)
        if (shadow.session == session && sent <= shadow.crash)
            shadow.ends = service_->ends(session);
}

void Model::on_next_granted() {
    touch();
    next_has_ = true;
    next_since_ = world_.now();
    paused_then_ = pauses_ > 0;
    // A holder that closes its session itself has stopped writing before.
    if (!holds_ && world_.up(holder_id_) && losing_ && raw_.losses.back().taken_over)
        count_late_writes(gave_up_);
}

void Model::on_next_told() {
    touch();
    next_lives_ = true;
    const sim::SimTime now = world_.now();
    if (crashed_) raw_.crashes.push_back({*crashed_, now - *crashed_});
    if (released_) raw_.releases.push_back({*released_, now - *released_});
    crashed_.reset();
    released_.reset();
}

void Model::on_holds() {
    touch();
    holds_ = in_time_ = true;
    losing_ = false;
    next_has_ = next_lives_ = false;
    crashed_.reset();
    released_.reset();
    held_by_ = holder_->session();
    unsettle({});
}

void Model::on_lost(events::LossReason reason) {
    touch();
    Loss& loss = losing();
    if (reason == events::LossReason::DeadlinePassed && !std::exchange(loss.stood_down, true))
        ++now_counted().counts.stood_down;
    holds_ = in_time_ = false;
    gave_up_ = world_.now();
    if (next_has_) count_late_writes(gave_up_);
    const systems::System* system = lease::system_named(setting_.system);
    if (system == nullptr) return;
    if (system->deadline == systems::Deadline::FromNextRenewal && next_has_ && paused_then_) {
        count_unaware_work(setting_.deadline);
    } else if (reason == events::LossReason::DeadlinePassed) {
        const auto late = lease::notices_late(setting_, links_.one_way() * 2);
        unaware_until_ = late ? gave_up_ + *late : sim::SimTime::never();
    }
}

void Model::on_released() {
    touch();
    holds_ = in_time_ = false;
    losing_ = false;
}

void Model::on_renewal_sent() {
    ++now_counted().counts.renewals;
}

void Model::on_renewal_answered(LocalTime deadline) {
    if (unaware_until_ > touched_) {
        touch();
        // client-go's release trusts its cached record, and so it frees the next leader's lease.
        // That leader may then be replaced, and works on until its own deadline.
        if (setting_.release_on_cancel && world_.now() < unaware_until_ && next_has_ && losing_)
            count_unaware_work(setting_.deadline);
        unaware_until_ = {};
    }
    const LocalTime sent = deadline - setting_.believes_for();
    renewed_ = world_.now() - (world_.process(holder_id_).now() - sent);
}

// Counting.

bool Model::holder_lives() const {
    return holds_ && in_time_ && pauses_ == 0;
}

/// Adds the time since the last call to the counters. Call it before the state changes.
void Model::touch() {
    const sim::SimTime now = world_.now();
    const Duration passed = now - touched_;
    if (unaware_until_ > touched_ && next_has_ && losing_ && raw_.losses.back().taken_over)
        count_unaware_work(std::min(now, unaware_until_) - touched_);
    touched_ = now;
    if (!holder_lives() && !next_lives_) now_counted().without_holder += passed;
    if (!holds_ || !next_has_) return;
    now_counted().double_belief += passed;
    if (losing_) raw_.losses.back().double_belief += passed;
}

/// Returns the loss that is in progress, or begins a new one. A new loss is attributed to the
/// longest stop since the last renewal that was answered.
Loss& Model::losing() {
    if (std::exchange(losing_, true)) return raw_.losses.back();
    Loss loss;
    loss.at = world_.now();
    Duration longest{};
    for (const Stop& stop : stops_) {
        const Duration overlap = std::min(stop.until, world_.now()) - std::max(stop.from, renewed_);
        if (overlap <= longest) continue;
        longest = overlap;
        loss.kind = stop.kind;
        loss.index = stop.index;
        loss.length = stop.until - stop.from;
    }
    // If even the longest stop is shorter than a tenth of the deadline, the cause is a slow answer.
    if (longest < setting_.stops_working_after() / 10) {
        loss.kind = Harm::Kind::RoundTrip;
        loss.index = 0;
        loss.length = links_.one_way() * 2;
    }
    ++now_counted().counts.losses;
    raw_.losses.push_back(loss);
    return raw_.losses.back();
}

/// Counts work beside the next holder that a known system's library allows, although the simulated
/// client has stopped.
void Model::count_unaware_work(Duration span) {
    const auto writes = static_cast<std::uint64_t>(span.ns / conditions_.work.ns);
    now_counted().double_belief += span;
    now_counted().counts.refused_writes += writes;
    raw_.losses.back().double_belief += span;
    raw_.losses.back().refused_writes += writes;
}

/// Counts the writes that arrive after another client got the lock. `told` is when the holder
/// learned of its loss. If the holder learned of its loss too late, the write that it was working
/// on arrives late. If it was not paused, it made more late writes until then. If the holder
/// learned in time, only a write that it had already begun may arrive late.
void Model::count_late_writes(sim::SimTime told) {
    const std::int64_t work = conditions_.work.ns;
    std::uint64_t late = 0;
    if (told >= next_since_) {
        late = 1;
        if (!paused_then_) late += static_cast<std::uint64_t>((told - next_since_).ns / work);
    } else {
        const std::uint64_t luck = world_.luck(hash_name("write"), raw_.losses.size(), 0, 0);
        const auto begun = static_cast<std::int64_t>(luck % static_cast<std::uint64_t>(work));
        late = told + Duration{begun} > next_since_ ? 1 : 0;
    }
    now_counted().counts.refused_writes += late;
    raw_.losses.back().refused_writes += late;
}

}  // namespace lockstep::advisor
