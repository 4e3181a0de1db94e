"""Directs a tournament: `python director.py ADDRESS NAME --players FILE`. See docs/api/tournaments.md.

It can be killed at any moment, and started again with the same command. Each decision follows from the saved plan and
the entries of the feed. An answer that could differ in the next run is saved in the plan before it is used. So a
restart reads the same entries and makes the same calls, and the dealer carries out only those that are new.

Keep these rules when you change it:
- The time, random numbers and responses differ between runs. Save them in the plan before you base a decision on them.
- Choose a player's new table only after they have left the old one, and count a seat as taken from your TakeSeat until
  its SEAT_LEFT. That way, nobody is sent to a table that is full or breaking.
- After a restore, the plan is newer than the database. `Recovery` must check each saved answer against the dealer.

This file has the settings, registration, seating, payments and recovery. The library's `directing` package adds:
- Dealer, connect, add_access_options: a client that retries forever, and its options.
- GuardedDealer, HandLostError, WaitReport: notice a restore while the director runs, and print what it waits for.
- Records: what the dealer has of the tournament. It finds payments by their keys, which `payment_key` builds.
- expecting: ignores a refusal with one of the given reasons.
- Terms, read_players, check_wallets, save: the tournament's options, its players, who can pay, and an atomic write.
- is_suspended, stop_in_outages: read a suspension, and make the clock stop in outages.
- HandForHand, end_own_pause: deal the rounds, and share the pause with staff. Their keys begin with `hand-for-hand-`.
- Places, prizes, bots: the ranking, each player's prize, and the players of the demo.
"""

import argparse
import json
import math
import random
import re
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from itertools import chain, takewhile
from pathlib import Path
from typing import Any, NoReturn
from uuid import NAMESPACE_OID, uuid5

import razz.dealer.v1 as razz
from google.protobuf.duration_pb2 import Duration
from google.protobuf.field_mask_pb2 import FieldMask
from google.protobuf.timestamp_pb2 import Timestamp
from razz.dealer.v1.client import directing
from razz.dealer.v1.client.directing import Dealer, GuardedDealer, HandLostError, Records, Terms

DEFAULTS = Terms(fee=100, chips=1500, levels=[40, 80, 160, None, 320, 640, 1280, 2560], prizes=[50, 30, 20], seats=8)
# How often the director looks up what it waits for. It prints each change.
REPORT_SECONDS = 10
HELP = """\
input:
  A line of --players looks like `ann Ann Lee`. A display name that the dealer refuses is dropped.
  Text files are UTF-8, or UTF-16 with a byte order mark.
  Each player pays --fee into the prize pool, and --house-fee to the house, both in --currency.
  --fee and --chips are 1 to 10^12, and --seats is 2 to 8. A small bet is 5 to 10^12, and the ante is a fifth of it.
  --prizes are whole percentages that add up to 100, largest first. Prizes for unfilled places are shared in proportion.
  --token-file is reread when the dealer refuses the token, so replace the file before the token expires.
  An https:// address without --ca trusts gRPC's public CAs. A client certificate needs the same roles as a token.
  A restart takes the players and --level-seconds from the saved plan, and refuses different terms.

pauses by staff:
  Staff can pause at any time. The director still moves players, and pays if an open hand ends the tournament.
  During hand-for-hand the clock is already stopped, but staff can still pause ("Pause again" in the console). The
  director checks before each deal, and waits until they resume. Resuming does not end hand-for-hand.
  If their pause arrives just before a deal, that one hand is played. If it arrives just before the director resumes,
  the director restores the pause with their reason, and no hand is dealt.
  After `stop-play`, it still takes fees, seats players and pays. The deals and the clock wait for `resume-play`.

other actions by staff:
  Never close the tournament's tables, seat an outsider, or give a player a second seat. The director stops with the
  reason if a call is refused unexpectedly.
  If you move a player, it accepts the move and rebalances. If you remove one, it seats them again: suspend instead.
  If you withdraw a player's chips during a move, the others play on, but cannot finish until you return the chips.
  If you use one of its idempotency keys, it switches to KEY~2. A payment of the same amount counts as its own.
  If a prize or a refund does not fit into a wallet, or the pool or the house cannot cover it, the director pays the
  others, names what is still due, and exits with 1. Run it again when the cause is gone.

suspended players:
  A player who is suspended before their first seat does not play. Any fee is refunded, and the starting chips are
  withdrawn unless withdrawals are blocked. If the block rejects the fee after an attempt has timed out, that attempt
  can still be booked once the block ends. Look for the request ids NAME-fee/PLAYER and NAME-charge/PLAYER then.
  A player who is suspended later sits out, pays antes, and is moved, ranked and paid as usual. Their fee stays in the
  prize pool. To hold their prize in the wallet, suspend them with block_withdrawals.

after a restore of the database:
  Run the same command with the newest plan, after the lost payments have been repeated and before play resumes.
  The tournament continues from the backup. If it cannot, the director changes nothing, and lists the refunds.
"""


