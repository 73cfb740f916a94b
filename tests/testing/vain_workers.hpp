#pragma once

#include "tools/testing/testing.hpp"

#include <array>
#include <chrono>
#include <string>
#include <string_view>

/// A correct test, and ways to spoil it so that it proves less than it says.
namespace lockstep::test::vain {

struct Slip {
    std::string_view name;
    const char* words;          ///< of the message
    bool is_for_verify = true;  ///< verify() knows no scenario
};
inline constexpr std::array slips{Slip{"drops-lock", "no worker held a lock while it wrote"},
                                  Slip{"own-key", "keys that no other worker sent"},
                                  Slip{"unrelated-check", "keys that no other worker sent"},
                                  Slip{"writes-status", "no worker reads that key"},
                                  Slip{"reads-own-status", "no worker reads that key"},
                                  Slip{"unread-service", "because no promise reads"},
                                  Slip{"sometimes", "happened in no run"},
                                  Slip{"always", "never looked at anything"},
                                  Slip{"at_end", "never looked at anything"},
                                  Slip{"eventually", "never looked at anything"},
                                  Slip{"idle-fault", "(disk-stall) touched nothing", false},
                                  Slip{"unfired-fault", "(pause) never fired", false}};

inline constexpr std::size_t slips_of_workers = 6;  ///< the first ones

struct Counter {
    int count = 0;
};

/// Sends the next mail. Each holder would choose the same idempotency key.
inline void send_mail(Worker& me, std::string_view slip) {
    using namespace std::chrono_literals;
    auto lock = me.locks().acquire("mail");
    if (!lock) return;
    const std::string id = me.new_id();
    if (slip == "drops-lock") {
        lock->release();
        me.call("mail " + id);
        return me.sleep(200ms);
    }
    const auto sent = me.store().read("sent", lock->token());
    if (!sent) return;
    if (slip.ends_with("-status") && !me.store().overwrite("last-runner", 1, lock->token())) return;
    if (slip == "reads-own-status") me.store().read("last-runner", lock->token());
    if (slip == "unread-service") me.remote<Counter>("count", [](Counter& all) { ++all.count; });
    me.sleep(200ms);
    if (!lock->held()) return;
    if (slip == "unrelated-check" || slip == "unread-service")
        me.check("ids have digits", !id.empty());
    const bool has_own_key = slip == "own-key" || slip == "unrelated-check";
    const std::string mail = has_own_key || slip.ends_with("-status") ? id : std::to_string(*sent);
    if (me.call("mail " + mail, slip.ends_with("-status") ? "" : mail))
        me.store().write("sent", *sent + 1, lock->token());
}

/// Without a slip, the test is correct, and puts all its promises to the test.
inline Test test_with(std::string_view slip, int workers, bool has_fault = true) {
    Test test = Test("calm")
                    .set("lease.ttl", "1s")
                    .set("cluster.servers", "1")
                    // A demand that stays open costs a thousand runs, so these keep each run short.
                    .set("raft.heartbeat", "30ms")
                    .set("raft.election_timeout_min", "100ms")
                    .set("raft.election_timeout_max", "150ms")
                    .set("network.connection_timeout", "500ms")
                    .set("run.faults_for", "6s")
                    .workers(workers, [slip](Worker& me) { send_mail(me, slip); });
    if (has_fault)
        test = test.fault("kind=pause aim=trigger when.point=before-write when.nth=5 for=3s");
    const auto mistyped = [](const State& state) { return state.value("snet") >= 0; };
    if (slip == "sometimes")
        return test.sometimes(slip, [](const State& state) { return state.value("sent") < 0; });
    if (slip == "always") return test.always(slip, mistyped);
    if (slip == "at_end") return test.at_end(slip, mistyped);
    if (slip == "eventually") return test.eventually(slip, mistyped);
    if (slip == "idle-fault") return test.fault("kind=disk-stall aim=holder at=2s for=2s");
    if (slip == "unfired-fault")
        return test.fault("kind=pause aim=trigger when.point=after-grant when.nth=900 for=3s");
    return test;
}

}  // namespace lockstep::test::vain
