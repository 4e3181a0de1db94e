"""Plays a room with each case that the views treat specially. No case depends on the cards."""

from functools import cache
from uuid import uuid4

from fixtures import Database, serve
from serving import wait_until

# A player takes the first of these actions that is legal.
PASSIVE = ("CHECK", "CALL", "BRING_IN", "MUCK", "SHOW")
AGGRESSIVE = ("RAISE", "BET", "COMPLETE", "SHOW", *PASSIVE)
FOLDING = ("BRING_IN", "FOLD")
SETTINGS = {
    "stakes": {"small_bet": 20, "ante": 2},
    "rules": {"preset": "RULES_PRESET_FULL_TILT", "losing_hands": "LOSING_HANDS_MAY_MUCK"},
    "rake": {"amount": 1, "step": 20, "caps": [{"player_count": n, "max_rake": 15 * n} for n in range(2, 9)]},
    "min_buy_in": 1,
}
TWO_PLAYERS = {"ann": 500, "bob": 500}


def deal(dealer, stacks, currency="", **settings):
    """Seats the players at a new table, and deals its first hand."""
    table = str(uuid4())
    dealer.change("TableService/CreateTable", table_id=table, settings=SETTINGS | settings | {"currency": currency})
    for player, chips in stacks.items():
        dealer.change("WalletService/Deposit", player_id=player, amount=chips, currency=currency)
        dealer.change("TableService/TakeSeat", table_id=table, player_id=player, buy_in=chips)
    return dealer.change("DealerService/Deal", table_id=table, hand_number=1)["hand"]


def act(dealer, hand, style):
    legal = [choice["action"] for choice in hand["turn"]["legalActions"]]
    action = next(f"ACTION_TYPE_{name}" for name in style if f"ACTION_TYPE_{name}" in legal)
    turn = {"hand_id": hand["handId"], "player_id": hand["turn"]["playerId"], "expected_seq": hand["seq"]}
    return dealer.change("DealerService/Act", action=action, **turn)["hand"]


def play(dealer, hand, style):
    while "turn" in hand:
        hand = act(dealer, hand, style)
    return hand


def wait_until_settled(dealer, hand):
    def is_settled():
        return dealer.call("DealerService/GetHand", hand_id=hand["handId"])["hand"]["status"] == "HAND_STATUS_SETTLED"

    wait_until(is_settled, "the hand ends")


def play_hands(dealer):
    side_pots = play(dealer, deal(dealer, {"ann": 2, "bob": 50, "cat": 2000, "dan": 2000}, "usd"), AGGRESSIVE)
    dealer.change("WalletService/CollectRake", table_id=side_pots["tableId"])
    dealer.change("TableService/LeaveSeat", table_id=side_pots["tableId"], player_id="cat")

    # Eight players on seventh street need a common card.
    play(dealer, deal(dealer, {f"player-{seat}": 500 for seat in range(1, 9)}), PASSIVE)
    play(dealer, deal(dealer, TWO_PLAYERS, "eur", stakes={"small_bet": 20, "ante": 0}), FOLDING)
    play(dealer, deal(dealer, TWO_PLAYERS, "open", open_decks=True), FOLDING)
    wait_until_settled(dealer, deal(dealer, TWO_PLAYERS, time_to_act="0.1s", time_bank="0.1s"))

    away = act(dealer, deal(dealer, TWO_PLAYERS), AGGRESSIVE)
    leaver = {"table_id": away["tableId"], "player_id": away["turn"]["playerId"]}
    dealer.change("TableService/LeaveSeat", after_hand=True, **leaver)
    wait_until(lambda: len(dealer.list("WalletService/ListTransfers", "transfers", **leaver)) == 2)

    voided = play(dealer, deal(dealer, TWO_PLAYERS, settle_after="86400s"), AGGRESSIVE)
    dealer.change("DealerService/VoidHand", hand_id=voided["handId"], reason="Zoë's complaint")

    # Two hands stay open: one in play, and one whose pot is awarded but not paid.
    act(dealer, deal(dealer, TWO_PLAYERS), AGGRESSIVE)
    play(dealer, deal(dealer, TWO_PLAYERS, settle_after="86400s"), AGGRESSIVE)


def make_payments(dealer):
    for currency in ("", "usd"):
        wallet = {"player_id": "eve", "currency": currency}
        dealer.change("WalletService/Deposit", amount=10**14, reference="Überweisung 17", **wallet)
        dealer.change("WalletService/Withdraw", amount=300, reference="seizure", **wallet)
        dealer.change("WalletService/Deposit", player_id="house", amount=70, currency=currency)
        dealer.change("WalletService/PayFromHouse", amount=30, type="TRANSFER_TYPE_BONUS", reference="week 7", **wallet)
        dealer.change("WalletService/PayFromHouse", amount=40, type="TRANSFER_TYPE_REFUND", **wallet)
        for call, amount, kind, player in [
            ("PayIntoPool", 50, "ENTRY", "eve"),
            ("PayToHouse", 5, "FEE", "eve"),
            ("PayToHouse", 6, "CORRECTION", "eve"),
            ("PayIntoPool", 7, "GUARANTEE", "house"),
            ("PayFromPool", 8, "PRIZE", "eve"),
            ("PayFromPool", 9, "RETURNED_ENTRY", "eve"),
        ]:
            dealer.change(f"WalletService/{call}", amount=amount, type=f"TRANSFER_TYPE_{kind}", player_id=player,
                          currency=currency)

    dealer.command("suspend", "eve", "--reason=fraud")
    dealer.command("seize", "eve", "300", "--reason=fraud", "--request-id=first")
    dealer.command("seize", "eve", "300", "--reason=fraud", "--request-id=second", "--currency=usd")


@cache
def played_room():
    """Returns the room's database, which all tests share. A test that changes it works on a copy."""
    database = Database()
    database.migrate()
    database.install_views()
    with serve(database) as dealer:
        play_hands(dealer)
        make_payments(dealer)
    return database
