"""`lockstepctl lock` with jobs whose descendants outlive them."""

import contextlib
import fcntl
import os
import pathlib
import select
import shlex
import signal
import subprocess
import sys
import tempfile
import termios
import unittest
from collections.abc import Iterator
from typing import Any

from cluster import PATIENCE, until
from ctl_support import ctl, server_for_module
from relay import Relay
from wrapper_test import LOST, SYSTEM, Wrapper, default_signals

WAITS = r"\Alockstepctl: the job has ended; keeping the lock, and waiting for .*\(\d+\)\n\Z"
# All processes of a job have the FIFO as descriptor 3, and the test's pipe as descriptor 4.
PRELUDE = 'exec 3>"$1" 4<&0 2>/dev/null\n'
WORK = "sh -c 'read line <&4; echo done >&3'"


def setUpModule() -> None:
    global SERVER
    SERVER = server_for_module()


def python(code: str) -> str:
    start = "import ctypes, os, signal, threading, time\ndef work(): os.read(4, 1); os.write(3, b'done')\n"
    return f"{sys.executable} -c {shlex.quote(start + code)}"


def next_line(wrapper: Wrapper) -> str:
    assert select.select([wrapper.process.stderr], [], [], PATIENCE)[0], "the wrapper is silent"
    return str(wrapper.process.stderr.readline())


def finish_work(wrapper: Wrapper) -> None:
    print(file=wrapper.process.stdin, flush=True)


class Case(unittest.TestCase):
    count = 0

    def job(self, script: str, *options: str, **more: Any) -> Wrapper:
        Case.count += 1
        self.name = f"lock-{Case.count}"
        defaults = {"server": SERVER.url, "stdin": subprocess.PIPE, "preexec_fn": default_signals}
        return Wrapper(self.name, PRELUDE + script, *options, **(defaults | more))

    @contextlib.contextmanager
    def waiting(self, script: str, *options: str, **more: Any) -> Iterator[Wrapper]:
        """The body begins when the job has ended, and the wrapper has said that it waits."""
        with self.job(script, *options, **more) as wrapper:
            self.assertRegex(next_line(wrapper), WAITS)
            yield wrapper

    def assert_ends(self, wrapper: Wrapper, code: int, errors: str = r"\A\Z") -> None:
        wrapper.process.wait(PATIENCE)  # with its input still open
        self.assertEqual(wrapper.end(), code)
        self.assertRegex(wrapper.errors, errors)
        self.assertTrue(wrapper.is_gone())

    def is_held(self) -> bool:
        return bool(SERVER.lock(self.name)["held"])


class Work(Case):
    def test_a_slow_process_substitution_writes_all_rows(self) -> None:
        rows = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "rows"
        script = 'seq 10 | tee >(while read -r row; do sleep 0.3; echo "$row"; done >"$0") >/dev/null'
        done = ctl(SERVER.url, "lock", "rows", "--", "bash", "-c", script, rows)
        self.assertEqual((done.returncode, len(rows.read_text().split())), (0, 10))
        self.assertRegex(done.stderr, WAITS)

    def test_each_kind_of_descendant_keeps_the_lock(self) -> None:
        kinds = {
            "child": f"{WORK} &",
            "double fork": f"( ({WORK} &) & )",
            "own group": python("os.setpgid(0, 0); work()") + " &",
            "no main thread": python("threading.Thread(target=work).start(); ctypes.CDLL(None).pthread_exit(0)") + " &",
            "relay of forks": python("for _ in range(300):\n if os.fork(): os._exit(0)\nwork()") + " &",
            "the job has a session of its own": "exec setsid sh -c " + shlex.quote(f"{WORK} &"),
            # The parent never reaps it, so it ends as a zombie.
            "child of a daemon": python("if os.fork(): os.setsid(); time.sleep(200)\nwork()") + " &",
        }
        with Relay(SERVER.port) as relay, contextlib.ExitStack() as stack:
            jobs = {kind: (stack.enter_context(self.waiting(script, server=relay.url)), self.name)
                    for kind, script in kinds.items()}
            renewals = b"".join(relay.requests).count(b"/renew") + 2 * len(jobs)
            until(lambda: b"".join(relay.requests).count(b"/renew") >= renewals, "renewals")
            for kind, (wrapper, self.name) in jobs.items():
                with self.subTest(kind):
                    self.assertTrue(self.is_held())
                    finish_work(wrapper)
                    self.assert_ends(wrapper, 0, "as daemons: python" if "daemon" in kind else r"\A\Z")
                    self.assertIn("done", wrapper.said)
                    self.assertFalse(self.is_held())

    def test_the_exit_code_is_the_jobs(self) -> None:
        for job, worker in (0, 5), (3, 0), (3, 5):
            with self.subTest(job=job, worker=worker), self.waiting(f"({WORK}; exit {worker}) & exit {job}") as wrapper:
                finish_work(wrapper)
                self.assert_ends(wrapper, job)

    def test_a_blocked_standard_error_does_not_stop_the_renewals(self) -> None:
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        full = os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ)))
        with Relay(SERVER.port) as relay, \
                self.job(f"{WORK} &", "--renew", "200ms", server=relay.url, stderr=writer) as wrapper:
            until(lambda: b"".join(relay.requests).count(b"/renew") >= 10, "renewals")
            finish_work(wrapper)
            wrapper.hear("done")
            until(lambda: not self.is_held(), "the release")
            os.read(reader, full)
            self.assertEqual(wrapper.end(), 0)

    def test_a_minimum_time_neither_ends_the_work_nor_is_ended_by_it(self) -> None:
        for time, stays in ("100ms", False), ("1h", True):
            with self.subTest(time), self.waiting(f"{WORK} &", "--at-least", time) as wrapper:
                self.assertTrue(self.is_held())
                finish_work(wrapper)
                self.assert_ends(wrapper, 0)
                self.assertEqual(self.is_held(), stays)


