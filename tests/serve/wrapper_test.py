"""`lockstepctl lock`, with a real server and real jobs. Each test has a lock of its own."""

import concurrent.futures
import contextlib
import fcntl
import os
import pathlib
import select
import signal
import subprocess
import sys
import tempfile
import termios
import unittest

from cluster import LOCKSTEPCTL, PATIENCE, until
from ctl_support import DEAD_URL, ENVIRONMENT, ctl, server_for_module
from relay import Relay

BUSY, LOST, UNAVAILABLE, SYSTEM = 75, 76, 69, 71
# Its children ignore SIGTERM, leave the session, and fork twice. All of them keep the FIFO open.
STUBBORN = r"""
exec 3>"$1" >/dev/null 2>&1
trap 'echo term >&3' TERM
stay='trap "" TERM HUP; echo up >&3; exec sleep 200'
sh -c "$stay" &
setsid sh -c "$stay" &
(setsid sh -c "$stay" &)
echo up >&3
wait; wait
"""


def setUpModule():
    global SERVER
    SERVER = server_for_module()


def state_of(name):
    return SERVER.settled("GET", f"/locks/{name}")[1]


def take(name, wait=0, lease=600):
    body = {"clientId": "rival", "leaseDurationMs": lease * 1000, "waitMs": wait * 1000}
    status, answer = SERVER.settled("POST", f"/locks/{name}/acquire", body)
    assert status == 200, answer
    return answer["fencingToken"]


def take_away(name):
    status, answer = SERVER.settled("DELETE", f"/locks/{name}", state_of(name)["holder"])
    assert status == 200, answer


def children_of(process):
    found = []
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(stat.read_text(errors="replace").rpartition(")")[2].split()[1]) == process:
                found.append(int(stat.parent.name))
    return found


class Wrapper:
    """A wrapper in a process group of its own. Its job is a shell script, whose $1 is a FIFO."""

    def __init__(self, name, script, *options, server=None, **popen):
        self._folder = tempfile.TemporaryDirectory()
        fifo = os.path.join(self._folder.name, "fifo")
        os.mkfifo(fifo)
        self._fifo = os.open(fifo, os.O_RDONLY | os.O_NONBLOCK)
        self.said = ""
        self.process = subprocess.Popen(
            [LOCKSTEPCTL, "--server", server or SERVER.url, "lock", *options, name, "--", "sh", "-c", script, "sh",
             fifo], env=ENVIRONMENT, **({"process_group": 0, "stderr": subprocess.PIPE, "text": True} | popen))

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.process.kill()
        self.process.communicate(timeout=PATIENCE)
        os.close(self._fifo)
        self._folder.cleanup()

    def is_gone(self):
        """True if no process of the job has the FIFO open."""
        with contextlib.suppress(BlockingIOError):
            while data := os.read(self._fifo, 4096):
                self.said += data.decode()
            return True
        return False

    def hear(self, word, times=1):
        until(lambda: (self.is_gone(), self.said.count(word) >= times)[1], f"the job to say {word}")

    def guardian(self):
        (guardian,) = children_of(self.process.pid)
        return guardian

    def end(self):
        self.errors = self.process.communicate(timeout=PATIENCE)[1]
        return self.process.returncode


