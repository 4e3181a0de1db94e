"""Receives a dealer's webhooks, which must match docs/api/openapi.json."""

import json
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from queue import Queue
from threading import Thread
from uuid import uuid4

from sandbox import DOCUMENT, JSON, TIMEOUT_SECONDS, validated

OPERATION = DOCUMENT["webhooks"]["feed"]["post"]
BODY = OPERATION["requestBody"]["content"][JSON]["schema"]["$ref"].rpartition("/")[2]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        self.send_response(204)
        self.end_headers()
        self.server.posts.put((self.headers, body))

    def log_request(self, *arguments):
        pass


class Receiver(HTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/"
        self.posts = Queue()

    def read_body(self):
        headers, body = self.posts.get(timeout=TIMEOUT_SECONDS)
        assert all(header["name"] in headers for header in OPERATION["parameters"]), headers
        return validated(BODY, json.loads(body))

    def read_all(self, api):
        """Returns the bodies up to a new deposit, which marks the end of the feed."""
        marker = str(uuid4())
        api.call("Deposit", {"playerId": marker, "amount": "1", "requestId": marker})

        bodies = [self.read_body()]
        while marker not in json.dumps(bodies[-1]):
            bodies.append(self.read_body())
        return bodies


@contextmanager
def start_receiver():
    with Receiver() as receiver:
        Thread(target=receiver.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield receiver
        finally:
            receiver.shutdown()
