"""Compares the simulated etcd with three real servers, when the leader is paused or killed."""
import json
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

HERE = Path(__file__).resolve().parent
LOCKSTEP = HERE.parents[2] / "build/dev/lockstep"
TTLS = (5, 10, 15)
HOLDERS = 16  # the number of lock holders that each trial starts for each TTL
TRIALS = 4
SEEDS = 200
# The allowed difference between the real and the simulated share of holders that lose their lock.
# It is large for two reasons:
# - All holders of a trial see the same election, so their losses are correlated.
# - In the simulation, about 40% of the holders connect to the leader, instead of a third.
TOLERANCE = 0.33


def free_urls(count):
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"http://127.0.0.1:{one.getsockname()[1]}" for one in sockets]


def start(stack, *command, stdout=subprocess.DEVNULL):
    process = stack.enter_context(subprocess.Popen(command, stdout=stdout, stderr=subprocess.DEVNULL))
    stack.callback(process.kill)
    return process


def start_cluster(stack):
    """Starts three servers. Returns a map from each client URL to its process."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    urls = free_urls(6)
    members = ",".join(f"n{i}={urls[3 + i]}" for i in range(3))
    return {
        urls[i]: start(stack, "etcd", f"--name=n{i}", f"--data-dir={folder}/{i}", f"--initial-cluster={members}",
                       f"--listen-client-urls={urls[i]}", f"--advertise-client-urls={urls[i]}",
                       f"--listen-peer-urls={urls[3 + i]}", f"--initial-advertise-peer-urls={urls[3 + i]}")
        for i in range(3)
    }


def leader_of(etcdctl):
    for _ in range(60):
        done = subprocess.run([*etcdctl, "endpoint", "status", "-w", "json"], capture_output=True, check=False)
        for one in json.loads(done.stdout) if done.returncode == 0 else []:
            if one["Status"].get("leader") == one["Status"]["header"]["member_id"]:
                return one["Endpoint"]
        time.sleep(0.5)
    raise AssertionError("etcd has elected no leader")


def real_losses(blow):
    """Sends the signal `blow` to a real etcd leader. Counts the lost locks for each TTL."""
    with ExitStack() as stack:
        servers = start_cluster(stack)
        # Turn off etcdctl's gRPC pings, to match the defaults of the client library and of the model.
        etcdctl = ("etcdctl", "--endpoints=" + ",".join(servers), "--keepalive-time=0s")
        leader_of(etcdctl)
        holders = []
        for number in range(HOLDERS):  # stagger the starts, so that the holders renew at different moments
            for ttl in TTLS:
                holder = start(stack, *etcdctl, "lock", f"--ttl={ttl}", f"job-{ttl}-{number}", stdout=subprocess.PIPE)
                if not holder.stdout.readline():
                    raise AssertionError("a holder did not get its lock")
                holders.append((ttl, holder))
            time.sleep(max(TTLS) / 3 / HOLDERS)
        leader = servers[leader_of(etcdctl)]
        if any(holder.poll() is not None for _, holder in holders):
            raise AssertionError("a holder has lost its lock without a fault")
        leader.send_signal(blow)
        time.sleep(max(TTLS) + 4)
        return Counter(ttl for ttl, holder in holders if holder.poll() is not None)


def simulated_share(kind, ttl):
    done = subprocess.run(
        [LOCKSTEP, "explore", HERE / "cases/etcd-leader-hangs.toml", f"--seeds={SEEDS}", "--no-out", "--no-shrink",
         "--set", f"lease.ttl={ttl}s", "--set", f"fault[1].kind={kind}", "--json", "-"],
        capture_output=True, check=False)
    return next(one["violated"] for one in json.loads(done.stdout)["properties"] if one["id"] == "LIVE-5") / SEEDS


class LeaderFails(unittest.TestCase):
    def compare(self, blow, kind, trials):
        lost = sum((real_losses(blow) for _ in range(trials)), Counter())
        real = {ttl: lost[ttl] / (trials * HOLDERS) for ttl in TTLS}
        model = {ttl: simulated_share(kind, ttl) for ttl in TTLS}
        for ttl in TTLS:
            print(f"{blow.name}, TTL {ttl} s: {real[ttl]:.0%} of the real holders lose their lock, "
                  f"and {model[ttl]:.0%} in the model")
            with self.subTest(ttl=ttl):
                self.assertAlmostEqual(real[ttl], model[ttl], delta=TOLERANCE)
        return real, model

    def test_a_leader_that_hangs_costs_short_leases(self):
        real, model = self.compare(signal.SIGSTOP, "pause", TRIALS)
        self.assertGreater(real[5], real[15])
        self.assertGreater(model[5] - model[15], (real[5] - real[15]) / 2)

    def test_a_killed_leader_costs_hardly_any(self):
        _, model = self.compare(signal.SIGKILL, "crash-kill", TRIALS // 2)
        self.assertLess(model[5], 0.1)


if __name__ == "__main__":
    unittest.main()
