"""`lockstepctl lock` on awkward machines: slow name servers, hidden processes, signals to many processes."""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from cluster import BUILD, LOCKSTEPCTL, PATIENCE, run, until
from ctl_support import ENVIRONMENT, ctl, server_for_module
from relay import Relay
from wrapper_test import LOST, UNAVAILABLE, Wrapper, children_of


def setUpModule():
    global SERVER
    SERVER = server_for_module()


def named(url, name):
    return url.replace("127.0.0.1", name + ".test")


class SlowNames(unittest.TestCase):
    def setUp(self):
        self.names = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.names / "address").write_text("127.0.0.1")
        resolver = BUILD / "tests/libslow_names.so"
        self.assertTrue(resolver.exists(), "without it, a real name server would be asked")
        self.enterContext(mock.patch.dict(ENVIRONMENT, NAMES=str(self.names), LD_PRELOAD=str(resolver),
                                          ASAN_OPTIONS="verify_asan_link_order=0"))

    def test_commands_wait_for_a_slow_lookup(self):
        (self.names / "slow").touch()
        with Wrapper("slow", "true", server=named(SERVER.url, "a")) as wrapper:
            self.assertEqual(ctl(named(SERVER.url, "a"), "locks").returncode, 0)
            self.assertEqual((wrapper.end(), wrapper.errors), (0, ""))

    def test_a_job_changes_servers_while_lookups_are_slow_and_fail(self):
        with Relay(SERVER.port) as first, Relay(SERVER.port) as second, \
                Wrapper("moves", 'echo up >"$1"; read line', "--lease", "4s", stdin=subprocess.PIPE,
                        server=f"{named(first.url, 'a')},{named(second.url, 'b')}") as wrapper:
            wrapper.hear("up")
            until(lambda: b"/renew" in b"".join(first.requests), "a renewal")
            (self.names / "slow").touch()
            (self.names / "address").unlink()
            first.flowing.clear()
            until(lambda: b"".join(second.requests).count(b"/renew") >= 3 or wrapper.process.poll(), "renewals")
            wrapper.process.stdin.write("\n")
            self.assertEqual((wrapper.end(), wrapper.errors), (0, ""))

    def test_a_name_that_has_moved_is_looked_up_again(self):
        with Relay(SERVER.port) as relay:
            (self.names / "address").write_text("127.0.0.2")  # the relay does not listen there
            token = SERVER.acquire("moved")
            with Wrapper("moved", "true", "--timeout", "1m", server=named(relay.url, "a")) as wrapper:
                with self.assertRaises(subprocess.TimeoutExpired):
                    wrapper.process.wait(1)
                (self.names / "address").write_text("127.0.0.1")
                SERVER.settled("DELETE", "/locks/moved", {"clientId": "a", "fencingToken": token})
                self.assertEqual(wrapper.end(), 0)

    def test_failed_lookups_are_named(self):
        (self.names / "address").unlink()
        for slow, words in ((False, "Could not resolve host: a.test"), (True, "name servers did not answer")):
            if slow:
                (self.names / "slow").touch()
            for command in (["locks"], ["lock", "x", "--", "true"]):
                done = ctl(named(SERVER.url, "a"), "--timeout", "500ms", *command)
                self.assertEqual(done.returncode, UNAVAILABLE)
                self.assertIn(words, done.stderr)


# Reports each SIGTERM. SIGUSR1 marks a place in that report.
COUNTER = ("import os, signal, sys\n"
           "if sys.argv[1] == 'leave': os.setpgid(0, 0)\n"
           "signal.pthread_sigmask(signal.SIG_BLOCK, {10, 15}); print('up')\n"
           "while True:\n"
           "    if signal.sigwait({10, 15}) == 15: print('term')\n"
           "    else: print('term mark' if signal.sigtimedwait({15}, 0) else 'mark')\n")


