"""Each probe asks the binary a list of questions, and yields one JSON value for each.

`freeze` stores the answers of a release. `run` compares them with those of the binary under test.
"""

import http.client
import json
import re
import shutil
import socket
import subprocess
import tomllib
from contextlib import closing
from functools import partial

from harness.receiver import receive
from harness.service import PATIENCE_S, RefusedError, serve, wait_for

PASSIVE = [f"ACTION_TYPE_{name}" for name in ("CHECK", "CALL", "BRING_IN", "SHOW")]
# Columns of lists whose text is for people, and may be reworded.
PROSE_COLUMNS = {"by", "details"}


def options(sandbox, commands):
    """What `--help` says of the options of each command."""
    for command in commands:
        text = sandbox.succeed(f"{command} --help")
        # Only what is required. The names of values are free.
        usage = re.sub(r"<\S+>", "<>", re.sub(r" \[\S+\](\.\.\.)?", "", re.search(r"(?m)^Usage: \S+(.*)", text)[1]))
        found = {"usage": usage.strip()}
        entry = r"(?m)^ {2,6}(?:(-\w), )?(--[\w-]+|[<\[][A-Z][^\s]*)( <\S+>)?(.*(?:\n(?: {8,}(?!-\w|--).*)?)*)"
        positions = iter(range(1, 10))
        for short, name, value, about in re.findall(entry, text):
            about = " ".join(about.split())
            listed = re.search(r"\[possible values: (.*?)\]", about)
            described = re.findall(r" - ([\w-]+)", about.partition("Possible values:")[2])
            found[name if name.startswith("--") else f"argument {next(positions)}"] = {
                **({"short": short} if short else {}),
                **({"variable": variable[1]} if (variable := re.search(r"\[env: (\w+)", about)) else {}),
                "takes_value": bool(value),
                "default": default[1] if (default := re.search(r"\[default: (.*?)\]", about)) else None,
                "values": dict.fromkeys(listed[1].split(", ") if listed else described, True),
            }
        yield found


def config(sandbox, lines):
    """The value that `config print` shows for each line of a config file."""
    for line in lines:
        sandbox.write("config.toml", line)
        key = line.split()[0]
        yield tomllib.loads(sandbox.succeed("config print --config config.toml")).get(key)


def commands(sandbox, questions):
    """The exit code of each command, and the part of its output that programs read."""
    with socket.socket() as closed:
        # Bound, but not listening: the port refuses connections, and no other program can take it.
        closed.bind(("127.0.0.1", 0))
        for keep, command in questions:
            ended = sandbox.run(command.replace("{closed}", f"127.0.0.1:{closed.getsockname()[1]}"))
            answer = {"code": ended.returncode}
            match keep:
                case "word":
                    answer[keep] = re.match(r"\w*", ended.stdout)[0]
                case "verdicts":
                    answer[keep] = re.findall(r"(?m)^(?:[A-Z_]+(?=:)|Cut: \w+|Cuts: \d+ of \d+)", ended.stdout)
                case "text":
                    answer[keep] = ended.stdout.splitlines(keepends=True)
                case "json":
                    answer[keep] = json_lines(ended.stdout)
                case "object":
                    answer[keep] = json.loads(ended.stdout or "null")
                case "header":
                    answer[keep] = ended.stdout.partition("\n")[0]
                case "rows":
                    rows = json.loads(ended.stdout)["rows"]
                    answer[keep] = [row | dict.fromkeys(row.keys() & PROSE_COLUMNS, True) for row in rows]
                case "files":
                    answer[keep] = {file.name: json.loads(file.read_text()) for file in sandbox.folder.glob("out/*")}
                    shutil.rmtree(sandbox.folder / "out", ignore_errors=True)
            yield answer


def database_commands(sandbox, questions):
    sandbox.restore()
    yield from commands(sandbox, questions)


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def calls(sandbox, questions):
    """The response to each call, or its refusal. No call may change the database."""
    sandbox.restore()
    with serve(sandbox) as client:
        for method, request in questions:
            try:
                yield stable(sandbox, respond(client, method, request))
            except RefusedError as refusal:
                yield {"refused": list(refusal.args)}


def respond(client, method, request):
    """Joins the messages of a stream, because the service may divide it anywhere."""
    if method == "ExportHands":
        text = "".join(part["text"] for part in client.stream(method, **request))
        return json_lines(text) if "JSON" in request["format"] else text.splitlines(keepends=True)
    if method.startswith("Watch"):
        events = []
        for update in client.stream(method, **request):
            events += update["events"]
            if update.get("table", {}).get("status") == "TABLE_STATUS_CLOSED":
                break
        return {**update, "events": events}
    return client.call(method, **request)


