// Checks the values of a scenario together.
#include "core/base/format.hpp"
#include "core/events/event.hpp"
#include "scenarios/format/choices.hpp"
#include "scenarios/format/key_rows.hpp"
#include "scenarios/format/operated_services.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/format/pinned_check.hpp"
#include "scenarios/format/scenario.hpp"
#include "scenarios/format/scenario_checker.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <string>

namespace lockstep::scenario {
namespace {

using sim::to_string;

/// The services of the Raft kit use Lockstep's client, too.
bool has_own_client(const Scenario& scenario) {
    return may_be_own_service(scenario.service) || allows_operations(scenario.service) ||
           scenario.service == "adversary";
}

/// The limit for the times of a lease, and for waits. Lockstep's own server allows an hour.
Duration longest_lease_time(const Scenario& scenario) {
    return has_own_client(scenario) ? seconds(3'600) : limits::longest;
}

/// Highest permanent loss, in parts per million. Beyond it, connections break again and again, and
/// no progress could be expected. Faults may lose more messages for a while.
constexpr std::int64_t most_loss = 300'000;
/// Highest permanent loss if liveness is checked. Retransmissions must arrive within the time
/// limits of the liveness checks.
constexpr std::int64_t most_loss_to_recover = 100'000;

}  // namespace

/// Checks that the value of a row lies in its range.
struct Checker::Ranges {
    Checker& checker;

