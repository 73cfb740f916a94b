#pragma once

#include "extras/raft_kit/lock_machine.hpp"
#include "extras/raft_kit/raft_kit.hpp"
#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tests/support/catch.hpp"

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test {

/// A server that is no Raft, but does what a test says, at the times that it says.
class Puppet final : public raft_kit::Server {
public:
    using Script = std::function<void(Puppet&)>;
    static Script& script() {
        static Script current;
        return current;
    }

    explicit Puppet(raft_kit::Host& given)
        : host(given), id(given.config().self), life(given.process().life()) {}

    void start() override { script()(*this); }
    void receive(raft_kit::ServerId, std::size_t, std::string_view) override {}
    void tick() override {}
    bool propose(std::string_view) override { return false; }
    raft_kit::Status status() const override { return believes; }
    std::set<raft_kit::ServerId> voters() const override { return counts_on; }
    /// An entry of type 1 names the voters.
    void members_after(const raft_kit::Entry& entry, raft_kit::Members& members) const override {
        if (entry.type != 1) return;
        std::vector<raft_kit::ServerId> voters;
        raft_kit::unpack(entry.data, voters);
        members = {{voters.begin(), voters.end()}};
    }

    static raft_kit::Bytes command(std::uint64_t number = 0) {
        return raft_kit::encode_command(raft_kit::Lapse{SessionId(number)});
    }
    raft_kit::LogStore& store() { return host.store(); }
    /// Does something in the first life of these servers, at this second. Call it in order of time.
    void at(std::int64_t second, const std::set<raft_kit::ServerId>& who,
            const std::function<void()>& deed) {
        if (life != 1 || !who.contains(id)) return;
        host.post([this, second, deed] {
            const Duration left = sim::SimTime() + seconds(second) - host.process().true_now();
            if (left.ns > 0) host.sleep(left);
            deed();
        });
    }
    void vote(std::uint64_t term, raft_kit::ServerId candidate) {
        believes = {term, false, 0, believes.commit};
        store().set_term_and_vote(term, candidate);
        store().sync();
    }
    void lead(std::uint64_t term) { believes = {term, true, id, believes.commit}; }
    void add(std::uint64_t term, std::uint64_t number = 0) {
        store().append({term, 0, command(number)});
        store().sync();
    }
    void set_voters(std::uint64_t term, const std::vector<raft_kit::ServerId>& voters) {
        store().append({term, 1, raft_kit::pack(voters)});
        store().sync();
    }

    raft_kit::Host& host;
    const raft_kit::ServerId id;
    const std::uint32_t life;
    raft_kit::Status believes;
    std::set<raft_kit::ServerId> counts_on;
};

/// Runs the script on each server, in each life. The services are `puppet`, `puppet-at-commit` and
/// `puppet-files`.
inline harness::Outcome play(Puppet::Script script, const std::string& cluster = "servers = 3",
                             const std::string& service = "puppet") {
    if (harness::find_service("puppet") == nullptr) {
        raft_kit::add_raft<Puppet>("puppet",
                                   {.changes_members = true, .takes_failed_writes = true});
        raft_kit::add_raft<Puppet>("puppet-at-commit",
                                   {.changes_members = true, .members_at_commit = true});
        raft_kit::add_raft<Puppet>("puppet-files", {.own_files = true, .not_promised = {"RAFT-6"}});
    }
    Puppet::script() = std::move(script);
    const auto scenario = scenario::parse_scenario(
        "service = '" + service +
            "'\n[run]\nfaults_for = '10s'\nbudget = 'unlimited'\n[cluster]\nclients = 1\n" +
            cluster,
        "puppet.toml", {"raft", harness::check_service});
    INFO((scenario ? "" : harness::error_text(scenario.error())));
    REQUIRE(scenario.has_value());
    return harness::run(scenario.value(), 1, {.keep_log = true});
}

/// Returns each violation as "RAFT-1/two-leaders: evidence", on a line of its own.
inline std::string violations_in(const harness::Outcome& outcome) {
    std::string all = outcome.end == harness::End::Finished ? "" : outcome.end_detail + "\n";
    for (const properties::Report& report : outcome.reports)
        if (report.first && report.verdict == properties::Verdict::Violated)
            all += fmt::format("{}/{}: {}\n", properties::code_of(report.id), report.first->kind,
                               report.first->evidence);
    return all;
}

inline void expect_in(const harness::Outcome& outcome, const std::string& words) {
    const std::string found = violations_in(outcome);
    INFO("expected " << words << "\nfound " << found);
    CHECK(found.contains(words));
}

}  // namespace lockstep::test
