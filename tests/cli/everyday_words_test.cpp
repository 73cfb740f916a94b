// Words that a new user types before reading the manual.
#include "tests/cli/program.hpp"

#include <string>

namespace lockstep::test::program {

TEST_CASE("words: a synonym or a slip gets the name that was meant") {
    const Folder folder;
    const auto with_key = [&](const std::string& line) {
        return "run " + folder.write("s.toml", "[[fault]]\nkind = 'pause'\n" + line);
    };
    refuses(with_key("duration = '5s'"), "did you mean for?");
    refuses(with_key("target = 'holder'"), "did you mean aim?");
    refuses(with_key("start = '5s'"), "did you mean at?");
    refuses("run calm --set cluster.nodes=5", "did you mean cluster.servers?");
    refuses("run calm --set lease.duration=5s", "did you mean lease.ttl?");
    refuses("lease --ttl 10s", "did you mean --lease?");
    refuses("gaet", "did you mean gate?");
    refuses("run chaos 42", "did you mean --seed 42?");
    refuses("gate chaos 42", "did you mean --seeds 42");
    refuses("run chaos lease.ttl=5s", "did you mean --set lease.ttl=5s?");
    refuses("explore four-faults --set lease.ttl=5s,10s,30s",
            "lease four-faults --lease 5s,10s,30s");
}

TEST_CASE("words: a printed command has only the last value of a key") {
    const Answer run = lockstep_says("run calm --set lease.ttl=5s --set lease.ttl=7s");
    CHECK(says(run, "run calm --seed 1 --set lease.ttl=7s\n"));
}

TEST_CASE("words: gc-pause, partition and failover are kinds of faults") {
    const Folder folder;
    const auto run = [&](const std::string& pause, const std::string& cut,
                         const std::string& crash) {
        folder.write("s.toml", "fault = [{aim = 'holder', at = '4s', for = '15s', " + pause +
                                   "}, {aim = 'follower', at = '20s', for = '3s', " + cut +
                                   "}, {at = '30s', " + crash + "}]");
        return folder.lockstep_says("run s.toml");
    };
    const Answer everyday = run("kind = 'gc-pause'", "kind = 'partition'", "kind = 'failover'");
    INFO(everyday.out);
    CHECK(says(everyday, "1 pause, 1 partition, 1 crash; 1 leader failover"));
    CHECK(everyday.out ==
          run("kind = 'pause'", "kind = 'cut'", "kind = 'crash-kill', aim = 'leader', for = '10s'")
              .out);
    CHECK(says(run("kind = 'pause'", "kind = 'cut'", "kind = 'failover', aim = 'holder'"),
               "a failover hits the leader"));
    CHECK(says(lockstep_says("run pause-past-lease --set 'fault[1].kind=failover'"),
               "1 crash; 1 leader failover"));
    CHECK(lockstep_says("run calm --set swarm.kinds=gc-pause,partition").code == 0);
    for (const std::string word : {"gc-pause", "partition", "failover"}) {
        const Answer explained = lockstep_says("explain " + word);
        CHECK(explained.out.starts_with(word + "\n"));
        CHECK(says(explained, "A kind of fault"));
    }
}

}  // namespace lockstep::test::program
