"""At each table, one player plays through the gateway under test, and an opponent through the test's own dealer.

The opponents' client renews the lease too. Otherwise a lapse would hide a gateway that does not move.
"""

import subprocess
import time
from contextlib import suppress
from threading import Lock, Thread, Timer
from uuid import NAMESPACE_URL, uuid5

import grpc
import razz.dealer.v1 as razz
from google.protobuf.json_format import Parse
from room import OWN, address_of, eventually

TURN_SECONDS, THINKING_SECONDS, OPPONENT_SECONDS = 15, 3, 0.5
# The libraries and the proxies spread these over both dealers.
TABLES = [f"{str(uuid5(NAMESPACE_URL, str(number)))[:-1]}{number}" for number in range(6)]
SEAT_EVENTS = razz.GAME_EVENT_TYPE_SEAT_TAKEN, razz.GAME_EVENT_TYPE_SAT_OUT, razz.GAME_EVENT_TYPE_SAT_IN
SETTINGS = {
    "stakes": {"small_bet": 20},
    "rake": {"none": True},
    "rules": {"preset": "RULES_PRESET_FULL_TILT"},
    "time_to_act": {"seconds": TURN_SECONDS},
    "deal_after": {"seconds": 1},
}


def hand_events(update: razz.WatchTableResponse) -> list[tuple]:
    """The events of seats are left out, because two dealers can put them between different events of a hand."""
    events = [event for event in update.events if event.type not in SEAT_EVENTS]
    return [(update.events_hand_id, it.time.ToMicroseconds(), it.type, it.player_id, it.action) for it in events]


def calmest_action(hand: razz.Hand) -> int:
    return next(legal.action for legal in hand.turn.legal_actions if legal.action != razz.ACTION_TYPE_FOLD)


class Table:
    def __init__(self, table_id: str, dealer: razz.Client, send) -> None:
        self.id, self.dealer, self.send = table_id, dealer, send
        self.player, self.opponent = f"ann-{table_id[-1]}", f"bob-{table_id[-1]}"
        # The events that the gateway has relayed, and those of the test's own stream.
        self.relayed: list[tuple] = []
        self.expected: list[tuple] = []
        self.time_outs = 0
        self.turns: set[tuple[str, int]] = set()
        self.streams_with_update: set[str] = set()

        dealer.create_table(table_id=table_id, settings=SETTINGS)
        self.seat(self.player)
        Thread(target=self.watch, daemon=True).start()
        send(f"watch {table_id} {self.player}")

    def seat(self, player: str) -> None:
        self.dealer.deposit(player_id=player, amount=10**6)
        self.dealer.take_seat(table_id=self.id, player_id=player, buy_in=10**6)

    def take_turn(self, player: str, hand: razz.Hand, seconds: float, act) -> None:
        if hand.turn.player_id == player and (hand.hand_id, hand.seq) not in self.turns:
            self.turns.add((hand.hand_id, hand.seq))
            timer = Timer(seconds, act, (hand,))
            timer.daemon = True
            timer.start()

    def on_relayed(self, update: razz.WatchTableResponse) -> None:
        self.relayed += hand_events(update)
        self.streams_with_update.add("gateway")
        self.take_turn(self.player, update.table.hand, THINKING_SECONDS, self.act_through_gateway)

    def act_through_gateway(self, hand: razz.Hand) -> None:
        self.send(f"act {hand.hand_id} {self.player} {hand.seq} {razz.ActionType.Name(calmest_action(hand))}")

    def watch(self) -> None:
        with suppress(razz.RazzError):
            for update in self.dealer.watch_table(table_id=self.id, as_player=self.player):
                self.expected += hand_events(update)
                self.time_outs += sum(event.timed_out for event in update.events)
                self.streams_with_update.add("own")
                self.take_turn(self.opponent, update.table.hand, OPPONENT_SECONDS, self.act_for_opponent)

    def act_for_opponent(self, hand: razz.Hand) -> None:
        self.dealer.act(
            hand_id=hand.hand_id, player_id=self.opponent, expected_seq=hand.seq, action=calmest_action(hand)
        )

    def count_actions(self) -> int:
        return sum(kind == razz.GAME_EVENT_TYPE_ACTED and who == self.player for _, _, kind, who, _ in self.relayed)


class Players:
    def __init__(self, gateway: subprocess.Popen) -> None:
        self.gateway, self.lock = gateway, Lock()
        tls = grpc.ssl_channel_credentials(razz.read_pem("tls.pem"))
        self.dealer = razz.Client(f"https://{address_of(OWN)}", token=razz.read_text("platform.token"), tls=tls)
        self.dealer.keep_lease()

        self.tables = [Table(table_id, self.dealer, self.send) for table_id in TABLES]
        Thread(target=self.read_updates, daemon=True).start()
        self.wait("every stream", lambda: all(len(table.streams_with_update) == 2 for table in self.tables))
        for table in self.tables:
            table.seat(table.opponent)
            # Otherwise all turns would begin in the same second.
            time.sleep(THINKING_SECONDS / len(TABLES))

    def wait(self, what: str, holds) -> None:
        def holds_while_running() -> bool:
            assert self.gateway.poll() is None, "the gateway has ended"
            return holds()

        eventually(what, holds_while_running)

    def send(self, line: str) -> None:
        with self.lock:
            print(line, file=self.gateway.stdin, flush=True)

    def read_updates(self) -> None:
        by_player = {table.player: table for table in self.tables}
        for line in self.gateway.stdout:
            player, text = line.split(" ", 1)
            by_player[player].on_relayed(Parse(text, razz.WatchTableResponse()))

    def count_time_outs(self) -> int:
        return sum(table.time_outs for table in self.tables)

    def wait_for_play(self) -> None:
        """Waits for another action at each table, and checks that the gateway has relayed each event exactly once."""
        for table in self.tables:
            # A player who has timed out twice sits out.
            self.dealer.sit_in(table_id=table.id, player_id=table.player)
        goals = [(table, table.count_actions() + 1, list(table.expected)) for table in self.tables]

        def has_played(table: Table, actions: int, expected: list[tuple]) -> bool:
            return table.count_actions() >= actions and len(table.relayed) >= len(expected)

        self.wait("an action at each table", lambda: all(has_played(*goal) for goal in goals))
        for table, _, expected in goals:
            assert table.relayed[: len(expected)] == expected, f"events of {table.id} were lost or doubled"
