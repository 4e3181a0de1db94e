"""The message HandRecord of proto/razz/record/v1, with the range of each field."""

from .protobuf import Bytes, Field, Label, Number, Schema

OPTIONAL, REQUIRED, REPEATED, ONE_OF = Label.OPTIONAL, Label.REQUIRED, Label.REPEATED, Label.ONE_OF
ANY_LENGTH = range(2**32)

BOOL = Number(range(2))
UINT32 = Number(range(2**32))
UINT64 = Number(range(2**64))
SEAT = Number(range(1, 9))
CHIPS = Number(range(10**15 + 1))
CARD = POSITION = Number(range(52))
TEXT = Bytes(ANY_LENGTH, is_text=True)
HASH = Bytes([32])
HASH_OR_EMPTY = Bytes([0, 32])

# Enums by their number of values. No enum is stored as 0.
ENUM_OF_2 = Number(range(1, 3))
ENUM_OF_4 = Number(range(1, 5))
ENUM_OF_5 = Number(range(1, 6))

# The values of enums that a check depends on, each with its field.
SCRIPTED = 2  # deck_origin
CLUBS_HIGH = 2  # suit_order
HIGH_CARD = 2  # odd_chip
NOT_HEADS_UP = 2  # heads_up_cap
ALL_SHOWN = 2  # losing_hands
LAST_AGGRESSOR, SEVENTH_STREET_THEN_SEAT, SEAT_ORDER, SEVENTH_STREET_THEN_BOARD = 1, 2, 3, 4  # first_to_show

