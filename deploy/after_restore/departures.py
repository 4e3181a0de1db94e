"""Finds the cash seats of the restored database whose players left in the old one.

It compares the players in the tables' records, and not the cash-outs, because a player without chips has none.
"""

import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256
from uuid import UUID

from .databases import PAYMENTS, Database, Object, binary, missing_rows, table_id_of
from .errors import CommandError
from .records import caller_of, entry, protobuf_field, protobuf_messages, protobuf_values, reference_of

REQUEST_PREFIX = "lost-departure-"
# The reference of every payment of docs/examples/seamless.py.
SEAMLESS_REFERENCE = "seamless"
# A query is an argument of psql, so its length is limited.
TABLES_PER_QUERY = 100
# Field numbers in proto/razz/record/v1.
RECORD_STATE, SETTINGS_TOURNAMENT = 4, 9
STATE_SETTINGS, STATE_OCCUPANTS, STATE_CLOSED, STATE_CLOSING = 1, 2, 3, 6
OCCUPANT_PLAYER, OCCUPANT_LEAVING = 2, 6


@dataclass
class TableRecord:
    row: Object
    caller: str
    is_tournament: bool
    is_closed: bool
    seated: set[str]
    # The players who only wait for the end of the hand.
    leaving: set[str]


def warn(message: str) -> None:
    print(message, file=sys.stderr)


def names(currencies: Iterable[str]) -> str:
    return ", ".join(map(repr, sorted(currencies))) or "none"


def decode(row: Object) -> TableRecord:
    state = protobuf_field(binary(row["bytes"]), RECORD_STATE)
    settings = protobuf_field(state, STATE_SETTINGS)
    if not settings:
        raise ValueError("the record has no settings")

    seats = {protobuf_field(one, OCCUPANT_PLAYER).decode(): one for one in protobuf_messages(state, STATE_OCCUPANTS)}
    is_closing = any(protobuf_values(state, STATE_CLOSING))
    return TableRecord(
        row=row,
        caller=caller_of(row),
        is_tournament=bool(protobuf_field(settings, SETTINGS_TOURNAMENT)),
        is_closed=is_closing or any(protobuf_values(state, STATE_CLOSED)),
        seated=set(seats),
        leaving={player for player in seats if is_closing or any(protobuf_values(seats[player], OCCUPANT_LEAVING))},
    )


def readable_records(rows: Iterable[Object]) -> Iterator[TableRecord]:
    for row in rows:
        try:
            yield decode(row)
        except ValueError:
            warn(f"Record {row['seq']} of table {table_id_of(row)} is damaged. Check who has left that table.")


def seamless_payments(database: Database) -> Iterator[Object]:
    """Yields the payments that have the example's reference, or the protocol's key for a cash-out."""
    for row in database.query(f"SELECT player, request_id, bytes FROM {PAYMENTS}"):
        with suppress(ValueError):
            if reference_of(row) == SEAMLESS_REFERENCE:
                yield row

    yield from database.query("""
        SELECT paid.player, paid.request_id FROM wallet_records cash_out CROSS JOIN wallet_records paid
        WHERE cash_out.table_id IS NOT NULL AND cash_out.amount > 0 AND paid.amount = -cash_out.amount
            AND paid.table_id IS NULL AND paid.player = cash_out.player AND paid.actor = 'platform'
            AND paid.request_id = 'out-' || cash_out.seq""")


def check_currencies(old: Database, currencies: set[str]) -> None:
    known = {row["currency"] for row in old.query("SELECT DISTINCT currency FROM tables")}
    if unknown := currencies - known:
        raise CommandError(
            f"no table has the currency {names(unknown)}. Give each --departures one currency, where '' is the default "
            f"one. The old database has: {names(known)}"
        )

    examples = {row["player"].partition(" ")[2]: row["request_id"] for row in seamless_payments(old)}
    for currency in sorted(currencies):
        if currency in examples:
            raise CommandError(
                f"the payment {examples[currency]!r} shows that the currency {currency!r} has a seamless wallet, which "
                "would pay the stacks twice. Leave it out of --departures, and see docs/api/wallets.md#after-a-restore"
            )


