"""The routes of the console. Its scripts and styles are no part of the promise."""

import http.client
import re
from contextlib import closing

from harness.service import PATIENCE_S, serve

FORMS = {
    "": [
        *("create-table", "deposit", "withdraw", "new-game"),
        *("revoke-tokens", "restore-tokens", "stop-play", "resume-play"),
    ],
    "player_id=ann": ["suspend", "reinstate"],
    "player_id=xia&case_id=card-17": ["suspend", "reinstate", "seize"],
    "table_id={table}": ["change-table", "close-table", "seat", "collect-rake", "pause", "resume"],
    "table_id={table}&player_id=dan": ["add-chips", "remove"],
    "hand_id={hand}": ["void", "open-deck"],
}
FILES = ["hand.phhs", "hand.txt", "hand.jsonl", "hand.csv", "evidence.json"]
LISTS = {
    "": ["tables", "hands", "wallets", "staff-records", "opened-decks", "rake"],
    "id=ann": ["transfers", "sessions"],
    "id=ann&actors=1": ["transfers"],
    "with_cases=1": ["staff-records"],
    "table={table}": ["table-history"],
    "a=ann&b=bob": ["pair"],
    "from=2020-01-01": ["results", "suspicious", "quick-losses", "payments"],
    "from=2020-01-01&to=2020-01-31": ["books"],
    "id=ann&from=2020-01-01&to=2020-01-31": ["statement"],
}
PAGES = [
    *("/", "/healthz", "/favicon.ico", "/sign-in", "/verify", "/check-a-hand.html", "/search?q={hand}", "/audit"),
    *("/tables/{table}", "/tables/{table}/events", "/hands", "/hands/{hand}", "/hands/{hand}/steps"),
    *("/players", "/player?id=ann", "/pair?a=ann&b=bob", "/suspicious?from=2020-01-01", "/no-such-page"),
    *(f"/hands/{{hand}}/{file}" for file in FILES),
    *("/events", "/staff-records", "/results?from=2020-01-01", "/results?table={table}", "/tables/{table}/history"),
    *("/books?from=2020-01-01", "/statement?id=ann&from=2020-01-01", "/payments?from=2020-01-01"),
    "/?wait=1",
    *(f"/{name}.csv?{query}" for query, names in LISTS.items() for name in names),
]
POSTS = ["/sign-in", "/sign-out", "/audit/reconcile", "/tables/{table}/play?move=sit-in&script=1"]


def requests(table_id, hand_id):
    forms = [f"/do/{name}?{subject}" for subject, names in FORMS.items() for name in names]
    # With `stage=edit`, a form is only shown again.
    paths = {"GET": PAGES + forms, "POST": POSTS + [f"{form}&stage=edit" for form in forms]}
    return [[method, path.format(table=table_id, hand=hand_id)] for method in paths for path in paths[method]]


def routes(sandbox, questions):
    """The status and type of each response, and where it leads."""
    sandbox.restore()
    with serve(sandbox, "--console", "127.0.0.1:0") as client:
        address = re.search(r"console=\W?http://(127\.0\.0\.1:\d+)", client.log.read_text())[1]
        for method, target in questions:
            yield ask(address, method, target)


def ask(address, method, target):
    path, _, body = target.partition("?") if method == "POST" else (target, "", None)
    headers = {"origin": f"http://{address}", "content-type": "application/x-www-form-urlencoded"}
    with closing(http.client.HTTPConnection(address, timeout=PATIENCE_S)) as connection:
        connection.request(method, path, body, headers)
        response = connection.getresponse()
        answer = {"status": response.status, "type": response.getheader("content-type", "").partition(";")[0]}
        if location := response.getheader("location"):
            answer["location"] = location
        return answer
