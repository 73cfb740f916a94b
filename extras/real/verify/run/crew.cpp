#include "extras/real/verify/run/crew.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/drivers/shell.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace lockstep::real::verify {
namespace {

using enum Happening::Kind;
using State = Crew::Program::State;

/// Each further failure triples this, because each start costs processor time.
constexpr Duration first_rest = seconds(1);
constexpr std::size_t most_triples = 10;
/// In a serial run, a new start comes at once, so that it can overtake the other programs.
constexpr Duration rest_in_serial_run = milliseconds(1);
/// From SIGTERM to the kill, as in Kubernetes.
constexpr Duration grace_period = seconds(30);
/// A program that fails again and again is told of only so often.
constexpr std::size_t failures_told = 2;

std::string fault_text(const Traffic::Hit& hit) {
    const RequestFault& fault = hit.fault;
    const std::string length = length_text(fault.lasts);
    const std::string reply = hit.request.empty() ? "a message from the server" : "that reply";
    const std::string before =
        hit.connection == 0 ? "just before " + hit.request : "just before it sends " + hit.request;
    switch (fault.kind) {
        case FaultKind::LostReply:
            return reply + " is lost, and the connection breaks";
        case FaultKind::LostRequest:
            return hit.request + " is lost, and the connection breaks";
        case FaultKind::Late:
            return fmt::format("{} is held up for {}", hit.request, length);
        case FaultKind::KillBefore:
            return "is killed " + before;
        case FaultKind::Kill:
        case FaultKind::Replace:
            return hit.connection == 0  ? "is killed"
                   : fault.is_at_send() ? "is killed after sending " + hit.request
                                        : "is killed before it gets " + reply;
        case FaultKind::Overlap:
            return fmt::format("the server takes {} longer for {}", length, hit.request);
        default:
            return fmt::format("is paused for {}{}", length,
                               fault.is_at_send() ? ", " + before : "");
    }
}

}  // namespace

Crew::Crew(Site& site) : site_(site) {
    for (std::size_t number = 0; number < site.episode.clients; ++number) {
        Program& program = programs_.emplace_back(site, turnstile_, number);
        if (site.application.is_service(number)) program.starts_at = Duration();
    }
    site.observed.struck_at.resize(site.episode.choices.faults.size());
}

void Crew::listen() {
    for (std::size_t number = 0; number < programs_.size(); ++number) {
        site_.nodes.push_back(site_.engine.client_node(number));
        world().set_tap(site_.nodes.back(), &programs_[number].traffic);
    }
    set_wrong_clocks();
}

void Crew::set_wrong_clocks() {
    const std::vector<RequestFault>& faults = site_.episode.choices.faults;
    for (std::size_t i = 0; i < faults.size(); ++i) {
        const RequestFault& fault = faults[i];
        if (!is_skew(fault.kind)) continue;
        const bool is_ahead = fault.kind == FaultKind::ClockAhead;
        world().step_wall_clock(site_.nodes.at(fault.program),
                                is_ahead ? fault.lasts : -fault.lasts);
        site_.tell({FaultBegins,
                    {},
                    site_.name_of(fault.program),
                    fmt::format("its wall clock is {} {}", length_text(fault.lasts),
                                is_ahead ? "ahead" : "behind")});
        site_.observed.struck_at.at(i) = site_.now();
        was_struck_ = programs_[fault.program].is_touched = true;
    }
}

void Crew::replace_machine(std::size_t number) {
    const std::string& name = site_.name_of(number);
    const std::string host = name + std::to_string(++programs_[number].machines);
    const std::filesystem::path temporary = site_.engine.folder() / name / "tmp";
    world().set_host_name(site_.nodes[number], host);
    site_.put_away(temporary);
    std::filesystem::create_directories(temporary);
    std::filesystem::permissions(temporary,
                                 std::filesystem::perms::all | std::filesystem::perms::sticky_bit);
    site_.tell({FaultEnds,
                {},
                name,
                fmt::format("comes back on the new host {}, with an empty $TMPDIR", host)});
}

