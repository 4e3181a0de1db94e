"""Relays one player's view of one table, and plays their action in advance."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass

import razz.dealer.v1 as razz
from google.protobuf.json_format import MessageToDict


@dataclass(frozen=True)
class Advance:
    """An action in advance, with what the player's screen showed when they chose it."""

    hand_id: str
    street: int
    highest_bet: int
    action: int
    chips: int

    def is_current(self, hand: razz.Hand) -> bool:
        """Whether the hand is still as the player saw it: the same street, and no new bet."""
        highest_bet = max((player.bet for player in hand.players), default=0)
        is_same_street = hand.hand_id == self.hand_id and hand.street == self.street
        return hand.HasField("turn") and is_same_street and highest_bet == self.highest_bet


class Relay:
    def __init__(self, dealer: razz.AsyncClient, table_id: str, player: str, send: Callable[..., None]) -> None:
        self.dealer, self.table_id, self.player, self.send = dealer, table_id, player, send
        self.hand = razz.Hand()
        self.advance: Advance | None = None
        self.task = asyncio.create_task(self.run())

    async def run(self) -> None:
        """Relays the view. The dealer hides what `as_player` may not see: never share this stream, or filter cards."""
        try:
            async with self.dealer.watch_table(table_id=self.table_id, as_player=self.player) as stream:
                async for message in stream:
                    self.hand = message.table.hand
                    self.send(type="view", **MessageToDict(message))
                    await self.play_advance()
        except razz.RazzError as error:
            self.send(type="viewEnded", reason=error.reason, message=error.message)

    async def play_advance(self) -> None:
        """Plays the action in advance if it is the player's turn, and drops it if the hand has changed."""
        advance, hand = self.advance, self.hand
        if advance is None:
            return

        is_current = advance.is_current(hand)
        if is_current and hand.turn.player_id != self.player:
            return

        self.advance = None
        for legal in hand.turn.legal_actions:
            if is_current and legal.action == advance.action and legal.chips == advance.chips:
                try:
                    await self.act(hand.hand_id, hand.seq, legal.action)
                except razz.RazzError as error:
                    self.send(type="advanceDropped", reason=error.reason, outcomeUnknown=error.outcome_unknown)
                return
        self.send(type="advanceDropped", reason="HAND_CHANGED", outcomeUnknown=False)

    async def act(self, hand_id: str, seq: int, action: razz.ActionType.ValueType) -> None:
        """Acts for the player. The dealer refuses the action if anybody has acted since `seq`."""
        self.advance = None
        await self.dealer.act(
            hand_id=hand_id, expected_seq=seq, action=action, player_id=self.player, as_player=self.player
        )
