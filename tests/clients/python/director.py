"""Directs a tournament: `python director.py ADDRESS NAME --players FILE`. See docs/api/tournaments.md.

It can be killed at any moment, and started again with the same command. It saves one file, when the registration
ends. From then on, each call and its request id follow from that file and from the entries of the feed, and from
nothing else: no clock, no randomness, no answer. So a restart reads the same entries and makes the same calls, and
the dealer carries out only those that are new.
"""

import argparse
import json
import math
import os
import random
import re
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass
from datetime import UTC, datetime, timedelta
from itertools import groupby
from pathlib import Path
from typing import NamedTuple, TypeVar
from uuid import NAMESPACE_OID, uuid5

import grpc
import razz.dealer.v1 as razz
from google.rpc.error_details_pb2 import ErrorInfo
from grpc_status import rpc_status

# The fee is in the default currency, and the starting chips are in that of the tournament.
FEE, STARTING_CHIPS, SEATS = 100, 1500, 8
# The shares of the prize pool, from the first place down.
PRIZE_SHARES = (50, 30, 20)
# The small bet of each level. None is a break.
SMALL_BETS = (40, 80, 160, None, 320, 640, 1280, 2560)

TRANSIENT = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.RESOURCE_EXHAUSTED)
Response = TypeVar("Response")