void Crew::act() {
    for (std::size_t number = 0; number < programs_.size(); ++number) {
        read_output(number);
        for (const Traffic::Hit& hit : std::exchange(programs_[number].traffic.hits, {}))
            if (hit.fault.delay > Duration())
                lasting_.push_back({hit, site_.now() + hit.fault.delay, false});
            else
                begin(hit);
    }
    for (std::size_t i = 0; i < lasting_.size();) {
        // Waiting for the end of an outage that nobody feels would only let data expire.
        if (is_outage(lasting_[i].hit.fault.kind) &&
            std::ranges::count(programs_, State::Ended, &Program::state) == std::ssize(programs_))
            lasting_[i].until = site_.now();
        if (lasting_[i].until > site_.now()) {
            ++i;
            continue;
        }
        const Lasting due = lasting_[i];
        lasting_.erase(lasting_.begin() + static_cast<std::ptrdiff_t>(i));
        if (due.has_begun) {
            end(due.hit);
        } else {
            site_.observed.struck_at.at(due.hit.index) = site_.now();
            begin(due.hit);
        }
    }
    outages_.act();
    if (server_faults_.act()) forget();
    start_workers_when_due();
    for (std::size_t number = 0; number < programs_.size(); ++number) supervise(number);
    turnstile_.act();
    for (std::size_t number = 0; number < programs_.size(); ++number)
        world().set_paused(site_.nodes[number],
                           programs_[number].pauses > 0 || turnstile_.holds_machine(number));
}

void Crew::read_output(std::size_t number) {
    Program& program = programs_[number];
    if (program.process.output)
        program.output.read(*program.process.output, program.failures >= failures_told);
}

bool Crew::listens(std::size_t program) const {
    return world().is_listening(site_.nodes[program], site_.application.service_port);
}

bool Crew::is_service_ready() const {
    for (std::size_t number = site_.application.workers(); number < programs_.size(); ++number)
        if (!listens(number)) return false;
    return true;
}

/// As a load balancer would, the workers do without a copy that a fault has stopped.
void Crew::start_workers_when_due() {
    if (have_workers_begun_) return;
    const std::size_t workers = std::min(site_.application.workers(), programs_.size());
    bool is_any_ready = workers == programs_.size();
    bool is_any_coming = false;
    for (std::size_t number = workers; number < programs_.size(); ++number) {
        is_any_ready = is_any_ready || listens(number);
        is_any_coming = is_any_coming || (!listens(number) && !programs_[number].is_touched);
    }
    if ((!is_any_ready || is_any_coming) && site_.now() < longest_start_of_service) return;
    have_workers_begun_ = true;
    const std::vector<Duration>& starts = site_.episode.starts;
    for (std::size_t number = 0; number < workers; ++number) {
        const Duration delay = number < starts.size() ? starts[number] : Duration();
        if (site_.episode.has_one_copy && number % site_.application.copies > 0)
            programs_[number].state = State::Ended;
        else
            programs_[number].starts_at = site_.now() + delay;
    }
}

void Crew::start(std::size_t number) {
    Program& program = programs_[number];
    const std::vector<Duration>& starts = site_.episode.starts;
    const bool is_late = number < starts.size() && starts[number] > Duration();
    if (program.has_started ? program.failures <= failures_told : is_late)
        site_.tell(
            {Life, {}, site_.name_of(number), program.has_started ? "starts again" : "starts"});
    if (!std::exchange(program.has_started, true)) last_change_ = site_.now();
    if (std::exchange(program.is_deployed, false)) forget();
    program.state = State::Running;
    program.behind_shell.clear();
    program.has_lost_shell = false;
    program.has_met_outage = outages_.have(number);
    program.traffic.on_start();
    program.output.on_start();
    site_.engine.transcript().forget(site_.name_of(number));
    program.process = site_.start(site_.application.command_of(number), number);
}

void Crew::terminate(std::size_t number) {
    Program& program = programs_[number];
    if (program.state != State::Running || program.killed_at) return;
    program.killed_at = site_.now() + grace_period;
    const sandbox::Pid first = program.process.id;
    if (world().command_of(first).front() == in_shell("").command.front())
        for (const sandbox::Pid process : world().family_of(first))
            if (world().parent_of(process) == first) program.behind_shell.push_back(process);
    world().signal(first, SIGTERM);
}

