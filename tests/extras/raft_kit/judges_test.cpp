// Each judge objects through the kit, and names the entry, vote or snapshot.
#include "extras/raft_kit/standstill.hpp"
#include "tests/extras/raft_kit/puppet.hpp"

namespace lockstep::test::judges {
namespace {

/// By second 2, n1 leads term 1, and all have its first entry.
void found(Puppet& p) {
    p.at(0, {1, 2, 3, 4, 5}, [&p] { p.vote(1, 1); });
    p.at(1, {1}, [&p] { p.lead(1); });
    p.at(2, {1, 2, 3, 4, 5}, [&p] { p.add(1); });
}

/// Founds the group. Then the server does this, as its next step.
harness::Outcome after_founding(raft_kit::ServerId server, const Puppet::Script& deed,
                                const std::string& cluster = "servers = 3") {
    return play(
        [&](Puppet& p) {
            found(p);
            p.at(3, {server}, [&] { deed(p); });
        },
        cluster);
}

void apply_first(Puppet& p) {
    p.believes.commit = 1;
    p.host.apply(1, Puppet::command());
}

}  // namespace

TEST_CASE("judges: an election, a commit and a snapshot are no violation") {
    const harness::Outcome outcome = after_founding(1, [](Puppet& p) {
        apply_first(p);
        p.store().save_snapshot({1, 1, p.host.snapshot()});
    });
    CHECK(violations_in(outcome).empty());
    using enum properties::PropertyId;
    for (const auto id : {Raft1, Raft2, Raft3, Raft5, Raft6, Raft7, Raft8, Quorum1})
        CHECK(outcome.reports.at(static_cast<std::size_t>(id)).verdict ==
              properties::Verdict::Held);
}

TEST_CASE("judges: elections") {
    const harness::Outcome usurped = after_founding(2, [](Puppet& p) { p.lead(1); });
    expect_in(usurped, "RAFT-1/two-leaders: server n1 and server n2 both became leader of term 1");
    expect_in(usurped, "RAFT-8/leader-without-votes: server n2 became leader of term 1");
    expect_in(after_founding(2, [](Puppet& p) { p.vote(1, 3); }),
              "RAFT-6/two-votes: server n2 voted for both n1 and n3 in term 1");
}

TEST_CASE("judges: a vote counts only when it is synced") {
    expect_in(play([](Puppet& p) {
                  p.at(0, {1}, [&] { p.vote(1, 1); });
                  p.at(0, {2}, [&] { p.store().set_term_and_vote(1, 1); });
                  p.at(1, {1}, [&] { p.lead(1); });
              }),
              "RAFT-8/leader-without-votes: server n1 became leader of term 1 with the stored "
              "votes of n1, although its log names the voters n1, n2, n3");
}

TEST_CASE("judges: a stored later term stands for a vote, unless the vote went elsewhere") {
    const auto elected_after = [](const Puppet::Script& voter) {
        return play([&](Puppet& p) {
            p.at(1, {1}, [&] { p.vote(1, 1); });
            p.at(1, {2}, [&] { voter(p); });
            p.at(2, {1}, [&] { p.lead(1); });
        });
    };
    CHECK(violations_in(elected_after([](Puppet& p) { p.vote(2, 0); })) == "");
    expect_in(elected_after([](Puppet& p) { p.vote(1, 0); }), "RAFT-8/");
    expect_in(elected_after([](Puppet& p) { p.store().set_term_and_vote(2, 0); }), "RAFT-8/");
    expect_in(elected_after([](Puppet& p) {
                  p.vote(1, 3);
                  p.vote(2, 0);
              }),
              "RAFT-8/");
}

TEST_CASE("judges: the election of the only voter counts once it has left a trace") {
    // n1 leads term 1 and crashes. Then n2 claims that term.
    const auto has_two_leaders = [](const Puppet::Script& deed) {
        const auto script = [&](Puppet& p) {
            p.at(1, {1}, [&] { p.lead(1); });
            p.at(1, {1}, [&] { deed(p); });
            p.at(4, {2}, [&] { p.lead(1); });
        };
        return violations_in(play(script,
                                  "servers = 1\nspares = 1\n[[fault]]\nkind = 'crash-kill'\naim = "
                                  "'n1'\nat = '2s'\nfor = '1s'"))
            .contains("RAFT-1/");
    };
    CHECK(!has_two_leaders([](Puppet&) {}));
    CHECK(has_two_leaders([](Puppet& p) { p.host.send(2, 0, ""); }));
    CHECK(has_two_leaders([](Puppet& p) { p.vote(1, 0); }));
    CHECK(has_two_leaders([](Puppet& p) { p.add(1); }));
    CHECK(has_two_leaders(apply_first));
}

TEST_CASE("judges: a leader that fills an index twice is told from two logs that differ") {
    const auto script = [](Puppet& p) {
        p.at(1, {1}, [&] { p.lead(1); });
        p.at(2, {1}, [&] { p.add(1); });
        p.at(3, {1}, [&] { p.store().truncate(1); });
        p.at(4, {1}, [&] { p.add(1, 7); });
    };
    expect_in(play(script, "servers = 1"),
              "RAFT-3/leader-reuses-index: server n1 has had two different logs up to index 1");
}

TEST_CASE("judges: an entry that is applied must be safe, and only voters could undo it") {
    const auto script = [](Puppet& p) {
        found(p);
        p.at(3, {2}, [&] { p.add(1); });
        p.at(4, {1}, [&] { p.host.apply(2, Puppet::command()); });
    };
    expect_in(play(script, "servers = 3\nspares = 2"),
              "server n1 applied entry 2 (term 1), which is on the disk of n2; n1 could be elected "
              "without it by n1, n3, because");
}

TEST_CASE("judges: a message may go to nobody, but not to an id that never existed") {
    const auto sending_to = [](raft_kit::ServerId id) {
        return play(
            [id](Puppet& p) {
                p.host.report().recovered(0, 0, {}, {});
                p.host.send(id, 0, "");
            },
            "servers = 3", "puppet-files");
    };
    CHECK(violations_in(sending_to(0)) == "");
    expect_in(sending_to(4), "RAFT-9/message-to-unknown-server");
}

TEST_CASE("judges: the logs tell why a group has no leader") {
    // Only n1 has the entry that changes the voters.
    const auto after_change = [](std::uint32_t spares, const raft_kit::Members& members) {
        scenario::Scenario two;
        two.cluster.servers = 2 - spares;
        two.cluster.spares = spares;
        const scenario::Resolved settings = scenario::resolve(two, 1);
        properties::Ledger ledger;
        raft_kit::Referee referee(settings, false, ledger);
        const raft_kit::Node change{.index = 1, .term = 1, .members = &members};
        referee.has_log(1, change);
        return raft_kit::name_standstill({{1, {}}, {2, {}}}, referee);
    };
    CHECK(after_change(1, {{1, 2}}) == "no leader, and a voter missed its promotion");
    CHECK(after_change(0, {{2}}) == "no leader, and no voter has the newest log");
    CHECK(after_change(0, {{1}}) == "no leader");
}

TEST_CASE("judges: a spare server must not lead") {
    expect_in(play(
                  [](Puppet& p) {
                      p.at(0, {1, 2, 3, 4}, [&] { p.vote(1, 4); });
                      p.at(1, {4}, [&] { p.lead(1); });
                  },
                  "servers = 3\nspares = 1"),
              "RAFT-8/leader-is-no-member: server n4 became leader of term 1");
}

TEST_CASE("judges: if members count at their commit, only the last change may be ignored") {
    // n1 was the only voter once, and now leads again without asking anybody.
    const auto after = [](bool second_change) {
        const auto script = [second_change](Puppet& p) {
            p.at(1, {1}, [&] { p.lead(1); });
            p.at(2, {1}, [&] { p.set_voters(1, {1, 2}); });
            p.at(3, {1}, [&] { p.believes.commit = 1; });
            if (second_change) p.at(4, {1}, [&] { p.set_voters(1, {1, 2, 3}); });
            p.at(5, {1}, [&] { p.lead(2); });
        };
        return play(script, "servers = 1\nspares = 2", "puppet-at-commit");
    };
    CHECK(violations_in(after(false)).empty());
    expect_in(after(true), "RAFT-8/leader-without-votes: server n1 became leader of term 2");
}

TEST_CASE("judges: an entry may be applied before it is written, if another server has it") {
    const auto applies_second = [](bool others_have_it) {
        return play([others_have_it](Puppet& p) {
            found(p);
            if (others_have_it) p.at(3, {2, 3}, [&] { p.add(1); });
            p.at(4, {1}, [&] { p.host.apply(2, Puppet::command()); });
        });
    };
    CHECK(violations_in(applies_second(true)).empty());
    expect_in(applies_second(false),
              "QUORUM-1/commit-without-quorum: server n1 applied entry 2, which is on no disk");
}

TEST_CASE("judges: logs") {
    expect_in(after_founding(1, [](Puppet& p) { p.store().truncate(1); }),
              "RAFT-2/leader-truncated-log: server n1 truncated its log from index 1");
    expect_in(after_founding(2,
                             [](Puppet& p) {
                                 p.store().truncate(1);
                                 p.add(1, 7);
                             }),
              "RAFT-3/logs-differ");
    expect_in(after_founding(2,
                             [](Puppet& p) {
                                 apply_first(p);
                                 p.host.post([&p] { p.store().truncate(1); });
                             }),
              "RAFT-5/committed-entry-removed: server n2 removed entry 1 (term 1)");
}

TEST_CASE("judges: entries behind the snapshot may be written again, but not changed") {
    const auto rewriting = [](const std::vector<std::uint64_t>& commands) {
        return after_founding(2, [&](Puppet& p) {
            p.store().save_snapshot({1, 1, ""});
            p.store().truncate(1);
            for (const std::uint64_t number : commands)
                p.store().append({1, 0, Puppet::command(number)});
            p.store().sync();
            p.host.check("same-indexes", p.store().last() == commands.size(), "");
        });
    };
    CHECK(violations_in(rewriting({0, 7})) == "");
    expect_in(rewriting({7}), "RAFT-5/committed-entry-removed: server n2 removed entry 1");
    expect_in(rewriting({}), "RAFT-5/committed-entry-removed: server n2 removed entry 1");
}

TEST_CASE("judges: a commit needs a quorum on disk") {
    expect_in(play([](Puppet& p) {
                  found(p);
                  p.at(3, {1}, [&] { p.add(1); });
                  p.at(3, {2}, [&] { p.store().append({1, 0, Puppet::command()}); });
                  p.at(4, {1}, [&] { p.believes.commit = 2; });
              }),
              "QUORUM-1/commit-without-quorum: server n1 committed entry 2 (term 1), which is on "
              "the disk of n1; n2 could be elected without it");
}

TEST_CASE("judges: an entry of an old term may be committed only if no newer log lacks it") {
    const auto figure_8 = [](bool has_rival) {
        return play([has_rival](Puppet& p) {
            found(p);
            p.at(3, {1}, [&] { p.add(1); });
            if (has_rival) p.at(3, {3}, [&] { p.add(2); });
            p.at(4, {1, 2}, [&] { p.vote(3, 1); });
            p.at(5, {1}, [&] { p.lead(3); });
            p.at(6, {2}, [&] { p.add(1); });
            p.at(7, {1}, [&] { p.believes.commit = 2; });
        });
    };
    expect_in(figure_8(true),
              "RAFT-4/commit-can-be-lost: server n1 committed entry 2 (term 1), which is on the "
              "disk of n1, n2; n3 could be elected without it by n1, n2, n3, because its log ends "
              "with entry 2 (term 2)");
    CHECK(violations_in(figure_8(false)).empty());
}

TEST_CASE("judges: a committed entry stays") {
    const harness::Outcome outcome = play([](Puppet& p) {
        found(p);
        p.at(3, {1, 2}, [&] { p.add(1); });
        p.at(4, {1}, [&] { p.believes.commit = 2; });
        p.at(5, {3}, [&] { p.vote(2, 3); });
        p.at(6, {3}, [&] { p.lead(2); });
        p.at(7, {3}, [&] { p.add(2); });
        p.at(8, {3}, [&] { p.believes.commit = 2; });
        p.at(9, {2}, [&] { p.store().truncate(2); });
        p.at(9, {2}, [&] { p.store().sync(); });
    });
    expect_in(outcome,
              "RAFT-4/leader-lacks-commit: server n3 became leader of term 2 without index 2");
    expect_in(outcome, "RAFT-5/commits-differ: server n3 committed entry 2 (term 2)");
    expect_in(outcome, "server n2 removed from its disk the committed entry 2 (term 1)");
}

TEST_CASE("judges: the state machine gets each command once") {
    expect_in(after_founding(1,
                             [](Puppet& p) {
                                 apply_first(p);
                                 apply_first(p);
                             }),
              "RAFT-5/applied-twice: server n1 applied entry 1 after entry 1");
    expect_in(after_founding(1, [](Puppet& p) { p.host.apply(1, "no command"); }),
              "RAFT-5/unknown-command: server n1 applied 10 bytes as entry 1");
    const auto second = [](raft_kit::Index index) {
        return play([index](Puppet& p) {
            found(p);
            p.at(3, {1, 2, 3}, [&] { p.add(1); });
            p.at(4, {1}, [&] { apply_first(p); });
            p.at(5, {2}, [&p, index] { p.host.apply(index, Puppet::command(7)); });
        });
    };
    expect_in(second(1), "RAFT-5/states-differ");
    expect_in(second(2),
              "RAFT-5/entry-skipped: server n2 applied entry 2 without the command in entry 1");
}

TEST_CASE("judges: snapshots") {
    expect_in(after_founding(2, [](Puppet& p) { p.store().install_snapshot({5, 1, ""}); }),
              "RAFT-3/snapshot-of-unknown-entry: server n2 has a snapshot of entry 5 (term 1)");
    expect_in(after_founding(2, [](Puppet& p) { p.store().save_snapshot({1, 2, ""}); }),
              "RAFT-3/snapshot-of-unknown-entry: server n2 saved a snapshot of entry 1 (term 2)");
    expect_in(after_founding(2, [](Puppet& p) { p.store().save_snapshot({1, 1, "half"}); }),
              "RAFT-5/snapshot-damaged: server n2 stored a snapshot of entry 1 (term 1)");
    expect_in(after_founding(2, [](Puppet& p) { p.host.restore(p.host.snapshot().substr(1)); }),
              "RAFT-5/snapshot-damaged: server n2 restored");
    expect_in(after_founding(1,
                             [](Puppet& p) {
                                 const raft_kit::Bytes early = p.host.snapshot();
                                 apply_first(p);
                                 p.store().save_snapshot({1, 1, early});
                             }),
              "RAFT-5/snapshot-of-other-state: server n1 stored a snapshot of entry 1 (term 1) "
              "with the state after entry 0");
}

TEST_CASE("judges: changes of the voters") {
    const std::string spare = "servers = 4\nspares = 1";
    CHECK(violations_in(after_founding(
                            1, [](Puppet& p) { p.set_voters(1, {1, 2, 3}); }, spare))
              .empty());
    expect_in(after_founding(
                  1, [](Puppet& p) { p.set_voters(1, {1, 5}); }, spare),
              "RAFT-9/voters-jump: server n1 changed the voters from n1, n2, n3, n4 to n1, n5 in "
              "entry 2 (term 1)");
    expect_in(after_founding(
                  1,
                  [](Puppet& p) {
                      p.set_voters(1, {1, 2, 3});
                      p.set_voters(1, {1, 2});
                  },
                  spare),
              "RAFT-9/two-changes-at-once");
    expect_in(play(
                  [](Puppet& p) {
                      found(p);
                      p.at(3, {1}, [&] { p.set_voters(1, {1, 2, 3}); });
                      p.at(4, {2, 3, 4}, [&] { p.vote(2, 4); });
                      p.at(5, {4}, [&] { p.lead(2); });
                      p.at(6, {4}, [&] { p.set_voters(2, {2, 3, 4}); });
                  },
                  spare),
              "RAFT-9/change-before-own-commit: server n4");
}

TEST_CASE("judges: a server counts on voters that its log names") {
    const auto counting_on = [](const std::set<raft_kit::ServerId>& voters) {
        const auto commit = [&](Puppet& p) {
            p.counts_on = voters;
            p.believes.commit = 1;
        };
        return after_founding(2, commit, "servers = 3\nspares = 1");
    };
    CHECK(violations_in(counting_on({1, 2, 3})).empty());
    expect_in(counting_on({1, 2}),
              "RAFT-9/members-not-in-log: server n2 counts on the voters n1, n2,");
}

TEST_CASE("judges: founders may begin with the same snapshot") {
    const auto founding = [](raft_kit::ServerId first, raft_kit::Index index_of_n2) {
        const auto script = [=](Puppet& p) {
            p.at(1, {first}, [&] { p.store().install_snapshot({5, 1, p.host.snapshot()}); });
            p.at(2, {2}, [&p, index_of_n2] { p.store().install_snapshot({index_of_n2, 1, ""}); });
        };
        return play(script, "servers = 3\nspares = 1");
    };
    CHECK(violations_in(founding(1, 5)).empty());
    expect_in(founding(1, 6), "RAFT-3/snapshot-of-unknown-entry: server n2");
    expect_in(founding(4, 5), "RAFT-3/snapshot-of-unknown-entry: server n4");
}

TEST_CASE("judges: a log may add its founders one by one") {
    const auto after_one_entry = [](const std::set<raft_kit::ServerId>& voters, bool leads) {
        const auto script = [=](Puppet& p) {
            p.at(1, {1}, [&p, voters, leads] {
                p.add(1);
                p.vote(2, 1);
                p.counts_on = voters;
                p.believes.commit = 1;
                if (leads) p.lead(2);
            });
        };
        return play(script, "servers = 3\nspares = 1");
    };
    CHECK(violations_in(after_one_entry({1}, false)).empty());
    expect_in(after_one_entry({4}, false), "RAFT-9/members-not-in-log");
    expect_in(after_one_entry({1, 2}, false), "RAFT-9/members-not-in-log");
    expect_in(after_one_entry({1}, true), "RAFT-8/leader-without-votes");
}

TEST_CASE("judges: only a member with a sound disk must not shut itself down") {
    const auto give_up = [](Puppet& p) { p.host.shut_down("tired"); };
    expect_in(after_founding(2, give_up),
              "AVAIL-1/server-shut-down: server n2 shut itself down in term 1, with a log that "
              "ends with entry 1 (term 1): tired");
    CHECK(violations_in(after_founding(4, give_up, "servers = 3\nspares = 1")).empty());
}

TEST_CASE("judges: a library with files of its own reports, and is not judged on all") {
    const auto forgets_vote = [](Puppet& p) {
        p.host.report().recovered(p.life == 1 ? 0 : 1, 0, {}, {});
        p.at(1, {1}, [&] { p.host.report().vote_durable(1, 2); });
        p.at(2, {1}, [&] { p.host.report().vote_durable(1, 3); });
    };
    const harness::Outcome outcome = play(forgets_vote, "servers = 3", "puppet-files");
    expect_in(outcome, "RAFT-7/vote-lost: server n1 restarted in term 1 with no vote");
    CHECK(!violations_in(outcome).contains("RAFT-6"));
    const auto forgets_entry = [](Puppet& p) {
        p.host.report().recovered(0, 0, {}, {});
        p.at(1, {1}, [&] { p.host.report().appended({1, 0, "x"}); });
        p.at(2, {1}, [&] { p.host.report().log_durable(1); });
    };
    expect_in(play(forgets_entry, "servers = 3", "puppet-files"), "RAFT-7/entries-lost");
}

TEST_CASE("judges: a binding checks promises of its own") {
    expect_in(after_founding(2, [](Puppet& p) { p.host.check("tidy", false, "dust"); }),
              "OWN-1/tidy");
}

}  // namespace lockstep::test::judges
