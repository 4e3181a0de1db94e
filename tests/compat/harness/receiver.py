"""A web server that takes the posts of a webhook."""

from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from standardwebhooks import Webhook

from harness.keys import WEBHOOK_SECRET
from harness.service import wait_for


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        length = int(self.headers["content-length"])
        self.server.posts.append((self.rfile.read(length), dict(self.headers)))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.posts = []
        url = f"http://127.0.0.1:{self.server_port}/"
        self.options = ["--webhook-url", f"books={url}", "--webhook-secret-file", "books=webhook.secret"]

    def entries(self):
        """The entries by index, in the order of their first arrival. Each post must be signed."""
        posts = [Webhook(WEBHOOK_SECRET).verify(*post) for post in self.posts]
        return {int(entry["index"]): entry for post in posts for entry in post["entries"]}

    def wait_for_size(self, size):
        wait_for("the posts", lambda: max(self.entries(), default=-1) >= size - 1)


@contextmanager
def receive(sandbox):
    sandbox.write("webhook.secret", WEBHOOK_SECRET)
    with Receiver() as receiver:
        Thread(target=receiver.serve_forever, args=[0.05]).start()
        try:
            yield receiver
        finally:
            receiver.shutdown()