def stable(sandbox, value, hand_id=None):
    """Replaces what may differ between two correct responses: new tokens, encrypted cards, and the size of the log."""
    if isinstance(value, list):
        return [stable(sandbox, item, hand_id) for item in value]
    if not isinstance(value, dict):
        return value
    hand_id = value.get("hand_id", hand_id)
    value = {name: stable(sandbox, item, hand_id) for name, item in value.items()}
    for name in value.keys() & {"resume_token", "resumeToken", "next_page_token", "nextPageToken"}:
        value[name] = bool(value[name])
    if coverage := value.get("coverage"):
        value["coverage"] = coverage | dict.fromkeys(coverage.keys() & {"entry_count", "pending_count"}, True)
    if evidence := value.get("evidence"):
        sandbox.write("evidence.json", evidence)
        sandbox.succeed("verify evidence.json --verifier-key {release}/verifier-key")
        value["evidence"] = json.loads(evidence) | {"ended": True}
    if sealed := value.get("sealed_cards"):
        value["sealed_cards"] = sandbox.succeed(
            f"cards open --key card.key --hand {hand_id} --seat 1 --sealed {sealed}"
        )
    return value


def passive_action(hand):
    """The request for the cheapest action that stays in the hand."""
    legal = [one["action"] for one in hand["turn"]["legal_actions"]]
    action = next(action for action in PASSIVE if action in legal)
    player = hand["turn"]["player_id"]
    return {"hand_id": hand["hand_id"], "player_id": player, "action": action, "expected_seq": hand["seq"]}


def play_out(client, hand):
    while "turn" in hand:
        hand = client.call("Act", **passive_action(hand), request_id=f"play-on-{hand['seq']}")["hand"]
    return hand


def outcome(hand):
    return {name: hand[name] for name in ("status", "result", "rake", "pots", "players")}


def deal_next(client, hand):
    try:
        return client.call("Deal", table_id=hand["table_id"], hand_number=hand["hand_number"] + 1, request_id="next")
    except RefusedError as refusal:
        # After a long stop, Postgres has no partition for this month until the service has made it.
        if refusal.args[0] != "UNAVAILABLE":
            raise
        return None


def play(sandbox, hand_ids):
    """How each hand ends. Then its table plays a new hand, and the database reconciles."""
    sandbox.restore()
    with serve(sandbox) as client:
        for hand_id in hand_ids:
            hand = play_out(client, client.call("GetHand", hand_id=hand_id)["hand"])
            yield outcome(hand)
            dealt = wait_for("the next hand", lambda hand=hand: deal_next(client, hand))
            assert play_out(client, dealt["hand"])["status"] == "HAND_STATUS_SETTLED"
    sandbox.succeed("reconcile --database {database}")


def overdue(sandbox, hand_ids):
    """How the dealer by itself ends each hand whose time ran out while no service was there."""
    sandbox.restore()
    with serve(sandbox) as client:
        for hand_id in hand_ids:
            *_, last = client.stream("WatchHand", hand_id=hand_id)
            yield outcome(last["hand"])
    sandbox.succeed("reconcile --database {database}")


def recover(sandbox, hand_ids):
    """What `recover` makes of each hand, as after the restore of a backup of the release."""
    sandbox.restore()
    sandbox.succeed("recover --database {database} --void-dealt-before now")

    with serve(sandbox) as client:
        for hand_id in hand_ids:
            yield outcome(client.call("GetHand", hand_id=hand_id)["hand"])
    sandbox.succeed("reconcile --database {database}")


def health(sandbox, paths):
    """The HTTP status of each health check, once the dealer is ready."""

    def status_when_ready(address, path):
        with closing(http.client.HTTPConnection(address, timeout=PATIENCE_S)) as connection:
            connection.request("GET", path)
            status = connection.getresponse().status
        return status != http.HTTPStatus.SERVICE_UNAVAILABLE and status

    with serve(sandbox) as client:
        for path in paths:
            yield wait_for("a ready dealer", partial(status_when_ready, client.address, path))


def metrics(sandbox, questions):
    """The type and the labels of each Prometheus metric. Some of them need TLS or a webhook."""
    make_certificate = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=compat"
        " -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt"
    )
    subprocess.run(make_certificate.split(), cwd=sandbox.folder, capture_output=True, check=True)
    settings = ["--metrics-listen", "127.0.0.1:0", "--tls-certificate", "tls.crt", "--tls-key", "tls.key"]
    certificate = (sandbox.folder / "tls.crt").read_bytes()
    with receive(sandbox) as receiver, serve(sandbox, *settings, *receiver.options, certificate=certificate) as client:
        client.call("Deposit", player_id="ann", amount=1, request_id="metrics")
        address = re.search(r"http://(127\.0\.0\.1:\d+)/metrics", client.log.read_text())[1]
        # Calls and gauges are measured in the background.
        late = {"razz_hands_open", "razz_log_size", "razz_webhook_backlog", "rpc_server_call_duration_seconds"}
        wait_for("the metrics", lambda: late <= scrape(address).keys())
        yield from (scrape(address) for _ in questions)


def scrape(address):
    connection = http.client.HTTPConnection(address, timeout=30)
    connection.request("GET", "/metrics")
    text = connection.getresponse().read().decode()
    connection.close()
    found = {}
    for name, kind, samples in re.findall(r"(?m)^# TYPE ((?:razz|rpc)_\w+) (\w+)\n((?:\w.*\n)*)", text):
        found[name] = {"type": kind, "labels": dict.fromkeys(sorted(re.findall(r'[{,](\w+)="', samples)), True)}
    return found
