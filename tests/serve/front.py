"""An HTTP server whose answers a test chooses. Like a real gateway, it keeps its connections open."""

import contextlib
import http.client
import http.server
import json
import threading
import unittest
from collections.abc import Callable

from cluster import Answer, Server

Answerer = Callable[[str, str, object, dict[str, str]], Answer]  # takes the method, path, body and headers


def forward_to(server: Server, without: str = "") -> Answerer:
    """Drops the member `without` from each answer."""
    def answer(method: str, path: str, body: object, headers: dict[str, str]) -> Answer:
        status, members = server.call(method, path, body, headers)
        return status, {name: value for name, value in members.items() if name != without}
    return answer


class Front(http.server.ThreadingHTTPServer):
    """Of the headers, `answer` gets only the Idempotency-Key."""

    def __init__(self, test: unittest.TestCase, answer: Answerer) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.answer, self.calls = answer, 0
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Front

    def answer(self) -> None:
        self.server.calls += 1
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "null")
        key = {name: value for name, value in self.headers.items() if name == "Idempotency-Key"}
        status, answer = self.server.answer(self.command, self.path, body, key)
        text = json.dumps(answer)
        self.wfile.write(f"HTTP/1.1 {status} Any\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    do_GET = do_POST = do_DELETE = answer

    def handle(self) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            super().handle()