class Daemons(Case):
    NAMED = r"stopped the processes that the job had left running as daemons: .*sleep \(\d+\)\n\Z"

    def test_a_daemon_and_its_children_are_stopped_and_named(self) -> None:
        with self.job("""setsid sh -c 'trap "" TERM; sleep 200 & wait' &""") as wrapper:
            self.assert_ends(wrapper, 0, self.NAMED)
            self.assertFalse(self.is_held())

    def test_a_daemon_serves_until_the_work_has_ended(self) -> None:
        daemon = "setsid sh -c 'sleep 2; echo serves >&3; exec sleep 200' &"
        with self.waiting(f"{daemon} {WORK} &") as wrapper:
            wrapper.hear("serves")
            finish_work(wrapper)
            self.assert_ends(wrapper, 0, self.NAMED)

    def test_a_process_may_become_a_daemon_during_the_wait(self) -> None:
        with self.waiting("(read line <&4; exec setsid sleep 200) &") as wrapper:
            finish_work(wrapper)
            self.assert_ends(wrapper, 0, self.NAMED)

    def test_a_daemon_does_not_keep_the_reader_of_its_output_waiting(self) -> None:
        reader = "while read -r row; do sleep 0.3; echo $row; done >rows"
        kinds = {
            "process substitution": f"exec > >({reader}); setsid sleep 200 &",
            "two readers": f"exec > >({reader}); exec 2> >(cat); setsid sleep 200 &",
            "FIFO": f"mkfifo f; ({reader}) <f & exec >f; setsid sleep 200 &",
            "ignores SIGTERM": f"""exec > >({reader}); setsid sh -c 'trap "" TERM; sleep 200; :' &""",
            "late daemon": f"exec > >({reader}); (sleep 1; exec setsid sleep 200) &",
        }
        for kind, script in kinds.items():
            with self.subTest(kind), tempfile.TemporaryDirectory() as folder, \
                    self.waiting("exec bash -c " + shlex.quote(f"cd {folder}; {script} seq 8; exit 3")) as wrapper:
                self.assert_ends(wrapper, 3, self.NAMED)
                self.assertEqual(wrapper.errors.count("sleep ("), 1)
                self.assertEqual(pathlib.Path(folder, "rows").read_text().split(), list("12345678"))
                self.assertFalse(self.is_held())

    def test_a_daemon_with_a_pipe_serves_while_a_worker_writes_to_it(self) -> None:
        daemon = "setsid sh -c 'sleep 3; echo serves >&3; exec sleep 200' &"
        with self.waiting(f"({daemon} {WORK}) | cat &") as wrapper:
            wrapper.hear("serves")
            finish_work(wrapper)
            self.assert_ends(wrapper, 0, self.NAMED)

    def test_only_the_daemon_that_blocks_a_reader_is_stopped_early(self) -> None:
        agent = "setsid sh -c 'sleep 3; echo serves >&3; exec tail -f /dev/null' &"
        with self.waiting(f"{agent} (setsid sleep 200 &) | (cat; echo read >&3; {WORK}) &") as wrapper:
            wrapper.hear("read")
            wrapper.hear("serves")
            finish_work(wrapper)
            self.assert_ends(wrapper, 0, r"as daemons: sleep \(\d+\), tail \(\d+\)\n\Z")

    def test_a_worker_may_wait_for_the_output_of_its_child_in_another_session(self) -> None:
        with self.waiting("""(echo "$(setsid sh -c 'sleep 3; echo whole')" >&3) &""") as wrapper:
            self.assert_ends(wrapper, 0)
            self.assertIn("whole", wrapper.said)


