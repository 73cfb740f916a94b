"""Outages, restarts, failovers, wrong clocks and replaced machines.

LOCKSTEP_DEAR_CASES=1 runs the dear cases in place of the others.
"""
import os
import re
import shutil
import unittest

from infrastructure_programs import CLIENT, FAILING, SET_ASIDE
from programs import equals
from verifying import Verifying

ONE_FAULT = ("--seeds", "0", "--max-faults", "1")
FIRST_PART = ("--seeds", "0", "--max-runs", "150")


class Quick(Verifying):
    def test_each_kind_finds_its_bug_and_the_repro_fails_again(self):
        for name, kind in (("renewal_fails", "outage"), ("clock_as_token", "clock-skew"),
                           ("failover_loses_lock", "failover")):
            output = self.verify_program(1, FAILING[name], "wrong", "--faults", kind, "--max-runs", "20")
            self.says(output, *FAILING[name].story)
            self.says(self.replay(1, output), "FAILS AGAIN", "the same as in the repro")

    def test_nothing_that_was_sent_in_an_outage_arrives_later(self):
        self.write("worker", CLIENT + '''
db = Redis(timeout=1)
while True:
    try:
        db("INCR", "n")
        break
    except OSError: time.sleep(1)
time.sleep(20)''')
        output = self.verify(0, "redis", "--worker", "./worker", "--faults", "outage", "--longest-outage", "3s",
                             *ONE_FAULT, "--check", equals("redis-cli get n", 1))
        self.says(output, "1 met outage", "outages of up to 3 s", "no failure in all", "error replies; clock drift",
                  "forget, replace, vanish (--faults default,forget,replace,vanish)",
                  "failover (no server has a leader)", "clock-skew (not in --faults)")

    def test_an_outage_ends_when_the_program_has_given_up(self):
        self.script("worker", "for _ in 1 2 3; do redis-cli -e set invoice 1 && break; done; redis-cli -e set done 1")
        self.says(self.verify(1, "redis", "--worker", "./worker", "--faults", "outage", "--max-runs", "20",
                              "--check", equals("redis-cli get invoice", 1)), "connect -> refused", "can reach redis")

    def test_a_silence_is_tried_too(self):
        self.script("worker", "timeout 2 redis-cli -e set invoice 1 || [ $? = 124 ]")
        self.says(self.verify(1, "redis", "--worker", "./worker", "--faults", "outage", "--longest-outage", "9s",
                              "--check", equals("redis-cli get invoice", 1)), "no answer for")

    def test_a_daemon_that_exits_in_an_outage_starts_again(self):
        for code in "01":
            self.verify(0, "redis", "--worker", f"redis-cli -e set done 1 || exit {code}; exec sleep 9999",
                        "--for", "2s", "--faults", "outage", "--max-runs", "6",
                        "--check", equals("redis-cli get done", 1))

    def test_a_daemon_may_end_after_its_outage(self):
        self.script("worker", 'sleep $1; won=$(redis-cli -e setnx leader 1); [ $won = 0 ] || exec sleep 9999')
        self.verify(0, "redis", "--worker", "./worker 0", "--worker", "./worker 2", "--for", "9s", "--faults", "outage",
                    "--longest-pause", "5s", "--max-runs", "6", "--check", "true")

    def test_an_outage_can_take_all_nodes(self):
        self.script("worker", 'for p in 6379 6380 6381; do redis-cli -p $p -e set a 1 && : >$SHARED_DIR/a; done; :')
        output = self.verify(1, "redlock", "--worker", "./worker", "--faults", "outage", *ONE_FAULT,
                             "--check", "ls $SHARED_DIR/a")
        self.says(self.replay(1, output), "each node of redis")

    def finds(self, *arguments):
        """Checks that `verify` finds a failure that replays. Returns the output, followed by the repro's text."""
        output = self.verify(1, *arguments, "--seeds", "0", "--max-runs", "20", "--no-shrink")
        self.says(self.replay(1, output), "FAILS AGAIN", "the same as in the repro")
        return output + (self.folder / re.search(r"replay (\S+\.toml)", output)[1]).read_text()

    def test_a_second_copy_hides_no_outage(self):
        self.script("worker", "redis-cli ping; sleep 1; redis-cli set done 1; :", "/bin/sh")
        self.says(self.finds("redis", "--worker", "./worker", "--copies", "2", "--faults", "outage",
                             "--check", equals("redis-cli get done", 1)), "refuses all programs", "format = 6")

    def test_an_outage_can_begin_before_the_first_connection(self):
        self.script("worker", '[ -e $TMPDIR/up ] || ! redis-cli ping 2>&1 | grep refused || exit 0\n'
                    ": >$TMPDIR/up; redis-cli -e set done 1")
        self.says(self.finds("redis", "--worker", "./worker", "--faults", "outage", "--longest-outage", "2s",
                             "--check", equals("redis-cli get done", 1)), "as it connects", "connect -> refused")

    def test_an_outage_can_begin_during_a_blocking_read(self):
        self.write("worker", CLIENT + '''
db, began = Redis(), time.monotonic()
try: db("BLPOP", "jobs", 3)
except OSError:
    if 0.5 < time.monotonic() - began < 1.5: sys.exit()
db("SET", "done", 1)''')
        self.says(self.finds("redis", "--worker", "./worker", "--faults", "outage", "--longest-outage", "2s",
                             "--check", equals("redis-cli get done", 1)), "while it waits for the server")

    def test_only_a_timeout_or_a_keepalive_survives_a_vanished_server(self):
        self.write("worker", CLIENT + 'Redis(timeout=None if WRONG else 2)("SET", "a", 1); open(SHARED + "done", "w")')
        command = ("--faults", "vanish", "--for", "20s", "--longest-recovery", "0s", "--check", "ls $SHARED_DIR/done")
        self.says(self.finds("redis", "--worker", "./worker wrong", *command), "vanishes without a reset")
        for worker in "./worker", "redis-cli -e set a 1 && : >$SHARED_DIR/done":  # redis-cli survives by TCP keepalive
            self.says(self.verify(0, "redis", "--worker", worker, *command, *ONE_FAULT), "1 met vanish")

    def test_a_small_error_of_the_clock_is_tried_too(self):
        self.script("worker", "redis-cli set error $(($(date +%s) - $(redis-cli time | head -1)))")
        self.finds("redis", "--worker", "./worker", "--faults", "clock-skew",
                   "--check", "! redis-cli get error | grep -x '[2-9]'")

    def test_a_new_machine_has_no_old_files(self):
        self.script("worker", '[ ! -e "$TMPDIR/sent" ] || exit 0\n: >"$TMPDIR/sent"; redis-cli -e incr mails')
        command = ("redis", "--worker", "./worker", *ONE_FAULT, "--check", equals("redis-cli get mails", 1))
        self.verify(0, *command, "--faults", "kill,restart")
        self.says(self.verify(1, *command, "--faults", "replace"), "found 2")
        self.says(self.verify(1, *command, "--faults", "forget"), "loses all its data")

    def test_a_named_kind_that_cannot_strike_stands_in_the_first_line(self):
        self.says(self.verify(0, "redis", "--worker", "redis-cli set a 1", "--check", "true", "--faults", "failover"),
                  "cases; failover was not tried")

    def test_a_wrong_limit_is_named(self):
        for option in ("--longest-outage", "--clock-error", "--longest-recovery"):
            self.says(self.verify(2, "redis", "--worker", "true", "--check", "true", option, "5"), option + ": '5'")


