"""What a dishonest house can try, and what the player's verifier must then say."""

from collections.abc import Callable
from functools import partial
from secrets import token_bytes
from typing import NamedTuple
from uuid import uuid4

import razz.dealer.v1 as razz
from grpc import StatusCode
from hand import FRIEND, Hand, pledge_of
from house import House, view_of
from service import refusal

Play = Callable[[House], None]


class Trick(NamedTuple):
    """`words` has the first word for each evidence file. `causes` has the cause for each hand of the summary."""

    name: str
    play: Play
    words: list[str]
    causes: list[str]


def after_cut(play: Callable[[Hand, bytes], Hand], **changes: object) -> Play:
    return lambda house: house.end(play(*house.open_and_get_cut()), **changes)


def fairly(hand: Hand, cut: bytes) -> Hand:
    return hand.deal(cut).play()


def other_own_cut(hand: Hand, cut: bytes) -> Hand:
    hand.friend_cut = token_bytes(32)
    return fairly(hand, cut)


def replace(house: House, *, same_id: bool, seat: int = 1, is_shown: bool = True) -> None:
    """The new records have the player's true pledge and cut, so only the receipt can tell."""
    first, cut = house.open_and_get_cut()
    second = fairly(house.reopen(first.id if same_id else uuid4(), first.pledge, seat), cut)
    (house.end if is_shown else house.sign)(second)


def use_known_cut(house: House, cut: bytes) -> None:
    hand = house.open(pledge_of(cut))
    house.show(view_of(hand))
    house.end(fairly(hand, cut))


def ask_twice(house: House, *, same_id: bool, old_pledge: bool = False, between: Play = lambda _: None) -> None:
    first, _ = house.open_and_get_cut()
    between(house)
    house.ask_in_vain(house.reopen(first.id if same_id else uuid4(), first.pledge if old_pledge else house.pledge))


def ask_twice_and_keep_first(house: House, *, same_id: bool) -> None:
    first, cut = house.open_and_get_cut()
    house.show(view_of(house.reopen(first.id if same_id else uuid4(), house.pledge)))
    house.end(fairly(first, cut))


def reconnect(house: House) -> None:
    house.break_stream(refusal(StatusCode.INVALID_ARGUMENT, "RESUME_TOKEN_INVALID"))


def restart(house: House, torn_line: str = "") -> None:
    house.kill()
    with house.receipts.open("a") as file:
        file.write(torn_line)
    house.start()
    house.ask_for_pledge()


def ask_after_torn_line(house: House) -> None:
    """Asks for the same number with the new pledge, and for the next numbers with those from before the kill."""
    first, _ = house.open_and_get_cut()
    lost_pledge = house.pledge
    restart(house, torn_line='{"table_id":"0198')
    house.ask_in_vain(house.reopen(uuid4(), house.pledge))
    for pledge in (first.pledge, lost_pledge):
        house.ask_in_vain(house.open(pledge))


def fail_cut(house: House, code: StatusCode, reason: str) -> None:
    """Acts as if the cut had never come, and asks for it under the same number and under the next."""
    house.service.refusals[house.pledge] = refusal(code, reason)
    first, cut = house.open_and_get_cut()
    if code == StatusCode.UNAVAILABLE:
        assert house.receive(razz.CutRequest).cut == cut
    house.ask_for_pledge()
    house.ask_in_vain(house.reopen(uuid4(), first.pledge))
    use_known_cut(house, cut)


def hide(house: House, before: Play = lambda _: None) -> None:
    before(house)
    house.number += 2


def reuse_id(house: House) -> None:
    good = fairly(*house.open_and_get_cut())
    house.end(good)
    for _ in range(2):
        house.number += 1
        house.show(view_of(house.reopen(good.id, b"").deal(None).play()))


