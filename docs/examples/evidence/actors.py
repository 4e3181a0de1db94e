"""Check 12: who may give the command of each record. It needs records that have passed check 11."""

from verify_proof import check

from .protobuf import Message
from .records import Event, Hand, events_of

DEALER, PLATFORM = "the dealer", "a platform"

# For each command that is no action and no cut: its name, and who may give it.
COMMANDS = {
    "timed_out": ("a time-out", [DEALER]),
    "clock_restarted": ("a restart of the clock", [DEALER]),
    "deck_cut": ("the end of the wait for cuts", [DEALER]),
    "hand_opened": ("the deal", [PLATFORM, DEALER]),
    "hand_settled": ("the settlement", [PLATFORM, DEALER]),
    "hand_voided": ("a void", [PLATFORM]),
}


def command_of(record: Message) -> Event:
    """Returns the event that caused a record: its first one, apart from a charge to the time bank."""
    return next(event for event in events_of(record) if event.kind != "time_bank_used")


def actor_of(record: Message) -> str:
    actor = record.origin.actor.decode()
    if actor.startswith("player:"):
        return f"the player {actor.removeprefix('player:')}"
    return DEALER if actor == "dealer" else PLATFORM


def check_actors(hand: Hand) -> None:
    players = {one.seat: f"the player {one.player_id.decode()}" for one in hand.opened.dealt_in}
    for seq, record in enumerate(hand.records, 1):
        kind, body = command_of(record)
        if kind in COMMANDS:
            what, allowed = COMMANDS[kind]
        else:
            deed = "a cut" if kind == "cut_made" else "an action"
            what = f"{deed} of seat {body.seat}"
            allowed = [PLATFORM, players[body.seat]]

        actor = actor_of(record)
        check(actor in allowed, "WRONG_ACTOR", f"record {seq}: {what} cannot come from {actor}")
        check(actor == PLATFORM or not record.origin.caller, "WRONG_ACTOR", f"record {seq}: {actor} has a caller")