RAKE: Schema = {
    1: Field("amount", CHIPS),
    2: Field("step", Number(range(1, 10**15 + 1))),
    3: Field("caps", {1: Field("players", Number(range(2, 9))), 2: Field("cap", CHIPS)}, REPEATED),
    4: Field("none_on_third_street", BOOL),
}
HOUSE_RULES: Schema = {
    1: Field("suit_order", ENUM_OF_2),
    2: Field("bring_in_may_fold", BOOL),
    3: Field("fold_without_bet", BOOL),
    4: Field("max_raises", Number(range(1, 21))),
    5: Field("heads_up_cap", ENUM_OF_2),
    6: Field("first_to_show", ENUM_OF_4),
    7: Field("losing_hands", ENUM_OF_2),
    8: Field("open_all_in_hands", BOOL),
    9: Field("mucked_hands", ENUM_OF_2),
    10: Field("odd_chip", ENUM_OF_2),
    11: Field("rake", RAKE, OPTIONAL),
    12: Field("preset", ENUM_OF_5),
}
STAKES: Schema = {
    1: Field("small_bet", Number(range(2, 10**15 // 2 + 1))),
    2: Field("ante", CHIPS),
    3: Field("bring_in", CHIPS),
}
SETTINGS: Schema = {
    1: Field("stakes", STAKES, REQUIRED),
    2: Field("rules", HOUSE_RULES, REQUIRED),
    3: Field("settle_after_ms", UINT32),
    4: Field("open_decks", BOOL),
    5: Field("time_to_act_ms", UINT32),
    6: Field("time_bank_ms", UINT32),
    7: Field("reconnect_ms", UINT32),
    8: Field("spectator_delay_ms", UINT32),
}

OF_SEAT: Schema = {1: Field("seat", SEAT)}
AMOUNT: Schema = OF_SEAT | {2: Field("amount", CHIPS)}
SEAT_CHIPS: Schema = OF_SEAT | {2: Field("chips", CHIPS)}
WAGER: Schema = OF_SEAT | {2: Field("to", CHIPS), 3: Field("all_in", BOOL)}
OPEN_CARD: Schema = {1: Field("position", POSITION), 2: Field("card", CARD, REQUIRED)}
DEALT_IN: Schema = OF_SEAT | {
    2: Field("player_id", Bytes(range(1, 65), is_text=True)),
    3: Field("stack", CHIPS),
    4: Field("card_key", HASH_OR_EMPTY),
    5: Field("display_name", TEXT),
    6: Field("cut_pledge", HASH_OR_EMPTY),
}
TIME_USED: Schema = OF_SEAT | {2: Field("bank_ms", UINT32), 3: Field("missed_turns", Number(range(256)))}
HAND_OPENED: Schema = {
    1: Field("number", UINT64),
    2: Field("rules_revision", Number(range(1, 3))),
    3: Field("settings", SETTINGS, REQUIRED),
    4: Field("dealt_in", DEALT_IN, REPEATED),
    5: Field("deck_origin", ENUM_OF_2),
    6: Field("root", HASH),
    7: Field("time_used", TIME_USED, REPEATED),
    8: Field("currency", Bytes(range(41), is_text=True)),
    9: Field("level", UINT32),
    10: Field("cut_time_ms", Number({0, *range(100, 10_001)})),
}
POT_AWARDED: Schema = {
    1: Field("pot", Number(range(8))),
    2: Field("amount", CHIPS),
    3: Field("rake", CHIPS),
    4: Field("shares", SEAT_CHIPS, REPEATED),
}
HAND_EVENT: Schema = {
    1: Field("card_dealt", OF_SEAT | {2: Field("position", POSITION), 3: Field("card", CARD, OPTIONAL)}, ONE_OF),
    2: Field("folded", OF_SEAT, ONE_OF),
    3: Field("checked", OF_SEAT, ONE_OF),
    4: Field("called", WAGER, ONE_OF),
    5: Field("brought_in", WAGER, ONE_OF),
    6: Field("completed", WAGER, ONE_OF),
    7: Field("bet_made", WAGER, ONE_OF),
    8: Field("raised", WAGER, ONE_OF),
    9: Field("ante_posted", AMOUNT, ONE_OF),
    10: Field("excess_returned", AMOUNT, ONE_OF),
    11: Field("show_offered", OF_SEAT, ONE_OF),
    12: Field("hand_shown", OF_SEAT | {2: Field("cards", OPEN_CARD, REPEATED)}, ONE_OF),
    13: Field("hand_mucked", OF_SEAT, ONE_OF),
    14: Field("pot_awarded", POT_AWARDED, ONE_OF),
    15: Field("hand_settled", {1: Field("stacks", SEAT_CHIPS, REPEATED), 2: Field("rake", CHIPS)}, ONE_OF),
    16: Field("hand_opened", HAND_OPENED, ONE_OF),
    17: Field("common_card_dealt", OPEN_CARD, ONE_OF),
    18: Field("timed_out", OF_SEAT | {2: Field("away", BOOL)}, ONE_OF),
    19: Field("hand_voided", {1: Field("reason", TEXT)}, ONE_OF),
    20: Field("time_bank_used", OF_SEAT | {2: Field("millis", UINT32)}, ONE_OF),
    21: Field("clock_restarted", OF_SEAT, ONE_OF),
    22: Field("cut_made", OF_SEAT | {2: Field("cut", HASH), 3: Field("next_pledge", HASH_OR_EMPTY)}, ONE_OF),
    23: Field("deck_cut", {1: Field("positions", Bytes([52]))}, ONE_OF),
}

ORIGIN: Schema = {
    1: Field("at_us", UINT64),
    2: Field("actor", TEXT),
    3: Field("request_id", TEXT),
    4: Field("request_hash", HASH),
    5: Field("trace", TEXT),
    6: Field("caller", TEXT),
}
DECK_SECRET: Schema = {
    1: Field("seed", HASH, ONE_OF),
    2: Field("script", {1: Field("order", Bytes([52])), 2: Field("salts_key", HASH)}, ONE_OF),
}
HAND_START: Schema = {
    1: Field("table_id", Bytes([16])),
    2: Field("table_seq", UINT64),
    3: Field("table_hash", HASH),
    4: Field("previous_hand_hash", HASH_OR_EMPTY),
}
HAND_RECORD: Schema = {
    1: Field("format", Number(range(1, 6))),
    2: Field("origin", ORIGIN, REQUIRED),
    3: Field("events", HAND_EVENT, REPEATED),
    4: Field("salts", Bytes(ANY_LENGTH)),
    5: Field("proof_nodes", Bytes(range(0, 2**32, 32))),
    6: Field("deck", DECK_SECRET, OPTIONAL),
    7: Field("start", HAND_START, OPTIONAL),
}
