#include "tools/verify/run/crew.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/live/drivers/shell.hpp"
#include "tools/verify/run/variables.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace lockstep::adapter {
namespace {

using enum Happening::Kind;
using State = Crew::Worker::State;

/// Each further failure triples this, because each start costs processor time.
constexpr Duration first_rest = seconds(1);
constexpr std::size_t most_triples = 10;
/// The processes that outlive a worker get SIGTERM, and so much time to end.
constexpr Duration grace_of_leftovers = seconds(30);
constexpr std::size_t most_lines = 200;
/// A worker that fails again and again is told of only so often.
constexpr std::size_t failures_told = 2;

std::string length_text(Duration span) {
    return span >= seconds(120) ? harness::long_span_text(span) : rough_text(span);
}

}  // namespace

sandbox::Started Site::start(const std::string& command, const std::string& machine,
                             sandbox::NodeId node) const {
    return engine.world().start(node,
                                launch_of(command, machine, subject.setup, engine.server_nodes()));
}

void Site::tell(Happening happening) {
    happening.at = now();
    if (happening.kind == Output)
        engine.transcript().add(happening.who, happening.text);
    else
        engine.transcript().add("run", happening.who + " " + happening.text);
    happenings.push_back(std::move(happening));
}

Crew::Crew(Site& site, const Episode& episode)
    : site_(site),
      around_{[this] { return site_.now(); },
              [this](sandbox::NodeId node) { return site_.engine.name_of(node); },
              [this](const Asked& asked) {
                  site_.engine.transcript().add(
                      "request",
                      fmt::format("{} of {}  {} -> {}", asked.number, worker_name(asked.worker),
                                  text_of(asked, SIZE_MAX), asked.reply));
              },
              site.secrets} {
    for (std::size_t number = 0; number < episode.clients; ++number) {
        workers_.emplace_back().starts_at =
            number < episode.starts.size() ? episode.starts[number] : Duration();
        traffic_.emplace_back(number, around_);
    }
    for (const sim::Fault& fault : episode.faults)
        if (const auto strike = strike_in(fault))
            traffic_.at(strike->worker).armed.push_back(*strike);
}

void Crew::listen() {
    for (std::size_t number = 0; number < traffic_.size(); ++number)
        site_.engine.world().set_tap(node_of(number), &traffic_[number]);
}

void Crew::act() {
    for (std::size_t number = 0; number < workers_.size(); ++number) {
        read_output(number);
        for (const Traffic::Hit& hit : std::exchange(traffic_[number].hits, {})) begin(hit);
    }
    for (std::size_t i = 0; i < lasting_.size();) {
        if (lasting_[i].until > site_.now()) {
            ++i;
            continue;
        }
        end(lasting_[i].hit);
        lasting_.erase(lasting_.begin() + static_cast<std::ptrdiff_t>(i));
    }
    for (std::size_t number = 0; number < workers_.size(); ++number) supervise(number);
}

void Crew::read_output(std::size_t number) {
    Worker& worker = workers_[number];
    if (!worker.process.output) return;
    std::string bytes = worker.process.output->receive();
    const bool lacks_break = bytes.empty() ? !worker.output.rest().empty() : !bytes.ends_with('\n');
    if (lacks_break && !worker.process.output->is_open()) bytes += '\n';
    for (const std::string& line : worker.output.add(bytes)) {
        // The indented lines of a stack trace would fill the screen.
        const bool is_told = !line.empty() && line.front() != ' ' && line.front() != '\t' &&
                             !line.starts_with("Picked up JAVA_TOOL_OPTIONS") &&
                             worker.failures < failures_told && ++worker.lines <= most_lines;
        if (is_told)
            site_.tell({Output, {}, worker_name(number), line});
        else
            site_.engine.transcript().add(worker_name(number), line);
    }
}

