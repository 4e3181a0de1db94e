"""Reads exported hands with PokerKit, and compares the stacks at the end.

    python read_phh.py FILE.phhs [NUMBER_OF_HANDS]

PokerKit plays a hand by its own rules. Where ours differ, it may end otherwise, or refuse an action.
These differences are known:

- rake: the fields for it are our own, so PokerKit takes none. The winners then have more, by the rake.
- odd chips: under some house rules, other winners get the chips that cannot be split.
- raises: PokerKit 0.7.7 ignores the field for the cap, and allows a bet and three raises in a round.
- bring-in: it does not know that the opener may fold, or that clubs may rank highest.
- short all-in: somebody bets or brings in with less than the full amount. PokerKit has other rules for who may raise
  then, and the others only match a short bring-in.
- lone raise: under some house rules, a player may raise although all others are all-in.
- common card: if the deck is too short, all players share the last card.
"""

import sys
import tomllib
import warnings
from collections import Counter
from collections.abc import Iterator
from typing import Any

from pokerkit import HandHistory

OTHER_RULES = {"raises", "bring-in", "short all-in", "lone raise", "common card"}
KNOWN = {"same", "rake", "odd chips"} | OTHER_RULES


def rules_that_differ(hand: dict[str, Any]) -> Iterator[str]:
    """Names the rules that this hand has used and PokerKit does not have."""
    stacks = [max(stack - ante, 0) for stack, ante in zip(hand["starting_stacks"], hand["antes"])]
    usual_suits = "clubs_high" if hand["_rules"] == "romanian" else "spades_high"
    if hand.get("_suit_order", usual_suits) == "clubs_high":
        yield "bring-in"
    if any(action.startswith("d db") for action in hand["actions"]):
        yield "common card"
    street, wagers, dealing = 0, 0, False
    bets: dict[int, int] = {}
    folded = set()
    for action in hand["actions"]:
        name, what, *amount = action.split("#")[0].split()
        if name == "d":
            if not dealing:
                street, bets, wagers, dealing = street + 1, {}, 0, True
            continue
        dealing = False
        if what == "f" and street == 1 and not bets:
            yield "bring-in"
        player, price = int(name[1:]) - 1, max(bets.values(), default=0)
        if what == "f":
            folded.add(player)
        others = set(range(len(stacks))) - folded - {player}
        if what in ("f", "sm"):
            continue
        if what == "cbr" and all(stacks[other] + bets.get(other, 0) <= price for other in others):
            yield "lone raise"
        full_bet = hand["small_bet"] if street < 3 else hand["big_bet"]
        to = {"pb": hand["bring_in"], "cc": price}.get(what) or int(*amount or [0])
        paid = min(to - bets.get(player, 0), stacks[player])
        stacks[player] -= paid
        bets[player] = bets.get(player, 0) + paid
        wagers += what == "cbr"
        if wagers > 4:
            yield "raises"
        is_full = bets[player] == to if what == "pb" else to - price >= full_bet or to == full_bet
        if what != "cc" and not is_full:
            yield "short all-in"


def compare(hand: dict[str, Any], history: HandHistory) -> str:
    """Plays a hand. Returns "same", the name of a known difference, or what else is wrong."""
    try:
        *_, end = history
    except UserWarning as warning:
        return f"UserWarning: {warning}"
    except (AssertionError, KeyError, ValueError) as error:
        return next(rules_that_differ(hand), f"{type(error).__name__}: {error}")
    more = [theirs - ours for theirs, ours in zip(end.stacks, hand["finishing_stacks"])]
    if not any(more):
        return "same"
    if sum(more) == hand.get("_rake", 0):
        if min(more) >= 0:
            return "rake"
        # Each pot has fewer odd chips than winners.
        if -sum(chips for chips in more if chips < 0) < len(more):
            return "odd chips"
    return next(rules_that_differ(hand), f"the stacks differ by {more}")


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        text = file.read()
    # PokerKit warns of fields that it does not know. A fold where checking is free is only unwise.
    warnings.simplefilter("error")
    warnings.filterwarnings("ignore", "There is no reason for this player to fold")
    # The field is part of PHH 0.0.3, which is newer than PokerKit 0.7.7.
    warnings.filterwarnings("ignore", ".*'max_completion_betting_or_raising_count'")
    ends, unknown = Counter[str](), 0
    for (name, hand), history in zip(tomllib.loads(text).items(), HandHistory.loads_all(text)):
        end = compare(hand, history)
        ends[end] += 1
        if end not in KNOWN:
            unknown += 1
            print(f"hand {name}: {end}\n{hand}")
    print(", ".join(f"{count} {end}" for end, count in ends.most_common(len(KNOWN))))
    if sys.argv[2:] and ends.total() != int(sys.argv[2]):
        sys.exit(f"PokerKit has read {ends.total()} hands, not {sys.argv[2]}")
    if unknown or ends["same"] + ends["rake"] < ends.total() / 2:
        sys.exit(f"{unknown} of {ends.total()} hands end otherwise in PokerKit")


if __name__ == "__main__":
    main()
