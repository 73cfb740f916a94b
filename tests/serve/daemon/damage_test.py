"""A link between two real servers changes one bit."""

import socket
import threading
import unittest

from cluster import LOCKSTEPD, Cluster, must_run, until


class Relay:
    """Passes connections on to a server. `change` may alter the first frame that has a lock's name."""

    def __init__(self, test, server, change):
        self.listener = socket.create_server(("127.0.0.1", 0))
        test.addCleanup(self.listener.close)
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.server = server
        self.change = change
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        try:
            while True:
                near, _ = self.listener.accept()
                far = socket.socket()
                far.connect_ex(("127.0.0.1", self.server.port))
                for ends in (near, far), (far, near):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()
        except OSError:
            pass

    def copy(self, source, sink):
        with source:
            try:
                while data := source.recv(65536):
                    sink.sendall(self.change(bytearray(data)))
                sink.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


class DamageTest(unittest.TestCase):
    def check_change_at(self, place_in):
        changed = []

        def change(data):
            if b"payroll" in data and not changed:
                changed.append(True)
                data[place_in(data)] ^= 1
            return data

        cluster = Cluster(self, 0)
        first, second = cluster.new_server(), cluster.new_server()
        near, far = Relay(self, first, change), Relay(self, second, change)
        must_run(LOCKSTEPD, "init", "--data", first.data)
        first.start("--address", near.address).healthy()
        must_run(LOCKSTEPD, "join", "--data", second.data, "--server", first.address, "--address", far.address)
        second.id = 2
        cluster.promote(second.start("--address", far.address))

        token = first.acquire("payroll")
        self.assertTrue(changed)
        until(lambda: "a frame was damaged" in first.log() + second.log(), "a warning")
        self.assertEqual(first.settled("POST", "/cluster/leader", {"member": 2})[0], 200)
        self.assertEqual(second.lock("payroll")["holder"]["fencingToken"], token)

    def test_a_changed_name_is_refused_and_sent_again(self):
        self.check_change_at(lambda data: data.index(b"payroll"))

    def test_a_changed_length_does_not_make_the_reader_wait(self):
        self.check_change_at(lambda data: 3)


if __name__ == "__main__":
    unittest.main()
