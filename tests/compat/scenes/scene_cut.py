"""The part of the scene in which players cut the deck."""

import hashlib
import shutil
import subprocess
from base64 import b64encode
from contextlib import contextmanager

from harness.service import PATIENCE_S, wait_for

from scenes.scene_log import VERIFIER_KEY

CURRENCY = "cut"


def pledge(scene, table_id, player):
    """Pledges a new cut, and returns it."""
    cut = scene.requests.to_bytes(32)
    digest = hashlib.sha256(b"razz.pledge.v1" + cut).digest()
    scene.write("PledgeCut", table_id=table_id, player_id=player, pledge=b64encode(digest).decode())
    return b64encode(cut).decode()


@contextmanager
def cutting_program(sandbox, table_id, player):
    words = f"cut {table_id} --player {player} --connect {sandbox.service} --receipts receipts".split()
    with subprocess.Popen(
        [sandbox.binary, *words], cwd=sandbox.folder, env=sandbox.environment, stdout=subprocess.DEVNULL
    ) as process:
        try:
            yield
        finally:
            process.terminate()
        assert process.wait(PATIENCE_S) == 0, "the cutting program has failed"


def cut_hand(scene, table_id, number, bob_cuts):
    def table():
        return scene.client.call("GetTable", table_id=table_id)["table"]

    cut = pledge(scene, table_id, "bob")
    wait_for("the pledges", lambda: all(one["cut_pledge"] for one in table()["players"]))
    with scene.unrepeated():
        hand_id = scene.deal(table_id, number)["hand_id"]
    if bob_cuts:
        scene.write("Cut", hand_id=hand_id, player_id="bob", cut=cut)
    wait_for("the cards", lambda: "turn" in table()["hand"])
    with scene.unrepeated():
        return scene.act(scene.act(table()["hand"], "COMPLETE"), "FOLD")


def hand_without_ann(sandbox, scene, table_id, number):
    """Her receipts get a range of hands that are not counted."""
    with scene.unrepeated():
        scene.seat(table_id, "cat", CURRENCY)
        scene.write("SitOut", table_id=table_id, player_id="ann")
        scene.act(scene.act(scene.deal(table_id, number), "COMPLETE"), "FOLD")
        wait_for("the range", lambda: "not_counted_from" in (sandbox.folder / "receipts").read_text())
        scene.write("LeaveSeat", table_id=table_id, player_id="cat")
        scene.write("SitIn", table_id=table_id, player_id="ann")


def hands(sandbox, scene):
    """A full cut and a partial one. The program of the release cuts for ann, and leaves a pledge for the next hand."""
    table_id = scene.table("Cut", ["ann", "bob"], currency=CURRENCY, cut_time="10s", time_to_act="300s")
    with cutting_program(sandbox, table_id, "ann"):
        cut_hand(scene, table_id, 1, bob_cuts=True)
        hand_without_ann(sandbox, scene, table_id, 2)
        scene.read_hand(cut_hand(scene, table_id, 3, bob_cuts=False))
    scene.read_table(table_id)
    scene.export(f"--currency {CURRENCY}")


def receipts(sandbox):
    """Writes the receipts and their evidence. The questions check them against that, and against new evidence."""
    kept = sandbox.release / sandbox.store / "cut"
    sandbox.succeed("evidence --connect {service} --receipts receipts --out hands")
    verdict = sandbox.succeed(f"verify hands --receipts receipts {VERIFIER_KEY}")
    assert "Cut: full" in verdict and "Cut: partial" in verdict, verdict
    shutil.copytree(sandbox.folder / "hands", kept / "hands")
    # Not `.jsonl`, which is the mark of a file of questions.
    shutil.copyfile(sandbox.folder / "receipts", kept / "receipts")
    folder = f"{{release}}/{sandbox.store}/cut"
    return [
        ["verdicts", f"verify {folder}/hands {VERIFIER_KEY}"],
        ["verdicts", f"verify {folder}/hands --receipts {folder}/receipts {VERIFIER_KEY}"],
        ["code", f"evidence --connect {{service}} --receipts {folder}/receipts --out hands"],
        ["verdicts", f"verify hands --receipts {folder}/receipts {VERIFIER_KEY}"],
    ]


def overdue_table(scene):
    """A hand that has one cut, and waits for another. The service must stop before that is due."""
    table_id = scene.table("Overdue cut", ["oli", "pam"], currency=CURRENCY, cut_time="3s", time_to_act="0.1s")
    cut = pledge(scene, table_id, "oli")
    pledge(scene, table_id, "pam")
    hand_id = scene.deal(table_id)["hand_id"]
    scene.write("Cut", hand_id=hand_id, player_id="oli", cut=cut)
    scene.overdue.append(hand_id)