class Signals(unittest.TestCase):
    def terms_after(self, name, send, group="stay"):
        """Returns how often the job gets the SIGTERM of `send`. A later one to the wrapper alone must arrive."""
        with Wrapper(name, f'exec {sys.executable} -u -c "{COUNTER}" {group} >"$1"', server=SERVER.url) as wrapper:
            wrapper.hear("up")
            if group == "stay":  # otherwise a copy could merge with the job's own signal
                wrapper.process.send_signal(signal.SIGSTOP)
            send(wrapper)
            wrapper.hear("term")
            wrapper.process.send_signal(signal.SIGCONT)
            status = pathlib.Path(f"/proc/{wrapper.process.pid}/status")
            until(lambda: "ShdPnd:\t" + "0" * 16 in status.read_text(), "the wrapper to take the signal")
            wrapper.process.send_signal(signal.SIGUSR1)
            wrapper.hear("mark")
            terms = wrapper.said.count("term")
            wrapper.process.terminate()
            wrapper.hear("term", terms + 1)
            return terms

    def test_a_signal_to_the_group_arrives_once(self):
        for group in ("stay", "leave"):
            with self.subTest(group):
                self.assertEqual(self.terms_after(group, lambda w: os.killpg(w.process.pid, signal.SIGTERM), group), 1)

    def test_a_signal_to_each_process_arrives_once(self):
        def to_each(wrapper):
            for process in (wrapper.process.pid, wrapper.guardian(), *children_of(wrapper.guardian())):
                os.kill(process, signal.SIGTERM)
        self.assertEqual(self.terms_after("each", to_each), 1)


# Three generations that are not dumpable, ignore SIGTERM, and keep standard output open.
HIDDEN = """
import ctypes, os, signal, time
ctypes.CDLL(None).prctl(4, 0, 0, 0, 0)
ctypes.CDLL(None).prctl(1, 0, 0, 0, 0)
signal.signal(signal.SIGTERM, signal.SIG_IGN)
if os.fork() == 0 and os.fork() == 0:
    os.setsid()
    print("up", flush=True)
time.sleep(100)
"""
HIDE = ("unshare", "--mount", "sh", "-c", 'mount -t proc -o hidepid=invisible proc /proc && exec "$@"', "sh")
AS_NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")


class HiddenProcesses(unittest.TestCase):
    def setUp(self):
        if not (shutil.which("unshare") and shutil.which("setpriv") and run(*HIDE, *AS_NOBODY, "true").returncode == 0):
            self.skipTest("mounting /proc with hidepid needs root, unshare and setpriv")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        os.chmod(folder, 0o755)
        self.program = shutil.copy(LOCKSTEPCTL, folder)

    def start(self, name, job, *rights):
        wrapper = self.enterContext(subprocess.Popen(
            [*HIDE, *AS_NOBODY, *rights, self.program, "--server", SERVER.url, "lock", "--lease", "3s", name, "--",
             "/usr/bin/python3", "-c", job], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env=ENVIRONMENT, cwd="/"))
        self.addCleanup(wrapper.kill)
        self.assertEqual(wrapper.stdout.readline(), b"up\n")
        return wrapper

    def take(self, name):
        body = {"clientId": "rival", "leaseDurationMs": 60_000, "waitMs": PATIENCE * 500}
        self.assertEqual(SERVER.settled("POST", f"/locks/{name}/acquire", body)[0], 200)

    def test_they_are_gone_before_the_next_holder(self):
        for victim in ("wrapper", "guardian"):
            with self.subTest(victim):
                wrapper = self.start(victim, HIDDEN)
                os.kill(wrapper.pid if victim == "wrapper" else children_of(wrapper.pid)[0], signal.SIGKILL)
                wrapper.wait(PATIENCE)  # it has standard output open, too
                self.take(victim)
                os.set_blocking(wrapper.stdout.fileno(), False)
                self.assertEqual(wrapper.stdout.read(), b"", "a process of the job still runs")

    def test_they_keep_the_lock_after_the_job(self):
        job = ("import ctypes, os; ctypes.CDLL(None).prctl(4, 0, 0, 0, 0)\n"
               "if os.fork() == 0: print('up', flush=True); print(input())")
        wrapper = self.start("background", job)
        self.assertIn(b"waiting for", wrapper.stderr.readline())
        self.assertEqual((wrapper.communicate(b"row\n", PATIENCE), wrapper.returncode), ((b"row\n", b""), 0))

    def test_a_job_of_another_user_is_not_said_to_be_stopped(self):
        job = "import os, sys; os.setresuid(65533, 65533, 65533); print('up', flush=True); sys.stdin.read()"
        wrapper = self.start("other", job, "--inh-caps=+setuid", "--ambient-caps=+setuid")
        wrapper.send_signal(signal.SIGSTOP)
        self.take("other")
        wrapper.send_signal(signal.SIGCONT)
        errors = wrapper.communicate(timeout=PATIENCE)[1].decode()
        self.assertEqual(wrapper.returncode, LOST)
        self.assertIn("was not allowed to kill", errors)
        self.assertNotIn("stopped the job", errors)


if __name__ == "__main__":
    unittest.main()
