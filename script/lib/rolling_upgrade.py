"""Upgrades the servers of a cluster one at a time and rolls one back, while the old lockstepctl holds a lock."""
import signal
import subprocess
import time
from pathlib import Path

from lock_load import Broken, Load
from real_cluster import Failure, Lockstepd, Server, wait_for

PATIENCE = 30  # seconds, for a restarted server to serve


class OldControl:
    def __init__(self, program: Path, cluster: Lockstepd) -> None:
        self.command = [str(program), "--server", ",".join(f"127.0.0.1:{server.port}" for server in cluster.servers)]

    def run(self, *words: str) -> None:
        done = subprocess.run([*self.command, *words], capture_output=True, text=True, timeout=120, check=False)
        if done.returncode != 0:
            raise Broken(f"the old `lockstepctl {' '.join(words)}` exits with {done.returncode}: {done.stderr.strip()}")

    def hold(self, lease_ms: int) -> "subprocess.Popen[str]":
        """Returns when the job runs. The job ends when its input is closed."""
        wrapper = subprocess.Popen([*self.command, "lock", "--lease", f"{lease_ms}ms", "wrapped", "--",
                                    "sh", "-c", "echo runs; exec cat"],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if not wrapper.stdout or wrapper.stdout.readline() != "runs\n":
            raise Failure(f"the old `lockstepctl lock` exits with {wrapper.wait()} before the upgrade")
        return wrapper


def restart(cluster: Lockstepd, load: Load, server: Server, program: Path) -> None:
    server.stop(signal.SIGTERM)
    server.command[0] = str(program)
    server.start()

    def all_serve() -> bool:
        load.check()
        cluster.check()
        return all(cluster.commits(one, 1) for one in cluster.servers)
    try:
        wait_for("all servers to grant locks", all_serve, PATIENCE)
    except Failure as error:
        raise Broken(f"after member {server.member} was restarted as {program}: {error}") from error
    load.wait_for_grants(20)


def let_each_lead(cluster: Lockstepd, load: Load, control: OldControl) -> None:
    for server in cluster.servers:
        control.run("leader", str(server.member))
        load.wait_for_grants(10)


def try_values(cluster: Lockstepd, new: Path, upgraded: int) -> None:
    """An old member refuses a value unless each peer answers its question for the release."""
    for server in cluster.servers:
        done = subprocess.run([new / "lockstepctl", "--server", f"127.0.0.1:{server.port}", "--fixed-servers",
                               "lock", "--value", "v", "valued", "--", "true"],
                              capture_output=True, text=True, timeout=120, check=False)
        if done.returncode != 0:
            raise Broken(f"with {upgraded} members upgraded, member {server.member} refuses a value: {done.stderr}")


def check_refusal_after_kill(server: Server, old: Path) -> None:
    server.stop(signal.SIGKILL)
    try:
        done = subprocess.run([old / "lockstepd", *server.command[1:]], capture_output=True, text=True,
                              timeout=PATIENCE, check=False)
    except subprocess.TimeoutExpired as error:
        raise Broken("the old lockstepd runs on a folder whose log has a tail, which it does not read") from error
    if "format version" not in done.stderr:
        raise Broken(f"the old lockstepd exits with {done.returncode} after a kill of the new one: {done.stderr}")


def roll_back(cluster: Lockstepd, load: Load, control: OldControl, old: Path, new: Path) -> None:
    server = cluster.servers[0]
    for program in (new, old):
        restart(cluster, load, server, program / "lockstepd")
        let_each_lead(cluster, load, control)
    restart(cluster, load, server, new / "lockstepd")
    print(f"member {server.member} was rolled back after a clean stop, and is upgraded again", flush=True)


def upgrade_all(cluster: Lockstepd, load: Load, old: Path, new: Path, rest: int) -> None:
    control = OldControl(old / "lockstepctl", cluster)
    old_has_tail = any(cluster.servers[0].data.glob("*.tail"))
    with control.hold(load.lease_ms) as wrapper:
        for done, server in enumerate(cluster.servers, 1):
            restart(cluster, load, server, new / "lockstepd")
            # A server that starts dials the others. So old servers must start beside new ones, too.
            for other in cluster.servers[done:done + 1]:
                restart(cluster, load, other, old / "lockstepd")
            let_each_lead(cluster, load, control)
            try_values(cluster, new, done)
            time.sleep(rest)  # so that the drill outlasts a lease
            print(f"member {server.member} is upgraded, and each member has led", flush=True)
        if not old_has_tail:
            check_refusal_after_kill(cluster.servers[0], old)
        roll_back(cluster, load, control, old, new)
        ended_early = wrapper.poll() is not None
    if ended_early or wrapper.returncode != 0:
        raise Broken(f"the old `lockstepctl lock` lost its lock, and exits with {wrapper.returncode}")
    for words in (["status"], ["locks"], ["locks", "keeper-0"], ["lock", "afterwards", "--", "true"]):
        control.run(*words)
    print("the old lockstepctl kept its lock, and works with the new servers")