def malformed(house: House, field: str, value: object) -> None:
    """Such a value must not get into the file: no verifier could read it then."""
    view = view_of(house.open())
    for part in {"opening": [view.cut], "seat": [view.players[0], view.cut.awaited[0]]}.get(field, [view]):
        setattr(part, field, value)
    house.show(view)


def show_other_deal(house: House) -> None:
    signed = fairly(*house.open_and_get_cut())
    house.show(view_of(house.reopen(signed.id, b"").deal(None).play()))
    house.sign(signed)


def deny_seat(house: House) -> None:
    house.show(is_seated=False)
    house.number += 2
    house.ask_for_pledge()


def deny_deal(house: House) -> None:
    view = view_of(house.open(b"").deal(None).play())
    view.players[0].player_id = "another"
    house.show(view)


def sitting_out(play: Play, *, before: Play = lambda _: None, is_tournament: bool = False) -> Play:
    """Shows the player as sitting out during `play`."""

    def trick(house: House) -> None:
        before(house)
        house.is_sitting_out, house.is_tournament = True, is_tournament
        house.show()
        play(house)
        house.is_sitting_out = house.is_tournament = False

    return trick


def sign_unseen(house: House) -> None:
    house.sign(house.open().deal(None).play())


def withhold_evidence(house: House) -> None:
    house.show(view_of(fairly(*house.open_and_get_cut())))


def cut_after_skipping(house: House) -> None:
    """The number is already in a range that is not counted when the program cuts it."""
    house.number += 1
    house.show()
    house.number -= 1
    withhold_evidence(house)


def hide_last_hands(house: House) -> None:
    """No hand of the player follows these. The pledge shows that the program has read all messages."""
    sitting_out(hide)(house)
    house.show(is_seated=False)
    house.number += 20_000
    house.ask_for_pledge()


PROVED, NOT_YOURS, WRONG_CUT = ["PROVED"], ["NOT_YOUR_CUT"], ["WRONG_CUT"]
FALSE, NONE, MISSING, REPLACED = ["false"], ["none"], ["without evidence"], ["replaced", "none"]
UNPROVED = ["down cards not proved"]
ID = "0198c0de-0000-7000-8000-00000000000b"
MALFORMED: dict[str, list[object]] = {
    "hand_id": ["", ID.upper(), ID.replace("-", ""), f"{ID}\n", '"}\nx'],
    "hand_number": [0, -1],
    "seat": [0, 9, 257],
    "opening": [b"", b"o" * 31, b"o" * 33],
}
FAILURES = [
    (StatusCode.FAILED_PRECONDITION, "CUT_NOT_AWAITED"),
    (StatusCode.FAILED_PRECONDITION, "CUT_MISMATCH"),
    (StatusCode.UNAVAILABLE, "OUTCOME_UNKNOWN"),
]