@dataclass
class Plan:
    """All that is saved. A new field needs a default, for the plans that exist. JSON keeps order only in a list."""

    # The tournament's name, which is also the currency of its chips.
    name: str
    # The display name for each player id. After the registration: those who have paid.
    entrants: dict[str, str]
    level_seconds: int
    # The position of the feed before the first table was created.
    resume_token: str
    terms: Terms
    # When the first level begins, in Unix seconds. It is 0 until the registration has ended.
    start_time: int = 0
    # The entrants' ids in the order of the draw. It is empty until the registration has ended.
    draw: list[str] = field(default_factory=list)
    # Whether the clock stops in outages. None until the tables have that setting. False only in old plans.
    stops_clock: bool | None = False
    # Who has paid into the pool but does not play, because of a suspension or the house's fee.
    refunded: list[str] = field(default_factory=list)
    # The number of each table's last hand when hand-for-hand began, and of its hand in each round.
    stopped_at: dict[str, int] = field(default_factory=dict)
    rounds: list[dict[str, int]] = field(default_factory=list)
    # The reason for each TakeSeat that was refused because of staff, by request id.
    refused_seats: dict[str, str] = field(default_factory=dict)
    # Each player's place and prize, saved before the first prize is paid.
    results: dict[str, list[int]] = field(default_factory=dict)
    # The currency of the fees and prizes, and what each player pays to the house.
    cash: str = ""
    house_fee: int = 0
    # False only in old plans, whose fees are withdrawals, and whose prizes are deposits.
    uses_pool: bool = False

    def table_numbers(self) -> dict[str, int]:
        """Returns the number of each table, by table id."""
        table_count = math.ceil(len(self.entrants) / self.terms.seats)
        return {table_id_of(self.name, number): number for number in range(1, table_count + 1)}

    def check(self) -> None:
        """Raises ValueError for the mistakes of an edited plan."""
        kinds = {str: ["name", "resume_token", "cash"], bool: ["uses_pool"], list: ["draw", "refunded", "rounds"],
                 dict: ["entrants", "stopped_at", "refused_seats", "results"]}
        for kind, names in kinds.items():
            for name in names:
                if not isinstance(getattr(self, name), kind):
                    raise ValueError(f"`{name}` must have the same type as {json.dumps(kind())}")

        if any(len(result) != 2 for result in self.results.values()):
            raise ValueError("each of the `results` must be a place and a prize")
        if self.draw and sorted(self.draw) != sorted(self.entrants):
            raise ValueError("`draw` must list each of the `entrants` once")

        hand_numbers = [hands.values() for hands in (self.stopped_at, *self.rounds)]
        numbers = [self.level_seconds, self.start_time, self.house_fee]
        for number in chain(numbers, *hand_numbers, *self.results.values()):
            if type(number) is not int:
                refuse_number(json.dumps(number))

    def save(self, path: Path) -> None:
        directing.save(path, asdict(self))

    def payment(self, kind: str, player: str, amount: int, reference: str) -> dict[str, Any]:
        """Returns the fields that the requests of all payments in cash have."""
        key = directing.payment_key(self.name, kind, player) if self.uses_pool else f"{self.name}-{kind}"
        return {"player_id": player, "amount": amount, "currency": self.cash, "reference": f"{self.name}: {reference}",
                "request_id": key}

    def settings(self, table_number: int) -> razz.TableSettings:
        length = Duration(seconds=self.level_seconds)
        levels = [
            razz.Level(stakes=razz.Stakes(small_bet=bet, ante=bet // 5) if bet else None, duration=length)
            for bet in self.terms.levels
        ]
        return razz.TableSettings(
            display_name=f"{self.name}, table {table_number}",
            currency=self.name,
            tournament=razz.Tournament(start_time=Timestamp(seconds=self.start_time), levels=levels),
            # Open hands guard against chip dumping. This preset has them anyway, but not every preset does.
            rules=razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT, open_all_in_hands=True),
            rake=razz.Rake(none=True),
            seat_count=self.terms.seats,
            time_to_act=Duration(seconds=30),
        )

    def deal_after(self) -> Duration:
        """Returns the pause between hands: 3 seconds, or less with levels of under 10 minutes."""
        pause = Duration()
        pause.FromMilliseconds(min(5 * self.level_seconds, 3000))
        return pause


@dataclass
class Player:
    id: str
    # The position in the draw. Request ids use it, because a player's id can be too long for them.
    number: int
    # What the player brings to the next seat.
    buy_in: int
    # The chips after the hands that the feed has shown.
    stack: int
    # Set from our TakeSeat until the feed has SEAT_LEFT. So a table never has more players than we count.
    table_id: str | None = None
    is_leaving: bool = False
    is_out: bool = False
    seats_taken: int = 0


def table_id_of(name: str, number: int) -> str:
    return str(uuid5(NAMESPACE_OID, f"{name}/{number}"))


class Recovery:
    """Adjusts the plan to what the dealer has of the tournament. Every run begins with this."""

    def __init__(self, dealer: Dealer, plan: Plan, args: argparse.Namespace, found: Records) -> None:
        self.dealer, self.plan, self.args, self.found = dealer, plan, args, found

    def players(self) -> set[str]:
        return self.plan.entrants.keys() - self.plan.refunded

    def has_prizes_of_lost_hands(self) -> bool:
        still_playing = self.players() - self.found.eliminated()
        return bool(self.found.prizes) and len(still_playing) > 1

    def results_from_prizes(self) -> dict[str, list[int]]:
        """Returns the place and prize of each player who was paid."""
        results = {}
        for player, transfer in self.found.prizes.items():
            place = int(transfer.reference.split()[-1])  # The reference is "NAME: place N".
            results[player] = [place, transfer.amount]
        return results

    def keep_result(self) -> None:
        """Ends the tournament with the result that was paid. Playing again would pay other winners too."""
        plan = self.plan
        # An earlier version of this program saved no results. They are known only if all prizes were paid.
        if not plan.results:
            plan.results = self.results_from_prizes()

        due = {player: prize for player, (_, prize) in plan.results.items()}
        prizes_match = all(due.get(player) == transfer.amount for player, transfer in self.found.prizes.items())
        covers_pool = sum(due.values()) == plan.terms.fee * len(self.players())
        if not prizes_match or not covers_pool:
            self.give_up("prizes were paid for hands that the database has lost, and the full result is unknown")
        fee_payers = self.found.fees.keys() - self.found.refunds.keys()
        if fee_payers != self.players():
            self.give_up("prizes were paid for hands that the database has lost, and the fees do not match them")

        print(f"The database has prizes of {plan.name}, but not its last hands. The result stands.", file=sys.stderr)
        for table in self.found.tables.values():
            if table.table_id not in self.found.closed and not table.closing:
                self.dealer.close_table(table_id=table.table_id, after_hand=True, request_id="close-after-restore")
        pay(self.dealer, plan, due=[])

    def prepare(self) -> None:
        """Makes the plan and the database agree, so that the tournament can be played from there."""
        plan = self.plan
        if refunded := sorted(self.players() & self.found.refunds.keys()):
            self.give_up(f"somebody else has refunded the fees of {' '.join(refunded)}")

        if not plan.start_time:
            if self.found.tables:
                self.give_up(f"{self.args.state} is older than its tables. Run this again with the newest plan")
            register(self.dealer, plan, self.args)
            return

        if not plan.draw:
            plan.draw = self.draw_from_seats()

        self.take_lost_fees()
        if not self.found.tables and plan.start_time < time.time():
            plan.start_time = int(time.time()) + self.args.start_in
            print(f"{plan.name} has no tables yet, and starts in {self.args.start_in} seconds", file=sys.stderr)
        self.forget_lost_rounds()
        plan.save(self.args.state)

        if self.found.tables and plan.stops_clock and not plan.rounds:
            # Our pause for hand-for-hand can be repeated in a database that is not on the bubble yet.
            directing.end_own_pause(self.dealer, self.found.tables)

    def draw_from_seats(self) -> list[str]:
        """Returns the draw of an earlier version's plan, which has it only as the order of `entrants`.

        A JSON tool may have changed that order, so the positions in the request ids of the seats take precedence.
        """
        draw = list(self.plan.entrants)
        for change in self.found.changes:
            seat = re.fullmatch(r"seat-(\d+)-\d+(~\d+)?", change.request_id)
            is_entrant_seated = change.type == razz.TABLE_CHANGE_TYPE_SEAT_TAKEN and change.player_id in draw
            if seat and is_entrant_seated and int(seat[1]) < len(draw):
                saved, drawn = draw.index(change.player_id), int(seat[1])
                draw[saved], draw[drawn] = draw[drawn], draw[saved]
        return draw

    def take_lost_fees(self) -> None:
        plan = self.plan
        owed = {player: plan.terms.fee * (player not in self.found.fees)
                + plan.house_fee * (player not in self.found.charges) for player in self.players()}
        unpaid = sorted(player for player, amount in owed.items() if amount)
        suspended = [player for player in unpaid if directing.is_suspended(self.dealer, player)]
        if suspended and self.found.tables:
            self.give_up(f"the database has lost the fees of {' '.join(suspended)}, who are suspended")

        unpaid = [player for player in unpaid if player not in suspended]
        short = [one for one in unpaid
                 if self.dealer.get_wallet(player_id=one, currency=plan.cash).wallet.balance < owed[one]]
        if short and not self.args.demo:
            self.give_up(f"the database lacks the fees of {' '.join(short)}, who cannot pay in "
                         f"{directing.describe_currency(plan.cash)}. Check the address, repeat their lost deposits, "
                         "and run this again")

        plan.refunded += suspended
        for player in unpaid:
            print(f"The database has lost the fee of {player}, so it is taken again", file=sys.stderr)
            take_fee(self.dealer, plan, player, self.args.demo)
            take_house_fee(self.dealer, plan, player)

    def forget_lost_rounds(self) -> None:
        """Drops the saved hand-for-hand rounds whose hands the database no longer has."""
        # Hand numbers alone prove nothing: a table that still deals automatically reuses those of lost hands.
        plan = self.plan
        stopped = self.found.stopped_tables() & plan.stopped_at.keys()
        last_hands = {table_id: self.found.last_hand(table_id) for table_id in stopped}

        def were_dealt(hands: dict[str, int]) -> bool:
            return all(table_id in last_hands and number <= last_hands[table_id] for table_id, number in hands.items())

        if not were_dealt(plan.stopped_at):
            plan.stopped_at, plan.rounds = {}, []
        plan.rounds = list(takewhile(were_dealt, plan.rounds))

    def give_up(self, reason: str) -> NoReturn:
        sys.exit(f"{self.plan.name} cannot continue: {reason}.\nNothing was changed. {self.found.refund_advice()}")


class Director:
    """Seats and moves the players as the feed reports their hands, and pays the prizes at the end."""

    def __init__(self, dealer: GuardedDealer, plan: Plan, state: Path, found: Records) -> None:
        self.dealer, self.plan, self.state, self.found = dealer, plan, state, found

        # The seats (by request id) and closed tables of earlier runs that this run has not reached yet.
        self.to_repeat = set(found.closed)
        self.earlier_seats: set[tuple[str, str, str, int]] = set()
        for change in found.changes:
            # The library adds a suffix such as ~2 to a request id that staff have used.
            request_id = change.request_id.partition("~")[0]
            if change.type == razz.TABLE_CHANGE_TYPE_SEAT_TAKEN and re.fullmatch(r"seat-\d+-\d+", request_id):
                self.to_repeat.add(request_id)
                self.earlier_seats.add((request_id, change.table_id, change.player_id, change.chips))

        chips = plan.terms.chips
        self.players = {
            player: Player(player, number, buy_in=chips, stack=chips) for number, player in enumerate(plan.draw)
        }

        self.table_numbers = plan.table_numbers()
        # Only open tables get players. A breaking table is closed when its last player has left.
        self.open = list(self.table_numbers)
        self.breaking: list[str] = []
        self.hands_ended = dict.fromkeys(self.table_numbers, 0)
        self.places = directing.Places()
        # The refunds that were refused. The next run tries them again.
        self.due: list[str] = []
        self.entries = self.read_feed()

    def run(self) -> None:
        self.start()
        self.arrange()
        while self.open or self.breaking:
            if self.is_bubble():
                self.play_hand_for_hand()
            else:
                self.follow_entry()

        plan = self.plan
        ranking = self.places.ranking(self.players)
        prizes = directing.prizes(ranking, plan.terms.fee * len(self.players), plan.terms.prizes)
        plan.results = {player: [place, prize] for place, player, prize in prizes}
        plan.save(self.state)
        pay(self.dealer, plan, self.due)

    def start(self) -> None:
        plan = self.plan
        for table_id, number in self.table_numbers.items():
            if table_id not in self.found.tables:
                self.create_table(table_id, plan.settings(number))

        may_stop_clock = plan.stops_clock is None or plan.stops_clock
        if may_stop_clock:
            plan.stops_clock = directing.stop_in_outages(self.dealer, self.table_numbers.keys() - self.found.closed)
            plan.save(self.state)
        if not plan.stops_clock:
            print(f"{plan.name} began before an upgrade was finished, so its levels run on in outages", file=sys.stderr)

        for player in list(self.players.values()):
            self.admit(player)
        if self.is_bubble():
            return

        # The tables get `deal_after` last. So nobody misses a hand, even if we are late for the start.
        for table_id in self.table_numbers:
            self.dealer.update_table(table_id=table_id, settings=razz.TableSettings(deal_after=plan.deal_after()),
                                     update_mask=FieldMask(paths=["deal_after"]), request_id="start")

    def create_table(self, table_id: str, settings: razz.TableSettings) -> None:
        # Staff may have changed the levels of the tables that a backup had.
        if other := next(iter(self.found.tables.values()), None):
            clock = other.settings.tournament
            settings.tournament.CopyFrom(razz.Tournament(start_time=clock.start_time, levels=clock.levels))
        self.dealer.create_table(table_id=table_id, settings=settings, request_id="create")

    def admit(self, player: Player) -> None:
        """Gives the player chips and a seat, or the fee back."""
        name, terms = self.plan.name, self.plan.terms
        self.dealer.deposit(player_id=player.id, amount=terms.chips, currency=name,
                            reference=f"{name}: starting chips", request_id=f"{name}-chips")

        if player.id not in self.plan.refunded:
            with directing.expecting("PLAYER_SUSPENDED"):
                self.seat(player)
                return
            self.plan.refunded.append(player.id)
            self.plan.save(self.state)

        # The player does not play, and gets back what the dealer has booked. A restore may have lost the fee.
        del self.players[player.id]
        for kind, paid, amount in ("refund", "fee", terms.fee), ("rebate", "charge", self.plan.house_fee):
            if self.found.find_payment(paid, player.id):
                self.due += pay_player(self.dealer, self.plan, kind, player.id, amount, "refund")

        # If withdrawals are blocked, the chips stay in the wallet. They have no value.
        with directing.expecting("PLAYER_SUSPENDED", "BALANCE_TOO_LOW"):
            self.dealer.withdraw(player_id=player.id, amount=terms.chips, currency=name,
                                 reference=f"{name}: unused chips", request_id=f"{name}-unused")
        print(f"{player.id} does not play, and gets the fee back")

    def read_feed(self) -> Iterator[razz.LogEntry]:
        for entry in self.dealer.entries(self.plan.resume_token, self.table_numbers):
            transfer = entry.transfer
            is_chip_deposit = transfer.type == razz.TRANSFER_TYPE_DEPOSIT and transfer.currency == self.plan.name
            table_id = entry.hand.table_id or entry.table_change.table_id
            if is_chip_deposit or table_id in self.table_numbers:
                yield entry

    def follow_entry(self) -> None:
        """Reacts to the next entry. Deciding once per message would not do: a restart gets other batches."""
        entry = next(self.entries)

        if entry.HasField("hand"):
            self.hands_ended[entry.hand.table_id] = entry.hand.hand_number
            for result in entry.hand.players:
                if result.player_id in self.players:
                    self.players[result.player_id].stack += result.won - result.paid_in
        elif entry.HasField("transfer"):
            # A cashier may have returned the chips that a player needs for a seat.
            if any(each.id == entry.transfer.player_id and not each.table_id for each in self.remaining()):
                self.arrange()
        elif player := self.players.get(entry.table_change.player_id):
            self.follow_change(player, entry.table_change)

    def follow_change(self, player: Player, change: razz.TableChange) -> None:
        if change.type == razz.TABLE_CHANGE_TYPE_SEAT_TAKEN:
            player.stack = change.chips
            player.buy_in = max(player.buy_in - change.chips, 0)
            if player.table_id != change.table_id and not player.is_out:
                self.accept_move(player, change.table_id)
        elif change.type == razz.TABLE_CHANGE_TYPE_CHIPS_ADDED:
            player.stack += change.chips
            player.buy_in = max(player.buy_in - change.chips, 0)
        elif change.type == razz.TABLE_CHANGE_TYPE_SEAT_LEFT:
            player.table_id = None
            player.is_leaving = False
            player.buy_in += change.chips
            if change.leave_reason == razz.LEAVE_REASON_ELIMINATED:
                player.is_out = True
                self.places.add_elimination(change)
                print(f"{player.id} is out, {len(self.remaining())} left")
            self.arrange()

    def accept_move(self, player: Player, table_id: str) -> None:
        """Accepts a seat that staff gave the player before we could."""
        player.table_id = table_id
        player.is_leaving = False
        player.seats_taken += 1
        print(f"{player.id} was moved to table {self.table_numbers[table_id]}")

        if table_id not in self.open:
            self.unseat(player)
        self.arrange()

    def remaining(self) -> list[Player]:
        return [player for player in self.players.values() if not player.is_out]

    def players_at(self, table_id: str) -> list[Player]:
        return [player for player in self.players.values() if player.table_id == table_id]

    def size(self, table_id: str) -> int:
        return len(self.players_at(table_id))

    def is_bubble(self) -> bool:
        """Whether the next player out is the last without a prize, while a table could gain by playing slowly."""
        remaining, terms = len(self.remaining()), self.plan.terms
        return remaining == len(terms.prizes) + 1 and remaining > terms.seats

    def play_hand_for_hand(self) -> None:
        print("Hand-for-hand begins")
        plan, closed = self.plan, self.found.closed
        tables = directing.HandForHand(self.dealer, self.table_numbers, plan.deal_after(), bool(plan.stops_clock))

        if not plan.rounds:
            running = [table_id for table_id in self.open + self.breaking if table_id not in closed]
            plan.stopped_at, open_hands = tables.begin(running)
            plan.stopped_at |= {table_id: self.found.last_hand(table_id) for table_id in closed}
            plan.rounds.append(open_hands)
            plan.save(self.state)

        self.await_hands(plan.stopped_at)
        for hands in plan.rounds:
            self.finish_round(hands)

        while self.is_bubble():
            hands = tables.deal({table_id: self.hands_ended[table_id] + 1 for table_id in self.open})
            if not hands:
                # Staff have taken a player from a table. The feed tells whom to seat again.
                self.follow_entry()
                continue
            plan.rounds.append(hands)
            plan.save(self.state)
            self.finish_round(hands)

        tables.end(table_id for table_id in self.open if table_id not in closed)
        print("Hand-for-hand ends")

    def finish_round(self, hands: dict[str, int]) -> None:
        self.await_hands(hands)
        self.places.end_round(hands)

    def await_hands(self, hands: dict[str, int]) -> None:
        """Follows the feed until it has these hands, and the eliminations and moves that they lead to."""
        self.dealer.awaited_hands = hands
        while any(self.hands_ended[table_id] < number for table_id, number in hands.items()):
            self.follow_entry()
        while any(player.is_leaving or player.stack <= 0 for player in self.remaining()):
            self.follow_entry()

    def arrange(self) -> None:
        """Breaks the tables that are not needed, seats those who have left a table, and balances the rest."""
        remaining = self.remaining()
        needed = math.ceil(len(remaining) / self.plan.terms.seats) if len(remaining) > 1 else 0
        while len(self.open) > needed:
            self.break_table(min(self.open, key=self.size))

        emptied = [table_id for table_id in self.breaking if self.size(table_id) == 0]
        for table_id in emptied:
            self.close_table(table_id)
            self.breaking.remove(table_id)
            self.to_repeat.discard(table_id)
        if not self.open:
            return

        for player in remaining:
            if player.table_id is None:
                self.seat(player)

        # One move at a time: the sizes are not final while somebody is about to leave.
        largest = max(self.open, key=self.size)
        smallest = min(self.open, key=self.size)
        is_uneven = self.size(largest) - self.size(smallest) > 1
        if is_uneven and not any(player.is_leaving for player in remaining):
            self.unseat(min(self.players_at(largest), key=lambda player: player.seats_taken))

    def close_table(self, table_id: str) -> None:
        with directing.expecting("PLAYERS_SEATED", "HAND_IN_PROGRESS"):
            self.dealer.close_table(table_id=table_id, request_id="close")
            return

        # Staff have just seated somebody here. The feed will show that player's seat, and then their cash-out.
        self.dealer.close_table(table_id=table_id, after_hand=True, request_id="close-after-hand")

    def break_table(self, table_id: str) -> None:
        print(f"Table {self.table_numbers[table_id]} breaks")
        self.open.remove(table_id)
        self.breaking.append(table_id)
        for player in self.players_at(table_id):
            if not player.is_leaving:
                self.unseat(player)

    def seat(self, player: Player) -> None:
        """Seats the player at the smallest open table. It has room, because the open tables can seat everybody."""
        player.table_id = min(self.open, key=self.size)
        player.seats_taken += 1
        request = razz.TakeSeatRequest(table_id=player.table_id, player_id=player.id, buy_in=player.buy_in,
                                       request_id=f"seat-{player.number}-{player.seats_taken}")

        refused = self.plan.refused_seats
        self.to_repeat.discard(request.request_id)
        # A saved refusal holds only if later calls were based on it. Otherwise, a restore may have undone its cause.
        if not self.to_repeat and request.request_id in refused:
            del refused[request.request_id]
            self.plan.save(self.state)

        try:
            if request.request_id not in refused:
                self.take_seat(player, request)
        except razz.RazzError as error:
            if error.reason not in ("ALREADY_SEATED", "BALANCE_TOO_LOW", "TABLE_FULL"):
                raise
            refused[request.request_id] = str(error.reason)
            self.plan.save(self.state)

        if reason := refused.get(request.request_id):
            # The feed will show what staff have done, and `arrange` then tries again.
            player.table_id = None
            print(f"{player.id} waits for a seat with {player.buy_in} chips: {reason}", file=sys.stderr)
        else:
            print(f"{player.id} sits at table {self.table_numbers[request.table_id]} with {player.buy_in}")

    def take_seat(self, player: Player, request: razz.TakeSeatRequest) -> None:
        # If the display name in the plan has been edited since, a repeat would count as a new request.
        if (request.request_id, request.table_id, player.id, request.buy_in) in self.earlier_seats:
            return

        try:
            self.dealer.take_seat(request, display_name=self.plan.entrants[player.id])
        except razz.RazzError as error:
            if error.reason != "FIELD_INVALID":
                raise
            # A bad display name must not stop the tournament.
            print(f"{player.id} plays without a name. {error.reason}: {error.message}", file=sys.stderr)
            self.dealer.take_seat(request)

    def unseat(self, player: Player) -> None:
        """Makes the player leave after the hand. The feed then says whether they have chips, or were eliminated."""
        player.is_leaving = True
        # The player can be out already. Then that entry of the feed is still to come.
        with directing.expecting("NOT_SEATED"):
            self.dealer.leave_seat(table_id=player.table_id, player_id=player.id, play_on=True,
                                   request_id=f"leave-{player.number}-{player.seats_taken}")


def pay_player(dealer: Dealer, plan: Plan, kind: str, player: str, amount: int, reference: str) -> list[str]:
    """Pays a prize, a refund, or the house's rebate. Returns a description of the payment if it is still due."""
    payment = plan.payment(kind, player, amount, reference)
    payer = "the house" if kind == "rebate" else "the prize pool"
    causes = {"CHIP_LIMIT_REACHED": "the wallet is too full", "BALANCE_TOO_LOW": f"{payer} has too few chips"}
    try:
        if not plan.uses_pool:
            dealer.deposit(**payment)
        elif kind == "rebate":
            dealer.pay_from_house(type=razz.TRANSFER_TYPE_REFUND, **payment)
        elif kind == "refund":
            dealer.pay_from_pool(type=razz.TRANSFER_TYPE_RETURNED_ENTRY, **payment)
        else:
            dealer.pay_from_pool(type=razz.TRANSFER_TYPE_PRIZE, **payment)
    except razz.RazzError as error:
        if error.reason not in causes:
            raise
        return [f"{amount} for {player} ({reference}), because {causes[error.reason]}"]
    return []


def pay(dealer: Dealer, plan: Plan, due: list[str]) -> None:
    """Pays the prizes. Exits with 1 if any of them is refused, or if earlier payments are `due`."""
    by_place = sorted((place, player, prize) for player, (place, prize) in plan.results.items())
    for place, player, prize in by_place:
        if prize:
            due = due + pay_player(dealer, plan, "prize", player, prize, f"place {place}")
        print(f"Place {place}: {player} wins {prize}")

    if due:
        sys.exit("\n  ".join(["These payments are still due. Remove the cause, and run this again:", *due]))


def new_plan(dealer: Dealer, args: argparse.Namespace) -> Plan:
    """Creates and saves the plan, after all the checks that are possible before a fee is taken."""
    players = directing.bots.PLAYERS if args.demo else directing.read_players(args.players)
    terms = Terms.from_options(args)
    terms.check_totals(len(players))
    terms.check_levels()

    # Test our rights on table 0, which never exists. A caller who could take fees, but not run tables, is refused here.
    with directing.expecting("TABLE_NOT_FOUND"):
        dealer.close_table(table_id=table_id_of(args.name, 0), request_id="close")

    # The dealer would refuse the tables only after the fees are taken.
    if any(found.declared for found in dealer.each.list_currencies(currency=args.name)):
        sys.exit(f"{args.name} is one of the room's cash currencies. Choose another name.")

    tables = dealer.each.list_tables(currency=args.name, include_closed=True)
    if any(table.table_id == table_id_of(args.name, 1) for table in tables):
        sys.exit(f"The name {args.name} was used before. Choose a new one, or continue with its plan in --state.")

    end_of_feed = next(dealer.feed()).resume_token
    plan = Plan(args.name, {}, args.level_seconds, end_of_feed, terms, stops_clock=None,
                cash=args.currency, house_fee=args.house_fee, uses_pool=True)
    for player, display_name in players.items():
        if directing.is_suspended(dealer, player):
            print(f"{player} is suspended, and does not play")
        else:
            plan.entrants[player] = display_name

    if not args.demo:
        directing.check_wallets(dealer, plan.entrants, terms.fee + plan.house_fee, plan.cash)
    plan.save(args.state)
    return plan


def unique_keys(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    found = {}
    for key, value in pairs:
        if key in found:
            raise ValueError(f"the key {key!r} occurs twice")
        found[key] = value
    return found


def refuse_number(text: str) -> NoReturn:
    """JSON reads 3.000 as 3, but its author may mean 3000."""
    raise ValueError(f"{text} must be a whole number in digits only")


def saved_plan(args: argparse.Namespace) -> Plan:
    try:
        saved = json.loads(args.state.read_bytes(), object_pairs_hook=unique_keys, parse_float=refuse_number,
                           parse_constant=refuse_number)
        saved = {"terms": asdict(DEFAULTS)} | saved  # The plans of an earlier version have no terms.
        terms = Terms(**saved.pop("terms"))
        plan = Plan(terms=terms, **saved)
        plan.check()
    except (ValueError, TypeError, AttributeError) as error:
        sys.exit(f"{args.state} is not a valid plan: {error}")

    if plan.name != args.name:
        sys.exit(f"{args.state} belongs to the tournament {plan.name}. Name another file with --state.")
    if (plan.terms, plan.cash, plan.house_fee) != (Terms.from_options(args), args.currency, args.house_fee):
        sys.exit(f"{plan.name} has begun with other options. Continue it with: {plan.terms} "
                 f"--currency={plan.cash} --house-fee {plan.house_fee}")

    print(f"Continuing {plan.name} with the players in {args.state}. Other players need a new name.", file=sys.stderr)
    return plan


def take_fee(dealer: Dealer, plan: Plan, player: str, is_demo: bool) -> None:
    if is_demo:
        dealer.deposit(player_id=player, amount=plan.terms.fee + plan.house_fee, currency=plan.cash,
                       request_id=f"{plan.name}-demo")

    payment = plan.payment("fee", player, plan.terms.fee, "fee")
    if plan.uses_pool:
        dealer.pay_into_pool(type=razz.TRANSFER_TYPE_ENTRY, **payment)
    else:
        dealer.withdraw(**payment)


def take_house_fee(dealer: Dealer, plan: Plan, player: str) -> None:
    if plan.house_fee:
        dealer.pay_to_house(type=razz.TRANSFER_TYPE_FEE, **plan.payment("charge", player, plan.house_fee, "house fee"))


def register(dealer: Dealer, plan: Plan, args: argparse.Namespace) -> None:
    """Takes the fees, and draws the order of the players who have paid."""
    paid: list[tuple[str, str]] = []
    cash = directing.describe_currency(plan.cash)
    excuses = {"BALANCE_TOO_LOW": f"cannot pay the fee in {cash}", "PLAYER_SUSPENDED": "is suspended"}
    for player, display_name in plan.entrants.items():
        try:
            take_fee(dealer, plan, player, args.demo)
            paid.append((player, display_name))
            take_house_fee(dealer, plan, player)
        except razz.RazzError as error:
            if error.reason not in excuses:
                raise
            print(f"{player} {excuses[error.reason]}, and does not play")
            # If only the house's fee was refused, `admit` returns the entry, after the plan has been saved.
            if (player, display_name) in paid[-1:]:
                plan.refunded.append(player)

    if len(paid) < 2:
        print("Fewer than two have paid. Each line needs an id, and a space before any name.", file=sys.stderr)

    random.SystemRandom().shuffle(paid)
    plan.entrants = dict(paid)
    plan.draw = [player for player, _ in paid]
    plan.start_time = int(time.time()) + args.start_in
    plan.save(args.state)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="Direct a tournament. After a crash, run the same command again.",
                                     epilog=HELP, formatter_class=argparse.RawDescriptionHelpFormatter)
    directing.add_access_options(parser)
    parser.add_argument("name", help="a new name for each tournament; it is also the currency of its chips")
    who = parser.add_mutually_exclusive_group(required=True)
    who.add_argument("--players", type=Path, metavar="FILE", help="on each line an id, and optionally a display name")
    who.add_argument("--demo", action="store_true", help="give 20 bots the cash for the fee, and let them play")
    parser.add_argument("--allow-live-room", action="store_true", help="let --demo create chips beside real players")
    parser.add_argument("--state", type=Path, metavar="FILE", help="where the plan is saved (default: NAME.json)")
    parser.add_argument("--start-in", type=int, default=2, metavar="SECONDS", help="after registration (default: 2)")
    parser.add_argument("--level-seconds", "--level", type=int, metavar="SECONDS",
                        help="the length of each level and break (default: 600, or 2 with --demo)")
    parser.add_argument("--currency", default="", help="the cash for fees and prizes (default: the default currency)")
    parser.add_argument("--house-fee", type=int, default=0, metavar="AMOUNT",
                        help="what each player pays to the house, on top of --fee (default: 0)")
    DEFAULTS.add_options(parser)

    args = parser.parse_args()
    args.state = args.state or Path(f"{args.name}.json")
    if args.level_seconds is None:
        args.level_seconds = 2 if args.demo else 600

    if not re.fullmatch("[a-z0-9_-]{1,40}", args.name):
        parser.error("the name must have 1 to 40 characters from a-z, 0-9, - and _")
    if not re.fullmatch("[a-z0-9_-]{0,40}", args.currency) or args.currency == args.name:
        parser.error("--currency must have up to 40 characters from a-z, 0-9, - and _, and differ from the name")
    if not 0 <= args.house_fee <= 10**12:
        parser.error("--house-fee must be 0 to 10^12")
    if not 1 <= args.level_seconds <= 86_400 or not 0 <= args.start_in <= 86_400:
        parser.error("--level-seconds must be 1 to 86400, and --start-in 0 to 86400")
    return args


def direct(connection: Dealer, plan: Plan, args: argparse.Namespace) -> None:
    report = directing.WaitReport(connection, plan.name, plan.table_numbers, REPORT_SECONDS)
    dealer = GuardedDealer(connection, on_wait=report.update)

    prizes = {player: prize for player, (_, prize) in plan.results.items()}
    found = Records(dealer, plan.name, table_ids=plan.table_numbers(), players=plan.entrants, fee=plan.terms.fee,
                    expected_prizes=prizes, resume_token=plan.resume_token, currency=plan.cash,
                    house_fee=plan.house_fee, uses_pool=plan.uses_pool)
    plan.resume_token = found.resume_token

    recovery = Recovery(dealer, plan, args, found)
    if recovery.has_prizes_of_lost_hands():
        recovery.keep_result()
    else:
        recovery.prepare()
        Director(dealer, plan, args.state, found).run()


def main() -> None:
    args = parse_arguments()
    with directing.connect(args, tournament=args.name) as dealer:
        if args.demo and not args.allow_live_room:
            directing.bots.refuse_live_room(dealer, args.name)

        plan = saved_plan(args) if args.state.exists() else new_plan(dealer, args)
        if args.demo:
            directing.bots.start(dealer, plan.name)

        while True:
            with directing.expecting("RESUME_TOKEN_INVALID"), suppress(HandLostError):
                direct(dealer, plan, args)
                return

            print("The database has lost records, as in a restore. Starting again from the plan.", file=sys.stderr)
            time.sleep(1)
            plan = saved_plan(args)


if __name__ == "__main__":
    try:
        main()
    except (razz.RazzError, OSError, ValueError) as error:
        sys.exit(str(error))
