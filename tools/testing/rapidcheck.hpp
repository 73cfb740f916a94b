#pragma once

#include "tools/testing/testing.hpp"

#include <rapidcheck.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

/// RapidCheck generators for Test::with. Installed as <lockstep/rapidcheck.hpp>.
namespace lockstep::gen {

/// Draws from the whole range, also in RapidCheck's first, small cases. Shrinks towards `least`.
inline rc::Gen<std::int64_t> between(std::int64_t least, std::int64_t most) {
    return rc::gen::resize(rc::kNominalSize, rc::gen::inRange(least, most + 1));
}

/// A smaller seed gives no simpler run, so a seed does not shrink.
inline rc::Gen<std::uint64_t> seed() {
    return rc::gen::noShrink(rc::gen::cast<std::uint64_t>(between(1, 1'000'000'000)));
}

inline rc::Gen<Changes> cluster(int least_servers = 1, int most_servers = 5) {
    return rc::gen::map(between(least_servers, most_servers), [](std::int64_t servers) {
        return Changes{{"cluster.servers=" + std::to_string(servers)}, {}};
    });
}

/// A lease that is renewed three to six times in its length.
inline rc::Gen<Changes> lease(std::chrono::milliseconds shortest = std::chrono::seconds(2),
                              std::chrono::milliseconds longest = std::chrono::seconds(10)) {
    return rc::gen::apply(
        [](std::int64_t ms, std::int64_t renewals) {
            return Changes{{"lease.ttl=" + std::to_string(ms) + "ms",
                            "lease.renew_every=" + std::to_string(ms / renewals) + "ms"},
                           {}};
        },
        between(shortest.count(), longest.count()), between(3, 6));
}

/// One fault that hits one of `aims`, or stalls the work of the holder. It is over before `end`.
inline rc::Gen<std::string> fault(const std::vector<std::string>& aims, std::chrono::seconds end) {
    static constexpr std::array kinds{"pause",
                                      "cut",
                                      "crash-kill",
                                      "crash-power",
                                      "pause when.point=before-write",
                                      "delay extra=300ms",
                                      "loss chance=30%",
                                      "disk-stall",
                                      "stall-fiber strand=0",
                                      "stall-fiber strand=1 aim=holder",
                                      "clock-step step=30s"};
    const std::int64_t half_ms = end.count() * 500;
    return rc::gen::apply(
        [aims](std::int64_t kind, std::int64_t aim, std::int64_t at, std::int64_t lasts) {
            std::string keys = std::string("kind=") + kinds.at(static_cast<std::size_t>(kind));
            if (!keys.contains(" aim=")) keys += " aim=" + aims.at(static_cast<std::size_t>(aim));
            return keys + " at=" + std::to_string(at) + "ms for=" + std::to_string(lasts) + "ms";
        },
        between(0, std::ssize(kinds) - 1), between(0, std::ssize(aims) - 1), between(0, half_ms),
        between(1, half_ms));
}

/// Up to 12 such faults. They shrink to fewer, earlier and shorter ones.
inline rc::Gen<Changes> faults(const std::vector<std::string>& aims = {"holder", "any-client",
                                                                       "any-server"},
                               std::chrono::seconds end = std::chrono::seconds(30)) {
    auto list = rc::gen::resize(12, rc::gen::container<std::vector<std::string>>(fault(aims, end)));
    return rc::gen::map(std::move(list), [](std::vector<std::string> drawn) {
        return Changes{{}, std::move(drawn)};
    });
}

namespace detail {

using Words = std::vector<std::string>;

/// Each choice is equally likely. Shrinks towards the first.
inline std::string one_of(const Words& choices) {
    return choices.at(static_cast<std::size_t>(*between(0, std::ssize(choices) - 1)));
}

inline void choose(Changes& drawn, const std::string& key, const Words& values) {
    drawn.settings.push_back(key + "=" + one_of(values));
}

inline std::string some_ms(std::int64_t least, std::int64_t most) {
    return std::to_string(*between(least, most)) + "ms";
}

/// Draws each part of a fault in a fixed order, which the arguments of one call do not have.
struct DrawnFault {
    Words kinds;
    Words aims;
    Words details = {""};
    Words lengths = {"20ms", "300ms", "1s", "2500ms", "5s"};

    std::string at(const std::string& time) const {
        std::string keys = "kind=" + one_of(kinds);
        keys += " aim=" + one_of(aims);
        keys += " for=" + one_of(lengths);
        return keys + " at=" + time + " " + one_of(details);
    }
};

inline DrawnFault pause_before_write() {
    return {{"pause"}, {"trigger"}, {"when.point=before-write"}, {"2500ms", "5s"}};
}

/// The faults of one row begin together.
inline const std::vector<std::vector<DrawnFault>>& all_faults() {
    static const std::vector<std::vector<DrawnFault>> all{
        {{{"pause", "cut", "crash-kill", "crash-power", "disk-stall"},
          {"leader", "follower", "holder", "any-server", "any-resource"}}},
        {{{"pause", "cut", "crash-kill", "crash-power"},
          {"leader", "follower", "holder", "any-client"}}},
        {{{"cut", "black-hole"},
          {"leader", "holder", "follower"},
          {"direction=in", "direction=out"}}},
        {{{"delay extra=700ms", "loss chance=50%"},
          {"leader", "holder", "any-client", "any-resource"}}},
        {{{"crash-power", "cut", "pause"},
          {"leader", "trigger"},
          {"when.event=granted", "when.event=became-leader", "when.event=renewal-answered"}}},
        {{{"crash-power"}, {"servers", "any-resource"}, {""}, {"20ms"}}},
        {{{"clock-drift"}, {"holder rate=-30%", "leader rate=0.5%"}}},
        // A follower falls behind, and the leader dies before it has caught up.
        {{{"cut"}, {"follower"}, {""}, {"1s", "2500ms"}},
         {{"crash-kill"}, {"leader"}, {"when.event=granted when.nth=2"}, {"2500ms", "5s"}}},
        // The holder reaches only a leader that is being replaced.
        {{{"cut"}, {"leader"}, {"peers=servers"}},
         {{"cut"}, {"holder"}, {"peers=servers,!leader"}}},
        // The store restarts while a late write is on its way.
        {pause_before_write(),
         {{"crash-power"}, {"any-resource"}, {"when.point=after-grant when.nth=2"}, {"20ms"}}}};
    return all;
}

}  // namespace detail

/// Short times, so that a run of 16 s has many grants, expiries and elections. Also draws the
/// options of Lockstep's own service, its disks, and a network that loses and repeats messages.
/// The faults of such a run may stop the service, so nobody must recover in time.
inline rc::Gen<Changes> options() {
    return rc::gen::exec([] {
        Changes drawn{{"run.faults_for=16s", "run.budget=unlimited", "raft.heartbeat=50ms",
                       "raft.election_timeout_min=200ms", "raft.election_timeout_max=400ms",
                       "workload.think=20ms..300ms", "workload.wait_max=2s"},
                      {}};
        detail::choose(drawn, "cluster.servers", {"3", "3", "3", "5", "1", "2"});
        detail::choose(drawn, "lease.ttl", {"1s", "2s"});
        detail::choose(drawn, "lease.checkpoint_every", {"off", "200ms"});
        detail::choose(drawn, "lease.hold_max", {"off", "1s"});
        detail::choose(drawn, "lease.lock_delay", {"off", "off", "300ms"});
        detail::choose(drawn, "raft.snapshot_every", {"2000", "10"});
        detail::choose(drawn, "disk.sync", {"1ms", "5ms..40ms"});
        if (*between(0, 1) == 1)
            drawn.settings.insert(drawn.settings.end(),
                                  {"network.client_links=datagram", "network.server_links=datagram",
                                   "network.loss=2%", "network.duplicate=5%", "network.reorder=5%",
                                   "network.tail=200ms", "network.tail_chance=5%"});
        return drawn;
    });
}

/// Lockstep's built-in workers, sometimes beside a rude client. One case in five runs them on
/// `lockstepd`, with one of its clients, and perhaps with shards or a restore. Apply this after
/// options().
inline rc::Gen<Changes> workload() {
    return rc::gen::exec([] {
        Changes drawn{{"cluster.clients=3"}, {}};
        detail::choose(drawn, "workload.kind", {"counter", "append", "many_locks"});
        detail::choose(drawn, "workload.hold", {"20ms..200ms", "300ms..2s"});
        detail::choose(drawn, "cluster.locks", {"1", "1", "2"});
        detail::choose(drawn, "cluster.rude_clients", {"0", "0", "1"});
        detail::choose(drawn, "run.audits", {"false", "true"});
        if (*between(1, 5) < 5) return drawn;
        drawn.settings.insert(drawn.settings.end(), {"service=lockstepd", "lease.hold_max=off"});
        detail::choose(drawn, "service_settings.client", {"library", "wrapper", "drawn"});
        detail::choose(drawn, "service_settings.lost_at", {"0s", "0s", "0s", "9s"});
        detail::choose(drawn, "cluster.shards", {"1", "1", "3"});
        return drawn;
    });
}

/// Pauses a holder between its check and its write, for longer than the leases of options().
inline rc::Gen<Changes> late_write(std::chrono::milliseconds latest = std::chrono::seconds(11)) {
    return rc::gen::exec([latest] {
        return Changes{{}, {detail::pause_before_write().at(detail::some_ms(0, latest.count()))}};
    });
}

/// Up to 16 troubles of up to 5 s each, none of which begins after `latest`. They hit leaders,
/// followers, clients and the store. Some wait for an event, and some come in pairs.
inline rc::Gen<Changes> troubles(std::chrono::milliseconds latest = std::chrono::seconds(11)) {
    auto one = rc::gen::exec([latest] {
        const auto& all = detail::all_faults();
        const auto& row = all.at(static_cast<std::size_t>(*between(0, std::ssize(all) - 1)));
        const std::string time = detail::some_ms(0, latest.count());
        detail::Words drawn;
        for (const detail::DrawnFault& part : row) drawn.push_back(part.at(time));
        return drawn;
    });
    auto list = rc::gen::resize(16, rc::gen::container<std::vector<detail::Words>>(std::move(one)));
    return rc::gen::map(std::move(list), [](const std::vector<detail::Words>& drawn) {
        Changes all;
        for (const detail::Words& row : drawn) all.faults.append_range(row);
        return all;
    });
}

/// A coup on three servers. n3 has not heard the leader for a while. Then the leader is cut off
/// from all servers, and n2 has a short fault in that instant. Clients still reach all three.
/// Apply this after options().
inline rc::Gen<Changes> coup() {
    return rc::gen::exec([] {
        const std::int64_t at = *between(2'000, 11'000);
        const std::string earlier = detail::some_ms(at - 1'000, at);
        const std::string time = std::to_string(at) + "ms";
        const detail::DrawnFault fault{
            {"crash-kill", "crash-power", "pause"}, {"n2"}, {""}, {"5ms"}};
        // The log seldom grows, so that n3 can win. Clients renew often, so that one of them asks
        // the old leader in time. n2 and n3 start late, so that n1 is likely to lead.
        return Changes{
            {"cluster.servers=3", "workload.hold=6s", "workload.wait_max=10s", "lease.hold_max=off",
             "lease.checkpoint_every=off", "lease.renew_every=50ms"},
            {"kind=crash-kill aim=n2 at=0s for=400ms", "kind=crash-kill aim=n3 at=0s for=400ms",
             "kind=cut aim=n3 peers=leader for=4s at=" + earlier,
             "kind=cut aim=leader peers=servers for=3s at=" + time, fault.at(time)}};
    });
}

namespace detail {

/// RapidCheck shrinks what was drawn last only when it cannot shrink anything else. So a last draw
/// tells a failing case that it is the one which RapidCheck will report.
inline bool is_final_case() {
    if (rc::detail::configuration().testParams.disableShrinking) return true;
    const auto shrinks = [](bool is_final) {
        return is_final ? rc::Seq<bool>() : rc::seq::just(true);
    };  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the returned Seq owns it
    return *rc::gen::shrink(rc::gen::just(false), shrinks).as("is shrunk");
}

}  // namespace detail

/// Fails the property with Lockstep's report, and writes a repro of the shrunk case. Discards a
/// case that did not exercise the promise. RapidCheck fails a property if it must discard too many.
inline void require(const Runs& runs, const Promise& promise) {
    const CheckResult result = runs.check(promise);
    if (result.kind() == CheckResult::Kind::NotExercised && !result.is_in_doubt())
        RC_DISCARD(result.text());
    if (!result) RC_FAIL(detail::is_final_case() ? runs.report_with_repro(promise) : result.text());
}

}  // namespace lockstep::gen