class Results(unittest.TestCase):
    def lock(self, *arguments, **options):
        return ctl(SERVER.url, "lock", *arguments, **options)

    def test_the_job_gets_streams_arguments_and_a_growing_token(self):
        script = 'cat; echo "$LOCKSTEP_LOCK $1 $LOCKSTEP_FENCING_TOKEN"; echo oh >&2; ls /proc/$$/fd'
        tokens = []
        for _ in range(2):
            done = self.lock("a/../b ü?", "--", "sh", "-c", script, "--", "--wait", input="in\n")
            self.assertRegex(done.stdout, r"\Ain\na/\.\./b ü\? --wait \d+\n0\n1\n2\n\Z")
            self.assertEqual((done.returncode, done.stderr), (0, "oh\n"))
            tokens.append(int(done.stdout.split()[4]))
        self.assertLess(tokens[0], tokens[1])

    def test_the_exit_code_is_the_jobs_and_the_lock_is_released(self):
        jobs = {42: ["sh", "-c", "exit 42"], 137: ["sh", "-c", "kill -9 $$"], 127: ["/no/such/job"], 126: ["/etc"]}
        for code, job in jobs.items():
            with self.subTest(code):
                self.assertEqual(self.lock("--lease", "10m", "status", "--", *job).returncode, code)
                self.assertFalse(state_of("status")["held"])

    def test_the_job_inherits_the_callers_signal_settings(self):
        show = ["grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status"]
        alone = subprocess.run(["nohup", *show], capture_output=True, text=True, check=True).stdout
        wrapped = subprocess.run(["nohup", LOCKSTEPCTL, "--server", SERVER.url, "lock", "mask", "--", *show],
                                 capture_output=True, text=True, check=True, env=ENVIRONMENT).stdout
        self.assertEqual(wrapped, alone)

    def test_a_limited_wait_gives_up_without_starting_the_job(self):
        take("busy")
        for wait in ("0", "300ms"):
            done = self.lock("--wait", wait, "busy", "--", "echo", "started")
            self.assertEqual((done.returncode, done.stdout), (BUSY, ""))
            self.assertIn("lockstepctl locks busy", done.stderr)

    def test_a_waiter_says_so_on_a_terminal(self):
        take("slow")
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        with Wrapper("slow", "true") as in_script, Wrapper("slow", "true", stderr=terminal):
            self.assertTrue(select.select([screen], [], [], PATIENCE)[0])
            self.assertIn(b"waiting for the lock", os.read(screen, 4096))
            take_away("slow")
            self.assertEqual((in_script.end(), in_script.errors), (0, ""))

    def test_without_a_server_the_job_does_not_start(self):
        done = ctl(DEAD_URL, "--timeout", "300ms", "lock", "x", "--", "echo", "started")
        self.assertEqual((done.returncode, done.stdout), (UNAVAILABLE, ""))

    def test_waiters_run_in_their_order_and_an_interrupted_one_leaves(self):
        take("queue")
        with contextlib.ExitStack() as stack:
            waiters = []
            for count in (1, 2, 3):
                waiters.append(stack.enter_context(Wrapper("queue", 'echo "$LOCKSTEP_FENCING_TOKEN" >"$1"')))
                until(lambda: state_of("queue")["waiterCount"] == count, "a waiter")
            waiters[1].process.terminate()
            self.assertEqual(waiters[1].end(), 128 + signal.SIGTERM)
            until(lambda: state_of("queue")["waiterCount"] == 2, "the waiter to leave")
            take_away("queue")
            self.assertEqual([waiters[0].end(), waiters[2].end()], [0, 0])
            self.assertTrue(all(waiter.is_gone() for waiter in waiters))
            self.assertEqual(waiters[1].said, "")
            self.assertLess(int(waiters[0].said), int(waiters[2].said))

    def test_a_lost_grant_is_fetched_again_with_the_same_key(self):
        with Relay(SERVER.port) as relay:
            relay.answers_to_lose, relay.only_to = 1, b"/acquire"
            done = ctl(relay.url, "lock", "--lease", "10m", "--wait", "0", "retry", "--", "true")
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            self.assertEqual(b"".join(relay.requests).count(b"/acquire"), 2)

    def test_signals_reach_the_job_which_keeps_the_lock_until_it_ends(self):
        script = 'exec 3>"$1"; for s in TERM HUP INT USR1; do trap "echo $s >&3" $s; done; echo up >&3\n' \
                 'trap "exit 3" USR2; while :; do sleep 0.05; done'
        # A test that runs in the background of a script inherits an ignored SIGINT.
        with Wrapper("signals", script, preexec_fn=default_signals) as wrapper:
            wrapper.hear("up")
            for name in ("TERM", "HUP", "INT", "USR1"):
                wrapper.process.send_signal(signal.Signals["SIG" + name])
                wrapper.hear(name)
            self.assertTrue(state_of("signals")["held"])
            wrapper.process.send_signal(signal.SIGUSR2)
            self.assertEqual(wrapper.end(), 3)

    def test_the_job_has_the_terminal_and_gets_each_ctrl_c_once(self):
        job = ("import signal\n"
               "signal.pthread_sigmask(signal.SIG_BLOCK, {2, 10}); print('read', open('/dev/tty').readline())\n"
               "while signal.sigwait({2, 10}) == 2: print('interrupt', flush=True)\n")

        def take_terminal():
            default_signals()
            os.setsid()
            fcntl.ioctl(0, termios.TIOCSCTTY, 0)

        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        script = f'exec {sys.executable} -u -c "{job}" >"$1"'
        with Wrapper("terminal", script, stdin=terminal, process_group=None, preexec_fn=take_terminal) as wrapper:
            os.write(keyboard, b"hello\n")
            wrapper.hear("read hello")
            # Otherwise a forwarded copy could merge with the terminal's own signal.
            wrapper.process.send_signal(signal.SIGSTOP)
            os.write(keyboard, b"\x03")
            wrapper.hear("interrupt")
            wrapper.process.send_signal(signal.SIGCONT)
            wrapper.process.send_signal(signal.SIGUSR1)
            self.assertEqual(wrapper.end(), 0)
            self.assertTrue(wrapper.is_gone())
            self.assertEqual(wrapper.said.count("interrupt"), 1)