    void operator()(const char* /*key*/, const auto& /*value*/,
                    key_rows::IfSet /*when*/ = {}) const {}
    void operator()(const char* key, const auto& value, key_rows::Counts range, auto...) const {
        if constexpr (requires { value.min; })
            checker.range(key, value, range.least, range.most);
        else
            checker.number(key, value, range.least, range.most);
    }
    void operator()(const char* key, const auto& value, key_rows::Times range, auto...) const {
        if constexpr (requires { value.min; })
            checker.range(key, value, range.least, range.most);
        else if constexpr (!requires { value.duration; })
            checker.span(key, value, range.least, range.most);
        else if (value.duration)
            checker.span(key, *value.duration, range.least, range.most);
    }
    void operator()(const char* key, const auto& value, key_rows::LeaseTimes range, auto...) const {
        (*this)(key, value, key_rows::Times{range.least, longest_lease_time(checker.s_)});
    }
    void operator()(const char* key, Ppm value, key_rows::Shares range, auto...) const {
        checker.share(key, value, range.most_ppm);
    }
};

void Checker::cluster() {
    const auto plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
    };
    if (!std::ranges::all_of(s_.name, plain))
        object("name", fmt::format("found \"{}\"; expected a to z, 0 to 9 and -", s_.name));
    // Only the program knows which services were built into it, so this checks only the spelling.
    if (s_.service.empty() || !std::ranges::all_of(s_.service, plain))
        object("service", fmt::format("found \"{}\"; expected a to z, 0 to 9 and -", s_.service));
    number("cluster.servers", s_.cluster.servers, 1,
           s_.cluster.group_size > 0 ? limits::all_servers : limits::servers,
           s_.cluster.servers == 0 ? ", which cannot form a quorum" : "");
    key_rows::visit_cluster(s_, Ranges{*this});
    if (s_.cluster.rude_clients > 0 && !may_be_own_service(s_.service))
        object("cluster.rude_clients",
               fmt::format("found {}; expected 0, because only the services \"raft\" and "
                           "\"lockstepd\" have rude clients",
                           s_.cluster.rude_clients));
    if (s_.cluster.mixed_settings && !may_be_own_service(s_.service))
        object("cluster.mixed_settings",
               "found true; expected false, because only the services \"raft\" and \"lockstepd\" "
               "draw settings for "
               "each process");
    if (std::uint64_t{s_.cluster.clients} * s_.cluster.sessions > limits::workers)
        object("cluster.sessions",
               fmt::format("found {} for each of {} clients; expected at most {} workers in all",
                           s_.cluster.sessions, s_.cluster.clients, limits::workers));
    if (s_.cluster.zones > s_.cluster.servers)
        object("cluster.zones", fmt::format("found {}; expected at most the number of servers, {}",
                                            s_.cluster.zones, s_.cluster.servers));
    key_rows::visit_limits(s_, Ranges{*this});
    if (s_.swarm && s_.cluster.clients == 0)
        object("cluster.clients",
               "found 0; expected at least 1, because [swarm] also aims faults at clients");
    const bool zone_loss =
        s_.swarm && std::ranges::contains(s_.swarm->kinds, sim::FaultKind::ZoneLoss);
    if (zone_loss && s_.cluster.zones == 0)
        object("swarm.kinds",
               "found \"zone-loss\", but the scenario has no zones; set cluster.zones");
}

void Checker::lease() {
    const Lease& lease = s_.lease;
    key_rows::visit_lease(s_, Ranges{*this});
    if (!checked_) return;
    const Duration renewal = lease.renew_every.value_or(lease.ttl.min / 3);
    const Duration usable = shrink(lease.ttl.min, lease.drift_bound) - lease.margin;
    const bool needs_third = has_own_client(s_);  // other clients may renew more rarely
    if (usable <= Duration{})
        object("lease.margin",
               fmt::format("found {}; expected less than the TTL of {} minus the drift bound of {}",
                           to_string(lease.margin), to_string(lease.ttl.min),
                           text_of(lease.drift_bound)));
    else if (renewal <= Duration{} || renewal >= usable ||
             (needs_third && renewal > lease.ttl.min / 3))
        object("lease.renew_every",
               fmt::format("found {}; expected more than 0s, {}and less "
                           "than the time for which a client may rely on a lease ({})",
                           to_string(renewal),
                           needs_third ? fmt::format("at most a third of the TTL ({}), ",
                                                     to_string(lease.ttl.min))
                                       : "",
                           to_string(usable)));
    if (lease.hold_max && shrink(*lease.hold_max, lease.drift_bound) <= lease.margin)
        object(
            "lease.hold_max",
            fmt::format(
                "found {}; expected more, because the drift bound of {} and the margin of {} "
                "are subtracted from it",
                to_string(*lease.hold_max), text_of(lease.drift_bound), to_string(lease.margin)));
}

void Checker::raft() {
    const RaftSettings& raft = s_.raft;
    key_rows::visit_raft(s_, Ranges{*this});
    if (!checked_) return;
    if (raft.election_max.min < raft.election_min.max)
        object("raft.election_timeout_max",
               fmt::format("found {}; expected at least {}, the highest raft.election_timeout_min",
                           text_of(raft.election_max), to_string(raft.election_min.max)));
    if (raft.heartbeat < milliseconds(1) || raft.heartbeat >= raft.election_min.min)
        object("raft.heartbeat",
               fmt::format("found {}; expected at least 1ms, and less than the shortest election "
                           "timeout, {}",
                           to_string(raft.heartbeat), to_string(raft.election_min.min)));
}

void Checker::surroundings() {
    const NetworkSettings& network = s_.network;
    key_rows::visit_surroundings(s_, Ranges{*this});
    share("network.loss", network.loss,
          s_.run.budget == Budget::Recoverable ? most_loss_to_recover : most_loss);
    if (!checked_ || s_.run.budget != Budget::Recoverable) return;
    // Otherwise no server could win an election in time, and LIVE-1 would blame the service.
    const Duration vote = network.delay.max * 2 + s_.disk.sync.max;
    if (vote >= s_.raft.election_min.min)
        object(
            network.delay.max * 2 > s_.disk.sync.max ? "network.delay" : "disk.sync",
            fmt::format("a vote can take {} (request, disk sync and reply), but the shortest "
                        "election timeout is {}; use shorter delays or longer election timeouts, "
                        "or set run.budget = \"unlimited\"",
                        to_string(vote), to_string(s_.raft.election_min.min)));
    const Duration round = s_.cluster.message_cost * 2 * (s_.cluster.servers - 1);
    if (round >= s_.raft.heartbeat)
        object("cluster.message_cost",
               fmt::format("a leader needs {} for one round of heartbeats, but raft.heartbeat is "
                           "{}; use a lower cost or rarer heartbeats, or set run.budget = "
                           "\"unlimited\"",
                           to_string(round), to_string(s_.raft.heartbeat)));
}

void Checker::workload() {
    const Workload& workload = s_.workload;
    key_rows::visit_workload(s_, Ranges{*this});
    if (workload.wait_max != Duration::max())
        span("workload.wait_max", workload.wait_max, Duration{}, longest_lease_time(s_));
    if (workload.served_within && *workload.served_within >= workload.wait_max)
        object("workload.served_within",
               fmt::format("found {}; expected less than workload.wait_max, which is {}, "
                           "because no client waits longer than that",
                           to_string(*workload.served_within), to_string(workload.wait_max)));
    if (workload.work_within && s_.cluster.clients == 0)
        object("workload.work_within",
               "there are no workers; leave it out, or raise cluster.clients");
    const bool calls =
        workload.kind == WorkloadKind::Cron || workload.kind == WorkloadKind::Payments;
    // These two mistakes would change nothing, and the run would prove nothing.
    if (workload.mistake == Mistake::ReusesState && calls)
        object("workload.mistake",
               fmt::format("found \"reuses-state\", but the workload {} reads no state; use "
                           "another workload.kind",
                           text_of(workload.kind)));
    if (by_hand_ && workload.mistake == Mistake::StopsWhenDisconnected &&
        s_.network.client_links == LinkChoice::Datagram)
        object("workload.mistake",
               "found \"stops-when-disconnected\", but datagram links have no connections that "
               "could break; set network.client_links to \"ordered\"");
    const bool takes_calls =
        s_.resource.kind == ResourceKind::Endpoint || s_.resource.kind == ResourceKind::Mailer;
    if (calls != takes_calls)
        object("resource.kind",
               fmt::format(
                   "found \"{}\", but workload.kind is \"{}\"; the workloads cron and payments "
                   "need \"endpoint\" or \"mailer\", and all others need \"store\" or \"row\"",
                   text_of(s_.resource.kind), text_of(workload.kind)));
}

void Checker::phases() {
    key_rows::visit_run(s_, Ranges{*this});
    if (!s_.run.quiet || !checked_) return;
    span("run.quiet", *s_.run.quiet, Duration{}, limits::longest);
    const Duration least = shortest_quiet(s_);
    if (s_.run.budget == Budget::Recoverable && *s_.run.quiet < least)
        object("run.quiet", fmt::format("found {}; expected \"auto\", or at least {}, which the "
                                        "liveness checks need",
                                        to_string(*s_.run.quiet), to_string(least)));
}

void Checker::expectations() {
    for (std::size_t i = 0; i < s_.expect.size(); ++i) {
        const Expectation& expected = s_.expect[i];
        const std::string key = fmt::format("expect[{}]", i + 1);
        if (!expected.violated.empty() && !expected.held.empty())
            object(key + ".held",
                   R"(found both "violated" and "held"; write one [[expect]] for each)");
        if (!is_property_id(expected.property()))
            object(key + "." + expected.key(),
                   fmt::format("found \"{}\"; expected a property's id, such as "
                               "\"FENCE-2\"",
                               expected.property()));
        if (expected.when_key.empty()) continue;
        Scenario wanted = s_;
        if (!value_of(s_, expected.when_key))
            object(key + ".when",
                   fmt::format("found \"{}\"; expected a key of this scenario, such as "
                               "\"resource.fencing\"",
                               expected.when_key));
        else if (const auto error = set_value(wanted, expected.when_key, expected.when_value))
            object(key + ".when", expected.when_key + ": " + *error);
        else if (wanted.draws.size() > s_.draws.size())
            object(key + ".when",
                   fmt::format("found \"{}\"; expected a single value", expected.when_value));
    }
    for (const auto& [id, least] : s_.minimum_share) {
        if (!is_property_id(id))
            object("properties." + id,
                   fmt::format("found \"{}\"; expected a property's id, such as \"FENCE-2\"", id));
        share("properties." + id, least);
    }
}

/// Checks only the form of the fingerprint. Its meaning is known only to the program that has the
/// property.
void Checker::repro(const ReproNote& note) {
    const auto is_hash = [](std::string_view text) {
        return text.size() == 16 && text.find_first_not_of("0123456789abcdef") == text.npos;
    };
    if (!note.fingerprint.contains('/'))
        object("repro.fingerprint",
               fmt::format("found \"{}\"; expected a property and the kind of its evidence, such "
                           "as \"FENCE-2/lost-update\"",
                           note.fingerprint));
    for (const auto& [key, text] :
         {std::pair{"repro.digest", note.digest}, {"repro.content", note.content}})
        if (!is_hash(text))
            object(key, fmt::format("found \"{}\"; expected sixteen hex digits", text));
    if (!note.build.empty() && !is_hash(note.build))
        object("repro.build",
               fmt::format("found \"{}\"; expected sixteen hex digits, or \"\"", note.build));
    number("repro.plan_epoch", note.plan_epoch, 1, 1'000'000);
}

Checked check(const Scenario& scenario) {
    auto as_written = Checker(scenario).run();
    if (scenario.draws.empty()) return as_written;
    // A drawn value replaces the value in the scenario. So only the combinations with drawn values
    // must be valid.
    auto drawn = refuse_choices(scenario);
    return !drawn && !as_written ? as_written : drawn;
}

Checked check_pinned(const Scenario& scenario) {
    return scenario.draws.empty() ? Checker(scenario, true).run() : check(scenario);
}

}  // namespace lockstep::scenario
