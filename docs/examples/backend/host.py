"""Runs one table: seats the waiting players, tops up stacks, and deals."""

import asyncio
import logging
from collections.abc import Callable
from time import monotonic
from uuid import UUID, uuid4, uuid5

import razz.dealer.v1 as razz
from grpc import StatusCode

CURRENCY = "play"
RETRY_SECONDS = 1
REFUSALS = (StatusCode.FAILED_PRECONDITION, StatusCode.INVALID_ARGUMENT, StatusCode.DATA_LOSS)


def is_final(error: razz.RazzError) -> bool:
    """Whether the command was refused for good. After any other error, it is retried with the same key."""
    return error.code in REFUSALS and error.reason != "PLAY_STOPPED"


def can_host(table: razz.Table) -> bool:
    """Whether this is an open, public cash table with a clock, where only the back end seats players and deals."""
    settings = table.settings
    is_open = table.status == razz.TABLE_STATUS_OPEN and not table.closing
    is_public = not settings.HasField("guests")
    is_cash_game = settings.currency == CURRENCY and not settings.HasField("tournament")
    has_clock = settings.HasField("time_to_act")
    runs_itself = settings.self_service or settings.HasField("deal_after")
    return is_open and is_public and is_cash_game and has_clock and not runs_itself


class Host:
    def __init__(self, dealer: razz.AsyncClient, table_id: str, pause: float, notify: Callable[..., None]) -> None:
        self.dealer = dealer
        self.table_id = table_id
        self.pause = pause  # The seconds between hands.
        self.notify = notify

        self.table = razz.Table()
        self.waiting: dict[str, razz.TakeSeatRequest] = {}  # In order of arrival.
        self.top_up_levels: dict[str, int] = {}
        self.changed = asyncio.Event()
        self.lock = asyncio.Lock()  # Keeps a player's request from taking effect in the middle of a step.
        # The number of the next hand, and when its pause ends.
        self.scheduled_hand = 0
        self.deal_time = 0.0

    async def join(self, player: str, buy_in: int) -> None:
        async with self.lock:
            await self.refresh()
            if not can_host(self.table):
                raise ValueError("this table is no longer in the lobby")
            if player in self.waiting or any(seat.player_id == player for seat in self.table.players):
                raise ValueError("you already have a seat or a place on the waiting list")

            self.waiting[player] = razz.TakeSeatRequest(player_id=player, buy_in=buy_in, request_id=str(uuid4()))
            self.changed.set()

    async def set_top_up(self, player: str, level: int) -> None:
        async with self.lock:
            self.top_up_levels[player] = level
            self.changed.set()

    async def leave(self, player: str) -> None:
        async with self.lock:
            self.waiting.pop(player, None)
            self.top_up_levels.pop(player, None)
            self.changed.set()

            try:
                await self.dealer.leave_seat(table_id=self.table_id, player_id=player, play_on=True, cancellable=True)
            except razz.RazzError as error:
                if error.reason != "NOT_SEATED":
                    raise

    async def run(self, publish: Callable[["Host"], None]) -> None:
        """Takes a step after each change, until the table can no longer be hosted."""
        while self.changed.is_set() or can_host(self.table):
            await self.changed.wait()
            self.changed.clear()

            try:
                async with self.lock:
                    await self.step()
                publish(self)
                # The feed does not report that play has resumed, so a stopped table is polled.
                must_repeat = self.table.play_stopped and can_host(self.table)
            except Exception as error:
                must_repeat = True
                is_play_stopped = isinstance(error, razz.RazzError) and error.reason == "PLAY_STOPPED"
                if not is_play_stopped:
                    logging.exception("a step at table %s failed, and will be retried", self.table_id)

            if must_repeat:
                await asyncio.sleep(RETRY_SECONDS)
                self.changed.set()

    async def refresh(self) -> None:
        self.table = (await self.dealer.get_table(table_id=self.table_id)).table

    async def step(self) -> None:
        """Seats, tops up and deals. A step works from the current table, so it is safe to repeat at any time."""
        await self.refresh()
        if self.table.play_stopped or not can_host(self.table):
            return

        await self.seat_waiting_players()
        is_playing = self.table.hand.status in (razz.HAND_STATUS_PLAYING, razz.HAND_STATUS_PLAYED_OUT)
        ready_seats = [seat for seat in self.table.players if not seat.sitting_out]
        if is_playing or len(ready_seats) < 2:
            return

        if self.scheduled_hand != self.table.next_hand_number:
            self.scheduled_hand = self.table.next_hand_number
            self.deal_time = monotonic() + self.pause
        if (delay := self.deal_time - monotonic()) > 0:
            asyncio.get_running_loop().call_later(delay, self.changed.set)
            return

        # The deal waits for the top-ups, which `deal_after` would not. Those who sit out may sit in at any moment.
        for seat in self.table.players:
            if (missing := self.top_up_levels.get(seat.player_id, 0) - seat.chips) > 0:
                await self.top_up(seat.player_id, missing)

        try:
            await self.dealer.deal(table_id=self.table_id, hand_number=self.scheduled_hand)
        except razz.RazzError as error:
            if error.reason not in ("NOT_ENOUGH_PLAYERS", "HAND_ALREADY_DEALT"):
                raise

    async def seat_waiting_players(self) -> None:
        for player, request in list(self.waiting.items()):
            try:
                self.table = (await self.dealer.take_seat(request, table_id=self.table_id)).table
                self.notify(player, type="seated", tableId=self.table_id)
            except razz.RazzError as error:
                if error.reason == "TABLE_FULL":
                    return
                if not is_final(error):
                    raise
                self.notify(player, type="seatRefused", tableId=self.table_id, reason=error.reason)
            del self.waiting[player]

    async def top_up(self, player: str, amount: int) -> None:
        # With one idempotency key per player and hand, not even a restarted back end can book a second top-up.
        key = str(uuid5(UUID(self.table_id), f"top-up {self.scheduled_hand} {player}"))
        try:
            await self.dealer.add_chips(table_id=self.table_id, player_id=player, amount=amount, request_id=key)
        except razz.RazzError as error:
            if not is_final(error):
                raise
            if error.reason != "REQUEST_ID_REUSED":
                del self.top_up_levels[player]
                self.notify(player, type="topUpStopped", tableId=self.table_id, reason=error.reason)
