"""Measures several sides in turns, and prints medians with their ranges."""

from collections.abc import Callable, Iterable, Mapping
from statistics import median

Figures = dict[str, float]


def spread(values: Iterable[float]) -> str:
    ordered = sorted(values)
    middle = median(ordered)
    digits = 0 if middle >= 100 else 1 if middle >= 10 else 2
    return f"{middle:,.{digits}f} ({ordered[0]:,.{digits}f} to {ordered[-1]:,.{digits}f})"


def take_turns(sides: Mapping[str, Callable[[], Figures]], rounds: int) -> dict[str, list[Figures]]:
    """Every other round has the reverse order, so a drift of the machine affects all sides."""
    runs: dict[str, list[Figures]] = {side: [] for side in sides}
    for number in range(rounds):
        for side in list(sides)[:: -1 if number % 2 else 1]:
            runs[side].append(sides[side]())
            name, value = next(iter(runs[side][-1].items()))
            print(f"round {number + 1}, {side}: {value:,.2f} {name}", flush=True)
    return runs


def summarize(runs: Mapping[str, list[Figures]], baseline: str | None = None) -> None:
    """Each ratio compares two runs of the same round."""
    for side, own in runs.items():
        print(f"{side}, median of {len(own)} (range):")
        for name in own[0]:
            line = f"  {name}: {spread(run[name] for run in own)}"
            if baseline and side != baseline and all(run[name] for run in runs[baseline]):
                line += f", ratio {spread(a[name] / b[name] for a, b in zip(own, runs[baseline], strict=True))}"
            print(line, flush=True)