/// Returns nothing while it runs. If SIGTERM has ended only Lockstep's shell, the user's command
/// gets it next. That command then decides when its own children end, as in a container.
std::optional<int> Crew::status_of(Program& program) {
    std::optional<int> status = world().status_of(program.process.id);
    if (status != SIGTERM) return status;
    const bool is_news = !std::exchange(program.has_lost_shell, true);
    for (const sandbox::Pid process : program.behind_shell) {
        if (is_news) world().signal(process, SIGTERM);
        if (status) status = world().status_of(process);
    }
    return status;
}

void Crew::supervise(std::size_t number) {
    Program& program = programs_[number];
    if (site_.episode.choices.others_follow && server_faults_.has_struck() && have_workers_begun_ &&
        !program.has_started)
        program.starts_at = server_faults_.do_servers_work() ? site_.now() : Duration::max();
    if (program.state == State::Down && is_stopping_) program.state = State::Ended;
    if (program.state == State::Down && program.starts_at <= site_.now()) start(number);
    if (program.state != State::Running) return;
    if (is_stopping_ && site_.application.is_service(number) && have_workers_ended())
        terminate(number);
    if (program.killed_at && *program.killed_at <= site_.now()) {
        if (program.is_deployed)
            site_.tell({FaultEnds, {}, site_.name_of(number), "still runs, and is killed"});
        world().kill(site_.nodes[number]);
    }
    const std::optional<int> status = status_of(program);
    if (!status) return;
    const std::vector<sandbox::Pid> leftovers = world().family_of(program.process.id);
    if (!program.leftovers_end) {
        program.leftovers_end = site_.now() + grace_period;
        for (const sandbox::Pid process : leftovers) world().signal(process, SIGTERM);
    }
    if (!leftovers.empty() && site_.now() < *program.leftovers_end) return;
    if (!leftovers.empty()) world().kill(site_.nodes[number]);
    program.leftovers_end = program.killed_at = std::nullopt;
    turnstile_.drop_calls_of(number);
    read_output(number);
    on_exit(number, *status);
}

/// True if a fault has hit this program, or a program that it calls.
bool Crew::is_touched(std::size_t number) const {
    for (std::size_t other = 0; other < programs_.size(); ++other)
        if ((programs_[other].is_touched || turnstile_.has_delayed(other)) &&
            (other == number || programs_[number].traffic.has_called(other)))
            return true;
    return false;
}

void Crew::on_exit(std::size_t number, int status) {
    Program& program = programs_[number];
    const bool is_service = site_.application.is_service(number);
    // A daemon that gives up in an outage has not finished its work, whatever its exit code.
    const bool gives_up =
        program.has_met_outage && (site_.application.calm.endless >> number & 1U) != 0;
    const bool has_failed =
        !is_stopping_ && !program.is_deployed && (status != 0 || is_service || gives_up);
    const Duration usual_rest = site_.episode.choices.is_serial ? rest_in_serial_run : first_rest;
    program.last_failure = has_failed ? ending_text(status) : "";
    program.state = has_failed || program.is_deployed ? State::Down : State::Ended;
    program.starts_at = site_.now() + usual_rest;
    if (program.is_deployed)
        site_.tell({Life, {}, site_.name_of(number), "ends with " + ending_text(status)});
    if (!has_failed) {
        last_change_ = site_.now();
        return;
    }
    if (!is_touched(number) && !std::exchange(has_told_of_death_, true)) {
        const std::string words = joined(program.output.last_words(), "\n  ");
        site_.caveats.insert(fmt::format(
            "a {} failed with {} although no fault had touched it, and was started again.{} {}",
            is_service ? "service" : "worker", program.last_failure,
            std::ranges::any_of(programs_, &Program::is_touched) ? " Another program had a fault."
                                                                 : "",
            words.empty() ? "It printed nothing"
                          : "If that is a bug, add --fail-on TEXT. Its last words:\n  " + words));
    }
    Duration rest = first_rest;
    for (std::size_t i = 0; i < std::min(program.failures, most_triples); ++i) rest = rest * 3;
    if (program.failures > 0) program.starts_at = site_.now() + rest;
    if (++program.failures <= failures_told)
        site_.tell({Life, {}, site_.name_of(number), "fails with " + program.last_failure});
}

