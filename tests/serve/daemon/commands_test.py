"""lockstepd's command line, restores, and script/serve."""

import json
import signal
import socket
import subprocess
import unittest

from cluster import BUILD, LOCKSTEPD, PATIENCE, ROOT, Cluster, must_run, run, until

ACQUIRE = {"clientId": "b", "leaseDurationMs": 100}


class CommandsTest(unittest.TestCase):
    def assert_fails(self, code, words, *command):
        done = run(*command)
        self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
        self.assertIn(words, done.stderr)

    def test_wrong_options_are_explained_and_create_nothing(self):
        data = Cluster(self, 0).folder / "data"
        self.assertRegex(must_run(LOCKSTEPD, "--version"), r"^lockstepd \d+\.\d+\.\d+\n$")
        self.assertIn("--insecure", must_run(LOCKSTEPD, "run", "--help"))
        self.assert_fails(2, "expected init, run", LOCKSTEPD)
        self.assert_fails(2, "--data", LOCKSTEPD, "run")
        self.assert_fails(2, "--data is empty", LOCKSTEPD, "init", "--data", "")
        for words, command, *options in (
                ("from 1 to 64", "init", "--shards", "0"), ("from 1 to 64", "init", "--shards", "-1"),
                ("from 1 to 64", "init", "--shards", "65"), ("--help", "init", "--unknown"),
                ("HOST:PORT", "run", "--listen", "7400"), ("HOST:PORT", "run", "--listen", "127.0.0.1:70000"),
                ("HOST:PORT", "run", "--listen", "::1:7400"), ("wildcard", "run", "--address", "0.0.0.0:7400"),
                ("needs TLS", "run", "--listen", "0.0.0.0:7400"), ("needs TLS", "run", "--listen", "[::]:7400"),
                ("all three", "run", "--tls-cert", "a.pem"), ("--lease-max", "run", "--lease-max", "soon"),
                ("out of range", "run", "--election-timeout", "0")):
            self.assert_fails(2, words, LOCKSTEPD, command, "--data", data, *options)
        self.assert_fails(1, f"lockstepd init --data {data}", LOCKSTEPD, "run", "--data", data)
        self.assertFalse(data.exists())

    def test_init_overwrites_nothing_but_an_interrupted_init(self):
        cluster = Cluster(self, 0)
        data = cluster.folder / "new" / "data"
        must_run(LOCKSTEPD, "init", "--data", f"{data}/", "--shards", 2)
        self.assert_fails(1, "already has data", LOCKSTEPD, "init", "--data", data)
        self.assert_fails(1, "is not empty", LOCKSTEPD, "init", "--data", data.parent)
        self.assert_fails(1, "Not a directory", LOCKSTEPD, "init", "--data", data / "identity")
        (data / "identity").rename(data / "identity.new")
        must_run(LOCKSTEPD, "init", "--data", data)
        self.assertEqual(sorted(path.name for path in data.iterdir()), ["identity", "log", "log.synced"])

    def test_a_port_in_use_and_a_taken_address_are_refused(self):
        cluster = Cluster(self)
        other = cluster.new_server()
        self.assert_fails(1, "cannot join", LOCKSTEPD, "join", "--data", other.data, "--server", cluster[0].url,
                          "--address", until(lambda: cluster[0].groups()[0]["members"][0]["address"]))
        must_run(LOCKSTEPD, "init", "--data", other.data)
        self.assert_fails(1, "Address already in use", *other.command("--listen", cluster[0].address))

    def test_ipv6_loopback(self):
        try:
            with socket.create_server(("::1", 0), family=socket.AF_INET6):
                pass
        except OSError:
            self.skipTest("no IPv6")
        server = Cluster(self)[0]
        server.stop()
        server.address = f"[::1]:{server.port}"
        server.start().acquire("job")

    def test_a_restore_is_quiet_and_its_tokens_grow(self):
        cluster = Cluster(self, shards=2)
        backup = cluster.folder / "backup.json"
        document = cluster[0].settled("GET", "/cluster/backup")[1]
        backup.write_text(json.dumps(document))
        last = cluster[0].acquire("job")
        for options in ((), (), ("--tokens-above", 7 * 10**15)):
            server = cluster.new_server()
            must_run(LOCKSTEPD, "restore", "--data", server.data, "--backup", backup, "--quiet", "100ms", *options)
            token = server.start().acquire("job")
            self.assertGreater(token, max([last, *options[1:]]))
            last = token
            self.assertEqual(len(server.groups()), 2)
            self.assertNotEqual(server.call("GET", "/cluster")[1]["cluster"], document["cluster"])
        server = cluster.new_server()
        self.assert_fails(2, "--quiet", LOCKSTEPD, "restore", "--data", server.data)
        must_run(LOCKSTEPD, "restore", "--data", server.data, "--quiet", "0")
        self.assertGreater(server.start().acquire("job"), 10**15)
        server = cluster.new_server()
        must_run(LOCKSTEPD, "restore", "--data", server.data, "--backup", backup)
        self.assertEqual(server.start().healthy().call("POST", "/locks/job/acquire", ACQUIRE)[0], 503)
        self.assertTrue(all(group["quiet"] for group in server.groups()))

        data = cluster.folder / "never"
        for words, text in (("not a whole backup", ""), ("not a whole backup", json.dumps(document)[:-9]),
                            ("version 2", json.dumps(document | {"version": 2})),
                            ("ahead of the clock", json.dumps(document | {"highestToken": 7 * 10**15})),
                            ("earlier than the backup", json.dumps(document | {"takenAt": "2200-01-01T00:00:00.000Z"})),
                            ("takenAt", json.dumps(document | {"takenAt": "today"})),
                            ("highestToken", json.dumps(document | {"highestToken": 2**53})),
                            ("leaseMaxMs", json.dumps(document | {"leaseMaxMs": -1})), ("too large", " " * 100_000)):
            backup.write_text(text)
            self.assert_fails(1, words, LOCKSTEPD, "restore", "--data", data, "--backup", backup)
        self.assertFalse(data.exists())

    def test_events_are_in_the_file_before_the_answer(self):
        cluster = Cluster(self)
        events = cluster.folder / "events"
        cluster[0].stop()
        token = cluster[0].start("--events", events).acquire("job")
        cluster[0].kill()
        self.assertRegex(events.read_text(), f"(?s)lockstep-events 1 .* granted .*token={token} ")

    def test_script_serve_starts_stops_and_starts_again(self):
        cluster = Cluster(self, 0)
        first = until(lambda: self.with_free_successors(cluster.new_server()))
        output = cluster.folder / "output"
        tokens = {}
        for stop in (signal.SIGINT, signal.SIGTERM):
            with output.open("w") as file:
                script = subprocess.Popen(
                    [ROOT / "script/serve", "--servers", "3", "--port", str(first.port), "--data", first.data,
                     "--no-build"],
                    stdout=file, stderr=file, env={"PATH": "/usr/bin:/bin", "LOCKSTEP_BUILD": BUILD},
                    preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
            self.addCleanup(script.kill)
            until(lambda: "is ready" in output.read_text() or script.poll() is not None)
            self.assertIn("is ready", output.read_text())
            self.assertEqual([member["voter"] for member in first.groups()[0]["members"]], [True] * 3)
            tokens[stop.name] = first.acquire(stop.name)
            self.assertEqual({key: first.lock(key)["holder"]["fencingToken"] for key in tokens}, tokens)
            script.send_signal(stop)
            self.assertEqual(script.wait(PATIENCE), 0)
            until(lambda: output.read_text().count("info: stopped") == 3)

    def with_free_successors(self, server):
        try:
            for port in (server.port + 1, server.port + 2):
                reservation = self.enterContext(socket.socket())
                reservation.bind(("127.0.0.1", port))
                reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        except OSError:
            return None
        return server


if __name__ == "__main__":
    unittest.main()
