"""The rules of the search: its limits and counts, its faults, its control runs, and services."""
import json
import re
import shlex
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from programs import FALSE_ALARMS, ONE_IN_STOCK, ONE_SOLD, PYTHON, SHOP, WRONG_PASSES, equals
from verifying import LOCKSTEP, Verifying

STEPS = ("redis", "--worker", "for step in a b c d; do redis-cli -e sadd $step 1 || exit; done", "--copies", "2",
         "--check", equals("redis-cli scard d", 1))


class Limits(Verifying):
    def report(self):
        return json.loads((self.folder / "r.json").read_text())

    def test_a_limit_in_the_first_part_leaves_the_search_undecided(self):
        for limit in (("--max-runs", "6"), ("--budget", "1ms")):
            output = self.verify(3, *STEPS, *limit, "--json", "r.json", "--junit", "r.xml")
            self.assertRegex(output, rf"UNDECIDED  {limit[0]} ended .* cases are left\n")
            self.says(output, "go on lockstep verify redis")
            self.assertGreater(self.report()["cases"]["parts"][0]["left"], 0)
            self.assertIn("<error", (self.folder / "r.xml").read_text())

    def test_an_undecided_search_advises_the_smallest_limit_that_gives_a_verdict(self):
        self.script("worker", "redis-cli -r 80 incr n >/dev/null")
        output = self.verify(3, "redis", "--worker", "./worker", "--check", "true", "--faults", "kill,pause,restart",
                             "--longest-pause", "1s", "--seeds", "0", "--max-runs", "6", "--json", "r.json")
        *command, limit = shlex.split(self.report()["cases"]["go_on"])[1:]
        self.says(output, f"{limit} runs always give a verdict, and take about")
        self.lockstep(0, *command, limit)
        self.lockstep(3, *command, str(int(limit) - 1))

    def test_merged_shards_advise_the_command_of_the_undecided_one(self):
        command = ("redis", "--worker", "redis-cli -r 12 incr n", "--check", "true", "--faults", "kill,pause",
                   "--longest-pause", "1s", "--seeds", "0", "--watchdog", "20m")
        for code, shard, runs in ((0, 1, "40"), (3, 2, "6")):
            self.verify(code, *command, "--shard", f"{shard}/2", "--max-runs", runs, "--json", f"{shard}.json")
        self.says(self.lockstep(3, "merge", "1.json", "2.json"), "--shard 2/2 --watchdog 20m")

    def test_a_pass_counts_what_is_left_and_its_command_goes_on(self):
        one_step = ("redis", "--worker", "redis-cli -e sadd s 1", "--check", equals("redis-cli scard s", 1),
                    "--faults", "kill,lost-request", "--seeds", "0")
        self.assertRegex(self.verify(0, *one_step, "--max-runs", "5", "--json", "r.json"),
                         r"PASSED  5 runs, no failure, but \d+ cases are left\n")
        cases = self.report()["cases"]
        self.assertEqual(cases["tried"], len(self.report()["seeds"]))
        whole = self.lockstep(0, *shlex.split(cases["go_on"])[1:], "--json", "r.json")
        self.says(whole, "no failure in all")
        self.assertNotIn("left", whole)
        self.assertGreaterEqual(self.report()["cases"]["tried"], cases["tried"] + cases["left"])

    def test_the_jobs_change_no_case(self):
        rows = []
        for jobs in "13":
            self.verify(0, *STEPS, "--faults", "kill", "--seeds", "1", "--max-runs", "40", "-j", jobs, "--json",
                        "r.json")
            rows.append(self.report()["seeds"])
        self.assertEqual(*rows)

    def test_ctrl_c_leaves_the_counts(self):
        with subprocess.Popen([LOCKSTEP, "--no-config", "verify", *STEPS, "-j1", "--max-runs", "100000"], text=True,
                              cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as search:
            for line in search.stdout:
                if re.match(r"verify: \d+ of", line):
                    break
            search.send_signal(signal.SIGINT)
            output = search.stdout.read()
        if search.returncode == 2:
            self.skipTest("this machine has no sandbox")
        self.assertEqual(search.returncode, 3, output)
        self.assertRegex(output, r"UNDECIDED  interrupted after \d+ runs; [\d,]+ cases are left\n")
        self.says(output, "likeliest cases", "go on")


class Processors(Verifying):
    def test_a_pass_warns_if_and_only_if_rdrand_cannot_be_hidden(self):
        command = ("redis", "--worker", "redis-cli incr n", "--faults", "none", "--check", equals("redis-cli get n", 1))
        self.assertNotEqual("rdrand" in self.verify(0, *command), "cpuid_fault" in Path("/proc/cpuinfo").read_text())
        output = subprocess.check_output([sys.executable, Path(__file__).with_name("without_cpuid_fault.py"), LOCKSTEP,
                                          "--no-config", "verify", *command], cwd=self.folder, text=True)
        self.says(output, "PASSED", "cannot hide its random numbers (rdrand)", "/dev/urandom")

    def test_the_seed_decides_random_device_on_each_processor(self):
        (self.folder / "draw.cpp").write_text(
            '#include <cstdio>\n#include <random>\n'
            'int main() { std::random_device draw; std::printf("drawn %u %u\\n", draw(), draw()); }\n')
        subprocess.run(["c++", "-o", "draw", "draw.cpp"], cwd=self.folder, check=True)
        self.script("worker", 'redis-cli set n "$(env -i ./draw)"')
        command = (LOCKSTEP, "--no-config", "verify", "redis", "--worker", "./worker", "--faults", "none",
                   "--no-shrink", "--check", "redis-cli get n; false")
        for processor in (), (sys.executable, Path(__file__).with_name("without_cpuid_fault.py")):
            outputs = [subprocess.run([*processor, *command], cwd=self.folder, text=True, capture_output=True).stdout
                       for _ in range(2)]
            draws = {pair for output in outputs for pair in re.findall(r"drawn (\d+) (\d+)", output)}
            self.assertEqual(len(draws), 1, outputs)
            self.assertNotEqual(*draws.pop())


class Faults(Verifying):
    def test_overlaps_do_not_count_as_faults(self):
        self.script("worker", "redis-cli incr a; redis-cli incr a")
        self.says(self.verify(0, "redis", "--worker", "./worker", "--copies", "2", "--faults", "cut",
                              "--seeds", "1", "--max-runs", "40", "--check", "true"), "0 with one, 0 with more")

    def test_an_interleaving_needs_no_fault(self):
        output = self.verify_program(1, WRONG_PASSES["four_steps"], "wrong", "--faults", "none")
        self.says(output, "It needs no fault", "found 110")
        self.says(self.replay(1, output), "FAILS AGAIN", "the same as in the repro")

    def test_calls_on_files_have_all_interleavings(self):
        self.script("reader", 'cd "$SHARED_DIR"; sleep 1\n[ -e a ] || [ ! -e b ] || [ -e a ] || [ ! -e b ] || : >torn\n'
                    "[ ! -e torn ] || [ -e b ] || : >bad")
        self.script("writer", 'import os\nos.chdir(os.environ["SHARED_DIR"])\nos.mkdir("b"); os.rmdir("b")',
                    "/usr/bin/python3 -S")
        self.says(self.verify(1, "file", "--worker", "./reader", "--worker", "./writer", "--faults", "none",
                              "--check", '[ ! -e "$SHARED_DIR/bad" ]'), "It needs no fault")

    def test_a_worker_dies_before_its_request(self):
        self.script("worker", '[ ! -e "$TMPDIR/sent" ] || exit 0\n: >"$TMPDIR/sent"; redis-cli -e set mail 1')
        command = ("redis", "--worker", "./worker", "--seeds", "0", "--check", equals("redis-cli get mail", 1))
        self.verify(0, *command, "--faults", "kill")
        self.says(self.verify(1, *command, "--faults", "kill-before"), "is killed just before it sends `set mail 1`")

    def test_a_kill_before_a_large_write_lets_none_of_it_through(self):
        self.write("worker", PYTHON + '''
server = socket.create_connection(("localhost", 6379))
server.sendall(b"get started\\r\\n")
if server.recv(99).startswith(b"$-1"):
    redis("set", "started", "1")
    server.sendall(b"set first 1\\r\\n" + (b" " * 999 + b"\\n") * 1100 + b"set second 1\\r\\n")
    server.recv(99)''')
        command = ("redis", "--worker", "./worker", "--faults", "kill-before", "--seeds", "0", "--max-faults", "1")
        self.verify(0, *command, "--check", '[ "$(redis-cli get first)" ] || [ -z "$(redis-cli get second)" ]')
        # Only a kill before the large write leaves this unset.
        self.says(self.verify(1, *command, "--check", '[ "$(redis-cli get first)" ]'), "is killed just before")

    def test_a_pause_ends_at_a_takeover_after_very_many_polls(self):
        self.write("worker", PYTHON + '''
import time
server = socket.create_connection(("localhost", 6379))
def ask(*words):
    server.sendall(encoded(*words))
    return server.recv(99).split()[-1]
while ask("set", "lock", "1", "nx", "ex", "30") != b"+OK":
    time.sleep(0.004)
if ask("get", "paid") == b"$-1":
    ask("incr", "paid")
ask("del", "lock")''')
        self.says(self.verify(1, "redis", "--worker", "./worker", "--copies", "2", "--faults", "pause", "--seeds", "0",
                              "--longest-pause", "40s", "--no-shrink", "--check", equals("redis-cli get paid", 1)),
                  "found 2")

    def test_a_deploy_starts_a_worker_again_whatever_its_exit_code(self):
        command = ("redis", "--setup", "redis-cli rpush jobs 1 2", "--worker", "./worker >/dev/null", "--faults",
                   "deploy",
                   "--seeds", "0", "--max-faults", "1", "--check", equals("redis-cli scard done", 2))
        work = 'while job=$(redis-cli lpop jobs); [ -n "$job" ]; do {}; redis-cli sadd done $job; $then; done'
        self.script("worker", "trap 'then=exit' TERM\n" + work.format("sleep 20"))
        self.says(self.verify(0, *command), "no failure in all")
        self.script("worker", "trap 'then=exit' TERM\n" + work.format("sleep 40"))
        self.says(self.verify(1, *command), "gets SIGTERM", "still runs, and is killed")
        self.script("worker", "trap 'exit 0' TERM\n" + work.format("sleep 20"))
        self.says(self.verify(1, *command), "ends with exit code 0", "starts again", "needs the deploy")


class Controls(Verifying):
    def test_a_patient_worker_gets_an_hour_without_jumps(self):
        self.verify_program(0, FALSE_ALARMS["patient_retry"], "repaired", "--faults", "pause,lost-request", "--seeds",
                            "0",
                            "--max-faults", "1")

    def test_data_that_expires_during_a_recovery_is_not_blamed(self):
        self.script("worker",
                    'first=$(redis-cli set started 1 nx); redis-cli set report 1 nx ex 30\n[ "$first" ] || sleep 40')
        output = self.verify(4, "redis", "--worker", "./worker", "--faults", "kill,pause", "--seeds", "0",
                             "--max-faults", "1",
                             "--check", equals("redis-cli get report", 1))
        self.assertRegex(output, "(case is|cases are) inconclusive")
        self.says(output, "whose check comes as late")

    def test_a_mark_that_expires_is_not_blamed_and_a_bug_beside_it_is(self):
        command = ("redis", "--worker", "./worker >/dev/null", "--copies", "2", "--faults", "pause,late", "--seeds",
                   "0",
                   "--max-faults", "1", "--max-runs", "60", "--check", equals("redis-cli get mails", 1))
        self.script("worker", "redis-cli eval \"if redis.call('set', 'sent', 1, 'nx', 'ex', 3600) then "
                    "redis.call('incr', 'mails') end\" 0")
        output = self.verify(4, *command)
        self.says(output, "no pause lasted longer than 50 min", "have limited the faults", "set --longest-pause 50m")
        self.says(self.replay(1, output), "the same as in the repro")
        self.says(self.verify(1, *command, "--longest-pause", "2h"), "found 2")
        self.script("worker", 'until [ "$(redis-cli set lock 1 nx ex 2)" ]; do sleep 1; done\n'
                    '[ "$(redis-cli get sent)" ] || { redis-cli incr mails; redis-cli set sent 1 ex 3600; }')
        self.says(self.verify(1, *command), "found 2")


class Services(Verifying):
    def setUp(self):
        super().setUp()
        self.write("shop", SHOP)

    def test_the_workers_wait_for_the_command_of_server_ready(self):
        self.script("slow", '(sleep 3; redis-cli -h $1 -p $2 set loaded 1) &\n'
                    'exec redis-server --bind $1 --port $2 --protected-mode no --save ""')
        ask = "redis-cli -h $SERVER_HOST -p $SERVER_PORT"
        command = ("--server-command", "./slow {host} {port}", "--worker", f"{ask} copy loaded seen",
                   "--check", f"{ask} get seen | grep 1", "--faults", "kill", "--seeds", "0", "--no-shrink")
        self.verify(1, *command)
        self.verify(0, *command, "--server-ready", "redis-cli -h {host} -p {port} get loaded | grep 1")

    def test_a_server_with_requests_of_its_own_is_named(self):
        output = self.verify(0, *ONE_IN_STOCK, "--server-command", "PORT={port} ./shop wrong locks", "--faults", "kill",
                             "--seeds", "0", "--max-runs", "8", "--worker", "curl -fsS -X POST $SERVER_URL",
                             "--worker", "true", "--check", ONE_SOLD)
        self.says(output, "cannot see the requests of --server-command to redis", "start it with --service",
                  "worker-c and worker-d made no request")

    def test_the_search_chooses_the_copy_that_answers(self):
        self.script("worker", "for _ in 1 2 3; do curl -fsS $SERVICE_URL; done | xargs redis-cli rpush answers")
        self.script("name", '''
import os, socket
door = socket.create_server(("", int(os.environ["PORT"])))
while True:
    with door.accept()[0] as client:
        client.recv(999)
        client.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n%c" % socket.gethostname().encode()[-1])''', "/usr/bin/python3 -S")
        output = self.verify(1, "redis", "--service", "./name", "--worker", '[ $(hostname) = worker-b ] || ./worker',
                             "--copies", "2", "--faults", "none", "--check",
                             '[ "$(redis-cli lindex answers 0)" != bba ]')
        self.says(self.replay(1, output), "rpush answers bba", "the same as in the repro")

    def test_a_service_that_does_not_serve_is_a_mistake(self):
        for service, phrase in (("echo no settings", "expected that it stays in the foreground"),
                                ("PORT=1234 ./shop wrong", "does not listen after")):
            self.says(self.verify(2, "redis", "--service", service, "--worker", "true", "--check", "true"), phrase)
        self.says(self.verify(0, "redis", "--service", "./shop wrong", "--worker", "redis-cli get a", "--faults",
                              "none",
                              "--check", "true"), "no worker has called the service")


class Assertions(Verifying):
    def test_a_pass_shows_the_last_words_of_a_worker_that_no_fault_has_touched(self):
        program = WRONG_PASSES["worker_asserts"]
        self.write("worker", program.files["worker"])
        output = self.verify(0, "redis", "--worker", "./worker wrong", "--copies", "2", "--check", program.check,
                             "--faults", "pause", "--seeds", "0", "--max-runs", "40")
        self.says(output, "although no fault had touched it", "ASSERTION FAILED: two workers are inside", "--fail-on")

    def test_a_line_that_comes_in_parts_is_shown_whole(self):
        output = self.verify(1, "redis", "--worker", "redis-cli get a; printf 'BUG of'; printf ' 7'; echo ' s'; echo x",
                             "--check", "true", "--fail-on", "BUG")
        self.assertIn("prints: BUG of 7 s\n", output)
        self.assertIn("BUG of 7 s\n", (self.folder / re.search(r"\S+\.log", output).group()).read_text())

    def test_the_text_counts_in_any_line(self):
        for printing in ("echo '    at BUG 7' >&2", "printf 'BUG 7'; sleep 9999999", "printf '%9000s\\n' 'BUG 7'",
                         "printf BU; sleep 1; echo 'G 7'"):
            output = self.verify(1, "redis", "--worker", f"redis-cli get a; {printing}", "--check", "true",
                                 "--fail-on", "other", "--fail-on", "BUG 7")
            self.says(output, "assertion-failed: worker-a prints 'BUG 7'")
        self.says(self.replay(1, output), "FAILS AGAIN")
        self.says(self.verify(2, "redis", "--worker", "true", "--check", "true", "--fail-on", " "), "--fail-on: found")


if __name__ == "__main__":
    unittest.main()
