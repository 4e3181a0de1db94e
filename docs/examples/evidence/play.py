"""Check 11. The referee plays the hand by docs/rules.md, and takes only the commands from the records.

The revisions of the rules differ in nothing that the events of one hand show.
"""

from verify_proof import CARDS

from .betting import Round
from .cursor import END, FACE_UP, Cursor, describe
from .payments import awards_of, by_seat, rake_of
from .protobuf import Message
from .records import Event, Hand, event_of
from .showdown import may_muck, opens_all_hands, yet_to_show
from .table import SEVENTH, THIRD, Table


class Voided(Exception):
    """A void has ended the play (R39)."""


class Referee:
    def __init__(self, hand: Hand, known: dict[int, int]) -> None:
        self.opened = hand.opened
        # The seats whose cuts are still to come.
        self.awaited = set(hand.pledges)
        self.table = Table(hand.opened, known)
        self.cursor = Cursor(hand.records, self.table)

    def play(self) -> None:
        try:
            self.check_players()
            if self.awaited:
                self.await_cuts()
            self.post_antes()
            self.play_streets()
            rake = self.award_pots()
            self.settle(rake)
        except Voided:
            self.table.stacks = dict(self.table.brought)
        self.cursor.finish()

    def check_players(self) -> None:
        players = {one.player_id for one in self.opened.dealt_in if one.stack}
        if len(players) < 2 or len(players) != len(self.opened.dealt_in):
            self.cursor.refuse("a hand needs two to eight different players with chips (R1)")

    def await_cuts(self) -> None:
        """Takes the cuts and the deck_cut event (R46). Check 7a has verified their content, but not their places."""
        cursor = self.cursor
        while self.awaited:
            self.next_command()
            if cursor.peek().kind != "cut_made":
                break
            self.awaited.remove(cursor.take().body.seat)

        if self.awaited and cursor.peek().kind != "deck_cut":
            cursor.refuse(f"it has {describe(cursor.peek())}, but cut_made or deck_cut is due")
        self.table.positions = getattr(cursor.peek().body, "positions", b"")
        cursor.expect(event_of("deck_cut", positions=self.table.positions))

    def post_antes(self) -> None:
        antes = {seat: min(stack, self.table.settings.stakes.ante) for seat, stack in self.table.stacks.items()}
        for seat, amount in antes.items():
            if amount:
                self.cursor.expect(event_of("ante_posted", seat=seat, amount=amount))
                self.table.stacks[seat] -= amount
        self.return_excess(antes)

    def return_excess(self, wagers: dict[int, int]) -> None:
        """Returns to its owner the part of the highest wager that nobody has matched (R21)."""
        *_, second, highest = sorted(wagers, key=lambda seat: wagers[seat])
        if excess := wagers[highest] - wagers[second]:
            self.cursor.expect(event_of("excess_returned", seat=highest, amount=excess))
            self.table.stacks[highest] += excess

    def play_streets(self) -> None:
        table = self.table
        for street in range(THIRD, SEVENTH + 1):
            table.street = street
            self.deal_street()
            self.play_round()
            if len(table.live) == 1:
                return

            is_betting_over = len(table.with_chips()) <= 1
            if street == SEVENTH or (is_betting_over and opens_all_hands(table)):
                for seat in yet_to_show(table):
                    self.show_or_muck(seat)

    def deal_street(self) -> None:
        table = self.table
        is_deck_short = CARDS - len(table.dealt) < len(table.live)
        if table.street == THIRD:
            for is_up in (False, False, True):
                for seat in table.live:
                    self.deal(seat, is_up)
        elif table.street == SEVENTH and is_deck_short:
            self.deal(None, is_up=True)
        else:
            for seat in table.live:
                self.deal(seat, is_up=table.street < SEVENTH or seat in table.shown)

    def deal(self, seat: int | None, is_up: bool) -> None:
        """Deals a card to a seat, or the common card if `seat` is None."""
        position = self.table.deal(seat)
        card = self.table.known.get(position, FACE_UP) if is_up else None
        if seat is None:
            self.cursor.expect(event_of("common_card_dealt", position=position, card=card))
        else:
            self.cursor.expect(event_of("card_dealt", seat=seat, position=position, card=card))

    def play_round(self) -> None:
        betting = Round(self.table)
        for seat in betting.turns():
            betting.take(self.turn(seat, betting.choices(seat)))
        self.return_excess(betting.wagers)

    def show_or_muck(self, seat: int) -> None:
        table = self.table
        cards = [Message(position=at, card=table.known.get(at, FACE_UP)) for at in table.down_positions(seat)]
        show = event_of("hand_shown", seat=seat, cards=cards)

        if may_muck(table, seat):
            self.cursor.expect(event_of("show_offered", seat=seat))
            muck = event_of("hand_mucked", seat=seat)
            if self.turn(seat, [muck, show]) == muck:
                return
        else:
            self.cursor.expect(show)
        table.shown.add(seat)

    def next_command(self) -> None:
        """Moves to the next record, and raises Voided if it voids the hand."""
        self.cursor.next_record()
        if self.cursor.peek().kind == "hand_voided":
            self.cursor.take()
            raise Voided

    def turn(self, seat: int, choices: list[Event]) -> Event:
        """Returns the choice that the seat makes. After a time-out, that must be the first one."""
        cursor = self.cursor
        self.next_command()
        while cursor.peek().kind == "clock_restarted" and self.table.settings.time_to_act_ms:
            cursor.expect(event_of("clock_restarted", seat=seat))
            self.next_command()

        if cursor.peek().kind == "time_bank_used":
            self.use_bank(seat, cursor.peek().body.millis)

        if cursor.peek().kind != "timed_out":
            return cursor.expect_one_of(choices)
        cursor.expect(event_of("timed_out", seat=seat, away=cursor.peek().body.away))
        cursor.expect(choices[0])
        return choices[0]

    def use_bank(self, seat: int, millis: int) -> None:
        settings = self.table.settings
        left = max(0, settings.time_bank_ms - self.table.bank_used[seat]) if settings.time_to_act_ms else 0
        self.cursor.expect(event_of("time_bank_used", seat=seat, millis=millis))
        if not 1 <= millis <= left:
            self.cursor.refuse(f"seat {seat} cannot use {millis} ms of a time bank of {left} ms")
        self.table.bank_used[seat] += millis

    def award_pots(self) -> int:
        """Checks the award of each pot, from the last side pot to the main pot, and returns the rake."""
        table = self.table
        pots = table.pots()
        total = sum(pot.amount for pot in pots)
        rake = rake_of(table.rules.rake, total, len(table.brought), is_over_on_third=table.street == THIRD)

        shown = {seat: table.cards_of(seat) for seat in table.shown}
        for award in reversed(awards_of(pots, rake, shown, table.rules)):
            self.cursor.expect(award)
            table.won.update({share.seat: share.chips for share in award.body.shares})
        return rake

    def settle(self, rake: int) -> None:
        table = self.table
        table.stacks = {seat: stack + table.won[seat] for seat, stack in table.stacks.items()}
        settled = event_of("hand_settled", stacks=by_seat(table.stacks), rake=rake)

        has_own_record = table.settings.settle_after_ms or self.cursor.peek() == END
        if has_own_record:
            self.next_command()
            self.cursor.expect_one_of([settled])
        else:
            self.cursor.expect(settled)


def check_play(hand: Hand, known: dict[int, int]) -> Table:
    """Replays the hand, and returns the table at its end."""
    referee = Referee(hand, known)
    referee.play()
    return referee.table