class Refused(Exception):
    """The dealer has refused a call, and a retry would not help."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(f"{reason}: {message}")
        self.reason = reason


def raise_unless_transient(error: grpc.RpcError) -> None:
    status = rpc_status.from_call(error) if isinstance(error, grpc.Call) else None
    info = ErrorInfo()
    # An error without ErrorInfo comes from the network or a proxy.
    if status and error.code() not in TRANSIENT and any(detail.Unpack(info) for detail in status.details):
        raise Refused(info.reason, status.message)


def call(method: Callable[..., Response], request: object) -> Response:
    """Retries until the dealer answers. The request id stays the same, so nothing is done twice."""
    delay = 0.05
    while True:
        try:
            return method(request, timeout=10)
        except grpc.RpcError as error:
            raise_unless_transient(error)
            print(f"Retrying {type(request).__name__}: {error.code().name}", file=sys.stderr)
        time.sleep(delay)
        delay = min(2 * delay, 2)


class Dealer:
    def __init__(self, channel: grpc.Channel) -> None:
        self.tables = razz.TableServiceStub(channel)
        self.wallets = razz.WalletServiceStub(channel)
        self.log = razz.LogServiceStub(channel)

    def feed(self, token: str) -> Iterator[razz.WatchLogResponse]:
        """The feed after the token, without gaps or repeats. With an empty token it begins now."""
        while True:
            # The deadline ends a stream whose connection has gone silent.
            stream = self.log.WatchLog(razz.WatchLogRequest(resume_token=token, from_now=True), timeout=45)
            try:
                for message in stream:
                    token = message.resume_token
                    yield message
            except grpc.RpcError as error:
                raise_unless_transient(error)
            finally:
                stream.cancel()
            time.sleep(0.2)


@dataclass(frozen=True)
class Plan:
    """All that is saved."""

    # It is also the currency of the chips.
    name: str
    # The display name for each player id, in the order of the draw.
    entrants: dict[str, str]
    start_time: int
    level_seconds: int
    # The position of the feed before the first table was created.
    resume_token: str

    def save(self, path: Path) -> None:
        """After a crash, the file is complete or absent."""
        draft = path.with_name(f"{path.name}.tmp")
        with draft.open("w") as file:
            json.dump(asdict(self), file)
            file.flush()
            os.fsync(file.fileno())
        draft.replace(path)
        folder = os.open(path.parent, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def settings(self, table_number: int) -> razz.TableSettings:
        length = timedelta(seconds=self.level_seconds)
        levels = [
            razz.Level(stakes=razz.Stakes(small_bet=bet, ante=bet // 5) if bet else None, duration=length)
            for bet in SMALL_BETS
        ]
        return razz.TableSettings(
            display_name=f"{self.name}, table {table_number}",
            currency=self.name,
            tournament=razz.Tournament(start_time=datetime.fromtimestamp(self.start_time, UTC), levels=levels),
            rules=razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT),
            rake=razz.Rake(none=True),
            seat_count=SEATS,
            time_to_act=timedelta(seconds=30),
        )


def register(dealer: Dealer, name: str, players: dict[str, str]) -> dict[str, str]:
    """Takes the fees. Returns the players who have paid, in random order."""
    # An older dealer ignores `currency`, and would book the starting chips as cash.
    if call(dealer.wallets.GetWallet, razz.GetWalletRequest(player_id="house", currency=name)).wallet.currency != name:
        sys.exit("This dealer has no currencies. Upgrade it first.")
    paid = []
    for player, display_name in players.items():
        fee = razz.WithdrawRequest(player_id=player, amount=FEE, reference=f"{name}: fee", request_id=f"{name}-fee")
        try:
            call(dealer.wallets.Withdraw, fee)
            paid.append((player, display_name))
        except Refused as refused:
            if refused.reason != "BALANCE_TOO_LOW":
                raise
            print(f"{player} cannot pay the fee, and does not play")
    random.SystemRandom().shuffle(paid)
    return dict(paid)


class Elimination(NamedTuple):
    """A greater value ranks higher, and equal values tie (R44)."""

    # The same for all who go out in one hand.
    time_ns: int
    table_id: str
    starting_stack: int


@dataclass
class Player:
    id: str
    # The position in the draw. Request ids use it, because a player's id can be too long for them.
    number: int
    # What the player brings to the next seat.
    chips: int = STARTING_CHIPS
    # Set from our TakeSeat until the feed has SEAT_LEFT. So a table never has more players than we count.
    table_id: str | None = None
    is_leaving: bool = False
    seats_taken: int = 0
    elimination: Elimination | None = None


def split(amount: int, shares: list[int]) -> list[int]:
    """Parts that add up to the amount. The odd chips go one each to the first parts."""
    parts = [amount * share // sum(shares) for share in shares]
    odd = amount - sum(parts)
    return [part + (index < odd) for index, part in enumerate(parts)]


def prizes(ranking: list[list[str]], pool: int) -> Iterator[tuple[int, str, int]]:
    """The place, id and prize of each player. Players who tie share the prizes of the places that they cover."""
    by_place = split(pool, list(PRIZE_SHARES[: sum(map(len, ranking))]))
    ahead = 0
    for tied in ranking:
        together = sum(by_place[ahead : ahead + len(tied)])
        for player, prize in zip(tied, split(together, [1] * len(tied)), strict=True):
            yield ahead + 1, player, prize
        ahead += len(tied)


class Director:
    def __init__(self, dealer: Dealer, plan: Plan) -> None:
        self.dealer, self.plan = dealer, plan
        self.players = {player: Player(player, number) for number, player in enumerate(plan.entrants)}
        numbers = range(1, math.ceil(len(self.players) / SEATS) + 1)
        self.table_numbers = {str(uuid5(NAMESPACE_OID, f"{plan.name}/{number}")): number for number in numbers}
        # Only open tables get players. A breaking table is closed when its last player has left.
        self.open = list(self.table_numbers)
        self.breaking: list[str] = []
        # The time of the first elimination, for each table and hand.
        self.hand_times: dict[tuple[str, int], int] = {}

    def run(self) -> None:
        self.start()
        self.arrange()
        changes = self.changes()
        while self.open or self.breaking:
            change = next(changes)
            if change.type == razz.TABLE_CHANGE_TYPE_SEAT_LEFT and change.player_id in self.players:
                # Decide after each entry, not after each message: a restart gets the entries in other batches.
                self.note_departure(change)
                self.arrange()
        self.pay()

    def changes(self) -> Iterator[razz.TableChange]:
        for message in self.dealer.feed(self.plan.resume_token):
            for entry in message.entries:
                if entry.unreadable.table_id in self.table_numbers:
                    sys.exit(f"Entry {entry.index} of the feed needs a repair: {entry.unreadable.text}")
                if entry.table_change.table_id in self.table_numbers:
                    yield entry.table_change

    def start(self) -> None:
        name, tables = self.plan.name, self.dealer.tables
        for table_id, number in self.table_numbers.items():
            settings = self.plan.settings(number)
            call(tables.CreateTable, razz.CreateTableRequest(table_id=table_id, settings=settings, request_id="create"))
        for player in self.players.values():
            chips = razz.DepositRequest(player_id=player.id, amount=STARTING_CHIPS, currency=name,
                                        reference=f"{name}: starting chips", request_id=f"{name}-chips")
            call(self.dealer.wallets.Deposit, chips)
            self.seat(player)
        # The tables get `deal_after` last. So nobody misses a hand, even if we are late for the start.
        for table_id in self.table_numbers:
            deal = razz.UpdateTableRequest(table_id=table_id, request_id="start")
            deal.settings.deal_after.FromMilliseconds(min(5 * self.plan.level_seconds, 3000))  # Short in a quick game.
            deal.update_mask.paths.append("deal_after")
            call(tables.UpdateTable, deal)

    def remaining(self) -> list[Player]:
        return [player for player in self.players.values() if player.elimination is None]

    def players_at(self, table_id: str) -> list[Player]:
        return [player for player in self.players.values() if player.table_id == table_id]

    def size(self, table_id: str) -> int:
        return len(self.players_at(table_id))

    def note_departure(self, change: razz.TableChange) -> None:
        player = self.players[change.player_id]
        player.table_id, player.is_leaving, player.chips = None, False, change.chips
        if change.leave_reason == razz.LEAVE_REASON_ELIMINATED:
            time_ns = self.hand_times.setdefault((change.table_id, change.hand_number), change.time.ToNanoseconds())
            player.elimination = Elimination(time_ns, change.table_id, change.starting_stack)
            print(f"{player.id} is out, {len(self.remaining())} left")

    def arrange(self) -> None:
        """Breaks the tables that are not needed, seats those who have left a table, and balances the rest."""
        remaining = self.remaining()
        needed = math.ceil(len(remaining) / SEATS) if len(remaining) > 1 else 0
        while len(self.open) > needed:
            self.break_table(min(self.open, key=self.size))
        for table_id in [table_id for table_id in self.breaking if not self.size(table_id)]:
            call(self.dealer.tables.CloseTable, razz.CloseTableRequest(table_id=table_id, request_id="close"))
            self.breaking.remove(table_id)
        if not self.open:
            return
        for player in remaining:
            if player.table_id is None:
                self.seat(player)
        # One move at a time: the sizes are not final while somebody is about to leave.
        largest = max(self.open, key=self.size)
        is_uneven = self.size(largest) - min(map(self.size, self.open)) > 1
        if is_uneven and not any(player.is_leaving for player in remaining):
            self.unseat(min(self.players_at(largest), key=lambda player: player.seats_taken))

    def break_table(self, table_id: str) -> None:
        print(f"Table {self.table_numbers[table_id]} breaks")
        self.open.remove(table_id)
        self.breaking.append(table_id)
        for player in self.players_at(table_id):
            if not player.is_leaving:
                self.unseat(player)

    def seat(self, player: Player) -> None:
        """The open tables have seats for all remaining players, so the smallest one has a free seat."""
        player.table_id = min(self.open, key=self.size)
        player.seats_taken += 1
        request = razz.TakeSeatRequest(table_id=player.table_id, player_id=player.id, buy_in=player.chips,
                                       display_name=self.plan.entrants[player.id],
                                       request_id=f"seat-{player.number}-{player.seats_taken}")
        try:
            call(self.dealer.tables.TakeSeat, request)
        except Refused as refused:
            if refused.reason != "FIELD_INVALID":
                raise
            # A bad display name must not stop the tournament.
            print(f"{player.id} plays without a name. {refused}", file=sys.stderr)
            request.display_name = ""
            call(self.dealer.tables.TakeSeat, request)
        print(f"{player.id} sits at table {self.table_numbers[player.table_id]} with {player.chips}")

    def unseat(self, player: Player) -> None:
        """The player finishes the hand. The feed then says whether they left with chips, or were eliminated."""
        assert player.table_id is not None
        player.is_leaving = True
        request = razz.LeaveSeatRequest(table_id=player.table_id, player_id=player.id, play_on=True,
                                        request_id=f"leave-{player.number}-{player.seats_taken}")
        try:
            call(self.dealer.tables.LeaveSeat, request)
        except Refused as refused:
            # The player is out already, and that entry of the feed is still to come.
            if refused.reason != "NOT_SEATED":
                raise

    def ranking(self) -> list[list[str]]:
        """The winner first. Each list has the players who tie, in the order of the draw."""
        out = [(player.elimination, player.id) for player in self.players.values() if player.elimination]
        out.sort(key=lambda pair: pair[0], reverse=True)
        ties = [[player for _, player in tied] for _, tied in groupby(out, key=lambda pair: pair[0])]
        return [[player.id] for player in self.remaining()] + ties

    def pay(self) -> None:
        name = self.plan.name
        for place, player, prize in prizes(self.ranking(), FEE * len(self.players)):
            if prize:
                request = razz.DepositRequest(player_id=player, amount=prize, reference=f"{name}: place {place}",
                                              request_id=f"{name}-prize")
                call(self.dealer.wallets.Deposit, request)
            print(f"Place {place}: {player} wins {prize}")


def read_players(path: Path) -> dict[str, str]:
    """Checks the whole file before a fee is taken."""
    players = {}
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        if not line.strip():
            continue
        player, *words = line.split()
        if not re.fullmatch("[!-~]{1,64}", player) or player == "house" or player in players:
            sys.exit(f"{path}:{number}: an id has 1 to 64 ASCII characters, occurs once, and is not `house`")
        players[player] = " ".join(words)
    return players


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="Direct a tournament. After a crash, run the same command again.")
    parser.add_argument("address", help="the dealer, as in 127.0.0.1:50051")
    parser.add_argument("name", help="a new name for each tournament; it is also the currency of its chips")
    who = parser.add_mutually_exclusive_group(required=True)
    who.add_argument("--players", type=Path, metavar="FILE", help="on each line an id, and optionally a display name")
    who.add_argument("--demo", action="store_true", help="give 20 bots the cash for the fee, and let them play")
    parser.add_argument("--state", type=Path, metavar="FILE", help="where the plan is saved (default: NAME.json)")
    parser.add_argument("--start-in", type=int, default=2, metavar="SECONDS", help="after registration (default: 2)")
    parser.add_argument("--level-seconds", type=int, metavar="SECONDS", help="default: 600, or 2 with --demo")
    args = parser.parse_args()
    if args.level_seconds is None:
        args.level_seconds = 2 if args.demo else 600
    if not re.fullmatch("[a-z0-9_-]{1,40}", args.name):
        parser.error("the name must have 1 to 40 characters from a-z, 0-9, - and _")
    if not 1 <= args.level_seconds <= 86_400 or not 0 <= args.start_in <= 86_400:
        parser.error("--level-seconds must be 1 to 86400, and --start-in 0 to 86400")
    return args


def main() -> None:
    args = parse_arguments()
    state = args.state or Path(f"{args.name}.json")
    channel = grpc.insecure_channel(args.address, [("grpc.max_reconnect_backoff_ms", 1000)])
    dealer = Dealer(channel)
    if args.demo:
        import tournament_bots

        for player in tournament_bots.PLAYERS:
            cash = razz.DepositRequest(player_id=player, amount=FEE, request_id=f"{args.name}-demo")
            call(dealer.wallets.Deposit, cash)
        tournament_bots.start(channel, args.name)
    if not state.exists():
        entrants = register(dealer, args.name, tournament_bots.PLAYERS if args.demo else read_players(args.players))
        token = next(dealer.feed("")).resume_token
        Plan(args.name, entrants, int(time.time()) + args.start_in, args.level_seconds, token).save(state)
    plan = Plan(**json.loads(state.read_text()))
    if plan.name != args.name:
        sys.exit(f"{state} belongs to the tournament {plan.name}. Name another file with --state.")
    Director(dealer, plan).run()


if __name__ == "__main__":
    try:
        main()
    except (Refused, OSError) as error:
        sys.exit(str(error))
