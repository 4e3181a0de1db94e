"""The steps that tricks are made of. A house has one table, and runs the player's cutting program against it."""

import subprocess
from collections.abc import Callable
from pathlib import Path
from queue import Empty, Queue
from secrets import token_bytes
from threading import Thread
from typing import TypeVar
from uuid import UUID, uuid4

import grpc
import razz.dealer.v1 as razz
from hand import FRIEND, PLAYER, STACK, TABLE, WAIT_MS, Hand, pledge_of
from service import Service, receipts_with_cuts
from signer import Log

T = TypeVar("T")
PATIENCE_SECONDS = 60

# The command line of a cutting program, for an address and a file of receipts.
Program = Callable[[str, Path], list[str]]


def view_of(hand: Hand) -> razz.Hand:
    view = razz.Hand(hand_id=str(hand.id), table_id=str(TABLE), hand_number=hand.number, seq=len(hand.records))
    view.deck_root, view.record_hash = hand.root, hand.last_hash()
    view.players.extend(razz.HandPlayer(seat=seat, player_id=player) for seat, player in hand.players.items())
    view.status = razz.HAND_STATUS_VOIDED if hand.is_voided else razz.HAND_STATUS_SETTLED
    if hand.awaited:
        view.status, view.cut.opening = razz.HAND_STATUS_PLAYING, hand.opening
        view.cut.awaited.extend(razz.AwaitedCut(seat=seat, pledge=pledge) for seat, pledge in hand.awaited.items())
    return view


class House:
    def __init__(self, program: Program, folder: Path) -> None:
        self.receipts, self.output = folder / "receipts", folder / "output"
        self.service, self.log = Service(self.receipts), Log()
        self.command = program(self.service.address, self.receipts)
        self.number = 0
        self.is_sitting_out = self.is_tournament = False
        # The player's pledge for the next hand.
        self.pledge = b""
        self.last_hashes = {0: b""}
        self.evidence: list[str] = []
        # The openings for which the program had to cut.
        self.openings: list[str] = []

    def start(self) -> None:
        with self.output.open("a") as output:
            self.process = process = subprocess.Popen(self.command, stdout=output, stderr=output)
        calls = self.service.calls = Queue()
        Thread(target=lambda: calls.put(f"the program has ended with {process.wait()}")).start()
        self.stream = self.receive(Queue)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def receive(self, kind: type[T]) -> T:
        try:
            call = self.service.calls.get(timeout=PATIENCE_SECONDS)
        except Empty:
            call = "nothing"
        assert isinstance(call, kind), f"expected {kind.__name__}, but got: {call}"
        return call

    def break_stream(self, status: grpc.Status) -> None:
        self.stream.put(status)
        self.stream = self.receive(Queue)

    def show(self, hand: razz.Hand | None = None, *, is_seated: bool = True) -> None:
        table = razz.Table(table_id=str(TABLE), status=razz.TABLE_STATUS_OPEN, hand=hand)
        table.next_hand_number = self.number + 1
        table.settings.cut_time.FromMilliseconds(WAIT_MS)
        if self.is_tournament:
            table.settings.tournament.SetInParent()
        if is_seated:
            table.players.add(seat=1, player_id=PLAYER, chips=STACK, cut_pledge=self.pledge)
            table.players[0].sitting_out = self.is_sitting_out
        table.players.add(seat=2, player_id=FRIEND, chips=STACK)
        self.stream.put(table)

    def ask_for_pledge(self) -> None:
        self.pledge = b""
        self.show()
        self.pledge = self.receive(razz.PledgeCutRequest).pledge

    def open(self, pledge: bytes | None = None) -> Hand:
        """Writes record 1 of the next hand."""
        self.number += 1
        return self.reopen(uuid4(), self.pledge if pledge is None else pledge)

    def reopen(self, hand_id: UUID, pledge: bytes, seat: int = 1) -> Hand:
        """Writes a record 1 with the current number."""
        return Hand(hand_id, self.number, seat, pledge, self.last_hashes.setdefault(self.number - 1, token_bytes(32)))

    def open_and_get_cut(self) -> tuple[Hand, bytes]:
        hand, self.pledge = self.open(), b""
        self.show(view_of(hand))
        call = self.receive(razz.CutRequest)
        assert (call.hand_id, call.player_id, pledge_of(call.cut)) == (str(hand.id), PLAYER, hand.pledge), call
        self.openings.append(hand.opening.hex())
        saved = [receipt["opening"] for receipt in receipts_with_cuts(self.receipts)]
        assert saved == self.openings, "the program has cut where it must not, or saved another opening"
        self.pledge = call.next_pledge
        return hand, call.cut

    def ask_in_vain(self, hand: Hand) -> None:
        """Asks for a cut that must not come, and plays without it. The next `receive` would find that cut."""
        self.show(view_of(hand))
        self.end(hand.deal(None).play())

    def end(self, hand: Hand, **changes: object) -> None:
        self.show(view_of(hand))
        self.sign(hand, **changes)

    def sign(self, hand: Hand, **changes: object) -> None:
        """Gives the player the evidence, with these fields changed."""
        self.last_hashes[hand.number] = hand.last_hash()
        self.evidence.append(hand.evidence(self.log, changes))
