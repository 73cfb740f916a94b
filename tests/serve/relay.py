"""A TCP relay in front of a server of the test. It can hang, lose or delay answers, and forget connections."""

import contextlib
import socket
import threading
import time


class Relay:
    def __init__(self, port, listen=("127.0.0.1", 0)):
        self.requests = []  # what callers have sent, in pieces
        self.connections = 0  # that callers have opened
        self.answers_to_lose = 0  # each is lost with its connection
        self.only_to = b""  # answers are lost only on a connection that has carried these bytes
        self.hang_at = None  # a request with these bytes clears `flowing`, once
        self.flowing = threading.Event()  # while it is clear, no byte passes
        self.flowing.set()
        self.delay = 0  # of each answer, in seconds
        self._forgotten = set()
        self._port = port
        self._listener = socket.create_server(listen, family=socket.AF_INET6 if ":" in listen[0] else socket.AF_INET)
        self._sockets = [self._listener]
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self._hang_up(*self._sockets)
        self.flowing.set()
        for each in self._sockets:
            each.close()

    def forget_connections(self):
        """Like a firewall: those that are open fall silent, and new ones work."""
        self._forgotten = set(self._sockets)

    def lead_to(self, port):
        """Breaks the open connections. New ones reach another server."""
        self._port = port
        self._hang_up(*self._sockets[1:])

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                caller = self._listener.accept()[0]
                self._sockets.append(caller)
                self.connections += 1
                server = socket.create_connection(("127.0.0.1", self._port))
                self._sockets.append(server)
                sent = bytearray()
                threading.Thread(target=self._copy, args=(caller, server, True, sent), daemon=True).start()
                threading.Thread(target=self._copy, args=(server, caller, False, sent), daemon=True).start()

    def _copy(self, source, target, is_request, sent):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if source in self._forgotten:
                    continue
                if is_request:
                    if self.hang_at and self.hang_at in data:
                        self.hang_at = None
                        self.flowing.clear()
                    self.requests.append(data)
                    sent += data
                elif self.answers_to_lose > 0 and self.only_to in sent:
                    self.answers_to_lose -= 1
                    break
                else:
                    time.sleep(self.delay)
                self.flowing.wait()
                target.sendall(data)
        if source in self._forgotten:
            return
        self.flowing.wait()
        self._hang_up(source, target)

    @staticmethod
    def _hang_up(*sockets):
        for each in sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
