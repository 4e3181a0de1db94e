"""Deal one Razz round of a mixed game such as HORSE. After a crash, run the same command again.

Your platform owns the seats and stacks, and each round has its own table. See docs/api/mixed-games.md.
"""

import argparse
import sqlite3
import uuid
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass

import razz.dealer.v1 as razz
from google.protobuf.timestamp_pb2 import Timestamp

SCHEMA = """
CREATE TABLE IF NOT EXISTS players (
    game TEXT, player TEXT, seat INTEGER NOT NULL CHECK (seat BETWEEN 1 AND 8), stack INTEGER NOT NULL,
    absent INTEGER NOT NULL DEFAULT 0, card_key BLOB CHECK (typeof(card_key) IN ('blob', 'null')),
    PRIMARY KEY (game, player), UNIQUE (game, seat));
-- `rake` is NULL until the round's result is saved.
CREATE TABLE IF NOT EXISTS rounds (table_id TEXT PRIMARY KEY, game TEXT, currency TEXT, rake INTEGER);
-- The stacks that are at the dealer. The rest of a row is copied from `players`, so that a retry is the same request.
CREATE TABLE IF NOT EXISTS held (
    table_id TEXT, player TEXT, chips INTEGER, seat INTEGER, absent INTEGER, card_key BLOB,
    PRIMARY KEY (table_id, player));
"""
BLOCKED = ("PLAYER_SUSPENDED", "BALANCE_TOO_LOW")  # A seizure lowers the balance.
NO_PLAY = ("PLAY_STOPPED", "TOURNAMENT_PAUSED", "TABLE_CLOSED")
TURN_IS_OVER = ("HAND_CHANGED", "HAND_PLAYED_OUT", "HAND_SETTLED", "HAND_VOIDED")


@contextmanager
def tolerate(*reasons: str) -> Iterator[list[razz.RazzError]]:
    """Ends the block if the dealer rejects a call for one of these reasons, and adds the error to the yielded list."""
    rejections: list[razz.RazzError] = []
    try:
        yield rejections
    except razz.RazzError as error:
        if error.reason not in reasons:
            raise
        rejections.append(error)


@dataclass
class Game:
    """One table of your platform. Only one process may run it at a time, and its name must never be reused."""

    db: sqlite3.Connection
    dealer: razz.Client
    name: str
    choose: Callable[[razz.Hand], "razz.ActionType.ValueType | None"]

    def play_round(self, number: int, settings: razz.TableSettings, hands: int) -> razz.Table:
        """Plays or resumes a round, and returns its closed table. A finished round is not played again."""
        if not settings.currency or settings.HasField("deal_after"):
            raise ValueError("a round needs a currency that no cashier pays out, and must not have deal_after")
        table_id = str(uuid.uuid5(uuid.NAMESPACE_OID, f"{self.name}/{number}"))

        if not self.db.execute("SELECT 1 FROM rounds WHERE table_id = ?", (table_id,)).fetchone():
            if self.db.execute("SELECT 1 FROM rounds WHERE game = ? AND rake IS NULL", (self.name,)).fetchone():
                raise ValueError("an unfinished round holds the stacks: run that round again first")
            self.collect()
            self.begin(table_id, settings)

        currency, rake = self.db.execute("SELECT currency, rake FROM rounds WHERE table_id = ?", (table_id,)).fetchone()
        if rake is None:
            self.seat_players(table_id, currency)
            self.play_hands(table_id, hands)
            self.save_result(table_id)

        self.collect()
        return self.dealer.get_table(table_id=table_id).table

    def begin(self, table_id: str, settings: razz.TableSettings) -> None:
        """Creates the table, and takes the stacks out of `players`, so that no other game can use them."""
        with tolerate("TABLE_ALREADY_EXISTS"):
            self.dealer.create_table(table_id=table_id, settings=settings)

        with self.db:
            self.db.execute("INSERT INTO rounds VALUES (?, ?, ?, NULL)", (table_id, self.name, settings.currency))
            stacks = "SELECT ?, player, stack, seat, absent, card_key FROM players WHERE game = ? AND stack > 0"
            self.db.execute(f"INSERT INTO held {stacks}", (table_id, self.name))
            self.db.execute("UPDATE players SET stack = 0 WHERE game = ?", (self.name,))

    def seat_players(self, table_id: str, currency: str) -> None:
        query = "SELECT player, chips, seat, absent, card_key FROM held WHERE table_id = ? ORDER BY seat"
        for player, chips, seat, absent, card_key in self.db.execute(query, (table_id,)).fetchall():
            with tolerate("CHIP_LIMIT_REACHED") as rejections:
                self.dealer.deposit(player_id=player, currency=currency, amount=chips, request_id=f"in-{table_id}")
            if rejections:
                self.release(table_id, player, chips)
                continue

            # A player who gets no seat misses the round. Their chips stay in the wallet until `collect`.
            with tolerate(*BLOCKED, *NO_PLAY, "NOT_SEATED"):
                self.dealer.take_seat(table_id=table_id, player_id=player, seat=seat, buy_in=chips,
                                      sitting_out=bool(absent), request_id=f"seat-{seat}")
                if card_key:
                    self.set_card_key(table_id, player, seat, card_key)

    def set_card_key(self, table_id: str, player: str, seat: int, card_key: bytes) -> None:
        """Sets the key. If it is unusable, the player leaves, because their cards would not be sealed."""
        with tolerate("FIELD_INVALID") as rejections:
            self.dealer.set_card_key(table_id=table_id, player_id=player, card_key=card_key, request_id=f"key-{seat}")
        if rejections:
            self.dealer.leave_seat(table_id=table_id, player_id=player)

    def play_hands(self, table_id: str, hands: int) -> None:
        """Returns after the last hand, or as soon as the dealer refuses to deal."""
        last_turn = None
        with tolerate(*NO_PLAY, "NOT_ENOUGH_PLAYERS"), self.dealer.watch_table(table_id=table_id) as updates:
            for update in updates:
                hand = update.table.hand
                if not update.table.HasField("hand") or hand.HasField("end_time"):
                    if hand.hand_number >= hands:
                        return
                    number = hand.hand_number + 1
                    self.dealer.deal(table_id=table_id, hand_number=number, request_id=f"deal-{number}")
                    continue

                # A player who is away gets an ordinary turn, but the dealer is about to act for them.
                is_away = any(player.away for player in update.table.players if player.seat == hand.turn.seat)
                if hand.HasField("turn") and not is_away and last_turn != (hand.hand_id, hand.seq):
                    last_turn = (hand.hand_id, hand.seq)
                    self.take_turn(hand)

    def take_turn(self, hand: razz.Hand) -> None:
        """Sends the player's action. If they have not answered, the dealer acts for them when their time is up."""
        if action := self.choose(hand):
            with tolerate(*TURN_IS_OVER):
                player = hand.turn.player_id
                self.dealer.act(hand_id=hand.hand_id, player_id=player, expected_seq=hand.seq, action=action)

    def save_result(self, table_id: str) -> None:
        """Closes the table, and adds each player's cash-out minus their buy-in to their held chips."""
        self.dealer.close_table(table_id=table_id, after_hand=True, request_id="close")
        transfers = list(self.dealer.each.list_transfers(table_id=table_id))
        if sum(transfer.amount for transfer in transfers) != 0:
            raise RuntimeError(f"table {table_id} has not paid out all its chips yet: run the round again")

        rake = sum(transfer.amount for transfer in transfers if transfer.type == razz.TRANSFER_TYPE_RAKE)
        changes = [(transfer.amount, table_id, transfer.player_id) for transfer in transfers]
        with self.db:
            self.db.executemany("UPDATE held SET chips = chips + ? WHERE table_id = ? AND player = ?", changes)
            self.db.execute("UPDATE rounds SET rake = ? WHERE table_id = ?", (rake, table_id))

    def collect(self) -> None:
        """Withdraws the held chips of all finished rounds. Those of a blocked player stay held until a later call."""
        query = """SELECT table_id, currency, player, chips FROM held JOIN rounds USING (table_id)
                   WHERE game = ? AND rake IS NOT NULL"""
        for table, currency, player, chips in self.db.execute(query, (self.name,)).fetchall():
            with tolerate(*BLOCKED):
                if chips:
                    self.dealer.withdraw(player_id=player, currency=currency, amount=chips, request_id=f"out-{table}")
                self.release(table, player, chips)

    def release(self, table_id: str, player: str, chips: int) -> None:
        """Returns held chips to the player's stack. The same transaction deletes the row, so they are paid once."""
        with self.db:
            self.db.execute("DELETE FROM held WHERE table_id = ? AND player = ?", (table_id, player))
            credit = "UPDATE players SET stack = stack + ? WHERE game = ? AND player = ?"
            self.db.execute(credit, (chips, self.name, player))


