// Scenarios with many workers and locks.
#include "tests/cli/program.hpp"

namespace lockstep::test::fleet {
namespace {

using program::Answer;
using program::Folder;
using program::refuses;
using program::says;

const std::string late_write = R"(lease.ttl = "3s"
resource.fencing = "none"
workload = { hold = "1s..2s", think = "1s..3s" }
run.faults_for = "20s"
fault = [{ kind = "gc-pause", aim = "trigger", at = "8s", for = "8s", when.point = "before-write" }]
)";

TEST_CASE("fleet: clients beyond 26 have numbers, and faults can name them") {
    const Folder folder;
    folder.write("s.toml", R"(cluster = { clients = 60, locks = 4 }
run.faults_for = "10s"
fault = [{ kind = "crash-kill", aim = "worker-60", at = "4s", for = "1s" }])");
    CHECK(says(folder.lockstep_says("run s.toml"), "kill of worker-60"));
    CHECK(folder.lockstep_says("run s.toml --set cluster.clients=59").code == 2);
    refuses("run calm --set cluster.clients=2001", "2000");
    refuses("run redis-calm --set cluster.clients=27", "cluster.sessions");
}

TEST_CASE("fleet: a partition reaches the links that are first used while it lasts") {
    const Folder folder;
    folder.write("s.toml", R"(cluster = { clients = 40, locks = 40 }
workload = { think = "4s..5s", hold = "10ms" }
run = { faults_for = "20s", exact_times = true }
fault = [{ kind = "partition", aim = "clients", peers = ["resources"], at = "1s", for = "19s" }])");
    CHECK(folder.lockstep_says("run s.toml --until 19s --events cut.jsonl").code != 1);
    CHECK(folder.read("cut.jsonl").contains("grant-told"));
    CHECK_FALSE(folder.read("cut.jsonl").contains("write-accepted"));
    CHECK(folder.lockstep_says("run s.toml --events all.jsonl").code == 0);
    CHECK(folder.read("all.jsonl").contains("write-accepted"));
}

TEST_CASE("fleet: a lock that nobody wants is not without work") {
    const Folder folder;
    folder.write("s.toml", R"(cluster = { clients = 4, locks = 4 }
lease.ttl = "15s"
workload = { hold = "2m..3m", work_within = "100s" }
fault = [{ kind = "crash-kill", aim = "holder", at = "20s", for = "5s" }])");
    CHECK(folder.lockstep_says("explore s.toml --seeds 10 --no-out").code == 0);
    const Answer slow =
        folder.lockstep_says("explore s.toml --seeds 10 --no-out --set lease.ttl=5m");
    CHECK(slow.code == 1);
    CHECK(says(slow, "LIVE-5"));
}

TEST_CASE("fleet: two workers of one client have different names") {
    const Folder folder;
    folder.write("s.toml", "cluster = { clients = 1, sessions = 2 }\n" + late_write);
    const Answer run = folder.lockstep_says("run s.toml");
    CHECK(says(run, "worker-a.1"));
    CHECK(says(run, "worker-a.2"));
    CHECK_FALSE(says(run, "earlier update is lost"));
    folder.write("wait.toml", R"(cluster = { clients = 1, sessions = 3 }
workload = { hold = "3s..4s", served_within = "2s" })");
    CHECK(says(folder.lockstep_says("run wait.toml"), "client worker-a."));
    folder.write("idle.toml", R"(cluster = { clients = 1, sessions = 3 }
workload = { hold = "3s..4s", must_survive = true, mistake = "stops-when-disconnected" }
fault = [{ kind = "failover", at = "10s" }])");
    const Answer idle = folder.lockstep_says("run idle.toml");
    CHECK(says(idle, " had held lock job"));
    CHECK_FALSE(says(idle, "client worker-a had held"));
}

TEST_CASE("fleet: a failure shrinks to the workers and the lock of its story") {
    for (const std::string cluster : {"clients = 60", "clients = 6, sessions = 10"}) {
        const Folder folder;
        folder.write("s.toml", std::string("cluster = { locks = 12, ")
                                   .append(cluster)
                                   .append(" }\n")
                                   .append(late_write));
        const Answer shrunk = folder.lockstep_says("shrink s.toml --seed 1 --out small.toml");
        INFO(shrunk.out);
        CHECK(says(shrunk, "clients to 2"));
        CHECK(says(shrunk, "12 locks to 1"));
        CHECK_FALSE(says(shrunk, "worker-a."));
    }
}

TEST_CASE("fleet: the timeline folds the workers that its story does not name") {
    const Folder folder;
    folder.write("s.toml", "cluster = { clients = 60, locks = 12 }\n" + late_write);
    CHECK(folder.lockstep_says("run s.toml --html run.html").code == 1);
    CHECK(folder.read("run.html").contains("all others"));
    CHECK(folder.read("run.html").size() < 1'100'000);
}

}  // namespace
}  // namespace lockstep::test::fleet
