"""One round of betting (R12 to R22): whose turn it is, and what they may do."""

from collections.abc import Iterator

from .records import Event, event_of
from .schema import NOT_HEADS_UP
from .table import FIFTH, THIRD, Table, clockwise


class Round:
    def __init__(self, table: Table) -> None:
        self.table = table
        self.stakes = table.settings.stakes
        self.bet: int = self.stakes.small_bet * (1 if table.street < FIFTH else 2)
        is_heads_up = len(table.with_chips()) == 2
        self.has_cap = not (is_heads_up and table.rules.heads_up_cap == NOT_HEADS_UP)

        # What each seat has put in during this round, and the total that it must match to stay in.
        self.wagers = dict.fromkeys(table.brought, 0)
        self.price = 0
        # The total of the last bet or raise that counted as a full one, and how many of those there were (R19).
        self.full_level = 0
        self.full_bets = 0
        # The total of the last bet or raise, short or not.
        self.last_raise = 0
        self.acted: set[int] = set()
        # Who has acted since somebody last went half a bet above the raise before (R19).
        self.acted_since_raise: set[int] = set()

    def turns(self) -> Iterator[int]:
        """The seats to act, until the round ends (R20). Call `take` after each."""
        first = self.table.first_to_act()
        while len(self.table.live) > 1:
            due = [seat for seat in clockwise(self.table.with_chips(), first) if self.must_act(seat)]
            if not due:
                return
            seat = due[0]
            yield seat
            first = seat + 1

    def has_opponent(self) -> bool:
        """Whether at least two players have chips left to bet against each other (R22)."""
        return len(self.table.with_chips()) > 1

    def must_act(self, seat: int) -> bool:
        owes_chips = self.wagers[seat] < self.price_for(seat)
        awaits_first_turn = seat not in self.acted and self.has_opponent()
        return owes_chips or awaits_first_turn

    def price_for(self, seat: int) -> int:
        """Returns the total that the seat must match to stay in."""
        opener = self.table.opener
        has_only_bring_in = self.table.street == THIRD and not self.last_raise
        if opener is None or not has_only_bring_in or self.has_opponent():
            return self.price

        # R14: the last player with chips calls only a short bring-in, if no all-in player has put in more.
        posted = self.wagers[opener]
        another_has_more = any(self.wagers[other] > posted for other in self.table.live if other != seat)
        return self.price if another_has_more else posted

    def is_half_a_bet(self, chips: int) -> bool:
        return 2 * chips >= self.bet

    def most(self, seat: int) -> int:
        """Returns the seat's total for this round if it goes all-in."""
        return self.wagers[seat] + self.table.stacks[seat]

    def wager(self, kind: str, seat: int, to: int) -> Event:
        """Returns the event for a wager up to the total `to`. Only a player who has less may put in less (R18)."""
        return event_of(kind, seat=seat, to=min(to, self.most(seat)), all_in=int(to >= self.most(seat)))

    def choices(self, seat: int) -> list[Event]:
        """The legal actions. The first one is what the dealer does after a time-out (R38)."""
        rules = self.table.rules
        fold = event_of("folded", seat=seat)

        must_bring_in = self.table.street == THIRD and not self.price
        if must_bring_in:
            choices = [self.wager("brought_in", seat, self.stakes.bring_in)]
            if self.most(seat) > self.stakes.bring_in:
                choices.append(self.wager("completed", seat, self.bet))
            if rules.bring_in_may_fold:
                choices.append(fold)
            return choices

        raises = [self.increase(seat)] if self.may_raise(seat) else []
        if self.wagers[seat] < self.price_for(seat):
            return [fold, self.wager("called", seat, self.price_for(seat)), *raises]

        choices = [event_of("checked", seat=seat), *raises]
        if rules.fold_without_bet:
            choices.append(fold)
        return choices

    def may_raise(self, seat: int) -> bool:
        is_capped = self.has_cap and self.full_bets > self.table.rules.max_raises
        is_open = seat not in self.acted_since_raise or self.is_half_a_bet(self.price - self.wagers[seat])
        return is_open and not is_capped and self.has_opponent() and self.most(seat) > self.price

    def increase(self, seat: int) -> Event:
        """Returns the seat's bet, completion or raise."""
        to = min(self.full_level + self.bet, self.most(seat))
        if not self.price:
            return self.wager("bet_made", seat, to)

        completes = self.price > self.full_level and self.is_half_a_bet(to - self.full_level)
        return self.wager("completed" if completes else "raised", seat, to)

    def take(self, action: Event) -> None:
        """Applies one of the choices."""
        kind, seat = action.kind, action.body.seat
        if kind == "folded":
            self.table.live.remove(seat)
        elif kind != "checked":
            self.table.stacks[seat] -= action.body.to - self.wagers[seat]
            self.wagers[seat] = action.body.to

        if kind == "brought_in":
            self.table.opener = seat
            self.price = self.stakes.bring_in
        elif kind in ("completed", "bet_made", "raised"):
            self.table.aggressors.append((self.table.street, seat))
            self.raise_price(action.body.to)

        self.acted.add(seat)
        self.acted_since_raise.add(seat)

    def raise_price(self, to: int) -> None:
        """Applies a bet or raise. Half a bet or more reopens the betting, and counts as a full bet (R19)."""
        if self.is_half_a_bet(to - self.last_raise):
            self.acted_since_raise.clear()
        if self.is_half_a_bet(to - self.full_level):
            self.full_level = to
            self.full_bets += 1
        self.price = self.last_raise = to