/// Returns one copy of the outage for each program that it affects.
///
/// The copies for other programs use Moment::Send, so that Outages::begin() resets their open
/// connections. It skips that reset for Moment::Connect.
std::vector<Traffic::Hit> Crew::hit_for_each_program(const Traffic::Hit& outage) const {
    std::vector<Traffic::Hit> all{outage};
    for (std::size_t number = 0; outage.fault.strikes_all && number < programs_.size(); ++number) {
        if (number == outage.fault.program || site_.nodes[number] == outage.peer) continue;
        RequestFault& fault = all.emplace_back(outage).fault;
        fault.program = number;
        fault.moment = Moment::Send;
    }
    return all;
}

void Crew::begin_outage(const Traffic::Hit& hit) {
    outages_.announce(hit);
    for (const Traffic::Hit& one : hit_for_each_program(hit)) {
        Program& program = programs_[one.fault.program];
        program.has_met_outage = program.is_touched = true;
        outages_.begin(one, program.traffic);
    }
}

void Crew::end_outage(const Traffic::Hit& hit) {
    bool is_felt = false;
    for (const Traffic::Hit& one : hit_for_each_program(hit)) {
        outages_.end(one);
        is_felt = is_felt || programs_[one.fault.program].state != State::Ended;
    }
    if (is_felt)
        site_.tell({FaultEnds,
                    {},
                    site_.name_of(hit.fault.program),
                    fmt::format("can reach {} again{}", outages_.name_of_target(hit),
                                hit.fault.strikes_all ? ", and so can all others" : "")});
}

void Crew::begin(const Traffic::Hit& hit) {
    const RequestFault& fault = hit.fault;
    const Duration until = site_.now() + fault.lasts;
    const bool kills = kills_program(fault.kind);
    was_struck_ = true;
    if (is_of_server(fault.kind)) {
        touch_all();
        forget();
        return server_faults_.begin(hit);
    }
    if (is_outage(fault.kind)) {
        begin_outage(hit);
    } else if (fault.kind != FaultKind::Deploy) {
        Happening told{FaultBegins, {}, site_.name_of(fault.program), fault_text(hit)};
        if (kills || fault.kind == FaultKind::Pause) told.until = until;
        told.is_kill = kills;
        site_.tell(std::move(told));
    }
    if (fault.kind != FaultKind::Overlap) programs_[fault.program].is_touched = true;
    forget();
    if (fault.kind == FaultKind::Pause) set_paused(fault.program, true);
    if (kills) {
        world().kill(site_.nodes[fault.program]);
        on_killed(fault.program);
    }
    if (fault.kind != FaultKind::LostReply && fault.kind != FaultKind::LostRequest)
        lasting_.push_back({hit, until});
}

void Crew::end(const Traffic::Hit& hit) {
    const RequestFault& fault = hit.fault;
    Program& program = programs_[fault.program];
    const std::string& name = site_.name_of(fault.program);
    forget();
    if (is_outage(fault.kind)) end_outage(hit);
    if (fault.kind == FaultKind::Replace) replace_machine(fault.program);
    if (kills_program(fault.kind)) start_again(fault.program);
    if (fault.kind == FaultKind::Deploy && program.state == State::Running) {
        site_.tell({FaultBegins, {}, name, "gets SIGTERM for a deploy"});
        program.is_deployed = true;
        terminate(fault.program);
    }
    if (!is_wait(fault.kind)) return;
    const bool is_pause = fault.kind == FaultKind::Pause;
    site_.tell({FaultEnds, {}, name, is_pause ? "goes on after its pause" : "its request arrives"});
    if (hit.connection != 0 && fault.is_at_send()) world().release_connection(hit.connection);
    if (is_pause) set_paused(fault.program, false);
}

void Crew::forget() {
    last_fault_ = last_change_ = site_.now();
    if (!is_stopping_) site_.loops.forget();
    for (Program& program : programs_) {
        program.traffic.log.forget();
        program.output.forget();
        if (std::exchange(program.failures, 0) > 0 && program.starts_at != Duration::max())
            program.starts_at = std::min(program.starts_at, site_.now() + first_rest);
    }
}

void Crew::touch_all() {
    for (Program& program : programs_) program.is_touched = true;
}

