"""lockstepd's data folder: restarts, damaged files, a full disk, and syncs that fail or hang."""

import fcntl
import os
import resource
import select
import shutil
import stat
import unittest
from contextlib import closing

from cluster import BUILD, LOCKSTEPD, PATIENCE, Cluster, answer_of, call_on, must_run, run, until

BLOCK = 4_096
ACQUIRE = {"clientId": "a", "leaseDurationMs": 600_000}


def content(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir()}


def flipped(data, place):
    return data[:place] + bytes([data[place] ^ 0x10]) + data[place + 1:]


def acquire_until_refused(server, prefix, most):
    """Returns the acknowledged tokens. The long names fill the log quickly."""
    tokens = {}
    connection = server.connect()
    try:
        for number in range(most):
            key = f"{prefix}{number}-" + "x" * 900
            status, body = call_on(connection, "POST", f"/locks/{key}/acquire", ACQUIRE)
            assert status == 200, body
            tokens[key] = body["fencingToken"]
    except ConnectionError:
        pass
    connection.close()
    return tokens


class DiskTest(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self, options=("--election-timeout", "60s"))
        self.server = self.cluster[0]

    def assert_held(self, tokens):
        status, body = self.server.healthy().settled("GET", "/locks?limit=1000")
        held = {lock["resourceKey"]: lock["holder"]["fencingToken"] for lock in body["locks"]}
        self.assertEqual({key: held.get(key) for key in tokens}, tokens)
        self.assertGreater(self.server.acquire(os.urandom(4).hex()), max(tokens.values()))

    def assert_refused(self, words):
        before = content(self.server.data)
        done = run(*self.server.command())
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(words, done.stderr)
        self.assertIn(str(self.server.data), done.stderr)
        self.assertEqual(content(self.server.data), before)

    def bad_disk(self):
        return {"LD_PRELOAD": str(BUILD / "tests/libbad_disk.so"), "BAD_DISK": str(self.cluster.folder)}

    def start_on_bad_disk(self):
        self.server.stop()
        self.server.start(env=self.bad_disk())

    def trace(self):
        return (self.cluster.folder / "trace").read_text()

    def version(self):
        return int((self.server.data / "identity").read_text().split()[1])

    def lose_power_in_next_write(self, torn):
        """Replaces each block of that write by torn(its old bytes). The note is never synced, so it is lost."""
        before = content(self.server.data)
        hang, hanging, writes = (self.cluster.folder / name for name in ("hang", "hanging", "writes"))
        writes.unlink()
        hang.touch()
        with closing(self.server.connect()) as connection:
            connection.request("POST", "/locks/unanswered/acquire", b'{"clientId":"a","leaseDurationMs":100000}')
            until(hanging.exists)
            self.server.kill()
        hang.unlink()
        hanging.unlink()
        (name, offset, size), = (line.split() for line in writes.read_text().splitlines())
        with (self.server.data / name).open("r+b") as file:
            for start in range(int(offset) // BLOCK * BLOCK, int(offset) + int(size), BLOCK):
                file.seek(start)
                file.write(torn(before[name][start:start + BLOCK].ljust(BLOCK, b"\0")))
        (self.server.data / "log.synced").write_bytes(b"")
        return name

    def test_a_torn_block_loses_no_grant(self):
        ways = {"zeros": lambda old: bytes(BLOCK), "garbage": lambda old: os.urandom(BLOCK), "old bytes": bytes}
        for way, torn in ways.items():
            self.server = self.cluster.new_server()
            must_run(LOCKSTEPD, "init", "--data", self.server.data)
            tokens, files = {}, []
            # The first log is shorter than a block. The last ones are written past the page cache.
            for life, grants in enumerate((1, 2, 21, 4)):
                with self.subTest(way, life=life):
                    self.server.start(env=self.bad_disk())
                    tokens |= acquire_until_refused(self.server, f"life{life}-", grants)
                    files.append(self.lose_power_in_next_write(torn))
                    self.server.start()
                    self.assert_held(tokens)
                    self.server.kill()
            self.assertEqual((set(files[:2]), set(files[2:])), ({"log", "log.tail"},) * 2)

    def test_only_a_clean_stop_leaves_the_version_of_earlier_releases(self):
        for grants in (1, 2):
            tokens = acquire_until_refused(self.server, f"{grants}-", grants)
            self.server.kill()
            self.assertEqual(self.version(), 3)
            self.server.start()
            tokens |= acquire_until_refused(self.server, f"later{grants}-", grants)
            self.assertEqual(self.server.stop(), 0)
            self.assertEqual(self.version(), 2)
            self.assertFalse((self.server.data / "log.tail").exists())
            self.server.start()
            self.assert_held(tokens)

    def test_a_lost_tail_is_noticed(self):
        while "newest" not in (self.server.data / "log.tail").read_text(errors="replace"):
            self.server.acquire("newest" + os.urandom(4).hex())
        self.server.kill()
        (self.server.data / "log.tail").unlink()
        self.assert_refused(".tail is")

    def test_init_makes_the_log_durable_before_the_identity(self):
        run(LOCKSTEPD, "init", "--data", self.cluster.folder / "new", env=self.bad_disk())
        self.assertEqual(self.trace().splitlines()[-5:],
                         ["sync log", "sync identity.new", "sync new", "rename identity.new", "sync new"])

    def test_a_removed_folder_stops_the_server(self):
        shutil.rmtree(self.server.data)
        self.assertEqual(self.server.process.wait(PATIENCE), 1)
        self.assertIn("the folder was removed", self.server.log())

    def test_grants_survive_each_kind_of_stop(self):
        tokens = {}
        for life, stop in enumerate((self.server.kill, self.server.stop, self.server.kill)):
            tokens |= acquire_until_refused(self.server, f"life{life}-", 30)
            stop()
            self.server.start()
            self.assert_held(tokens)
            self.assertNotIn("warning", self.server.log())
        self.assertEqual(len(tokens), 90)

    def test_the_folder_is_private(self):
        self.assertEqual(stat.S_IMODE(self.server.data.stat().st_mode), 0o700)
        self.assertEqual({stat.S_IMODE(path.stat().st_mode) for path in self.server.data.iterdir()}, {0o600})

    def test_a_second_process_is_refused(self):
        token = self.server.acquire("job")
        other = self.cluster.new_server()
        for command in (self.server.command("--listen", other.address),
                        [LOCKSTEPD, "init", "--data", self.server.data]):
            done = run(*command)
            self.assertEqual(done.returncode, 1)
            self.assertIn("in use by another lockstepd", done.stderr)
        self.assert_held({"job": token})

    def test_the_folder_and_a_regular_file_are_locked(self):
        """Version 0.2.0 locks only the folder, and another NFS client sees only the lock of the file."""
        for path in (self.server.data, self.server.data / "identity"):
            descriptor = os.open(path, os.O_RDONLY)
            with self.assertRaises(BlockingIOError):
                fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
            os.close(descriptor)
            self.server.stop()  # which replaces the identity file
            descriptor = os.open(path, os.O_RDONLY)
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            self.assert_refused("in use by another lockstepd")
            os.close(descriptor)
            self.server.start()
        new = self.cluster.folder / "new"
        new.mkdir()
        with (new / "identity.new").open("w") as unfinished:
            fcntl.flock(unfinished, fcntl.LOCK_EX)
            self.assertIn("in use by another lockstepd", run(LOCKSTEPD, "init", "--data", new).stderr)

    def test_damage_is_refused_and_left_as_it_is(self):
        token = self.server.acquire("job")
        self.server.stop()
        log = self.server.data / "log"
        good = log.read_bytes()
        other = self.cluster.new_server()
        must_run(LOCKSTEPD, "init", "--data", other.data)
        damages = [b"", good[:-1], good[:len(good) // 2], bytes(len(good)), good[:-20] + bytes(5_000), b"some text\n"]
        damages += [flipped(good, place) for place in [*range(0, len(good), 29), len(good) - 1]]
        for number, damaged in enumerate(damages):
            with self.subTest(number):
                log.write_bytes(damaged)
                self.assert_refused("Nothing was changed")
        shutil.copy(other.data / "log", log)
        self.assert_refused("belongs to cluster")
        log.unlink()
        self.assert_refused("the file is missing")
        log.write_bytes(good)
        self.server.start()
        self.assert_held({"job": token})

    def test_a_wrong_identity_is_refused(self):
        self.server.stop()
        identity = self.server.data / "identity"
        good = identity.read_text()
        for text, words in (("", "is damaged"), (good[:-3], "is damaged"), (good + "x", "is damaged"),
                            (good.replace("data 2", "data 4"), "format version 4"),
                            (good.replace("member 1", "member 2"), "belongs to member 1"),
                            (good.replace("shards 1", "shards 2"), "missing")):
            identity.write_text(text)
            self.assert_refused(words)
        identity.unlink()
        self.assert_refused("identity: the file is missing")
        self.assertIn("is not empty", run(LOCKSTEPD, "init", "--data", self.server.data).stderr)

    def test_an_unfinished_write_and_a_lost_note_do_no_harm(self):
        token = self.server.acquire("job")
        self.server.stop()
        with (self.server.data / "log").open("ab") as log:
            log.write(b"\x4c\xf5\x61\x70 half a record")
        (self.server.data / "log.synced").unlink()
        self.assert_refused(".synced is missing")
        (self.server.data / "log.new").write_bytes(b"half a rewrite")
        (self.server.data / "log.synced").write_bytes(b"\xff" * 16)
        self.server.start()
        self.assertIn("unfinished write", self.server.log())
        self.assertIn("would not be noticed", self.server.log())
        self.assert_held({"job": token})

    def test_a_full_disk_stops_the_server(self):
        for limit in (9_000, 70_000):
            resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (limit, limit))
            tokens = acquire_until_refused(self.server, f"below{limit}-", 200)
            self.assertEqual(self.server.process.wait(PATIENCE), 1)
            self.assertIn(f"cannot write {self.server.data}/log: File too large", self.server.log())
            self.server.start()
            self.assert_held(tokens)

    def test_a_failed_sync_stops_the_server(self):
        self.start_on_bad_disk()
        token = self.server.acquire("before")
        (self.cluster.folder / "fail").touch()
        self.assertEqual(acquire_until_refused(self.server, "after", 1), {})
        self.assertEqual(self.server.process.wait(PATIENCE), 1)
        self.assertRegex(self.server.log(), f"cannot sync {self.server.data}/log(.tail)?: Input/output error")
        self.server.start()
        self.assert_held({"before": token})

    def test_a_hanging_sync_holds_back_grants_but_no_renewal(self):
        self.start_on_bad_disk()
        token = self.server.acquire("before")
        hang, hanging = self.cluster.folder / "hang", self.cluster.folder / "hanging"
        connection = self.server.connect()
        self.addCleanup(connection.close)
        for number in range(3):
            hang.touch()
            connection.request("POST", f"/locks/job{number}/acquire", b'{"clientId":"a","leaseDurationMs":600000}')
            until(hanging.exists)
            renewal = self.server.call("POST", "/locks/before/renew", {"clientId": "a", "fencingToken": token})
            self.assertEqual(renewal[0], 200)
            self.assertEqual(select.select([connection.sock], [], [], 0)[0], [])
            hang.unlink()
            self.assertEqual(answer_of(connection.getresponse())[0], 200)
            hanging.unlink()
            self.server.acquire(f"quick{number}")
        hang.touch()
        connection.request("POST", "/locks/last/acquire", b'{"clientId":"a","leaseDurationMs":600000}')
        until(hanging.exists)
        self.assertEqual(self.server.stop(), 0)
        self.assertIn("for a clean stop", self.server.log())
        self.assertEqual(self.version(), 3)

    def test_a_rewritten_log_keeps_its_grants(self):
        self.start_on_bad_disk()
        tokens = {"early": self.server.acquire("early")}
        log = self.server.data / "log"
        head = log.read_bytes()[:16]
        connections = [self.server.connect() for _ in range(100)]
        while log.read_bytes()[:16] == head:
            for connection in connections:
                connection.request("POST", f"/locks/{os.urandom(8).hex()}/acquire",
                                   b'{"clientId":"a","leaseDurationMs":100}')
            for connection in connections:
                self.assertEqual(answer_of(connection.getresponse())[0], 200)
        for connection in connections:
            connection.close()
        until(lambda: self.server.groups()[0]["locks"] == 1, "all expiries")  # so that the last record is durable
        tokens["late"] = self.server.acquire("late")
        self.server.stop()
        replacement = "sync log.new\nrename log.new\nsync server-1\n"
        self.assertTrue(self.trace().startswith(replacement))
        self.assertIn(replacement, self.trace().removeprefix(replacement))
        good = log.read_bytes()
        log.write_bytes(good.rstrip(b"\0")[:-1])
        self.assert_refused("Nothing was changed")
        log.write_bytes(good)
        self.server.start()
        self.assertEqual({key: self.server.lock(key)["holder"]["fencingToken"] for key in tokens}, tokens)


if __name__ == "__main__":
    unittest.main()