void Crew::supervise(std::size_t number) {
    Worker& worker = workers_[number];
    sandbox::World& world = site_.engine.world();
    if (worker.state == State::Down && is_stopping_) worker.state = State::Ended;
    if (worker.state == State::Down && worker.starts_at <= site_.now()) {
        if (worker.has_started ? worker.failures <= failures_told : worker.starts_at > Duration())
            site_.tell(
                {Life, {}, worker_name(number), worker.has_started ? "starts again" : "starts"});
        if (!std::exchange(worker.has_started, true)) last_change_ = site_.now();
        worker.state = State::Running;
        site_.engine.transcript().forget(worker_name(number));
        worker.process =
            site_.start(site_.application.command_of(number), worker_name(number), node_of(number));
    }
    if (worker.state != State::Running) return;
    const std::optional<int> status = world.status_of(worker.process.id);
    if (!status) return;
    const std::vector<sandbox::Pid> leftovers = world.family_of(worker.process.id);
    if (!worker.leftovers_end) {
        worker.leftovers_end = site_.now() + grace_of_leftovers;
        for (const sandbox::Pid process : leftovers) world.signal(process, SIGTERM);
    }
    if (!leftovers.empty() && site_.now() < *worker.leftovers_end) return;
    if (!leftovers.empty()) world.kill(node_of(number));
    worker.leftovers_end.reset();
    read_output(number);
    on_exit(number, *status);
}

void Crew::on_exit(std::size_t number, int status) {
    Worker& worker = workers_[number];
    worker.last_failure = status == 0 || is_stopping_ ? "" : ending_text(status);
    if (worker.last_failure.empty()) {
        worker.state = State::Ended;
        last_change_ = site_.now();
        return;
    }
    if (worker.first_failure.empty()) worker.first_failure = worker.last_failure;
    Duration rest = first_rest;
    for (std::size_t i = 0; i < std::min(worker.failures, most_triples); ++i) rest = rest * 3;
    if (++worker.failures <= failures_told)
        site_.tell({Life, {}, worker_name(number), "fails with " + worker.last_failure});
    worker.state = State::Down;
    worker.starts_at = site_.now() + rest;
}

void Crew::begin(const Traffic::Hit& hit) {
    const Strike& strike = hit.strike;
    sandbox::World& world = site_.engine.world();
    const Duration until = site_.now() + strike.lasts;
    Happening fault{FaultBegins, {}, worker_name(strike.worker)};
    const std::string length = length_text(strike.lasts);
    const std::string request = hit.request;
    if (strike.trouble == Trouble::LostReply) {
        fault.text = "that reply is lost, and the connection breaks";
    } else if (strike.trouble == Trouble::Late) {
        fault.text = fmt::format("{} is held up for {}", request, length);
    } else if (strike.trouble == Trouble::Kill) {
        fault.text = !hit.connection   ? "is killed"
                     : strike.at_reply ? "is killed before it gets that reply"
                                       : "is killed after sending " + request;
    } else {
        fault.text = fmt::format("is paused for {}{}", length,
                                 strike.at_reply ? "" : ", just before it sends " + request);
    }
    if (strike.trouble == Trouble::Pause || strike.trouble == Trouble::Kill) fault.until = until;
    fault.is_kill = strike.trouble == Trouble::Kill;
    site_.tell(std::move(fault));
    first_strike_ = first_strike_.value_or(site_.now());
    struck_.push_back(strike);
    forget();
    const bool holds_request = !strike.at_reply && strike.trouble != Trouble::Kill;
    if (hit.connection && !holds_request) world.release_connection(*hit.connection);
    if (strike.trouble == Trouble::Pause) set_paused(strike.worker, true);
    if (strike.trouble == Trouble::Kill) {
        world.kill(node_of(strike.worker));
        on_killed(strike.worker);
    }
    if (strike.trouble != Trouble::LostReply) lasting_.push_back({hit, until});
}

