"""Databases with the views, and a dealer that is called with JSON."""

import gzip
import json
import os
import re
import subprocess
import tempfile
from contextlib import closing, contextmanager
from functools import cache
from http.client import HTTPConnection
from pathlib import Path
from uuid import uuid4

from harness.keys import DECK_KEY, LOG_SECRET, key_line, log_key_line
from serving import serving, wait_until

ROOT = Path(__file__).resolve().parents[3]
VIEWS = ROOT / "deploy/views.sql"
PAGE = (ROOT / "docs/audit/sql.md").read_text()
BINARY = Path(os.environ["RAZZ_DEALER"]).resolve()
ADMIN_URL = os.environ["ADMIN_URL"]
PATIENCE_S = 120
# The caller's settings must not select another database or other keys.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("RAZZ_", "PG"))}
ENVIRONMENT |= {"RAZZ_KEYS": key_line(DECK_KEY), "TZ": "UTC", "PGTZ": "UTC", "PGCLIENTENCODING": "UTF8"}


class CommandError(Exception):
    pass


def run(*command, stdin=""):
    result = subprocess.run(command, input=stdin, env=ENVIRONMENT, capture_output=True, text=True, timeout=PATIENCE_S)
    if result.returncode:
        raise CommandError(f"{command}: {result.stdout}{result.stderr}")
    return result.stdout


def psql(url, script, *options):
    return run("psql", url, "-X", "--quiet", "--set=ON_ERROR_STOP=1", *options, stdin=script)


def manual_block(text):
    """Returns the only block of code on the manual's page that contains this text."""
    (block,) = (block for block in re.findall(r"```\w+\n(.*?)```", PAGE, re.DOTALL) if text in block)
    return block


@cache
def create_analyst():
    psql(ADMIN_URL, manual_block("CREATE ROLE"))


class Database:
    """A new database, with a URL for each role."""

    def __init__(self, template="template0"):
        self.name = f"razz_{uuid4().hex}"
        psql(ADMIN_URL, f"CREATE DATABASE {self.name} OWNER owner TEMPLATE {template}")
        self.admin = f"{ADMIN_URL.removesuffix('postgres')}{self.name}"
        self.owner = self.admin.replace("admin@", "owner@")
        self.dealer = self.admin.replace("admin@", "dealer@")
        self.analyst = self.admin.replace("admin@", "alex@")

    def copy(self):
        return Database(template=self.name)

    def migrate(self):
        run(BINARY, "migrate", "--database", self.owner, "--finish")

    def install_views(self, url=None):
        create_analyst()
        run("env", f"OWNER={url or self.owner}", "sh", "-c", manual_block("deploy/views.sql"))

    def rows(self, query, url=None):
        """Runs a query, by default as the analyst, and returns a dictionary for each row."""
        script = f"SELECT coalesce(json_agg(rows), '[]') FROM ({query}) AS rows"
        return json.loads(psql(url or self.analyst, script, "--tuples-only", "--no-align"))

    def tuples(self, query, url=None):
        return [tuple(row.values()) for row in self.rows(query, url)]

    def values(self, query, url=None):
        return [value for (value,) in self.tuples(query, url)]


def frozen_database(release):
    database = Database()
    dump = gzip.decompress((ROOT / f"tests/compat/releases/{release}/postgres/database.sql.gz").read_bytes())
    psql(database.owner, dump.decode(), "--single-transaction", "--file=-")
    database.migrate()
    # Dealers hold a database from a dump until its move is confirmed.
    run(BINARY, "recover", "--database", database.owner, "--moved")
    database.install_views()

    # A dealer would otherwise continue the overdue hands while a test compares them.
    for table in ("hand_records", "table_records"):
        psql(database.owner, f"CREATE TRIGGER frozen BEFORE INSERT ON {table} EXECUTE FUNCTION razz_refuse('frozen')")
    return database


class Dealer:
    def __init__(self, address, token_file):
        self.address = address
        self.token_file = token_file

    def call(self, method, **request):
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.token_file.read_text().strip()}"}
        with closing(HTTPConnection(self.address, timeout=PATIENCE_S)) as connection:
            connection.request("POST", f"/razz.dealer.v1.{method}", json.dumps(request), headers)
            response = connection.getresponse()
            body = json.load(response)
        assert response.status == 200, f"{method} {request}: {body}"
        return body

    def change(self, method, **request):
        return self.call(method, request_id=str(uuid4()), **request)

    def list(self, method, field, **request):
        page = self.call(method, **request)
        items = page[field]
        while page["nextPageToken"]:
            page = self.call(method, page_token=page["nextPageToken"], **request)
            items += page[field]
        return items

    def command(self, *arguments):
        return run(BINARY, *arguments, "--connect", self.address, "--token-file", self.token_file)

    def wait_for_reports(self):
        wait_until(lambda: self.call("ReportService/GetRakeReport")["coverage"]["pendingCount"] == "0")


def write_keys(folder):
    """Writes the key of the signed log, the keys for tokens, and a token with the name back-office."""
    (folder / "tlog.key").touch(0o600)
    (folder / "tlog.key").write_text(f"PRIVATE+KEY+{log_key_line(LOG_SECRET)}")

    run(BINARY, "tokens", "new-key", folder / "token.pem", "--jwks", folder / "jwks.json")
    roles = [f"--role={role}" for role in ("platform", "cashier", "operator", "auditor")]
    token = run(BINARY, "tokens", "issue", "--key", folder / "token.pem", "--name=back-office", *roles)
    (folder / "token").touch(0o600)
    (folder / "token").write_text(token)


@contextmanager
def serve(database):
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_keys(folder)
        command = [BINARY, "serve", "--listen=127.0.0.1:0", "--database", database.dealer, "--http-json"]
        command.append("--witness-file=none")
        command += ["--tlog-key-file=tlog.key", "--token-keys=jwks.json"]
        with serving(command, cwd=folder, env=ENVIRONMENT) as (address, _):
            yield Dealer(address, folder / "token")