def occupied_cash_tables(new: Database, currencies: set[str]) -> dict[UUID, TableRecord]:
    """Returns the latest record of each. A closed table counts, because its seats can still hold chips."""
    rows = new.query("""SELECT table_id, tables.seq, currency, bytes
        FROM tables JOIN table_records ON table_id = tables.id AND table_records.seq = tables.seq""")
    occupied = [table for table in readable_records(rows) if table.seated]
    cash = [table for table in occupied if not table.is_tournament]

    if unnamed := {table.row["currency"] for table in cash} - currencies:
        warn(f"The cash seats in these currencies were not checked for departures: {names(unnamed)}.")
    if tournaments := {table.row["currency"] for table in occupied if table.is_tournament} & currencies:
        warn(f"The tournament seats in these currencies stay as they are: {names(tournaments)}.")
    return {table_id_of(table.row): table for table in cash if table.row["currency"] in currencies}


def first_lost_seqs(old: Database, new: Database, table_ids: list[UUID]) -> dict[UUID, int]:
    """Compares hashes, because the new database reuses the numbers of lost records."""

    def read_hashes(database: Database) -> Iterator[Object]:
        source = f"table_records WHERE table_id IN ({', '.join(map(database.literal, table_ids))})"
        return database.query(f"SELECT table_id, seq, hash FROM {source} ORDER BY table_id, seq")

    def key(row: Object) -> tuple[UUID, int, bytes]:
        return table_id_of(row), int(row["seq"]), binary(row["hash"])

    seqs: dict[UUID, int] = {}
    for row in missing_rows(read_hashes(old), read_hashes(new), key):
        seqs.setdefault(table_id_of(row), int(row["seq"]))
    return seqs


def read_records(database: Database, first_seqs: dict[UUID, int]) -> dict[UUID, list[TableRecord]]:
    ranges = " OR ".join(f"table_id = {database.literal(one)} AND seq >= {seq}" for one, seq in first_seqs.items())
    records = defaultdict(list)
    for record in readable_records(database.rows(f"table_records WHERE {ranges or 'false'} ORDER BY seq")):
        records[table_id_of(record.row)].append(record)
    return records


def find_departure(player: str, lost: list[TableRecord]) -> TableRecord | None:
    """Returns the record that freed the seat, or else that of a request to leave which was not cancelled."""
    request = None
    for record in lost:
        if player not in record.seated:
            return record
        request = (request or record) if player in record.leaving else None
    return request


def table_departures(table_id: UUID, kept: list[TableRecord], lost: list[TableRecord]) -> Iterator[Object]:
    """`kept` has the new database's records, from the last one that both databases share."""
    if lost[-1].is_closed and not kept[-1].is_closed:
        warn(f"Table {table_id} was closed in the old database. Close it again before play resumes.")

    # After a failover, players may have sat down in the new database. They have not left those seats.
    for player in sorted(set.intersection(*(record.seated for record in kept))):
        record = find_departure(player, lost)
        if record is None:
            continue
        if player in lost[-1].seated - lost[-1].leaving:
            warn(f"{player!r} left table {table_id} and sat down again. Only the departure is listed.")

        # The original id is unique only for its actor, and one request to close a table unseats several players.
        request_id = REQUEST_PREFIX + sha256(binary(record.row["hash"]) + player.encode()).hexdigest()[:32]
        fields = {"playerId": player, "tableId": str(table_id)}
        yield entry("LeaveSeat", fields, record.row | {"request_id": request_id}, record.caller or record.row["actor"])


def lost_departures(old: Database, new: Database, currencies: set[str]) -> list[Object]:
    check_currencies(old, currencies)
    tables = occupied_cash_tables(new, currencies)
    table_ids = sorted(tables)

    departures: list[Object] = []
    for start in range(0, len(table_ids), TABLES_PER_QUERY):
        first_lost = first_lost_seqs(old, new, table_ids[start : start + TABLES_PER_QUERY])
        kept = read_records(new, {table_id: seq - 1 for table_id, seq in first_lost.items()})
        for table_id, lost in read_records(old, first_lost).items():
            departures += table_departures(table_id, kept[table_id] or [tables[table_id]], lost)
    return sorted(departures, key=lambda departure: (departure["time"], departure["requestId"]))