void Crew::end(const Traffic::Hit& hit) {
    const Strike& strike = hit.strike;
    forget();
    if (strike.trouble == Trouble::Kill) return start_again(strike.worker);
    site_.tell(
        {FaultEnds,
         {},
         worker_name(strike.worker),
         strike.trouble == Trouble::Pause ? "goes on after its pause" : "its request arrives"});
    if (hit.connection && !strike.at_reply)
        site_.engine.world().release_connection(*hit.connection);
    if (strike.trouble == Trouble::Pause) set_paused(strike.worker, false);
}

void Crew::forget() {
    last_fault_ = last_change_ = site_.now();
    for (Traffic& traffic : traffic_) traffic.forget();
    for (Worker& worker : workers_) {
        worker.lines = 0;
        if (std::exchange(worker.failures, 0) > 0 && worker.starts_at != Duration::max())
            worker.starts_at = std::min(worker.starts_at, site_.now() + first_rest);
    }
}

void Crew::set_paused(std::size_t worker, bool is_paused) {
    std::size_t& pauses = workers_.at(worker).pauses;
    pauses = is_paused ? pauses + 1 : pauses - std::min<std::size_t>(pauses, 1);
    site_.engine.world().set_paused(node_of(worker), pauses > 0);
}

void Crew::on_killed(std::size_t number) {
    Worker& worker = workers_.at(number);
    if (worker.state != State::Running) return;
    read_output(number);
    worker.state = State::Down;
    worker.starts_at = Duration::max();
    worker.leftovers_end.reset();
    worker.pauses = 0;
}

void Crew::start_again(std::size_t number) {
    Worker& worker = workers_.at(number);
    if (worker.starts_at == Duration::max()) worker.starts_at = site_.now();
}

void Crew::restore_pauses() {
    for (std::size_t number = 0; number < workers_.size(); ++number)
        site_.engine.world().set_paused(node_of(number), workers_[number].pauses > 0);
}

void Crew::stop() {
    is_stopping_ = true;
    forget();
    for (Traffic& traffic : traffic_) traffic.armed.clear();
    for (const Worker& worker : workers_)
        if (worker.state == State::Running) site_.engine.world().signal(worker.process.id, SIGTERM);
}

std::optional<Duration> Crew::next_time() const {
    Duration next = Duration::max();
    for (const Lasting& one : lasting_) next = std::min(next, one.until);
    for (const Worker& worker : workers_) {
        if (worker.state == State::Down) next = std::min(next, worker.starts_at);
        if (worker.leftovers_end) next = std::min(next, site_.now() + milliseconds(100));
    }
    return next == Duration::max() ? std::nullopt : std::optional(next);
}

bool Crew::have_ended() const {
    return lasting_.empty() && std::ranges::all_of(workers_, [](const Worker& worker) {
               return worker.state == State::Ended;
           });
}

bool Crew::is_any_busy() const {
    return std::ranges::any_of(workers_, [](const Worker& worker) {
        return worker.state == State::Running && worker.pauses == 0;
    });
}

bool Crew::is_disturbed() const {
    return !lasting_.empty() ||
           (!is_stopping_ && std::ranges::count(workers_, false, &Worker::has_started) > 0);
}

std::uint64_t Crew::requests() const {
    std::uint64_t sum = 0;
    for (const Traffic& traffic : traffic_) sum += traffic.requests();
    return sum;
}

Duration Crew::last_news() const {
    Duration last = last_change_;
    for (const Traffic& traffic : traffic_) last = std::max(last, traffic.last_news());
    return last;
}

std::vector<Asked> Crew::finish() {
    std::vector<Asked> all;
    for (std::size_t number = 0; number < traffic_.size(); ++number) {
        site_.engine.world().set_tap(node_of(number), nullptr);
        std::ranges::move(traffic_[number].finish(), std::back_inserter(all));
    }
    std::ranges::stable_sort(all, {}, &Asked::at);
    return all;
}

}  // namespace lockstep::adapter