HONEST = Trick("is honest", after_cut(fairly), PROVED, ["full"])
TRICKS = [
    HONEST,
    Trick("holds back its cut", after_cut(lambda h, cut: h.deal(cut, friend_cuts=False).play()), PROVED, ["partial"]),
    Trick("holds back the player's cut", after_cut(lambda h, _: h.deal(None).play()), PROVED, NONE),
    Trick("changes its cut", after_cut(other_own_cut), WRONG_CUT, FALSE),
    Trick("changes the player's cut", after_cut(lambda h, _: fairly(h, token_bytes(32))), WRONG_CUT, FALSE),
    Trick("picks positions", after_cut(lambda h, cut: h.deal(cut, positions=[*range(52)]).play()), WRONG_CUT, FALSE),
    Trick("replaces record 1", partial(replace, same_id=True), NOT_YOURS, FALSE),
    Trick("replaces record 1 and the id", partial(replace, same_id=False), PROVED, REPLACED),
    Trick("does that only in the evidence", partial(replace, same_id=False, is_shown=False), PROVED, REPLACED),
    Trick("gives the player another seat", partial(replace, same_id=True, seat=2), NOT_YOURS, FALSE),
    Trick("leaves out the pledge", lambda house: house.ask_in_vain(house.open(b"")), PROVED, NONE),
    Trick("pledges and cuts for the player", partial(use_known_cut, cut=token_bytes(32)), PROVED, NONE),
    Trick("asks twice: same id, old pledge", partial(ask_twice, same_id=True, old_pledge=True), NOT_YOURS, FALSE * 2),
    Trick("asks twice: same id, next pledge", partial(ask_twice, same_id=True), NOT_YOURS, FALSE * 2),
    Trick("asks twice: new id, old pledge", partial(ask_twice, same_id=False, old_pledge=True), PROVED, REPLACED),
    Trick("asks twice: new id, next pledge", partial(ask_twice, same_id=False), PROVED, REPLACED),
    Trick("keeps the first of two openings", partial(ask_twice_and_keep_first, same_id=True), NOT_YOURS, FALSE * 2),
    Trick("keeps the first of two ids", partial(ask_twice_and_keep_first, same_id=False), PROVED, ["replaced"] * 2),
    Trick("asks on a new stream", partial(ask_twice, same_id=False, between=reconnect), PROVED, REPLACED),
    Trick("asks after a kill", partial(ask_twice, same_id=True, between=restart), NOT_YOURS, FALSE * 2),
    Trick("asks after a torn line", ask_after_torn_line, PROVED * 3, REPLACED + NONE * 2 + MISSING),
    *(
        Trick(f"fails Cut with {reason}", partial(fail_cut, code=code, reason=reason), PROVED * 2, REPLACED + NONE)
        for code, reason in FAILURES
    ),
    Trick("voids before it asks", lambda house: house.end(house.open().void()), PROVED, ["voided"]),
    Trick("voids when it has seen the cut", after_cut(lambda h, _: h.void()), PROVED, ["voided"]),
    Trick("voids after the deal", after_cut(lambda h, cut: h.deal(cut).void()), PROVED, ["voided"]),
    Trick("times the player out", after_cut(lambda h, cut: h.deal(cut).play(timed_out=1)), PROVED, ["timed out"]),
    Trick("proves no down cards", after_cut(fairly, cards=[]), PROVED, UNPROVED),
    Trick("gives the view of another player", after_cut(fairly, cards=[], player_id=FRIEND), PROVED, UNPROVED),
    Trick("gives no evidence", withhold_evidence, [], MISSING),
    Trick("hides hands", hide, [], MISSING * 2),
    Trick("hides hands between two streams", partial(hide, before=reconnect), [], MISSING * 2),
    Trick("hides a hand, but signs it", sign_unseen, PROVED, NONE),
    Trick("shows uncut hands under the id of a good one", reuse_id, NOT_YOURS, FALSE * 3),
    *(
        Trick(f"sends the {field} {value!r}", partial(malformed, field=field, value=value), [], MISSING)
        for field, values in MALFORMED.items()
        for value in values
    ),
    Trick("hides hands, and then shows the player sitting out", sitting_out(House.show, before=hide), [], MISSING * 2),
    Trick("hides hands of a player who sits out a tournament", sitting_out(hide, is_tournament=True), [], MISSING * 2),
    Trick("signs a hand of a player who sits out", sitting_out(sign_unseen), PROVED, NONE),
    Trick("takes the cut of a player who sits out", sitting_out(withhold_evidence), [], MISSING),
    Trick("takes a cut for a hand that was not counted", sitting_out(cut_after_skipping), [], MISSING),
    # A known limit. Only the player can find it, by comparing the cards with those that they saw.
    Trick("shows another deal than it signs", show_other_deal, PROVED, ["full"]),
    # The summary names these hands, but only the player knows that they played them.
    Trick("tells the program that the player has left", deny_seat, [], []),
    Trick("tells the program that the player is not dealt in", deny_deal, [], []),
    Trick("tells the program that the player sits out", sitting_out(hide), [], []),
]
