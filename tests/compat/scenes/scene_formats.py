"""The part of the scene that needs record formats 2 to 4: a removal, a quiet opening, currencies and a tournament."""

from harness.service import wait_for


def seated(scene, table_id):
    return {one["player_id"] for one in scene.client.call("GetTable", table_id=table_id)["table"]["players"]}


def removal(scene):
    """The platform removes a player during a hand, and an auditor opens its deck quietly."""
    table_id = scene.table("Removal", ["max", "ned"])
    hand = scene.deal(table_id)
    waiting = next(one for one in ("max", "ned") if one != hand["turn"]["player_id"])
    scene.write("LeaveSeat", table_id=table_id, player_id=waiting, after_hand=True)
    scene.act(hand, "COMPLETE")
    wait_for("the removal", lambda: waiting not in seated(scene, table_id))
    scene.write("OpenDeck", hand_id=hand["hand_id"], opened_by="auditor", reason="A suspicion", quiet=True)
    scene.read_table(table_id)
    scene.calls += [["ListDeckOpenings", {}], ["GetHandRecords", {"hand_id": hand["hand_id"]}]]
    scene.note_token("ListDeckOpenings", "page_token", page_size=1)
    scene.note_token("GetHandRecords", "page_token", hand_id=hand["hand_id"], page_size=1)


def play_money(scene):
    """Players who also have cash play at a table that closes after its hand. Then they begin a hand at another."""
    table_id = scene.table("Play money", ["ann", "bob"], currency="play", sit_out_limit="600s")
    scene.folded_hand = scene.act(scene.act(scene.deal(table_id), "COMPLETE"), "FOLD")["hand_id"]
    hand = scene.act(scene.deal(table_id, 2), "COMPLETE")
    scene.write("CloseTable", table_id=table_id, after_hand=True)
    with scene.unrepeated():
        scene.play_out(hand)
    wait_for("the table to close", lambda: not seated(scene, table_id))
    scene.calls.append(["GetHandHistory", {"hand_id": hand["hand_id"]}])
    scene.read_table(table_id)
    scene.play.append(scene.deal(scene.table("Open play money", ["ann", "bob"], currency="play"))["hand_id"])


def tournament(scene):
    """Hands at two levels, a move and an elimination. It began long ago, so the last level holds at any date."""

    def level(small_bet):
        return {"stakes": {"small_bet": small_bet, "ante": small_bet // 5}, "duration": "600s"}

    plan = {"start_time": "2020-01-05T19:00:00Z", "levels": [level(20), {"duration": "300s"}, level(40)]}
    settings = {"currency": "cup", "tournament": plan, "stakes": None, "rake": None, "time_to_act": "300s"}
    table_id = scene.table("Cup", ["ann", "bob", "cat"], **settings)
    with scene.unrepeated():
        # Otherwise the time since the freeze would count as an outage, and change the table.
        turned_off = {"settings": {"tournament": {}}, "update_mask": "tournament.stopsInOutage"}
        scene.write("UpdateTable", table_id=table_id, **turned_off)
        hand = scene.deal(table_id)
        scene.write("LeaveSeat", table_id=table_id, player_id="cat", play_on=True)
        scene.play_out(hand)
        wait_for("the move", lambda: "cat" not in seated(scene, table_id))
        longer = {"tournament": {"levels": [*plan["levels"], level(80)]}}
        scene.write("UpdateTable", table_id=table_id, settings=longer, update_mask="tournament.levels")
        # They are all-in for the ante. Only a tie of all three would keep them all in.
        for player in ("dan", "eve", "fay"):
            scene.seat(table_id, player, "cup", buy_in=10)
        hand = scene.play_out(scene.deal(table_id, 2))
    left = {one["player_id"] for one in hand["players"] if int(one["stack"]) > 0}
    assert len(left) < len(hand["players"]), "nobody is eliminated"
    wait_for("the eliminations", lambda: seated(scene, table_id) == left)
    scene.calls.append(["GetHandHistory", {"hand_id": hand["hand_id"]}])
    scene.read_table(table_id)
    scene.play.append(hand["hand_id"])
    scene.tournament_hand = hand["hand_id"]


def wallets(scene):
    """Transfers with references, and the lists and exports of each currency."""
    scene.write("Deposit", player_id="ann", amount=70, currency="eur", reference="A refund")
    scene.write("Withdraw", player_id="ann", amount=20, currency="eur", reference="A fee")
    scene.calls += [
        ["GetWallet", {"player_id": "ann", "currency": "eur"}],
        ["ListWallets", {"player_id": "ann"}],
        ["ListWallets", {"currency": "cup"}],
        ["ListTables", {"currency": "cup"}],
    ]
    scene.note_token("ListWallets", "page_token", player_id="ann", all_currencies=True, page_size=2)
    scene.note_token("ListTransfers", "page_token", player_id="ann", all_currencies=True, page_size=8)
    for currency in ("play", "cup"):
        scene.export(f"--currency {currency}")
