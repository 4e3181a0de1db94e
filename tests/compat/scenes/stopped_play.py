"""A database in which play is stopped: how the release records it, and its probe.

It is separate from the scene's database, because the other probes must be able to deal.
"""

from harness.service import serve, wait_for
from probes.basic_probes import deal_next, outcome, play_out
from probes.staff_probes import resume, verdict

from scenes.scene import Scene
from scenes.scene_staff import running_tournament

STOP = {"reason": "An incident", "request_id": "stop"}
OFFLINE_STOP = "recover --database {database} --stop-play --request-id restore"


def frozen_database(sandbox):
    return sandbox.release / sandbox.store / "stopped/database.gz"


def record(sandbox):
    """Stops an open hand's table, a running tournament and a paused one. Returns the questions of `resume_play`."""
    sandbox.start_log()
    with serve(sandbox) as client:
        scene = Scene(client)
        hand = scene.act(scene.deal(scene.table("Cash", ["ann", "bob"])), "COMPLETE")
        tables = {name: scene.table(name, ["ann", "bob"], **running_tournament(name)) for name in ("running", "paused")}
        scene.write("PauseTournament", table_id=tables["paused"], reason="Dinner")
        client.call("StopPlay", **STOP)
    sandbox.succeed(OFFLINE_STOP)

    sandbox.dump(frozen_database(sandbox))
    return [{"hand_id": hand["hand_id"], **tables}]


def during_stop(client, hand):
    cash = {"table_id": hand["table_id"]}
    return {
        "server": client.call("GetServerInfo")["play_stopped"],
        "table": client.call("GetTable", **cash)["table"]["play_stopped"],
        "records": client.call("ListStaffRecords")["records"],
        "open_hand": outcome(play_out(client, hand)),
        "deal": verdict(client, "Deal", cash | {"hand_number": 2, "request_id": "deal"}),
        "top_up": verdict(client, "AddChips", cash | {"player_id": "ann", "amount": 1, "request_id": "top-up"}),
    }


def resume_play(sandbox, questions):
    """The stop holds after an upgrade. `ResumePlay` ends it but not the pause, and late retries do not renew it."""
    (ids,) = questions
    sandbox.load(frozen_database(sandbox))
    sandbox.add_log_key()
    sandbox.migrate()

    with serve(sandbox) as client:
        hand = client.call("GetHand", hand_id=ids["hand_id"])["hand"]
        answer = {"stopped": during_stop(client, hand)}
        answer["running"] = resume(client, ids["running"], "ResumePlay", {})
        answer["paused"] = resume(client, ids["paused"], "ResumeTournament", {"table_id": ids["paused"]})

    sandbox.succeed(OFFLINE_STOP)
    with serve(sandbox) as client:
        answer["retry"] = client.call("StopPlay", **STOP)
        wait_for("the next hand", lambda: deal_next(client, hand))
    sandbox.succeed("reconcile --database {database}")
    return [answer]
