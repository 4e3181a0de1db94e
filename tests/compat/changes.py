"""The frozen answers that differ on purpose.

The changelog is the one list of breaks and corrected results. Each entry here quotes its line there, so an answer
cannot change without a word to users.
"""

import re
from dataclasses import dataclass
from fnmatch import fnmatch

from harness.product import ROOT
from harness.releases import FROZEN, RELEASES, is_before


@dataclass(frozen=True)
class Change:
    changelog: str
    # The version that made the change. Only earlier releases have the old answer.
    version: str
    # Patterns of RELEASE/TEST, such as "*/sqlite/office".
    tests: tuple[str, ...]
    # Each regular expression in the frozen text, and its replacement, in this order.
    edits: dict[str, str]

    def covers(self, test):
        release = test.partition("/")[0]
        return is_before(release, self.version) and any(fnmatch(test, pattern) for pattern in self.tests)


CHANGES = [
    Change(
        "Breaks counted as tournament levels",
        "0.3.0",
        ("2f066a2/*", "5ce6283/*"),
        {
            r"Level III \(40/80\)": "Level II (40/80)",
            r"Level IV \(80/160\)": "Level III (80/160)",
            r'(?<="level = )3(?=\\n")': "2",
            r'(?<="level = )4(?=\\n")': "3",
        },
    ),
    Change(
        "`reconcile` and `backup` use the deck keys that `serve` would find",
        "0.9.0",
        ("*/sqlite/commands",),
        {r'"decks_not_opened":(\d+),"decks_opened":0': r'"decks_not_opened":0,"decks_opened":\1'},
    ),
    Change(
        "Each suspension without a `case_id` opens its own case",
        "0.9.0",
        ("*/cases",),
        {r'(?<="try-27"}\],{"refused":null,"open_cases":\[\[")(?=")': "unnamed-5bb52df943534909"},
    ),
    # The command before this one opens the player's second case.
    Change(
        "A reinstatement or a seizure without an id fails if several such cases are open",
        "0.9.0",
        ("*/office",),
        {r'(?<="reinstate tom --connect {service} --reason test"\],{"code":)0': "2"},
    ),
    Change(
        "The books of a period and statements have two more columns at the end",
        "0.9.0",
        ("*/office",),
        {
            r'(,closing_at_seats|,closing_in_house_wallet)(?=\\n")': r"\1,bonuses,refunds",
            r'(books,final,[\d-]*,[^,]+T[^,]+,[^,]+T[^"]+)(?=\\n")': r"\1,0,0",
        },
    ),
    Change(
        "The CSV of the books and of statements has more columns at the end",
        "0.10.0",
        ("*/office",),
        {
            r'(?<=closing_at_seats,bonuses,refunds)(?=\\n")': ",entries,returned_entries,prizes,fees,corrections",
            r'(?<=house_wallet,bonuses,refunds)(?=\\n")': ",entries,returned_entries,prizes,fees,corrections,"
            "guarantees,opening_in_prize_pool,closing_in_prize_pool",
            r'("books,final,[\d-]*,[^,]+T[^,]+,[^,]+T[^"]+)(?=\\n")': r"\1" + 8 * ",0",
            r'(,books,final,[\d-]*,[^,]+T[^,]+,[^,]+T[^"]+)(?=\\n")': r"\1" + 5 * ",0",
            r'in_house_wallet,difference(\\n","[\d,]+)': r"in_house_wallet,difference,in_prize_pool\1,0",
        },
    ),
    # The frozen text lacks the lows, so `comparable` removes them from today's.
    Change("In the feed, a hand's `result` names the winning low", "0.9.0", ("*/feed", "*/webhook"), {}),
    # Such a token has no hash, and so no underscore.
    Change(
        "A page token from a release before 0.4.0 is rejected",
        "0.10.0",
        ("*/tokens",),
        {r'("page_token":"[^"_]+"\}\],).*': r'\1{"refused":["INVALID_ARGUMENT","FIELD_INVALID"]}]'},
    ),
    # A history is a list of lines, except in a stream.
    Change(
        "A PHH export states the cap",
        "0.10.0",
        ("*/calls", "*/commands", "*/streams"),
        {
            r'"(?=_rules = \'full_tilt)': r'"max_completion_betting_or_raising_count = 4\\n","',
            r'"(?=_rules = \'wsop)': r'"max_completion_betting_or_raising_count = inf\\n","',
            r"(?<=\\n)(?=_rules = 'full_tilt)": r"max_completion_betting_or_raising_count = 4\\n",
        },
    ),
]


def expected_text(release, name):
    """The frozen questions and answers of a test, with the changes."""
    text = (release / f"{name}.jsonl").read_text()
    for change in CHANGES:
        if change.covers(f"{release.name}/{name}"):
            for old, new in change.edits.items():
                text = re.sub(old, new, text)
    return text


def comparable(release, answer):
    """Today's answer without what the release lacked: lows in the feed's results, and time-outs in PokerStars text."""
    lacks_lows = is_before(release.name, "0.9.0") and isinstance(answer, dict)
    for entry in answer.get("entries", []) if lacks_lows else []:
        if result := entry.get("hand", {}).get("result"):
            entry["hand"]["result"] = re.sub(r" with \S+ \([^)]+\)", "", result)
    if release.name == RELEASES[0].name and isinstance(answer, dict) and isinstance(answer.get("text"), list):
        return answer | {"text": [line for line in answer["text"] if not str(line).endswith(" has timed out\n")]}
    return answer


def unlisted_changes():
    changelog = " ".join((ROOT / "CHANGELOG.md").read_text().split())
    return [change.changelog for change in CHANGES if change.changelog not in changelog]


def unused_changes():
    """The edits that match nothing, for example because their release has lost its interface files."""
    texts = {str(file.relative_to(FROZEN).with_suffix("")): file.read_text() for file in FROZEN.rglob("*.jsonl")}
    return [
        old
        for change in CHANGES
        for old in change.edits
        if not any(change.covers(test) and re.search(old, text) for test, text in texts.items())
    ]