class Dear(Verifying):
    def judge(self, name, mode):
        program = (FAILING | SET_ASIDE)[name]
        if "postgres" in program.arguments and not shutil.which("psql"):
            self.skipTest("PostgreSQL is not installed")
        if mode == "repaired":
            self.assertNotIn("inconclusive", self.verify_program(0, program, mode, *FIRST_PART))
        elif name in FAILING:
            self.says(self.verify_program(1, program, mode, *FIRST_PART), *program.story)
        else:
            # Further runs would only set the same failure aside again.
            output = self.verify_program(4, program, mode, "--seeds", "0", "--max-runs", "40")
            self.says(output, *program.story)
            self.says(self.replay(1, output), "FAILS AGAIN", "the same as in the repro")

    def test_the_sentinels_see_a_failover_even_without_a_write(self):
        epoch = "redis-cli -p 26379 sentinel master job | grep -A1 config-epoch | tail -1"
        self.says(self.verify(1, "redis-failover", "--worker", "redis-cli ping", *FIRST_PART,
                              "--check", equals(epoch, 0)), "found 1", "1 really happened")

    def test_a_demoted_primary_keeps_its_connections_for_a_while(self):
        self.script("worker", """primary=$(redis-cli -p 26379 sentinel get-master-addr-by-name job | tail -1)
if redis-cli -p $primary set a 1 | grep READONLY; then
    [ $1 = repaired ] || exit 0
    redis-cli -p $primary subscribe news || exit 1  # only the loss of its connection ends this
fi
: >$SHARED_DIR/done""")
        command = ("redis-failover", "--faults", "failover", "--max-runs", "6", "--check", "ls $SHARED_DIR/done")
        output = self.verify(1, *command, "--worker", "./worker wrong")
        self.says(output, "stays as a replica", "READONLY", "needs the planned failover")
        self.says(self.replay(1, output), "the same as in the repro")
        self.assertRegex(self.verify(0, *command, "--worker", "./worker repaired"), r"(\d) really happened, of \1 ")

    def test_a_leader_outlives_a_wait_for_its_replica(self):
        program = FAILING["failover_loses_lock"]
        self.write("worker", program.files["worker"].replace('db("WAIT", 1, 1000)', 'db("WAIT", 1, 1900) >= 0'))
        self.says(self.verify(1, "redis-failover", "--worker", "./worker", "--copies", "2", "--faults", "failover",
                              "--check", program.check), "WAIT 1 1900 -> 0")

    def test_etcd_gets_a_new_leader_and_keeps_its_data(self):
        if not shutil.which("etcd") or not shutil.which("etcdctl"):
            self.skipTest("etcd is not installed")
        command = ("etcd-cluster", "--worker", "etcdctl put a 1", "--faults", "failover", "--max-runs", "5", "--check")
        output = self.verify(0, *command, equals("etcdctl get a --print-value-only", 1))
        self.assertTrue(re.search(r"failovers  ([1-9]) really happened, of \1 ", output), output)
        term = "etcdctl get a -w fields | grep RaftTerm"
        self.says(self.verify(1, *command, f'[ "$({term})" = "$(cat $SHARED_DIR/term)" ]', "--no-shrink",
                              "--setup", term + " >$SHARED_DIR/term"), "is the new leader")


def add_test(name, mode):
    setattr(Dear, f"test_{name}_{mode}", lambda self: self.judge(name, mode))


for name in FAILING | SET_ASIDE:
    add_test(name, "wrong")
    add_test(name, "repaired")

if __name__ == "__main__":
    unittest.main(defaultTest="Dear" if "LOCKSTEP_DEAR_CASES" in os.environ else "Quick")