def demo_settings(game: str, *, is_tournament: bool) -> razz.TableSettings:
    stakes = razz.Stakes(small_bet=20, ante=4)
    if is_tournament:
        # Your platform keeps the clock, so the table has only the current level, which began in the past.
        tournament = razz.Tournament(start_time=Timestamp(seconds=1_700_000_000), levels=[razz.Level(stakes=stakes)])
        settings = razz.TableSettings(currency=game, tournament=tournament)
    else:
        settings = razz.TableSettings(currency="mixed", stakes=stakes, rake=razz.Rake(amount=1, step=20))
    settings.rules.preset = razz.RULES_PRESET_FULL_TILT
    settings.time_to_act.FromSeconds(30)
    return settings


def check_or_call(hand: razz.Hand) -> "razz.ActionType.ValueType":
    return next(legal.action for legal in hand.turn.legal_actions if legal.action != razz.ACTION_TYPE_FOLD)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("address", help="the dealer's HOST:PORT")
    parser.add_argument("database", help="an SQLite file, which is created if it is missing")
    parser.add_argument("game", help="the game's name: a new game gets three bots with 1,000 chips each")
    parser.add_argument("round", type=int, help="the round's number")
    parser.add_argument("--tournament", action="store_true", help="play with tournament rules and no rake")
    parser.add_argument("--token-file", metavar="FILE", help="a token with the roles platform and cashier")
    args = parser.parse_args()

    read_token = (lambda: razz.read_text(args.token_file)) if args.token_file else None
    with razz.Client(args.address, token=read_token) as dealer, closing(sqlite3.connect(args.database)) as db:
        db.executescript(SCHEMA)
        bots = [(args.game, player, seat) for seat, player in enumerate(["ann", "bob", "cat"], 1)]
        with db:
            db.executemany("INSERT OR IGNORE INTO players (game, player, seat, stack) VALUES (?, ?, ?, 1000)", bots)

        settings = demo_settings(args.game, is_tournament=args.tournament)
        table = Game(db, dealer, args.game, check_or_call).play_round(args.round, settings, hands=8)

        print(f"{table.next_hand_number - 1} hands at table {table.table_id}")
        for player, stack in db.execute("SELECT player, stack FROM players WHERE game = ?", (args.game,)):
            print(player, stack)


if __name__ == "__main__":
    main()