class Signals(Case):
    # The second worker is in another process group, and the third is a grandchild.
    WORKERS = "sleep 200 & " + python("os.setpgid(0, 0); os.write(3, b'up'); time.sleep(200)") + " & (sleep 200; :) &"

    def test_a_signal_during_the_wait_reaches_all_and_is_no_success(self) -> None:
        for send in os.kill, os.killpg:
            for number in signal.SIGTERM, signal.SIGHUP:
                with self.subTest(send=send, number=number), self.waiting(self.WORKERS) as wrapper:
                    wrapper.hear("up")
                    send(wrapper.process.pid, number)
                    self.assert_ends(wrapper, 128 + number)
                    self.assertFalse(self.is_held())

    def test_a_signal_that_ends_the_job_reaches_its_descendants(self) -> None:
        for send, number, trap, code in ((os.kill, signal.SIGTERM, "", 143), (os.killpg, signal.SIGHUP, "", 129),
                                         (os.kill, signal.SIGTERM, "trap 'exit 3' TERM;", 3),
                                         (os.kill, signal.SIGTERM, "trap 'exit 0' TERM;", 143)):
            with self.subTest(send=send, trap=trap), self.job(f"{trap} {self.WORKERS} wait") as wrapper:
                wrapper.hear("up")
                send(wrapper.process.pid, number)
                self.assert_ends(wrapper, code, rf"\A\Z|{WAITS}")

    def test_sigterm_ends_a_stopped_worker(self) -> None:
        with self.waiting("sleep 200 & kill -STOP $!") as wrapper:
            wrapper.process.terminate()
            self.assert_ends(wrapper, 128 + signal.SIGTERM)

    def test_a_signal_that_the_job_has_handled_spares_its_descendants(self) -> None:
        script = f"trap : HUP; (echo up >&3; sleep 2; echo alive >&3; {WORK}; exit 5) & wait; exit 0"
        with self.job(script) as wrapper:
            wrapper.hear("up")
            wrapper.process.send_signal(signal.SIGHUP)
            wrapper.hear("alive")
            finish_work(wrapper)
            self.assert_ends(wrapper, 0, WAITS)

    def test_a_worker_that_handles_a_signal_gets_it_once_and_keeps_the_lock(self) -> None:
        worker = python("signal.pthread_sigmask(signal.SIG_BLOCK, {15, 12}); os.write(3, b'up')\n"
                        "while signal.sigwait({15, 12}) == 15: os.write(3, b'term')\n"
                        "if signal.sigtimedwait({15}, 0): os.write(3, b'term')")
        with self.waiting(worker + " &") as wrapper:
            wrapper.hear("up")
            wrapper.process.send_signal(signal.SIGSTOP)  # otherwise a copy could merge with the first signal
            os.killpg(wrapper.process.pid, signal.SIGTERM)
            wrapper.hear("term")
            wrapper.process.send_signal(signal.SIGCONT)
            status = pathlib.Path(f"/proc/{wrapper.process.pid}/status")
            until(lambda: "ShdPnd:\t" + "0" * 16 in status.read_text(), "the wrapper to take the signal")
            self.assertTrue(self.is_held())
            wrapper.process.send_signal(signal.SIGUSR2)
            self.assert_ends(wrapper, 0)
            self.assertEqual(wrapper.said.count("term"), 1)

    def test_ctrl_c_reaches_all_groups(self) -> None:
        def take_terminal() -> None:
            default_signals()
            os.setsid()
            fcntl.ioctl(0, termios.TIOCSCTTY, 0)

        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        workers = python("signal.signal(2, signal.SIG_DFL)\nif os.fork(): os.setpgid(0, 0)\n"
                         "os.write(3, b'up'); time.sleep(200)")
        with self.waiting(workers + " &", stdin=terminal, process_group=None, preexec_fn=take_terminal) as wrapper:
            wrapper.hear("up", 2)
            os.write(keyboard, b"\x03")
            self.assert_ends(wrapper, 128 + signal.SIGINT)


class Faults(Case):
    @contextlib.contextmanager
    def stubborn_work(self, code: int, **more: Any) -> Iterator[Wrapper]:
        """After the body, checks that the work is gone when a rival gets the lock."""
        with self.waiting("trap '' TERM HUP; sleep 200 &", "--lease", "4s", **more) as wrapper:
            yield wrapper
            body = {"clientId": "rival", "leaseDurationMs": 100, "waitMs": PATIENCE * 500}
            self.assertEqual(SERVER.settled("POST", f"/locks/{self.name}/acquire", body)[0], 200)
            self.assertTrue(wrapper.is_gone(), "the work outlived its lease")
            wrapper.process.send_signal(signal.SIGCONT)
            self.assertEqual(wrapper.end(), code)

    def test_cut_off(self) -> None:
        with Relay(SERVER.port) as relay, self.stubborn_work(LOST, server=relay.url):
            relay.flowing.clear()

    def test_revoked(self) -> None:
        with self.stubborn_work(LOST):
            self.assertEqual(ctl(SERVER.url, "release", "--force", self.name).returncode, 0)

    def test_ctrl_z(self) -> None:
        with self.stubborn_work(LOST) as wrapper:
            os.killpg(wrapper.process.pid, signal.SIGTSTP)

    def test_wrapper_killed(self) -> None:
        with self.stubborn_work(-signal.SIGKILL) as wrapper:
            wrapper.process.kill()

    def test_guardian_killed(self) -> None:
        with self.stubborn_work(SYSTEM) as wrapper:
            os.kill(wrapper.guardian(), signal.SIGKILL)


if __name__ == "__main__":
    unittest.main()
