"""Failures that are set aside, recoveries after --for, and --keep-going."""
import json
import re
import signal
import subprocess
import unittest

from infrastructure_programs import CLIENT, SET_ASIDE
from programs import equals
from verifying import LOCKSTEP, Verifying

ONE_FAULT = ("--seeds", "0", "--max-faults", "1")
DONE = ("--check", equals("redis-cli get done", 1))


def advice_in(output, option):
    return option, re.search(rf"(?:set|add|Add) {option} (\w+)", " ".join(output.split()))[1]


class Recoveries(Verifying):
    def test_the_advice_leads_a_slow_recovery_to_a_pass(self):
        self.write("worker", CLIENT + 'db = Redis()\nwhile not db("SET", "lease", 1, "NX", "EX", 60): time.sleep(5)\n'
                   'db("SET", "done", 1); time.sleep(1e6)')
        command = ("redis", "--worker", "./worker", "--faults", "kill", *ONE_FAULT, *DONE, "--longest-pause", "5s")
        output = self.verify(1, *command, "--for", "10s")
        self.says(output, "passes with a longer recovery")
        command += advice_in(output, "--longest-recovery")
        output = self.verify(4, *command, "--for", "10s", "--junit", "r.xml")
        self.assertRegex(output, r"INCONCLUSIVE .* 1 failure is inconclusive")
        self.assertRegex((self.folder / "r.xml").read_text(), "(?s)slow-recovery.*<error")
        self.says(self.replay(1, output), "FAILS AGAIN", "the same as in the repro")
        for shard, code in ((1, 0), (2, 4)):
            self.verify(code, *command, "--for", "10s", "--strict", "--shard", f"{shard}/2", "--json", f"{shard}.json")
            # Version 0.10.0 wrote this without --strict.
            part = self.folder / f"{shard}.json"
            self.assertEqual(json.loads(part.read_text())["exit_code"], code)
            part.write_text(json.dumps(json.loads(part.read_text()) | {"strict": False, "exit_code": 0}))
        self.says(self.lockstep(4, "merge", "2.json", "1.json"), "1 failure is inconclusive", "set --for")
        self.assertRegex((self.folder / "2.json").read_text(), r'(?s)(?=.*"set_aside")(?=.*"set-aside")')
        self.verify(0, *command, *advice_in(output, "--for"))

    def test_a_lock_that_outlives_its_holder_passes_neither_a_search_nor_a_replay(self):
        worker = ('while :; do [ "$(redis-cli set lock 1 nx {})" != OK ] || redis-cli set done 1\n'
                  "redis-cli get lock; sleep 10; done")
        command = ("redis", "--worker", "./worker", "--for", "5s", "--faults", "kill", *ONE_FAULT, *DONE,
                   "--longest-recovery", "1m", "--no-shrink")
        self.script("worker", worker.format(""))
        failure = self.verify(1, *command)
        self.script("worker", worker.format("ex 30"))
        self.says(self.verify(4, *command), "its excuse may hide a bug", "INCONCLUSIVE check-failed")
        self.says(self.replay(4, failure), "INCONCLUSIVE", "a search calls it inconclusive")

    def test_the_advice_lets_no_bug_vanish_in_further_rounds(self):
        program = SET_ASIDE["capped_history"]
        output = self.verify_program(4, program, "wrong", "--faults", "kill", *ONE_FAULT)
        self.assertNotIn("set --for", " ".join(output.split()))
        self.says(self.verify_program(1, program, "wrong", *advice_in(output, "--longest-recovery")), "may only hide")

    def test_a_second_fault_falls_into_a_late_recovery(self):
        self.write("worker", CLIENT + '''
db = Redis()
if db("SETNX", "first", 1) or time.sleep(20) or db("SETNX", "second", 1): db("SET", "done", 1)
time.sleep(1e6)''')
        output = self.verify(1, "redis", "--worker", "./worker", "--for", "2s", "--faults", "kill", "--seeds", "0",
                             "--longest-recovery", "1m", *DONE)
        self.says(output, "SETNX second 1 -> 1", "the kill (2 times)")
        self.says(self.replay(1, output), "FAILS AGAIN")

    def test_the_story_shows_what_is_still_wrong_after_the_recovery(self):
        self.write("worker", CLIENT + '''
db = Redis()
while True:
    try: db("SADD", "done", job) if (job := db("LPOP", "jobs")) else time.sleep(5)
    except OSError: time.sleep(20)''')
        output = self.verify(1, "redis", "--setup", "redis-cli rpush jobs a b c", "--worker", "./worker", "--for", "5s",
                             "--faults", "lost-request", *ONE_FAULT, "--longest-recovery", "1m",
                             "--check", equals("redis-cli scard done", 3))
        self.says(output, "SADD done c -> 1", "found 2", "still wrong with")
        self.assertIn("found 2", (self.folder / re.search(r"log +(\S+\.log)", output)[1]).read_text())
        self.says(self.replay(1, output), "the same as in the repro")

    def test_a_wait_is_announced_and_ctrl_c_keeps_the_repros(self):
        # `verify` makes two runs that kill the worker. The first run fails at once. The second run
        # waits a simulated day for the worker to recover, which leaves time to send SIGINT.
        self.script("worker", 'n=$(redis-cli incr starts); [ $n = 1 ] || redis-cli get b | grep 1 || echo AGAIN\n'
                    "redis-cli set b 1; while redis-cli incr ticks; do sleep 1; done")
        command = [LOCKSTEP, "--no-config", "verify", "redis", "--worker", "./worker", "--for", "2s", "--keep-going",
                   "--faults", "kill", *ONE_FAULT, "--fail-on", "AGAIN", "--jobs", "1",
                   "--check", equals("redis-cli get starts", 1)]
        with subprocess.Popen(command, cwd=self.folder, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as search:
            notice = next((line for line in search.stderr if "--longest-recovery 0s" in line), "")
            search.send_signal(signal.SIGINT)
            output = search.communicate()[0]
        if search.returncode == 2:
            self.skipTest("this machine has no sandbox")
        self.says(notice, "the check has failed", "found 2")
        self.assertRegex(output, "^FAILED .* the search was interrupted")
        self.says(self.replay(1, output), "the same as in the repro")


class WaitsThatAreCutShort(Verifying):
    # After a kill, the worker fails the check. If it gets more than --for, it is busy for hours.
    COMMAND = ("redis", "--worker", "./worker", "--for", "2s", "--faults", "kill", *ONE_FAULT, "--max-runs", "4",
               "--check", equals("redis-cli get starts", 1), "--json", "r.json", "--junit", "r.xml")

    def setUp(self):
        super().setUp()
        self.script("worker", "redis-cli incr starts; sleep 10; while :; do /bin/true; done")

    def assert_reported(self, output, reason):
        self.says(output, f"UNDECIDED a run has failed, and {reason} cut short", "is killed", "prints: found 2")
        self.says(self.replay(1, output), "FAILS AGAIN", "the same as in the repro")
        self.assertEqual([one["group"] for one in json.loads((self.folder / "r.json").read_text())["set_aside"]],
                         ["cut-short"])
        self.assertIn("<error", (self.folder / "r.xml").read_text())

    def test_a_limit_drops_no_failed_check(self):
        for limit in ("--budget", "--watchdog"):
            output = self.verify(3, *self.COMMAND, limit, "8s")
            self.assert_reported(output, limit)
            self.assertEqual("--watchdog 32s" in output, limit == "--watchdog", output)

    def test_ctrl_c_drops_no_failed_check(self):
        with subprocess.Popen([LOCKSTEP, "--no-config", "verify", *self.COMMAND], cwd=self.folder, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as search:
            next((line for line in search.stderr if "Waiting for a late recovery" in line), "")
            search.send_signal(signal.SIGINT)
            output = search.communicate()[0]
        if search.returncode == 2:
            self.skipTest("this machine has no sandbox")
        self.assertEqual(search.returncode, 3, output)
        self.assert_reported(output, "Ctrl-C")


class Skips(Verifying):
    def test_a_hang_is_seen_also_where_the_first_skip_comes_late(self):
        program = SET_ASIDE["renews_for_ever"]
        self.says(self.verify_program(4, program, "wrong", "--faults", "lost-request", *ONE_FAULT),
                  *program.story)

    def test_a_recovery_that_needs_a_skip_gets_no_longer_for(self):
        self.write("worker", CLIENT + '''
db = Redis()
while True:
    if not db("EXPIRE", "leader", 90) and db("SET", "leader", 1, "NX", "EX", 90):
        try: db("SET", "done", 1)
        except OSError: pass
    time.sleep(60)''')
        output = self.verify(4, "redis", "--worker", "./worker", "--for", "5s", "--faults", "lost-request,pause",
                             *ONE_FAULT, *DONE, "--max-runs", "20", "--json", "r.json")
        self.says(output, "Stop the renewals")
        self.assertIn("skipped-time", (self.folder / "r.json").read_text())

    def test_a_skip_that_outlasts_a_timeout_fails_no_program(self):
        self.write("worker", CLIENT + '''
db = Redis()
try: db("SET", "done", 1)
except OSError:
    for _ in range(10):
        before = time.monotonic()
        time.sleep(10)
        if time.monotonic() - before > 30: print("TIMEOUT"); sys.exit(0)
    if sys.argv[1] == "repaired": db("SET", "done", 1)
time.sleep(float(sys.argv[2]))''')
        command = ("redis", "--faults", "lost-request,pause", *ONE_FAULT, *DONE, "--max-runs", "12", "--no-shrink")
        for more in ((), ("--fail-on", "TIMEOUT")):
            self.says(self.verify(4, *command, *more, "--worker", "./worker repaired 1e6", "--for", "5s"), "set --for")
        output = self.verify(4, *command, "--worker", "./worker repaired 0")
        self.says(output, "fails only if Lockstep skips time")
        self.verify(0, *command, "--worker", "./worker repaired 0", "--longest-pause", "50m")
        self.verify(1, *command, "--worker", "./worker wrong 0")

    def test_a_skip_during_the_pause_of_another_worker_fails_no_program(self):
        self.write("worker", CLIENT + '''
db = Redis()
if db("INCR", "starts") == 1:
    db("SET", "begun", 1, "EX", int(sys.argv[1]))
    db("SET", "done", db("EXISTS", "begun"))
else:
    while not db("EXISTS", "done"):
        before = time.monotonic()
        time.sleep(10)
        if time.monotonic() - before > 30: db("SET", "late", 1)''')
        command = ("redis", "--copies", "2", "--faults", "pause", *ONE_FAULT, "--max-runs", "30", "--no-shrink",
                   "--longest-pause", "5h", "--check", 'n=$(redis-cli mget done late | xargs); echo $n; [ "$n" = 1 ]')
        self.says(self.verify(4, *command, "--worker", "./worker 1000000"), "fails only if Lockstep skips time",
                  "some cases prove nothing, because a skip of time fails them")
        for lease in (60, 7200):
            self.verify(1, *command, "--worker", f"./worker {lease}")

    def test_a_heartbeat_beside_the_long_lease_of_a_dead_holder_is_no_hang(self):
        for lease in (600, 20000):
            self.write("worker", CLIENT + f'''
db = Redis()
while not db("SET", "lock", 1, "NX", "EX", {lease}):
    db("SET", "alive", 1, "EX", 30); time.sleep(10)
db("DEL", "alive"); db("SET", "done", 1)''')
            self.verify(0, "redis", "--worker", "./worker", "--faults", "kill,pause", *ONE_FAULT, *DONE)

    def test_the_budget_ends_a_run_that_would_take_hours(self):
        self.script("worker", '[ "$(redis-cli incr starts)" = 1 ] || while :; do /bin/true; done')
        output = self.verify(3, "redis", "--worker", "./worker", "--faults", "kill", "--check", "true",
                             "--budget", "4s", "--watchdog", "24h", "--json", "r.json")
        self.says(output, "--budget ended the search")
        self.assertNotIn("timed-out", (self.folder / "r.json").read_text())


class Clocks(Verifying):
    def test_a_check_that_compares_with_its_own_clock_is_not_blamed(self):
        command = ("redis", "--worker", "redis-cli -e set seen $(date +%s)", "--faults", "clock-skew",
                   "--check", "[ $(($(date +%s) - $(redis-cli get seen))) -le 10 ]")
        self.verify(0, *command, *advice_in(self.verify(4, *command), "--clock-error"))

    def test_data_with_a_time_limit_excuses_no_wrong_clock(self):
        self.script("worker", "redis-cli set done 1 exat $(($(date +%s) + 30))")
        self.says(self.verify(1, "redis", "--worker", "./worker", "--faults", "clock-skew", *DONE), "behind")


class Jumps(Verifying):
    def test_a_clock_jumps_as_far_as_the_limit_and_no_further(self):
        self.write("worker", CLIENT + '''
db, last = Redis(), time.time() - time.monotonic()
for _ in range(15):
    db("SET", "done", 1); time.sleep(4)
    before, last = last, time.time() - time.monotonic()
    if abs(last - before) > float(sys.argv[1]): print("JUMP")''')
        for code, tolerated, *limits in ((1, 44, "45s", "--longest-pause", "1s"), (1, 3500, "1h"), (0, 46, "45s")):
            output = self.verify(code, "redis", "--worker", f"./worker {tolerated}", "--fail-on", "JUMP", *DONE,
                                 "--faults", "clock-step", "--seeds", "6", "--no-shrink", "--clock-error", *limits)
        self.says(output, "clocks wrong by 45 s")

    def test_the_first_seeds_give_each_command_the_whole_jump(self):
        self.write("worker", CLIENT + '''
db, began = Redis(), time.time() - time.monotonic()
for _ in range(15):
    db("SET", "done", 1); time.sleep(4)
    if (time.time() - time.monotonic() - began) * int(sys.argv[1]) > 44: print("JUMP")''')
        for first, second in ((1, 0), (-1, 0), (0, 1), (0, -1)):
            self.verify(1, "redis", "--worker", f"./worker {first}", "--worker", f"./worker {second}", *DONE,
                        "--fail-on", "JUMP", "--faults", "clock-step", "--seeds", "5", "--no-shrink")

    def test_a_heartbeat_that_expires_shortens_no_jump_of_a_worker(self):
        self.write("worker", CLIENT + '''
db, clock = Redis(), getattr(time, sys.argv[1])
while True:
    due = clock() + 2
    db("SET", "done", 1, "EX", 6)
    while clock() < due: time.sleep(0.5)''')
        command = ("redis", "--for", "10s", "--faults", "clock-step", "--seeds", "6", *DONE, "--no-shrink")
        self.verify(1, *command, "--worker", "./worker time")
        self.says(self.verify(0, *command, "--worker", "./worker monotonic"), "clock jumps of servers were cut to")

    def test_data_that_expires_during_a_jump_is_not_blamed(self):
        self.says(self.verify(0, "redis", "--worker", "redis-cli set done 1 ex 6", "--faults", "clock-step",
                              "--seeds", "6", *DONE), "clocks jumped back within 4 s")


class KeepGoing(Verifying):
    def test_each_different_failure_gets_one_story_up_to_five(self):
        self.script("worker", '[ "$(redis-cli setnx begun 1)" = 1 ] || exit 0\n'
                    "for step in one two three four five six7 six8 end; do redis-cli set step $step; done")
        output = self.verify(1, "redis", "--worker", "./worker", "--faults", "kill", *ONE_FAULT, "--keep-going",
                             "--check", equals("redis-cli get step", "end"), "--json", "r.json")
        self.assertEqual(len(set(re.findall(r"prints: found.*", output))), 5, output)
        self.says(output, "in 7 ways", "Not shown: 2 more")
        failures = json.loads((self.folder / "r.json").read_text())["failures"]
        self.assertEqual([len(one["seeds"]) for one in failures if one["group"] == "found six#"], [2])
        self.says(self.lockstep(1, "merge", "r.json"), "in 7 ways")


if __name__ == "__main__":
    unittest.main()