void Crew::set_paused(std::size_t program, bool is_paused) {
    std::size_t& pauses = programs_.at(program).pauses;
    pauses = is_paused ? pauses + 1 : pauses - std::min<std::size_t>(pauses, 1);
}

void Crew::on_killed(std::size_t number) {
    Program& program = programs_.at(number);
    if (program.state != State::Running) return;
    read_output(number);
    turnstile_.drop_calls_of(number);
    program.state = State::Down;
    program.starts_at = Duration::max();
    program.leftovers_end = program.killed_at = std::nullopt;
    program.pauses = 0;
}

void Crew::start_again(std::size_t number) {
    Program& program = programs_.at(number);
    if (program.has_started && program.starts_at == Duration::max())
        program.starts_at = site_.now();
}

void Crew::stop() {
    LOCKSTEP_ASSERT(!is_disturbed(), "{} faults still last", lasting_.size());
    is_stopping_ = true;
    forget();
    for (std::size_t number = 0; number < programs_.size(); ++number) {
        Program& program = programs_[number];
        program.traffic.close();
        if (program.state == State::Running) site_.observed.endless |= std::uint64_t{1} << number;
        if (program.state == State::Running && !site_.application.is_service(number))
            world().signal(program.process.id, SIGTERM);
    }
}

std::optional<Duration> Crew::next_time() const {
    Duration next = turnstile_.next_time().value_or(Duration::max());
    next = std::min(next, server_faults_.next_time().value_or(next));
    if (!have_workers_begun_) next = std::min(next, site_.now() + milliseconds(10));
    for (const Lasting& one : lasting_) next = std::min(next, one.until);
    for (const Program& program : programs_) {
        if (program.state == State::Down) next = std::min(next, program.starts_at);
        if (program.killed_at) next = std::min(next, *program.killed_at);
        if (program.leftovers_end || (program.killed_at && program.has_lost_shell))
            next = std::min(next, site_.now() + milliseconds(100));
    }
    return next == Duration::max() ? std::nullopt : std::optional(next);
}

bool Crew::have_workers_ended() const {
    for (std::size_t number = 0; number < programs_.size(); ++number)
        if (!site_.application.is_service(number) && programs_[number].state != State::Ended)
            return false;
    return true;
}

bool Crew::have_ended() const {
    return lasting_.empty() && !server_faults_.is_active() && turnstile_.is_empty() &&
           std::ranges::all_of(programs_,
                               [](const Program& one) { return one.state == State::Ended; });
}

bool Crew::is_any_busy() const {
    return std::ranges::any_of(programs_, [](const Program& one) {
        return one.state == State::Running && one.pauses == 0;
    });
}

bool Crew::is_any_worker_busy() const {
    for (std::size_t number = 0; number < programs_.size(); ++number)
        if (!site_.application.is_service(number) && programs_[number].state == State::Running &&
            programs_[number].pauses == 0)
            return true;
    return false;
}

bool Crew::is_disturbed() const {
    return !lasting_.empty() || server_faults_.is_active() || turnstile_.awaits_turn() ||
           (!is_stopping_ && std::ranges::any_of(programs_, [](const Program& one) {
               return (!one.has_started && one.state == State::Down) || one.is_deployed;
           }));
}

std::uint64_t Crew::requests() const {
    std::uint64_t sum = 0;
    for (const Program& program : programs_) sum += program.traffic.log.requests();
    return sum;
}

Duration Crew::last_news() const {
    Duration last = last_change_;
    for (const Program& program : programs_) last = std::max(last, program.traffic.log.last_news());
    return last;
}

void Crew::finish_forbidden_lines() {
    for (Program& program : programs_)
        if (program.process.output) program.output.finish_forbidden_line(*program.process.output);
}

std::vector<Request> Crew::finish() {
    std::vector<Request> all;
    for (std::size_t number = 0; number < programs_.size(); ++number) {
        RequestLog& log = programs_[number].traffic.log;
        world().set_tap(site_.nodes[number], nullptr);
        site_.observed.requests.push_back(log.requests());
        std::ranges::move(log.finish(), std::back_inserter(all));
    }
    if (site_.observed.steps.size() < site_.episode.choices.order.size())
        site_.observed.has_followed_order = false;
    std::ranges::stable_sort(all, {}, &Request::at);
    return all;
}

}  // namespace lockstep::real::verify
