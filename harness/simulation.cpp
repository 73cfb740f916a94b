#include "harness/simulation.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "harness/checks/group_properties.hpp"
#include "harness/checks/node_properties.hpp"
#include "harness/checks/run_excuses.hpp"
#include "harness/checks/time_limits.hpp"
#include "harness/observers.hpp"
#include "harness/result/probes.hpp"
#include "harness/result/run_log.hpp"
#include "harness/services.hpp"
#include "harness/services/bound_rafts.hpp"
#include "harness/services/built_in.hpp"
#include "harness/workers/own_worker.hpp"
#include "properties/facts/decide.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/facts/hindrances.hpp"
#include "scenarios/format/call_times.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/plan/age.hpp"
#include "scenarios/services/raft/operator.hpp"
#include "scenarios/workloads/client_program.hpp"
#include "scenarios/world/mailer_program.hpp"
#include "scenarios/world/resource_program.hpp"
#include "scenarios/world/service_abilities.hpp"
#include "sim/disk.hpp"
#include "sim/network.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace lockstep::kinds {
const ViolationKind operation_not_finished{Live4, "operation-not-finished"};
}  // namespace lockstep::kinds

namespace lockstep::harness {
namespace {

// Order numbers for control steps at the same instant. The fault injector uses a different range.
constexpr std::uint64_t heal_order = 1'000'000'000;
constexpr std::uint64_t healed_order = heal_order + 1;

/// How often to check whether the network has settled after the faults ended.
constexpr Duration settle_step = milliseconds(50);

/// The messages of the idle service are counted in the last second of the workers' longest turn.
/// Hardly any worker is still busy then.
constexpr Duration idle_second = seconds(1);

sim::Limits limits_of(const RunOptions& options) {
    sim::Limits limits;
    if (options.step_limit > 0) limits.steps = options.step_limit;
    return limits;
}

class ServiceRoles final : public sim::RoleResolver {
public:
    explicit ServiceRoles(const world::Service& service) : service_(service) {}
    std::optional<sim::ProcessId> resolve(std::string_view role) const override {
        return service_.who_is(role);
    }

private:
    const world::Service& service_;
};

resource::Kind kind_of(scenario::ResourceKind kind) {
    switch (kind) {
        case scenario::ResourceKind::Store:
            return resource::Kind::Store;
        case scenario::ResourceKind::Endpoint:
        case scenario::ResourceKind::Mailer:
            return resource::Kind::Endpoint;
        case scenario::ResourceKind::Row:
            return resource::Kind::Row;
    }
    LOCKSTEP_ASSERT(false, "resource {}", static_cast<int>(kind));
}

/// Database rows and endpoints check no tokens, whatever `resource.fencing` says.
properties::FencingMode mode_of(const scenario::Resolved& settings) {
    if (settings.resource != scenario::ResourceKind::Store)
        return properties::FencingMode::Conditional;
    switch (settings.fencing) {
        case resource::Fencing::Fenced:
            return properties::FencingMode::Fenced;
        case resource::Fencing::WriteOnly:
            return properties::FencingMode::WriteOnly;
        case resource::Fencing::None:
            return properties::FencingMode::None;
    }
    LOCKSTEP_ASSERT(false, "fencing {}", static_cast<int>(settings.fencing));
}

/// Returns the probe client, which is the last of all processes. Returns no process if the run's
/// budget is not recoverable.
sim::ProcessId probe_of(const scenario::Resolved& settings) {
    if (!settings.recoverable) return {};
    return sim::ProcessId(static_cast<std::uint32_t>(
        settings.servers.size() + settings.clients.size() + settings.resources.size() +
        settings.rude_clients.size() + (settings.operations.empty() ? 1 : 2)));
}

std::optional<std::uint32_t> trigger_number(const std::string& service, sim::Trigger::On on,
                                            std::string_view name) {
    switch (on) {
        case sim::Trigger::On::Event:
            if (const std::size_t kind = events::kind_of(name); kind < events::event_kinds)
                return static_cast<std::uint32_t>(kind);
            return std::nullopt;
        case sim::Trigger::On::Point:
            return scenario::point_number(name);
        case sim::Trigger::On::Message:
            if (const ServiceEntry* entry = find_service(service))
                if (const auto kind = message_kind(*entry, name); kind != 0) return kind;
            return std::nullopt;
        case sim::Trigger::On::Disk: {
            const auto& all = scenario::disk_operations;
            const auto found = std::ranges::find(all, name);
            if (found == all.end()) return std::nullopt;
            return static_cast<std::uint32_t>(found - all.begin());
        }
    }
    LOCKSTEP_ASSERT(false, "trigger {}", static_cast<int>(on));
}

bool suspends_holds(const world::Service& service) {
    const auto* grace = dynamic_cast<const world::GracePeriods*>(&service);
    return grace != nullptr && grace->suspends_holds();
}

sim::FaultInjector::Groups groups_of(const scenario::Resolved& settings) {
    sim::FaultInjector::Groups groups;
    for (std::size_t z = 0; z < settings.zones.size(); ++z)
        groups.emplace(fmt::format("zone-{}", z + 1), settings.zones[z]);
    return groups;
}

}  // namespace

Simulation::Simulation(scenario::Resolved settings, const RunOptions& options)
    : settings_(std::move(settings)),
      options_(options),
      stacks_(sim::StackPool::usual_size,
              settings_.workload.worker.empty() ? 1 : sim::StackPool::wide_guard),
      world_(settings_.seed, stacks_, recorder_, limits_of(options)),
      clock_(world_, options_),
      marks_(settings_.servers.size(), probe_of(settings_), settings_.ttl) {
    recorder_.attach(world_);
    for (const Reseed& reseed : options_.reseeds) world_.reseed_from(reseed.when, reseed.salt);
    const bool codec = options_.wire_codec < 0 ? settings_.wire_codec : options_.wire_codec > 0;
    world_.set_wire_codec(codec);
    world_.set_timer_resolution(settings_.timer_resolution);
    world_.keep_checkpoints(options_.checkpoints);
    service_ = make_service(settings_, recorder_);
    const world::ServiceTraits& traits = rules_of(settings_.service).traits;
    if (traits.runs_core) ledger().follow(properties::core_design());
    roles_ = std::make_unique<ServiceRoles>(*service_);
    if (!settings_.workload.worker.empty()) {
        const OwnWorker* worker = own_worker(settings_.workload.worker);
        LOCKSTEP_ASSERT(worker != nullptr, "worker={}", settings_.workload.worker);
        application_ = worker->begin(settings_, world_, recorder_);
    }
    add_processes();
    set_links();
    injector_ = std::make_unique<sim::FaultInjector>(
        world_, settings_.plan, settings_.drift_bound, *roles_,
        [this](sim::Trigger::On on, std::string_view name) {
            return trigger_number(settings_.service, on, name);
        },
        groups_of(settings_));
    if (settings_.is_fleet()) injector_->spare_unused_links();
    injector_->choose_targets(options_.choose_target);
    add_probe();
    worker_feed_ = std::make_unique<WorkerFeed>();
    properties_ = std::make_unique<GroupProperties>(setup(), settings_, ledger());
    triggers_ = std::make_unique<Triggers>(*injector_);
    state_feed_ = std::make_unique<StateFeed>(state_);
    recorder_.add(*state_feed_);
    if (settings_.sessions > 1) recorder_.add(*worker_feed_);
    recorder_.add(*service_);
    if (!traits.reports_sessions) {
        deadlines_ = std::make_unique<Deadlines>(world_, recorder_, settings_.usable_ttl());
        recorder_.add(*deadlines_);
    }
    recorder_.add(*properties_);
    if (auto* source = dynamic_cast<properties::EvidenceSource*>(service_.get())) {
        node_properties_ = std::make_unique<NodeProperties>(setup(), settings_, world_, recorder_);
        source->give_evidence_to(*node_properties_);
        recorder_.add(*node_properties_);
    }
    recorder_.add(marks_);
    state_.add(marks_);
    if (options_.keep_log) {
        log_ = std::make_unique<RunLog>(world_, options_.of_messages);
        recorder_.add(*log_);
        recorder_.keep_notes(true);
    }
    if (options_.observer != nullptr) recorder_.add(*options_.observer);
    if (!settings_.plan.empty()) recorder_.add(*triggers_);
    world_.trace_messages((options_.keep_log && options_.keep_messages) || options_.observe_io ||
                          injector_->wants_messages());
    world_.trace_disks(options_.observe_io || injector_->wants_disks());
}

Simulation::~Simulation() = default;

void Simulation::add_processes() {
    world_.network().set_default(settings_.client_link);
    for (std::size_t i = 0; i < settings_.servers.size(); ++i)
        world_.add_process(settings_.servers[i], sim::ProcessKind::Server,
                           [this, i](sim::Process& p) { return service_->make_server(p, i); });
    clients_.locks = [this](sim::Process& p, world::ClientSlot slot) {
        return service_->make_client(p, slot);
    };
    clients_.workloads = [this] {
        return application_ ? application_->make_worker()
                            : workloads::make(settings_.workload.kind);
    };
    clients_.sessions = settings_.sessions;
    clients_.mistake = settings_.workload.mistake;
    for (const auto& name : settings_.clients)
        world_.add_process(name, sim::ProcessKind::Client, [this](sim::Process& p) {
            return std::make_unique<workloads::ClientProgram>(p, recorder_, clients_, settings_,
                                                              guarded_, stopping_);
        });
    world::ResourceProgram::Settings resource{kind_of(settings_.resource), settings_.fencing};
    if (settings_.mixed_settings) resource.file_bytes = 1'024;
    resource.audited = settings_.audits;
    for (const auto& name : settings_.resources)
        guarded_.push_back(world_.add_process(
            name, sim::ProcessKind::Resource,
            [this, resource](sim::Process& p) -> std::unique_ptr<sim::Program> {
                if (application_) return application_->make_store();
                if (settings_.resource == scenario::ResourceKind::Mailer)
                    return std::make_unique<world::MailerProgram>(recorder_);
                return std::make_unique<world::ResourceProgram>(p, recorder_, resource);
            }));
    for (const auto& name : settings_.rude_clients)
        world_.add_process(name, sim::ProcessKind::Client, [this](sim::Process& p) {
            return service_->make_rude_client(p, stopping_);
        });
    if (settings_.operations.empty()) return;
    operator_ = std::make_unique<services::Operator>(
        settings_, world_, recorder_, dynamic_cast<services::Deployment&>(*service_));
    world_.add_process("operator", sim::ProcessKind::Client,
                       [this](sim::Process&) { return operator_->make_program(); });
}

void Simulation::set_links() {
    const auto servers = static_cast<std::uint32_t>(settings_.servers.size());
    for (std::uint32_t from = 1; from <= servers; ++from)
        for (std::uint32_t to = 1; to <= servers; ++to)
            if (from != to)
                world_.network().set_model(sim::ProcessId(from), sim::ProcessId(to),
                                           settings_.server_link);
    for (std::uint32_t p = 1; p <= world_.processes(); ++p)
        world_.process(sim::ProcessId(p)).disk().set_model(settings_.disk);
    for (std::uint32_t p = 1; p <= servers; ++p)
        world_.process(sim::ProcessId(p)).set_message_cost(settings_.message_cost);
    world_.set_uptimes(std::bind_front(&scenario::Age::uptime, scenario::Age(settings_)));
}

/// Adds the probe client. Call this after the injector has counted the processes, so that no fault
/// hits the probe.
void Simulation::add_probe() {
    if (!settings_.recoverable) return;
    prober_ = clients_;
    prober_.workloads = [] { return workloads::make_probe(); };
    prober_.sessions = 1;
    prober_.mistake = scenario::Mistake::None;
    world_.add_process("probe", sim::ProcessKind::Client, [this](sim::Process& p) {
        return std::make_unique<workloads::ClientProgram>(p, recorder_, prober_, settings_,
                                                          guarded_, stopping_);
    });
}

properties::Setup Simulation::setup() const {
    const world::ServiceRules& rules = rules_of(settings_.service);
    const world::TimeLimits limits = rules.time_limits(settings_);
    properties::Setup setup;
    for (std::uint32_t p = 1; p <= world_.processes(); ++p) {
        const auto& process = world_.process(sim::ProcessId(p));
        setup.roster.push_back({sim::ProcessId(p), process.kind(), process.name()});
    }
    setup.workers = &worker_feed_->ids;
    setup.locks = settings_.locks;
    for (std::size_t i = 0; i < guarded_.size(); ++i)
        setup.guards.push_back({guarded_[i], LockId(static_cast<std::uint32_t>(i + 1))});
    setup.points.assign(scenario::point_names.begin(), scenario::point_names.end());
    setup.ttl = settings_.ttl;
    setup.drift_bound = settings_.drift_bound;
    setup.margin = settings_.margin;
    setup.renew_every = settings_.renew_every;
    setup.election_timeout_min = settings_.election_min;
    setup.election_timeout_max = settings_.election_max + settings_.timer_resolution;
    setup.timer_tick = settings_.timer_resolution;
    setup.snapshot_every = settings_.snapshot_every;
    setup.heartbeat = settings_.heartbeat;
    setup.slack = slack_of(settings_);
    setup.fencing = mode_of(settings_);
    setup.has_tokens = settings_.has_tokens;
    setup.recoverable = settings_.recoverable;
    setup.lock_delay = settings_.lock_delay;
    setup.recovery = settings_.recovery;
    setup.hold_max = settings_.hold_max;
    setup.must_survive = settings_.workload.protects_holders();
    setup.no_interruptions = settings_.workload.no_interruptions;
    setup.suspends_holds =
        suspends_holds(*service_) ||
        (is_own_service(settings_.service) && properties::core_design().has_suspended_holds());
    setup.served_within = settings_.workload.served_within.value_or(Duration::max());
    setup.checkpoint_every = settings_.checkpoint_every.value_or(Duration{});
    setup.probe = probe_of(settings_);
    const auto is_regular = [](const sim::LinkModel& link) {
        return link.loss_ppm == 0 && link.delay.tail_ppm == 0;
    };
    if (is_regular(settings_.server_link) && is_regular(settings_.client_link))
        setup.request_time = limits.request;
    setup.longest_outage = limits.outage;
    const world::ServiceFace& face = find_service(settings_.service)->face;
    setup.judges_ends = face.reports_grants;
    setup.shares_leases = face.has_sessions;
    setup.tail_entries = settings_.raft.tail_entries;
    setup.large_table = settings_.raft.large_table;
    setup.leaders_make_way = bound_raft(settings_.service) == nullptr;
    setup.client_delay = limits.notice;
    setup.vote_time = scenario::CallTimes(settings_).round();
    setup.call_time = scenario::CallTimes(settings_).slow_call();
    setup.entry_bytes_time = (settings_.server_link.per_kib + settings_.disk.per_kib) / 8;
    // A follower refuses an append that has overtaken another. Its repeat may wait for a heartbeat.
    const Duration overtaken =
        settings_.server_link.mode == sim::LinkMode::Datagram ? setup.heartbeat : Duration();
    setup.entry_time =
        ((settings_.server_link.delay.max + settings_.disk.sync_max) * 2 + overtaken +
         settings_.longest_queue()) /
            static_cast<std::int64_t>(std::max<std::uint64_t>(1, settings_.raft.append_entries)) +
        setup.entry_bytes_time;
    const auto duplicates = [](const sim::LinkModel& link) {
        return Ppm{link.mode == sim::LinkMode::Datagram ? link.duplicate_ppm : 0};
    };
    setup.duplicate_requests = duplicates(settings_.client_link);
    setup.duplicate_messages =
        std::max(duplicates(settings_.server_link), duplicates(settings_.client_link));
    rules.adjust(setup, settings_);
    return setup;
}

void Simulation::start_all() {
    for (std::uint32_t p = 1; p <= world_.processes(); ++p)
        if (sim::ProcessId(p) != probe_of(settings_)) world_.start(sim::ProcessId(p));
}

void Simulation::run() {
    std::optional<ProbeListener> probes;
    if (log_) probes.emplace(std::bind_front(&RunLog::on_probe, log_.get()));
    start_all();
    injector_->arm();
    world_.at(sim::SimTime{settings_.faults_for.ns}, heal_order, [this] { heal(); });
    if (!advance(sim::SimTime{settings_.faults_for.ns})) return;
    if (!settle()) return;
    if (healed_ && !recover()) return;
    if (!restart_servers()) return;
    properties_->finish(world_.now());
    if (node_properties_) node_properties_->finish();
}

/// The quiet period after healing, and the end of the work.
bool Simulation::recover() {
    if (!advance(world_.now() + settings_.quiet)) return false;
    while (application_ && application_->wants_more_time())
        if (!advance(world_.now() + seconds(1))) return false;
    // Workers finish their current work and release their locks.
    stopping_ = true;
    world_.emit(sim::ProcessId(), sim::Stopping{});
    return wind_down();
}

/// Waits until the run has healed. If hiccups leave the service too little time for that, the run
/// never heals, and its recovery is not exercised. Returns false if the run is over.
bool Simulation::settle() {
    // Start the timeout no earlier than `settles_`, when the last delayed message or disk sync
    // completes. A fault can delay either for longer than any fixed timeout.
    const sim::SimTime from = std::max(world_.now(), settles_);
    const Duration limit = longest_settling();
    while (!healed_) {
        if (world_.now() >= from + limit) {
            unsettled_ = world_.now() >= properties_->hindrances().after(from, limit);
            if (unsettled_ || world_.now() >= from + limit * 4) return !unsettled_;
        }
        if (!advance(world_.now() + settle_step)) return false;
    }
    return true;
}

/// Lets the workers finish. After Lockstep's own workers, it also examines the idle service.
bool Simulation::wind_down() {
    if (application_) {
        while (!application_->wind_down())
            if (!advance(world_.now() + seconds(1))) return false;
        return true;
    }
    return advance(world_.now() + std::max(settings_.longest_turn() - idle_second, idle_second)) &&
           count_idle_messages() && (!settings_.recoverable || probe());
}

/// At the end of the run, cuts the power of every server and starts it again. So each run shows
/// what the disks really contain. Skipped for services that report nothing about their disks.
bool Simulation::restart_servers() {
    const ServiceEntry* service = find_service(settings_.service);
    if (service == nullptr || !has_evidence(*service, properties::PropertyId::Raft7)) return true;
    // Every run has these power cuts. A mark that they reached could never be missing.
    final_marks_ = count_marks();
    for (std::uint32_t p = 1; p <= settings_.servers.size(); ++p) {
        if (!world_.up(sim::ProcessId(p))) continue;
        world_.crash(sim::ProcessId(p), sim::CrashKind::Power);
        world_.start(sim::ProcessId(p));
    }
    // A server is back after two syncs: one of the file and one of the directory.
    return advance(world_.now() + settings_.disk.sync_max * 4);
}

/// Counts the messages of one second. The workers have stopped by now, so the service itself sends
/// these messages.
bool Simulation::count_idle_messages() {
    if (!settings_.recoverable) return advance(world_.now() + idle_second);
    const auto count = [this] {
        const sim::Network& network = world_.network();
        world_.emit(sim::ProcessId(), sim::MessagesCounted{network.sent(), network.in_flight()});
    };
    count();
    if (!advance(world_.now() + idle_second)) return false;
    count();
    return true;
}

/// Starts a new client that acquires every lock in turn. Waits until it has all locks, or until the
/// longest permitted time has passed.
bool Simulation::probe() {
    const auto locks = static_cast<std::int64_t>(settings_.locks.size());
    const Duration patience = settings_.longest_wait() + slack_of(settings_) * locks;
    const sim::SimTime began = world_.now();
    // Hiccups give the client more time, but even the worst network must not keep the run going.
    const auto give_up = [&] {
        return std::min(properties_->hindrances().after(began, patience), began + patience * 4);
    };
    world_.emit(sim::ProcessId(), sim::Probing{});
    world_.start(probe_of(settings_));
    while (world_.now() < give_up() && !marks_.probed_all(settings_.locks.size()))
        if (!advance(world_.now() + settle_step)) return false;
    return true;
}

/// Upper bound for the time until the network settles. Within this time, every connection has had
/// many chances to recover or to time out.
Duration Simulation::longest_settling() const {
    const auto changes = static_cast<std::int64_t>(settings_.operations.size() * settings_.shards);
    return seconds(60) + settings_.client_link.connection_timeout * 20 +
           settings_.live1_bound() * changes;
}

/// True if the run must still wait for the simulated operator, for example to finish adding a
/// server. The run does not wait if disks have lost data, or if the cluster is restored from a
/// backup.
bool Simulation::operator_works() const {
    return operator_ && operator_->unfinished() != nullptr && settings_.recoverable &&
           marks_.count(Mark::DiskDishonest) == 0 && !restores(settings_);
}

void Simulation::heal() {
    injector_->heal();
    settles_ = std::max(world_.network().latest_arrival(), injector_->disks_clear_at());
    declare_healed();
}

void Simulation::declare_healed() {
    if (injector_->quiet() && !operator_works() && world_.network().drained() &&
        world_.now() >= settles_) {
        world_.emit(sim::ProcessId(), sim::Healed{});
        healed_ = true;
        return;
    }
    world_.at(world_.now() + settle_step, healed_order, [this] { declare_healed(); });
}

// Collects the results of a run that has ended or was stopped early.
namespace {

/// True if the run's settings may be too tight for the limit that was missed.
bool is_in_doubt(const properties::ViolationKind& missed, const properties::Stamp& stamp,
                 const properties::Ledger& ledger) {
    properties::Violation violation{
        missed.property, stamp.at, stamp.ordinal, "", std::nullopt, std::string(missed.name)};
    find_excuse(violation, ledger.excuses());
    return !why_not_judged(missed.property, ledger.excuses()) && leniency(violation) == 1;
}

/// Returns "" if a server has time for all requests at once, and for its heartbeats and renewals.
std::string about_overload(const scenario::Resolved& settings) {
    if (settings.longest_queue() <= std::min(settings.heartbeat, settings.renew_every) / 4)
        return "";
    return fmt::format(
        "; the servers may be overloaded, because each message takes {} of a processor. Lower "
        "cluster.message_cost, or use fewer clients",
        sim::to_string(settings.message_cost));
}

}  // namespace

std::vector<MarkCount> Simulation::count_marks() const {
    const auto* own = dynamic_cast<const services::Deployment*>(service_.get());
    std::vector<MarkCount> counts;
    counts.reserve(mark_count);
    for (std::size_t i = 0; i < mark_count; ++i) {
        const auto mark = static_cast<Mark>(i);
        const std::uint64_t unreported = own != nullptr ? own->reached(to_string(mark)) : 0;
        counts.push_back({std::string(to_string(mark)), marks_.count(mark) + unreported});
    }
    return counts;
}

std::vector<LoggedEvent> Simulation::take_log() {
    return log_ ? std::exchange(log_->events, {}) : std::vector<LoggedEvent>();
}

void Simulation::report(Outcome& outcome, bool may_have_tied) const {
    outcome.digest = world_.digest();
    outcome.steps = world_.steps();
    outcome.events = recorder_.events();
    outcome.messages = world_.network().sent();
    clock_.report(outcome);
    if (clock_.is_overloaded()) outcome.end_detail += about_overload(settings_);
    const auto* judge = dynamic_cast<const SelfCheckingService*>(service_.get());
    add_excuses(may_have_tied);
    if (unsettled_) {
        const std::string missed = fmt::format(
            "{} {} s after all faults had ended",
            operator_works()
                ? "the operator could not " + label(*operator_->unfinished()) + " within"
                : "the network had not settled",
            longest_settling().ns / 1'000'000'000);
        const properties::Stamp now{world_.now(), {}, recorder_.events()};
        // A change of members needs a leader, like all other progress.
        if (operator_works() && is_in_doubt(kinds::operation_not_finished, now, ledger())) {
            properties::LedgerPage& page =
                ledger().open({.assumes_nothing = true, .comes_last = true});
            page.checked(properties::PropertyId::Live4);
            page.violated(kinds::operation_not_finished, now, [&] { return missed; });
        } else {
            outcome.end = End::Stuck;
            outcome.end_detail = missed + about_overload(settings_);
            if (judge != nullptr && operator_works())
                outcome.end_detail += std::string(before_standstill) + judge->tell_standstill();
        }
    }
    outcome.marks = final_marks_.empty() ? count_marks() : final_marks_;
    for (std::size_t i = 0; i < sim::fault_kinds; ++i) {
        const auto& tally = injector_->tally()[i];
        if (tally.planned == 0) continue;
        outcome.faults.push_back({std::string(sim::to_string(static_cast<sim::FaultKind>(i))),
                                  tally.planned, tally.started, tally.missed});
    }
    for (const auto& [role, hits] : injector_->hits_by_role())
        outcome.roles.push_back({role, hits});
    outcome.triggers = {injector_->triggers().waited, injector_->triggers().met};
    outcome.checkpoints = world_.checkpoints();
    if (log_) outcome.probes = log_->probes;
    outcome.of_messages = options_.of_messages;
    report_names(world_, settings_, outcome);
    if (application_) application_->report(outcome);
}

void Simulation::add_excuses(bool may_have_tied) const {
    properties_->close();
    if (node_properties_) node_properties_->close();
    for (const properties::Excuse& excuse : excuses_of(settings_, may_have_tied))
        // The application judges some properties that do not apply to its service.
        if (!application_ || !excuse.only || !application_->has_checked(*excuse.only))
            ledger().excuse(excuse);
    if (const auto* judge = dynamic_cast<const SelfCheckingService*>(service_.get()))
        judge->add_excuses(ledger());
}

void Simulation::give_verdicts(Outcome& outcome) const {
    outcome.reports = decide(ledger(), {settings_.expected_violations, outcome.end == End::Stuck,
                                        options_.is_known_difference});
    if (application_) application_->name_locks(outcome);
}

}  // namespace lockstep::harness
