"""A tournament's fee, stacks, levels and prizes, and the command-line options that set them."""

import argparse
import sys
from dataclasses import asdict, dataclass, fields

MAX_CHIPS = 10**15
MAX_LEVELS = 200


@dataclass(frozen=True)
class Terms:
    fee: int
    """What each player pays into the prizes."""
    chips: int
    """The starting stack, in the currency of the tournament."""
    levels: list[int | None]
    """The small bet of each level. None is a break."""
    prizes: list[int]
    """The prize for each place as a percentage of all fees, starting with first place."""
    seats: int
    """The number of seats at each table."""

    def __str__(self) -> str:
        levels = ",".join(str(bet or "break") for bet in self.levels)
        prizes = ",".join(str(share) for share in self.prizes)
        return f"--fee {self.fee} --chips {self.chips} --levels {levels} --prizes {prizes} --seats {self.seats}"

    def add_options(self, parser: argparse.ArgumentParser) -> None:
        """Adds the command-line options for the terms, with this object's values as the defaults."""
        group = parser.add_argument_group("terms", f"Default: {self}")
        group.add_argument("--fee", type=whole, help="what each player pays into the prizes")
        group.add_argument("--chips", type=whole, help="the starting stack")
        group.add_argument("--levels", type=small_bets, help="for each level a small bet, or `break`")
        group.add_argument("--prizes", type=percentages, help="percent of the fees, for each place")
        group.add_argument("--seats", type=lambda text: whole(text, least=2, most=8), help="at each table")
        parser.set_defaults(**asdict(self))

    @staticmethod
    def from_options(args: argparse.Namespace) -> "Terms":
        return Terms(*(getattr(args, field.name) for field in fields(Terms)))

    def check_totals(self, players: int) -> None:
        """Raises ValueError if the total chips or the total fees would not fit in one wallet."""
        if max(self.fee, self.chips) * players > MAX_CHIPS:
            raise ValueError(f"With {players} players, --fee and --chips can be at most {MAX_CHIPS // players}")

    def check_levels(self) -> None:
        """Raises ValueError if a small bet falls as if a thousands separator had split it. Warns of any other fall."""
        previous = 0
        for bet, following in zip(self.levels, [*self.levels[1:], None], strict=True):
            if bet is None:
                continue

            if bet < previous:
                fall = f"In --levels, the small bet falls from {previous} to {bet}."
                if bet < 1000 and following is not None and 100 <= following < 1000:
                    raise ValueError(f"{fall} Is the comma in {bet},{following} a thousands separator? "
                                     f"Then write {bet}{following}, because a comma begins the next level.")
                print(f"{fall} Each comma begins a level, and is never a thousands separator.", file=sys.stderr)
            previous = bet


def whole(text: str, least: int = 1, most: int = 10**12) -> int:
    if not text.strip().isdecimal() or not least <= int(text) <= most:
        raise argparse.ArgumentTypeError(f"{text!r} must be a whole number from {least} to {most}")
    return int(text)


def small_bets(text: str) -> list[int | None]:
    # The minimum is 5 because every level needs an ante, which is a fifth of the small bet.
    bets = [None if word.strip() == "break" else whole(word, least=5) for word in text.split(",")]
    ends_with_break = bets[-1] is None
    if len(bets) > MAX_LEVELS or ends_with_break:
        raise argparse.ArgumentTypeError(f"give 1 to {MAX_LEVELS} levels, and end with a small bet, as in 40,break,80")
    return bets


def percentages(text: str) -> list[int]:
    shares = [whole(word, most=100) for word in text.split(",")]
    if sum(shares) != 100 or shares != sorted(shares, reverse=True):
        raise argparse.ArgumentTypeError("the shares must add up to 100, with the largest first, as in 50,30,20")
    return shares