def default_signals():
    for number in (signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)


class Faults(unittest.TestCase):
    """Each case waits for a lease to end, so they run side by side."""

    LEASE = ("--lease", "6s")

    def test_each_case(self):
        cases = [name for name in dir(self) if name.startswith("case_")]
        with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
            for name, result in [(name, pool.submit(getattr(self, name), name)) for name in cases]:
                with self.subTest(name):
                    result.result()

    @contextlib.contextmanager
    def stubborn_job(self, name, server=None):
        """After the body, checks that all processes of the job are gone when a rival gets the lock."""
        with Wrapper(name, STUBBORN, *self.LEASE, server=server) as wrapper:
            wrapper.hear("up", 4)
            self.assertFalse(wrapper.is_gone())
            yield wrapper
            take(name, wait=PATIENCE // 2)
            self.assertTrue(wrapper.is_gone(), "the job outlived its lease")
            with contextlib.suppress(ProcessLookupError):
                os.killpg(wrapper.process.pid, signal.SIGCONT)
            wrapper.end()
            self.assertEqual(state_of(name)["holder"]["clientId"], "rival")

    def case_cut_off_or_server_hangs(self, name):
        with Relay(SERVER.port) as relay, self.stubborn_job(name, relay.url) as wrapper:
            relay.flowing.clear()
        self.assertEqual(wrapper.process.returncode, LOST)
        self.assertIn("term", wrapper.said)
        self.assertIn(f"lost the lock {name}", wrapper.errors)

    def case_connections_refused(self, name):
        relay = Relay(SERVER.port)
        with self.stubborn_job(name, relay.url) as wrapper:
            relay.__exit__()
        self.assertEqual(wrapper.process.returncode, LOST)

    def case_renewal_refused(self, name):
        with self.stubborn_job(name) as wrapper:
            take_away(name)
            wrapper.process.wait(PATIENCE)
        self.assertEqual(wrapper.process.returncode, LOST)
        self.assertNotIn("term", wrapper.said, "the lock was gone, so the job must get no grace")

    def case_wrapper_killed(self, name):
        with self.stubborn_job(name) as wrapper:
            wrapper.process.kill()
        self.assertIn("term", wrapper.said)

    def case_process_group_killed(self, name):
        with self.stubborn_job(name) as wrapper:
            os.killpg(wrapper.process.pid, signal.SIGKILL)

    def case_killed_by_name(self, name):
        with self.stubborn_job(name) as wrapper:
            for process in (wrapper.guardian(), wrapper.process.pid):
                names = "".join(pathlib.Path(f"/proc/{process}/{file}").read_text() for file in ("comm", "cmdline"))
                if "lockstep" in names or name in names:
                    os.kill(process, signal.SIGKILL)
        self.assertIn("term", wrapper.said)

    def case_wrapper_stopped(self, name):
        with self.stubborn_job(name) as wrapper:
            wrapper.process.send_signal(signal.SIGSTOP)
        self.assertEqual(wrapper.process.returncode, LOST)

    def case_ctrl_z(self, name):
        with self.stubborn_job(name) as wrapper:
            os.killpg(wrapper.process.pid, signal.SIGTSTP)
        self.assertEqual(wrapper.process.returncode, LOST)

    def case_guardian_killed(self, name):
        with self.stubborn_job(name) as wrapper:
            os.kill(wrapper.guardian(), signal.SIGKILL)
        self.assertEqual(wrapper.process.returncode, SYSTEM)

    def case_guardian_stopped_and_cut_off(self, name):
        with Relay(SERVER.port) as relay, self.stubborn_job(name, relay.url) as wrapper:
            os.kill(wrapper.guardian(), signal.SIGSTOP)
            relay.flowing.clear()
        self.assertEqual(wrapper.process.returncode, LOST)

    def case_children_outlive_the_job(self, name):
        with self.stubborn_job(name) as wrapper:
            guardian = wrapper.guardian()
            (job,) = [child for child in children_of(guardian) if os.getpgid(child) == wrapper.process.pid
                      and pathlib.Path(f"/proc/{child}/comm").read_text() == "sh\n"]
            os.kill(job, signal.SIGUSR1)
            self.assertIn("waiting for sleep", wrapper.process.stderr.readline())
            (worker,) = [child for child in children_of(guardian) if os.getsid(child) == os.getsid(0)
                         and pathlib.Path(f"/proc/{child}/comm").read_text() == "sleep\n"]
            os.kill(worker, signal.SIGKILL)
        self.assertEqual(wrapper.process.returncode, 128 + signal.SIGUSR1)
        self.assertIn("left running", wrapper.errors)

    def case_renewals_move_on_from_a_server_that_hangs(self, name):
        with Relay(SERVER.port) as first, Relay(SERVER.port) as second, \
                Wrapper(name, 'echo up >"$1"; read line', *self.LEASE, server=f"{DEAD_URL},{first.url},{second.url}",
                        stdin=subprocess.PIPE) as wrapper:
            wrapper.hear("up")
            holder = state_of(name)["holder"]
            first.flowing.clear()
            until(lambda: b"".join(second.requests).count(b"/renew") >= 3, "renewals beyond the first lease")
            moving = dict.fromkeys(["heldForMs", "heldSince", "remainingMs"])
            self.assertEqual(state_of(name)["holder"] | moving, holder | moving)
            wrapper.process.stdin.write("\n")
            self.assertEqual(wrapper.end(), 0)

    def case_a_waiter_moves_on_from_a_server_that_hangs(self, name):
        take(name)
        with Relay(SERVER.port) as first, Relay(SERVER.port) as second, \
                Wrapper(name, "true", server=f"{first.url},{second.url}") as wrapper:
            until(lambda: state_of(name)["waiterCount"] == 1, "the waiter")
            first.flowing.clear()
            until(lambda: second.requests, "the call to the second server")
            take_away(name)
            self.assertEqual(wrapper.end(), 0)

    def case_a_paused_waiter_does_not_use_its_stale_grant(self, name):
        take(name)
        with Wrapper(name, 'echo "$LOCKSTEP_FENCING_TOKEN" >"$1"', *self.LEASE) as wrapper:
            until(lambda: state_of(name)["waiterCount"] == 1, "the waiter")
            wrapper.process.send_signal(signal.SIGSTOP)
            take_away(name)
            overtaker = take(name, wait=PATIENCE // 2)
            wrapper.process.send_signal(signal.SIGCONT)
            until(lambda: state_of(name)["waiterCount"] == 1 or wrapper.process.poll() is not None, "a second wait")
            take_away(name)
            self.assertEqual(wrapper.end(), 0)
            self.assertTrue(wrapper.is_gone())
            self.assertGreater(int(wrapper.said), overtaker)


if __name__ == "__main__":
    unittest.main()
